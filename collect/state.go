// This file collects only the state of a cluster; see [State].

package collect

import (
	"cmp"

	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// queryState returns the results of [querier.contact] and, if no controller has provided the
// metadata, the state in the newest log that the user passed.
func (q *querier) queryState(cluster *clusterInputs) *Cluster {
	facts := &Cluster{Time: q.now(), Partial: true, LiveMetadata: cluster.metadata}
	facts.BrokerView = cluster.view
	for _, r := range cluster.routes {
		facts.Quorums = append(facts.Quorums, r.QuorumQuery)
	}
	if cluster.metadata.Known() {
		facts.Contacts, facts.AdvertisedHosts = q.contactNodes(cluster)
		facts.RemoteConfigs = remoteConfigsOf(nil, facts.Contacts)
	}
	if len(q.brokerKeys) > 0 {
		facts.TLSListeners = facts.probeUnqueriedListeners(q.connector)
		for _, contact := range facts.Contacts {
			probe := &BrokerProbe{NodeID: contact.NodeID, Failure: contact.Failure, LogDirs: contact.logDirs}
			facts.BrokerProbes = append(facts.BrokerProbes, probe)
		}
	}
	if cluster.view != nil {
		addDynamicConfigs(cluster.metadata.Value.Image, facts.RemoteConfigs)
	}
	cluster.addProgress(q.connector)
	if len(cluster.disks) > 0 && !cluster.metadata.Known() {
		facts.StoredMetadata = loadNewestState(cluster.disks)
	}
	return facts
}

// loadNewestState replays only the most up-to-date of the metadata logs on the disks. The fact is
// unknown if one of the logs cannot be opened, because that log may be the newest.
func loadNewestState(all []*nodeDisks) Fact[StoredMetadata] {
	var candidates []*nodeDisks
	var ends []*MetadataLog
	for _, disks := range all {
		if !disks.log.Known() {
			return NotKnown[StoredMetadata](disks.log.Reason)
		}
		log := disks.log.Value
		if log == nil || log.IsTopic {
			continue
		}

		end := gather(log.End)
		if !end.Known() {
			return NotKnown[StoredMetadata](end.Reason)
		}
		// A log that ends at offset 0 can still have a corrupt segment, which loadState reports.
		if end.Value.Offset > 0 || len(log.Segments) > 0 {
			candidates = append(candidates, disks)
			ends = append(ends, &MetadataLog{EndOffset: end.Value.Offset, EndEpoch: end.Value.Epoch})
		}
	}
	if len(candidates) == 0 {
		return NotKnown[StoredMetadata](noStoredRecords)
	}
	return loadState(candidates[NewestLog(ends)])
}

// loadState replays the metadata log on a node's disks. The fact is unknown if the replay meets
// corrupt data.
func loadState(disks *nodeDisks) Fact[StoredMetadata] {
	log := disks.log.Value

	var damage *metalog.Damage
	state := gather(func() (*image.Image, error) {
		return image.Load(log, image.End, func(found *metalog.Damage) {
			if !found.Tail { // an incomplete last batch is normal while the node is writing
				damage = cmp.Or(damage, found)
			}
		})
	})

	// Damage can hide the features from the replay.
	var unsupported error
	if damage != nil {
		unsupported = distribution.CheckLogs(log)
	} else if state.Known() {
		unsupported = distribution.CheckFeatures(log.LogDir().Path, state.Value.Features)
	}

	switch {
	case unsupported != nil:
		return NotKnown[StoredMetadata](fileErrorReason(unsupported))
	case damage != nil:
		return NotKnown[StoredMetadata](Reason{Cause: LocalError, Message: damage.Describe()})
	case !state.Known():
		return NotKnown[StoredMetadata](state.Reason)
	case state.Value.Provenance.Timestamp <= 0: // only the records that formatting wrote
		return NotKnown[StoredMetadata](noStoredRecords)
	}

	stored := StoredMetadata{Directory: log.LogDir().Path, ClusterID: disks.clusterID, State: &Metadata{state.Value}}
	if quorumState, err := log.Quorum(); err == nil {
		stored.QuorumState = &quorumState
	}
	return Observe(stored)
}
