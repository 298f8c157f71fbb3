package dropin

import (
	"bufio"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// parserVersions maps each parser in testdata/Golden.java to the Kafka version whose
// kafka-storage has the same options.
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
	inv := &invocation{App: &cli.App{}, name: "kafka-storage", release: version, args: args}
	cmd, _, err := inv.parseArgs(inv.storageCommand())
	return cmd, err
}

// TestArgparse4jGolden replays results recorded from argparse4j. Each line holds the parser,
// the arguments, the outcome (ok, help or error) and the expected text, separated by tabs.
func TestArgparse4jGolden(t *testing.T) {
	file, err := os.Open("testdata/argparse.tsv.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"args1": "-c\nF\n", "args2": "format\n\n-t\n@args1"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	counts := map[string]int{}
	scanner := bufio.NewScanner(unzipped)
	scanner.Buffer(nil, 1<<20)
	for scanner.Scan() {
		fields := strings.Split(scanner.Text(), "\t")
		r, known := parserVersions[fields[0]]
		if !known {
			t.Fatalf("no parser is called %s", fields[0])
		}
		var args []string
		for word := range strings.FieldsSeq(fields[1]) {
			args = append(args, decodeBase64(t, word[1:]))
		}

		kind := "ok"
		var text string
		cmd, err := parseStorageArgs(r, args)
		switch {
		case errors.Is(err, pflag.ErrHelp):
			kind = "help"
		case err != nil:
			kind = "error"
			text = err.Error()
		default:
			text = formatParsedFlags(cmd)
		}

		if kind != fields[2] || kind == "ok" && text != decodeBase64(t, fields[3]) {
			t.Errorf("%s %q: %s %s; want %s %s", fields[0], args, kind, text, fields[2], decodeBase64(t, fields[3]))
		}
		counts[kind]++
	}

	if err := scanner.Err(); err != nil || counts["ok"] == 0 || counts["help"] == 0 || counts["error"] == 0 {
		t.Fatalf("outcomes = %v, read error = %v; want each outcome at least once", counts, err)
	}
}

// Each case maps a command line to the values of --files and --class, or to "error".
func TestJoptSimpleSyntax(t *testing.T) {
	for args, want := range map[string]string{
		"":                    " x.Y",
		"--files a":           "a x.Y",
		"--files=a=b":         "a=b x.Y",
		"--files --verbose":   "--verbose x.Y",
		"-files a -class=z":   "a z",
		"--class z --files a": "a z",
		"--class --files a":   "a x.Y",
		"--files a --class":   "a x.Y",
		"a - --files b c":     "b x.Y",
		"-- --files a":        " x.Y",
		"--file a":            "error",
		"-abc":                "error",
		"--files":             "error",
		"--files a --files b": "error",
		"--help":              "error",
	} {
		got := "error"
		tool := &cobra.Command{Use: "tool"}
		tool.Flags().Bool("verbose", false, "")
		files := tool.Flags().String("files", "", "")
		class := tool.Flags().String("class", "x.Y", "")
		tool.Flags().Lookup("class").NoOptDefVal = "x.Y"
		if _, _, err := joptSimple.parse(tool, strings.Fields(args)); err == nil {
			got = *files + " " + *class
		}
		if got != want {
			t.Errorf("parse(%q) = %q, want %q", args, got, want)
		}
	}
}

// FuzzParse verifies that no command line or argument file causes a panic, and that
// every accepted command line selects a subcommand.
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
		if args, err := expandArgFiles(args, func(string) ([]byte, error) { return []byte(file), nil }); err == nil {
			if cmd, err := parseStorageArgs(release.V3_4, args); err == nil && !cmd.HasParent() {
				t.Errorf("%q was accepted without a subcommand", args)
			}
		}
		tool := &cobra.Command{Use: "tool"}
		tool.Flags().String("files", "", "")
		tool.Flags().Lookup("files").NoOptDefVal = "x"
		_, _, _ = joptSimple.parse(tool, args)
	})
}
