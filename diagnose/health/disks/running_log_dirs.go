package disks

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// ReportedLogDirsCheck reports the log directories that running brokers describe as
// offline or nearly full.
var ReportedLogDirsCheck = &check.Check{
	Subject: "the disks of the brokers",
	Needs:   facts.KindBrokerProbes | facts.KindLiveMetadata,
	Cluster: checkReportedLogDirs,
}

func checkReportedLogDirs(p *check.Pass) {
	unreached := check.BrokerSkips{}
	withoutSize := check.BrokerSkips{}
	for _, probe := range p.Cluster.BrokerProbes {
		if probe.Failure != nil {
			unreached[probe.NodeID] = probe.Failure
			continue
		}
		if !probe.LogDirs.Known() {
			withoutSize[probe.NodeID] = &probe.LogDirs.Reason
			continue
		}

		// In a report about pods, this area would imply that their volumes were read.
		if leader := p.Cluster.LeaderQuery(); leader == nil || !leader.IsForwarded {
			p.MarkChecked(check.AreaDirectories)
		}
		for _, dir := range probe.LogDirs.Value {
			switch {
			case dir.IsOffline:
				reportOfflineLogDir(p, probe, dir)
			case dir.TotalBytes == 0:
				message := "the broker did not report the size of " + dir.Path
				withoutSize[probe.NodeID] = &facts.Reason{Message: message}
			case facts.IsNearlyFull(dir):
				reportFullLogDir(p, probe, dir)
			}
		}
	}
	unreached.Record(p, "the disks, transactions and reassignments")
	withoutSize.Record(p, "the free disk space")
}

// reportOfflineLogDir reports a log directory that a running broker has taken offline.
func reportOfflineLogDir(p *check.Pass, probe *facts.BrokerProbe, dir kafka.LogDir) {
	// With the broker's files, checkDroppedDirectories can find the cause.
	broker := p.Cluster.LiveMetadata.Value.Brokers[probe.NodeID]
	local := p.LocalNode(probe.NodeID)
	if local != nil && local.Facts.Ready && hasDroppedDirectories(broker, local) {
		return
	}

	p.Report(offlineLogDirFinding(advice.PlaceOfProbe(p, probe), probe.NodeID, dir))
}

func offlineLogDirFinding(place finding.Place, broker int32, dir kafka.LogDir) finding.Finding {
	f := clusterrules.LogDirectoryOffline.At(place, "log directory %s of broker %d is offline", dir.Path, broker)
	f.NodeID = &broker
	f.Severity = finding.Error
	f.Why = "Replicas in a failed log directory are offline."
	f.Fix = failedDiskFix(broker)
	return f
}

// fullDiskErrorPercent is the usage from which a nearly full disk is an error, not a warning.
const fullDiskErrorPercent = 97

// reportFullLogDir reports a nearly full disk together with its largest topics.
func reportFullLogDir(p *check.Pass, probe *facts.BrokerProbe, dir kafka.LogDir) {
	place := advice.PlaceOfProbe(p, probe)
	if p.LocalNode(probe.NodeID) != nil {
		place = finding.Place{File: dir.Path}
	}

	f := storage.DiskFull.At(place, "the disk of broker %d is %.0f%% full", probe.NodeID, usedPercent(dir))
	f.NodeID = &probe.NodeID
	f = f.WithEvidence(fmt.Sprintf("%s has %s free of %s",
		dir.Path, text.ByteSize(dir.FreeBytes), text.ByteSize(dir.TotalBytes)))
	if usedPercent(dir) < fullDiskErrorPercent {
		f.Severity = finding.Warning
	}

	f = storage.WithLargestTopics(f, bytesByTopic(dir), dir.TotalBytes)
	if p.Cluster.BrokerView != nil {
		dir.Replicas = nil // only the metadata log can justify the advice to delete a topic's records
	}
	f.Fix = freeSpaceAdvice(p, probe.NodeID, dir).See("full-disk")

	// The broker's report replaces what the file system has shown about the same disk.
	p.Supersede(f)
}

// bytesByTopic adds up the sizes of each topic's replicas in a log directory.
func bytesByTopic(dir kafka.LogDir) map[string]int64 {
	topicBytes := map[string]int64{}
	for _, replica := range dir.Replicas {
		topicBytes[replica.Topic] += replica.Bytes
	}
	return topicBytes
}

