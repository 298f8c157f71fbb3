package online

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A failed read must not make the log of a ready node look intact.
func TestNeedsLogOfUnreadableLog(t *testing.T) {
	settings := &config.Node{Disk: fsx.OS{}, MetadataLogDir: t.TempDir()}
	node := &Node{Ready: true, Config: &facts.Config{Verdict: &config.Verdict{Node: settings}}}
	leader := &Route{QuorumQuery: &facts.QuorumQuery{Status: facts.Observe(&quorum.Status{})}}
	cluster := &Cluster{Nodes: []*Node{node}, Routes: []*Route{leader}}
	if cluster.NeedsLogOf(node) {
		t.Error("NeedsLogOf() = true for a ready node without a snapshot, want false")
	}

	// Unlike missing permissions, a file in place of the directory also stops root.
	if err := os.WriteFile(filepath.Join(settings.MetadataLogDir, metalog.PartitionDir), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if !cluster.NeedsLogOf(node) {
		t.Error("NeedsLogOf() = false for a log that cannot be read, want true")
	}
}
