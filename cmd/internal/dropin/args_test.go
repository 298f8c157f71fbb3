package dropin

import (
	"compress/gzip"
	"encoding/base64"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// parserVersions maps each parser in testdata/Golden.java, the program that recorded the
// results of argparse4j, to the Kafka version whose kafka-storage has the same options.
var parserVersions = map[string]release.Release{"oldest": release.V3_3, "middle": release.V3_5, "newest": release.V4_1}

func decodeBase64(t *testing.T, text string) string {
	t.Helper()
	plain, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return string(plain)
}

// formatParsedFlags formats a parsed command line in the same way as Golden.java.
func formatParsedFlags(cmd *cobra.Command) string {
	lines := []string{"command=" + cmd.Name() + "\n"}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		value := f.Value.String()
		if many, ok := f.Value.(pflag.SliceValue); ok {
			value = "[" + strings.Join(many.GetSlice(), ", ") + "]"
		}
		lines = append(lines, strings.ReplaceAll(f.Name, "-", "_")+"="+value+"\n")
	})
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// parseStorageArgs parses a kafka-storage command line and returns the selected command.
func parseStorageArgs(version release.Release, args []string) (*cobra.Command, error) {
	app, end := new(cli.App).Scope()
	defer end()

	inv := &invocation{App: app, name: "kafka-storage", release: version, args: args}
	cmd, _, err := inv.parseArgs(inv.storageCommand())
	return cmd, err
}

// The outcomes of parsing a command line.
const (
	outcomeOK    = "ok"
	outcomeHelp  = "help"
	outcomeError = "error"
)

// A goldenCase is a command line and the result of parsing it with argparse4j.
type goldenCase struct {
	version release.Release
	args    []string
	outcome string
	text    string // the parsed flags or the error message
}

