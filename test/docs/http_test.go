//go:build servers

package docs_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

const httpIntroduction = `# HTTP routes

[openapi.json](../../internal/server/assets/openapi.json), which each instance also serves, has the parameters, fields and sample answers of
these routes. [API](api.md) has the common rules and the errors.

With access control on, the sender needs the [right](../operations/security.md#roles) in the last column, for the group and component that
the path names. "Filtered" means that the answer has only what the sender may read. "By event" means that the right
is checked for each event or command in the request or the answer. The health probes are public, although their
verbose answer names the cluster's members.

| route | purpose | right |
|---|---|---|
`

type operation struct {
	Summary     string
	Right       string `json:"x-right"`
	RequestBody struct {
		Content map[string]struct{ Example json.RawMessage }
	}

	route string
}

// operations returns those of openapi.json, in the order of their paths.
func operations(t *testing.T) (all []operation) {
	var api struct {
		Paths map[string]map[string]operation
	}
	require.NoError(t, json.Unmarshal([]byte(readFiles(t, root+"internal/server/assets/openapi.json")), &api))
	for _, path := range slices.Sorted(maps.Keys(api.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(api.Paths[path])) {
			o := api.Paths[path][method]
			o.route = strings.ToUpper(method) + " " + path
			all = append(all, o)
		}
	}
	return all
}

// rightNames matches the rights in an operation's x-right.
var rightNames = regexp.MustCompile(`\b(read|speak|publish|order|audit|admin)\b`)

func TestGeneratedHTTP(t *testing.T) {
	b := newReference("openapi.json", httpIntroduction)
	for _, o := range operations(t) {
		purpose, _, _ := strings.Cut(o.Summary+" ", ". ")
		fmt.Fprintf(b, "| `%s` | %s. | %s |\n", o.route, purpose, rightNames.ReplaceAllString(o.Right, "`$0`"))
	}
	docpage.CheckGeneratedFile(t, root+"docs/reference/http-routes.md", b.String())
}

// example is an entry of testdata/requests.yaml.
type example struct {
	Before, Path, Query, Options, Status string
}

func TestExampleRequestsSucceed(t *testing.T) {
	s := newShell(t)
	var examples map[string]example
	require.NoError(t, yaml.UnmarshalStrict([]byte(readFiles(t, "testdata/requests.yaml")), &examples))

	s.Env = append(s.Env, "JOURNALD_INSTANCE=journald-0", "USER=operator")
	serve(s)
	fill(s, 5) // enough for a snapshot at the stop
	s.Write("journald.yaml", "groups: [{name: shop, policy: {approvals: {orders: [pause, resume], within: 1h}}}]\n")
	follow(s, "kill %1", "journald serve --config journald.yaml &", "curl -fsS $JOURNALD_SERVER/readyz")
	for _, name := range []string{"web-1", "web-2"} {
		follow(s, "journald publish join demo incarnation=1 components=web candidate="+name)
	}
	s.Await("journald get events shop --kind policy", "… policy …")
	for _, o := range operations(t) {
		examples[o.route].run(t, s, o)
		delete(examples, o.route)
	}
	require.Empty(t, examples, "these routes don't exist")
}

func (e example) run(t *testing.T, s *docpage.Shell, o operation) {
	method, path, _ := strings.Cut(o.route, " ")
	path = strings.NewReplacer("{group}", "demo", "{component}", "web", "{candidate}", "web-1", "{sequence}", "2").
		Replace(cmp.Or(e.Path, path))
	command := fmt.Sprintf(`curl -s -D headers %s -X %s "$JOURNALD_SERVER%s%s"`, e.Options, method, path, e.Query)
	if body := o.RequestBody.Content["application/json"].Example; body != nil {
		s.Write("body.json", string(body))
		command += " -d @body.json"
	}
	if strings.HasSuffix(path, "/watch") { // a stream has no end
		command = "exec 3< <(exec " + command + "); sed '/^data:/q' <&3; kill $!"
	}
	answer := s.Run(e.Before + "\n" + command)
	status := strings.Fields(s.Run("cat headers"))[1]
	require.Regexp(t, cmp.Or(e.Status, "20."), status, "%s needs an entry in testdata/requests.yaml: %s", o.route, answer)
}
