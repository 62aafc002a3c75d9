package observer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/internal/retry"
	"github.com/leadership-journal/journald/internal/validname"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Recorder records the observations of one source in the journal. Its methods
// may be called concurrently, except for the same election. After an error of
// the journal they try again, until ctx ends.
type Recorder struct {
	source    string
	earlier   []string
	journal   *Journal
	positions *Positions

	mu    sync.Mutex
	known map[Key]*known
	locks map[Key]string // last recorded session of each lock, see recordLock
}

// known is the state of an election in the journal.
type known struct {
	epoch     uint64    // epoch of the newest term
	published bool      // another source has published that term
	session   string    // session of the open term; "": there is none
	candidate string    // holder of the open term
	since     time.Time // start of the open term, or end of the last one
	imported  bool      // the term comes from a log, and no observer has continued it
	shown     string    // session that clients see; "": none
	ended     string    // session of the last term that this recorder has ended

	// observed is the session of the source's last observation. It differs
	// from session if another source has recorded the start of the term.
	observed string
}

// NewRecorder returns the recorder for a source. Positions may be nil: then a
// source can't continue after a restart of journald.
//
// The recorder continues the terms of the sources in earlier, such as those
// that were imported from a log.
func NewRecorder(source string, j *Journal, p *Positions, earlier ...string) *Recorder {
	return &Recorder{source: source, earlier: earlier, journal: j, positions: p, known: map[Key]*known{}, locks: map[Key]string{}}
}

// Record records the state of an election, if the journal has another one.
func (r *Recorder) Record(ctx context.Context, e Election) error {
	last, err := r.lastKnown(ctx, e.Key)
	switch {
	case err != nil:
		return err
	case last.published:
		return r.recordLock(ctx, &e)
	case last.shows(&e), e.Replayed && r.isRecorded(&e, last):
		return nil
	}
	at := e.Since
	// The lock of a session that leads again has the time of its first term.
	if at.IsZero() || at.Before(last.since) && e.Leader != nil && r.hasEnded(e.Key, last, e.Leader.Session) {
		at = time.Now()
	}
	next := &known{epoch: last.epoch, since: at, shown: last.shown, ended: last.session}
	var data []journal.Data
	if last.session != "" && !e.Preempted {
		reason := cmp.Or(e.Reason, reasonReleased)
		if e.Leader != nil {
			reason = reasonReplaced
		}
		if e.Leader != nil && !e.Since.IsZero() && !e.Complete {
			reason = reasonUnobserved
		}
		data = append(data, &journal.Revoke{Session: last.session, Candidate: last.candidate, Reason: reason})
	}
	if e.Leader != nil {
		l := *e.Leader
		if e.Describe != nil {
			e.Describe(ctx, &l)
		}
		next.observed = l.Session
		l.Session = r.newSession(e.Key, last, l.Session)
		data = append(data, &journal.Grant{Candidate: l.Candidate, Session: l.Session}, &journal.Confirm{
			Session: l.Session, Candidate: l.Candidate, Address: cmp.Or(l.Address, l.Candidate), Properties: l.Properties, Attempt: 1,
		})
		next.session, next.candidate = l.Session, l.Candidate
		next.shown = l.Session
	}
	acks, err := r.append(ctx, e.Key, at, data...)
	if err != nil {
		return err
	}
	if e.Leader != nil {
		next.epoch = acks[len(acks)-2].Sequence
	}
	r.remember(e.Key, next)
	return nil
}

// recordLock records the holder of a lock, if another source publishes the
// terms (rule LockComparison).
func (r *Recorder) recordLock(ctx context.Context, e *Election) error {
	lock, session := &journal.Watch{Target: r.source}, ""
	if e.Leader != nil {
		holder := *e.Leader
		lock.Entry, session = &holder, holder.Session
	}
	r.mu.Lock()
	recorded, ok := r.locks[e.Key]
	r.mu.Unlock()
	if ok && recorded == session {
		return nil
	}
	if lock.Entry != nil && e.Describe != nil {
		e.Describe(ctx, lock.Entry)
	}
	if _, err := r.append(ctx, e.Key, time.Now(), lock); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.locks[e.Key] = session
	return nil
}

