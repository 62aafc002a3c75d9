package cluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

func TestBridgeHearsAllThatAreAlive(t *testing.T) {
	for name, c := range map[string]struct {
		group    string
		hears    map[string]string // of the members that a hears, itself included
		want     string
		isBridge bool // a itself, for any two others
	}{
		"all is well":                 {"abc", map[string]string{"a": "abc", "b": "abc", "c": "abc"}, "", false},
		"c is dead":                   {"abc", map[string]string{"a": "ab", "b": "ab"}, "", false},
		"a is alone":                  {"abc", map[string]string{"a": "a"}, "", false},
		"its link to c is cut":        {"abc", map[string]string{"a": "ab", "b": "abc"}, "b", false},
		"it is the bridge":            {"abc", map[string]string{"a": "abc", "b": "ab", "c": "ac"}, "", true},
		"b runs an earlier release":   {"abc", map[string]string{"a": "ab", "b": ""}, "", false},
		"c has no copy of the stream": {"ab", map[string]string{"a": "ab", "b": "abc"}, "", false},
		"both ends choose the same":   {"edcba", map[string]string{"a": "abcd", "b": "abd", "c": "abcde", "d": "abcde"}, "c", true},
		"nobody hears all":            {"abcde", map[string]string{"a": "abc", "b": "abcd", "c": "abce"}, "", false},
	} {
		p := &peers{pings: 20, answers: map[string]answer{}}
		for id, hears := range c.hears {
			p.answers[id] = answer{ping: 20, ownPing: 20, hears: strings.Split(hears, "")}
		}
		require.Equal(t, c.want, p.bridge(strings.Split(c.group, "")), name)
		require.Equal(t, c.isBridge, p.isBridge(strings.Split(c.group, "")), name)
	}
}

func TestOldAnswerNamesNoBridge(t *testing.T) {
	p := &peers{pings: 20, answers: map[string]answer{
		"a": {ping: 20, ownPing: 20, hears: []string{"a", "b"}},
		"b": {ping: 18, ownPing: 18, hears: []string{"a", "b", "c"}},
	}}
	require.Empty(t, p.bridge([]string{"a", "b", "c"}))
}

func TestEndOfACutLinkPushesOnlyWhatTheBridgeFindsLeaderless(t *testing.T) {
	bridge := answer{ping: 20, ownPing: 20, hears: []string{"a", "b", "c"}}
	bridge.whileLeaderless, bridge.leaderless = 20, map[string]natsserver.LogEnd{"heartbeats": {}}
	p := &peers{pings: 20, answers: map[string]answer{"a": {ping: 20, ownPing: 20, hears: []string{"a", "b"}}, "b": bridge}}
	group := []string{"a", "b", "c"}
	require.True(t, p.mayPush("heartbeats", group))
	require.False(t, p.mayPush("journal", group))

	bridge.whileLeaderless = 19 // its newest answer names no group
	p.answers["b"] = bridge
	require.False(t, p.mayPush("heartbeats", group))
}

func TestBridgeHasCaughtUpWithTheLogOfAStepAgo(t *testing.T) {
	before := natsserver.Group{Term: 3, LogEnd: natsserver.LogEnd{3, 100}}
	now := natsserver.Group{Term: 3, LogEnd: natsserver.LogEnd{3, 600}, Replicated: map[string]uint64{"b": 100, "c": 99}}
	require.True(t, hasCaughtUp("b", now, before))
	require.False(t, hasCaughtUp("c", now, before))
	require.False(t, hasCaughtUp("b", now, natsserver.Group{}), "the group is new")
}
