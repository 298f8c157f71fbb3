package inputfs

import (
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// copyToSpool copies a stream into a spool that is released when the source is closed.
func (s *Source) copyToSpool(r io.Reader) (Content, error) {
	s.unpacking.Lock()
	defer s.unpacking.Unlock()

	spool := NewSpool(s.opts.TempDir)
	s.closers = append(s.closers, spool)

	// The extra byte reveals a stream that exceeds the budget.
	n, err := io.Copy(spool, io.LimitReader(r, s.unpackBudget+1))
	if err != nil {
		return Content{}, s.unpackError(err)
	}
	if err := s.charge(n); err != nil {
		return Content{}, err
	}
	return Content{R: spool, Size: n}, nil
}

// charge accounts for bytes that the source provides in addition to its own.
func (s *Source) charge(size int64) error {
	s.unpackBudget -= size
	if s.unpackBudget < 0 {
		return fmt.Errorf("%s: the uncompressed size exceeds the limit of %d bytes", s.DisplayPath, s.opts.MaxUnpacked)
	}
	return nil
}

// unpackError turns an error from unpacking into a message with a hint for the user.
func (s *Source) unpackError(err error) error {
	if spoolErr, ok := errors.AsType[*SpoolError](err); ok {
		return fault.New(fault.Failure, spoolErr.Hint(), "cannot unpack %s: %w", s.DisplayPath, err)
	}
	if errors.Is(err, xz.ErrMemlimit) {
		return fault.New(fault.Usage, unpackFirst,
			"%s: the archive needs a dictionary of more than %d MiB", s.DisplayPath, maxWindow>>20)
	}
	if errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		return fault.New(fault.Usage, unpackFirst,
			"%s: the archive needs a window of more than %d MiB", s.DisplayPath, maxWindow>>20)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, xz.ErrBuf) {
		return fault.New(fault.Usage,
			"copy the archive from its source again; the previous copy may have been interrupted",
			"%s: the archive is truncated and cannot be unpacked", s.DisplayPath)
	}
	return fault.New(fault.Usage, "copy the archive from its source again",
		"%s: the archive is corrupt and cannot be unpacked: %w", s.DisplayPath, err)
}
