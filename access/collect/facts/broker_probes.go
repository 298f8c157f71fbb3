package facts

import (
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// BrokerProbe holds what a running broker reports about its disks and its partitions.
type BrokerProbe struct {
	NodeID  int32  `json:"nodeId"`
	Address string `json:"address,omitempty"` // empty if the broker has not answered

	// Failure is the reason why the broker was not queried. The other facts are then not collected.
	Failure *Reason `json:"failure,omitempty"`

	// LogDirs has the sizes of the replicas only if a directory is nearly full.
	LogDirs Fact[[]kafka.LogDir] `json:"logDirs,omitzero"`

	// OpenTransactions are those without a recent write in the partitions that the broker
	// leads. TransactionsFailure is set if the list may be incomplete.
	OpenTransactions    []kafka.OpenTransaction `json:"openTransactions,omitempty"`
	TransactionsFailure *Reason                 `json:"transactionsFailure,omitempty"`

	// Coordinated has the transactions that this broker coordinates, limited to producers
	// that appear in the OpenTransactions of any broker. It is not collected if there are none.
	Coordinated Fact[[]kafka.Transaction] `json:"coordinated,omitzero"`
	// HidesTransactions is true if Coordinated may be incomplete, because kraftctl lacks
	// the permission to describe some transactions.
	HidesTransactions bool `json:"hidesTransactions,omitempty"`

	// ReplicaEndsFailure is set if the broker's part of [Cluster.ReplicaEnds] may be incomplete.
	ReplicaEndsFailure *Reason `json:"replicaEndsFailure,omitempty"`

	// Config is the configuration that the broker reports. It is not requested from a local
	// node, or from a broker that has not answered.
	Config Fact[map[string]kafka.BrokerConfig] `json:"-"`

	// ReplicaEnds is the broker's part of [Cluster.ReplicaEnds].
	ReplicaEnds map[metadata.TopicPartition]metalog.OffsetAndEpoch `json:"-"`
}

// IsNearlyFull reports whether at least 95% of the disk of a log directory is in use.
func IsNearlyFull(dir kafka.LogDir) bool {
	fivePercent := dir.TotalBytes / 20
	return dir.TotalBytes > 0 && dir.FreeBytes <= fivePercent
}

// ReplicaEnds holds the log ends that running brokers have reported, by node ID and partition name.
// A replica without an entry is unknown, not empty.
type ReplicaEnds map[int32]map[string]metalog.OffsetAndEpoch

// FindProbe returns the results of querying the broker with the given ID, or nil.
func FindProbe(probes []*BrokerProbe, id int32) *BrokerProbe {
	probe, _ := sliceutil.Find(probes, func(probe *BrokerProbe) bool { return probe.NodeID == id })
	return probe
}
