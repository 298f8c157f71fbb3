package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// TopicData describes what the brokers' disks showed, and what the recovery does about it.
type TopicData struct {
	// MetadataLoss reports whether committed metadata changes are lost, and RecordLoss whether
	// topic records are.
	MetadataLoss reconcile.Level `json:"metadataLoss"`
	RecordLoss   reconcile.Level `json:"recordLoss"`

	Losses    []reconcile.Loss     `json:"recordLosses,omitempty"`
	Adoptions []reconcile.Adoption `json:"adoptions,omitempty"` // topics added from the brokers' disks

	Recreations  []reconcile.Recreation  `json:"recreatedTopics,omitempty"`
	TieredTopics []reconcile.TieredTopic `json:"tieredTopics,omitempty"`

	// Refetches are the replicas that 'recover apply' moves aside, because they lack older segments.
	Refetches reconcile.Refetches `json:"refetchedReplicas,omitzero"`

	// OutdatedCount is the number of partitions that have a later leader epoch on disk than
	// in the source log.
	OutdatedCount int `json:"outdatedPartitionCount,omitempty"`
	// UnflushedCount is the number of partitions that lose records only if brokers lost power. Unflushed
	// names the first 10,000 of them.
	Unflushed      []string `json:"unflushedPartitions,omitempty"`
	UnflushedCount int      `json:"unflushedPartitionCount,omitempty"`
	// MayLoseTransactions is true if records of __transaction_state may be lost.
	MayLoseTransactions bool `json:"transactionsAtRisk,omitempty"`

	// StoppedBrokers and RunningBrokers have an inventory. UnseenBrokers survive and may hold
	// replicas, but at least one of their log directories was not examined.
	StoppedBrokers []int32 `json:"stoppedNodeIds,omitempty"`
	RunningBrokers []int32 `json:"runningNodeIds,omitempty"`
	UnseenBrokers  []int32 `json:"unseenNodeIds,omitempty"`
	// StaleBackups were passed for unseen brokers, but do not show their present disks.
	StaleBackups []BrokerBackup `json:"staleBackups,omitempty"`
	// LeadingBrokers hold a replica that can become leader.
	LeadingBrokers []int32 `json:"leadingNodeIds,omitempty"`

	// Ends has the end of each partition's best replica, if that is on a stopped broker, and
	// the brokers that can become the partition's leader.
	Ends reconcile.Ends `json:"partitionEnds,omitempty"`
	// TopicIDs maps the name of each topic in the recovered metadata to its ID.
	TopicIDs map[string]string `json:"topicIdsByName,omitempty"`
}

// RequiresLossConsent reports whether applying the plan requires --accept-data-loss.
func (d *TopicData) RequiresLossConsent() bool {
	return slices.ContainsFunc(d.Losses, func(loss reconcile.Loss) bool { return loss.RequiresConsent })
}

// DistinctLosses keeps each partition only under its first, most serious cause. For example,
// a tiered partition can lose both its local and its remote records.
func DistinctLosses(losses []reconcile.Loss) []reconcile.Loss {
	var distinct []reconcile.Loss
	isCounted := map[string]bool{}
	for _, loss := range losses {
		uncounted := sliceutil.Reject(loss.Partitions, func(name string) bool { return isCounted[name] })
		for _, name := range uncounted {
			isCounted[name] = true
		}

		loss.Count -= len(loss.Partitions) - len(uncounted)
		loss.Partitions = uncounted
		if loss.Count > 0 {
			distinct = append(distinct, loss)
		}
	}
	return distinct
}

// endOf returns the entry of Ends for TOPIC-PARTITION, if there is one.
func (d *TopicData) endOf(name string) (reconcile.PartitionEnd, bool) {
	topic, number, isValid := splitPartitionName(name)
	if !isValid {
		return reconcile.PartitionEnd{}, false
	}
	return d.Ends.Find(topic, number)
}

// describeTopicData summarizes a reconciliation. logLoss is what comparing the metadata logs
// has shown.
func describeTopicData(result *reconcile.Result, inventories []reconcile.Inventory, logLoss *Loss) TopicData {
	data := TopicData{
		MetadataLoss:   metadataLossLevel(result, logLoss),
		RecordLoss:     reconcile.LevelOf(result.Losses),
		Losses:         result.Losses,
		Adoptions:      result.Adoptions,
		Recreations:    result.Recreations,
		TieredTopics:   result.TieredTopics,
		Refetches:      result.Refetches,
		OutdatedCount:  result.OutdatedCount,
		Unflushed:      result.Unflushed,
		UnflushedCount: result.UnflushedCount,
		UnseenBrokers:  result.UnseenBrokers,
		LeadingBrokers: result.LeadingBrokers,
		Ends:           result.Ends,
		TopicIDs:       result.TopicIDs(),

		MayLoseTransactions: result.MayLoseTransactions,
	}

	for _, inventory := range inventories {
		if inventory.Running {
			data.RunningBrokers = union(data.RunningBrokers, []int32{inventory.BrokerID})
		} else {
			data.StoppedBrokers = union(data.StoppedBrokers, []int32{inventory.BrokerID})
		}
	}
	return data
}

// metadataLossLevel returns whether committed metadata is lost, according to the brokers'
// disks (result) and to the comparison of the metadata logs (logLoss).
func metadataLossLevel(result *reconcile.Result, logLoss *Loss) reconcile.Level {
	// Brokers act only on committed metadata, so newer replicas prove that some is missing.
	hasNewerReplicas := len(result.Adoptions) > 0 || result.OutdatedCount > 0

	// The source log may also end before records that other logs prove to be committed.
	isCommittedAtRisk := logLoss.From >= 0 && logLoss.From < logLoss.CertainEnd
	skipsCommitted := isCommittedAtRisk && logLoss.Kept < logLoss.CertainEnd

	switch {
	case hasNewerReplicas || skipsCommitted || logLoss.DropsTail:
		return reconcile.Certain
	case logLoss.Safe:
		return reconcile.None
	default:
		return reconcile.Possible
	}
}

// HasLoss reports whether any partition may lack records for a cause.
func (d *TopicData) HasLoss(cause reconcile.Cause) bool {
	return slices.ContainsFunc(d.Losses, func(loss reconcile.Loss) bool { return loss.Cause == cause })
}

// AffectsTopicData is false for a change of addresses that has examined no broker.
func (p *Plan) AffectsTopicData() bool {
	return p.Mode != Endpoints || len(p.Brokers) > 0
}
