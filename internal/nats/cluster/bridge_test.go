package cluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBridgeHearsAllThatAreAlive(t *testing.T) {
	for name, c := range map[string]struct {
		group string
		hears map[string]string // of the members that a hears, itself included
		want  string
	}{
		"all is well":                 {"abc", map[string]string{"a": "abc", "b": "abc", "c": "abc"}, ""},
		"c is dead":                   {"abc", map[string]string{"a": "ab", "b": "ab"}, ""},
		"a is alone":                  {"abc", map[string]string{"a": "a"}, ""},
		"its link to c is cut":        {"abc", map[string]string{"a": "ab", "b": "abc"}, "b"},
		"it is the bridge":            {"abc", map[string]string{"a": "abc", "b": "ab", "c": "ac"}, ""},
		"b runs an earlier release":   {"abc", map[string]string{"a": "ab", "b": ""}, ""},
		"c has no copy of the stream": {"ab", map[string]string{"a": "ab", "b": "abc"}, ""},
		"both ends choose the same":   {"edcba", map[string]string{"a": "abcd", "b": "abd", "c": "abcde", "d": "abcde"}, "c"},
		"nobody hears all":            {"abcde", map[string]string{"a": "abc", "b": "abcd", "c": "abce"}, ""},
	} {
		p := &peers{pings: 20, answers: map[string]answer{}}
		for id, hears := range c.hears {
			p.answers[id] = answer{ping: 20, ownPing: 20, hears: strings.Split(hears, "")}
		}
		require.Equal(t, c.want, p.bridge(strings.Split(c.group, "")), name)
	}
}

func TestOldAnswerNamesNoBridge(t *testing.T) {
	p := &peers{pings: 20, answers: map[string]answer{
		"a": {ping: 20, ownPing: 20, hears: []string{"a", "b"}},
		"b": {ping: 18, ownPing: 18, hears: []string{"a", "b", "c"}},
	}}
	require.Empty(t, p.bridge([]string{"a", "b", "c"}))
}
