//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRecoveryWithoutMetadata deletes the metadata log of every node and rebuilds the cluster
// from its topic data.
func TestRecoveryWithoutMetadata(t *testing.T) {
	t.Parallel()
	tests := []struct {
		version string

		// cluster only lays out the nodes, and its disaster is never inflicted. Listing every
		// node in lost or lostDisk makes all of them share one JVM.
		cluster disasterCase

		flags []string // additional arguments of recover
	}{
		{
			// A dynamic quorum of combined nodes that keep their meta.properties.
			version: "4.3.1",
			cluster: disasterCase{roles: map[int]string{1: combinedRoles, 2: combinedRoles}, lost: []int{1, 2}},
			flags:   []string{"--dead", "1,2"},
		},
		{
			// A static quorum whose controller loses its disk. Broker 2 has two log directories.
			version: "3.9.2",
			cluster: disasterCase{
				roles:    map[int]string{1: "controller", 2: "broker", 3: "broker"},
				lost:     []int{1, 3},
				lostDisk: 2,
			},
			flags: []string{"--dead", "1", "--release-version", "3.9"},
		},
	}
	for _, test := range tests {
		t.Run(test.version, func(t *testing.T) {
			requireFullSuite(t)
			beginParallel(t)
			const (
				topic           = "precious"
				committedOffset = 42
			)

			r := newRescue(t, fetchKafka(t, test.version), &test.cluster)
			r.write(t, topic, 600)
			usedIDs := r.writeWithNewProducers(t, topic, "before")
			createTopic(t, connect(t, "", r.seedBrokers()), "ledger", 2)
			r.commitInTransaction(t, "before")
			r.commitGroupOffset(t, topic, committedOffset)

			args := r.loseAllMetadata(t)
			plan := r.requestPlan(t, append(args, test.flags...))
			r.carryOut(t, plan)
			r.mustBeInSync(t)

			newIDs := r.writeWithNewProducers(t, topic, "after")
			for id := range newIDs {
				if usedIDs[id] {
					t.Errorf("producer ID %d was assigned both before and after the recovery", id)
				}
			}
			r.commitInTransaction(t, "after")
			r.mustResumeGroupAt(t, topic, committedOffset)
			r.restartBrokers(t)
			r.mustHaveAllRecords(t)
		})
	}
}

// loseAllMetadata kills every node and deletes its metadata log. It returns the arguments of
// 'kraftctl recover' that name what is left.
func (r *rescue) loseAllMetadata(t *testing.T) []string {
	t.Helper()
	r.inflict(t, &disasterCase{outage: true})

	args := []string{"--without-metadata", "--out", filepath.Join(r.nodes[1].dir, "seed")}
	for _, n := range r.sortedNodes() {
		args = append(args, "--config", n.conf)

		// A dedicated controller loses its whole disk, and a broker only its metadata log.
		lost := n.logDir
		if n.isBroker() {
			lost = filepath.Join(n.logDir, "__cluster_metadata-0")
			for dir := range strings.SplitSeq(n.property("log.dirs"), ",") {
				args = append(args, dir)
			}
		}
		mustRemoveAll(t, lost)
	}
	return args
}

// commitInTransaction writes one record to the topic "ledger", always with the same
// transactional ID, and checks that consumers can read the first committed record,
// which must be "before".
func (r *rescue) commitInTransaction(t *testing.T, value string) {
	t.Helper()
	client := connect(t, "", r.seedBrokers(), kgo.TransactionalID("bookkeeper"))
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	produce(t, client, "ledger", value)
	if err := client.EndTransaction(requestContext(t), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}

	got := consume(t, r.nodes[2].address(), "ledger", kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if got != "before" {
		t.Errorf("the first committed record is %q, want %q", got, "before")
	}
}

// resumingGroup is the consumer group whose committed offset must survive the recovery.
const resumingGroup = "readers"

// commitGroupOffset commits an offset for partition 0 of topic.
func (r *rescue) commitGroupOffset(t *testing.T, topic string, offset int64) {
	t.Helper()
	admin := kadm.NewClient(connect(t, "", r.seedBrokers()))
	const noLeaderEpoch = -1
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, offset, noLeaderEpoch)
	eventually(t, "the group commits an offset", func() error {
		return admin.CommitAllOffsets(requestContext(t), resumingGroup, offsets)
	})
}

// mustResumeGroupAt checks where a new member of the group starts to read partition 0 of topic.
func (r *rescue) mustResumeGroupAt(t *testing.T, topic string, want int64) {
	t.Helper()
	client := connect(t, "", r.seedBrokers(),
		kgo.ConsumerGroup(resumingGroup), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
	defer client.LeaveGroup()

	var got int64
	eventually(t, "the group reads partition 0", func() error {
		fetches := client.PollFetches(requestContext(t))
		for _, record := range fetches.Records() {
			if record.Partition == 0 {
				got = record.Offset
				return nil
			}
		}
		return fmt.Errorf("no record yet: %v", fetches.Errors())
	})
	if got != want {
		t.Errorf("the group resumed at offset %d, want %d", got, want)
	}
}
