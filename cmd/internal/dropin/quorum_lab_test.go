package dropin_test

// This file simulates the clusters on which the runs of kafka-metadata-quorum were
// recorded. testdata/quorum/ORIGIN.md describes the original setup.

import (
	"bytes"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// The layout of the recorded clusters.
const (
	labClusterID    = "AAAAAAAAQACAAAAAAAAAAQ"
	basePort        = 10000 // a controller listens on this port plus its node ID
	firstBrokerID   = 11    // nodes with lower IDs are controllers
	lastNodeID      = 12
	unformattedNode = 7 // the node that has no meta.properties
)

// The values for the parameter isBroker of [simulate.Controllers.ServeAs].
const (
	asBroker     = true
	asController = false
)

// labOptions selects the variant of the environment that a run was recorded in.
type labOptions struct {
	version            string // the Kafka version, such as "4.3.1"
	staticQuorumIsDown bool   // the static cluster does not respond
}

// lab recreates the environment of the recorded runs: a cluster with a dynamic quorum, a cluster
// with a static quorum, and the files of their nodes.
type lab struct {
	dir    string
	values map[string]string // the value of each placeholder in the recorded runs
}

// newLab starts both clusters and writes the files of all nodes. Nodes 1 to 3 and broker 11
// form the dynamic cluster. Nodes 5 and 6 and broker 12 form the static cluster.
func newLab(t *testing.T, opts labOptions) *lab {
	t.Helper()
	dynamic := &simulate.Controllers{
		ClusterID: labClusterID,
		Leader:    1,
		Voters:    []simulate.Replica{labReplica(1)},
		Observers: []simulate.Replica{labReplica(2), labReplica(3), labReplica(11)},
	}
	static := newStaticQuorum(opts)

	// A controller that is not the leader only knows the leader's address.
	leaderAddress := dynamic.ServeAs(t, asController)
	leader := netip.MustParseAddrPort(leaderAddress)
	follower := &simulate.Controllers{
		Voters: []simulate.Replica{{ID: 1, Host: leader.Addr().String(), Port: leader.Port()}},
	}

	l := &lab{dir: t.TempDir()}
	l.values = map[string]string{
		"{LAB}":  l.dir,
		"{DEAD}": "127.0.0.1:1", // no server listens here

		// The addresses of the broker, the leader and a follower of the dynamic cluster.
		"{B}":  dynamic.ServeAs(t, asBroker),
		"{C1}": leaderAddress,
		"{C2}": follower.Serve(t),

		// The addresses of the broker and a controller of the static cluster, and the ports
		// of its two voters.
		"{SB}":  static.ServeAs(t, asBroker),
		"{SC1}": static.ServeAs(t, asController),
		"{PS1}": fmt.Sprint(static.Voters[0].Port),
		"{PS2}": fmt.Sprint(static.Voters[1].Port),
	}

	// Each node has a placeholder for its directory ID and one for its port.
	for id := int32(1); id <= lastNodeID; id++ {
		l.values[fmt.Sprintf("{DIR%d}", id)] = labDirectoryID(id).String()
		l.values[fmt.Sprintf("{P%d}", id)] = fmt.Sprint(basePort + id)
		l.writeNode(t, id)
	}
	l.writeSpecialConfigs(t)
	return l
}

// newStaticQuorum returns the cluster of voters 5 and 6 and broker 12.
func newStaticQuorum(opts labOptions) *simulate.Controllers {
	// The voters of a static quorum have no directory IDs.
	voters := []simulate.Replica{labReplica(5), labReplica(6)}
	for i := range voters {
		voters[i].DirectoryID = [16]byte{}
	}

	static := &simulate.Controllers{
		ClusterID: labClusterID,
		Leader:    5,
		Voters:    voters,
		Observers: []simulate.Replica{labReplica(12)},
		Silent:    opts.staticQuorumIsDown,
	}
	if opts.version == "4.3.1" {
		static.Leader = 6 // the other voter won the election in that recording
	}
	return static
}

// labReplica returns the directory ID and the address of a node.
func labReplica(id int32) simulate.Replica {
	return simulate.Replica{ID: id, DirectoryID: labDirectoryID(id), Host: "127.0.0.1", Port: uint16(basePort + id)}
}

// labDirectoryID returns an ID in which every byte is nodeID.
func labDirectoryID(nodeID int32) clusterid.ID {
	return clusterid.ID(bytes.Repeat([]byte{byte(nodeID)}, len(clusterid.ID{})))
}

// config returns the server.properties of a node.
func (l *lab) config(id int32) string {
	role := "controller"
	listener := fmt.Sprintf("CONTROLLER://127.0.0.1:%d", basePort+id)
	if id >= firstBrokerID {
		role = "broker"
		listener = "PLAINTEXT://127.0.0.1:9092"
	}
	return fmt.Sprintf(`process.roles=%s
node.id=%d
listeners=%s
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:10001
log.dirs=%s
`, role, id, listener, l.logDir(id))
}

func (l *lab) logDir(id int32) string { return filepath.Join(l.dir, fmt.Sprint("n", id)) }

// writeNode writes the configuration of a node, and formats its log directory.
func (l *lab) writeNode(t *testing.T, id int32) {
	t.Helper()
	writeFile(t, l.logDir(id)+".properties", l.config(id))
	if id != unformattedNode {
		meta := fmt.Sprintf("version=1\ncluster.id=%s\nnode.id=%d\ndirectory.id=%s\n",
			labClusterID, id, labDirectoryID(id))
		writeFile(t, filepath.Join(l.logDir(id), "meta.properties"), meta)
	}
}

// writeSpecialConfigs writes faulty variants of the configuration of node 2, and a client
// configuration with short timeouts.
func (l *lab) writeSpecialConfigs(t *testing.T) {
	t.Helper()
	valid := l.config(2)
	configs := map[string]string{
		"nonames.properties":     strings.Replace(valid, "controller.listener.names", "#", 1),
		"noid.properties":        strings.Replace(valid, "node.id", "#", 1),
		"nohost.properties":      strings.Replace(valid, "127.0.0.1:10002", ":10002", 1),
		"unformatted.properties": strings.Replace(valid, "/n2", "/nowhere", 1),
		"short.properties":       "default.api.timeout.ms=4000\nrequest.timeout.ms=1500\n",
	}
	for name, content := range configs {
		writeFile(t, filepath.Join(l.dir, name), content)
	}
}

// expand replaces the placeholders in text with their values.
func (l *lab) expand(text string) string {
	for placeholder, value := range l.values {
		text = strings.ReplaceAll(text, placeholder, value)
	}
	return text
}
