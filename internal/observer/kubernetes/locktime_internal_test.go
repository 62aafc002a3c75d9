package kubernetes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// After a restart, the renewal before the last one was dated 0.6 s too late, by its stamp.
func TestReleaseAtTheHoldersPaceIsNotLate(t *testing.T) {
	l := &lock{
		record:    lockrecord.Record{Holder: "a", Duration: 15 * time.Second},
		renewedAt: time.Now(), isStamped: true, interval: 1400 * time.Millisecond, pace: 2 * time.Second,
	}
	require.Zero(t, l.renewalBeforeLateRelease(&lockrecord.Record{}, l.renewedAt.Add(2*time.Second)))
	require.Equal(t, l.renewedAt, l.renewalBeforeLateRelease(&lockrecord.Record{}, l.renewedAt.Add(3*time.Second)))
}

func TestNoTermBeginsWhileItsLockIsSeenLapsed(t *testing.T) {
	written, next := time.Now(), &lockrecord.Record{Holder: "a"}
	for seen, want := range map[time.Duration]time.Duration{-time.Second: 0, time.Second: time.Second, time.Minute: verifyWithin} {
		l := &lock{record: *next, lapsed: true, seenLapsedAt: written.Add(seen)}
		require.Equal(t, want, l.acquiredAt(next, written, delivery{mode: liveEvent}).Sub(written))
	}
}
