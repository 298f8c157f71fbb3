package quorum_test

import (
	"net"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

var advancing = quorum.Progress{State: quorum.Advancing}

// leaderAnswer is one DescribeQuorum response of leader 1, whose followers 2 and 3 are alike.
type leaderAnswer struct {
	highWatermark, leaderEnd, followerEnd int64
	fetchedAgo                            int64 // negative for a time in the future
}

const leaderNow = 1_800_000_000_000

func (a leaderAnswer) response() kmsg.Response {
	type state = kmsg.DescribeQuorumResponseTopicPartitionReplicaState
	row := func(id int32, end, time int64) state {
		return state{ReplicaID: id, LogEndOffset: end, LastFetchTimestamp: time, LastCaughtUpTimestamp: time}
	}
	fetched := leaderNow - a.fetchedAgo
	partition := kmsg.DescribeQuorumResponseTopicPartition{
		LeaderID:      1,
		HighWatermark: a.highWatermark,
		CurrentVoters: []state{
			row(1, a.leaderEnd, leaderNow), row(2, a.followerEnd, fetched), row(3, a.followerEnd, fetched),
		},
		Observers: []state{row(4, a.followerEnd, leaderNow-100)},
	}
	resp := kmsg.NewPtrDescribeQuorumResponse()
	resp.Topics = []kmsg.DescribeQuorumResponseTopic{
		{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{partition}},
	}
	return resp
}

// serveAnswers returns the address of a broker that forwards requests to a leader. answer receives the
// number of earlier DescribeQuorum requests.
func serveAnswers(t *testing.T, answer func(n int64) leaderAnswer, controllerHangs bool) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })

	count := int64(-1)
	server := simulate.Server{
		int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
			count++
			return answer(count).response()
		},
		int16(kmsg.ListPartitionReassignments): func(kmsg.Request) kmsg.Response {
			resp := kmsg.NewPtrListPartitionReassignmentsResponse()
			if controllerHangs {
				resp.ErrorCode = kerr.RequestTimedOut.Code
			}
			return resp
		},
	}
	versions := kmsg.NewPtrApiVersionsResponse()
	versions.FinalizedFeaturesEpoch = 99
	versions.ApiKeys = []kmsg.ApiVersionsResponseApiKey{
		{ApiKey: int16(kmsg.ApiVersions), MaxVersion: 3},
		{ApiKey: int16(kmsg.DescribeQuorum), MaxVersion: 2},
		{ApiKey: int16(kmsg.ListPartitionReassignments)},
	}
	server[int16(kmsg.ApiVersions)] = func(kmsg.Request) kmsg.Response { return versions }
	go server.Serve(listener)
	return listener.Addr().String()
}

func TestWatchProgress(t *testing.T) {
	const future = -3_600_000
	idle := func(int64) leaderAnswer { return leaderAnswer{100, 100, 100, 200} }
	tests := []struct {
		name            string
		answer          func(n int64) leaderAnswer
		controllerHangs bool
		want            quorum.ProgressState
		wantSilent      []int32
	}{
		{
			name:   "healthy with times in the future",
			answer: func(n int64) leaderAnswer { return leaderAnswer{100 + n/3, 100 + n/3, 100 + n/3, future} },
			want:   quorum.Advancing,
		},
		{name: "no-op records turned off", answer: idle, want: quorum.Idle},
		{name: "controller hangs", answer: idle, controllerHangs: true, want: quorum.Stalled},
		{
			name:       "majority has just stopped",
			answer:     func(n int64) leaderAnswer { return leaderAnswer{100, 101, 100, 300 + 150*n} },
			want:       quorum.Stalled,
			wantSilent: []int32{2, 3},
		},
		{
			name:       "majority has stopped with times in the future",
			answer:     func(int64) leaderAnswer { return leaderAnswer{100, 101, 100, future} },
			want:       quorum.Stalled,
			wantSilent: []int32{2, 3},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			cluster := connect(t, serveAnswers(t, test.answer, test.controllerHangs))
			status, err := quorum.Describe(t.Context(), cluster, cluster.Servers()...)
			if err != nil {
				t.Fatal(err)
			}

			got := quorum.WatchProgress(t.Context(), cluster, status)
			if got.State != test.want || !slices.Equal(got.SilentVoters, test.wantSilent) {
				t.Errorf("got %+v, want %s with silent voters %v", got, test.want, test.wantSilent)
			}

			report := quorum.Assess(status, quorum.Probes{}, got, quorum.Origin{}, finding.Place{}, false, alwaysDown)
			if hasFindings := len(report.Findings) > 0; hasFindings == got.Works() {
				t.Errorf("progress %s has the findings %v", got.State, report.Findings)
			}
		})
	}
}

func TestFutureTimesProveNothing(t *testing.T) {
	for followerEnd, wantCaughtUp := range map[int64]bool{99: true, 50: false} {
		answer := func(int64) leaderAnswer { return leaderAnswer{100, 100, followerEnd, -3_600_000} }
		cluster := connect(t, serveAnswers(t, answer, false))
		status, err := quorum.Describe(t.Context(), cluster, cluster.Servers()...)
		if err != nil {
			t.Fatal(err)
		}

		if status.Now != leaderNow || status.IsSilent(4) {
			t.Errorf("got time %d and observers %+v, want the leader's time", status.Now, status.Observers)
		}
		if voter := status.Voter(2); voter.HasStopped() || voter.IsCaughtUp() != wantCaughtUp {
			t.Errorf("got %+v, want a voter that has not stopped, with caught up = %t", voter, wantCaughtUp)
		}
	}
}

func TestSilenceIsNoAnswer(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()

	follower := (&simulate.Controllers{}).Serve(t)
	for server, want := range map[string]bool{silent.Addr().String(): true, follower: false} {
		_, err := quorum.Describe(t.Context(), connect(t, server), server)
		if got := quorum.IsUnanswered(err); got != want {
			t.Errorf("IsUnanswered(%v) = %t, want %t", err, got, want)
		}
	}
}
