// Package listwatch is the loop that follows objects of a Kubernetes API server.
//
// kube/internal/listwatch is a copy of internal/lib/listwatch, which therefore uses only the standard library of Go 1.22.
package listwatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

// Bounds of the backoff after a failure. The maximum is low so that restored rights are noticed soon.
const (
	minBackoff = 200 * time.Millisecond
	MaxBackoff = 5 * time.Second
)

var errEndedAtOnce = errors.New("the API server ended the watch at once")

// ErrWentBack means that the API server has lost changes that it once sent, as after a restore of etcd.
var ErrWentBack = errors.New("the API server has gone back in time")

// CheckReached returns [ErrWentBack] if the server has not reached a revision. newest must come from a list
// without a resourceVersion. etcd vouches for such a list, so a server whose cache merely lags passes.
func CheckReached(revision, newest uint64) error {
	if newest < revision {
		return fmt.Errorf("%w, from revision %d to %d", ErrWentBack, revision, newest)
	}
	return nil
}

// Watch is an open watch.
type Watch[E any] struct {
	// Next waits for an event. After the last one the error is io.EOF.
	Next  func() (event E, revision uint64, err error)
	Close func() error
}

// Loop lists objects and follows their changes. Unlike client-go's reflector it passes on every
// version, tells of each gap, and takes a third of the processor time.
type Loop[E any] struct {
	Name string // of the objects, for errors

	// List reads the objects, and returns their revision. It is called at the start, and after each gap.
	// It is nil if each watch begins with the present objects, and all revisions are then 0.
	List   func(ctx context.Context) (uint64, error)
	Open   func(ctx context.Context, revision uint64) (Watch[E], error)
	Handle func(E) // also gets bookmarks

	// Verify is called before a watch continues an earlier one, and its error counts as that of the watch.
	// An API server accepts a watch from a revision that it has not reached, and sends nothing.
	// So a loop with List needs Verify too, see [CheckReached].
	Verify func(ctx context.Context, revision uint64) error

	// Failed is told of each failure, of whether a stable watch came before it, and of the backoff.
	// It returns the time that the loop is to wait.
	Failed func(ctx context.Context, err error, wasStable bool, backoff time.Duration) time.Duration

	// StableAfter is how long a watch must last to count as a success.
	StableAfter time.Duration
	MaxBackoff  time.Duration // 0 means [MaxBackoff]

	// IsGone reports whether the API server lacks a revision. After any other failure the
	// loop continues at the last one. If it is nil, each failure is a gap.
	IsGone func(error) bool

	revision  uint64 // 0 after a gap
	wasStable bool
}

// Run returns when ctx ends.
func (l *Loop[E]) Run(ctx context.Context) {
	wasGone := false
	for backoff := minBackoff; ctx.Err() == nil; backoff = min(2*backoff, cmp.Or(l.MaxBackoff, MaxBackoff)) {
		l.wasStable = false
		err := l.listAndWatch(ctx)
		if ctx.Err() != nil {
			return
		}
		// A server that is back from a restart first answers that the revision is gone.
		isGone := l.IsGone != nil && l.IsGone(err)
		if l.wasStable || (isGone && !wasGone) {
			backoff = minBackoff
		}
		wasGone = isGone
		if l.IsGone == nil {
			l.revision = 0
		}
		pause, cancel := context.WithTimeout(ctx, l.Failed(ctx, err, l.wasStable, backoff))
		<-pause.Done()
		cancel()
	}
}

func (l *Loop[E]) listAndWatch(ctx context.Context) (err error) {
	for hasListed := false; ctx.Err() == nil; {
		watch := l.watch
		switch {
		case l.List == nil:
		case l.revision != 0:
			watch = l.verifyAndWatch
		default:
			if l.revision, err = l.List(ctx); err != nil {
				return err
			}
			hasListed = true
		}
		began := time.Now()
		if err = watch(ctx); time.Since(began) >= l.StableAfter {
			hasListed = false
		}
		isGone := l.IsGone != nil && l.IsGone(err)
		if isGone {
			l.revision = 0
		}
		// If even a new list was too old, it backs off.
		if mayListAtOnce := isGone && !hasListed; err != nil && !mayListAtOnce {
			return fmt.Errorf("watch %s: %w", l.Name, err)
		}
	}
	return ctx.Err()
}

func (l *Loop[E]) verifyAndWatch(ctx context.Context) error {
	if err := l.Verify(ctx, l.revision); err != nil {
		return err
	}
	return l.watch(ctx)
}

// watch returns nil when the API server ends the watch normally.
func (l *Loop[E]) watch(ctx context.Context) error {
	w, err := l.Open(ctx, l.revision)
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }() // it was only read
	opened := time.Now()
	defer func() { l.wasStable = l.wasStable || time.Since(opened) >= l.StableAfter }()
	for ctx.Err() == nil {
		e, revision, err := w.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		if revision < l.revision && l.IsGone == nil {
			return fmt.Errorf("the revision fell from %d to %d", l.revision, revision)
		}
		l.revision = revision
		l.Handle(e)
	}
	if time.Since(opened) < l.StableAfter {
		return errEndedAtOnce
	}
	return nil
}
