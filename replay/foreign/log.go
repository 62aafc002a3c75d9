package foreign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/internal/lib/upgrade"
	"github.com/leadership-journal/journald/internal/lib/validname"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// ErrUnreadable is wrapped by each error that reports an invalid part of a log.
var ErrUnreadable = errors.New("the log can't be read")

// Log is an in-memory journal that was converted from another system's log. It
// implements replay.Source, so it can be replayed and verified like any other.
type Log struct {
	records []journal.Record
	notes   []string
}

// Last returns the sequence of the last record, or 0 if the log has no
// elections.
func (l *Log) Last() uint64 { return uint64(len(l.records)) }

// Notes describes the parts of the log that could not be used, and the
// consequences. Each note is a sentence.
func (l *Log) Notes() []string { return l.notes }

// batchSize is the number of records that Each passes on at once.
const batchSize = 512

// Each implements replay.Source.
func (l *Log) Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	skipped := min(max(from, 1)-1, l.Last()) // sequences start at 1
	for batch := range slices.Chunk(l.records[skipped:], batchSize) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := fn(slices.Clone(batch)); err != nil {
			return err
		}
	}
	return nil
}

// timedEvent is an event that has no sequence in the journal yet.
type timedEvent struct {
	at               time.Time
	group, component string
	data             journal.Data
}

// candidateKey identifies a candidate.
type candidateKey struct{ group, name string }

// journalBuilder collects events in any order and sorts them into a journal.
//
// A foreign log names only the leaders. A journal also has a session id for
// each term, and a join in which a candidate lists the components that it may
// lead. The builder makes these up, the same way each time.
type journalBuilder struct {
	source string // format of the log, used in the events' ids and sources
	events []timedEvent
	terms  int // number of terms so far; part of the session names

	// rules is set if the events need more than the legacy rules, which ignore
	// interruptions. The journal then begins with a takeover.
	rules feature.Feature

	longestLapsed time.Duration // the longest lease that has expired

	// joined holds the components in each candidate's latest join.
	joined map[candidateKey][]string
}

func newJournalBuilder(source string) *journalBuilder {
	return &journalBuilder{source: source, joined: map[candidateKey][]string{}}
}

func (b *journalBuilder) addEvent(at time.Time, group, component string, data journal.Data) {
	b.events = append(b.events, timedEvent{at: at, group: group, component: component, data: data})
}

// latestTime returns the time of the newest event.
func (b *journalBuilder) latestTime() (at time.Time) {
	for i := range b.events {
		at = latest(at, b.events[i].at)
	}
	return at
}

// beginTerm adds the grant of a term, and a join if the candidate needs one. It
// returns the new session.
func (b *journalBuilder) beginTerm(at time.Time, group, component, candidate string) (session string) {
	key := candidateKey{group: group, name: candidate}
	if !slices.Contains(b.joined[key], component) {
		b.joined[key] = append(b.joined[key], component)
		b.addJoin(at, key)
	}

	b.terms++
	session = validname.Of(candidate + "#" + strconv.Itoa(b.terms))
	b.addEvent(at, group, component, &journal.Grant{Candidate: candidate, Session: session})
	return session
}

func (b *journalBuilder) addJoin(at time.Time, candidate candidateKey) {
	b.addEvent(at, candidate.group, "", &journal.Join{
		Candidate:   candidate.name,
		Incarnation: "1",
		Components:  slices.Clone(b.joined[candidate]),
	})
}

// removeComponent retires a component, such as a finished Flink job, by having
// its candidates join again without it. A candidate's only component is kept.
func (b *journalBuilder) removeComponent(at time.Time, group, component string) {
	byName := func(x, y candidateKey) int { return cmp.Compare(x.name, y.name) }
	for _, key := range slices.SortedFunc(maps.Keys(b.joined), byName) {
		components := b.joined[key]
		i := slices.Index(components, component)
		if key.group == group && i >= 0 && len(components) > 1 {
			b.joined[key] = slices.Delete(components, i, i+1)
			b.addJoin(at, key)
		}
	}
}

// build sorts the events by time and returns them as a journal.
func (b *journalBuilder) build(notes []string) (*Log, error) {
	// The sort is stable so that a join, its grant and its confirm, which
	// have the same time, stay in that order.
	slices.SortStableFunc(b.events, func(x, y timedEvent) int { return x.at.Compare(y.at) })
	if b.rules != 0 {
		takeover := &journal.Takeover{Instance: b.source, Rules: int(b.rules)}
		b.events = slices.Insert(b.events, 0, timedEvent{at: b.events[0].at, data: takeover})

		// The events are written for those rules, and today's would hide some of their gaps. But a server would take
		// them for the rules of an instance that may return, and keep them until an admin finishes the upgrade.
		today := &journal.Takeover{Instance: b.source, Rules: view.Rules, Needs: upgrade.Needs(view.Rules)}
		b.events = append(b.events, timedEvent{at: b.latestTime(), data: today})
	}

	l := &Log{notes: notes, records: make([]journal.Record, 0, len(b.events))}
	for i := range b.events {
		timed := &b.events[i]
		sequence := uint64(i + 1) //nolint:gosec // a length
		e := journal.Event{
			ID:        b.source + "-" + strconv.FormatUint(sequence, 10),
			Source:    journal.RoleObserver.Source(b.source),
			Group:     timed.group,
			Component: timed.component,
			Time:      timed.at,
			Data:      timed.data,
		}

		if _, ok := e.Data.(*journal.Takeover); ok {
			e.Source, e.Group = journal.RoleProjector.Source(b.source), "_"
		}

		text, err := e.Encode()
		if err != nil {
			return nil, fmt.Errorf("%w: the event of %s/%s at %s is not valid in a journal: %w",
				ErrUnreadable, timed.group, timed.component, timed.at, err)
		}
		r := journal.NewRecord(sequence, timed.at, e.Subject(), text)
		if r.Err != nil {
			return nil, fmt.Errorf("%w: the event of %s/%s at %s is not valid in a journal: %w",
				ErrUnreadable, timed.group, timed.component, timed.at, r.Err)
		}
		l.records = append(l.records, r)
	}
	return l, nil
}

// countText returns a number with the singular or plural of a noun.
func countText(n int, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return strconv.Itoa(n) + " " + plural
}
