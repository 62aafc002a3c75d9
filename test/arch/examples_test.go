package arch

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// pkg.go.dev shows a file with one example as a whole, for readers to copy.
// Such a file must compile without the other files of its package.
func TestExamplesCompileAlone(t *testing.T) {
	examples, problems, err := checkExamples(os.DirFS(filepath.Join("..", "..")))
	require.NoError(t, err)
	require.Subset(t, examples, []string{
		"agent.Example", "candidate.ExampleRun", "client.ExampleOpen", "client.ExampleClient_follow", "health.Example",
	})
	require.Empty(t, problems)
}

func TestCheckExamplesFindsProblems(t *testing.T) {
	_, problems, err := checkExamples(fstest.MapFS{
		"good/example_test.go": {Data: []byte("package good_test\n\nfunc Example() { help() }\n\nfunc help() { println() }\n")},
		"good/other_test.go":   {Data: []byte("package good_test\n\nfunc unused() {}\n")},
		"bad/example_test.go":  {Data: []byte("package bad_test\n\nfunc Example() { help(seconds) }\n\nfunc help(int) {}\n")},
		"bad/other_test.go":    {Data: []byte("package bad_test\n\nconst seconds = 1\n")},
		"two/example_test.go":  {Data: []byte("package two_test\n\nfunc Example() {}\n\nfunc ExampleB() {}\n")},
		"test/example_test.go": {Data: []byte("package test_test\n\nfunc Example() {}\n\nfunc TestA() {}\n")},
		"own/example_test.go":  {Data: []byte("package own\n\nfunc Example() {}\n")},
	})
	require.NoError(t, err)
	require.ElementsMatch(t, []string{
		"bad/example_test.go uses seconds, which is declared in bad/other_test.go",
		"two/example_test.go has 2 examples, and must have one",
		"test/example_test.go has TestA, and must have no tests",
		"own/example_test.go is in package own, and must be in own_test",
	}, problems)
}

// checkExamples returns the examples of the top-level packages, as
// package.Function, and the reasons why a copied file would not compile. It
// finds only uses of other files: the file must compile as a part of its
// package.
func checkExamples(fsys fs.FS) (examples, problems []string, err error) {
	names, err := fs.Glob(fsys, "*/*_test.go")
	if err != nil {
		return nil, nil, err
	}
	files := map[string]*ast.File{}
	for _, name := range names {
		source, err := fs.ReadFile(fsys, name)
		if err != nil {
			return nil, nil, err
		}
		if files[name], err = parser.ParseFile(token.NewFileSet(), name, source, 0); err != nil {
			return nil, nil, err
		}
	}
	for _, name := range names {
		functions := functionsWithPrefix(files[name], "Example")
		if len(functions) == 0 {
			continue
		}
		for _, function := range functions {
			examples = append(examples, path.Dir(name)+"."+function)
		}
		problems = append(problems, checkExampleFile(name, files)...)
	}
	return examples, problems, nil
}

func checkExampleFile(name string, files map[string]*ast.File) (problems []string) {
	file := files[name]
	report := func(format string, args ...any) {
		problems = append(problems, name+" "+fmt.Sprintf(format, args...))
	}
	if n := len(functionsWithPrefix(file, "Example")); n > 1 {
		report("has %d examples, and must have one", n)
	}
	for _, prefix := range []string{"Test", "Benchmark", "Fuzz"} {
		for _, function := range functionsWithPrefix(file, prefix) {
			report("has %s, and must have no tests", function)
		}
	}
	if pkg := file.Name.Name; !strings.HasSuffix(pkg, "_test") {
		report("is in package %s, and must be in %s_test", pkg, pkg)
	}
	var reported []string
	for _, identifier := range file.Unresolved { // not declared in this file
		for otherName, other := range files {
			isDeclared := path.Dir(otherName) == path.Dir(name) && other.Scope.Lookup(identifier.Name) != nil
			if isDeclared && !slices.Contains(reported, identifier.Name) {
				reported = append(reported, identifier.Name)
				report("uses %s, which is declared in %s", identifier.Name, otherName)
			}
		}
	}
	return problems
}

// functionsWithPrefix returns the names of a file's functions that begin with a
// prefix.
func functionsWithPrefix(file *ast.File, prefix string) (names []string) {
	for _, declaration := range file.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if ok && function.Recv == nil && strings.HasPrefix(function.Name.Name, prefix) {
			names = append(names, function.Name.Name)
		}
	}
	return names
}
