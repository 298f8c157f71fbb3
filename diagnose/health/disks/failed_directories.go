package disks

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// FailedDirectoriesCheck reports the failed log directories that only the metadata shows. A broker reports
// a failure to the controller, which removes the directory from the broker's registration (KIP-858).
var FailedDirectoriesCheck = &check.Check{
	Subject:  "the disks of the brokers",
	Metadata: check.ObservedMetadata,
	Cluster:  checkFailedDirectories,
}

// offlineReplicas are the replicas of one broker that are assigned to directories it does not have.
type offlineReplicas struct {
	partitions  text.Sample
	topics      []string
	directories []string
}

func checkFailedDirectories(p *check.Pass) {
	state, source := p.ObservedMetadata()
	if state == nil {
		return
	}

	offline := findOfflineReplicas(state)
	for _, id := range sliceutil.SortedKeys(offline) {
		// A new registration can lack a directory because an operator has replaced the disk.
		if state.Brokers[id].IsNew || hasBetterEvidence(p, state.Brokers[id]) {
			continue
		}

		replicas := offline[id]
		f := clusterrules.LogDirectoryOffline.At(p.PlaceOfNode(id, source),
			"broker %d has lost a log directory with %s", id, text.Count(replicas.partitions.Len(), "replica"))
		f.NodeID = &id
		f.AddTopics(replicas.topics...)
		f.Why = "Replicas in a failed log directory are offline."
		f.Fix = failedDiskFix(id)
		p.Report(f.WithEvidence("directory ID: "+text.And(replicas.directories),
			"partitions: "+replicas.partitions.String()))
	}
}

// findOfflineReplicas returns the replicas in missing log directories, by the ID of a registered broker.
func findOfflineReplicas(state *image.Image) map[int32]*offlineReplicas {
	offline := map[int32]*offlineReplicas{}
	for topic, partition := range state.Topics.Unsettled() {
		for i, id := range partition.Replicas {
			if broker := state.Brokers[id]; broker == nil || broker.HasOnlineReplica(&partition) {
				continue
			}
			if offline[id] == nil {
				offline[id] = &offlineReplicas{}
			}

			replicas := offline[id]
			replicas.partitions.Add(func() string { return check.PartitionName(topic, &partition) })
			if len(replicas.topics) == 0 || replicas.topics[len(replicas.topics)-1] != topic.Name {
				replicas.topics = append(replicas.topics, topic.Name)
			}
			if directory := partition.Directories[i].String(); !slices.Contains(replicas.directories, directory) {
				replicas.directories = append(replicas.directories, directory)
			}
		}
	}
	return offline
}

// hasBetterEvidence reports whether another check examines the directories of a broker, and knows their paths.
func hasBetterEvidence(p *check.Pass, broker *image.Broker) bool {
	if probe := facts.FindProbe(p.Cluster.BrokerProbes, broker.ID); probe != nil && probe.LogDirs.Known() {
		return true
	}
	local := p.LocalNode(broker.ID)
	return local != nil && (!local.Facts.Ready || hasDroppedDirectories(broker, local))
}
