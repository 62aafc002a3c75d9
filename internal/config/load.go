package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"regexp"
	"strings"
	"unicode"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/internal/lib/yamltext"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Sources are the inputs of [Load]: the places from which settings are read,
// and optional validators for the settings that only a backend's adapter
// understands.
type Sources struct {
	File  string          // empty: none
	Env   []string        // environment variables, as os.Environ returns them
	Flags map[string]Flag // flags on the command line, by key

	// Target returns an error if journald can't write a target. If the
	// function is nil, this is not checked.
	Target func(group string, spec journal.Target) error

	// Writes returns the locations that a target writes to. Two targets
	// must not have the same one. If the function is nil, this is not
	// checked.
	Writes func(spec journal.Target) []string

	// ZooKeeper returns an error if a list of ZooKeeper servers is invalid.
	// If the function is nil, this is not checked.
	ZooKeeper func(servers []string) error

	// Observe returns an error if the settings of an observed system are
	// invalid. If the function is nil, this is not checked.
	Observe func(system string, o *Observe) error
}

// Flag is a flag on the command line.
type Flag struct {
	Name  string // without dashes
	Value string
}

// Effective is a complete and valid configuration, with the origin of each
// value.
type Effective struct {
	Config
	origins map[string]Origin
}

// Settings is like [Config.Settings], but knows which groups name no election.
func (e *Effective) Settings() projector.Settings {
	s := e.Config.Settings()
	for i := range e.Groups {
		g := s.Groups[e.Groups[i].Name]
		g.OmitsElection = e.origin(fmt.Sprintf("groups[%d].policy.election", i)).Kind == FromDefault
		s.Groups[e.Groups[i].Name] = g
	}
	return s
}

// clusterReplicas is the default of nats.replicas with nats.cluster: the fewest that outlast the loss of a member.
const clusterReplicas = 3

// Load builds the configuration and validates it. Flags override environment
// variables, which override the file, which overrides the defaults. If the
// result is invalid, the error is a [Problems] that lists every mistake found.
func Load(s Sources) (*Effective, error) {
	d := newDecoder(s.File)
	d.example = "journald config example"
	d.unsupportedKey = plannedKey
	body, err := d.parse(s.File)
	if err != nil {
		return nil, err
	}

	e := &Effective{Config: Default(), origins: d.origins}
	d.config(body, s, &e.Config)

	// Fill in the values that follow from others. For example, nats.url alone
	// is enough to select an external server.
	_, isEmbeddedSet := e.origins["nats.embedded"]
	if e.NATS.URL != "" && !isEmbeddedSet {
		e.NATS.Embedded = false
	}
	if e.NATS.Cluster.Name != "" && e.IsDefault("nats.replicas") {
		e.NATS.Replicas = clusterReplicas
	}
	e.Observe.addConfigured(e.origins)
	if err := e.expandHome(); err != nil {
		return nil, err
	}
	if err := e.setInstance(); err != nil {
		return nil, err
	}

	d.problems = append(d.problems, e.check(s)...)
	d.problems = append(d.problems, e.targetConflicts()...)
	if len(d.problems) > 0 {
		return nil, d.problems
	}
	return e, nil
}

// DataDirectory returns the value of data by the variables and flags alone, even if they are not valid without a file.
func DataDirectory(s Sources) string {
	c := Default()
	newDecoder("").override(&c, s)
	_ = c.expandHome() // Load reports it
	return c.Data
}

// parse reads a file and returns the root of its only YAML document. It returns
// nil if the name or the file is empty.
func (d *decoder) parse(file string) (ast.Node, error) {
	if file == "" {
		return nil, nil
	}

	text, err := utf8text.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, Problems{{
			From: file,
			Text: "there is no such file; `" + d.example + "` prints an example",
		}}
	}
	if err != nil {
		return nil, fmt.Errorf("read the configuration: %w", err)
	}

	if fault := yamltext.Check(text); fault != nil {
		return nil, Problems{{From: fmt.Sprintf("%s:%d", d.file, fault.Line), Text: fault.Text}}
	}
	tree, err := parser.ParseBytes(text, 0)
	if err != nil {
		return nil, Problems{d.syntaxProblem(text, err)}
	}
	if len(tree.Docs) > 1 {
		return nil, Problems{{From: d.file, Text: "has several documents, but only one is allowed"}}
	}
	if len(tree.Docs) == 0 {
		return nil, nil
	}
	return tree.Docs[0].Body, nil
}

