package verify

import (
	"errors"
	"io/fs"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// SingleFile verifies the named file in fsys, and reports it under displayPath. It ignores
// the other files of the directory, except that an index is compared with its segment. A
// file with an unrecognized name is assumed to contain record batches.
func SingleFile(fsys fs.FS, name, displayPath string) (*Report, error) {
	parsed := metalog.ParseName(name)
	if parsed.Kind.HasRecords() || parsed.Kind == metalog.Other {
		return singleRecordFile(fsys, name, displayPath)
	}

	// Indexes and state files are read through the log that contains them.
	displayPrefix := strings.TrimSuffix(displayPath, parsed.Base)
	displayDir := strings.TrimSuffix(displayPrefix, "/")
	log, err := metalog.OpenLog(fsys, path.Dir(name), displayDir)
	if err != nil {
		return nil, err
	}

	v := newVerifier(log)
	if isStateFile(parsed.Kind) {
		v.checkStateFile(parsed.Base, parsed.Kind)
	} else if err := v.checkSingleIndex(parsed); err != nil {
		return nil, err
	}
	return NewReport(v.files...), nil
}

// singleRecordFile implements [SingleFile] for a file that contains record batches.
func singleRecordFile(fsys fs.FS, name, displayPath string) (*Report, error) {
	f, err := metalog.OpenFile(fsys, name, displayPath)
	if err != nil {
		return nil, err
	}

	// Without indexes to compare, the verifier needs no log.
	result, err := newVerifier(nil).checkRecords(f, nil)
	if err != nil {
		return nil, err
	}
	return NewReport(result), nil
}

// checkSingleIndex verifies an index against its segment, and leaves the segment out of
// the report.
func (v *verifier) checkSingleIndex(name metalog.Name) error {
	indexes := v.openIndexes(name.Base)
	if len(indexes) == 0 {
		return &fs.PathError{Op: "open", Path: v.log.Path(name.Base), Err: fs.ErrNotExist}
	}

	segmentName := strings.TrimSuffix(name.Base, path.Ext(name.Base)) + ".log"
	f, err := v.log.Open(metalog.ParseName(segmentName))
	if errors.Is(err, fs.ErrNotExist) {
		v.addIndexesWithoutSegment(indexes)
		indexFile := v.files[0]
		indexFile.addNote("the log segment for this index is missing, so only the index itself was checked")
		return nil
	}
	if err != nil {
		return err
	}

	segment, err := v.checkRecords(f, indexes)
	if err != nil {
		return err
	}
	v.addIndexes(indexes, segment.Summary.Size, segment.Summary.NextOffset)
	return nil
}
