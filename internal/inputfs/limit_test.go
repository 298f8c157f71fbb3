package inputfs

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"strings"
	"testing"
)

// archivesOf returns a tar and a zip archive that have an empty file for each name.
func archivesOf(t *testing.T, names []string) map[string]*bytes.Buffer {
	t.Helper()
	archives := map[string]*bytes.Buffer{"tar": {}, "zip": {}}
	tarWriter := tar.NewWriter(archives["tar"])
	zipWriter := zip.NewWriter(archives["zip"])
	for _, name := range names {
		if err := tarWriter.WriteHeader(&tar.Header{Name: name}); err != nil {
			t.Fatal(err)
		}
		if _, err := zipWriter.Create(name); err != nil {
			t.Fatal(err)
		}
	}
	if tarErr, zipErr := tarWriter.Close(), zipWriter.Close(); tarErr != nil || zipErr != nil {
		t.Fatal(tarErr, zipErr)
	}
	return archives
}

func TestListingIsLimited(t *testing.T) {
	tests := []struct {
		names []string
		want  string
	}{
		{names: []string{"1", "2", "3", "4", "5", "6"}, want: "more than 5 entries"},
		{names: []string{"1/2/3/4/5/6/7"}, want: "more than 5 entries"},
		{names: []string{strings.Repeat("x", maxPathLength+1)}, want: "longer than 4096 bytes"},
	}
	for _, test := range tests {
		for format, content := range archivesOf(t, test.names) {
			_, err := Read(content, "a", Options{MaxEntries: 5})
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("Read(%s of %.20q): error = %v, want %q", format, test.names, err, test.want)
			}
		}
	}
}
