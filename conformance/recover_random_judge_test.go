//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file checks the invariants after a random disaster. It reads the cluster and its disks
// without kraftctl. The invariants are:
//
//   - Every acknowledged record that survives on a disk is readable at its offset, unless the
//     plan named that loss.
//   - The plan names every partition that lost acknowledged records. For a partition that left
//     no trace, it must admit that metadata and records may be lost.
//   - The plan does not deny a loss of topics or ACLs that happened.
//   - Group offsets and the outcomes of transactions are kept, unless the plan named a loss in
//     their partitions. No group is beyond the end of a partition.
//   - No producer ID or leader epoch from before the disaster is used again.
//   - Every controller is a voter, and every partition has its former number of replicas.
//   - No write fails or is lost during a rolling restart, and the replicas agree afterward.
//   - No transaction hangs at the end, so recover verify must have reported each hanging one.

// lossClaims is what a plan says about losses, under the JSON key topicData.
type lossClaims struct {
	MetadataLoss, RecordLoss string // "none", "possible" or "certain"
	RecordLosses             []struct {
		Cause           string
		LossLevel       string // "none" if no acknowledged record is concerned
		TopicPartitions []string
		Topics          []string // whose number of partitions the plan cannot know
	}
	// UnflushedPartitionCount is positive if the claims hold only "unless brokers lost power".
	UnflushedPartitionCount int
	UnflushedPartitions     []string
}

// truncatingCauses admit the loss of records that are still on a disk. The other causes only say
// that the disaster has destroyed records.
var truncatingCauses = []string{"diverged", "not-examined"}

func (l lossClaims) causes(p partitionName) []string {
	var causes []string
	for _, loss := range l.RecordLosses {
		isNamed := slices.Contains(loss.TopicPartitions, p.String()) || slices.Contains(loss.Topics, p.topic)
		if loss.LossLevel != "none" && isNamed {
			causes = append(causes, loss.Cause)
		}
	}
	return causes
}

// names reports whether the plan says that a partition may lack acknowledged records.
func (l lossClaims) names(p partitionName) bool { return len(l.causes(p)) > 0 }

// givesUp reports whether the plan says that a partition may lose records that have survived.
func (l lossClaims) givesUp(p partitionName) bool {
	return slices.ContainsFunc(l.causes(p), func(cause string) bool { return slices.Contains(truncatingCauses, cause) })
}

// deniesRecordLoss reports whether the plan says that no acknowledged record is lost.
func (l lossClaims) deniesRecordLoss(d *clusterDamage) bool {
	if d.lostPower && l.UnflushedPartitionCount > 0 {
		return false
	}
	return l.RecordLoss == "none"
}

type disasterJudge struct {
	*randomCluster
	damage *clusterDamage
	claims lossClaims
}

func (c *randomCluster) judge(t *testing.T, damage *clusterDamage, claims lossClaims) {
	t.Helper()
	if claims.MetadataLoss == "" || claims.RecordLoss == "" {
		c.fatalf(t, "the plan does not say what is lost: %+v", claims)
	}
	j := disasterJudge{c, damage, claims}
	j.awaitStartup(t, j.nodes...)
	partitions := j.awaitHealth(t)

	// A new record would keep an expired segment from being deleted, so let the brokers check first.
	time.Sleep(2 * retentionCheckInterval)
	contents := j.mustRead(t, kgo.ReadUncommitted())
	j.checkSurvivingRecords(t, contents, partitions)
	j.checkGroupOffsets(t, contents)
	j.checkMetadata(t, partitions)
	j.checkCounters(t, partitions)
	if len(j.result.faults) > 0 {
		return
	}

	j.awaitVoters(t)
	j.checkWrites(t)
	err := j.writeDuring(t, j.ledgerPartitions(t), func() {
		for _, n := range j.nodes {
			j.restart(t, n)
			partitions = j.awaitHealth(t)
		}
	})
	if err != nil {
		j.fatalf(t, "write during the rolling restart: %v", err)
	}
	j.awaitVoters(t)
	j.checkFinalRecords(t)
	j.await(t, "the replicas agree", func() error { return j.compareReplicas(t, partitions) })
}

