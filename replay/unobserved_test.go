package replay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func TestOpenInterruptionsAreSorted(t *testing.T) {
	var got []string
	timeline := NewTimeline(Options{Kinds: []string{Unobserved}, Emit: func(e *Entry) error {
		got = append(got, e.Target)
		return nil
	}})
	start := time.Date(2026, time.August, 1, 0, 0, 0, 0, time.UTC)
	for i, observer := range []string{"zookeeper", "kubernetes", "etcd", "consul"} {
		require.NoError(t, timeline.Add(&journal.Record{Sequence: uint64(i + 1), Time: start, Event: journal.Event{
			ID: observer, Source: "observer/" + observer, Group: "g", Time: start,
			Data: &journal.Watch{Target: observer, Gap: true, Since: start},
		}}))
	}
	_, err := timeline.End(start.Add(time.Minute))
	require.NoError(t, err)
	require.Equal(t, []string{"consul", "etcd", "kubernetes", "zookeeper"}, got)
}
