package quorum_test

import (
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// A leader whose host name cannot be resolved must not be reported as a missing leader.
func TestDescribeWithUnresolvableLeader(t *testing.T) {
	leader := replica(1, 'a', 0)
	leader.Host = "controller-1-.invalid" // the trailing hyphen avoids a DNS query
	leader.Port = 9093
	follower := &simulate.Controllers{Voters: []simulate.Replica{leader}}
	cluster := connect(t, follower.Serve(t))

	const want = "node 1 as the quorum leader, but controller-1-.invalid:9093 cannot be resolved"
	_, err := quorum.Describe(t.Context(), cluster, cluster.Servers()...)
	explained, ok := errors.AsType[*fault.Error](err)
	if !ok {
		t.Fatalf("Describe error = %v, want a *fault.Error", err)
	}
	if explained.Code != fault.Failure {
		t.Errorf("Describe error code = %v, want %v", explained.Code, fault.Failure)
	}
	if !strings.Contains(err.Error(), want) {
		t.Errorf("Describe error = %q, want it to contain %q", err, want)
	}
}

// A firewall may be in front of the leader, unless the user has passed its address too.
func TestDescribeWithUnreachableLeader(t *testing.T) {
	leader := replica(1, 'a', 0)
	leader.Host = "127.0.0.1"
	leader.Port = 1
	follower := (&simulate.Controllers{Voters: []simulate.Replica{leader}}).Serve(t)
	cluster := connect(t, follower)

	if _, err := quorum.Describe(t.Context(), cluster, follower); !quorum.IsLeaderOutOfReach(err) {
		t.Errorf("Describe(follower) error = %v, want a leader that is out of reach", err)
	}
	_, err := quorum.Describe(t.Context(), cluster, follower, "127.0.0.1:1")
	if err == nil || quorum.IsLeaderOutOfReach(err) {
		t.Errorf("Describe(follower, leader) error = %v, want a missing leader", err)
	}
}

// One controller without a leader does not show that the majority has none.
func TestDescribeViaCutOffController(t *testing.T) {
	for clusterID, wantLeader := range map[string]bool{"ours": true, "another": false} {
		voter := replica(1, 'a', 0)
		leader := &simulate.Controllers{ClusterID: clusterID, Leader: 1, Voters: []simulate.Replica{voter}}
		address := netip.MustParseAddrPort(leader.Serve(t))
		voter.Host = address.Addr().String()
		voter.Port = address.Port()
		cutOff := (&simulate.Controllers{ClusterID: "ours", IsCutOff: true, Voters: []simulate.Replica{voter}}).Serve(t)

		if _, err := quorum.Describe(t.Context(), connect(t, cutOff), cutOff); (err == nil) != wantLeader {
			t.Errorf("the peer is in cluster %q: error = %v, want a leader: %t", clusterID, err, wantLeader)
		}
	}
}

// A leader that hangs is a missing leader, however many followers refer to it.
func TestDescribeWithFrozenLeader(t *testing.T) {
	frozen, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer frozen.Close()

	leader := replica(1, 'a', 0)
	leader.Host = "127.0.0.1"
	leader.Port = uint16(frozen.Addr().(*net.TCPAddr).Port)
	followers := &simulate.Controllers{Voters: []simulate.Replica{leader}}

	cluster, err := kafka.Connect(kafka.Options{
		Servers: []string{frozen.Addr().String(), followers.Serve(t), followers.Serve(t)},
		Timeout: time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()

	const want = "no quorum leader responded"
	if _, err := quorum.Describe(t.Context(), cluster, cluster.Servers()...); err == nil || err.Error() != want {
		t.Errorf("Describe error = %v, want %q", err, want)
	}
}

// A follower does not name its leader to a read-only user.
func TestDescribeWithUndisclosedLeader(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	follower := simulate.Server{
		int16(kmsg.ApiVersions): func(kmsg.Request) kmsg.Response {
			return &kmsg.ApiVersionsResponse{FinalizedFeaturesEpoch: 5, ApiKeys: []kmsg.ApiVersionsResponseApiKey{
				{ApiKey: int16(kmsg.DescribeQuorum), MaxVersion: 2},
				{ApiKey: int16(kmsg.DescribeCluster), MaxVersion: 1},
			}}
		},
		int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
			partitions := []kmsg.DescribeQuorumResponseTopicPartition{{ErrorCode: kerr.NotLeaderForPartition.Code}}
			return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}}}
		},
		int16(kmsg.DescribeCluster): func(kmsg.Request) kmsg.Response {
			return &kmsg.DescribeClusterResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
		},
	}
	go follower.Serve(listener)

	cluster := connect(t, listener.Addr().String())
	if _, err := quorum.Describe(t.Context(), cluster, cluster.Servers()...); !quorum.IsLeaderOutOfReach(err) {
		t.Errorf("Describe error = %v, want a leader that is out of reach", err)
	}
}
