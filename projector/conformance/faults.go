package conformance

import (
	"context"
	"fmt"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// writeCase is a write that changes the object from one leader to another.
type writeCase struct {
	name   string
	before *journal.LeaderInfo // nil if the object does not exist yet
	after  *journal.LeaderInfo // nil if the write removes the leader
}

func writeCases() []writeCase {
	return []writeCase{
		{name: "the first", before: nil, after: leader(2)},
		{name: "a change", before: leader(1), after: leader(2)},
		{name: "the sequence only", before: leader(1), after: leader(1)},
		{name: "a withdrawal", before: leader(1), after: nil},
	}
}

// failingPush pushes a document in a way that fails, and returns the error.
type failingPush func(f *fixture, doc *projector.Document) error

// crashTime tells whether the process restarts before or after the failing
// write. A restart loses everything that the target has cached.
type crashTime string

const (
	noCrash     crashTime = "no crash"
	crashBefore crashTime = "a crash before"
	crashAfter  crashTime = "a crash after"
)

// faultChecks returns the tests for recovery from a failed write.
//
// An error does not tell a client whether its write took effect: the backend
// may have lost the request, or only the response. A target must not claim to
// know more than it does, and a retry must reach the right state in both cases.
// There is one test for each combination of fault, kind of write and crash
// time.
func faultChecks() map[string]func(*fixture) {
	faults := map[string]failingPush{
		"failed, not applied": func(f *fixture, doc *projector.Document) error {
			return f.pushWithFault(NotApplied, doc)
		},
		"failed, but applied": func(f *fixture, doc *projector.Document) error {
			return f.pushWithFault(Applied, doc)
		},
		"timed out, never landed": func(f *fixture, doc *projector.Document) error {
			return f.pushWithTimeout(doc, writeNeverLands)
		},
		"timed out, landed after it": func(f *fixture, doc *projector.Document) error {
			return f.pushWithTimeout(doc, writeLandsLate)
		},
	}

	checks := map[string]func(*fixture){}
	for name, fault := range faults {
		for _, c := range writeCases() {
			for _, crash := range []crashTime{noCrash, crashBefore, crashAfter} {
				checks[fmt.Sprintf("%s/%s/%s", name, c.name, crash)] = func(f *fixture) {
					f.checkFault(c, crash, fault)
				}
			}
		}
	}
	return checks
}

// checkFault makes the write c fail, and checks that the target recovers.
func (f *fixture) checkFault(c writeCase, crash crashTime, fault failingPush) {
	if c.before != nil {
		f.push(f.firstDoc(5, c.before))
	}

	doc := f.firstDoc(6, c.after)
	if crash == crashBefore {
		f.crash()
	}
	err := fault(f, doc)
	require.NotErrorIs(f, err, projector.ErrSuperseded)
	if crash == crashAfter {
		f.crash()
	}

	// The retry succeeds, and a second one finds nothing left to write.
	f.push(withFreshRead(doc))
	require.False(f, f.push(doc).Wrote)

	// Fencing still works: after a newer document, the old one is refused.
	f.push(f.firstDoc(7, leader(3)))
	f.requireRefused(doc, projector.ErrSuperseded)
}

// pushWithFault makes a push while all writes to the backend fail.
func (f *fixture) pushWithFault(fault Fault, doc *projector.Document) error {
	before := f.object.Read(f)
	f.object.Fail(f, fault)
	_, err := f.target.Push(f.boundedContext(), doc)
	f.object.Fail(f, NoFault)

	f.requireUnwrittenIfRefused(err, before)
	if fault == Applied {
		require.ErrorIs(f, err, projector.ErrUnknownOutcome)
		f.requireShows(doc)
		return err
	}
	require.Equal(f, before, f.object.Read(f))
	return err
}

// writeFate tells whether the backend still carries out a write after the
// client has given up on it. The client can't tell the two cases apart.
type writeFate int

const (
	writeNeverLands writeFate = iota
	writeLandsLate
)

// pushWithTimeout makes a push, and cancels it during its write.
func (f *fixture) pushWithTimeout(doc *projector.Document, fate writeFate) error {
	held := f.object.Hold(f)
	ctx, cancel := context.WithCancel(f.boundedContext())
	defer cancel()

	pushed := f.startPush(ctx, f.target, doc)
	f.waitFor(held.Reached)
	cancel()
	err := (<-pushed).err
	require.ErrorIs(f, err, projector.ErrUnknownOutcome)

	if fate == writeLandsLate {
		held.Let()
		f.requireShows(doc)
	}
	return err
}
