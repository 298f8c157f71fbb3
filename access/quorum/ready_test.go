package quorum_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

func TestCheckListener(t *testing.T) {
	// The arguments of replica are the node ID, a letter that identifies the disk, and the lag.
	observers := []simulate.Replica{
		replica(4, 'd', 0),     // a controller that is not a voter
		replica(11, 'k', 100),  // a broker that is caught up
		replica(12, 'l', 4000), // a broker that is cut off from the leader
	}
	const (
		highWatermark   = 9 // any offset; it shows that a majority has acknowledged the leader
		noHighWatermark = -1
	)

	leader := &simulate.Controllers{Leader: 1, HighWatermark: highWatermark, Voters: threeVoters, Observers: observers}
	leaderAddress := leader.Serve(t)
	loadingLeader := &simulate.Controllers{Leader: 1, HighWatermark: highWatermark, Voters: threeVoters, Loading: true}
	follower := &simulate.Controllers{}

	// A server with Brokers acts as a broker, which lists these brokers as unfenced.
	broker := &simulate.Controllers{
		Leader: 1, HighWatermark: highWatermark, Voters: threeVoters, Observers: observers, Brokers: []int32{11, 12},
	}
	onlyBroker12Unfenced := &simulate.Controllers{
		Leader: 1, Voters: threeVoters, Observers: observers, Brokers: []int32{12},
	}

	// brokerNextToFenced returns a broker of a cluster in which broker 11 is fenced.
	brokerNextToFenced := func(id int32) *simulate.Controllers {
		server := *onlyBroker12Unfenced
		server.BrokerID = id
		return &server
	}

	member := func(id int32, disk byte) quorum.Member {
		return quorum.Member{ID: id, DirectoryID: clusterid.ID(diskID(disk)).String()}
	}
	unknown := quorum.Member{ID: -1} // only the address is known

	tests := []struct {
		name       string
		server     *simulate.Controllers
		self       quorum.Member
		want       quorum.State
		wantReason string
	}{
		{
			name:       "leader",
			server:     leader,
			self:       member(1, 'a'),
			want:       quorum.Ready,
			wantReason: "node 1 is the quorum leader",
		},
		{
			name:       "leader by address",
			server:     leader,
			self:       unknown,
			want:       quorum.Ready,
			wantReason: "node 1 is the quorum leader",
		},
		{
			name:       "loading leader",
			server:     loadingLeader,
			self:       member(1, 'a'),
			want:       quorum.NotReady,
			wantReason: "is still loading metadata",
		},
		{
			name: "leader that resigns during the check",
			server: &simulate.Controllers{
				Leader: 1, HighWatermark: highWatermark, Voters: threeVoters, Resigns: true,
			},
			self:       member(1, 'a'),
			want:       quorum.NotReady,
			wantReason: "has just resigned",
		},
		{
			name:       "leader without a majority",
			server:     &simulate.Controllers{Leader: 1, HighWatermark: noHighWatermark, Voters: threeVoters},
			self:       member(1, 'a'),
			want:       quorum.NotReady,
			wantReason: "not been acknowledged by a majority",
		},
		{
			name:       "follower",
			server:     follower,
			self:       member(2, 'b'),
			want:       quorum.Ready,
			wantReason: "is caught up with the quorum leader (node 1)",
		},
		{
			name:       "follower far behind",
			server:     follower,
			self:       member(3, 'c'),
			want:       quorum.NotReady,
			wantReason: "87000 records behind and last caught up 1m27s ago",
		},
		{
			name:       "follower with a new disk",
			server:     follower,
			self:       member(3, 'x'),
			want:       quorum.NotReady,
			wantReason: "has not heard from node 3",
		},
		{
			name:       "observer",
			server:     follower,
			self:       member(4, 'd'),
			want:       quorum.NotReady,
			wantReason: "kraftctl quorum add-controller",
		},
		{
			name:       "follower by address",
			server:     follower,
			self:       unknown,
			want:       quorum.Unknown,
			wantReason: "its ID is unknown because no voter",
		},
		{
			name:       "broker",
			server:     broker,
			self:       member(11, 'k'),
			want:       quorum.Ready,
			wantReason: "node 11 is caught up with the quorum leader (node 1)",
		},
		{
			name:       "broker that is cut off",
			server:     broker,
			self:       member(12, 'l'),
			want:       quorum.NotReady,
			wantReason: "4000 records behind and last caught up 4s ago",
		},
		{
			name:       "fenced broker",
			server:     onlyBroker12Unfenced,
			self:       member(11, 'k'),
			want:       quorum.NotReady,
			wantReason: "broker 11 is fenced",
		},
		{
			name:       "broker without a leader",
			server:     &simulate.Controllers{Silent: true, Brokers: []int32{11}},
			self:       member(11, 'k'),
			want:       quorum.NotReady,
			wantReason: "no quorum leader responded",
		},
		{
			name:       "broker that denies access",
			server:     &simulate.Controllers{Denied: true, Brokers: []int32{11}},
			self:       member(11, 'k'),
			want:       quorum.Unknown,
			wantReason: "lacks the Describe permission",
		},
		{
			name:       "fenced broker that denies access",
			server:     &simulate.Controllers{Denied: true, Brokers: []int32{12}},
			self:       member(11, 'k'),
			want:       quorum.NotReady,
			wantReason: "broker 11 is fenced",
		},
		{
			name: "broker by address",
			server: &simulate.Controllers{
				Leader: 1, Voters: threeVoters, Observers: observers[1:], Brokers: []int32{11, 12},
			},
			self:       unknown,
			want:       quorum.Unknown,
			wantReason: "its ID is unknown because no broker",
		},
		{
			name:       "fenced broker by address",
			server:     brokerNextToFenced(11),
			self:       unknown,
			want:       quorum.NotReady,
			wantReason: "broker 11 is fenced",
		},
		{
			name:       "only broker by address, fenced",
			server:     &simulate.Controllers{Leader: 1, Voters: threeVoters, Brokers: []int32{}},
			self:       unknown,
			want:       quorum.NotReady,
			wantReason: "the broker is fenced",
		},
		{
			name:       "fenced voter by address",
			server:     &simulate.Controllers{Leader: 1, Voters: threeVoters, Brokers: []int32{1, 3}, BrokerID: 2},
			self:       unknown,
			want:       quorum.NotReady,
			wantReason: "broker 2 is fenced",
		},
		{
			name:       "broker by address while another is fenced",
			server:     brokerNextToFenced(12),
			self:       unknown,
			want:       quorum.Unknown,
			wantReason: "its ID is unknown because no broker",
		},
		{
			name:       "broker by address that does not describe itself",
			server:     onlyBroker12Unfenced,
			self:       unknown,
			want:       quorum.NotReady,
			wantReason: "the broker may be fenced",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			// The first server is the one to check. A follower needs the second to find the leader.
			cluster := connect(t, test.server.Serve(t), leaderAddress)
			const detectRole = ""
			check, err := quorum.CheckListener(t.Context(), cluster, detectRole, test.self)
			if err != nil {
				t.Fatalf("CheckListener: %v", err)
			}
			if check.State != test.want {
				t.Errorf("CheckListener state = %s, want %s", check.State, test.want)
			}
			if !strings.Contains(check.Reason, test.wantReason) {
				t.Errorf("CheckListener reason = %q, want it to contain %q", check.Reason, test.wantReason)
			}
		})
	}
}

func TestCheckListenerOfStoppedNode(t *testing.T) {
	cluster := connect(t, kafka.Server("127.0.0.1", closedPort(t)))
	check, err := quorum.CheckListener(t.Context(), cluster, "broker", quorum.Member{ID: 1})
	if err != nil {
		t.Fatalf("CheckListener: %v", err)
	}
	if check.State != quorum.NotReady {
		t.Errorf("CheckListener state = %s, want %s", check.State, quorum.NotReady)
	}
}
