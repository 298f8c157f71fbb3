// Package impact predicts what a cluster loses while some of its nodes are down.
//
// A [Cluster] wraps the state from the metadata log. [Cluster.PredictOutage] returns a
// [Report] with the [Effect] of an outage on each partition and on the controller quorum.
// [Cluster.Rolling], [Cluster.Parallel] and [Cluster.Next] use such reports to order the
// steps of a rolling restart. The package does not contact the cluster.
package impact

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// An Effect is the consequence of an outage for a partition. Greater values are worse.
type Effect uint8

// The effects, from the mildest to the worst.
const (
	None          Effect = iota // reads and writes work as before
	LastCopy                    // only one of several replicas remains in sync
	RefusesWrites               // producers with acks=all get NOT_ENOUGH_REPLICAS
	LosesRecords                // an unclean election may choose a replica that lacks records
	Offline                     // the partition has no leader
)

var effectNames = [...]string{
	None:          "none",
	LastCopy:      "last-copy",
	RefusesWrites: "refuses-writes",
	LosesRecords:  "loses-records",
	Offline:       "offline",
}

// String returns the name of the effect, as used in JSON.
func (e Effect) String() string { return effectNames[e] }

// MarshalText implements [encoding.TextMarshaler].
func (e Effect) MarshalText() ([]byte, error) { return []byte(e.String()), nil }

// A Cluster is the input of a prediction.
type Cluster struct {
	topicconfig.StaticConfigs

	// State is the cluster's metadata, including the voters of a static quorum.
	State *image.Image
	// Silent lists nodes that are not fetching from the active controller. They count as
	// down, regardless of State.
	Silent []int32
	// LacksLog is true if State comes from a broker instead of the metadata log.
	LacksLog bool

	// restarted has the nodes that a simulated rolling restart has brought back. They count
	// as up and in sync, regardless of State and Silent.
	restarted map[int32]bool
	// evaluations, if not nil, counts how often the effect on a partition is computed. Tests
	// use it to check that the work does not grow with the number of brokers.
	evaluations *int
}

// countEvaluation records that the effect on a partition is computed.
func (c *Cluster) countEvaluation() {
	if c.evaluations != nil {
		*c.evaluations++
	}
}

// assumedMinISR is the entry of [Report.Assumed] for Kafka's default of [facts.MinISR].
const assumedMinISR = facts.MinISR + "=" + facts.DefaultMinISR

// A Partition is the predicted state of a partition during an outage.
type Partition struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Effect    Effect  `json:"effect"`
	Leader    int32   `json:"leader"` // -1 if there is no leader
	InSync    []int32 `json:"isr"`
	MinISR    int     `json:"minIsr"` // in-sync replicas required for acks=all
	// WaitsFor lists the unavailable replicas that can lead an offline partition when they
	// return.
	WaitsFor []int32 `json:"waitsForNodeIds"`

	isMinISRAssumed bool
}

// TopicPartition identifies the partition.
func (p Partition) TopicPartition() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: p.Topic, Partition: p.Partition}
}

// A Quorum is the predicted state of the controller quorum during an outage.
type Quorum struct {
	Voters   []int32 `json:"voterIds"`
	Left     []int32 `json:"remainingNodeIds"` // the voters that stay up
	Majority bool    `json:"hasMajority"`      // whether Left can elect a leader and commit
}

// jsonVersion is the version of the JSON forms of [Report] and [Next].
const jsonVersion = 1

// A Report describes an outage of some nodes. Its JSON form is stable at version 1.
type Report struct {
	Version int     `json:"version"`
	Down    []int32 `json:"downNodeIds"` // the nodes that the outage stops
	// Partitions lists the partitions that the outage makes worse, worst first.
	Partitions []Partition `json:"partitions"`
	// Already counts the partitions that are degraded or offline anyway, and that the
	// outage does not make worse.
	Already int `json:"alreadyAffectedCount"`
	// Pausing counts the partitions that stay online, but would stall until the broker's
	// session expires (broker.session.timeout.ms) if a node crashed instead of shutting down.
	Pausing int `json:"pausingAfterCrashCount"`
	// Quorum is nil if the voters are unknown.
	Quorum *Quorum `json:"quorum,omitempty"`
	// Assumed lists, as key=value, Kafka's defaults that were used because neither the
	// metadata nor the static configs have a value.
	Assumed []string `json:"assumed"`

	worst    Effect // worst effect in Partitions
	doubtful int    // the number of Partitions for which [isDoubtful] is true
}

// Loss reports whether the outage affects availability or can lose records.
func (r *Report) Loss() bool { return r.losses().isCertain() }

// MayRejectWrites reports whether the outage causes no loss with Kafka's default for [facts.MinISR],
// which the prediction had to assume, but would cause one with a value of 2.
func (r *Report) MayRejectWrites() bool { return r.losses().mayRejectWrites }

// AssumesMinISR reports whether the prediction rests on Kafka's default for [facts.MinISR].
func (r *Report) AssumesMinISR() bool { return slices.Contains(r.Assumed, assumedMinISR) }

// PredictOutage predicts the outage of the nodes in down.
func (c *Cluster) PredictOutage(down []int32) *Report {
	before := c.newScenario()
	after := c.newScenario(down...)
	for topic, p := range c.State.Topics.All() {
		// Skip the partitions that are fully in sync and that the outage does not touch.
		if !before.configs.IsShortOfReplicas(topic.Name, &p) && !after.stopsInSyncReplica(&p) {
			continue
		}
		effectBefore := before.predict(topic.Name, &p).Effect
		after.add(topic.Name, &p, effectBefore)
	}
	return after.report()
}

// MayHaveNode reports whether id can belong to a node of the cluster. Any ID can if the voters are unknown.
func (c *Cluster) MayHaveNode(id int32) bool {
	voters := c.voters()
	isRegistered := c.State.Brokers[id] != nil || c.State.Controllers[id] != nil
	return isRegistered || len(voters) == 0 || slices.Contains(voters, id) || c.State.Topics.HasReplicaOn(id)
}

// quorum predicts the quorum without the nodes in down, or returns nil if the voters are
// unknown.
func (c *Cluster) quorum(down []int32) *Quorum {
	q := &Quorum{Voters: c.voters(), Left: []int32{}}
	if len(q.Voters) == 0 {
		return nil
	}

	for _, id := range q.Voters {
		isAlreadyDown := slices.Contains(c.Silent, id) && !c.restarted[id]
		if !isAlreadyDown && !slices.Contains(down, id) {
			q.Left = append(q.Left, id)
		}
	}
	q.Majority = majority.Reached(len(q.Left), len(q.Voters))
	return q
}

// voters returns the sorted IDs of the voters.
func (c *Cluster) voters() []int32 { return sliceutil.SortedKeys(c.State.Voters) }
