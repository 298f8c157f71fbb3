package corpus_test

import (
	"io/fs"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/corpus"
)

func TestLoad(t *testing.T) {
	files := corpus.Load(t, "../../testdata/corpus", "upgrade")

	recordFiles := 0
	for path := range files {
		if corpus.IsRecords(path) {
			recordFiles++
		}
	}

	// Each stage of the upgrade scenario has at least one segment.
	const stages = 5
	if recordFiles < stages {
		t.Errorf("Load(upgrade) returned %d segments and snapshots, want at least %d", recordFiles, stages)
	}

	if _, err := fs.ReadDir(files, "upgrade"); err != nil {
		t.Errorf("fs.ReadDir(upgrade) failed: %v", err)
	}
}

func TestIsRecords(t *testing.T) {
	tests := []struct {
		path string
		want bool
	}{
		{path: "n/__cluster_metadata-0/00000000000000000000.log", want: true},
		{path: "n/bootstrap.checkpoint", want: true},
		{path: "n/__cluster_metadata-0/00000000000000000007-0000000001.checkpoint.deleted", want: true},
		{path: "n/__cluster_metadata-0/00000000000000000000.index", want: false},
		{path: "n/__cluster_metadata-0/00000000000000000000.snapshot", want: false},
		{path: "n/recovery-point-offset-checkpoint", want: false},
	}
	for _, test := range tests {
		if got := corpus.IsRecords(test.path); got != test.want {
			t.Errorf("IsRecords(%q) = %t, want %t", test.path, got, test.want)
		}
	}
}
