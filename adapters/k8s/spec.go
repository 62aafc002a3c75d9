package k8s

import (
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/leadership-journal/journald/journal"
)

const (
	// componentPattern in an object's name is replaced by the name of the
	// component, which gives each component an object of its own.
	componentPattern = "{component}"

	// flinkObjectSuffix is the end of the name of the ConfigMap that Flink
	// uses for its elections.
	flinkObjectSuffix = "-cluster-config-map"
)

// Validate checks the configuration of a Kubernetes target without contacting
// the cluster. The error names the first invalid field.
func Validate(group string, spec journal.Target) error {
	if err := validate(group, spec); err != nil {
		return fmt.Errorf("target %s: %w", spec.Name, err)
	}
	return nil
}

func validate(group string, spec journal.Target) error {
	if _, ok := kindByName(objectKind(spec)); !ok {
		return fmt.Errorf("kind %q is none of %s, %s, %s", spec.Kind, ConfigMap, Lease, Election)
	}
	if spec.Path != "" {
		return errors.New("path is for ZooKeeper; a Kubernetes target has namespace and object")
	}
	if err := validateLayout(spec); err != nil {
		return err
	}

	if spec.Namespace == "" {
		return errors.New("namespace is missing")
	}
	if problems := validation.IsDNS1123Label(spec.Namespace); len(problems) > 0 {
		return fmt.Errorf("namespace %q: %s", spec.Namespace, problems[0])
	}
	return validateObject(group, spec)
}

func validateLayout(spec journal.Target) error {
	switch {
	case spec.Kind == Election:
		return validateElection(spec)
	case spec.Kind == Lease && spec.Layout != "":
		return fmt.Errorf("layout %q: a lease has one layout only; leave it out", spec.Layout)
	case spec.Kind == Lease && spec.Guarded:
		return errors.New("guarded: a lease is shown, not guarded; no elector may contend on it")
	case spec.Kind == ConfigMap && spec.Layout == "":
		return fmt.Errorf("layout is missing; it is %s or %s", Flink, JSON)
	case spec.Kind == ConfigMap && spec.Layout != Flink && spec.Layout != JSON:
		return fmt.Errorf("layout %q is none of %s, %s", spec.Layout, Flink, JSON)
	}
	return nil
}

func validateElection(spec journal.Target) error {
	switch {
	case spec.Layout != "" && spec.Layout != OnLease && spec.Layout != OnConfigMap:
		return fmt.Errorf("layout %q is none of %s, %s", spec.Layout, OnLease, OnConfigMap)
	case !spec.Observe || spec.Guarded:
		return errors.New("a live election is only observed, because writing its lock means taking part in it; set observe: true only")
	}
	return nil
}

// validateObject checks that the object of each component can be named. A
// ConfigMap can hold many leaders, but a Lease or a lock only one. An observed
// target gets no pushes from which to learn its components, so it must list
// them if each has its own object.
func validateObject(group string, spec journal.Target) error {
	kind, _ := kindByName(objectKind(spec))
	hasFixedName := spec.Object != "" && !strings.Contains(spec.Object, componentPattern)
	switch {
	case spec.Object == "" && spec.Kind != Lease:
		return fmt.Errorf("object is missing; it is the %s's name", kind.objectKind)
	case hasFixedName && spec.Kind != ConfigMap && len(spec.Components) != 1:
		return fmt.Errorf("object %q: it shows one component; put %s in it, or list one component",
			spec.Object, componentPattern)
	case perComponent(spec) && spec.Observe && len(spec.Components) == 0:
		return errors.New("components is missing: an observed target has to list them")
	}

	// Components may not be known yet, so check the name with a placeholder.
	name := objectName(group, spec, "x")
	if problems := validation.IsDNS1123Subdomain(name); len(problems) > 0 {
		return fmt.Errorf("object %q: %s", name, problems[0])
	}
	return nil
}

// objectKind returns the kind of a target's objects: ConfigMap or Lease.
func objectKind(spec journal.Target) string {
	switch {
	case spec.Kind != Election:
		return spec.Kind
	case spec.Layout == OnConfigMap:
		return ConfigMap
	}
	return Lease
}

// Writes returns the objects that a target writes, except those of components
// that it does not list. Two targets must not have an object in common, or they
// would overwrite each other for ever.
func Writes(spec journal.Target) []string {
	kind, known := kindByName(spec.Kind)
	if !known || spec.Observe || spec.Guarded || spec.Object == "" {
		return nil
	}

	address := func(object string) string {
		return kind.resource + " " + spec.Namespace + "/" + object
	}
	if !perComponent(spec) {
		return []string{address(spec.Object)}
	}

	const anyGroup = "" // the group is part of the name only without spec.Object
	var all []string
	for _, component := range spec.Components {
		all = append(all, address(objectName(anyGroup, spec, component)))
	}
	return all
}

// perComponent reports whether each component has a separate object.
func perComponent(spec journal.Target) bool {
	return spec.Kind != ConfigMap || strings.Contains(spec.Object, componentPattern)
}

// objectName returns the name of the object for a component. It replaces
// invalid characters, so two components may get the same name.
// [SubjectAnnotation] shows to which one the object belongs.
func objectName(group string, spec journal.Target, component string) string {
	if spec.Object == "" {
		return sanitize(group) + "-" + sanitize(component)
	}
	return strings.ReplaceAll(spec.Object, componentPattern, sanitize(component))
}

// sanitize converts a name to lower case, and replaces invalid characters by -.
func sanitize(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case 'a' <= r && r <= 'z', '0' <= r && r <= '9', r == '-', r == '.':
			return r
		case 'A' <= r && r <= 'Z':
			return r - 'A' + 'a'
		}
		return '-'
	}, name)
}
