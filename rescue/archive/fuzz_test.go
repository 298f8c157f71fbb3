package archive_test

import (
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// FuzzVerify reads arbitrary bytes as an archive. If Read accepts them, every file in the
// manifest must be readable and have the listed size. The input is optionally compressed
// first, so that the fuzzer reaches the tar parser.
func FuzzVerify(f *testing.F) {
	var buf bytes.Buffer
	files := archive.Files{{Name: "a/b", Mode: 0o600, Content: source.Bytes([]byte("abc"), time.Unix(1, 0))}}
	if _, err := archive.Write(&buf, archive.Backup, "kraftctl test", created, files,
		json.RawMessage(`{}`)); err != nil {
		f.Fatal(err)
	}

	decoder, err := zstd.NewReader(bytes.NewReader(buf.Bytes()))
	if err != nil {
		f.Fatal(err)
	}
	tarData, err := io.ReadAll(decoder)
	if err != nil {
		f.Fatal(err)
	}

	f.Add(buf.Bytes(), false)
	f.Add(tarData, true)
	f.Add([]byte{0x28, 0xb5, 0x2f, 0xfd, 4, 0}, false) // a truncated zstd frame

	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, data []byte, shouldCompress bool) {
		if shouldCompress {
			data = encoder.EncodeAll(data, nil)
		}

		a, err := archive.Read(bytes.NewReader(data), "x", source.Options{TempDir: t.TempDir(), MaxUnpacked: 1 << 22})
		if err != nil {
			return
		}
		defer a.Close()
		for _, e := range a.Manifest.Files {
			got, err := fs.ReadFile(a.FS, e.Name)
			if err != nil || int64(len(got)) != e.Size {
				t.Errorf("reading %s returned %d bytes, %v; want %d bytes", e.Name, len(got), err, e.Size)
			}
		}
	})
}
