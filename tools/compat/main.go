// Command compat compares the exported Go API of two versions of a module, and
// fails on incompatible changes. Internal packages and programs have no API.
//
//	compat OLD NEW ACCEPTED [BUILD FLAG...]
//
// OLD and NEW are directories. ACCEPTED is a file with accepted changes, one a
// line, as compat prints them.
package main

import (
	"errors"
	"fmt"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) < 4 {
		fmt.Fprintln(os.Stderr, "usage: compat OLD NEW ACCEPTED [BUILD FLAG...]")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2], os.Args[3], os.Args[4:]); err != nil {
		fmt.Fprintln(os.Stderr, "compat:", err)
		os.Exit(1)
	}
}

func run(oldDir, newDir, acceptedFile string, flags []string) error {
	text, err := os.ReadFile(acceptedFile)
	if err != nil {
		return err
	}
	accepted := strings.Split(string(text), "\n")

	before, err := load(oldDir, flags)
	if err != nil {
		return err
	}
	after, err := load(newDir, flags)
	if err != nil {
		return err
	}

	// apidiff reports a type that has moved to another package as changed,
	// even if an alias keeps its users compiling. Drop those reports, and
	// compare the old type with the moved one instead.
	changes := incompatible(apidiff.ModuleChanges(before, after))
	changes = slices.DeleteFunc(changes, isMove)
	changes = append(changes, changesOfMovedTypes(before, after)...)
	changes = slices.DeleteFunc(changes, func(change string) bool {
		return slices.Contains(accepted, change)
	})

	for _, change := range changes {
		fmt.Fprintln(os.Stderr, change)
	}
	if len(changes) > 0 {
		return errors.New("these changes of the exported API are incompatible: " +
			"keep the old name in a file deprecated.go; " +
			"only a new value of view.Version or view.Rules may be added to " + acceptedFile)
	}
	return nil
}

func incompatible(report apidiff.Report) (messages []string) {
	for _, c := range report.Changes {
		if !c.Compatible {
			messages = append(messages, c.Message)
		}
	}
	return messages
}

var (
	changedFromTo = regexp.MustCompile(`: changed from (.*) to (.*)$`)
	packagePath   = regexp.MustCompile(`[\w./-]+/\w+\.`)
)

// isMove reports whether a change is only that a type is now an alias of a type
// with the same name in another package. For users it is the same type.
func isMove(change string) bool {
	match := changedFromTo.FindStringSubmatch(change)
	if match == nil {
		return false
	}
	oldType := packagePath.ReplaceAllString(match[1], "")
	newType := packagePath.ReplaceAllString(match[2], "")
	return oldType == newType
}

// changesOfMovedTypes compares the fields and methods of types that have moved
// to another package behind an alias, which apidiff does not.
func changesOfMovedTypes(before, after *apidiff.Module) (messages []string) {
	for _, p := range after.Packages {
		i := slices.IndexFunc(before.Packages, func(old *types.Package) bool {
			return old.Path() == p.Path()
		})
		if i < 0 {
			continue
		}

		for _, name := range p.Scope().Names() {
			alias, ok := p.Scope().Lookup(name).(*types.TypeName)
			if !ok || !alias.Exported() || !alias.IsAlias() {
				continue
			}
			target, ok := types.Unalias(alias.Type()).(*types.Named)
			if !ok || target.Obj().Pkg() == p || target.Obj().Name() != name {
				continue
			}

			// Compare the type's old package with its new one, and
			// keep the messages about this type. They begin with T
			// or (*T).
			aboutType := regexp.MustCompile(`^\(?\*?` + name + `\b`)
			for _, change := range incompatible(apidiff.Changes(before.Packages[i], target.Obj().Pkg())) {
				if aboutType.MatchString(change) && !isMove(change) {
					messages = append(messages, "./"+strings.TrimPrefix(p.Path(), after.Path+"/")+"."+change)
				}
			}
		}
	}
	return messages
}

// load returns the packages of the module in a directory that others can import.
func load(dir string, flags []string) (*apidiff.Module, error) {
	config := &packages.Config{
		Dir:        dir,
		BuildFlags: flags,
		Mode:       packages.NeedName | packages.NeedFiles | packages.NeedTypes | packages.NeedModule,
	}
	loaded, err := packages.Load(config, "./...")
	if err != nil {
		return nil, fmt.Errorf("load %s: %w", dir, err)
	}

	module := &apidiff.Module{}
	for _, p := range loaded {
		if p.Name == "main" || len(p.GoFiles) == 0 || strings.Contains(p.PkgPath+"/", "/internal/") {
			continue
		}
		if len(p.Errors) > 0 {
			return nil, fmt.Errorf("load %s: %w", p.PkgPath, p.Errors[0])
		}
		module.Path = p.Module.Path
		module.Packages = append(module.Packages, p.Types)
	}
	return module, nil
}
