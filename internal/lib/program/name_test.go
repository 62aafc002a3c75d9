//go:build unix

package program

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShellIsNamedAfterItsProgram(t *testing.T) {
	for script, want := range map[string]string{
		"df /data":                       "df",
		" exec /bin/ls --token secret\n": "/bin/ls",
		"PGPASSWORD=secret ls -l":        "ls",
		"df /data | grep -v 100%":        "df ...",
		`TOKEN="top cat secret" ls`:      "ls",
		"env A=$B C='x cat y' ls":        "ls",
		`TOKEN=top\ cat ls`:              "/bin/sh",
		"TOKEN=secret":                   "/bin/sh",
		"cd /data && ls":                 "/bin/sh",
		"$CHECK":                         "/bin/sh",
	} {
		require.Equal(t, want, Program{Command: []string{"/bin/sh", "-c", script}}.name(), script)
	}
	require.Equal(t, "redis-cli", Program{Command: []string{"redis-cli", "-c", "secret"}}.name())
}
