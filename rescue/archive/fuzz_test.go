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

// FuzzVerify verifies arbitrary bytes, and tars that are packed as they should be.
func FuzzVerify(f *testing.F) {
	var b bytes.Buffer
	files := archive.Files{{Name: "a/b", Mode: 0o600, Content: source.Bytes([]byte("abc"), time.Unix(1, 0))}}
	if _, err := archive.Write(&b, archive.Backup, "kraftctl test", created, files, json.RawMessage(`{}`)); err != nil {
		f.Fatal(err)
	}
	z, err := zstd.NewReader(bytes.NewReader(b.Bytes()))
	if err != nil {
		f.Fatal(err)
	}
	plain, err := io.ReadAll(z)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(b.Bytes(), false)
	f.Add(plain, true)
	f.Add([]byte{0x28, 0xb5, 0x2f, 0xfd, 4, 0}, false)
	pack, err := zstd.NewWriter(nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, data []byte, packed bool) {
		if packed {
			data = pack.EncodeAll(data, nil)
		}
		a, err := archive.Read(bytes.NewReader(data), "x", source.Options{TempDir: t.TempDir(), MaxUnpacked: 1 << 22})
		if err != nil {
			return
		}
		defer a.Close()
		for _, e := range a.Manifest.Files {
			got, err := fs.ReadFile(a.FS, e.Name)
			if err != nil || int64(len(got)) != e.Size {
				t.Errorf("%s: %d bytes, %v", e.Name, len(got), err)
			}
		}
	})
}
