package manpage

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

func TestWriteTree(t *testing.T) {
	run := func(*cobra.Command, []string) {}
	get := &cobra.Command{Use: "get NAME", Short: "Print", Long: "./data is read…", Example: `  tool get 'a' \`, Run: run}
	get.Flags().StringP("output", "o", "table", "format")
	root := &cobra.Command{Use: "tool", Version: "v1"}
	root.AddCommand(get, &cobra.Command{Use: "secret", Hidden: true, Run: run})

	dir := filepath.Join(t.TempDir(), "man1")
	require.NoError(t, WriteTree(root, dir))
	require.FileExists(t, filepath.Join(dir, "tool.1"))
	require.NoFileExists(t, filepath.Join(dir, "tool-secret.1"))
	text, err := os.ReadFile(filepath.Join(dir, "tool-get.1"))
	require.NoError(t, err)
	for _, line := range []string{
		`tool\-get \- Print`,
		`\&./data is read\[u2026]`,
		`\fB\-o, \-\-output\fR \fIstring\fR`,
		`\&format (default table)`,
		`  tool get \(aqa\(aq \e`,
	} {
		require.Contains(t, string(text), "\n"+line+"\n")
	}
}
