package source

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// schemeMatchers are the functions of package strings that can recognize a scheme.
var schemeMatchers = []string{"HasPrefix", "CutPrefix", "TrimPrefix", "Contains", "Cut", "Index"}

// schemePattern matches the source code of an expression that stands for a scheme.
var schemePattern = regexp.MustCompile(`^"(kafka|ssh|k8s)://|^Scheme$`)

// mayMatchSchemes lists the paths that are allowed to recognize a scheme.
var mayMatchSchemes = []string{
	"access/source/",
	"access/kafka/", // parses the addresses that source has recognized
}

// TestOnlySourceRecognizesSchemes complements the forbidigo rules in .golangci.yml, which see the
// names of functions but not their arguments.
func TestOnlySourceRecognizesSchemes(t *testing.T) {
	const root = "../.."
	files := token.NewFileSet()
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := strings.TrimPrefix(filepath.ToSlash(path), root+"/")
		isAllowed := slices.ContainsFunc(mayMatchSchemes, func(p string) bool { return strings.HasPrefix(name, p) })
		if entry.IsDir() && path != root && (entry.Name() == "testdata" || entry.Name()[0] == '.') {
			return fs.SkipDir
		}
		if isAllowed || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}

		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			if call, ok := node.(*ast.CallExpr); ok && matchesScheme(call) {
				t.Errorf("%s: use source.IsCluster, source.IsHost or source.IsKubernetes", files.Position(call.Pos()))
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// matchesScheme reports whether call looks for a scheme in a string.
func matchesScheme(call *ast.CallExpr) bool {
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !slices.Contains(schemeMatchers, function.Sel.Name) || len(call.Args) != 2 {
		return false
	}
	switch sought := call.Args[1].(type) {
	case *ast.BasicLit:
		return schemePattern.MatchString(sought.Value)
	case *ast.SelectorExpr:
		return schemePattern.MatchString(sought.Sel.Name)
	default:
		return false
	}
}
