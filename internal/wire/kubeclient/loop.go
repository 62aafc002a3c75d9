package kubeclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// Bounds of the backoff after a failure. The maximum is low so that restored rights are noticed soon.
const (
	minBackoff = 200 * time.Millisecond
	MaxBackoff = 5 * time.Second
)

var errEndedAtOnce = errors.New("the API server ended the watch at once")

// Loop lists objects and follows their changes. Unlike client-go's reflector it passes on every
// version, tells of each gap, and takes a third of the processor time.
type Loop[T any] struct {
	Name string // of the objects, for errors

	// List reads the objects, and returns their revision. It is called at the start, and after each gap.
	List func(ctx context.Context) (uint64, error)
	// Open starts a watch, see [Timeouts.OpenWatch].
	Open   func(ctx context.Context, revision uint64) (io.ReadCloser, error)
	Decode func(io.Reader) Decoder[T]
	Handle func(*Event[T]) // also gets bookmarks

	// Failed is told of each failure, of whether a stable watch came before it, and of the backoff.
	// It returns the time that the loop is to wait.
	Failed func(ctx context.Context, err error, wasStable bool, backoff time.Duration) time.Duration

	// StableAfter is how long a watch must last to count as a success.
	StableAfter time.Duration
	// Resumes continues at the last revision after a failure, if the API server still has that. Otherwise each failure is a gap.
	Resumes bool

	revision  uint64 // 0 after a gap
	wasStable bool
}

// Run returns when ctx ends.
func (l *Loop[T]) Run(ctx context.Context) {
	for backoff := minBackoff; ctx.Err() == nil; backoff = min(2*backoff, MaxBackoff) {
		l.wasStable = false
		err := l.listAndWatch(ctx)
		if ctx.Err() != nil {
			return
		}
		if l.wasStable {
			backoff = minBackoff
		}
		if !l.Resumes {
			l.revision = 0
		}
		sleep.For(ctx, l.Failed(ctx, err, l.wasStable, backoff))
	}
}

func (l *Loop[T]) listAndWatch(ctx context.Context) (err error) {
	for hasListed := false; ; {
		if l.revision == 0 {
			if l.revision, err = l.List(ctx); err != nil {
				return err
			}
			hasListed = true
		}
		began := time.Now()
		if err = l.watch(ctx); time.Since(began) >= l.StableAfter {
			hasListed = false
		}
		if IsRevisionGone(err) {
			l.revision = 0
		}
		// If even a new list was too old, it backs off.
		if mayListAtOnce := l.revision == 0 && l.Resumes && !hasListed; err != nil && !mayListAtOnce {
			return fmt.Errorf("watch %s: %w", l.Name, err)
		}
	}
}

// watch returns nil when the API server ends the watch normally.
func (l *Loop[T]) watch(ctx context.Context) error {
	body, err := l.Open(ctx, l.revision)
	if err != nil {
		return err
	}
	opened := time.Now()
	defer func() { l.wasStable = l.wasStable || time.Since(opened) >= l.StableAfter }()
	for e, err := range Events(body, l.Decode) {
		if err != nil {
			return err
		}
		if e.Revision < l.revision && !l.Resumes {
			return fmt.Errorf("the revision fell from %d to %d", l.revision, e.Revision)
		}
		l.revision = e.Revision
		l.Handle(e)
	}
	if time.Since(opened) < l.StableAfter {
		return errEndedAtOnce
	}
	return nil
}

// IsRevisionGone reports whether the API server has discarded the revision that a request asked for.
func IsRevisionGone(err error) bool { return apierrors.IsResourceExpired(err) || apierrors.IsGone(err) }
