package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJSONLIsOneLine(t *testing.T) {
	t.Parallel()
	s := serve(t)
	s.must("publish", "grant", "demo/web", "candidate=a", "session=S1")
	for _, args := range [][]string{{"describe", "demo/web"}, {"version"}} {
		t.Run(args[0], func(t *testing.T) {
			require.Regexp(t, `^\{".*\}\n$`, s.run(append(args, "-o", "jsonl")...).out)
		})
	}
}
