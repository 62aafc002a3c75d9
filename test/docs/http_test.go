//go:build servers

package docs_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/internal/testenv/docpage"
)

const httpIntroduction = `# HTTP routes

Each operation, with a request and the answer of a real server. Long answers are
cut. JOURNALD_SERVER is the server's URL. [HTTP conventions](http-conventions.md) has the common
rules and the errors, and [openapi.json](../../server/assets/openapi.json) the
schemas.
`

type operation struct {
	Summary, Description string
	Parameters           []struct{ Name, In, Description string }
	Responses            map[string]struct{ Description string }
}

// example is an entry of testdata/requests.yaml.
type example struct {
	Before, Path, Query, Body, Options, Status, Note string
}

func TestGeneratedHTTP(t *testing.T) {
	s := newShell(t)
	text, err := os.ReadFile("testdata/requests.yaml")
	require.NoError(t, err)
	var examples map[string]example
	require.NoError(t, yaml.UnmarshalStrict(text, &examples))

	s.Env = append(s.Env, "JOURNALD_INSTANCE=journald-0", "USER=operator")
	serve(s)
	fill(s, 5) // enough for a snapshot at the stop
	s.Write("journald.yaml", "groups: [{name: shop, policy: {approvals: {orders: [pause, resume], within: 1h}}}]\n")
	follow(s, "kill %1", "journald serve --config journald.yaml &", "curl -fsS $JOURNALD_SERVER/readyz")
	for _, name := range []string{"web-1", "web-2"} {
		follow(s, "journald publish join demo incarnation=1 components=web candidate="+name)
	}
	s.Await("journald get events shop --kind policy", "… policy …")
	var api struct {
		Paths map[string]map[string]operation
	}
	require.NoError(t, json.Unmarshal([]byte(s.Run("curl -fsS $JOURNALD_SERVER/openapi.json")), &api))

	b := newReference("openapi.json and test/docs/testdata/requests.yaml", httpIntroduction)
	for _, path := range slices.Sorted(maps.Keys(api.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(api.Paths[path])) {
			route := strings.ToUpper(method) + " " + path
			fmt.Fprintf(b, "\n## %s\n\n%s\n%s", route, api.Paths[path][method], examples[route].run(t, s, route))
			delete(examples, route)
		}
	}
	require.Empty(t, examples, "these routes don't exist")
	bodies := regexp.MustCompile("(?s)```text\n.*?```") // have times and random ids
	docpage.CheckGeneratedFile(t, root+"docs/reference/http-routes.md", b.String(), bodies)
}

func (o operation) String() string {
	var b strings.Builder
	fmt.Fprintln(&b, strings.TrimSpace(o.Summary+" "+o.Description))
	if len(o.Parameters) > 0 {
		b.WriteString("\n| parameter | in | meaning |\n|---|---|---|\n")
	}
	for _, p := range o.Parameters {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", p.Name, p.In, p.Description)
	}
	delete(o.Responses, "default")
	if _, ok := o.Responses["200"]; !ok || len(o.Responses) > 1 {
		b.WriteString("\n| status | meaning |\n|---|---|\n")
		for _, status := range slices.Sorted(maps.Keys(o.Responses)) {
			fmt.Fprintf(&b, "| %s | %s |\n", status, o.Responses[status].Description)
		}
	}
	return b.String()
}

func (e example) command(route string) string {
	method, path, _ := strings.Cut(route, " ")
	path = strings.NewReplacer("{group}", "demo", "{component}", "web", "{candidate}", "web-1", "{sequence}", "2").
		Replace(cmp.Or(e.Path, path))
	command := strings.TrimSpace("curl -s " + e.Options)
	if method != "GET" {
		command += " -X " + method
	}
	command += ` "$JOURNALD_SERVER` + path + e.Query + `"`
	if e.Body != "" {
		command += " \\\n  -d '" + e.Body + "'"
	}
	return command
}

// run sends the request, and returns it with its answer.
func (e example) run(t *testing.T, s *docpage.Shell, route string) string {
	command := e.command(route)
	script := e.Before + "\n" + command + " -D headers"
	if strings.HasSuffix(route, "/watch") { // a stream has no end
		script = "exec 3< <(exec " + command + " -D headers); sed '/^data:/q' <&3; kill $!"
	}
	body := s.Run(script)
	status := strings.Fields(s.Run("cat headers"))[1]
	require.Regexp(t, cmp.Or(e.Status, "20."), status, "%s needs an entry in testdata/requests.yaml: %s", route, body)
	text := fmt.Sprintf("```sh\n%s\n```\n\nStatus %s\n", command, strings.TrimSpace(status+". "+e.Note))
	if body != "" {
		text += "\n```text\n" + excerpt(body) + "\n```\n"
	}
	return text
}

func excerpt(body string) string {
	const maxLines, maxWidth = 16, 100
	var indented bytes.Buffer
	if json.Indent(&indented, []byte(body), "", "  ") == nil {
		body = indented.String()
	}
	lines := strings.Split(strings.TrimSpace(body), "\n")
	if len(lines) > maxLines {
		lines = append(lines[:maxLines], "…")
	}
	for i, line := range lines {
		if runes := []rune(line); len(runes) > maxWidth {
			lines[i] = string(runes[:maxWidth]) + "…"
		}
	}
	return strings.Join(lines, "\n")
}
