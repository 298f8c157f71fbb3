package inputfs

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// This file detects the format of content, and opens it accordingly.

// format is the encoding of a file. Its value is the name for messages.
type format string

const (
	formatPlain format = ""
	formatZip   format = "zip"
	formatTar   format = "tar"
	formatGzip  format = "gzip"
	formatZstd  format = "zstd"
	formatXz    format = "xz"
	formatBzip2 format = "bzip2"
)

// isCompressed reports whether f is a compressed stream that can be read.
func (f format) isCompressed() bool { return extensions[f] != "" }

// extensions has the file name extension of each compressed format that can be read.
var extensions = map[format]string{formatGzip: ".gz", formatZstd: ".zst", formatXz: ".xz", formatBzip2: ".bz2"}

// magics are the bytes with which each format begins. A Kafka segment begins with an offset, whose
// first byte is zero. The formats that cannot be read are listed too, so that a healthy archive is
// never called a corrupt log.
var magics = []struct {
	prefix string
	format format
}{
	{"\x1f\x8b\x08", formatGzip},
	{"\x28\xb5\x2f\xfd", formatZstd},
	{"\x50\x2a\x4d\x18", formatZstd}, // the skippable frame with which pzstd begins
	{"\xfd7zXZ\x00", formatXz},
	{"BZh", formatBzip2},
	{"PK\x03\x04", formatZip},
	{"\x04\x22\x4d\x18", "lz4"},
	{"\x1f\x9d\x90", "compress"},
	{"\x5d\x00\x00", "lzma"}, // the format has no magic bytes, but all presets begin like this
	{"LZIP\x01", "lzip"},
	{"\x89LZO\x00", "lzop"},
	{"7z\xbc\xaf\x27\x1c", "7z"},
	{"Rar!\x1a\x07", "RAR"},
}

// A tar archive begins with a header, which has a magic string unless it is of the oldest format or
// the label of a volume.
const (
	tarHeaderSize  = 512
	tarMagic       = "ustar"
	tarMagicOffset = 257
)

// IsPacked reports whether a file that begins with head is an archive or is compressed.
func IsPacked(head []byte) bool {
	detected, _ := detectFormat(Bytes(head, time.Time{})) // reading from memory cannot fail
	return detected != formatPlain
}

// detectFormat identifies content by its first bytes.
func detectFormat(content Content) (format, error) {
	head := make([]byte, tarHeaderSize)
	n, err := content.Reader().ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return formatPlain, err
	}

	// The checksum of a header is stronger evidence than the magic bytes, which a file name can spell.
	if _, err := tar.NewReader(bytes.NewReader(head[:n])).Next(); err == nil {
		return formatTar, nil
	}
	for _, magic := range magics {
		if bytes.HasPrefix(head[:n], []byte(magic.prefix)) {
			return magic.format, nil
		}
	}
	if bytes.HasPrefix(head[tarMagicOffset:], []byte(tarMagic)) {
		return formatTar, nil
	}
	return formatPlain, nil
}

// openContent opens an archive or a single file with the given name. Either may be
// compressed once.
func (s *Source) openContent(content Content, name string) error {
	detected, err := detectFormat(content)
	if err != nil {
		return err
	}
	return s.openDetected(detected, content, name)
}

// openDetected is like openContent for content whose format is already known.
func (s *Source) openDetected(detected format, content Content, name string) error {
	if !detected.isCompressed() {
		return s.openUncompressed(detected, content, name)
	}

	inner, err := s.decompress(detected, content)
	if err != nil {
		return err
	}

	innerFormat, err := detectFormat(inner)
	if err != nil {
		return err
	}
	if innerFormat.isCompressed() {
		return fmt.Errorf("%s is compressed twice; decompress it once and try again", s.DisplayPath)
	}
	return s.openUncompressed(innerFormat, inner, strings.TrimSuffix(name, extensions[detected]))
}

// unpackFirst is the hint for a healthy archive that cannot be read.
const unpackFirst = "unpack the archive, and pass the directory"

// openUncompressed opens a zip archive, a tar archive or a plain file.
func (s *Source) openUncompressed(f format, content Content, name string) error {
	switch f {
	case formatZip:
		return s.openZip(content)
	case formatTar:
		return s.openTar(content)
	case formatPlain:
		return s.openPlain(content, name)
	}
	return fault.New(fault.Usage, unpackFirst, "%s: kraftctl cannot read the %s format", s.DisplayPath, f)
}

// openPlain makes the source a single file with the given name.
func (s *Source) openPlain(content Content, name string) error {
	files := newTree()
	s.FS = files
	s.Name = name
	return files.add(name, content)
}
