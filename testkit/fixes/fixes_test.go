package fixes_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/fixes"
)

func TestFindCommand(t *testing.T) {
	tests := map[string]bool{
		"Rename the file: mv a a.damaged":                        true,
		"kraftctl quorum add-controller -c %s":                   true,
		"Run mkdir -p data before the first start.":              true,
		"Wait until 'kraftctl quorum status -c %s' lists it.":    true,
		"Delete the config: kafka-configs.sh --alter":            true,
		"Rename the file: %s":                                    false,
		"Run 'kraftctl doctor' again, or see 'kraftctl --help'.": false,
		"Use kafka-configs.sh to restore the previous value.":    false,
		"Run kraftctl again as the owner of the files.":          false,
	}
	for sentence, want := range tests {
		if got := fixes.FindCommand(sentence); (got != "") != want {
			t.Errorf("FindCommand(%q) = %q, want a command: %t", sentence, got, want)
		}
	}
}

func TestFindRiskyAdvice(t *testing.T) {
	tests := map[string]bool{
		"Rename the corrupt file so that Kafka recreates it: %s":    true,
		"Stop the broker, and move the partition directory aside.":  true,
		"Mount the disk. If the node is new, format it.":            true,
		"If the broker is gone, unregister it.":                     true,
		"Nodes 1 and 2 are safe to start.":                          true,
		"Do not delete the file, or Kafka will delete the replica.": false,
		"Delete the dynamic config.":                                false,
		"Rename the listener to CONTROLLER.":                        false,
	}
	for sentence, want := range tests {
		if got := fixes.FindRiskyAdvice(sentence); (got != "") != want {
			t.Errorf("FindRiskyAdvice(%q) = %q, want a phrase: %t", sentence, got, want)
		}
	}
}

// packagesWithFixes are the directories whose packages create findings.
var packagesWithFixes = []string{
	"diagnose", "ensure", "access/quorum", "inspect/copies", "validate",
}

// TestFixesInSourceCode applies the rules of Check to the fixes that no scenario reaches.
func TestFixesInSourceCode(t *testing.T) {
	for _, dir := range packagesWithFixes {
		err := filepath.WalkDir(filepath.Join("..", "..", dir),
			func(path string, _ fs.DirEntry, err error) error {
				isProductCode := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
				if err == nil && isProductCode {
					checkSourceFile(t, path)
				}
				return err
			})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func checkSourceFile(t *testing.T, path string) {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}

	importsRisky := slices.ContainsFunc(file.Imports, func(spec *ast.ImportSpec) bool {
		return strings.HasSuffix(spec.Path.Value, `/internal/risky"`)
	})

	ast.Inspect(file, func(node ast.Node) bool {
		if phrase := fixes.FindRiskyAdvice(formatOf(sentenceIn(node))); phrase != "" && !importsRisky {
			t.Errorf("%s advises %q, but the file marks no fix; see package risky", files.Position(node.Pos()), phrase)
		}
		if selector, ok := node.(*ast.SelectorExpr); ok && selector.Sel.Name == "ShellQuote" {
			t.Errorf("%s quotes for the shell; use a finding.Command", files.Position(node.Pos()))
		}
		if command := fixes.FindCommand(formatOf(sentenceIn(node))); command != "" {
			t.Errorf("%s has %q in the sentence of a fix; pass a finding.Command to Fix.Run",
				files.Position(node.Pos()), command)
		}
		return true
	})
}

// sentenceIn returns the expression for the sentence if node creates a fix, and otherwise nil.
func sentenceIn(node ast.Node) ast.Expr {
	switch node := node.(type) {
	case *ast.CallExpr:
		function, ok := node.Fun.(*ast.SelectorExpr)
		constructors := []string{"Advice", "Fixf", "Thenf", "advise"}
		if ok && len(node.Args) > 0 && slices.Contains(constructors, function.Sel.Name) {
			return node.Args[0]
		}
	case *ast.KeyValueExpr:
		if strings.EqualFold(types.ExprString(node.Key), "fix") {
			return node.Value
		}
	}
	return nil
}

// formatOf returns the value of a concatenation of strings, with %s for each unknown part.
func formatOf(expression ast.Expr) string {
	switch expression := expression.(type) {
	case *ast.BinaryExpr:
		return formatOf(expression.X) + formatOf(expression.Y)
	case *ast.BasicLit:
		if value, err := strconv.Unquote(expression.Value); err == nil {
			return value
		}
	}
	return "%s"
}
