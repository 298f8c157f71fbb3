package command_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
)

// printed is a command of ours within a message, up to the end of the quote, line or sentence that it stands in, with the quote it may begin with.
var printed = regexp.MustCompile(`(['\x60]?)\bkraftctl ([a-z][^'"\x60\n;:()]*)`)

// longFlag is a long flag within a command.
var longFlag = regexp.MustCompile(`\s--([a-z][a-z-]+)`)

// TestPrintedCommandsExist looks through all messages and docs for commands of ours: people type exactly what we print.
func TestPrintedCommandsExist(t *testing.T) {
	tree := command.Tree()
	found := 0
	check := func(place, text string) {
		for _, one := range printed.FindAllStringSubmatch(text, -1) {
			found++
			if problem := misprinted(tree, one[2], one[1] != ""); problem != "" {
				t.Errorf("%s: kraftctl %s: %s", place, one[2], problem)
			}
		}
	}
	err := filepath.WalkDir(filepath.Join("..", "..", ".."), func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case filepath.Ext(path) == ".md" && d.Name() != "CHANGELOG.md":
			text, err := os.ReadFile(path)
			check(path, string(text))
			return err
		case filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				text, _ := strconv.Unquote(literal.Value) // the parser has checked it
				check(files.Position(literal.Pos()).String(), text)
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if found < 500 {
		t.Errorf("only %d commands were found", found)
	}
}

// misprinted says what a printed command names that does not exist. Without quotes it may be a sentence about kraftctl.
func misprinted(tree *cobra.Command, line string, quoted bool) string {
	line, _, _ = strings.Cut(line, ", ")
	cmd, _, err := tree.Find(strings.Fields(line))
	if err != nil || cmd == tree {
		return map[bool]string{true: "no such command"}[quoted]
	}
	cmd.InitDefaultHelpFlag()
	for _, name := range longFlag.FindAllStringSubmatch(line, -1) {
		if cmd.Flag(name[1]) == nil {
			return "unknown flag --" + name[1]
		}
	}
	return ""
}
