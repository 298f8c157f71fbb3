package procedures_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/procedures"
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

	for _, name := range procedureVariables(t) {
		if !isFollowed[name] {
			t.Errorf("no test in conformance/ calls follows(t, %s); "+
				"test the procedure on real Kafka, or remove the advice", name)
		}
	}
}

// A procedure that All lists twice fails TestProceduresAreDescribed, so counting is enough.
func TestAllListsEveryProcedure(t *testing.T) {
	variables := procedureVariables(t)
	if got := len(procedures.All()); got != len(variables) {
		t.Errorf("All returns %d procedures, want these %d: %v", got, len(variables), variables)
	}
}

func TestProceduresAreDescribed(t *testing.T) {
	isTaken := map[string]bool{}
	for _, procedure := range procedures.All() {
		if isTaken[procedure.Name] {
			t.Errorf("two procedures have the name %q", procedure.Name)
		}
		isTaken[procedure.Name] = true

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

// procedureVariables returns the variables that hold a procedure, in the form PACKAGE.NAME.
func procedureVariables(t *testing.T) []string {
	t.Helper()
	var names []string
	for _, dir := range []string{"internal/risky", "testkit/procedures"} {
		inspectFiles(t, filepath.Join(repository, dir, "*.go"), func(node ast.Node) {
			spec, ok := node.(*ast.ValueSpec)
			if ok && len(spec.Values) == 1 && strings.Contains(types.ExprString(spec.Values[0]), "Procedure{") {
				names = append(names, filepath.Base(dir)+"."+spec.Names[0].Name)
			}
		})
	}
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
