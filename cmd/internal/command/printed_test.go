package command_test

import (
	"errors"
	"fmt"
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

// mentionedCommand matches a kraftctl command in a text, up to the end of the quotation,
// line or clause. It captures the opening quotation mark, if any, and the arguments. For
// "run 'kraftctl info -c FILE'", these are "'" and "info -c FILE". \x60 is a backquote.
var mentionedCommand = regexp.MustCompile(`(['\x60]?)\bkraftctl ([a-z][^'"\x60\n;:()]*)`)

// longFlag captures the name of a long flag.
var longFlag = regexp.MustCompile(`\s--([a-z][a-z-]+)`)

// TestPrintedCommandsExist checks every command that a message or a page mentions, because
// users type exactly what they read.
func TestPrintedCommandsExist(t *testing.T) {
	const minMentions = 500 // guards against a pattern that no longer matches

	root := command.Tree()
	mentions := 0
	for _, source := range repositoryTexts(t) {
		for _, match := range mentionedCommand.FindAllStringSubmatch(source.text, -1) {
			mentions++
			isQuoted := match[1] != ""
			args := match[2]
			if err := checkMention(root, args, isQuoted); err != nil {
				t.Errorf("%s: kraftctl %s: %v", source.location, args, err)
			}
		}
	}
	if mentions < minMentions {
		t.Errorf("found %d mentions of commands, want at least %d", mentions, minMentions)
	}
}

// locatedText is a Markdown page or a Go string literal.
type locatedText struct {
	location, text string
}

// repositoryTexts returns all pages except the changelog, and the string literals of all
// Go files except tests.
func repositoryTexts(t *testing.T) []locatedText {
	t.Helper()
	var texts []locatedText
	err := filepath.WalkDir(repoPath("."), func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		switch {
		case filepath.Ext(path) == ".md" && entry.Name() != "CHANGELOG.md":
			page, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			texts = append(texts, locatedText{location: path, text: string(page)})
		case filepath.Ext(path) == ".go" && !strings.HasSuffix(path, "_test.go"):
			texts = append(texts, stringLiterals(t, path)...)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

// stringLiterals returns the values of the string literals in a Go file.
func stringLiterals(t *testing.T, path string) []locatedText {
	t.Helper()
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	var texts []locatedText
	for node := range ast.Preorder(file) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // the parser has validated the literal
			texts = append(texts, locatedText{location: fset.Position(literal.Pos()).String(), text: text})
		}
	}
	return texts
}

// checkMention returns an error if args have an unknown command or flag. Unquoted text that
// names no command is accepted, because it may be a sentence about kraftctl.
func checkMention(root *cobra.Command, args string, isQuoted bool) error {
	// A comma ends the command, and the sentence around it continues.
	commandLine, _, _ := strings.Cut(args, ", ")

	cmd, _, err := root.Find(strings.Fields(commandLine))
	if err != nil || cmd == root {
		if isQuoted {
			return errors.New("no such command")
		}
		return nil
	}

	cmd.InitDefaultHelpFlag()
	for _, match := range longFlag.FindAllStringSubmatch(commandLine, -1) {
		if name := match[1]; cmd.Flag(name) == nil {
			return fmt.Errorf("unknown flag --%s", name)
		}
	}
	return nil
}
