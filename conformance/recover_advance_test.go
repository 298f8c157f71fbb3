//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// TestOldBackupOverNewerData loses every controller and rebuilds the quorum from a backup
// that predates the latest producers and leader changes. Unless producer IDs and epochs are
// advanced, Kafka acknowledges records without writing them, and followers stall.
func TestOldBackupOverNewerData(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name string
		// rebuild creates a new quorum from the backup and starts the cluster.
		rebuild func(r *rescue, t *testing.T, archive string)
	}{
		{name: "recover", rebuild: (*rescue).recoverFromBackup},
		{name: "recover with broker directories", rebuild: (*rescue).recoverFromBackupAndDisks},
	}
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		for _, tt := range tests {
			t.Run(version+" "+tt.name, func(t *testing.T) {
				beginParallel(t)
				const topic = "precious"
				disaster := &disasterCase{roles: dedicatedNodes, lost: []int{1, 2, 3}, outage: true}
				r := newRescue(t, fetchKafka(t, version), disaster)
				r.write(t, topic, 600)
				archive := backUp(t, r.nodes[1])

				// A restarted broker takes a new block of producer IDs, which the backup lacks.
				r.restartBrokers(t)
				usedIDs := r.writeWithNewProducers(t, topic, "before")
				r.inflict(t, disaster)

				tt.rebuild(r, t, archive)
				r.mustBeInSync(t)
				newIDs := r.writeWithNewProducers(t, topic, "after")
				for id := range newIDs {
					if usedIDs[id] {
						t.Errorf("producer ID %d was assigned both before and after the %s", id, tt.name)
					}
				}

				// A broker rejoins the ISRs only if it can replicate from the new leaders.
				r.restartBrokers(t)
				r.mustHaveAllRecords(t)
			})
		}
	}
}

// restartBrokers restarts one broker after the other, which changes every partition's leader.
func (r *rescue) restartBrokers(t *testing.T) {
	t.Helper()
	for _, n := range r.sortedNodes() {
		if !n.isBroker() {
			continue
		}
		r.hosts[n.id].send(t, fmt.Sprintf("stop %d", n.id))
		r.hosts[n.id].start(t, n)
		waitForBroker(t, n)
		r.mustBeInSync(t)
	}
}

// writeWithNewProducers has several new idempotent producers each write one record to every
// partition of topic, and returns their producer IDs. label becomes part of the values.
func (r *rescue) writeWithNewProducers(t *testing.T, topic, label string) map[int64]bool {
	t.Helper()
	const producers = 12
	ids := map[int64]bool{}
	for producer := range producers {
		client := connect(t, "", r.seedBrokers(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		value := fmt.Sprintf("producer %d %s the disaster", producer, label)
		var records []*kgo.Record
		for partition := range r.written[topic] {
			records = append(records, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)})
		}
		if err := client.ProduceSync(requestContext(t), records...).FirstErr(); err != nil {
			t.Fatalf("%s: %v", value, err)
		}

		for _, record := range records {
			r.written[topic][record.Partition] = append(r.written[topic][record.Partition], value)
			ids[record.ProducerID] = true
		}
	}
	return ids
}

// recoverFromBackup follows the plan of a recovery whose only metadata log is the backup.
// The plan is made without the brokers' disks, so only its safety margins prevent the
// reuse of producer IDs and epochs.
func (r *rescue) recoverFromBackup(t *testing.T, archive string) {
	t.Helper()
	follows(t, procedures.RecoverWithUnseenBrokers)
	r.destroyMetadataLogs(t, 4, 5, 6)

	args := []string{archive, "--dead", "1,2,3", "--as-node", "1", "--out", filepath.Join(r.nodes[1].dir, "seed")}
	for _, n := range r.sortedNodes() {
		args = append(args, "--config", n.conf)
	}
	plan := r.requestPlan(t, append(args, allowUnseenBrokers))
	mustRequireConsent(t, plan, allowUnseenBrokers)
	r.carryOut(t, plan)
}

// recoverFromBackupAndDisks is like recoverFromBackup, but passes the brokers' disks.
func (r *rescue) recoverFromBackupAndDisks(t *testing.T, archive string) {
	t.Helper()
	r.destroyMetadataLogs(t, 4, 5, 6)

	args := append(r.brokerDirs(4, 5, 6), archive, "--dead", "1,2,3")
	for _, n := range r.sortedNodes() {
		args = append(args, "--config", n.conf)
	}
	r.carryOut(t, r.requestPlan(t, args))
}
