//go:build faults

package backup_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRestoreWaitsForTheDefaultLease(t *testing.T) {
	s := newSite(t, 1)
	s.more = withRetention + "defaults: {policy: {lease: {duration: 11s}}}\n"
	s.start()
	s.awaitArchived(s.publish(1))
	s.lose()
	require.Contains(t, s.run("restore", "--config", s.config(s.members[0])), "Waiting 11s")
}
