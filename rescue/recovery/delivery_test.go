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
	tests := map[string]tar.Header{
		"other prefix":          {Name: "log/meta.properties"},
		"escapes the prefix":    {Name: "recovery-1/../log/meta.properties"},
		"escapes the directory": {Name: "../recovery-1.report.json"},
		"symbolic link":         {Name: "recovery-1", Typeflag: tar.TypeSymlink, Linkname: "log"},
	}
	for name, header := range tests {
		t.Run(name, func(t *testing.T) {
			var stream bytes.Buffer
			if err := tar.NewWriter(&stream).WriteHeader(&header); err != nil {
				t.Fatal(err)
			}

			dir := t.TempDir()
			if err := Receive(t.Context(), fsx.OS{}, filepath.Join(dir, "volume"), &stream); err == nil {
				t.Errorf("Receive(%q) succeeded, want an error", header.Name)
			}
			entries, err := os.ReadDir(dir)
			if err != nil {
				t.Fatal(err)
			}
			if len(entries) > 0 {
				t.Errorf("Receive(%q) created %v, want no files", header.Name, entries)
			}
		})
	}
}

// receivedPlans returns the paths of the plan files in dir.
func receivedPlans(t *testing.T, dir string) []string {
	t.Helper()
	plans, err := filepath.Glob(filepath.Join(dir, "*.report.json"))
	if err != nil {
		t.Fatal(err)
	}
	return plans
}

func TestTruncatedDeliveryHasNoEffect(t *testing.T) {
	plan := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, staticQuorumOfThree()[0])
	var stream bytes.Buffer
	if err := plan.Delivery(plan.Seed.NodeID).Write(&stream, plan.Seed.NodeID); err != nil {
		t.Fatal(err)
	}

	// A tar stream ends with two empty blocks, which follow the padding of the last file.
	const blockSize = 512
	contentSize := stream.Len() - 3*blockSize
	// This step cuts the stream alternately within a block and at a block boundary.
	const step = 3 * blockSize / 2

	// All attempts use the same directory, as repeated deliveries to a node do.
	dir := t.TempDir()
	for size := 0; size < contentSize; size += step {
		if err := Receive(t.Context(), fsx.OS{}, dir, bytes.NewReader(stream.Bytes()[:size])); err == nil {
			t.Fatalf("Receive(first %d bytes) succeeded, want an error", size)
		}
		if plans := receivedPlans(t, dir); len(plans) > 0 {
			t.Fatalf("Receive(first %d bytes) stored %v, want no plan", size, plans)
		}
	}

	if err := Receive(t.Context(), fsx.OS{}, dir, &stream); err != nil {
		t.Fatalf("Receive(complete stream) failed: %v", err)
	}
	if plans := receivedPlans(t, dir); len(plans) != 1 {
		t.Errorf("Receive(complete stream) stored %v, want one plan", plans)
	}
}
