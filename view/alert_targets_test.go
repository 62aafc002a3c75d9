package view_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

// Rule TargetFailing.
func TestTargetWithoutTheLeaderPages(t *testing.T) {
	const (
		target = `policy targets=[{"name":"cm","kind":"zk"}]; `
		leads  = target + "grant a S1; confirm; "
	)
	for story, pages := range map[string]bool{
		leads + "wait 59s":                                            false,
		leads + "wait 60s":                                            true,
		"takeover 11; " + leads + "wait 1h":                           false,
		target + "grant a S1; wait 1h":                                false,
		leads + "revoke lost; wait 1h":                                false,
		leads + "release; wait 1h":                                    false,
		leads + "revoke lost; wait 1h; grant b S2; confirm; wait 59s": false,
		leads + "revoke lost; wait 1h; grant b S2; confirm; wait 60s": true,
		leads + "wait 60s; decide; revoke lost; wait 1h":              true,
		leads + "wait 60s; decide; revoke finished; wait 1s":          false,
		leads + "wait 60s; decide; withdraw":                          false,
	} {
		alerts := playScript(t, story+"; decide").web().Alerts
		require.Equal(t, pages, slices.ContainsFunc(alerts, func(a view.Alert) bool { return a.Name == "TargetFailing" }), story)
	}
}
