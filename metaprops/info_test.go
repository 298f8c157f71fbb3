package metaprops_test

import (
	"errors"
	"io/fs"
	"path"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// uuidFault matches the reason why a text is not a UUID, which is worded differently
// from Kafka's message.
var uuidFault = regexp.MustCompile(`(?m)( as a Uuid: ).*`)

// TestInspectAsKafka compares Inspect with the recorded output of kafka-storage info.
func TestInspectAsKafka(t *testing.T) {
	type row struct {
		Version, ID, Stdout, Error string
		Kraft                      bool
		Dirs, Predirs              []string
		Files                      map[string]string
	}
	for _, row := range rows[row](t, "info.jsonl.gz") {
		disk := crash.New()
		mustMkdir(t, disk, "/case")
		for _, dir := range row.Predirs {
			mustMkdir(t, disk, "/case/"+dir)
		}
		for name, text := range row.Files {
			mustMkdir(t, disk, path.Dir("/case/"+name))
			mustWrite(t, disk, "/case/"+name, text)
		}

		var dirs []string
		for _, dir := range row.Dirs {
			dirs = append(dirs, strings.ReplaceAll(dir, "@DIR@", "/case"))
		}
		rel, err := release.Parse(row.Version)
		if err != nil {
			t.Fatal(err)
		}

		var got, message string
		if info, err := metaprops.Inspect(disk, rel, row.Kraft, dirs); err != nil {
			message = err.Error()
		} else {
			got = strings.ReplaceAll(info.Text(), "/case", "@DIR@")
		}
		sameReport := uuidFault.ReplaceAllString(got, "") == uuidFault.ReplaceAllString(row.Stdout, "")
		if !sameReport || message != row.Error {
			t.Errorf("%s:\n%s%s\nwant\n%s%s", row.ID, got, message, row.Stdout, row.Error)
		}
	}
}

func TestInspectFailsOnUnreadableFile(t *testing.T) {
	disk := crash.New()
	mustMkdir(t, disk, "/d")
	mustWrite(t, disk, "/d/meta.properties", "version=1\n")
	for _, rel := range []release.Release{release.V3_6, release.V4_4} {
		// The third operation is the read, after a stat of the directory and of the file.
		disk.Fault = &crash.Fault{Errno: syscall.EACCES, At: 3}
		if info, err := metaprops.Inspect(disk, rel, true, []string{"/d"}); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s: Inspect = %v, %v, want a permission error", rel, info, err)
		}
	}
}

func TestInspectTreatsStatErrorAsMissing(t *testing.T) {
	disk := crash.New()
	mustMkdir(t, disk, "/d")
	mustWrite(t, disk, "/d/meta.properties", "version=1\n")
	for at, want := range map[int]string{1: "/d does not exist", 2: "/d is not formatted."} {
		disk.Fault = &crash.Fault{Errno: syscall.EACCES, At: at}
		info, err := metaprops.Inspect(disk, release.Newest(), true, []string{"/d"})
		if err != nil || len(info.Problems) != 1 || info.Problems[0] != want {
			t.Errorf("operation %d fails: got %+v, %v, want %q", at, info, err, want)
		}
	}
}
