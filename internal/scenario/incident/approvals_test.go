package incident

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

func TestApprovedOrder(t *testing.T) {
	p := policy.Default()
	p.Approvals.Orders = []string{"pause"}
	var records []journal.Record
	for i, data := range []journal.Data{
		&journal.Policy{Policy: p, Order: journal.Order{Actor: "root", Reason: "x"}},
		&journal.Pause{Order: journal.Order{Actor: "alice", Reason: "asked"}},
		&journal.Pause{Order: journal.Order{Actor: "alice", Reason: "alone", Approves: 2}},
		&journal.Pause{Order: journal.Order{Actor: "bob", Reason: "agreed", Approves: 2}},
	} {
		records = append(records, journal.Record{
			Sequence: uint64(i + 1),
			Time:     time.Date(2026, 1, 1, 0, 0, i, 0, time.UTC),
			Event: journal.Event{
				ID:     strconv.Itoa(i),
				Source: journal.SourceOf(data),
				Group:  "g",
				Data:   data,
			},
		})
	}
	f, err := Write(t.Context(), records, Options{Group: "g", Name: "approved"})
	require.NoError(t, err)
	require.Zero(t, f.Weakened, "%s", f.Text)
	require.Len(t, f.Omitted, 2)
	require.Contains(t, string(f.Text), "agreed")
	require.NotContains(t, string(f.Text), "approvals")
}
