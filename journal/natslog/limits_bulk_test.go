//go:build servers && !race

package natslog

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// Pages of a cluster take as long as those of a single server. The first
// request to a pull consumer is lost now and then, and the client notices that
// after 10 seconds.
func TestPagesOfCluster(t *testing.T) {
	logs := openThree(t)
	_, err := logs[0].Append(bounded(t, time.Minute), confirms("a", 1000)...)
	require.NoError(t, err)
	for i := range 100 {
		next := uint64(1)
		err := logs[i%3].Select(bounded(t, 9*time.Second), Selection{Page: 100}, func(r *journal.Record) bool {
			require.Equal(t, next, r.Sequence)
			next++
			return next <= 100
		})
		require.NoError(t, err, fmt.Sprint("page ", i))
	}
}
