package recovery

import (
	"archive/tar"
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestReceiveWritesOnlyRecoveryFiles(t *testing.T) {
	headers := []tar.Header{
		{Name: "log/meta.properties"},
		{Name: "recovery-1/../log/meta.properties"},
		{Name: "../recovery-1.report.json"},
		{Name: "recovery-1", Typeflag: tar.TypeSymlink, Linkname: "log"},
	}
	for _, header := range headers {
		var stream bytes.Buffer
		if err := tar.NewWriter(&stream).WriteHeader(&header); err != nil {
			t.Fatal(err)
		}

		dir := t.TempDir()
		err := Receive(t.Context(), fsx.OS{}, filepath.Join(dir, "volume"), &stream)
		if entries, _ := os.ReadDir(dir); err == nil || len(entries) > 0 {
			t.Errorf("Receive(%q) = %v and created %v, want an error and no files", header.Name, err, entries)
		}
	}
}

func TestTruncatedDeliveryHasNoEffect(t *testing.T) {
	plan := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, staticQuorumOfThree()[0])
	var stream bytes.Buffer
	if err := plan.Delivery().Write(&stream, plan.Seed.NodeID); err != nil {
		t.Fatal(err)
	}

	// A tar stream ends with two empty blocks, which follow the padding of the last file.
	const blockSize = 512
	dir := t.TempDir()
	pattern := filepath.Join(dir, "*.report.json")
	for size := 0; size < stream.Len()-3*blockSize; size += 3 * blockSize / 2 {
		err := Receive(t.Context(), fsx.OS{}, dir, bytes.NewReader(stream.Bytes()[:size]))
		if plans, _ := filepath.Glob(pattern); err == nil || len(plans) > 0 {
			t.Fatalf("Receive(first %d bytes) = %v and stored %v, want an error and no plan", size, err, plans)
		}
	}

	err := Receive(t.Context(), fsx.OS{}, dir, &stream)
	if plans, _ := filepath.Glob(pattern); err != nil || len(plans) != 1 {
		t.Errorf("Receive(complete stream) = %v and stored %v, want one plan", err, plans)
	}
}
