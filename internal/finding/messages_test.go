package finding_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
)

// messageFields are the fields and methods that hold text for the user, or the name of a rule.
var messageFields = []string{
	"Because", "Error", "Evidence", "Headline", "Hint", "If", "Message", "Rule", "Slug", "Text", "What", "Why",
}

// searchFunctions are the functions of package strings that search their first argument, followed by
// the methods of a regular expression that do.
var searchFunctions = []string{
	"Contains", "Cut", "CutPrefix", "CutSuffix", "HasPrefix", "HasSuffix", "Index", "LastIndex",
	"FindAllString", "FindAllStringSubmatch", "FindString", "FindStringSubmatch", "MatchString",
}

// maySearchMessages has the files that may search such a field, with the reason.
var maySearchMessages = map[string]string{
	// These files search the text of other programs.
	"diagnose/health/pods/strimzi.go":        "the conditions of Strimzi",
	"inspect/explain/explain.go":             "the catalogue of Kafka's messages",
	"kraft/config/listener_mistakes.go":      "a listener's name in Kafka's message",
	"access/kafka/kerberos/errors.go":        "the errors of gokrb5",
	"access/kafka/login.go":                  "the server's reason in an error of kgo",
	"access/kafka/rejection.go":              "the alerts of crypto/tls",
	"access/kafka/token_endpoint.go":         "the errors of net/http",
	"access/source/kube/logs.go":             "the logs of containers",
	"access/source/kube/status.go":           "the events of Kubernetes",
	"validate/deployfile/yamltree/errors.go": "the errors of the YAML library",

	// These files search for a value that they would print, so any wording works.
	"cmd/internal/command/cli/usage_errors.go":           "the errors of cobra, and a flag's value in an error",
	"diagnose/health/internal/logfindings/server_log.go": "does not repeat the time in Kafka's message",
	"cmd/internal/dropin/hints.go":                       "prints a hint only if the tool has its flags",
	"internal/finding/fix.go":                            "does not repeat a warning",
	"access/source/pods.go":                              "does not repeat the name of a pod",
	"validate/rules/refusal.go":                          "does not repeat a key",
	"validate/rules/syntax.go":                           "does not repeat a value with a joined secret",

	// This file rewords a fix, and decides nothing else.
	"validate/image_values.go": "the keys that a fix names, to complete only its text",
}

// TestNoDecisionsFromMessages checks that rewording a message cannot change a decision. It goes by
// the names of fields, so it misses a message that was first copied to a variable.
func TestNoDecisionsFromMessages(t *testing.T) {
	hasSearch := map[string]bool{}
	for _, name := range productFiles(t) {
		for _, position := range findMessageSearches(t, "../../"+name) {
			hasSearch[name] = true
			if maySearchMessages[name] == "" {
				t.Errorf("%s searches a message, want a typed value or an entry in maySearchMessages", position)
			}
		}
	}

	for name := range maySearchMessages {
		if !hasSearch[name] {
			t.Errorf("%s does not search a message, want no entry in maySearchMessages", name)
		}
	}
}

// productFiles returns the Go files that are not tests, relative to the root of the repository.
func productFiles(t *testing.T) []string {
	t.Helper()
	var names []string
	visit := func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && slices.Contains([]string{".git", "conformance", "testdata", "testkit"}, entry.Name()) {
			return fs.SkipDir
		}
		if strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
			names = append(names, name)
		}
		return nil
	}
	if err := fs.WalkDir(os.DirFS("../.."), ".", visit); err != nil {
		t.Fatal(err)
	}
	return names
}

// findMessageSearches returns the calls in a Go file that search one of messageFields.
func findMessageSearches(t *testing.T, name string) []token.Position {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	var positions []token.Position
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok || !isTextSearch(call) {
			continue
		}
		if readsMessage(call.Args[0]) && !readsYAML(name, call.Args[0]) {
			positions = append(positions, files.Position(call.Pos()))
		}
	}
	return positions
}

func isTextSearch(call *ast.CallExpr) bool {
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || len(call.Args) == 0 || !slices.Contains(searchFunctions, function.Sel.Name) {
		return false
	}
	pkg, ok := function.X.(*ast.Ident)
	return ok && pkg.Name == "strings" || strings.Contains(function.Sel.Name, "String")
}

// readsYAML reports whether expr calls yamltree.Node.Text, the only method of that name in deployfile.
func readsYAML(file string, expr ast.Expr) bool {
	call, ok := expr.(*ast.CallExpr)
	if !ok || !strings.Contains(file, "validate/deployfile/") {
		return false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	return ok && method.Sel.Name == "Text"
}

func readsMessage(expr ast.Expr) bool {
	for node := range ast.Preorder(expr) {
		if selector, ok := node.(*ast.SelectorExpr); ok && slices.Contains(messageFields, selector.Sel.Name) {
			return true
		}
	}
	return false
}
