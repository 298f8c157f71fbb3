package collect

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file gives access to the metadata logs themselves, for reports that show their records.

// StoredLogs returns the metadata logs on the disks of a cluster's nodes, the most up-to-date
// first. It omits the logs that cannot be opened. cluster must be an element of r.Clusters.
func (r *Result) StoredLogs(cluster *facts.Cluster) []*metalog.Log {
	inputs := r.inputsOf(cluster)
	if inputs == nil {
		return nil
	}

	var logs []*metalog.Log
	var ends []*facts.MetadataLog
	for _, node := range cluster.Nodes {
		log := inputs.Logs[node]
		if log == nil && node.Ready { // the checks do not need the log of a ready node
			log = facts.Gather(func() (*metalog.Log, error) { return ondisk.OpenMetadataLog(node) }).Value
		}
		if log == nil || log.IsTopic {
			continue
		}
		if end := facts.Gather(log.End); end.Known() {
			logs = append(logs, log)
			ends = append(ends, &facts.MetadataLog{EndOffset: end.Value.Offset, EndEpoch: end.Value.Epoch})
		}
	}

	if newest := facts.NewestLog(ends); newest > 0 {
		logs = slices.Concat(logs[newest:newest+1], logs[:newest], logs[newest+1:])
	}
	return logs
}

// ReadLeaderLog passes the metadata log of a cluster's active controller to read. It returns false
// without calling read if that controller has not provided its metadata before.
func (r *Result) ReadLeaderLog(cluster *facts.Cluster, read func(*metalog.Log) error) (hasLeader bool, err error) {
	inputs := r.inputsOf(cluster)
	if inputs == nil || !inputs.Metadata.Known() || inputs.View != nil || inputs.LeaderRoute() == nil {
		return false, nil
	}
	return true, r.collector.Connector.ReadClusterLog(inputs.LeaderRoute().Options, read)
}

// inputsOf returns nil for the facts that belong to no particular cluster.
func (r *Result) inputsOf(cluster *facts.Cluster) *online.Cluster {
	inputs, _ := sliceutil.Find(r.collector.clusters, func(c *online.Cluster) bool { return c.Facts == cluster })
	return inputs
}
