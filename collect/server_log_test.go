package collect

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/source"
)

// TestNodeIDOfFloodedLog checks that the node ID is taken from the start of a log if a
// repeated error fills its end.
func TestNodeIDOfFloodedLog(t *testing.T) {
	const repeated = "[2026-06-01 12:00:01,000] ERROR Error while accepting connection\n"
	const logTailBytes = 1 << 20
	flood := strings.Repeat(repeated, logTailBytes/len(repeated)+1)
	started := func(id string) string {
		return "[2026-06-01 12:00:00,000] INFO [BrokerServer id=" + id + "] Starting\n"
	}

	tests := []struct{ name, log, want string }{
		{name: "one node", log: started("3") + flood, want: "3"},
		{name: "two nodes", log: started("2") + started("3") + flood, want: ""},
		{name: "a changed node ID", log: started("2") + flood + started("3"), want: "3"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "server.log")
			if err := os.WriteFile(path, []byte(test.log), 0o600); err != nil {
				t.Fatal(err)
			}
			file := &source.ConfigFile{Process: &source.Process{LogFile: path}}
			if got, _ := authorOf(file.FindServerLog()); got != test.want {
				t.Errorf("authorOf(log) = %q, want %q", got, test.want)
			}
		})
	}
}
