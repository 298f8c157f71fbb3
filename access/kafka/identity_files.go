package kafka

import (
	"context"
	"path"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

const (
	// noVote is the voted ID in the quorum-state file of a node that has not voted.
	noVote = -1

	// dynamicQuorumDataVersion is the version of the quorum-state file in a dynamic quorum.
	dynamicQuorumDataVersion = 1
)

// identityFiles synthesizes the leader's meta.properties and quorum-state files for a [View].
// It returns them by path, with now as their modification time.
//
// Details that are not available are omitted: controllers report the cluster ID only since
// Kafka 3.7, and a client that may read the log may lack the permissions for other requests.
func (l *leader) identityFiles(now time.Time) map[string]inputfs.Content {
	clusterID := l.queryClusterID()
	voters, directoryID := l.queryVoters()

	props := metaprops.Properties{Version: 1, NodeID: l.id, ClusterID: clusterID, DirectoryID: directoryID}
	state := metalog.Quorum{LeaderID: l.id, LeaderEpoch: l.epoch, VotedID: noVote, Voters: voters}

	// Only the voters of a dynamic quorum have directory IDs.
	if directoryID != nil {
		state.DataVersion = dynamicQuorumDataVersion
	}

	quorumStatePath := path.Join(metalog.PartitionDir, "quorum-state")
	return map[string]inputfs.Content{
		metaprops.Name:  inputfs.Bytes(props.Marshal(release.Newest(), now), now),
		quorumStatePath: inputfs.Bytes(state.Marshal(), now),
	}
}

// queryClusterID returns the ID of the leader's cluster, or "" if the request fails.
func (l *leader) queryClusterID() string {
	resp, err := l.cluster.DescribeCluster(context.Background(), l.server)
	if err != nil {
		return ""
	}
	return resp.ClusterID
}

// queryVoters returns the node IDs of the voters, and the leader's directory ID if it has one.
// Both are nil if the request fails.
func (l *leader) queryVoters() (voters []int32, leaderDirectoryID *clusterid.ID) {
	resp, err := l.cluster.DescribeQuorum(context.Background(), l.server)
	if err != nil {
		return nil, nil
	}

	partition := resp.Topics[0].Partitions[0] // DescribeQuorum ensures that there is exactly one
	for _, voter := range partition.CurrentVoters {
		voters = append(voters, voter.ReplicaID)
		directoryID := clusterid.ID(voter.ReplicaDirectoryID)
		if voter.ReplicaID == l.id && directoryID != clusterid.Zero {
			leaderDirectoryID = &directoryID
		}
	}
	return voters, leaderDirectoryID
}
