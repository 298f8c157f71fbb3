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
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/metaprops"
)

// rows reads a gzipped file of JSON lines recorded from Kafka; see testdata/README.md.
func rows[T any](t *testing.T, name string) []T {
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
	if err := lines.Err(); err != nil || len(all) == 0 {
		t.Fatalf("%s: %d rows, %v", name, len(all), err)
	}
	return all
}

func TestParseAsKafka(t *testing.T) {
	type row struct{ ID, Text, Error, Metadata string }
	for _, row := range rows[row](t, "parse.jsonl.gz") {
		properties, err := metaprops.Parse([]byte(row.Text))
		message := ""
		if err != nil {
			message = err.Error()
		}
		if uuidFault.ReplaceAllString(message, "") != uuidFault.ReplaceAllString(row.Error, "") {
			t.Errorf("%s: error %q; Kafka's is %q", row.ID, message, row.Error)
		} else if err == nil && properties.String() != row.Metadata {
			t.Errorf("%s: %s; Kafka shows %s", row.ID, properties.String(), row.Metadata)
		}
	}
}

// TestVerifyAsKafka compares Load and Verify with Kafka's recorded results for the same
// files.
func TestVerifyAsKafka(t *testing.T) {
	type row struct {
		Version, ID, Cluster, Verify string
		Node                         int32
		Dirs, Predirs                []string
		Unreadable                   *[]string
		Files                        map[string]string
	}
	for _, row := range rows[row](t, "verify.jsonl.gz") {
		disk := crash.New()
		dirs := make([]string, len(row.Dirs))
		for i, dir := range row.Dirs {
			dirs[i] = strings.ReplaceAll(dir, "@DIR@", "/case")
		}
		for _, dir := range row.Predirs {
			mustMkdir(t, disk, "/case/"+dir)
		}
		for name, text := range row.Files {
			mustMkdir(t, disk, path.Dir("/case/"+name))
			mustWrite(t, disk, "/case/"+name, text)
		}

		ensemble := metaprops.Load(disk, dirs)
		if err := ensemble.Verify(row.Cluster, row.Node); (err == nil) != (row.Verify == "") {
			t.Errorf("%s: %v; Kafka says %q", row.ID, err, row.Verify)
		}

		if row.Unreadable != nil {
			unreadable := ensemble.PathsInState(metaprops.Unreadable)
			for i := range unreadable {
				unreadable[i] = strings.ReplaceAll(unreadable[i], "/case", "@DIR@")
			}
			if !slices.Equal(slices.Sorted(slices.Values(unreadable)), *row.Unreadable) {
				t.Errorf("%s: unreadable %q; Kafka names %q", row.ID, unreadable, *row.Unreadable)
			}
		}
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
}
