// Command crossvet runs the analyzers of go vet on a module and its tests, as they
// are built for another operating system.
//
//	crossvet GOOS DIRECTORY [BUILD FLAG...]
//
// GOOS=windows go vet would first compile all dependencies for that system, which
// takes minutes. This command only checks their types.
package main

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/tools/go/analysis/checker"
	"golang.org/x/tools/go/analysis/suite/vet"
	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: crossvet GOOS DIRECTORY [BUILD FLAG...]")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2], os.Args[3:]); err != nil {
		fmt.Fprintf(os.Stderr, "crossvet: %s: %v\n", os.Args[1], err)
		os.Exit(1)
	}
}

func run(system, dir string, flags []string) error {
	loaded, err := packages.Load(&packages.Config{
		Mode:       packages.LoadAllSyntax | packages.NeedModule,
		Dir:        dir,
		Env:        append(os.Environ(), "GOOS="+system, "CGO_ENABLED=0"),
		BuildFlags: flags,
		Tests:      true,
	}, "./...")
	if err != nil {
		return fmt.Errorf("load %s: %w", dir, err)
	}
	if packages.PrintErrors(loaded) > 0 {
		return errors.New("the code does not compile")
	}

	graph, err := checker.Analyze(vet.Suite, loaded, nil)
	if err != nil {
		return fmt.Errorf("analyze %s: %w", dir, err)
	}
	for _, action := range graph.Roots {
		if action.Err != nil || len(action.Diagnostics) > 0 {
			return errors.Join(errors.New("vet has findings"), graph.PrintText(os.Stderr, -1))
		}
	}
	return nil
}
