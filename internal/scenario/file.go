package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	goyaml "github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/internal/lib/yamltext"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// Scenario is a leadership incident with its expected outcome, parsed from a
// YAML file such as this one:
//
//	name: first-leader
//	steps:
//	  - grant: {component: rest, candidate: a, session: S1}
//	  - advance: 10s
//	  - expect: {view: {rest: {candidate: a}}}
//
// Each step is a map with a single key, its verb. A verb sends an event,
// changes the simulated environment, or asserts a state. `journald help scenarios`
// describes the format. Use [Parse] or [LoadFile] to create a Scenario, and
// [Run] to run it.
type Scenario struct {
	Name    string                      `json:"name"`
	Source  []string                    `json:"source"` // URLs of reports about the incident
	About   string                      `json:"about"`
	Policy  jsontext.Value              `json:"policy"`
	Targets map[string]targetSpec       `json:"targets"`
	Steps   []map[string]jsontext.Value `json:"steps"`

	DelistAfter policy.Duration `json:"forgetAfter"` // switches rule Delist on
	Lapses      bool            `json:"lapses"`      // switches rule Lapse on

	// Parse derives the remaining fields.
	text   []byte        // the YAML source, for line numbers in errors
	policy policy.Policy // the default policy, overridden by Policy
	steps  []step
	names  []string // all components that the file mentions
}

// targetSpec describes a target, a place in a backend where leaders are
// published.
type targetSpec struct {
	Components []string `json:"components"` // if empty, it shows all components
	Observe    bool     `json:"observe"`    // journald only reads this target, and others write it
	Lock       bool     `json:"lock"`       // it is the Kubernetes lock of an observed election
}

// step is one step of a scenario: a verb and its value.
type step struct {
	number int // counted from 1
	verb   string
	value  jsontext.Value
}

// LoadFile reads a scenario from a file. The scenario must have the name of the
// file.
func LoadFile(path string) (*Scenario, error) {
	text, err := utf8text.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read a scenario: %w", err)
	}
	if fault := yamltext.Check(text); fault != nil {
		return nil, fmt.Errorf("%s: %w", path, fault)
	}
	s, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	if base := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)); s.Name != base {
		return nil, fmt.Errorf("%s: name is %q; a scenario is called as its file: %s",
			path, s.Name, base)
	}
	return s, nil
}

// Parse reads a scenario from YAML. Unknown keys and verbs are errors. The
// arguments of a step are only checked when it runs.
func Parse(file []byte) (*Scenario, error) {
	text, err := yaml.YAMLToJSONStrict(file)
	if err != nil {
		return nil, fmt.Errorf("not YAML: %w", err)
	}
	s := &Scenario{text: file}
	if err := decodeStrict(noPrefix, text, s); err != nil {
		return nil, err
	}
	if s.Name == "" || len(s.Steps) == 0 {
		return nil, errors.New("a scenario must have a name and steps")
	}

	s.policy = policy.Default()
	if len(s.Policy) > 0 {
		if err := decodeStrict("policy", s.Policy, &s.policy); err != nil {
			return nil, err
		}
	}
	if err := s.policy.Validate(); err != nil {
		return nil, fmt.Errorf("policy: %w", err)
	}

	if len(s.Targets) == 0 {
		s.Targets = map[string]targetSpec{"cm": {}}
	}
	return s, s.readSteps()
}

// readSteps validates the verbs and fills in s.steps. A file does not declare
// its components, so readSteps also collects their names.
func (s *Scenario) readSteps() error {
	names := map[string]bool{}
	for _, target := range s.Targets {
		addNames(names, target.Components...)
	}

	for i, m := range s.Steps {
		if len(m) != 1 {
			return s.stepError(i+1, "has the verbs %s; a step has one",
				strings.Join(slices.Sorted(maps.Keys(m)), ", "))
		}
		for verb, value := range m {
			if !slices.Contains(verbs(), verb) {
				return s.stepError(i+1, "%q is not a verb%s", verb, nearest.Hint(verb, verbs()))
			}
			s.steps = append(s.steps, step{number: i + 1, verb: verb, value: value})
			addNames(names, componentsOf(verb, value)...)
		}
	}

	s.names = slices.Sorted(maps.Keys(names))
	return nil
}

// addNames adds the non-empty names in more to a set.
func addNames(names map[string]bool, more ...string) {
	for _, name := range more {
		if name != "" {
			names[name] = true
		}
	}
}

