package clusterid_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestPublicAPIHasNoInternalTypes checks that an importer of the library packages can name
// every type that they accept or return.
func TestPublicAPIHasNoInternalTypes(t *testing.T) {
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isProductCode := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if isProductCode && !strings.Contains(path, "/internal/") {
			checkFileAPI(t, path)
		}
		return nil
	}

	for _, root := range []string{".", "../metaprops", "../kraft"} {
		if err := filepath.WalkDir(root, visit); err != nil {
			t.Fatal(err)
		}
	}
}

// commandMention matches a flag, or kraftctl with a command in quotation marks.
var commandMention = regexp.MustCompile("[ \"`']--[a-z]|['`]kraftctl [a-z]|this command")

// TestLibraryNamesNoCommands checks that the messages of the library packages leave commands and
// flags to the layers above. The linter checks their imports.
func TestLibraryNamesNoCommands(t *testing.T) {
	for _, dir := range []string{"../metaprops", "../kraft/config", "../kraft/metalog", "../kraft/image"} {
		paths, err := filepath.Glob(dir + "/*.go")
		if err != nil || len(paths) == 0 {
			t.Fatalf("the Go files in %s are %q (error: %v), want at least one", dir, paths, err)
		}
		for _, path := range paths {
			if !strings.HasSuffix(path, "_test.go") {
				checkFileStrings(t, path)
			}
		}
	}
}

// checkFileStrings reports each string literal in a Go file that names a command or a flag.
func checkFileStrings(t *testing.T, path string) {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	for node := range ast.Preorder(file) {
		if literal, ok := node.(*ast.BasicLit); ok && commandMention.MatchString(literal.Value) {
			t.Errorf("%s: %s names a command or a flag", files.Position(node.Pos()), literal.Value)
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
		importPath := strings.Trim(spec.Path.Value, `"`)
		if strings.Contains(importPath, "/internal/") {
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
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		return exportedSignatureTypes(decl)
	case *ast.GenDecl:
		return exportedSpecTypes(decl)
	default:
		return nil
	}
}

// exportedSignatureTypes returns the types in the signature of a function or method, or
// nil if other packages cannot call it.
func exportedSignatureTypes(decl *ast.FuncDecl) []ast.Node {
	hasUnexportedReceiver := decl.Recv != nil && !receiverType(decl).IsExported()
	if !decl.Name.IsExported() || hasUnexportedReceiver {
		return nil
	}

	var types []ast.Node
	for _, list := range []*ast.FieldList{decl.Type.TypeParams, decl.Type.Params, decl.Type.Results} {
		if list == nil {
			continue
		}
		for _, field := range list.List {
			types = append(types, field.Type)
		}
	}
	return types
}

// exportedSpecTypes returns the type expressions of the exported types, variables and
// constants in decl.
func exportedSpecTypes(decl *ast.GenDecl) []ast.Node {
	var types []ast.Node
	for _, spec := range decl.Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			// An alias is allowed, because it gives an internal type a public name.
			isAlias := spec.Assign.IsValid()
			if spec.Name.IsExported() && !isAlias {
				types = append(types, spec.Type)
			}
		case *ast.ValueSpec:
			if spec.Names[0].IsExported() && spec.Type != nil {
				types = append(types, spec.Type)
			}
		}
	}
	return types
}

// receiverType returns the name of the receiver's type, without a pointer or type parameter.
// For any other form of receiver, it returns the blank identifier, which is not exported.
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
