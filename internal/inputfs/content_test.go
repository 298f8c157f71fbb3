package inputfs_test

import (
	"errors"
	"testing"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

func TestFailureToGrowReturnsOnlyTheError(t *testing.T) {
	var growErr error
	files := inputfs.Files(map[string]inputfs.Content{"log": {Grow: func() (int64, error) { return 0, growErr }}})
	opened, err := files.Open("log")
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()

	growErr = errors.New("connection lost")
	if file, err := files.Open("log"); file != nil || !errors.Is(err, growErr) {
		t.Errorf("Open(log) = %v, %v; want nil, %v", file, err, growErr)
	}
	if info, err := opened.Stat(); info != nil || !errors.Is(err, growErr) {
		t.Errorf("Stat() = %v, %v; want nil, %v", info, err, growErr)
	}
}
