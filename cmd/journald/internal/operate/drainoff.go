package operate

import (
	"cmp"
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/eventtext"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal"
)

// releaseAll ends the terms of a host that is off, with the operator as their witness.
func (d *drainCommand) releaseAll(ctx context.Context, g *api.GroupRow) error {
	signer, err := cli.LoadAuthor(ctx, d.Remote)
	if err != nil {
		return err
	}
	var id api.Identity
	if err := d.Get(ctx, "/v1/identity", &id); err != nil {
		return err
	}
	actor := cmp.Or(id.Name, d.actor, d.CurrentUser())
	for i := range g.Components {
		c := &g.Components[i]
		step := drainStep{Kind: "release", About: c.Group + "/" + c.Component, Candidate: c.Candidate}
		if d.dryRun {
			step.Verdict, step.Reason = "unknown", "journald would refuse it if its holder still renews, or if the election is external"
		} else {
			err = d.release(ctx, signer, &step, &journal.Event{
				ID: uuid.NewString(), Source: journal.SourceOf(&journal.Exclude{Order: journal.Order{Actor: actor}}),
				Group: c.Group, Component: c.Component, Time: time.Now().UTC(),
				Data: &journal.Release{Session: c.Session, Reason: eventtext.Fit(api.HostIsOff + actor + ": " + d.reason)},
			})
		}
		d.record(ctx, step, err)
	}
	return context.Cause(ctx)
}

// release fills in the outcome of a step. signer may be nil.
func (d *drainCommand) release(ctx context.Context, signer *cli.Author, step *drainStep, e *journal.Event) error {
	body, err := e.Encode()
	if err == nil && signer != nil {
		body, err = signer.SignEvent(body)
	}
	if err != nil {
		return cli.UsageError(err)
	}
	var ack protocol.Ack
	err = d.post(ctx, "/v1/events?wait=applied", body, &ack)
	step.Verdict, step.Sequence, step.Reason = ack.Verdict, ack.Sequence, ack.Reason
	return err
}
