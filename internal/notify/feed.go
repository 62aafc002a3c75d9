package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/why"
	"github.com/leadership-journal/journald/view"
)

// Kinds of notifications.
const (
	kindLeader   = "leader"
	kindAlert    = "alert"
	kindResolved = "resolved"
	kindTest     = "test"
)

// Names of the notifications that are no alerts, for receivers that need a name.
const (
	leaderChanged = "LeaderChanged"
	testName      = "NotificationTest"
)

// notification is one piece of news. Its JSON is part of a webhook's message.
type notification struct {
	Kind      string    `json:"kind"`
	Sequence  uint64    `json:"sequence"` // of its record, which has no other notification
	Time      time.Time `json:"time"`
	Group     string    `json:"group,omitzero"`
	Component string    `json:"component,omitzero"`

	Leader   string `json:"leader,omitzero"`
	Previous string `json:"previous,omitzero"`
	Epoch    uint64 `json:"epoch,omitzero"`
	Address  string `json:"address,omitzero"`

	Cause *words.Cause `json:"cause,omitzero"` // why the previous leader has stopped

	Alert    string `json:"alert,omitzero"`
	Severity string `json:"severity,omitzero"`
	Reason   string `json:"reason,omitzero"`

	Text string `json:"text"`
	Link string `json:"link"`

	why string // the part of Text that `journald why` says
}

func (n *notification) subject() string { return strings.Trim(n.Group+"/"+n.Component, "/") }

// messageID identifies a message. The time tells those of different journals apart.
func messageID(message []notification) string {
	first, last := &message[0], &message[len(message)-1]
	return fmt.Sprintf("%d-%d-%d", first.Sequence, last.Sequence, last.Time.UnixNano())
}

// The kinds of a timeline's entries from which notifications are made.
const (
	entryConfirmed = "confirmed"
	entryAlert     = "alert"
	entryClear     = "clear"
)

// recentRecords is the number of records that a feed keeps for its sentences, so
// that a mass failover causes few reads of the journal.
const recentRecords = 8192

// feed turns records into the notifications of one receiver. They depend on the
// records alone, so every instance makes the same ones.
type feed struct {
	endpoint endpoint
	log      history.Log
	timeline *replay.Timeline
	entries  []*replay.Entry // of the record that is being added
	recent   *simplelru.LRU[uint64, journal.Record]
}

// newFeed returns a feed that needs the records after start, and has
// notifications for those after the sequence delivered.
func newFeed(e endpoint, log history.Log, start *view.View, delivered uint64) *feed {
	f := &feed{endpoint: e, log: log}
	f.recent, _ = simplelru.NewLRU[uint64, journal.Record](recentRecords, nil) // the size is valid
	f.timeline = replay.NewTimeline(replay.Options{
		Start:     start,
		NoSummary: true,
		From:      replay.Position{Sequence: delivered + 1},
		Kinds:     []string{entryConfirmed, entryAlert, entryClear},
		Emit: func(entry *replay.Entry) error {
			f.entries = append(f.entries, entry)
			return nil
		},
	})
	return f
}

// sequence returns that of the newest record that was added.
func (f *feed) sequence() uint64 { return f.timeline.View().Sequence() }

func (f *feed) wants(events, group string) bool {
	groups := f.endpoint.Groups
	return f.endpoint.Wants(events) &&
		(len(groups) == 0 || slices.ContainsFunc(groups, func(pattern string) bool { return access.Match(pattern, group) }))
}

// add applies the next record, and returns its notifications.
func (f *feed) add(ctx context.Context, r *journal.Record) (found []notification, err error) {
	var shown uint64 // the record of the component's leader info so far
	if _, c := f.timeline.View().Lookup(r); c != nil && c.Intent != nil {
		shown = c.Intent.Sequence
	}
	f.entries = f.entries[:0]
	if err := f.timeline.Add(r); err != nil {
		return nil, err
	}
	f.remember(r)

	for _, e := range f.entries {
		n := notification{Sequence: e.Sequence, Time: e.Time, Group: e.Group, Component: e.Component}
		switch {
		case e.What != entryConfirmed && f.wants(config.AlertEvents, e.Group):
			n.Kind, n.Alert, n.Reason, n.Text = kindAlert, e.Name, e.Reason, strings.TrimSuffix(e.Says, ".")+"."
			n.Text = words.ShortenTimes(words.ShortID(n.Text), e.Time)
			if e.What == entryClear {
				n.Kind = kindResolved
			}
		case e.What == entryConfirmed && f.wants(config.LeaderEvents, e.Group):
			previous, isNew := f.predecessor(e, shown)
			if !isNew {
				continue
			}
			n.Kind, n.Leader, n.Previous, n.Epoch, n.Address = kindLeader, e.Candidate, previous, e.Epoch, e.Address
		default:
			continue
		}
		if err := f.complete(ctx, &n); err != nil {
			return nil, err
		}
		found = append(found, n)
	}
	return found, nil
}

