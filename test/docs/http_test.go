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
schemas. Names in paths are percent-encoded, and the status is 200 unless another is given.
`

type operation struct {
	Summary, Description string
	Parameters           []parameter
	Responses            map[string]struct{ Description string }
}

type parameter struct{ Name, In, Description string }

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
	p := routePage{uses: map[parameter]int{}, firstRoute: map[string]string{}}
	b.WriteString(p.commonParameters(api.Paths))
	for _, path := range slices.Sorted(maps.Keys(api.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(api.Paths[path])) {
			route := strings.ToUpper(method) + " " + path
			fmt.Fprintf(b, "\n## %s\n\n%s\n%s", route, p.describe(route, api.Paths[path][method]), examples[route].run(t, s, route))
			delete(examples, route)
		}
	}
	require.Empty(t, examples, "these routes don't exist")
	bodies := regexp.MustCompile("(?s)```text\n.*?```") // have times and random ids
	docpage.CheckGeneratedFile(t, root+"docs/reference/http-routes.md", b.String(), bodies)
}

// routePage explains only once what several routes share.
type routePage struct {
	uses       map[parameter]int
	firstRoute map[string]string // by its table of statuses
}

const parameterHead = "\n| parameter | in | meaning |\n|---|---|---|\n"

func (p parameter) row() string {
	if p.In == "path" && (p.Description == "" || p.Description == "Percent-encoded name.") {
		return ""
	}
	return fmt.Sprintf("| %#q | %s | %s |\n", p.Name, p.In, p.Description)
}

func (p routePage) isCommon(param parameter) bool { return param.In == "query" && p.uses[param] > 3 }

// commonParameters counts the uses of each parameter, and returns the section with the common ones.
func (p routePage) commonParameters(paths map[string]map[string]operation) string {
	rows := map[string]bool{}
	for _, methods := range paths {
		for _, o := range methods {
			for _, param := range o.Parameters {
				p.uses[param]++
				if p.isCommon(param) {
					rows[param.row()] = true
				}
			}
		}
	}
	return "\n## Common parameters\n" + parameterHead + strings.Join(slices.Sorted(maps.Keys(rows)), "")
}

func (p routePage) describe(route string, o operation) string {
	text := strings.TrimSpace(o.Summary+" "+o.Description) + "\n"
	if strings.HasPrefix(route, "OPTIONS ") { // its summary refers to GET
		return text
	}
	var common []string
	var rows strings.Builder
	for _, param := range o.Parameters {
		if p.isCommon(param) {
			common = append(common, "`"+param.Name+"`")
		} else {
			rows.WriteString(param.row())
		}
	}
	if rows.Len() > 0 {
		text += parameterHead + rows.String()
	}
	if len(common) > 0 {
		text += "\n[Common parameters](#common-parameters): " + strings.Join(common, ", ") + ".\n"
	}
	return text + p.statuses(route, o)
}

func (p routePage) statuses(route string, o operation) string {
	delete(o.Responses, "default")
	if _, ok := o.Responses["200"]; ok && len(o.Responses) == 1 {
		return ""
	}
	var b strings.Builder
	b.WriteString("\n| status | meaning |\n|---|---|\n")
	for _, status := range slices.Sorted(maps.Keys(o.Responses)) {
		fmt.Fprintf(&b, "| %s | %s |\n", status, o.Responses[status].Description)
	}
	if first, ok := p.firstRoute[b.String()]; ok {
		anchor := strings.NewReplacer(" ", "-", "/", "", "{", "", "}", "").Replace(strings.ToLower(first))
		return fmt.Sprintf("\nThe statuses are those of [%s](#%s).\n", first, anchor)
	}
	p.firstRoute[b.String()] = route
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
	text := fmt.Sprintf("```sh\n%s\n```\n", command)
	if status != "200" {
		text += "\nStatus " + strings.TrimSpace(status+". "+e.Note) + "\n"
	}
	if body != "" && e.Note == "" { // a note says what the error would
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