// repeatMark separates the session of a source from the epoch before, if the
// same session leads again. A lock that was renewed too late is an example.
const repeatMark = "#after-"

// newSession returns the session of a new term. The journal accepts each session
// only once.
func (r *Recorder) newSession(key Key, last *known, session string) string {
	if !r.hasEnded(key, last, session) {
		return session
	}
	return validname.Of(session + repeatMark + strconv.FormatUint(last.epoch, 10))
}

// hasEnded reports whether the journal has the end of a source's session.
func (r *Recorder) hasEnded(key Key, last *known, session string) (ended bool) {
	r.journal.Read(func(v *view.View) {
		if g := v.Group(key.Group); g != nil && g.Components[key.Component] != nil {
			ended = slices.ContainsFunc(g.Components[key.Component].Sessions, func(s view.Session) bool { return sourceSession(s.ID) == session })
		}
	})
	return ended || sourceSession(last.ended) == session
}

// sourceSession returns the session of the source for one in the journal.
func sourceSession(session string) string {
	session, _, _ = strings.Cut(session, repeatMark)
	return session
}

// isRecorded reports whether the journal has a replayed change, and maybe later
// ones.
func (r *Recorder) isRecorded(e *Election, last *known) bool {
	switch {
	case e.Regained:
		return !e.Since.After(last.since)
	case e.Leader != nil:
		return r.hasEnded(e.Key, last, e.Leader.Session)
	case strings.Contains(last.session, repeatMark) && !e.Since.IsZero() && e.Since.Before(last.since):
		return true // the end of an earlier term of the same session
	}
	return last.observed != "" && last.observed != e.Ended
}

// Remove records that an election does not exist any more. Its last leader is
// withdrawn, so that nobody waits for the next one. The parameter at is the
// time of the removal; zero: now.
func (r *Recorder) Remove(ctx context.Context, key Key, at time.Time) error {
	const reason = "the election was deleted"
	if err := r.Record(ctx, Election{Key: key, Since: at, Reason: reason}); err != nil {
		return err
	}
	last, err := r.lastKnown(ctx, key)
	if err != nil || last.published || last.shown == "" {
		return err
	}
	if _, err := r.append(ctx, key, cmp.Or(at, time.Now()), &journal.Withdraw{Session: last.shown, Reason: reason}); err != nil {
		return err
	}
	last.shown = ""
	return nil
}

// Prune removes the elections that the journal has from this source, except
// those that still exist.
func (r *Recorder) Prune(ctx context.Context, existing map[Key]bool) error {
	recorded, err := r.Recorded(ctx)
	if err != nil {
		return err
	}
	for _, key := range recorded {
		if existing[key] {
			continue
		}
		if err := r.Remove(ctx, key, time.Time{}); err != nil {
			return err
		}
	}
	return nil
}

// openTerms returns the components that have an open term, or show their last
// leader. It leaves out those for which journald elects the leader.
func (r *Recorder) openTerms() []Key {
	var keys []Key
	r.journal.Read(func(v *view.View) {
		for _, g := range v.Groups() {
			if g.Policy.Election == policy.Managed {
				continue
			}
			for _, c := range g.Components {
				if c.Term != nil || c.Leader() != nil {
					keys = append(keys, Key{g.Name, c.Name})
				}
			}
		}
	})
	return keys
}

// Interrupted records that the source could not observe its elections between
// two times, so that changes may be missing. If until is zero, it still can't.
func (r *Recorder) Interrupted(ctx context.Context, since, until time.Time) error {
	for _, group := range r.groups() {
		gap := &journal.Watch{Target: r.source, Gap: true, Since: since.UTC(), Until: until.UTC()}
		if _, err := r.append(ctx, Key{Group: group}, time.Now(), gap); err != nil {
			return err
		}
	}
	return nil
}