// readGoldenCases reads the results that Golden.java recorded.
func readGoldenCases(t *testing.T) []goldenCase {
	t.Helper()
	file, err := os.Open("testdata/argparse.tsv.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(unzipped)
	if err != nil {
		t.Fatal(err)
	}

	var cases []goldenCase
	for line := range strings.Lines(string(data)) {
		cases = append(cases, parseGoldenCase(t, strings.TrimSuffix(line, "\n")))
	}
	return cases
}

// parseGoldenCase parses a line with four tab-separated columns. The arguments and the text
// are in base64. Each argument has a one-character prefix, so that an empty one is visible.
func parseGoldenCase(t *testing.T, line string) goldenCase {
	t.Helper()
	const (
		parserColumn = iota
		argsColumn
		outcomeColumn
		textColumn
	)
	columns := strings.Split(line, "\t")

	version, ok := parserVersions[columns[parserColumn]]
	if !ok {
		t.Fatalf("unknown parser %q", columns[parserColumn])
	}
	var args []string
	for word := range strings.FieldsSeq(columns[argsColumn]) {
		args = append(args, decodeBase64(t, word[1:]))
	}
	return goldenCase{
		version: version,
		args:    args,
		outcome: columns[outcomeColumn],
		text:    decodeBase64(t, columns[textColumn]),
	}
}

// outcomeOf classifies the error from parsing a command line.
func outcomeOf(err error) string {
	switch {
	case err == nil:
		return outcomeOK
	case errors.Is(err, pflag.ErrHelp):
		return outcomeHelp
	default:
		return outcomeError
	}
}

// TestArgparse4jGolden compares the parser with results recorded from argparse4j. The
// wording of errors and help is allowed to differ.
func TestArgparse4jGolden(t *testing.T) {
	cases := readGoldenCases(t)

	// The cases refer to these files as @args1 and @args2.
	argFiles := map[string]string{"args1": "-c\nF\n", "args2": "format\n\n-t\n@args1"}
	t.Chdir(t.TempDir())
	for name, text := range argFiles {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	seen := map[string]bool{}
	for _, c := range cases {
		cmd, err := parseStorageArgs(c.version, c.args)
		outcome := outcomeOf(err)
		seen[outcome] = true
		if outcome != c.outcome {
			t.Errorf("Kafka %s, %q: outcome = %s (%v), want %s (%s)",
				c.version, c.args, outcome, err, c.outcome, c.text)
			continue
		}
		if outcome != outcomeOK {
			continue
		}
		if got := formatParsedFlags(cmd); got != c.text {
			t.Errorf("Kafka %s, %q: flags = %q, want %q", c.version, c.args, got, c.text)
		}
	}

	for _, outcome := range []string{outcomeOK, outcomeHelp, outcomeError} {
		if !seen[outcome] {
			t.Errorf("no case has the outcome %q, want at least one", outcome)
		}
	}
}

func TestJoptSimpleSyntax(t *testing.T) {
	const defaultClass = "x.Y"
	tests := []struct {
		args      string
		wantFiles string
		wantClass string
		wantErr   bool
	}{
		{args: "", wantClass: defaultClass},
		{args: "--files a", wantFiles: "a", wantClass: defaultClass},
		{args: "--files=a=b", wantFiles: "a=b", wantClass: defaultClass},
		{args: "--files --verbose", wantFiles: "--verbose", wantClass: defaultClass},
		{args: "-files a -class=z", wantFiles: "a", wantClass: "z"},
		{args: "--class z --files a", wantFiles: "a", wantClass: "z"},
		{args: "--class --files a", wantFiles: "a", wantClass: defaultClass},
		{args: "--files a --class", wantFiles: "a", wantClass: defaultClass},
		{args: "a - --files b c", wantFiles: "b", wantClass: defaultClass},
		{args: "-- --files a", wantClass: defaultClass},
		{args: "--file a", wantErr: true},
		{args: "-abc", wantErr: true},
		{args: "--files", wantErr: true},
		{args: "--files a --files b", wantErr: true},
		{args: "--help", wantErr: true},
	}
	for _, test := range tests {
		t.Run(test.args, func(t *testing.T) {
			cmd := &cobra.Command{Use: "tool"}
			cmd.Flags().Bool("verbose", false, "")
			files := cmd.Flags().String("files", "", "")
			class := cmd.Flags().String("class", defaultClass, "")
			cmd.Flags().Lookup("class").NoOptDefVal = defaultClass // The value is optional.

			_, _, err := joptSimple.parse(cmd, strings.Fields(test.args))
			if gotErr := err != nil; gotErr != test.wantErr {
				t.Fatalf("parse(%q) error = %v, want error: %t", test.args, err, test.wantErr)
			}
			if test.wantErr {
				return
			}
			if *files != test.wantFiles {
				t.Errorf("parse(%q): --files = %q, want %q", test.args, *files, test.wantFiles)
			}
			if *class != test.wantClass {
				t.Errorf("parse(%q): --class = %q, want %q", test.args, *class, test.wantClass)
			}
		})
	}
}

// FuzzParse verifies that no command line or argument file causes a panic, and that
// every accepted command line selects a subcommand. NUL bytes separate the arguments.
func FuzzParse(f *testing.F) {
	seeds := []string{
		"", "format\x00-gc\x00F", "@args\x00--", "-\x00--=x", "info\x00@args\x00@args",
		"format\x00--cl=\x00-1", "\xff\x00-\xff",
	}
	for _, seed := range seeds {
		f.Add(seed, "-c\nF\n")
	}
	f.Fuzz(func(t *testing.T, line, file string) {
		args := strings.Split(line, "\x00")

		joptTool := &cobra.Command{Use: "tool"}
		joptTool.Flags().String("files", "", "")
		joptTool.Flags().Lookup("files").NoOptDefVal = "x"
		_, _, _ = joptSimple.parse(joptTool, args) // Only a panic is a failure.

		expanded, err := expandArgFiles(args, func(string) ([]byte, error) { return []byte(file), nil })
		if err != nil {
			return
		}

		// Kafka 3.4 does not expand @FILE itself, so no real file is read.
		cmd, err := parseStorageArgs(release.V3_4, expanded)
		if err == nil && !cmd.HasParent() {
			t.Errorf("%q was accepted without a subcommand", expanded)
		}
	})
}
