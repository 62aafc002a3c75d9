package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestUnobservedElection asks for a leader while nobody can observe it, and
// afterwards.
func TestUnobservedElection(t *testing.T) {
	s := serve(t)
	s.must("publish", "grant", "kube-system/scheduler", "candidate=node-1", "session=S1")
	s.must("publish", "confirm", "kube-system/scheduler", "candidate=node-1", "session=S1", "address=node-1")
	since := time.Now().UTC().Add(-time.Millisecond).Format(time.RFC3339Nano)
	s.must("publish", "watch", "kube-system", "target=kubernetes", "gap=true", "since="+since)
	require.Regexp(t, `kube-system/scheduler +unknown`, s.must("get", "leaders"))
	check := s.run("check")
	require.Equal(t, checkWarning, check.code)
	require.Contains(t, check.out, "NotObserved of kube-system: the leaders of 1 component are not known since ")
	gaps := s.run("replay", "--gaps")
	require.Equal(t, exitUnknown, gaps.code)
	require.Contains(t, gaps.out, "not known: kubernetes was not observed")

	s.must("publish", "watch", "kube-system", "target=kubernetes", "gap=true", "since="+since, "until="+time.Now().UTC().Format(time.RFC3339Nano))
	require.Regexp(t, `kube-system/scheduler +confirmed`, s.must("get", "leaders"))
	require.Zero(t, s.run("check").code)
	require.Regexp(t, `kube-system: not observed for .+ in total`, s.run("replay", "--gaps").out)
}

// TestDowntimeIsUnknown asks about a time that journald has recorded as not
// observed only afterwards. The lock was free before it.
func TestDowntimeIsUnknown(t *testing.T) {
	s := serve(t)
	observe := func(args ...string) {
		s.must(append([]string{"publish", "--source", "observer/kubernetes"}, args...)...)
	}
	now := func() string { return time.Now().UTC().Format(time.RFC3339Nano) }
	lead := func(component, holder string) {
		observe("grant", component, "candidate="+holder, "session="+holder)
		observe("confirm", component, "candidate="+holder, "session="+holder, "address="+holder)
	}
	lead("ns/held", "a")
	lead("ns/free", "a")
	observe("revoke", "ns/free", "session=a", "reason=released")
	since := now()
	s.awaitText("/metrics", `journald_leader_info{candidate="a",component="held"`)
	during := now()
	observe("watch", "ns", "target=kubernetes", "gap=true", "since="+since)
	s.awaitText("/metrics", `journald_observer_interrupted{group="ns",observer="kubernetes"} 1`)
	lead("ns/free", "b")
	observe("watch", "ns", "target=kubernetes", "gap=true", "since="+since, "until="+now())

	require.Regexp(t, `ns/held +unknown`, s.must("get", "leaders", "--at", during))
	require.Regexp(t, `ns/held +confirmed`, s.must("get", "leaders", "--at", since))
	require.Contains(t, s.must("why", "ns/held", "--at", during), "The leader is unknown")
	require.Contains(t, s.run("history", "ns/held").err, "terms are unknown for 1 period")
	require.Contains(t, s.run("replay", "ns/held", "--gaps", "--from", since, "--to", during).out, "not known: kubernetes was not observed")
	require.Contains(t, s.run("replay", "ns/free", "--gaps").out, "the term of a ended; the observation was interrupted")
	require.NotContains(t, s.run("replay", "ns/free", "--gaps", "--from", since).out, "the term of a ended")
	require.Contains(t, s.must("replay", "--as-scenario", "ns"), "observer: kubernetes")
}
