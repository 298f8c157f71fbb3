package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestOverwriteReplacesOnlyAPageOfAnySize(t *testing.T) {
	tests := []struct {
		name             string
		initial, changed string // the content before and after Check
		want             string
	}{
		{name: "large page", initial: htmlPrefix + strings.Repeat(" ", fsx.MaxRead), want: "new"},
		{name: "no longer a page", initial: htmlPrefix, changed: "node.id=1", want: "node.id=1"},
	}
	for _, test := range tests {
		file := HTMLFile{path: filepath.Join(t.TempDir(), "page.html"), overwrite: true}
		put := func(content string) {
			if err := os.WriteFile(file.path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		put(test.initial)
		if err := file.Check(); err != nil {
			t.Fatalf("%s: Check() = %v, want nil", test.name, err)
		}
		if test.changed != "" {
			put(test.changed)
		}
		err := file.Write(nil, 0o600, func(out io.Writer) error {
			_, err := io.WriteString(out, "new")
			return err
		})

		if got, _ := os.ReadFile(file.path); string(got) != test.want || (err == nil) != (test.want == "new") {
			t.Errorf("%s: got %.20q and the error %v, want %q", test.name, got, err, test.want)
		}
	}
}