// syntaxProblem converts a parser error, with its line if the parser knows it.
func (d *decoder) syntaxProblem(text []byte, err error) *Problem {
	var e yaml.Error
	if errors.As(err, &e) && e.GetToken() != nil {
		line := e.GetToken().Position.Line
		return &Problem{
			From: fmt.Sprintf("%s:%d", d.file, line),
			Text: "is not YAML: " + e.GetMessage() + unquotedStar(text, line),
		}
	}
	return &Problem{From: d.file, Text: "is not YAML: " + err.Error()}
}

// starKey matches a key that begins with * and is not in quotes.
var starKey = regexp.MustCompile(`(?:^|[{,])\s*(\*[^\s"':,{}]*)\s*:`)

// unquotedStar returns a hint if a line has a key that begins with * without
// quotes. YAML would read it as an alias.
func unquotedStar(text []byte, line int) string {
	lines := bytes.Split(text, []byte("\n"))
	if line < 1 || line > len(lines) {
		return ""
	}
	key := starKey.FindSubmatch(lines[line-1])
	if key == nil {
		return ""
	}
	return fmt.Sprintf("; a key that begins with * needs quotes: %q", key[1])
}

// config decodes the document into c. It decodes the groups last, because their
// policies start with the defaults, which may come later in the file.
func (d *decoder) config(body ast.Node, s Sources, c *Config) {
	rest, groups := splitGroups(body)
	if rest != nil {
		d.value(rest, rootKey, reflect.ValueOf(c).Elem())
	}
	d.override(c, s)

	d.defaults = c.Defaults.Policy
	if groups != nil {
		d.value(groups, "groups", reflect.ValueOf(&c.Groups).Elem())
	}
}

// splitGroups separates the value of the top-level key groups from the rest of
// the document. It does not modify body.
func splitGroups(body ast.Node) (rest, groups ast.Node) {
	document, ok := body.(*ast.MappingNode)
	if !ok {
		return body, nil
	}

	others := *document
	others.Values = nil
	for _, e := range document.Values {
		if groups == nil && e.Key.GetToken().Value == "groups" {
			groups = e.Value
		} else {
			others.Values = append(others.Values, e)
		}
	}
	return &others, groups
}

// override applies the environment variables and the flags, which take
// precedence over the file.
func (d *decoder) override(c *Config, s Sources) {
	env := environmentVariables(s.Env)
	eachValue(rootKey, reflect.ValueOf(c).Elem(), func(key string, v reflect.Value) {
		if value, ok := env[Variable(key)]; ok {
			d.set(key, v, value, Origin{Kind: FromEnvironment, Detail: Variable(key)})
		}
		if flag, ok := s.Flags[key]; ok {
			d.set(key, v, flag.Value, Origin{Kind: FromFlag, Detail: "--" + flag.Name})
		}
	})
}

// environmentVariables returns the JOURNALD_ variables by name.
func environmentVariables(environ []string) map[string]string {
	env := map[string]string{}
	for _, entry := range environ {
		if name, value, ok := strings.Cut(entry, "="); ok && strings.HasPrefix(name, "JOURNALD_") {
			env[name] = value
		}
	}
	return env
}

// Variable returns the name of the environment variable for a key, such as
// JOURNALD_NATS_MAX_BYTES for nats.maxBytes. An acronym stays one word, as in
// JOURNALD_TLS_CLIENT_CA.
func Variable(key string) string {
	var b strings.Builder
	b.WriteString("JOURNALD_")
	for i, r := range key {
		switch {
		case r == '.':
			r = '_'
		case i > 0 && unicode.IsUpper(r) && !unicode.IsUpper(rune(key[i-1])):
			b.WriteByte('_')
		}
		b.WriteRune(r)
	}
	return strings.ToUpper(b.String())
}
