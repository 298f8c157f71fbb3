package finding_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"testing"
)

// TestOptionsAreFinishedWhereTheyBegin checks that no option without steps leaves a function as a
// result, an argument or a field. It misses an option that was first assigned to a variable.
func TestOptionsAreFinishedWhereTheyBegin(t *testing.T) {
	exempt := []string{
		"internal/finding/fix.go",    // defines Casef
		"inspect/explain/catalog.go", // parses a fix line by line
	}
	for _, name := range productFiles(t) {
		if slices.Contains(exempt, name) {
			continue
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, "../../"+name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}

		ast.PreorderStack(file, nil, func(node ast.Node, stack []ast.Node) bool {
			if beginsOption(node) && !staysInFunction(stack[len(stack)-1]) {
				t.Errorf("%s: the fix ends with Casef, want the steps of that option", files.Position(node.Pos()))
			}
			return true
		})
	}
}

func beginsOption(node ast.Node) bool {
	call, isCall := node.(*ast.CallExpr)
	if !isCall {
		return false
	}
	method, isSelector := call.Fun.(*ast.SelectorExpr)
	return isSelector && method.Sel.Name == "Casef"
}

// staysInFunction reports whether the parent of a call continues its chain or assigns it to a variable.
func staysInFunction(parent ast.Node) bool {
	switch parent := parent.(type) {
	case *ast.SelectorExpr:
		return true
	case *ast.AssignStmt:
		_, isVariable := parent.Lhs[0].(*ast.Ident)
		return isVariable
	}
	return false
}