// largestFirst orders replicas by descending size, and then by name.
func largestFirst(a, b kafka.ReplicaSize) int {
	return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// freeSpaceAdvice returns the fix for a nearly full disk. It suggests halving the size of a
// topic's replica only if the topic takes up at least a tenth of the disk.
func freeSpaceAdvice(p *check.Pass, broker int32, dir kafka.LogDir) finding.Fix {
	metadata := p.Cluster.LiveMetadata.Value.Image
	defaults := runningRetentionDefaults(p, broker)
	topicBytes := bytesByTopic(dir)
	tenthOfDisk := dir.TotalBytes / 10
	for _, replica := range slices.SortedFunc(slices.Values(dir.Replicas), largestFirst) {
		if topicBytes[replica.Topic] < tenthOfDisk || !canHalveRetention(metadata, defaults, replica) {
			continue
		}
		halve := replicadiff.BrokerConnection(metadata).AlterConfigs(kafkatool.NamedEntity("topics", replica.Topic)).
			With(kafkatool.AddConfig(fmt.Sprintf("retention.bytes=%d", replica.Bytes/2))...)
		return finding.Advice("Enlarge the disk, or reassign partitions to other brokers.").
			Casef("Alternatively").
			Thenf("Reduce the retention of topic %s, which permanently deletes its oldest records.", replica.Topic).
			Run(halve).
			Risky(risky.ReduceRetention, risky.Observed{risky.RetentionAppliesToTopic: true})
	}

	mountPoint := finding.NewCommand("df", "--output=target", dir.Path).PipeTo(finding.NewCommand("tail", "-n", "1"))
	usage := finding.NewCommand("du", "-xk", "")
	usage.Substitution = &finding.Substitution{Command: mountPoint}
	return finding.Fixf("On the host of broker %d, see what uses the space.", broker).
		Run(usage.PipeTo(finding.NewCommand("sort", "-n")).PipeTo(finding.NewCommand("tail"))).
		Thenf("Enlarge the disk, reassign partitions to other brokers, or delete files that do not belong to Kafka.")
}

// runningRetentionDefaults returns the retention of topics without overrides on a running broker.
// The cleanup policy that the broker reports takes precedence over its configuration file.
func runningRetentionDefaults(p *check.Pass, broker int32) facts.RetentionPolicy {
	var file *config.Node
	if n := p.LocalNode(broker); n != nil {
		file = n.Node
	}
	defaults := facts.RetentionDefaults(p.Cluster.LiveMetadata.Value.Image, broker, file)
	if reported := p.Cluster.RunningConfigOf(broker).Value["log."+facts.CleanupPolicyKey].Value; reported != nil {
		return defaults.WithTopicConfigs(map[string]string{facts.CleanupPolicyKey: *reported})
	}
	return defaults
}

// canHalveRetention reports whether retention.bytes would shrink a replica. Kafka deletes only
// whole segments, and only if the topic's cleanup.policy includes delete.
func canHalveRetention(metadata *image.Image, defaults facts.RetentionPolicy, replica kafka.ReplicaSize) bool {
	const defaultSegmentBytes = 1 << 30

	configs := facts.TopicConfigs(metadata, replica.Topic)
	segmentBytes, err := strconv.ParseInt(configs["segment.bytes"], 10, 64)
	if err != nil {
		segmentBytes = defaultSegmentBytes
	}
	isInternal := strings.HasPrefix(replica.Topic, "_")
	isTiered := facts.HasRemoteStorageEnabled(metadata, replica.Topic)
	if !defaults.WithTopicConfigs(configs).Deletes || isInternal || isTiered {
		return false
	}
	return replica.Bytes/2 >= segmentBytes
}

// usedPercent returns how full the disk of a log directory is. Its size must be known.
func usedPercent(dir kafka.LogDir) float64 {
	return 100 * float64(dir.TotalBytes-dir.FreeBytes) / float64(dir.TotalBytes)
}

// failedDiskFix is the advice for a running broker with an offline log directory.
func failedDiskFix(broker int32) finding.Fix {
	return finding.Fixf("Look for disk errors in the server log of broker %d and in dmesg.", broker).
		Thenf("Once the disk is usable, restart the broker.").Does(finding.Restart(broker)).
		Casef("To replace the disk").Thenf("Follow the runbook.").See("lost-disk")
}
