package verify_test

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

func TestSingleFile(t *testing.T) {
	original := corpus.Load(t, corpusDir, "snapshots")
	verifyFile := func(t *testing.T, files fs.FS, name string) *verify.Report {
		t.Helper()
		report, err := verify.SingleFile(files, name, "shown/"+path.Base(name))
		if err != nil {
			t.Fatalf("SingleFile(%s): %v", name, err)
		}
		return report
	}

	t.Run("every kind of file", func(t *testing.T) {
		for _, name := range slices.Sorted(maps.Keys(original)) {
			if !strings.HasPrefix(name, logDir) || metalog.ParseName(name).Deleted {
				continue
			}
			report := verifyFile(t, original, name)
			if len(report.Files) != 1 {
				t.Fatalf("SingleFile(%s) reported %d files, want 1", name, len(report.Files))
			}
			wantPath := "shown/" + path.Base(name)
			f := report.Files[0]
			if f.Verdict != verify.Valid {
				t.Errorf("SingleFile(%s): verdict = %s, want %s", name, f.Verdict, verify.Valid)
			}
			if f.Path != wantPath {
				t.Errorf("SingleFile(%s): path = %s, want %s", name, f.Path, wantPath)
			}
		}
	})

	t.Run("index that contradicts its segment", func(t *testing.T) {
		files := maps.Clone(original)
		flipBits(middleStem+".index", indexPositionByte, 1)(files)
		if verifyFile(t, files, middleStem+".index").Valid {
			t.Error("Valid = true for an index with a wrong position, want false")
		}
	})

	t.Run("index without its segment", func(t *testing.T) {
		files := maps.Clone(original)
		delete(files, middleStem+".log")
		report := verifyFile(t, files, middleStem+".timeindex")
		if !report.Valid {
			t.Errorf("got problems %v, want none", problemKinds(report))
		}
		if notes := report.Files[0].Notes; len(notes) != 1 {
			t.Errorf("got notes %q, want exactly one", notes)
		}
	})

	t.Run("missing file", func(t *testing.T) {
		for _, name := range []string{"nothing.log", "00000000000000000777.index"} {
			if _, err := verify.SingleFile(original, name, name); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("SingleFile(%s) returned error %v, want %v", name, err, fs.ErrNotExist)
			}
		}
	})
}
