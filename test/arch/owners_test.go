package arch

import (
	"cmp"
	"go/ast"
	"go/types"
	"path"
	"reflect"
)

// trespassing are the assignments to a part of a component's state outside the file that owns it, see view/handover.go.
// hindsight.go is exempt, since it changes a copy. A change through a pointer that was read before is not found.
func trespassing(m *module) (faults []string) {
	files := m.packages["view"]
	var syntax []*ast.File
	for _, f := range files {
		syntax = append(syntax, f.syntax)
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	// Without an importer, only the package's own types are resolved, and these are all that counts.
	view, _ := (&types.Config{Error: func(error) {}}).Check("view", m.positions, syntax, info)
	owners := map[types.Object]string{}
	for _, name := range []string{"Handover", "Component"} {
		if declared := view.Scope().Lookup(name); declared != nil {
			m.findOwners(declared.Type(), "", owners)
		}
	}
	for _, f := range files {
		for function, field := range assignedFields(f.syntax) {
			if owner, base := owners[info.Uses[field]], path.Base(f.name); owner != "" && owner != base && base != "hindsight.go" {
				faults = append(faults, f.name+": "+function+" changes "+field.Name+", which belongs to "+owner)
			}
		}
	}
	return faults
}

func (m *module) findOwners(t types.Type, inherited string, owners map[types.Object]string) {
	fields, ok := t.Underlying().(*types.Struct)
	for i := 0; ok && i < fields.NumFields(); i++ {
		field := fields.Field(i)
		owners[field] = cmp.Or(reflect.StructTag(fields.Tag(i)).Get("owner"), inherited)
		if named, isNamed := field.Type().(*types.Named); isNamed && field.Embedded() {
			owners[field] = path.Base(m.positions.Position(named.Obj().Pos()).Filename)
			m.findOwners(named, owners[field], owners)
		}
	}
}

// assignedFields yields each field on the left side of an assignment, with the name of the function.
func assignedFields(f *ast.File) func(yield func(string, *ast.Ident) bool) {
	return func(yield func(string, *ast.Ident) bool) {
		var function string
		for n := range ast.Preorder(f) {
			var left []ast.Expr
			switch n := n.(type) {
			case *ast.FuncDecl:
				function = n.Name.Name
			case *ast.AssignStmt:
				left = n.Lhs
			case *ast.IncDecStmt:
				left = []ast.Expr{n.X}
			}
			for _, e := range left {
				for s, ok := e.(*ast.SelectorExpr); ok; s, ok = s.X.(*ast.SelectorExpr) {
					if !yield(function, s.Sel) {
						return
					}
				}
			}
		}
	}
}
