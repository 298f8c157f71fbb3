package metaprops_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// readRecordings reads a gzipped file with one JSON object for each recorded run of
// kafka-storage; see testdata/README.md.
func readRecordings[T any](t *testing.T, name string) []T {
	t.Helper()
	packed, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}

	var all []T
	lines := bufio.NewScanner(unpacked)
	for lines.Scan() {
		var row T
		if err := json.Unmarshal(lines.Bytes(), &row); err != nil {
			t.Fatal(err)
		}
		all = append(all, row)
	}
	if err := lines.Err(); err != nil {
		t.Fatalf("reading %s: %v", name, err)
	}
	if len(all) == 0 {
		t.Fatalf("%s has no recordings", name)
	}
	return all
}

// The recordings use caseDirPlaceholder for the directory in which Kafka ran. The tests
// replay them in caseDir.
const (
	caseDirPlaceholder = "@DIR@"
	caseDir            = "/case"
)

// A recordedLayout describes the directories and files on which Kafka ran.
type recordedLayout struct {
	Dirs         []string          // the configured log directories
	ExistingDirs []string          `json:"predirs"` // the directories that existed, relative to caseDir
	Files        map[string]string // the contents of each file, by its path relative to caseDir
}

// create builds the layout on disk and returns the paths of the log directories.
func (l recordedLayout) create(t *testing.T, disk fsx.FS) []string {
	t.Helper()
	for _, dir := range l.ExistingDirs {
		mustMkdir(t, disk, caseDir+"/"+dir)
	}
	for name, text := range l.Files {
		file := caseDir + "/" + name
		mustMkdir(t, disk, path.Dir(file))
		mustWrite(t, disk, file, text)
	}

	var logDirs []string
	for _, dir := range l.Dirs {
		logDirs = append(logDirs, strings.ReplaceAll(dir, caseDirPlaceholder, caseDir))
	}
	return logDirs
}

// TestParseAsKafka compares Parse with Kafka's recorded results for the same files.
func TestParseAsKafka(t *testing.T) {
	type recording struct {
		ID       string
		Text     string // the contents of meta.properties
		Error    string // why Kafka could not load the file, or empty
		Metadata string // the properties as Kafka printed them
	}

	for _, want := range readRecordings[recording](t, "parse.jsonl.gz") {
		t.Run(want.ID, func(t *testing.T) {
			got, err := metaprops.Parse([]byte(want.Text))
			gotError := ""
			if err != nil {
				gotError = err.Error()
			}

			if withoutUUIDReason(gotError) != withoutUUIDReason(want.Error) {
				t.Fatalf("Parse(%q) error = %q, want %q", want.Text, gotError, want.Error)
			}
			if err == nil && got.String() != want.Metadata {
				t.Errorf("Parse(%q) = %s, want %s", want.Text, got, want.Metadata)
			}
		})
	}
}

// TestVerifyAsKafka compares Load and Verify with Kafka's recorded results for the same
// files.
func TestVerifyAsKafka(t *testing.T) {
	type recording struct {
		recordedLayout
		ID         string
		Cluster    string   // the expected cluster ID
		Node       int32    // the expected node ID
		Verify     string   // Kafka's error, or empty if the verification passed
		Unreadable []string // the unreadable directories; nil if Kafka stopped before listing them
	}

	for _, want := range readRecordings[recording](t, "verify.jsonl.gz") {
		t.Run(want.ID, func(t *testing.T) {
			disk := crash.New()
			logDirs := want.create(t, disk)
			ensemble := metaprops.Load(disk, logDirs)

			wantErr := want.Verify != ""
			err := ensemble.Verify(want.Cluster, want.Node)
			if gotErr := err != nil; gotErr != wantErr {
				t.Errorf("Verify error = %v, want Kafka's result %q", err, want.Verify)
			}

			if want.Unreadable == nil {
				return
			}
			var unreadable []string
			for _, dir := range ensemble.PathsInState(metaprops.Unreadable) {
				unreadable = append(unreadable, strings.ReplaceAll(dir, caseDir, caseDirPlaceholder))
			}
			slices.Sort(unreadable)
			if !slices.Equal(unreadable, want.Unreadable) {
				t.Errorf("unreadable directories = %q, want %q", unreadable, want.Unreadable)
			}
		})
	}
}

func mustMkdir(t *testing.T, disk fsx.FS, name string) {
	t.Helper()
	if _, err := fsx.MkdirAll(disk, name, 0o777); err != nil && !errors.Is(err, os.ErrExist) {
		t.Fatal(err)
	}
}

func mustWrite(t *testing.T, disk fsx.FS, name, text string) {
	t.Helper()
	file, err := disk.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
}
