package source

import (
	"errors"
	"io/fs"
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file opens the segments and snapshots of [Targets].

// fileSeq is a sequence of files that are opened on demand.
type fileSeq = iter.Seq2[*metalog.File, error]

// OpenFile opens a target that is a single file. The caller must close the file.
func (t Target) OpenFile() (*metalog.File, error) {
	return metalog.OpenFile(t.Src.FS, t.File, t.Src.Path(t.File))
}

// CloseWithScope arranges for f to be closed together with the targets, at the end of the
// [Opener.Scope].
func (t *Targets) CloseWithScope(f *metalog.File) {
	t.opener.CloseWithScope(f)
}

// Files opens each target that is a single file, and the files that names selects from each log,
// when the iteration reaches them. It skips local files that were deleted after they were listed, as
// a running node may do at any time. The files stay open until the end of the [Opener.Scope].
//
// If part is not nil, only that part of a running cluster's log is fetched, and
// part.Backward reverses the order of all files. The fetched pieces are in memory and need
// not be closed.
func (t *Targets) Files(names func(*metalog.Log) []metalog.Name, part *kafka.Part) iter.Seq2[*metalog.File, error] {
	var sequences []fileSeq
	for _, target := range t.List {
		sequences = append(sequences, t.filesOf(target, names, part)...)
	}
	if part != nil && part.Backward {
		slices.Reverse(sequences)
	}

	return func(yield func(*metalog.File, error) bool) {
		for _, files := range sequences {
			for f, err := range files {
				if !yield(f, err) {
					return
				}
			}
		}
	}
}

// filesOf returns the sequences that one target contributes to [Targets.Files].
func (t *Targets) filesOf(target Target, names func(*metalog.Log) []metalog.Name, part *kafka.Part) []fileSeq {
	var files []fileSeq
	if target.File != "" {
		files = append(files, t.openLazily(target.OpenFile))
	}

	// If only a part of a running cluster's log is needed, that part is fetched in pieces,
	// which take the place of the segments.
	view, isCluster := target.Src.FS.(*kafka.View)
	fetchesPieces := isCluster && part != nil
	for _, log := range target.Logs {
		for _, name := range names(log) {
			if fetchesPieces && name.Kind == metalog.Segment {
				continue
			}
			files = append(files, t.openLazily(func() (*metalog.File, error) { return log.Open(name) }))
		}
	}
	if fetchesPieces {
		files = append(files, view.Pieces(*part))
	}
	return files
}

// openLazily returns a sequence that calls open and yields the result. The sequence is
// empty if a running node has deleted the file from its disk since the file was listed.
func (t *Targets) openLazily(open func() (*metalog.File, error)) fileSeq {
	return func(yield func(*metalog.File, error) bool) {
		f, err := open()
		if isDeletedFromDisk(err) {
			return
		}
		if err != nil {
			yield(nil, fault.AsUsage(err, ""))
			return
		}
		t.CloseWithScope(f)
		yield(f, nil)
	}
}

// isDeletedFromDisk reports whether err means that a local file no longer exists. The error
// for a file that is missing from a running cluster is a [fault.Error], and does not count.
func isDeletedFromDisk(err error) bool {
	_, hasKind := errors.AsType[*fault.Error](err)
	return errors.Is(err, fs.ErrNotExist) && !hasKind
}
