package config

import (
	"bufio"
	"compress/gzip"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// verdictRow records how the KafkaConfig of a released Kafka judged one file, which was
// loaded with Utils.loadProps.
type verdictRow struct {
	ID         string        `json:"id"`
	Version    string        `json:"version"`         // the Kafka version
	Text       string        `json:"properties_text"` // the contents of the file
	Accepted   bool          `json:"accepted"`        // no stage of start-up failed
	Stage      string        `json:"stage"`           // the stage of start-up that failed
	Error      string        `json:"error"`           // the message of Kafka's exception
	FromSource bool          `json:"from_source"`     // derived from Kafka's source, not observed
	Effective  *effectiveRow `json:"effective"`       // nil if no values were recorded
}

// effectiveRow holds the values that Kafka computed for an accepted file.
type effectiveRow struct {
	Mode         string             `json:"mode"`
	Roles        []string           `json:"process_roles"`
	NodeID       int32              `json:"node_id"`
	Listeners    []effectiveAddress `json:"listeners"`
	Advertised   []effectiveAddress `json:"advertised_broker_listeners"`
	Controllers  []string           `json:"controller_listener_names"`
	InterBroker  string             `json:"inter_broker_listener"`
	LogDirs      []string           `json:"log_dirs"`
	MetadataDir  string             `json:"metadata_log_dir"`
	ProtocolMap  map[string]string  `json:"protocol_map"`
	QuorumVoters map[string]string  `json:"quorum_voters"`
}

// effectiveAddress is a listener as Kafka parsed it.
type effectiveAddress struct {
	Name     string
	Host     string
	Protocol string
	Port     int
}

// classPathError matches errors that depend on the classpath, which a file does not reveal.
var classPathError = regexp.MustCompile(
	`could not be found|Could not load config provider|NoClassDefFound|cannot be found`)

// isComparable reports whether the verdict was observed and depends only on the file.
func (r *verdictRow) isComparable() bool {
	dependsOnClassPath := !r.Accepted && classPathError.MatchString(r.Error)
	return !r.FromSource && !dependsOnClassPath
}

// refused reports whether Kafka rejected the file before or in KafkaConfig. A failure at
// a later stage counts as accepted.
func (r *verdictRow) refused() bool {
	isConfigStage := r.Stage == "load" || r.Stage == "config"
	return !r.Accepted && isConfigStage
}

// readRows reads a gzipped file with one JSON verdict per line.
func readRows(t testing.TB, path string) []verdictRow {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	const maxLineSize = 16 << 20
	var rows []verdictRow
	lines := bufio.NewScanner(unzipped)
	lines.Buffer(nil, maxLineSize)
	for lines.Scan() {
		var row verdictRow
		if err := json.Unmarshal(lines.Bytes(), &row); err != nil {
			t.Fatal(err)
		}
		rows = append(rows, row)
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	return rows
}

// readRecordedVerdicts returns the sample in testdata, or the complete recordings if
// KRAFTCTL_ORACLE_DIR names their directory.
func readRecordedVerdicts(t testing.TB) []verdictRow {
	t.Helper()
	dir := os.Getenv("KRAFTCTL_ORACLE_DIR")
	if dir == "" {
		return readRows(t, filepath.Join("testdata", "verdicts.jsonl.gz"))
	}
	return slices.Concat(
		readRows(t, filepath.Join(dir, "cases.jsonl.gz")),
		readRows(t, filepath.Join(dir, "keyprobes.jsonl.gz")),
	)
}

// options returns the Kafka version and the environment in which the verdict was recorded.
func (r *verdictRow) options(t testing.TB) Options {
	t.Helper()
	version, err := release.Parse(r.Version)
	if err != nil {
		t.Fatal(err)
	}

	environment := map[string]string{"HOME": "/root"}
	return Options{
		File:    "server.properties",
		Release: version,
		Env: func(name string) (string, bool) {
			value, ok := environment[name]
			return value, ok
		},
		Disk: disk{read: func(string) ([]byte, error) { return nil, fs.ErrNotExist }},
	}
}

var (
	// scalaCollection matches the start of a printed collection, as in Set(1, 2).
	scalaCollection = regexp.MustCompile(`\b(?:Set|List|ArrayBuffer|HashSet|Vector)\(`)
	// wordSeparator matches the text between the words and list items of a message.
	wordSeparator = regexp.MustCompile(`[\s,\[\]()]+`)
)

// normalizeMessage returns the words of a message in sorted order, without Scala's prefixes.
// Kafka prints some collections in hash order, which Check does not reproduce.
func normalizeMessage(message string) string {
	message = strings.ReplaceAll(message, "requirement failed: ", "")
	words := wordSeparator.Split(scalaCollection.ReplaceAllString(message, "("), -1)
	slices.Sort(words)
	return strings.TrimSpace(strings.Join(words, " "))
}

// TestVerdicts replays files that a real Kafka checked, and compares verdicts and
// messages.
func TestVerdicts(t *testing.T) {
	compared := 0
	for _, row := range readRecordedVerdicts(t) {
		if !row.isComparable() {
			continue
		}

		compared++
		checkVerdict(t, row)
	}

	if compared == 0 {
		t.Error("compared no verdicts, want at least one")
	}
}

// checkVerdict compares the result of Check with Kafka's verdict on the same file.
func checkVerdict(t *testing.T, row verdictRow) {
	t.Helper()
	node, problem := load([]byte(row.Text), row.options(t))

	if !row.refused() {
		if problem != nil {
			t.Errorf("%s: Check rejected the file with %q, want no problem", row.ID, problem)
		} else if node == nil {
			t.Errorf("%s: Check accepted the file but returned no node", row.ID)
		}
		return
	}

	if problem == nil {
		t.Errorf("%s: Check accepted the file, want the problem %q", row.ID, row.Error)
		return
	}
	if normalizeMessage(problem.Message) != normalizeMessage(row.Error) {
		t.Errorf("%s: message = %q, want %q", row.ID, problem.Message, row.Error)
	}
}

// TestUnknownValuesCauseNoRefusal marks each key of each accepted file as unknown in
// turn. The file must still be accepted.
func TestUnknownValuesCauseNoRefusal(t *testing.T) {
	for i, row := range readRecordedVerdicts(t) {
		if !row.Accepted || !sampling.Includes(i, 7) {
			continue
		}
		opts := row.options(t)
		props := Check([]byte(row.Text), opts).Node.Props
		for _, entry := range props.EffectiveEntries() {
			opts.Overrides = []Property{{Key: entry.Key, Value: "${X}"}}
			opts.Unknown = []string{entry.Key}
			if refusal := Check([]byte(row.Text), opts).Refusal; refusal != nil {
				t.Errorf("%s with %s unknown: got problem %q, want none", row.ID, entry.Key, refusal.Message)
			}
		}
	}
}