// groups returns the groups with elections or an open interruption of this
// source, sorted.
func (r *Recorder) groups() []string {
	all := map[string]bool{}
	r.journal.Read(func(v *view.View) {
		for name, g := range v.Groups() {
			if slices.ContainsFunc(g.Unobserved, func(i view.Interruption) bool { return i.Observer == r.source }) {
				all[name] = true
			}
		}
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, k := range r.known {
		if _, isCompared := r.locks[key]; isCompared || !k.published {
			all[key.Group] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// lastKnown returns the state of an election in the journal.
func (r *Recorder) lastKnown(ctx context.Context, key Key) (*known, error) {
	r.mu.Lock()
	last := r.known[key]
	r.mu.Unlock()
	var now known
	r.journal.Read(func(v *view.View) {
		g := v.Group(key.Group)
		if g == nil || g.Components[key.Component] == nil {
			return
		}
		c := g.Components[key.Component]
		now = known{epoch: c.Epoch, since: c.LeaderlessSince, imported: c.Epoch != 0 && !c.FromObserver()}
		if c.Leader() != nil {
			now.shown = c.Leader().Session
		}
		if t := c.Term; t != nil {
			now.session, now.candidate, now.since = t.Session, t.Candidate, t.Since
		}
	})
	if last != nil && now.epoch <= last.epoch {
		return last, nil // the view may not have the newest records yet
	}
	if now.epoch != 0 {
		publisher, err := r.journal.publisher(ctx, now.epoch)
		if err != nil {
			return nil, err
		}
		name, isObserver := strings.CutPrefix(publisher, sourcePrefix)
		now.published = !isObserver || name != r.source && !slices.Contains(r.earlier, name)
		now.imported = now.imported && !now.published
		if name == r.source {
			now.observed = sourceSession(now.session)
		}
	}
	r.remember(key, &now)
	return &now, nil
}

func (r *Recorder) remember(key Key, k *known) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known[key] = k
}

// shows reports whether the journal has this state already. If another source
// has recorded the start of the open term, with a session of its own, the term
// is the same if its holder has not acquired the lock again since.
func (k *known) shows(e *Election) bool {
	if e.Leader == nil || k.session == "" {
		return e.Leader == nil && k.session == ""
	}
	if k.observed == "" && e.Leader.Candidate == k.candidate && !e.Since.IsZero() && !e.Since.After(k.since.Add(maxClockSkew)) {
		k.observed = e.Leader.Session
	}
	return e.Leader.Session == k.observed
}

// maxClockSkew is the maximum difference between the clock of a lock's holder
// and that of the source which has recorded the acquisition.
const maxClockSkew = 2 * time.Second

// ReasonTaken is the reason for the end of a term whose lock journald has taken.
const ReasonTaken = "journald took its lock"

// Other reasons for the end of a term.
const (
	reasonReleased = "released"
	reasonReplaced = "another holder has acquired the lock"

	// reasonUnobserved is for a term that ended while the election was not
	// observed, at a time that is not known.
	reasonUnobserved = "not observed; another holder has acquired the lock since"
)

// sourcePrefix is the beginning of the sources of all observers.
const sourcePrefix = "observer/"

const minRetry, maxRetry = 50 * time.Millisecond, 5 * time.Second

// append stores events about an election. It tries again until they are stored
// or ctx ends.
func (r *Recorder) append(ctx context.Context, key Key, at time.Time, data ...journal.Data) (acks []journal.Ack, err error) {
	events := make([]journal.Event, len(data))
	for i := range data {
		id, err := uuid.NewV7()
		if err != nil {
			return nil, fmt.Errorf("no id for an observation: %w", err)
		}
		events[i] = journal.Event{
			ID: id.String(), Source: sourcePrefix + r.source, Group: key.Group, Component: key.Component, Time: at.UTC(), Data: data[i],
		}
	}
	for range retry.Backoff(ctx, minRetry, maxRetry) {
		acks, err = r.journal.Log.Append(ctx, events...)
		if err == nil || errors.Is(err, journal.ErrInvalid) {
			return acks, err
		}
	}
	return nil, context.Cause(ctx)
}
