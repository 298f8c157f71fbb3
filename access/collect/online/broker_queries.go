package online

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// maxUnstablePartitions limits the partitions of one broker whose open transactions are requested. The
// others are listed as not checked.
const maxUnstablePartitions = 50

// sizesPerRequest keeps a response with the sizes of replicas small.
const sizesPerRequest = 5000

// recentWrite is how recently a producer must have written for its open transaction to count
// as in progress. The coordinators are not queried about such a transaction.
const recentWrite = 5 * time.Second

// queryLogDirs sets [facts.BrokerProbe.LogDirs], with the sizes that the checks of doctor need.
func (t *brokerTarget) queryLogDirs(state *image.Image) {
	t.LogDirs = t.describeLogDirs(nil)
	if !slices.ContainsFunc(t.LogDirs.Value, facts.IsNearlyFull) {
		return
	}

	// For a nearly full disk, the sizes of the replicas are requested too. They only
	// improve the advice, so a failure does not matter.
	var partitions []metadata.TopicPartition
	for topic, partition := range state.Topics.All() {
		if slices.Contains(partition.Replicas, t.NodeID) {
			partitions = append(partitions, metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID})
		}
	}
	sizes := map[string][]kafka.ReplicaSize{} // by the path of the directory
	for chunk := range slices.Chunk(partitions, sizesPerRequest) {
		detailed := t.describeLogDirs(chunk)
		if !detailed.Known() {
			return // partial sizes would name the wrong topics as the largest
		}
		for _, dir := range detailed.Value {
			sizes[dir.Path] = append(sizes[dir.Path], dir.Replicas...)
		}
	}
	for i, dir := range t.LogDirs.Value {
		t.LogDirs.Value[i].Replicas = sizes[dir.Path]
	}
}

// describeLogDirs returns the broker's log directories, with the sizes of only the given replicas.
func (t *brokerTarget) describeLogDirs(partitions []metadata.TopicPartition) facts.Fact[[]kafka.LogDir] {
	dirs, err := t.conn.LogDirs(context.Background(), t.Address, partitions)
	if err != nil {
		return facts.NotKnown[[]kafka.LogDir](QueryErrorReason(err))
	}
	return facts.Observe(dirs)
}

// queryOpenTransactions sets [facts.BrokerProbe.OpenTransactions] for at most limit partitions.
// It first compares offsets, because a partition can have any number of producers, and
// most partitions have no open transaction.
func (t *brokerTarget) queryOpenTransactions(limit int, now time.Time) {
	ctx := context.Background()
	if len(t.led) > limit {
		slices.SortFunc(t.led, metadata.TopicPartition.Compare)
		t.led = t.led[:limit]
		t.TransactionsFailure = limitReason(limit, "partitions on each broker of this cluster")
	}

	// An open transaction keeps a partition's last stable offset behind its end, and gaps has
	// that distance. After an error, the partial results are still used.
	gaps, err := t.conn.UnstableOffsets(ctx, t.Address, t.led)
	if err != nil {
		t.TransactionsFailure = new(QueryErrorReason(err))
	}
	if len(gaps) == 0 {
		return
	}

	// The largest gaps come first, so that the limit drops the smallest ones.
	unstable := slices.SortedFunc(maps.Keys(gaps), func(a, b metadata.TopicPartition) int {
		return cmp.Or(cmp.Compare(gaps[b], gaps[a]), a.Compare(b))
	})
	if len(unstable) > maxUnstablePartitions {
		unstable = unstable[:maxUnstablePartitions]
		t.TransactionsFailure = worstReason(t.TransactionsFailure,
			limitReason(maxUnstablePartitions, "partitions with open transactions on each broker"))
	}
	open, err := t.conn.OpenTransactions(ctx, t.Address, unstable)
	if err != nil {
		t.TransactionsFailure = worstReason(new(QueryErrorReason(err)), t.TransactionsFailure)
	}

	t.OpenTransactions = slices.DeleteFunc(open, func(transaction kafka.OpenTransaction) bool {
		return now.Sub(time.UnixMilli(transaction.LastTimestamp)).Abs() < recentWrite
	})
	slices.SortFunc(t.OpenTransactions, func(a, b kafka.OpenTransaction) int {
		byPartition := a.TopicPartition().Compare(b.TopicPartition())
		return cmp.Or(byPartition, cmp.Compare(a.StartOffset, b.StartOffset))
	})
}

// queryCoordinator sets [facts.BrokerProbe.Coordinated] for the given producers.
func (t *brokerTarget) queryCoordinator(producerIDs []int64) {
	ctx := context.Background()
	transactions, err := t.conn.Transactions(ctx, t.Address, producerIDs)
	if err == nil {
		t.HidesTransactions, err = t.conn.HidesTransactions(ctx, t.Address)
	}
	if err != nil {
		t.Coordinated = facts.NotKnown[[]kafka.Transaction](QueryErrorReason(err))
		return
	}
	t.Coordinated = facts.Observe(transactions)
}
