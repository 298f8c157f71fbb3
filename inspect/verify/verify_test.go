package verify_test

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

const corpusDir = "../../testdata/corpus"

// Paths in the "snapshots" scenario of the corpus.
const (
	nodeDir        = "snapshots/4.3.1/node1"
	logDir         = nodeDir + "/" + metalog.PartitionDir
	lastSegment    = logDir + "/00000000000000001781.log"
	middleStem     = logDir + "/00000000000000001552" // of the second-to-last segment and its indexes
	newestSnapshot = logDir + "/00000000000000002110-0000000001.checkpoint"
)

// validScenarios are the scenarios of the corpus that have no deliberate damage.
var validScenarios = []string{
	"combined-1node", "dynamic-initial-controllers", "dynamic-standalone", "jbod",
	"quorum-3c2b", "snapshots", "upgrade", "zk-migration",
}

// verifyDir verifies the log in dir, and adds the consequences of its problems.
func verifyDir(t *testing.T, fsys fs.FS, dir string) *verify.Report {
	t.Helper()
	log, err := metalog.OpenLog(fsys, dir, dir)
	if err != nil {
		t.Fatal(err)
	}
	return load.Verify(log)
}

// problemKinds returns the kinds of all problems in r, in order.
func problemKinds(r *verify.Report) []metalog.DamageKind {
	var kinds []metalog.DamageKind
	for _, f := range r.Files {
		for _, p := range f.Problems {
			kinds = append(kinds, p.Kind)
		}
	}
	return kinds
}

// The files of real clusters, including those of killed nodes, must cause no false alarms.
func TestValidCorpusHasNoProblems(t *testing.T) {
	// These lower bounds ensure that the test does not pass because it found nothing to check.
	const minDirs, minFiles = 40, 400

	dirs, err := metalog.Find(corpus.Load(t, corpusDir, validScenarios...), ".", ".")
	if err != nil {
		t.Fatalf("Find: %v", err)
	}
	if len(dirs) < minDirs {
		t.Fatalf("found %d directories, want at least %d", len(dirs), minDirs)
	}

	count := 0
	for _, dir := range dirs {
		for _, f := range verify.Log(dir.Log).Files {
			count++
			if f.Verdict != verify.Valid && f.Verdict != verify.Ignored {
				t.Errorf("%s is %s, want valid or ignored; problems: %+v; notes: %v",
					f.Path, f.Verdict, f.Problems, f.Notes)
			}
		}
	}
	if count < minFiles {
		t.Errorf("verified %d files, want at least %d", count, minFiles)
	}
}

// TestDamagedCorpus compares the results for the damaged files with a reviewed golden file.
func TestDamagedCorpus(t *testing.T) {
	files := corpus.Load(t, corpusDir, "damage")
	var got strings.Builder
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !corpus.IsRecords(name) {
			continue
		}
		report := verifyDir(t, files, path.Dir(name))
		for _, f := range report.Files {
			writeGoldenEntry(&got, f)
		}

		// Each directory holds one variant of a file. An empty segment and an unknown record are
		// not damage.
		variant := path.Base(path.Dir(name))
		hasUnknownRecord := strings.Contains(variant, "-unknown-")
		wantValid := variant == "00-original" || variant == "15-zero-length-file" || hasUnknownRecord
		if report.Valid != wantValid {
			t.Errorf("%s: got valid = %t, want %t", name, report.Valid, wantValid)
		}
	}

	golden.Check(t, "damage.golden", got.String())
}

// writeGoldenEntry writes the verdict, problems and notes of f in the golden file's format.
func writeGoldenEntry(w io.Writer, f *verify.File) {
	fmt.Fprintf(w, "%s %s\n", f.Verdict, f.Path)
	for _, p := range f.Problems {
		fmt.Fprintf(w, "  %s %d+%d %d to %d: %s\n    lost: %s\n    Kafka: %s\n",
			p.Kind, p.Position, p.Length, p.FirstOffset, p.LastOffset, p.Message, p.Lost, p.Kafka)
	}
	for _, note := range f.Notes {
		fmt.Fprintf(w, "  note: %s\n", note)
	}
}

func TestIncompleteLastBatchIsNotDamage(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots")
	const (
		logEndOffset = 2114 // of the scenario
		leaderEpoch  = 1
		timestampMs  = 0
		writtenBytes = 70 // the batch header and a part of the record
	)
	// The value has frame version 1, type 20 (NoOpRecord), version 0 and no tagged fields.
	noOp := record.Record{Value: []byte{1, 20, 0, 0}}
	header := record.NewBatch(logEndOffset, leaderEpoch, timestampMs)
	nextBatch := record.AppendBatch(nil, header, []record.Record{noOp})
	files[lastSegment] = &fstest.MapFile{Data: slices.Concat(files[lastSegment].Data, nextBatch[:writtenBytes])}

	report := verifyDir(t, files, logDir)
	for _, f := range report.Files {
		wantUnfinished := f.Path == lastSegment
		if got := f.Verdict == verify.Unfinished; got != wantUnfinished {
			t.Errorf("%s is %s, want unfinished = %t", f.Path, f.Verdict, wantUnfinished)
		}
	}
	if !report.Valid {
		t.Errorf("got problems %v, want none", problemKinds(report))
	}
}

// denyingFS is a file system in which one file cannot be opened.
type denyingFS struct {
	fstest.MapFS
	denied string
}

func (d denyingFS) Open(name string) (fs.File, error) {
	if name == d.denied {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}
	return d.MapFS.Open(name)
}

func TestUnreadableFileDoesNotAffectOtherFiles(t *testing.T) {
	const minFiles = 10 // ensures that verification continued after the unreadable file
	files := corpus.Load(t, corpusDir, "snapshots")
	for _, denied := range []string{middleStem + ".log", lastSegment, newestSnapshot} {
		t.Run(path.Base(denied), func(t *testing.T) {
			report := verifyDir(t, denyingFS{MapFS: files, denied: denied}, logDir)
			if len(report.Files) < minFiles {
				t.Errorf("got %d files, want at least %d", len(report.Files), minFiles)
			}

			for _, f := range report.Files {
				wantDamaged := f.Path == denied
				if isDamaged := f.Verdict == verify.Damaged; isDamaged != wantDamaged {
					t.Errorf("%s is %s, want damaged = %t; problems: %+v", f.Path, f.Verdict, wantDamaged, f.Problems)
					continue
				}
				if wantDamaged && f.Problems[0].Kind != "unreadable" {
					t.Errorf("%s: got problem %q, want unreadable", f.Path, f.Problems[0].Kind)
				}
			}
		})
	}
}
