package dropin_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// quorumCase is a recorded run of kafka-metadata-quorum. Its arguments and output contain
// placeholders such as {C1} for addresses and paths; see testdata/quorum/ORIGIN.md.
type quorumCase struct {
	Name    string
	Version string
	State   string // the state of the clusters; in state S6, the static quorum has no leader
	Args    []string
	Stdout  string // not compared if it is empty
	Exit    int
}

// TestQuorumReplay repeats every recorded run against simulated clusters.
func TestQuorumReplay(t *testing.T) {
	// Runs with the same options share their simulated clusters.
	labs := map[labOptions]*lab{}
	for _, c := range readCases[quorumCase](t, testdataDir+"/quorum/cases.jsonl.gz") {
		opts := labOptions{version: c.Version, staticQuorumIsDown: strings.HasPrefix(c.State, "S6")}
		if labs[opts] == nil {
			labs[opts] = newLab(t, opts)
		}
		expand := labs[opts].expand

		t.Run(c.Version+" "+c.Name, func(t *testing.T) {
			quorumTool := tool{name: "kafka-metadata-quorum.sh", version: c.Version}
			got := quorumTool.run(sliceutil.Map(c.Args, expand)...)

			if got.ExitCode != c.Exit {
				t.Errorf("exit code = %d, want %d; stderr: %s", got.ExitCode, c.Exit, got.Stderr)
			}
			if c.Exit != 0 && got.Stderr == "" {
				t.Error("stderr is empty, want an error message")
			}

			gotStdout := normalizeQuorumOutput(got.Stdout)
			wantStdout := normalizeQuorumOutput(expand(c.Stdout))
			if c.Stdout != "" && gotStdout != wantStdout {
				t.Errorf("normalized stdout:\n%s\nwant:\n%s", gotStdout, wantStdout)
			}

			// Normalizing removes the padding, so it is checked separately.
			if strings.HasPrefix(got.Stdout, "NodeId") && !hasLinesOfEqualLength(got.Stdout) {
				t.Errorf("the rows of the table differ in length, want padded columns:\n%s", got.Stdout)
			}
		})
	}
}

func hasLinesOfEqualLength(text string) bool {
	lines := slices.Collect(strings.Lines(text))
	return !slices.ContainsFunc(lines, func(line string) bool { return len(line) != len(lines[0]) })
}

var (
	// varyingNumber matches a number, or its placeholder, in a table cell or after a label,
	// as in "HighWatermark:   1234".
	varyingNumber = regexp.MustCompile(`(\t|:  +)(\d+|\{N\}|\{MS\}|\{EPOCH_MS\})`)

	// columnPadding matches the spaces that fill a table cell, and the tab that ends it.
	columnPadding = regexp.MustCompile(` +\t`)

	// jsonNodeList matches the elements of a list of nodes, such as {"id": 1}, {"id": 2}.
	jsonNodeList = regexp.MustCompile(`\{"id".*\}`)
)

// normalizeQuorumOutput masks offsets and times, and sorts the nodes, which Kafka prints in the
// order of a hash map.
func normalizeQuorumOutput(text string) string {
	text = varyingNumber.ReplaceAllString(text, "${1}N")
	text = columnPadding.ReplaceAllString(text, "\t")
	text = jsonNodeList.ReplaceAllStringFunc(text, func(list string) string {
		nodes := strings.SplitAfter(list, "}")
		for i := range nodes {
			nodes[i] = strings.TrimPrefix(nodes[i], ", ")
		}
		slices.Sort(nodes)
		return strings.Join(nodes, " ")
	})
	return sortLines(text)
}
