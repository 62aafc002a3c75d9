package main

import (
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// mutant replaces a condition.
type mutant struct {
	id          int    // from 1
	name        string // has no position, so that it outlasts changes of other code
	start, end  token.Position
	replacement string
}

// fileReport is what gremlins has found in a file.
type fileReport struct {
	Name      string `json:"file_name"`
	Mutations []mutation
}

type mutation struct {
	Type         string
	Line, Column int
}

// findMutants returns those of an expression before those of its parts.
func (a area) findMutants(ctx context.Context, gremlins, tmp string) ([]mutant, error) {
	path := filepath.Join(tmp, "report.json")
	cmd := exec.CommandContext(ctx, gremlins, "unleash", "--dry-run", "--invert-logical", "--workers=1", "--output", path, "./"+a.dir)
	cmd.Env = append(os.Environ(), "GOFLAGS=-vet=off -run=^$ -ldflags=-s") // code without coverage counts too
	if err := run(cmd); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var report struct{ Files []fileReport }
	if err := json.Unmarshal(text, &report); err != nil {
		return nil, fmt.Errorf("read the report of gremlins: %w", err)
	}
	slices.SortFunc(report.Files, func(a, b fileReport) int { return strings.Compare(a.Name, b.Name) })

	f := finder{positions: token.NewFileSet(), names: map[string]int{}}
	for _, file := range report.Files {
		if regexp.MustCompile(a.files).MatchString(file.Name) {
			if err := f.addFile(filepath.Join(a.dir, file.Name), file.Mutations); err != nil {
				return nil, err
			}
		}
	}
	return f.mutants, nil
}

type finder struct {
	positions *token.FileSet
	mutants   []mutant
	names     map[string]int

	source   []byte
	function string
}

func (f *finder) addFile(path string, found []mutation) (err error) {
	if f.source, err = os.ReadFile(path); err != nil {
		return err
	}
	file, err := parser.ParseFile(f.positions, path, f.source, 0)
	if err != nil {
		return err
	}
	ast.PreorderStack(file, nil, func(n ast.Node, parents []ast.Node) bool {
		if d, ok := n.(*ast.FuncDecl); ok {
			f.function = d.Name.Name
		}
		if e, ok := n.(ast.Expr); ok {
			f.switchOff(e, parents)
		}
		if e, ok := n.(*ast.BinaryExpr); ok {
			f.changeOperator(e, found)
		}
		return true
	})
	return nil
}

// switchOff adds a mutant if e is an operand of && or ||, or the only condition of an if or a case.
func (f *finder) switchOff(e ast.Expr, parents []ast.Node) {
	if b, ok := ast.Unparen(e).(*ast.BinaryExpr); ok && (b.Op == token.LAND || b.Op == token.LOR) {
		return
	}
	switch parent := parents[len(parents)-1].(type) {
	case *ast.BinaryExpr:
		if parent.Op == token.LAND || parent.Op == token.LOR {
			neutral := fmt.Sprint(parent.Op == token.LAND)
			f.add(e, neutral, neutral)
		}
	case *ast.IfStmt:
		f.add(e, "false", "false")
	case *ast.CaseClause:
		if s, ok := parents[len(parents)-3].(*ast.SwitchStmt); ok && s.Tag == nil {
			f.add(e, "false", "false")
		}
	}
}

// changeOperator adds the mutants of gremlins, whose report has only their types.
func (f *finder) changeOperator(e *ast.BinaryExpr, found []mutation) {
	at := f.positions.Position(e.OpPos)
	for _, kind := range []struct {
		name      string
		operators map[string]string
	}{
		{"CONDITIONALS_BOUNDARY", map[string]string{"<": "<=", "<=": "<", ">": ">=", ">=": ">"}},
		{"CONDITIONALS_NEGATION", map[string]string{"<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "!=", "!=": "=="}},
		{"INVERT_LOGICAL", map[string]string{"&&": "||", "||": "&&"}},
	} {
		if op := kind.operators[e.Op.String()]; slices.Contains(found, mutation{kind.name, at.Line, at.Column}) {
			f.add(e, op, fmt.Sprintf("(%s) %s (%s)", f.text(e.X), op, f.text(e.Y)))
		}
	}
}

func (f *finder) add(e ast.Expr, change, replacement string) {
	m := mutant{id: len(f.mutants) + 1, start: f.positions.Position(e.Pos()), end: f.positions.Position(e.End()), replacement: replacement}
	m.name = fmt.Sprintf("%s %s: %s -> %s", m.start.Filename, f.function, strings.Join(strings.Fields(f.text(e)), " "), change)
	if f.names[m.name]++; f.names[m.name] > 1 {
		m.name += fmt.Sprintf(" (%d)", f.names[m.name])
	}
	f.mutants = append(f.mutants, m)
}

func (f *finder) text(e ast.Expr) string {
	return string(f.source[f.positions.Position(e.Pos()).Offset:f.positions.Position(e.End()).Offset])
}
