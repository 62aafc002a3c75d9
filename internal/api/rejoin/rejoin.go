// Package rejoin keeps a repeated join from being stored again, however late it
// comes.
//
// JetStream knows an id for two minutes, and the view knows the last 64 of a
// group. A candidate repeats its join for as long as an outage lasts, and all
// others may join again after it. The content tells nothing, since a candidate
// may join twice on purpose. But the view has the sequence of each candidate's
// newest join, and that record has the id.
package rejoin

import (
	"context"
	"fmt"
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Log is the journal.
type Log interface {
	Append(ctx context.Context, events ...journal.Event) ([]journal.Ack, error)
	Read(ctx context.Context, from uint64, limit int) ([]journal.Record, error)
}

// Append is like log.Append, but acknowledges a join as a duplicate if it is the
// newest one of its candidate. readView is called for each join. Its view must
// have all joins that the log is too late to recognize.
func Append(
	ctx context.Context, log Log, events []journal.Event, readView func(join *journal.Event, read func(*view.View)) error,
) ([]journal.Ack, error) {
	var repeated []int // indexes in events
	var sequences []uint64
	for i := range events {
		sequence, err := find(ctx, log, &events[i], readView)
		if err != nil {
			return nil, fmt.Errorf("look for an earlier attempt of a join, nothing was sent: %w", err)
		}
		if sequence != 0 {
			repeated, sequences = append(repeated, i), append(sequences, sequence)
		}
	}

	if len(repeated) > 0 {
		events = slices.Clone(events)
	}
	for _, i := range slices.Backward(repeated) {
		events = slices.Delete(events, i, i+1)
	}
	acks, err := log.Append(ctx, events...)
	if err != nil {
		return nil, err
	}
	for n, i := range repeated {
		acks = slices.Insert(acks, i, journal.Ack{Sequence: sequences[n], Duplicate: true})
	}
	return acks, nil
}

// find returns the sequence of an event that is its candidate's newest join, or 0.
func find(ctx context.Context, log Log, e *journal.Event, readView func(*journal.Event, func(*view.View)) error) (uint64, error) {
	join, ok := e.Data.(*journal.Join)
	if !ok {
		return 0, nil
	}
	var newest uint64
	err := readView(e, func(v *view.View) {
		if g := v.Group(e.Group); g != nil {
			if k := g.Candidates[join.Candidate]; k != nil && k.Incarnation == join.Incarnation {
				newest = k.JoinedAnew
			}
		}
	})
	if err != nil || newest == 0 {
		return 0, err
	}

	if cut, ok := log.(interface{ LastCut() uint64 }); ok && newest <= cut.LastCut() {
		return 0, nil // a candidate must not wait for the archive
	}
	records, err := log.Read(ctx, newest, 1)
	if err != nil || len(records) == 0 || !e.HasIDOf(&records[0].Event) {
		return 0, err
	}
	return newest, e.CheckRepeatOf(&records[0].Event)
}
