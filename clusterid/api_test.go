package clusterid_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// TestPublicAPIHasNoInternalTypes checks that an importer of the library packages can name
// every type that they accept or return.
func TestPublicAPIHasNoInternalTypes(t *testing.T) {
	visit := func(path string, _ fs.DirEntry, err error) error {
		isProductCode := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if err == nil && isProductCode && !strings.Contains(path, "/internal/") {
			checkFileAPI(t, path)
		}
		return err
	}

	for _, root := range []string{".", "../metaprops", "../kraft"} {
		if err := filepath.WalkDir(root, visit); err != nil {
			t.Fatal(err)
		}
	}
}

// checkFileAPI reports each internal type in the exported declarations of a Go file.
func checkFileAPI(t *testing.T, path string) {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	isInternal := map[string]bool{}
	for _, spec := range file.Imports {
		if importPath := strings.Trim(spec.Path.Value, `"`); strings.Contains(importPath, "/internal/") {
			isInternal[filepath.Base(importPath)] = true
		}
	}

	checkNode := func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.Field:
			// Unexported struct fields are not part of the API.
			return len(node.Names) == 0 || node.Names[0].IsExported()
		case *ast.SelectorExpr:
			if pkg, ok := node.X.(*ast.Ident); ok && isInternal[pkg.Name] {
				t.Errorf("%s: %s.%s is internal", files.Position(node.Pos()), pkg.Name, node.Sel.Name)
			}
		}
		return true
	}
	for _, decl := range file.Decls {
		for _, typeExpr := range exportedTypes(decl) {
			ast.Inspect(typeExpr, checkNode)
		}
	}
}

// exportedTypes returns the type expressions that the exported names in decl expose.
func exportedTypes(decl ast.Decl) []ast.Node {
	var found []ast.Node
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		if !decl.Name.IsExported() || decl.Recv != nil && !receiverType(decl).IsExported() {
			return nil
		}
		for _, list := range []*ast.FieldList{decl.Type.TypeParams, decl.Type.Params, decl.Type.Results} {
			if list != nil {
				for _, field := range list.List {
					found = append(found, field.Type)
				}
			}
		}

	case *ast.GenDecl:
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				// An alias is allowed, because it gives an internal type a public name.
				if spec.Name.IsExported() && !spec.Assign.IsValid() {
					found = append(found, spec.Type)
				}
			case *ast.ValueSpec:
				if spec.Names[0].IsExported() && spec.Type != nil {
					found = append(found, spec.Type)
				}
			}
		}
	}
	return found
}

// receiverType returns the name of the receiver's type, without a pointer or type parameter.
func receiverType(decl *ast.FuncDecl) *ast.Ident {
	name := decl.Recv.List[0].Type
	for {
		switch expr := name.(type) {
		case *ast.StarExpr:
			name = expr.X
		case *ast.IndexExpr:
			name = expr.X
		case *ast.Ident:
			return expr
		default:
			return ast.NewIdent("_")
		}
	}
}
