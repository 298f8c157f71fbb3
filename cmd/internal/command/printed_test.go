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
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// mentionedCommand matches a kraftctl command in a text, up to the end of the quotation, line,
// clause or shell command. It captures what precedes the program's name on its line, and the
// arguments. For "run 'kraftctl info -c FILE'", these are "run '" and "info -c FILE". \x60 is
// a backquote.
var mentionedCommand = regexp.MustCompile(`(.*?)\bkraftctl ([a-z](?:"[^"\n]*"|://|[^'"\x60\n;()|&>#])*)`)

// commandPosition matches the text before a program's name if a command must follow: an opening
// quotation mark, a shell prompt, a command substitution or the directory of the binary.
var commandPosition = regexp.MustCompile(`(?:['\x60]|^\s*\$ |\$\(|(?:bin|opt/kraftctl|\.ci)/)$`)

// shortMention captures a quoted command that has flags but lacks the program's name, such as
// `inspect impact --down`.
var shortMention = regexp.MustCompile(`\x60([a-z][a-z -]* --[a-z][^\x60\n|]*)\x60`)

// execForm captures the arguments in a manifest's list, such as [/opt/kraftctl/kraftctl, ready].
var execForm = regexp.MustCompile(`/kraftctl"?, ([^\]\n]*)\]`)

// continuedLine matches the end of a line that the shell joins with the next line.
var continuedLine = regexp.MustCompile(`\\\n\s*`)

// TestPrintedCommandsExist parses every command that a message, a page or a manifest mentions,
// because users type exactly what they read.
func TestPrintedCommandsExist(t *testing.T) {
	const minMentions = 1000 // guards against a pattern that no longer matches

	root := command.Tree()
	mentions := 0
	for _, source := range repositoryTexts(t) {
		for _, m := range findMentions(root, source.text) {
			mentions++
			if err := checkMention(root, m); err != nil {
				t.Errorf("%s: kraftctl %s: %v", source.location, m.args, err)
			}
		}
	}
	if mentions < minMentions {
		t.Errorf("found %d mentions of commands, want at least %d", mentions, minMentions)
	}
}

// TestPrintedCommandErrors checks that TestPrintedCommandsExist finds each kind of mistake.
func TestPrintedCommandErrors(t *testing.T) {
	root := command.Tree()
	for text, want := range map[string]string{
		"kraftctl cannot read the file":                       "",
		"run 'kraftctl quorum status -c FILE', and wait":      "",
		"run 'kraftctl migrate DIR'":                          `unknown command "migrate"`,
		"see 'kraftctl help lost-disks'":                      `unknown help topic "lost-disks"`,
		"$ kraftctl topics data":                              `unknown command "topics"`,
		"Run kraftctl quorum join on the node":                `unknown command "join"`,
		"    kraftctl restart --next":                         `unknown command "restart"`,
		"kraftctl status kafka://host:9093 --rolling":         "unknown flag --rolling",
		"kraftctl ensure \\\n  -x FILE":                       "unknown flag -x",
		"kraftctl status \"$ADDRESS\" -o table":               `invalid value "table" for --output`,
		"Use `inspect impact --rolling`.":                     "unknown flag --rolling",
		"command: [/opt/kraftctl/kraftctl, ready, --time=3s]": "unknown flag --time",
	} {
		got := ""
		for _, m := range findMentions(root, text) {
			if err := checkMention(root, m); err != nil {
				got = err.Error()
			}
		}
		if got != want {
			t.Errorf("the error for %q is %q, want %q", text, got, want)
		}
	}
}

// A mention is a command in a text.
type mention struct {
	args      string
	isCommand bool // false if the text may also be a sentence about kraftctl
}

