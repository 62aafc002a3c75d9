package projector

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// fakeTarget has one object for each component, unless shared is set. Some
// can't be read.
type fakeTarget struct {
	Target
	shared bool
	delay  time.Duration // of each read

	mu      sync.Mutex
	current int // reads under way
	peak    int
}

func (l *fakeTarget) PerComponent() bool { return !l.shared }

func (l *fakeTarget) Read(ctx context.Context, components []string) ([]Observation, error) {
	l.mu.Lock()
	l.current++
	l.peak = max(l.peak, l.current)
	l.mu.Unlock()
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.current--
	}()
	shown := make([]Observation, len(components))
	for i, name := range components {
		switch name {
		case "forbidden":
			return nil, errors.New("403\nforbidden")
		case "hangs":
			<-ctx.Done()
			return nil, ctx.Err()
		}
		<-time.After(l.delay)
		shown[i] = Observation{Component: name, Revision: 7}
	}
	return shown, ctx.Err()
}

func (l *fakeTarget) read(t *testing.T, components ...string) []Reading {
	p := &Projector{cfg: Config{Leaders: func(string) Target { return l }}}
	return p.ReadTarget(t.Context(), "g", "", components)
}

func TestFailedReadDoesNotAffectOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &fakeTarget{}
		began := time.Now()
		readings := l.read(t, "a", "hangs", "forbidden", "b")
		require.Equal(t, readTimeout, time.Since(began))
		for _, i := range []int{0, 3} {
			require.Empty(t, readings[i].Error)
			require.Equal(t, uint64(7), readings[i].Revision)
		}
		require.Contains(t, readings[1].Error, "there was no answer within 5s")
		require.Equal(t, "hangs", readings[1].Component)
		require.Equal(t, "403 forbidden", readings[2].Error)
	})
}

// TestSlowObjectsAreAllRead has reads that together take longer than the
// timeout of one.
func TestSlowObjectsAreAllRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &fakeTarget{delay: 4 * time.Second}
		names := make([]string, 10*maxConcurrentReads)
		for _, r := range l.read(t, names...) {
			require.Empty(t, r.Error)
		}
	})
}

// TestHangingObjectsShareOneTimeout has several rounds of objects that do not
// answer.
func TestHangingObjectsShareOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &fakeTarget{}
		began := time.Now()
		hanging := make([]string, 10*maxConcurrentReads)
		for i := range hanging {
			hanging[i] = "hangs"
		}
		for _, r := range l.read(t, hanging...) {
			require.NotEmpty(t, r.Error)
		}
		require.Equal(t, readTimeout, time.Since(began))
	})
}

func TestConcurrentReadsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &fakeTarget{delay: time.Millisecond}
		var names []string
		for i := range 100 {
			names = append(names, fmt.Sprintf("c%d", i))
		}
		for i, r := range l.read(t, names...) {
			require.Equal(t, names[i], r.Component)
			require.Empty(t, r.Error)
		}
		require.Equal(t, maxConcurrentReads, l.peak)
	})
}

func TestSharedObjectIsReadOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &fakeTarget{shared: true}
		for _, r := range l.read(t, "a", "b") {
			require.Empty(t, r.Error)
		}
		require.Equal(t, 1, l.peak)
		for _, r := range l.read(t, "a", "forbidden") {
			require.Equal(t, "403 forbidden", r.Error, "a failed read concerns every component of the object")
		}
	})
}
