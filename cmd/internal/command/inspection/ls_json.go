package inspection

import (
	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// listJSON is the JSON report of inspect ls. Its format is stable.
type listJSON struct {
	Version int        `json:"version"`
	Files   []fileJSON `json:"files"`
}

// fileJSON describes one segment or snapshot in a [listJSON].
type fileJSON struct {
	File        string           `json:"file"`
	Kind        string           `json:"kind"`
	State       string           `json:"state"`
	Size        int64            `json:"size"` // in bytes
	Batches     int64            `json:"batchCount"`
	Records     int64            `json:"recordCount"`
	FirstOffset *int64           `json:"firstOffset,omitempty"`
	LastOffset  *int64           `json:"lastOffset,omitempty"` // inclusive
	FirstTime   image.Timestamp  `json:"firstTime,omitzero"`
	LastTime    image.Timestamp  `json:"lastTime,omitzero"`
	EndOffset   *int64           `json:"snapshotEndOffset,omitempty"`
	EndEpoch    *int64           `json:"snapshotEpoch,omitempty"`
	Epochs      []listing.Epoch  `json:"epochs"`
	Types       map[string]int64 `json:"types"` // the number of records of each type
}

// newListJSON returns the JSON report for files.
func newListJSON(files []*listing.Summary) listJSON {
	report := listJSON{Version: 1, Files: []fileJSON{}}
	for _, f := range files {
		file := fileJSON{
			File:        f.Path,
			Kind:        f.Name.Kind.String(),
			State:       string(f.State),
			Size:        f.Size,
			Batches:     f.Batches,
			Records:     f.Records,
			FirstOffset: nonNegative(f.FirstOffset),
			LastOffset:  nonNegative(f.NextOffset - 1),
			FirstTime:   image.Timestamp(f.FirstTime),
			LastTime:    image.Timestamp(f.LastTime),
			Epochs:      append([]listing.Epoch{}, f.Epochs...), // never null
			Types:       f.Types,
		}
		if f.Name.Kind == metalog.Snapshot {
			file.EndOffset = nonNegative(f.Name.Offset)
			file.EndEpoch = nonNegative(int64(f.Name.Epoch))
		}
		report.Files = append(report.Files, file)
	}
	return report
}

// nonNegative returns a pointer to n, or nil if n is negative, which means unknown.
func nonNegative(n int64) *int64 {
	if n < 0 {
		return nil
	}
	return &n
}
