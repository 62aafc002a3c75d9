//go:build chaos

package chaos_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/journal/alive"
)

func (j *journald) campaign(w *worker) {
	logger := j.candidateLog.With("worker", w.name)
	ca, token := j.credentials(w.name)
	connection, err := client.Open(j.ctx, client.Options{
		Server: j.urls(w.overNATS, w.servers...), Group: w.component.group, CA: ca, TokenFile: token, Logger: logger,
	})
	if err == nil {
		defer connection.Close() //nolint:errcheck // the scenario is over
		err = candidate.Run(j.ctx, candidate.Config{
			Client: measuredClient{connection, w}, Name: w.name, Components: []string{w.component.name},
			Address: w.name + ":80", Priority: w.priority, StopWithin: 2 * pinnedStop, Checks: j.checks(), Logger: logger,
		}, candidate.Callbacks{OnGranted: func(ctx context.Context, t *candidate.Term) error {
			epoch, err := t.Epoch(ctx)
			if err == nil {
				w.lead(ctx, t.Session, epoch)
				if cause, isYield := errors.AsType[*candidate.Yielded](context.Cause(ctx)); isYield && w.component.isHealthy() {
					j.failf("%s is replaced without a fault of its own: %v", w.name, cause)
				}
			}
			return err
		}})
	}
	if j.ctx.Err() == nil {
		j.failf("the candidate %s has given up: %v", w.name, err)
	}
}

// measuredClient tells a worker of its renewals.
type measuredClient struct {
	client.Client
	worker *worker
}

func (m measuredClient) Renew(ctx context.Context, key alive.Key, h alive.Heartbeat, revision uint64) (next uint64, err error) {
	m.worker.renew(func() bool {
		next, err = m.Client.Renew(ctx, key, h, revision)
		return err == nil
	})
	return next, err
}

// write appends a single event. The caller repeats it until it is acknowledged.
func (j *journald) write(h *host, n int) bool {
	return j.publish(h, fmt.Sprintf(`{"id":"%s-%d","source":"candidate/%[1]s","kind":"join","group":"external",`+
		`"candidate":"%[1]s","incarnation":"i%[2]d","components":["writers"]}`, h.name, n))
}

// publish stores events as one batch, and keeps their sequences for the audit.
func (j *journald) publish(h *host, events ...string) bool {
	status, body := send(j.web, j.urls(false, h)+"/v1/events", j.tokens["publisher"], "["+strings.Join(events, ",")+"]")
	var answers []struct {
		ID       string
		Sequence uint64
	}
	if status != http.StatusCreated || json.Unmarshal(body, &answers) != nil {
		return false
	}
	for _, a := range answers {
		j.acknowledged.Store(a.ID, a.Sequence)
	}
	return true
}

// startElection reports a new leader of a component every 0.6 s, through any
// member. So the age of an answer about that component shows at all times.
func (j *journald) startElection() {
	c := j.history.add(externalGroup, "clock")
	term, server := 1, 0
	// Released servers read a differing target again after exactly a second, which must not meet the next failover.
	j.every(600*time.Millisecond, func() {
		event := func(kind string, session int, more string) string {
			return fmt.Sprintf(`{"id":"%s-%d","source":"candidate/clock","kind":%[1]q,"group":"external",`+
				`"component":"clock","candidate":"clock","session":"s%[2]d"%s}`, kind, session, more)
		}
		if !j.publish(j.known[server%len(j.known)], event("revoke", term-1, `,"reason":"lost"`), event("grant", term, ""),
			event("confirm", term, `,"address":"clock:80","attempt":1`)) {
			server++
			return
		}
		j.history.reported(c, fmt.Sprint("s", term))
		term++
	})
}

// startReaders asks each host for the leaders that change: in the usual way,
// and with strong consistency.
func (j *journald) startReaders() {
	j.startElection()
	components := slices.Clone(j.history.components[healthyComponents:])
	for _, h := range j.known {
		for _, isStrong := range []bool{false, true} {
			turn, lastFlaw := 0, time.Time{}
			j.every(200*time.Millisecond, func() {
				turn++
				c := components[turn%len(components)]
				if flaw := j.read(h, c, isStrong); flaw != "" && time.Since(lastFlaw) > maxStale {
					j.failf("%s about %s: %s", h.name, c, flaw)
					lastFlaw = time.Now()
				}
			})
		}
	}
}

func (j *journald) read(h *host, c *component, isStrong bool) (flaw string) {
	path := fmt.Sprintf("/v1/groups/%s/components/%s/leader", c.group, c.name)
	if isStrong {
		path += "?consistency=strong"
	}
	r := reading{from: h, cutOffAt: h.cutOffAt.Load(), sent: time.Now(), isStrong: isStrong}
	status, body := j.get(h, path)
	if status != http.StatusOK {
		return ""
	}

	var leader struct{ Session string }
	if err := json.Unmarshal(body, &leader); err != nil || leader.Session == "" {
		return "the answer has no session: " + string(body)
	}
	if isStrong {
		j.strongReads.Add(1)
	}
	r.session = leader.Session
	return j.history.flaw(c, r)
}
