package audit

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/sse"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/view"
)

// ownPart reads the records that the user may read. It is the export of a file or
// a server. If the server refuses that, it is the list of events, which the server
// filters, and which has no hashes to check.
type ownPart struct {
	*export.Reader
	source *cli.Source
	group  string // the group that the command is about, or "" for all
}

func newOwnPart(s *cli.Source, group string) *ownPart {
	return &ownPart{Reader: s.Reader(), source: s, group: group}
}

// Each implements [replay.Source].
func (p *ownPart) Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	fn = view.UntilNewerRules(fn)
	return p.listIfRefused(ctx, p.Reader.Each(ctx, from, fn), from, fn)
}

// EachFast is like [export.Reader.EachFast].
func (p *ownPart) EachFast(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	fn = view.UntilNewerRules(fn)
	return p.listIfRefused(ctx, p.Reader.EachFast(ctx, from, fn), from, fn)
}

func (p *ownPart) listIfRefused(ctx context.Context, exportErr error, from uint64, fn func([]journal.Record) error) error {
	if !cli.IsForbidden(exportErr) {
		return exportErr
	}
	// A decision counts only if the group has not changed since, so some
	// components of a group can't be replayed without the others.
	isWhole := map[string]bool{"_": true}
	if p.group != "" {
		if err := p.learnRight(ctx, p.group, isWhole); err != nil {
			return err
		}
		if !isWhole[p.group] {
			return fmt.Errorf("a simulation needs the right to read the whole group %s; `journald replay` shows single components: %w",
				p.group, exportErr)
		}
	}

	query := url.Values{"limit": {"1000"}, "from": {"seq:" + strconv.FormatUint(max(from, 1), 10)}}
	for {
		var page api.Records
		if err := p.source.Get(ctx, "/v1/events?"+query.Encode(), &page); err != nil {
			return err
		}
		records, err := p.recordsOfWholeGroups(ctx, page.Records, isWhole)
		if err == nil && len(records) > 0 {
			err = fn(records)
		}
		if err != nil || page.Next == "" {
			return err
		}
		query.Set("cursor", page.Next)
	}
}

func (p *ownPart) recordsOfWholeGroups(ctx context.Context, page []api.Record, isWhole map[string]bool) ([]journal.Record, error) {
	var records []journal.Record
	for i := range page {
		raw := []byte(page[i].Event)
		if len(raw) == 0 {
			raw = []byte(page[i].RawText)
		}
		r := journal.NewRecord(page[i].Sequence, page[i].Time, page[i].Subject, raw)
		if r.Err == nil && p.group == "" {
			if err := p.learnRight(ctx, r.Event.Group, isWhole); err != nil {
				return nil, err
			}
		}
		if r.Err != nil || p.group != "" || isWhole[r.Event.Group] {
			records = append(records, r)
		}
	}
	return records, nil
}

// learnRight asks once whether the user may read a whole group.
func (p *ownPart) learnRight(ctx context.Context, group string, isWhole map[string]bool) error {
	if _, isKnown := isWhole[group]; isKnown {
		return nil
	}
	var id api.Identity
	if err := p.source.Get(ctx, "/v1/identity?group="+url.QueryEscape(group), &id); err != nil {
		return err
	}
	isWhole[group] = slices.Contains(id.Rights, string(access.Read))
	if !isWhole[group] && p.group == "" {
		fmt.Fprintf(p.source.Err, "%s is left out, since you may read only some of its components.\n", group)
	}
	return nil
}

// askServer lets the server replay the user's part of the journal.
func (p *replayCommand) askServer(ctx context.Context, o *replay.Options) (summary *replay.Summary, err error) {
	query := url.Values{"longerThan": {o.LongerThan.String()}}
	for name, value := range map[string]string{
		"group": o.Group, "component": o.Component, "only": strings.Join(o.Kinds, ","),
		"from": cli.FormatPosition(o.From), "to": cli.FormatPosition(o.To),
	} {
		if value != "" {
			query.Set(name, value)
		}
	}
	response, err := p.GetStream(ctx, "/v1/replay?"+query.Encode())
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	for events := sse.NewReader(response.Body, func() {}); ; {
		event, err := events.Next()
		var entry replay.Entry
		switch {
		case err != nil:
			return nil, cmp.Or(context.Cause(ctx), cli.UnreachableError(fmt.Errorf("the replay broke off: %w", err)))
		case event.Name == "problem":
			failure := &cli.Problem{}
			return nil, cmp.Or[error](json.Unmarshal([]byte(event.Data), &failure.Problem), failure)
		case event.Name == "summary":
			err = json.Unmarshal([]byte(event.Data), &summary)
			p.hasRecords = summary != nil
			return cmp.Or(summary, &replay.Summary{}), err
		case o.Emit != nil:
			if err = json.Unmarshal([]byte(event.Data), &entry); err == nil {
				err = o.Emit(&entry)
			}
		}
		if err != nil {
			return nil, err
		}
	}
}