// awaitHealth waits until every replica is in sync.
func (c *randomCluster) awaitHealth(t *testing.T) (partitions []partitionView) {
	t.Helper()
	c.await(t, "the cluster is healthy", func() (err error) {
		if partitions, err = c.describe(t); err != nil {
			return err
		}
		for _, p := range partitions {
			if p.leader < 0 || len(p.isr) != len(p.replicas) {
				return fmt.Errorf("%v has leader %d, replicas %v and ISR %v", p, p.leader, p.replicas, p.isr)
			}
		}
		return nil
	})
	return partitions
}

func (j disasterJudge) awaitVoters(t *testing.T) {
	t.Helper()
	j.await(t, "every controller is a voter", func() error {
		_, client := j.client(t)
		defer client.Close()
		quorum, err := describeQuorum(t, client)
		if err == nil && len(quorum.voters) != j.shape.voters {
			return fmt.Errorf("the voters are %v, want %d voters", quorum.voters, j.shape.voters)
		}
		return err
	})
}

func (j disasterJudge) mustRead(t *testing.T, isolation kgo.IsolationLevel) (contents topicContents) {
	t.Helper()
	j.await(t, "all partitions are readable", func() (err error) {
		contents, err = j.read(t, isolation)
		return err
	})
	return contents
}

var ledgerValue = regexp.MustCompile(`<r\d+>`)

// survivingValues returns the values of the records that were on a disk after the destruction.
func (j disasterJudge) survivingValues(t *testing.T) map[string]bool {
	t.Helper()
	values := map[string]bool{}
	for _, dir := range replicaDirsOn(t, j.path(struckImage, "*", "*")) {
		for _, batch := range batchesByOffset(t, dir) {
			for _, value := range ledgerValue.FindAllString(batch, -1) {
				values[value] = true
			}
		}
	}
	return values
}

// checkSurvivingRecords compares the missing records with the plan's claims, and removes them
// from the ledger. No later loss is excused.
func (j disasterJudge) checkSurvivingRecords(t *testing.T, contents topicContents, partitions []partitionView) {
	t.Helper()
	survives := j.survivingValues(t)
	acknowledged := len(j.ledger.records)
	surviving := 0
	dropped := map[partitionName]int{}   // by the recovery
	destroyed := map[partitionName]int{} // by the disaster
	for value, record := range j.ledger.records {
		if survives[value] {
			surviving++
		}
		switch {
		case contents.positions[value] == record.recordPosition:
			continue
		case survives[value]:
			dropped[record.partition]++
		default:
			destroyed[record.partition]++
		}
		delete(j.ledger.records, value)
	}
	j.result.records = fmt.Sprintf("%d readable, %d survived, %d acknowledged",
		len(j.ledger.records), surviving, acknowledged)
	if acknowledged == 0 {
		j.errorf(t, "the history has no acknowledged records")
	}

	for p, count := range dropped {
		if j.claims.givesUp(p) {
			j.notef("the plan gave up %d surviving records of %v", count, p)
		} else {
			j.errorf(t, "LOST: %d records of %v were on a disk; the plan named only %q", count, p, j.claims.causes(p))
		}
	}
	for p, count := range destroyed {
		isRecovered := slices.ContainsFunc(partitions, func(view partitionView) bool {
			return view.partitionName == p && view.topicID == j.ledger.topics[p.topic].id
		})
		switch {
		case j.claims.names(p), j.damage.lostPower && slices.Contains(j.claims.UnflushedPartitions, p.String()):
		case isRecovered:
			j.errorf(t, "DENIED: %d records of %v were destroyed, but the plan does not name the partition", count, p)

		// No plan can name a partition that is neither in the surviving metadata nor on a disk.
		case j.claims.MetadataLoss == "none" || j.claims.deniesRecordLoss(j.damage):
			j.errorf(t, "DENIED: %v was destroyed with %d records, but the plan rules that out", p, count)
		default:
			j.notef("a partition of %s has left no trace", p.topic)
		}
	}
}