// componentsOf returns the components that a step mentions.
func componentsOf(verb string, value jsontext.Value) []string {
	if verb == "expect" {
		var e expectation
		if json.Unmarshal(value, &e) != nil {
			return nil // the run will report the error
		}
		names := slices.Collect(maps.Keys(e.View))
		for _, entries := range e.Target {
			names = slices.AppendSeq(names, maps.Keys(entries))
		}
		return names
	}

	var args struct {
		Component  string   `json:"component"`
		Components []string `json:"components"`
	}
	if json.Unmarshal(value, &args) != nil {
		return nil
	}
	return append(args.Components, args.Component)
}

// stepError adds the number and the line of a step to an error.
func (s *Scenario) stepError(number int, format string, args ...any) error {
	return fmt.Errorf("line %d, step %d: %w", s.lineOf(number), number, fmt.Errorf(format, args...))
}

// lineOf returns the line at which a step begins. Parse loses the positions
// when it converts YAML to JSON, so lineOf parses the source again.
func (s *Scenario) lineOf(number int) int {
	var file struct {
		Steps []ast.Node `yaml:"steps"`
	}
	if err := goyaml.Unmarshal(s.text, &file); err != nil || number > len(file.Steps) {
		return 0 // no error is possible: the file was parsed before
	}
	return file.Steps[number-1].GetToken().Position.Line
}

// targets returns the targets of the group, in the form of a policy event.
func (s *Scenario) targets() []journal.Target {
	var all []journal.Target
	for _, name := range slices.Sorted(maps.Keys(s.Targets)) {
		spec := journal.Target{
			Name:       name,
			Kind:       "simulated",
			Components: s.Targets[name].Components,
			Observe:    s.Targets[name].Observe,
		}
		if s.Targets[name].Lock {
			spec.Kind = LockKind
			spec.Observe = true
		}
		spec.Guarded = s.policy.Authority == policy.Backend && !spec.Observe
		all = append(all, spec)
	}
	return all
}

// LockKind is the kind of a target that is the lock of an election. No other
// [Backend] than the simulated one needs to support it.
const LockKind = "k8s/election"

// eventVerbs returns the verbs that append an event of the same name.
func eventVerbs() []string {
	return []string{
		"join", "leave", "grant", "revoke", "confirm", "ready", "release", "withdraw", "health",
		"watch", "transfer", "schedule", "exclude", "include", "pause", "resume", "mute", "unmute", "policy", "retry",
	}
}

// worldVerbs returns the verbs that move the clock or inject faults.
func worldVerbs() []string {
	return []string{
		"advance", "fail", "hold", "let", "write", "drop", "deaf", "hear",
		"silent", "alive", "projector", "redeliver", "append",
	}
}

func verbs() []string { return slices.Concat(eventVerbs(), worldVerbs(), []string{"expect"}) }

// noPrefix makes decodeStrict report paths relative to the decoded value.
const noPrefix = ""

// decodeStrict decodes JSON and rejects unknown keys, suggesting the most
// similar known one. Errors name the path of the value, starting with prefix.
func decodeStrict(prefix string, text []byte, into any) error {
	err := json.Unmarshal(text, into, json.RejectUnknownMembers(true))
	if semantic, ok := errors.AsType[*json.SemanticError](err); ok {
		dotted := strings.ReplaceAll(string(semantic.JSONPointer), "/", ".")
		path := strings.TrimPrefix(prefix+dotted, ".")
		if errors.Is(err, json.ErrUnknownName) {
			name := semantic.JSONPointer.LastToken()
			return fmt.Errorf("%s: is an unknown key%s",
				path, nearest.Hint(name, nearest.Members(semantic.GoType)))
		}
		return fmt.Errorf("%s: %w", path, err)
	}
	return err
}

// decodeWord decodes a single string.
func decodeWord(value jsontext.Value) (string, error) {
	var s string
	if err := json.Unmarshal(value, &s); err != nil {
		return "", fmt.Errorf("%s is not a word", value)
	}
	return s, nil
}

func duration(value jsontext.Value) (time.Duration, error) {
	var d policy.Duration
	if err := json.Unmarshal(value, &d); err != nil {
		return 0, fmt.Errorf("%s is not a duration such as 30s or 10m", bytes.TrimSpace(value))
	}
	return time.Duration(d), nil
}
