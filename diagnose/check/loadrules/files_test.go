package loadrules_test

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Offset 0 of each log holds a control record, which Reads.Records does not count. rolledLog
// has metadata records at offsets 1 to 5, and one record in each snapshot.
func TestReadsDescribeLoadedRecords(t *testing.T) {
	tests := []struct {
		name    string
		release string
		fsys    fstest.MapFS
		want    survey.Reads
	}{
		{
			name:    "a log",
			release: "4.4",
			fsys:    newDirectory(nil, batch(1, metadataVersion(7), noOp())),
			want:    survey.Reads{EndOffset: 3, Records: 2},
		},
		{
			name:    "an empty directory",
			release: "4.4",
			fsys:    newDirectory(nil),
			want:    survey.Reads{Bootstrap: "default"},
		},
		{
			name:    "bootstrap.checkpoint",
			release: "4.3",
			fsys:    newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(7))}),
			want:    survey.Reads{Bootstrap: "bootstrap.checkpoint"},
		},
		{
			name:    "snapshots",
			release: "3.6",
			fsys:    rolledLog(0, 3, 5),
			want:    survey.Reads{EndOffset: 6, Records: 3},
		},
		{
			name:    "snapshots on 3.5",
			release: "3.5",
			fsys:    rolledLog(0, 3, 5),
			want:    survey.Reads{EndOffset: 6, Records: 5},
		},
		{
			name:    "snapshots on 3.5, without the beginning",
			release: "3.5",
			fsys:    rolledLog(3, 5),
			want:    survey.Reads{EndOffset: 6, Records: 3},
		},
		{
			name:    "a snapshot alone",
			release: "4.4",
			fsys:    newDirectory(files{snapshotPath(9): snapshotOf(metadataVersion(7))}),
			want:    survey.Reads{EndOffset: 9, Records: 1},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := check(t, test.fsys, test.release).Reads; got != test.want {
				t.Errorf("Reads on Kafka %s = %+v, want %+v", test.release, got, test.want)
			}
		})
	}
}

// restrictedFS is a file system that denies access to one file.
type restrictedFS struct {
	fstest.MapFS
	denied string
}

func (r restrictedFS) Open(name string) (fs.File, error) {
	if name == r.denied {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}
	return r.MapFS.Open(name)
}

func (r restrictedFS) ReadFile(name string) ([]byte, error) {
	if name == r.denied {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}
	return r.MapFS.ReadFile(name)
}

// An unreadable file must result in an error instead of a verdict.
func TestUnreadableFileIsAnError(t *testing.T) {
	contents := files{
		quorumState:            staticState,
		bootstrapSnapshot:      bootstrapSnapshotOf(1),
		snapshotPath(3):        snapshotOf(metadataVersion(21)),
		"bootstrap.checkpoint": snapshotOf(metadataVersion(21)),
	}
	fsys := newDirectory(contents, batch(1, metadataVersion(21), noOp()), batch(3, noOp()))

	for name := range fsys {
		t.Run(name, func(t *testing.T) {
			restricted := restrictedFS{MapFS: fsys, denied: name}
			log, err := metalog.OpenLog(restricted, metalog.PartitionDir, metalog.PartitionDir)
			if err != nil {
				t.Fatal(err)
			}

			report, _, err := survey.Take(log, survey.Options{Release: release.V4_1})
			if err == nil {
				t.Fatalf("Take() = %+v, want a permission error", report)
			}
			if want := "permission denied"; !strings.Contains(err.Error(), want) {
				t.Errorf("Take() error = %q, want it to contain %q", err, want)
			}
		})
	}
}
