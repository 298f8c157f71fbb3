package reconcile

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// cluster is an [Input] with the indexes that the decisions need.
type cluster struct {
	in      *Input
	brokers map[int32]*broker // by broker ID
	index   *replicaIndex     // the replicas that were found on the disks
	hasELR  bool              // eligible leader replicas are enabled

	deletedTopics map[clusterid.ID]bool // the result of [Input.FindDeletedTopics]
	superseded    map[clusterid.ID]bool // the older IDs in [Result.Recreations]

	remote *facts.RemoteStorage // which partitions have records in remote storage
	// mayBeTiered has the IDs of the topics in [Result.TieredTopics].
	mayBeTiered map[clusterid.ID]bool

	// hasSeenAllBrokers is true if every broker that may have been running is dead or has
	// a complete inventory.
	hasSeenAllBrokers bool

	// hasLostDisks is true if any broker or log directory is dead.
	hasLostDisks bool
}

// newCluster indexes the brokers and replicas in the input.
func newCluster(in *Input) (*cluster, error) {
	index, err := indexReplicas(in, examinedDirectories(in))
	if err != nil {
		return nil, err
	}
	c := &cluster{
		in:         in,
		brokers:    describeBrokers(in),
		index:      index,
		superseded: map[clusterid.ID]bool{},
		hasELR:     in.Metadata.Features[release.ELRFeature] > 0,
	}

	if in.FindDeletedTopics != nil {
		c.deletedTopics, err = in.FindDeletedTopics(index.topicsMissingFrom(&in.Metadata.Topics))
		if err != nil {
			return nil, err
		}
	}

	// All later decisions depend on this conclusion. The caller's input stays unchanged.
	if in.MetadataIsComplete && c.hasNewerReplicas() {
		c.in = new(*in)
		c.in.MetadataIsComplete = false
	}
	c.remote = newRemoteStorage(c.in, index.directories)

	// The assignments are not decided yet, so only the registrations are considered.
	noAssignments := map[int32]bool{}
	c.hasSeenAllBrokers = len(c.unseenBrokers(noAssignments)) == 0

	// A dead node that is only a controller held no replicas.
	isBroker := func(id int32) bool { return !slices.Contains(in.DeadControllers, id) }
	c.hasLostDisks = len(in.DeadDirectories) > 0 || slices.ContainsFunc(in.DeadNodes, isBroker)
	return c, nil
}

// hasNewerReplicas reports whether a disk shows a change that the metadata lacks. Brokers act
// only on committed metadata, so the metadata is then incomplete, whatever the voters' logs show.
func (c *cluster) hasNewerReplicas() bool {
	var replicas []foundReplica
	for id, indexed := range c.index.topics {
		topic := c.in.Metadata.Topics.ByID(id)
		if topic == nil {
			// A snapshot does not record deletions, so an unknown topic may be a deleted one. Only a
			// broker that was down can have kept it, however.
			mayBeLeftover := !slices.ContainsFunc(c.brokersOfTopic(id), func(id int32) bool { return !c.isFenced(id) })
			if !c.deletedTopics[id] && !mayBeLeftover {
				return true
			}
			continue
		}

		for _, found := range indexed.partitions {
			partition, exists := topic.Partition(found.number)
			if !exists {
				return true // A topic never loses partitions.
			}
			ev := c.gatherEvidence(id, &partition, replicas)
			if ev.isMetadataOutdated {
				return true
			}
			replicas = ev.replicas
		}
	}
	return false
}

// isFenced reports whether a broker is registered and fenced.
func (c *cluster) isFenced(id int32) bool {
	registration := c.in.Metadata.Brokers[id]
	return registration != nil && registration.Fenced
}

// unknownBroker stands in for a broker that is neither registered nor inventoried. It
// must not be modified.
var unknownBroker = &broker{}

// broker returns what is known about a broker. The result is never nil.
func (c *cluster) broker(id int32) *broker {
	if b := c.brokers[id]; b != nil {
		return b
	}
	return unknownBroker
}

// canLeadImmediately reports whether a broker can be elected leader as soon as the metadata
// log is recovered, because it is registered, is not fenced and keeps running.
func (c *cluster) canLeadImmediately(id int32) bool {
	registration := c.in.Metadata.Brokers[id]
	if registration == nil || registration.Fenced {
		return false
	}
	b := c.broker(id)
	return !b.willRestart && !b.isDead
}

// isShuttingDown reports whether the metadata shows a broker in the middle of a controlled
// shutdown.
func (c *cluster) isShuttingDown(id int32) bool {
	registration := c.in.Metadata.Brokers[id]
	return registration != nil && !registration.Fenced && registration.InControlledShutdown
}

// unseenBrokers returns the surviving brokers that may hold replicas but have no complete
// inventory. assigned is the set of brokers to which some partition is assigned.
func (c *cluster) unseenBrokers(assigned map[int32]bool) []int32 {
	mayHoldReplicas := maps.Clone(assigned)
	for _, id := range c.in.ExpectedBrokers {
		mayHoldReplicas[id] = true
	}
	for id, registration := range c.in.Metadata.Brokers {
		// A broker that was running may have received partitions that the metadata lacks.
		// A fenced broker without replicas was decommissioned.
		if !registration.Fenced && !c.in.MetadataIsComplete {
			mayHoldReplicas[id] = true
		}
	}
	return sliceutil.Filter(slices.Sorted(maps.Keys(mayHoldReplicas)), func(id int32) bool {
		b := c.broker(id)
		return !b.isDead && !b.isInventoried
	})
}
