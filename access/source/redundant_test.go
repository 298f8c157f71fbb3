package source

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// A name can also be the path of a huge directory, as in "inspect state DIR /".
func TestNamesAreNotSearchedForLogs(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFiles(t, map[string]string{"node/meta.properties": "", "orders/unrelated/file": ""})
	t.Cleanup(fsx.InjectFaults(func(op, name string) error {
		if strings.Contains(name, "unrelated") {
			t.Errorf("unexpected %s of %s", op, name)
		}
		return nil
	}))

	opener, end := NewOpener(Env{LookupEnv: func(string) (string, bool) { return "", false }, Now: time.Now})
	defer end()

	args := []string{"node", "orders"}
	if got := opener.withoutDataDirs(args); !slices.Equal(got, args) {
		t.Errorf("withoutDataDirs(%q) = %q, want no change", args, got)
	}
}
