package replay

import (
	"strconv"
	"strings"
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

func TestNobodyLeadsAtAnUnknownEnd(t *testing.T) {
	const observer = "observer/kubernetes"
	start := time.Date(2026, time.August, 1, 0, 0, 0, 0, time.UTC)
	var records []journal.Record
	for i, e := range []journal.Event{
		{Component: "web", Data: &journal.Grant{Candidate: "web-1", Session: "S1"}},
		{Component: "web", Data: &journal.Confirm{Candidate: "web-1", Session: "S1", Address: "http://web-1", Attempt: 1}},
		{Data: &journal.Watch{Target: "kubernetes", Gap: true, Since: start.Add(2 * time.Second)}},
	} {
		e.ID, e.Source, e.Group, e.Time = strconv.Itoa(i), observer, "g", start.Add(time.Duration(i)*time.Second)
		records = append(records, journal.Record{Sequence: uint64(i + 1), Time: e.Time, Event: e})
	}
	for count, leads := range map[int]bool{2: true, 3: false} {
		lines, _ := runTimeline(t, records[:count], Options{Kinds: []string{kindTermBegan}})
		require.Equal(t, leads, strings.Contains(strings.Join(lines, "\n"), "web-1 leads at the end"), lines)
	}
}
