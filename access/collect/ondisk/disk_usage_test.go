package ondisk

import (
	"io/fs"
	"maps"
	"testing"
	"testing/fstest"
)

func TestMeasureTopics(t *testing.T) {
	file := func(size int) *fstest.MapFile { return &fstest.MapFile{Data: make([]byte, size)} }
	files := fstest.MapFS{
		"orders-0/00000000000000000000.log":                file(100),
		"orders-0/00000000000000000000.index":              file(5000),
		"orders-1/00000000000000000007.log":                file(20),
		"orders-2.0123abcd-stray/00000000000000000000.log": file(3),
		"__cluster_metadata-0/00000000000000000000.log":    file(40),
		"empty-0/00000000000000000000.log":                 file(0),
		"logs/server.log":                                  file(7000),
	}
	entries, err := fs.ReadDir(files, ".")
	if err != nil {
		t.Fatal(err)
	}

	want := map[string]int64{"orders": 123, "__cluster_metadata": 40}
	if got := measureTopics(files, entries); !maps.Equal(got, want) {
		t.Errorf("measureTopics() = %v, want %v", got, want)
	}
}