// checkCounters checks that no producer ID or leader epoch is used again. A broker would acknowledge and
// drop the first batch of such a producer, and clients and followers would keep their old state.
func (j disasterJudge) checkCounters(t *testing.T, partitions []partitionView) {
	t.Helper()
	for _, id := range j.newProducerIDs(t) {
		if j.ledger.producerIDs[id] {
			j.errorf(t, "REUSED: producer ID %d was also assigned before the disaster", id)
		}
	}
	for _, p := range partitions {
		before, isKnown := j.ledger.leaderEpochs[p.partitionName]
		if isKnown && p.topicID == j.ledger.topics[p.topic].id && p.leaderEpoch <= before {
			j.errorf(t, "REUSED: leader epoch %d of %v, which had reached epoch %d", p.leaderEpoch, p, before)
		}
	}
}

func (j disasterJudge) checkGroupOffsets(t *testing.T, contents topicContents) {
	t.Helper()
	var offsets kadm.OffsetResponses
	j.await(t, "the group offsets are readable", func() (err error) {
		ctx, client := j.client(t)
		defer client.Close()
		offsets, err = kadm.NewClient(client).FetchOffsets(ctx, consumerGroup)
		return errors.Join(err, offsets.Error())
	})

	isExcused := j.claims.names(partitionName{topic: "__consumer_offsets"})
	for p, want := range j.ledger.offsets {
		end, isRecovered := contents.ends[p]
		got, isCommitted := offsets.Lookup(p.topic, p.index)
		switch {
		case !isRecovered:
		case isCommitted && got.At > end:
			j.errorf(t, "the group would skip new records: its offset in %v is %d, but the end is %d", p, got.At, end)
		case isCommitted && slices.Contains(want, got.At):
		case isExcused:
			j.notef("group offsets are lost")
		default:
			j.errorf(t, "the group's offset in %v is %d (found: %t), want one of %v", p, got.At, isCommitted, want)
		}
	}
}

// checkMetadata compares the missing topics and ACLs with the plan's claims.
func (j disasterJudge) checkMetadata(t *testing.T, partitions []partitionView) {
	t.Helper()
	var lost []string
	for name, topic := range j.ledger.topics {
		if !slices.ContainsFunc(partitions, func(p partitionView) bool { return p.topicID == topic.id }) {
			lost = append(lost, "topic "+name)
			delete(j.ledger.topics, name)
		}
	}
	_, client := j.client(t)
	defer client.Close()
	acls := strings.Join(describeACLs(t, client), "\n")
	for _, user := range j.ledger.users {
		if !strings.Contains(acls, user+" ") {
			lost = append(lost, "the ACL of "+user)
		}
	}

	for _, item := range lost {
		j.notef("%s is lost", item)
		if j.claims.MetadataLoss == "none" {
			j.errorf(t, "DENIED: %s is lost, but the plan says that no metadata is lost", item)
		}
	}
	for _, p := range partitions {
		topic := j.ledger.topics[p.topic]
		if topic.id != p.topicID && !strings.HasPrefix(p.topic, "__") {
			j.notef("deleted topic %s is back", p.topic)
		} else if len(p.replicas) < topic.factor {
			j.errorf(t, "%v has the replicas %v, want %d replicas", p, p.replicas, topic.factor)
		}
	}
}

// checkWrites writes to every partition and to a new topic.
func (j disasterJudge) checkWrites(t *testing.T) {
	t.Helper()
	for name, topic := range j.ledger.topics {
		topic.backdated = false
		j.ledger.topics[name] = topic
	}
	if err := j.createTopic(t, "after", ackedTopic{}, nil, brokerNodeIDs(j.brokers)); err != nil {
		j.fatalf(t, "create a topic after the recovery: %v", err)
	}
	partitions := slices.Repeat(j.ledgerPartitions(t), 2)
	for _, end := range []transactionEnd{noTransaction, noTransaction, endsCommitted} {
		err := j.write(t, partitions, end)
		isRejected := end != noTransaction && errors.Is(err, kerr.InvalidProducerEpoch)
		if isRejected && j.result.isNewIDAdvised && j.hasLostProducerEpoch(t) {
			j.decided("changed the transactional ID")
			err = j.writeAs(t, "new-payments", partitions, end)
		}
		if err != nil {
			j.fatalf(t, "write after the recovery (transactional: %t): %v", end != noTransaction, err)
		}
	}
}

