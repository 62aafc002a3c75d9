//go:build servers

package flinkha_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/javabuild"
)

// distribution is a Flink installation, with or without the plug-in.
type distribution struct {
	version   string
	home      string // of a release; empty: the jars are Maven's
	classpath string // the programs of java/, and Maven's jars
	plugin    string // the plug-in's jar; empty: none is in lib/
}

// flink returns an unmodified Flink release.
func flink(t *testing.T, version string) distribution {
	t.Helper()
	jars, err := javabuild.Classpath(t.Context(), "pom.xml", version)
	require.NoError(t, err)
	programs, err := javabuild.Compile(t.Context(), "java", jars, "Contenders", "Job")
	require.NoError(t, err)
	return distribution{
		version:   version,
		classpath: jars + string(filepath.ListSeparator) + programs,
	}
}

// withPlugin returns the same Flink with the plug-in's jar in lib/, which comes
// first in the class path.
func (d distribution) withPlugin(t *testing.T) distribution {
	t.Helper()
	jar, err := javabuild.Plugin(t.Context(), "../../../java", "flink")
	require.NoError(t, err)
	d.plugin = jar
	return d
}

func (d distribution) path() string {
	if d.plugin == "" {
		return d.classpath
	}
	return d.plugin + string(filepath.ListSeparator) + d.classpath
}

func (d distribution) String() string {
	if d.plugin == "" {
		return d.version
	}
	return d.version + "+plugin"
}
