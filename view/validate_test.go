package view_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

func TestRestoreRefusesAMemberWithoutComponents(t *testing.T) {
	v := populatedView(t, view.Rules)
	member := v.Group("g").Candidates["jm-1"]
	require.NotZero(t, member.Joined)
	member.Components = nil
	var b bytes.Buffer
	require.NoError(t, v.Snapshot(&b))
	_, err := view.Restore(&b)
	require.ErrorContains(t, err, `candidate "jm-1"`)
}
