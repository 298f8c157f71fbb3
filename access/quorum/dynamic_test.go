package quorum_test

import (
	"net"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// The highest metadata.version that each Kafka version supports.
const (
	maxLevelOfKafka40 = 25
	maxLevelOfKafka41 = 27
)

// staticQuorum starts a static quorum whose only voter supports metadata.version maxLevel.
func staticQuorum(t *testing.T, maxLevel int16) (*simulate.Controllers, *kafka.Cluster) {
	t.Helper()

	// The leader must know the voter's address before it starts, so a second server
	// answers at that address.
	endpoint := &simulate.Controllers{MaxMetadataVersion: maxLevel}
	address, err := net.ResolveTCPAddr("tcp", endpoint.Serve(t))
	if err != nil {
		t.Fatal(err)
	}
	voter := simulate.Replica{ID: 1, Host: address.IP.String(), Port: uint16(address.Port)}
	leader := &simulate.Controllers{Leader: 1, Voters: []simulate.Replica{voter}}
	return leader, connect(t, leader.Serve(t))
}

func TestMakeDynamicConvertsAStaticQuorumOnce(t *testing.T) {
	leader, cluster := staticQuorum(t, maxLevelOfKafka41)

	preview, err := quorum.PreviewMakeDynamic(t.Context(), cluster)
	if err != nil || !preview.Changed || len(preview.Next) != 1 {
		t.Fatalf("PreviewMakeDynamic = %+v, %v; want a change and one restart", preview, err)
	}

	// There is still something to change only if the preview has left the quorum static.
	change, err := quorum.MakeDynamic(t.Context(), cluster)
	if err != nil {
		t.Fatalf("MakeDynamic: %v", err)
	}
	if !change.Changed {
		t.Error("MakeDynamic: Changed = false, want true")
	}
	if len(change.Next) != 1 {
		t.Errorf("MakeDynamic: Next = %v, want one restart", change.Next)
	}
	if leader.Voters[0].DirectoryID == [16]byte{} {
		t.Error("the voter has no directory ID, so the quorum is still static")
	}

	change, err = quorum.MakeDynamic(t.Context(), cluster)
	if err != nil {
		t.Fatalf("second MakeDynamic: %v", err)
	}
	if change.Changed {
		t.Error("second MakeDynamic: Changed = true, want false")
	}
}

func TestMakeDynamicRejectsKafka40(t *testing.T) {
	leader, cluster := staticQuorum(t, maxLevelOfKafka40)

	const want = "4.0 or older"
	change, err := quorum.MakeDynamic(t.Context(), cluster)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("MakeDynamic error = %v, want it to contain %q", err, want)
	}
	if change.Changed {
		t.Error("MakeDynamic: Changed = true, want false")
	}
	if leader.Voters[0].DirectoryID != [16]byte{} {
		t.Error("the voter has a directory ID, so the quorum was converted")
	}
}
