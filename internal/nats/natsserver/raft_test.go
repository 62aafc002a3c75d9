package natsserver

import (
	"os"
	"os/exec"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/stretchr/testify/require"
)

// The linker compares no types. With another signature in a new nats-server the
// program would still link, and pass wrong arguments.
func TestSignaturesOfPrivateMethods(t *testing.T) {
	methods := serverMethods(t)
	require.Equal(t, "func(group string) RaftNode", methods["lookupRaftNode"])
	require.IsType(t, (func(*server.Server, string) server.RaftNode)(nil), lookupRaftNode)
	require.Equal(t, "func(remoteID string)", methods["removeAllRoutesExcept"])
	require.IsType(t, (func(*server.Server, string))(nil), removeAllRoutesExcept)
}

// serverMethods returns the signatures of the methods of *server.Server, from the
// source of the version in go.mod.
func serverMethods(t *testing.T) map[string]string {
	files, err := exec.CommandContext(t.Context(), "go", "list", "-find", "-f", "{{range .GoFiles}}{{$.Dir}}/{{.}}\n{{end}}",
		reflect.TypeFor[server.Server]().PkgPath()).Output()
	require.NoError(t, err)
	method := regexp.MustCompile(`\nfunc \(s \*Server\) (\w+)(.*) \{`)
	methods := map[string]string{}
	for name := range strings.Lines(string(files)) {
		source, err := os.ReadFile(strings.TrimSpace(name))
		require.NoError(t, err)
		for _, match := range method.FindAllStringSubmatch(string(source), -1) {
			methods[match[1]] = "func" + match[2]
		}
	}
	return methods
}
