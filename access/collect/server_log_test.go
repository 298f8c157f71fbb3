package collect

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// TestNodeIDOfFloodedLog checks that the node ID is taken from the start of a log if a
// repeated error fills its end.
func TestNodeIDOfFloodedLog(t *testing.T) {
	const repeated = "[2026-06-01 12:00:01,000] ERROR Error while accepting connection\n"
	const logTailBytes = 8 << 20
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

// TestPassedLogOfReadyNode checks that a log is not examined a second time if the user passes it
// under another name, and that the authorizer log next to it is found.
func TestPassedLogOfReadyNode(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"server.log", "kafka-authorizer.log"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("12:00:00 INFO text\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	open := func(path string) *source.ServerLog {
		file := &source.ConfigFile{Disk: fsx.OS{}, Process: &source.Process{LogFile: path}}
		return file.FindServerLog()
	}
	node := &online.Node{Config: facts.ParseConfig([]byte("node.id=1"), config.Options{}), Ready: true}
	node.Log = open(dir + "/server.log")
	other := &online.Node{Config: facts.ParseConfig([]byte("node.id=2"), config.Options{})}

	passed := []*source.ServerLog{open(dir + "/./server.log")}
	if remaining := attributeLogs(passed, []*online.Node{node, other}); remaining != nil {
		t.Errorf("attributeLogs() left %v unattributed, want none", remaining)
	}
	if got := node.Log.Companions(); len(got) != 1 || filepath.Base(got[0].Path) != "kafka-authorizer.log" {
		t.Errorf("Companions() = %v, want only kafka-authorizer.log", got)
	}
}

func TestAttributeLogs(t *testing.T) {
	tests := []struct {
		name, log    string
		ready        bool
		isOnlyNode   bool
		isAttributed bool
	}{
		{name: "own ID", log: "[BrokerServer id=3] sent to Node(id=1]", isAttributed: true},
		{name: "socket server", log: "[SocketServer listenerType=BROKER, nodeId=3] failed", isAttributed: true},
		{name: "ready node", log: "[BrokerServer id=3] started", ready: true},
		{name: "other node", log: "[BrokerServer id=4] started"},
		{name: "several nodes", log: "[BrokerServer id=3] started\n[BrokerServer id=4] started"},
		{name: "no ID", log: "ERROR failed"},
		{name: "only node", log: "[BrokerServer id=4] started", isOnlyNode: true, isAttributed: true},
		{name: "only ready node", log: "ERROR failed", isOnlyNode: true, ready: true, isAttributed: true},
		{name: "only ready node and other ID", log: "[BrokerServer id=4] started", isOnlyNode: true, ready: true},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			verdict := &config.Verdict{Node: &config.Node{NodeID: 3}}
			node := &online.Node{Config: &facts.Config{Verdict: verdict}, Ready: test.ready}
			log := source.NewServerLog("server.log", test.log)

			nodes := []*online.Node{node}
			if !test.isOnlyNode {
				nodes = append(nodes, &online.Node{Config: facts.ParseConfig([]byte("node.id=9"), config.Options{})})
			}

			remaining := attributeLogs([]*source.ServerLog{log}, nodes)
			if got := node.Log == log; got != test.isAttributed {
				t.Errorf("log %q is attributed to node 3: %t, want %t", test.log, got, test.isAttributed)
			}
			wantRemaining := 1
			if test.isAttributed {
				wantRemaining = 0
			}
			if len(remaining) != wantRemaining {
				t.Errorf("attributeLogs() left %d logs, want %d", len(remaining), wantRemaining)
			}
		})
	}
}
