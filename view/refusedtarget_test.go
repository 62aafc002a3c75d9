package view_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	isPublished     = `policy targets=[{"name":"zk","kind":"zk"}]; ` + aReports + "push zk ok; "
	showsAnotherOne = "watch target=zk revision=$sequence entry.session=0x6 entry.candidate=q1; "
)

func TestRefusedTargetThatStaysTheSameHasDriftedOnce(t *testing.T) {
	const refused = "push zk failed permanent=true error=live attempt="
	const restart = "watch target=zk gap=true; " + showsAnotherOne
	s := playScript(t, isPublished+showsAnotherOne+refused+"2; "+restart+refused+"3; "+restart+refused+"4; decide; decide")
	require.Equal(t, 1, s.web().Targets["zk"].DriftTotal)
	require.Len(t, s.web().Alerts, 1)
	require.Equal(t, "TargetFailing", s.web().Alerts[0].Name)

	require.NoError(t, s.Play(strings.Replace(showsAnotherOne, "0x6", "0x7", 1)))
	require.Equal(t, 2, s.web().Targets["zk"].DriftTotal)
}

func TestTargetFailingSaysWhyItOutlastsTheRepair(t *testing.T) {
	s := playScript(t, isPublished)
	for attempt := range 8 {
		require.NoError(t, s.Play(fmt.Sprintf("wait 15s; %s decide; decide; push zk ok attempt=%d; decide", showsAnotherOne, attempt+2)))
	}
	alerts := s.group().OpenAlerts(s.web(), s.Now, s.Live)
	require.Len(t, alerts, 2)
	require.Contains(t, alerts[1].Reason, "zk is in sync now, but others have kept changing it")

	require.NoError(t, s.Play("wait 1m; decide; decide"))
	require.Empty(t, s.web().Alerts)
}

func TestDriftNamesAParticipantWithoutAnAddress(t *testing.T) {
	s := playScript(t, isPublished+showsAnotherOne+"decide")
	require.Contains(t, s.web().Anomalies[0].Detail, "zk was seen to show q1 of session 0x6")
}
