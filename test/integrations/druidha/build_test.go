//go:build servers

package druidha_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/javabuild"
)

// jars locates the Java code that the nodes run.
type jars struct {
	druid     string // class path of the unmodified Druid release
	extension string // the jar of the extension
}

func findJars(ctx context.Context) (j jars, err error) {
	if j.druid, err = javabuild.Classpath(ctx, "pom.xml", ""); err != nil {
		return j, err
	}
	j.extension, err = javabuild.Plugin(ctx, "../../../java", "druid")
	return j, err
}

// newestDruid returns the class path of the newest release.
func newestDruid(t *testing.T) string {
	t.Helper()
	const modules = "org/apache/druid/msq/guice/MSQ"
	release, err := javabuild.Classpath(t.Context(), "testdata/newest/pom.xml", "")
	require.NoError(t, err)
	empty, err := javabuild.Compile(t.Context(), "testdata/newest", release,
		modules+"DurableStorageModule", modules+"ExternalDataSourceModule", modules+"IndexingModule")
	require.NoError(t, err)
	return classpath(release, empty)
}

func classpath(entries ...string) string {
	return strings.Join(entries, string(filepath.ListSeparator))
}