// hasLostProducerEpoch reports whether a partition has seen a later epoch of a producer than its coordinator.
func (j disasterJudge) hasLostProducerEpoch(t *testing.T) bool {
	t.Helper()
	ctx, client := j.client(t)
	defer client.Close()
	admin := kadm.NewClient(client)
	transactions, listErr := admin.DescribeTransactions(ctx)
	producers, err := admin.DescribeProducers(ctx, nil)
	if err := errors.Join(listErr, err); err != nil {
		j.fatalf(t, "cannot compare the producer epochs: %v", err)
	}

	for _, producer := range producers.SortedProducers() {
		for _, transaction := range transactions {
			if transaction.ProducerID == producer.ProducerID && transaction.ProducerEpoch < producer.ProducerEpoch {
				return true
			}
		}
	}
	return false
}

// checkFinalRecords checks that no further record is lost, and that transactions keep their outcome.
func (j disasterJudge) checkFinalRecords(t *testing.T) {
	t.Helper()
	// The operator has ended the transactions that recover verify reported. The others must time out.
	var committed topicContents
	j.await(t, "the open transactions have ended", func() error {
		committed = j.mustRead(t, kgo.ReadCommitted())
		if len(committed.unstable) > 0 {
			return fmt.Errorf("a transaction hangs in %v", committed.unstable)
		}
		return nil
	})

	all := j.mustRead(t, kgo.ReadUncommitted())
	faults := map[string]int{}
	for value, record := range j.ledger.records {
		_, isVisible := committed.positions[value]
		switch {
		case all.positions[value] != record.recordPosition:
			faults[fmt.Sprintf("records of %v were LOST after the recovery", record.partition)]++
		case record.end == endsAborted && isVisible:
			faults[fmt.Sprintf("aborted records of %v are visible", record.partition)]++
		case record.end == endsCommitted && !isVisible && !j.claims.names(record.partition):
			faults[fmt.Sprintf("committed records of %v are invisible", record.partition)]++
		}
	}
	for fault, count := range faults {
		j.errorf(t, "%d %s", count, fault)
	}
}

// compareReplicas returns an error unless the replicas of each partition have the same batches.
// The metadata logs keep growing and may start at different offsets, so only their overlap counts.
func (j disasterJudge) compareReplicas(t *testing.T, partitions []partitionView) error {
	t.Helper()
	for _, p := range partitions {
		var dirs []string
		for _, id := range p.replicas {
			dirs = append(dirs, globFiles(t, j.path(currentDisks, j.nodes[id-1].name(), "*", p.String()))...)
		}
		if len(dirs) != len(p.replicas) {
			return fmt.Errorf("%v has the replicas %v, but the directories %v", p, p.replicas, dirs)
		}
		counts, err := compareBatches(t, dirs)
		if err != nil {
			return err
		}
		if slices.Min(counts) != slices.Max(counts) {
			return fmt.Errorf("the replicas %v of %v have %v batches", p.replicas, p, counts)
		}
	}
	_, err := compareBatches(t, sliceutil.Map(j.nodes, (*node).metadataLog))
	return err
}

// compareBatches returns the number of batches in each log, or an error if two logs differ at an offset.
func compareBatches(t *testing.T, dirs []string) ([]int, error) {
	t.Helper()
	var counts []int
	seen := map[int64]string{}
	for _, dir := range dirs {
		batches := batchesByOffset(t, dir)
		for offset, batch := range batches {
			if other, found := seen[offset]; found && other != batch {
				return nil, fmt.Errorf("%s differs from another replica at offset %d", dir, offset)
			}
			seen[offset] = batch
		}
		counts = append(counts, len(batches))
	}
	return counts, nil
}

// batchesByOffset returns the bytes of the complete batches in a partition directory.
func batchesByOffset(t *testing.T, dir string) map[int64]string {
	t.Helper()
	batches := map[int64]string{}
	for _, segment := range segmentFiles(t, dir) {
		locations := locateBatches(t, segment)
		data := mustReadFile(t, segment)
		for _, batch := range locations {
			if end := batch.position + batch.size; end <= int64(len(data)) {
				batches[batch.baseOffset] = data[batch.position:end]
			}
		}
	}
	return batches
}
