package zk

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/leadership-journal/journald/journal"
)

// Layouts are the formats in which a leader can be stored at a target's path.
const (
	Flink = "flink" // node <path>/connection_info, as Flink's readers expect it
	Latch = "latch" // <path>/_c_<uuid>-latch-0000000000, for Curator
	JSON  = "json"  // node <path>, with the leader info as JSON
)

const (
	componentPlaceholder = "{component}"         // replaced in a path by the component's name
	fenceRoot            = "/leadership-journal" // directory for the nodes with fences and claims
	flinkLeaderNodeName  = "connection_info"     // name of the node that Flink reads
)

func layouts() []string { return []string{Flink, Latch, JSON} }

// Validate checks the configuration of a ZooKeeper target without connecting.
// The error names the first invalid field.
func Validate(group string, spec journal.Target) error {
	if err := validate(spec); err != nil {
		return fmt.Errorf("target %s: %w", spec.Name, err)
	}
	if err := validatePath(fencePath(group, spec, "x")); err != nil {
		return fmt.Errorf("target %s: its fence would be at %w", spec.Name, err)
	}
	return nil
}

func validate(spec journal.Target) error {
	switch {
	case spec.Kind != Kind:
		return fmt.Errorf("kind %q is not %s", spec.Kind, Kind)
	case spec.Namespace != "" || spec.Object != "":
		return errors.New("namespace and object are for Kubernetes; a ZooKeeper target has a path")
	case spec.Layout == "":
		return fmt.Errorf("layout is missing; it is one of %s", strings.Join(layouts(), ", "))
	case !slices.Contains(layouts(), spec.Layout):
		return fmt.Errorf("layout %q is none of %s", spec.Layout, strings.Join(layouts(), ", "))
	case spec.Guarded:
		return errors.New("guarded: a write to a znode of a live election would harm the election; set observe: true")
	}
	return validateTargetPath(spec)
}

// validateTargetPath checks that each component gets a valid path of its own.
func validateTargetPath(spec journal.Target) error {
	if spec.Path == "" {
		return errors.New("path is missing")
	}

	hasPattern := strings.Contains(spec.Path, componentPlaceholder)
	switch {
	case !hasPattern && len(spec.Components) != 1:
		return fmt.Errorf("path %q: a znode shows one component; put %s in it, or list one component",
			spec.Path, componentPlaceholder)
	case hasPattern && spec.Observe && len(spec.Components) == 0:
		return fmt.Errorf("components is missing: an observed target, such as %s, has to list them", spec.Path)
	}

	// Components may not be known yet, so check the path with a placeholder.
	example := strings.ReplaceAll(spec.Path, componentPlaceholder, "x")
	if err := validatePath(example); err != nil {
		return fmt.Errorf("path %w", err)
	}
	if example == fenceRoot || strings.HasPrefix(example, fenceRoot+"/") {
		return fmt.Errorf("path %q: %s is reserved for journald's own nodes", spec.Path, fenceRoot)
	}
	return nil
}

// validatePath checks a path with the rules of ZooKeeper's class PathUtils.
func validatePath(p string) error {
	switch {
	case !strings.HasPrefix(p, "/"):
		return fmt.Errorf("%q does not begin with /", p)
	case p == "/":
		return fmt.Errorf("%q is the root", p)
	case p == "/zookeeper" || strings.HasPrefix(p, "/zookeeper/"):
		return fmt.Errorf("%q is ZooKeeper's own", p)
	case !utf8.ValidString(p) || strings.ContainsFunc(p, isForbiddenRune):
		return fmt.Errorf("%q has a character that ZooKeeper does not allow", p)
	case path.Clean(p) != p:
		return fmt.Errorf("%q has a part that is empty, . or .. in it", p)
	}
	return nil
}

func isForbiddenRune(r rune) bool {
	isControl := r <= 0x1f || (r >= 0x7f && r <= 0x9f)
	isSurrogateOrPrivate := r >= 0xd800 && r <= 0xf8ff
	isSpecial := r >= 0xfff0 && r <= 0xffff
	return isControl || isSurrogateOrPrivate || isSpecial
}

// nodePath returns the path of a component's entry. In the layout latch, this
// is the path of a directory.
func nodePath(spec journal.Target, component string) string {
	if spec.Layout != Flink {
		return strings.ReplaceAll(spec.Path, componentPlaceholder, component)
	}
	parent := strings.ReplaceAll(spec.Path, componentPlaceholder, flinkComponentID(component))
	return path.Join(strings.TrimSuffix(parent, "/"+flinkLeaderNodeName), flinkLeaderNodeName)
}

// flinkComponentID converts the name of a component in Flink's Kubernetes mode
// to its name in ZooKeeper.
func flinkComponentID(component string) string {
	switch component {
	case "resourcemanager":
		return "resource_manager"
	case "restserver":
		return "rest_server"
	}
	return component
}

// fencePath returns the path of the node with a component's journal sequence,
// see [fence]. It is kept outside the target's path, so that readers that list
// a directory don't mistake it for a participant.
func fencePath(group string, spec journal.Target, component string) string {
	p := fenceRoot + "/" + group + "/" + spec.Name
	if strings.Contains(spec.Path, componentPlaceholder) {
		p += "/" + component
	}
	return p
}

// claimNodePath returns the path of the node that states which component has
// claimed the path of an entry. No fence node can have the same path, because
// no group has the name "_".
func claimNodePath(entry string) string { return fenceRoot + "/_/" + url.PathEscape(entry) }

// WrittenPaths returns the paths that a target writes. For components that the
// target does not list, the path contains {component}. Two targets must not
// have a path in common, or they would overwrite each other for ever.
func WrittenPaths(spec journal.Target) []string {
	switch {
	case spec.Kind != Kind || spec.Observe:
		return nil
	case len(spec.Components) == 0:
		return []string{nodePath(spec, componentPlaceholder)}
	}
	var all []string
	for _, component := range spec.Components {
		all = append(all, nodePath(spec, component))
	}
	return all
}

// validateComponent returns an error if the name of a component can't be the
// name of a znode.
func validateComponent(component string) error {
	if strings.Contains(component, "/") {
		return fmt.Errorf("component %q: the name of a znode can't have a /", component)
	}
	return nil
}
