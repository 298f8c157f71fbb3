// This file repeats the queries whose answers may only have shown a change in progress.

package online

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// TakeSecondLook repeats the queries whose results may have changed during the pause. Unless only the
// state is needed, it calls readFiles once it has the metadata.
func (q *Querier) TakeSecondLook(cluster *Cluster, readFiles func(*facts.SecondLook)) {
	leader := cluster.metadataRoute()
	if leader == nil {
		return
	}

	look := &facts.SecondLook{}
	cluster.Facts.SecondLook = look
	if leader.Status.Known() { // otherwise, the query could wait for another timeout
		look.Quorum = describeQuorum(q.Connector, leader.Options)

		// A leader that was elected during the pause may not have heard from its followers yet.
		if look.Quorum.Known() && look.Quorum.Value.LeaderEpoch != leader.Status.Value.LeaderEpoch {
			time.Sleep(facts.SettlingTime)
			q.Opener.Kafka.RefreshSession()
			look.Quorum = describeQuorum(q.Connector, leader.Options)
		}
	}
	if look.Quorum.Known() {
		look.StoppedBrokers = q.findStoppedBrokers(cluster, look.Quorum.Value)
	}
	switch {
	case q.IsStateOnly:
		return
	case cluster.View != nil:
		look.Metadata = q.readViewAgain(cluster)
	case cluster.Metadata.Known():
		look.Metadata = fetchMetadata(q.Connector, leader.Options)
	}

	readFiles(look)
	look.Brokers = q.probeBrokersAgain(cluster)
	look.BrokerConfigs = q.queryAllConfigs(cluster)
	if look.Metadata.Known() {
		q.addStartedBrokers(cluster, look.Metadata)
	}
}

// addStartedBrokers adds the answers of the brokers that were unfenced between the first metadata and
// latest. The verdict rests on the latest metadata, and needs an answer from each unfenced broker in it.
func (q *Querier) addStartedBrokers(cluster *Cluster, latest facts.Fact[*facts.Metadata]) {
	hasStarted := func(id int32) bool {
		before := cluster.Metadata.Value.Brokers[id]
		return !latest.Value.Brokers[id].Fenced && (before == nil || before.Fenced)
	}
	if !slices.ContainsFunc(sliceutil.SortedKeys(latest.Value.Brokers), hasStarted) {
		return
	}

	later := *cluster
	later.Metadata = latest
	collected := cluster.Facts
	collected.Contacts, collected.AdvertisedHosts = q.contactNodes(&later)
	collected.BrokerProbes = append(collected.BrokerProbes, q.probeBrokers(&later, hasStarted)...)
	collected.RemoteConfigs = remoteConfigsOf(collected.BrokerProbes, collected.Contacts)
}
