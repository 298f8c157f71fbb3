package online

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
)

// QueryState returns the results of [Querier.ContactClusters] and, if no controller has provided
// the metadata, the state in the newest log that the user passed.
func (q *Querier) QueryState(cluster *Cluster) *facts.Cluster {
	collected := &facts.Cluster{Time: q.Now(), Partial: true, LiveMetadata: cluster.Metadata}
	collected.BrokerView = cluster.View
	for _, r := range cluster.Routes {
		collected.Quorums = append(collected.Quorums, r.QuorumQuery)
	}
	if cluster.Metadata.Known() {
		collected.Contacts, collected.AdvertisedHosts = q.contactNodes(cluster)
		collected.RemoteConfigs = remoteConfigsOf(nil, collected.Contacts)
	}
	if cluster.View != nil {
		addDynamicConfigs(cluster.Metadata.Value.Image, collected.RemoteConfigs)
	}
	cluster.addProgress(q.Connector)
	if len(cluster.Disks) > 0 && !cluster.Metadata.Known() {
		collected.StoredMetadata = ondisk.LoadNewestState(cluster.Disks)
	}
	return collected
}