// findMentions returns the commands in text.
func findMentions(root *cobra.Command, text string) []mention {
	text = continuedLine.ReplaceAllString(text, "")

	var mentions []mention
	for _, match := range mentionedCommand.FindAllStringSubmatch(text, -1) {
		before := match[1]

		// After a comma, a colon or a period, the sentence around the command continues.
		args := match[2]
		for _, end := range []string{", ", ": ", ". "} {
			args, _, _ = strings.Cut(args, end)
		}
		isCommandLine := strings.TrimSpace(before) == "" && strings.Contains(args, " -")
		isCommand := isCommandLine || commandPosition.MatchString(before)
		mentions = append(mentions, mention{args: args, isCommand: isCommand})
	}
	for _, match := range shortMention.FindAllStringSubmatch(text, -1) {
		if cmd, _, _ := root.Find(strings.Fields(match[1])); cmd != root {
			mentions = append(mentions, mention{args: match[1], isCommand: true})
		}
	}
	for _, match := range execForm.FindAllStringSubmatch(text, -1) {
		args := strings.NewReplacer(",", "", `"`, "").Replace(match[1])
		mentions = append(mentions, mention{args: args, isCommand: true})
	}
	return mentions
}

// locatedText is the content of a file, or a string or a command in Go code.
type locatedText struct {
	location, text string
}

// textFile matches the paths of the pages, manifests, scripts and templates that users read or run.
var textFile = regexp.MustCompile(
	`\.(md|ya?ml|service|tmpl)$|^(Makefile|\.ci/.*|.*/demo\.sh|validate/catalogue/.*|(cmd|validate)/.*\.txt)$`)

// exemptPages may mention commands that no longer exist, or that the reader is about to add.
var exemptPages = []string{"CHANGELOG.md", "ORIGIN.md", "new-command.md"}

// repositoryTexts returns all text files except exemptPages, and the strings and commands in
// all Go files except tests.
func repositoryTexts(t *testing.T) []locatedText {
	t.Helper()
	var texts []locatedText
	err := filepath.WalkDir(repoPath("."), func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(repoPath("."), path)
		if err != nil {
			return err
		}
		switch {
		case !entry.Type().IsRegular() || slices.Contains(exemptPages, entry.Name()):
		case textFile.MatchString(filepath.ToSlash(relative)):
			page, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			texts = append(texts, locatedText{location: path, text: string(page)})
		case filepath.Ext(path) == ".go" && !strings.HasSuffix(path, "_test.go"):
			texts = append(texts, goTexts(t, path)...)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

// goTexts returns the strings in a Go file, and the commands that it builds from words, as in
// NewCommand("kraftctl", "doctor", file). A reference to a help topic counts as a command.
func goTexts(t *testing.T, path string) []locatedText {
	t.Helper()
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	var texts []locatedText
	add := func(node ast.Node, text string) {
		texts = append(texts, locatedText{location: fset.Position(node.Pos()).String(), text: text})
	}
	addTopic := func(name ast.Expr) { add(name, "'kraftctl help "+stringValue(name)+"'") }
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.BasicLit:
			add(node, stringValue(node))
		case *ast.BinaryExpr:
			add(node, stringValue(node))
		case *ast.KeyValueExpr:
			if key, ok := node.Key.(*ast.Ident); ok && key.Name == "HelpTopic" {
				addTopic(node.Value)
			}
		case *ast.ValueSpec:
			if len(node.Values) == 1 && topicConstant.MatchString(node.Names[0].Name) {
				addTopic(node.Values[0])
			}
		case *ast.CallExpr:
			if method, ok := node.Fun.(*ast.SelectorExpr); ok && method.Sel.Name == "See" {
				addTopic(node.Args[0])
			}
			if words := commandWords(node); len(words) > 1 && words[0] == "kraftctl" {
				add(node, "'"+strings.Join(words, " ")+"'")
			}
		}
	}
	return texts
}

// topicConstant matches the name of a constant that holds a help topic.
var topicConstant = regexp.MustCompile(`(HelpTopic|Runbook)$`)

// computedValue stands for a part of a string that is not a literal.
const computedValue = "VALUE"

// stringValue returns the value of a string literal or of a concatenation.
func stringValue(expr ast.Expr) string {
	switch expr := expr.(type) {
	case *ast.BasicLit:
		if expr.Kind == token.STRING {
			text, _ := strconv.Unquote(expr.Value) // the parser has validated the literal
			return text
		}
	case *ast.BinaryExpr:
		if expr.Op == token.ADD {
			return stringValue(expr.X) + stringValue(expr.Y)
		}
	}
	return computedValue
}

// commandWords returns the arguments of a call of NewCommand and of the calls of With that are
// chained to it. It returns nil for any other call.
func commandWords(call *ast.CallExpr) []string {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return nil
	}

	var words []string
	if receiver, isChained := method.X.(*ast.CallExpr); isChained && method.Sel.Name == "With" {
		words = commandWords(receiver)
	}
	if words == nil && method.Sel.Name != "NewCommand" {
		return nil
	}
	for _, arg := range call.Args {
		words = append(words, stringValue(arg))
	}
	return words
}