// predecessor returns the leader before a confirmed one. isNew is false if the
// leader has only changed its address, or has reported a term that an observer
// had recorded already.
func (f *feed) predecessor(confirmed *replay.Entry, shown uint64) (previous string, isNew bool) {
	c := f.timeline.View().Group(confirmed.Group).Components[confirmed.Component]
	if last := c.LastEndedTerm(); last != nil {
		previous = last.Candidate
	}
	notes := c.Term.Notes
	isKnownHolding := notes != nil && notes.Continues != 0 && shown >= notes.Continues
	return previous, confirmed.Attempts > 0 && !isKnownHolding
}

// activeAlerts returns a notification for each alert that has not ended, the oldest first.
func (f *feed) activeAlerts(ctx context.Context) (active []notification, err error) {
	add := func(group, component string, alerts []view.Alert) {
		for _, a := range alerts {
			active = append(active, notification{
				Kind: kindAlert, Sequence: a.Sequence, Time: a.Since, Group: group, Component: component, Alert: a.Name, Reason: a.Reason,
			})
		}
	}
	for name, g := range f.timeline.View().Groups() {
		if f.wants(config.AlertEvents, name) {
			add(name, "", g.Alerts)
			for _, c := range g.Components {
				add(name, c.Name, c.Alerts)
			}
		}
	}

	slices.SortFunc(active, func(a, b notification) int { return cmp.Compare(a.Sequence, b.Sequence) })
	for i := range active {
		if err := f.complete(ctx, &active[i]); err != nil {
			return nil, err
		}
	}
	return active, nil
}

// complete adds the severity, a link to the page at that moment, and the sentence of `why`.
func (f *feed) complete(ctx context.Context, n *notification) error {
	if n.Alert != "" {
		n.Severity = api.AlertSeverity(n.Alert)
	}
	place := url.Values{"group": {n.Group}, "at": {n.Time.Format(time.RFC3339Nano)}}
	if n.Component != "" {
		place.Set("component", n.Component)
		inquiry := why.New(n.Group, n.Component)
		answer, err := inquiry.Ask(
			func() (*why.Answer, error) { return inquiry.Explain(f.timeline.View()) },
			func(sequences []uint64) (map[uint64]journal.Record, error) { return f.find(ctx, sequences) })
		switch {
		case errors.Is(err, journal.ErrArchive) && ctx.Err() == nil:
			n.why = "The cause is not known, because the archive can't be read."
		case err != nil:
			return fmt.Errorf("explain record %d: %w", n.Sequence, err)
		case n.Kind == kindLeader:
			n.why, n.Cause, n.Previous = answer.Summary(), answer.Cause, answer.Previous
		default:
			n.why = answer.Summary()
		}
	}
	n.Text, n.Link = strings.TrimSpace(n.Text+" "+n.why), f.endpoint.page()+"?"+place.Encode()
	return nil
}

func (f *feed) find(ctx context.Context, sequences []uint64) (map[uint64]journal.Record, error) {
	found := map[uint64]journal.Record{}
	for _, sequence := range sequences {
		if r, ok := f.recent.Get(sequence); ok {
			found[sequence] = r
			continue
		}
		records, err := f.log.Read(ctx, sequence, 1)
		if err != nil {
			return nil, err
		}
		for i := range records {
			found[sequence] = records[i]
			f.remember(&records[i])
		}
	}
	return found, nil
}

// remember keeps the parts of a record that an inquiry reads.
func (f *feed) remember(r *journal.Record) {
	f.recent.Add(r.Sequence, journal.Record{Time: r.Time, Event: r.Event})
}
