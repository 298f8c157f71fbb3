package risky_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
)

const repository = "../.."

func TestEveryProcedureIsFollowedOnRealKafka(t *testing.T) {
	isFollowed := map[string]bool{}
	recordFollowed := func(node ast.Node) {
		if call, ok := node.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "follows" {
			for _, argument := range call.Args[1:] {
				isFollowed[types.ExprString(argument)] = true
			}
		}
	}
	inspectFiles(t, filepath.Join(repository, "conformance", "*_test.go"), recordFollowed)
	inspectFiles(t, filepath.Join(repository, "conformance", "kubernetes", "*_test.go"), recordFollowed)

	variables := procedureVariables(t)
	if len(variables) != len(risky.Procedures()) {
		t.Fatalf("found %d variables for %d procedures; assign each result of register to a variable",
			len(variables), len(risky.Procedures()))
	}
	for _, name := range variables {
		if !isFollowed["risky."+name] {
			t.Errorf("no test in conformance/ calls follows(t, risky.%s); "+
				"test the procedure on real Kafka, or remove the advice", name)
		}
	}
}

func TestProceduresAreDescribed(t *testing.T) {
	for _, procedure := range risky.Procedures() {
		if found, _ := risky.Lookup(procedure.Name); found != procedure {
			t.Errorf("two procedures have the name %q", procedure.Name)
		}
		if len(procedure.ReliesOn) == 0 {
			t.Errorf("%s does not state the facts that it relies on", procedure.Name)
		}

		sentences := []string{procedure.Action}
		for _, fact := range procedure.ReliesOn {
			sentences = append(sentences, fact.Statement, fact.HowToFindOut)
		}
		for _, sentence := range sentences {
			if !strings.HasSuffix(sentence, ".") {
				t.Errorf("%s has the text %q, want a sentence", procedure.Name, sentence)
			}
		}
	}
}

// procedureVariables returns the names of the variables that hold a result of register.
func procedureVariables(t *testing.T) []string {
	t.Helper()
	var names []string
	inspectFiles(t, "*.go", func(node ast.Node) {
		spec, ok := node.(*ast.ValueSpec)
		if ok && len(spec.Values) == 1 && strings.HasPrefix(types.ExprString(spec.Values[0]), "register(") {
			names = append(names, spec.Names[0].Name)
		}
	})
	return names
}

// inspectFiles calls visit for each syntax node of the Go files that match a pattern.
func inspectFiles(t *testing.T, pattern string, visit func(ast.Node)) {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			visit(node)
		}
	}
}