// plainWord matches a word that is meant literally, unlike a path or a placeholder such as FILE.
var plainWord = regexp.MustCompile(`^[a-z][a-z-]*$`)

// checkMention returns an error if m has an unknown command or flag, or an invalid choice for a
// flag. It cannot count the arguments, because most mentions omit some.
func checkMention(root *cobra.Command, m mention) error {
	cmd, rest, err := root.Find(strings.Fields(m.args))
	if err != nil {
		return err
	}
	if cmd == root && !m.isCommand {
		return nil
	}

	if cmd.Name() == "help" && len(rest) > 0 && plainWord.MatchString(rest[0]) {
		if subjects, _ := cmd.ValidArgsFunction(cmd, nil, ""); !slices.Contains(subjects, rest[0]) {
			return fmt.Errorf("unknown help topic %q", rest[0])
		}
	}

	// A sentence can continue after the name of a group: "kraftctl recover restores a backup".
	isGroup := cmd == root || cmd.HasSubCommands() && cmd.Args == nil
	needsSubcommand := m.isCommand || cmd.Name() == "quorum"
	if isGroup && needsSubcommand && len(rest) > 0 && plainWord.MatchString(rest[0]) {
		return fmt.Errorf("unknown command %q", rest[0])
	}
	if isGroup && len(rest) > 0 && rest[0] == computedValue {
		return nil // The subcommand is only known at run time.
	}
	return checkMentionedFlags(cmd, rest)
}

// flagWord captures the dashes, the name and the attached value of a flag. In a usage line, a
// bracket may come first.
var flagWord = regexp.MustCompile(`^\[?(?:(--)([a-z][a-z-]*[a-z])|(-)([a-zA-Z]))(?:=(.*)|[\].,:]*)$`)

// checkMentionedFlags checks the flags among args, which are the arguments of cmd.
func checkMentionedFlags(cmd *cobra.Command, args []string) error {
	cmd.InitDefaultHelpFlag()
	for i, arg := range args {
		if arg == "--" {
			break // The remaining arguments belong to another program.
		}
		match := flagWord.FindStringSubmatch(arg)
		if match == nil {
			continue
		}

		flag := cmd.Flag(match[2])
		if shorthand := match[4]; shorthand != "" {
			flag = cmd.Flags().ShorthandLookup(shorthand)
		}
		if flag == nil {
			return errors.New("unknown flag " + strings.Join(match[1:5], ""))
		}

		value := match[5]
		if value == "" && i+1 < len(args) {
			value = args[i+1]
		}
		choice, hasChoices := flag.Value.(*cli.Value)
		hasChoices = hasChoices && len(choice.Choices) > 0
		if hasChoices && plainWord.MatchString(value) && !slices.Contains(choice.Choices, value) {
			return fmt.Errorf("invalid value %q for --%s", value, flag.Name)
		}
	}
	return nil
}
