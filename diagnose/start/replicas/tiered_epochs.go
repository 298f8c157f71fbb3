package replicas

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

var tieredEpochsMissing = finding.Register(finding.Rule{
	Slug:     "tiered-epochs-missing",
	Severity: finding.Error,
	What: "A replica of a tiered partition has no leader-epoch-checkpoint file, or the file lacks the leader " +
		"epochs of the records in remote storage.",
	Why: "Kafka does not restore the missing leader epochs. When the replica becomes the leader, it deletes the " +
		"segments of those epochs from remote storage, even if another replica is intact.",
	Fix: "Before you start the broker, copy leader-epoch-checkpoint from an intact replica that has the same end " +
		"offset.",
	HelpTopic: advice.TieredRunbook,
	Risky:     risky.CopyLeaderEpochs,
})

// TieredEpochsCheck finds the replicas that will make Kafka delete remote segments. The leader
// deletes every segment whose epochs are older than the first one in its leader-epoch-checkpoint,
// regardless of retention (RemoteLogManager.cleanupExpiredRemoteLogSegments; seen on 4.3.1).
var TieredEpochsCheck = &check.Check{
	Subject:      "the replicas",
	Rules:        []*finding.Rule{tieredEpochsMissing},
	Needs:        facts.KindReplicas,
	Wants:        facts.KindMetadataLog,                // it may be the only evidence that a topic is tiered
	Provisional:  []*finding.Rule{tieredEpochsMissing}, // the repair depends on the current ISR
	BrokersOnly:  true,
	FindsHazards: true,
	EachNode:     checkTieredEpochs,
}

// epochLoss describes whether a tiered replica has lost leader epochs.
type epochLoss int

const (
	epochsIntact    epochLoss = iota
	epochsLost                // the replica has no leader epochs, although it needs them
	epochsMayBeLost           // leader epochs are missing, but remote segments may not need them
)

func checkTieredEpochs(p *check.Pass, n *check.Node) {
	affected := map[epochLoss][]check.StoredReplica{}
	for _, dir := range n.LoadedDirectories() {
		contents := dir.Contents.Value
		if !contents.Summary().HasNoEpochs && len(contents.Tiering.Replicas) == 0 {
			continue // epochLossOf would find every replica intact
		}
		for found := range contents.Replicas.All() {
			r := check.StoredReplica{Replica: found, Dir: dir}
			if loss := epochLossOf(r); loss != epochsIntact && p.DependsOnRemoteData(&found) && staysOn(p, n, r) {
				affected[loss] = append(affected[loss], r)
			}
		}
	}

	if lost := affected[epochsLost]; len(lost) > 0 {
		p.Hazard(check.Hazard{Finding: describeEpochLoss(p, n, lost), Affected: replicaNames(lost)})
	}
	if doubtful := affected[epochsMayBeLost]; len(doubtful) > 0 {
		f := describeEpochLoss(p, n, doubtful)
		f.Severity = finding.Warning
		// A warning does not keep the broker from starting, and the repair is for a stopped one.
		f.Fix = finding.Fixf("If %s has started since this check, stop it and repeat the check.", n.Title()).
			Does(finding.Stop(n.NodeID)).Then(f.Fix)
		p.Report(f.WithEvidence("the leader epochs do not reach back to the checkpointed log start offset"))
	}
}

// epochLossOf judges the leader epochs of a replica, on the assumption that it is tiered.
func epochLossOf(r check.StoredReplica) epochLoss {
	if r.LacksEpochFile || (r.HasEmptyEpochFile && r.HasRecords) {
		return epochsLost
	}

	// The remaining states are normal if the partition has no records before its local ones.
	// For example, a follower clears the file when it catches up with an empty partition.
	checkpoint, _ := r.TieredCheckpoint()
	if !checkpoint.HasRemoteOnlyRecords() {
		return epochsIntact
	}

	// After a crash, the checkpoint can be older than the deletion of the remote segments.
	switch {
	case r.HasEmptyEpochFile && r.Dir.CleanShutdown:
		return epochsLost
	case r.HasEmptyEpochFile:
		return epochsMayBeLost
	case r.Dir.CleanShutdown && len(r.Epochs) > 0 && r.Epochs[0].Offset >= r.FirstSegmentOffset:
		return epochsMayBeLost // the broker has already run without the file
	default:
		return epochsIntact
	}
}

// placementOf returns a replica's partition in the best metadata, if that has it.
func placementOf(p *check.Pass, r check.StoredReplica) (image.Partition, bool) {
	metadata := p.BestMetadata()
	if metadata == nil {
		return image.Partition{}, false
	}
	return metadata.Topics.ByID(r.TopicID).Partition(r.Partition)
}

// staysOn reports whether a broker may keep a replica, rather than delete it or mark it as stray.
func staysOn(p *check.Pass, n *check.Node, r check.StoredReplica) bool {
	if p.Metadata == nil || p.MetadataSource == check.FromOwnCopy {
		return true // the metadata may be older than the replica
	}
	partition, exists := placementOf(p, r)
	return exists && slices.Contains(partition.Replicas, n.NodeID)
}

// describeEpochLoss returns a finding with the repair of some replicas.
func describeEpochLoss(p *check.Pass, n *check.Node, replicas []check.StoredReplica) finding.Finding {
	f := tieredEpochsMissing.At(finding.Place{File: n.File},
		"%s is missing the leader epochs of %s", n.Title(), text.Count(len(replicas), "tiered partition"))
	f.Fix = restoreEpochsFix(p, n, replicas)
	return f.WithEvidence("partitions: " + listReplicaNames(replicas))
}

// tieredReplicaOfEpochFile returns the replica to which a file in dir belongs, and whether the file
// holds leader epochs on which remote segments depend.
func tieredReplicaOfEpochFile(p *check.Pass, dir *facts.Directory, file string) (facts.Replica, bool) {
	found, isOfReplica := dir.Contents.Value.Replicas.Find(filepath.Base(filepath.Dir(file)))
	return found, isOfReplica && filepath.Base(file) == facts.LeaderEpochFile && p.DependsOnRemoteData(&found)
}

// corruptCheckpointsFix returns the repair of the checkpoint files in dir that Kafka cannot parse.
func corruptCheckpointsFix(p *check.Pass, n *check.Node, dir *facts.Directory, files []string) finding.Fix {
	var dispensable []string
	var tiered []check.StoredReplica
	for _, file := range files {
		if found, isTiered := tieredReplicaOfEpochFile(p, dir, file); isTiered {
			tiered = append(tiered, check.StoredReplica{Replica: found, Dir: dir})
		} else {
			dispensable = append(dispensable, file)
		}
	}

	var fix finding.Fix
	if len(dispensable) > 0 {
		instruction := "Rename the corrupt file so that Kafka recreates it."
		if len(dispensable) > 1 {
			instruction = "Rename the corrupt files so that Kafka recreates them."
		}
		fix = finding.Advice(instruction).Run(finding.MoveAllAside(dispensable)).
			Risky(risky.RenameCorruptCheckpoint, risky.Observed{risky.CheckpointIsDispensable: true})
	}
	if len(tiered) == 0 {
		return fix
	}

	needed := "this file"
	if len(files) > 1 {
		needed = "the leader epochs of a tiered partition"
	}
	return finding.Forbidf(finding.Start(n.NodeID),
		"Do not start the broker without %s, or Kafka will delete the partition's records in remote storage.", needed).
		Then(fix).Then(restoreEpochsFix(p, n, tiered))
}

// restoreEpochsFix returns the best ways to give tiered replicas their leader epochs again.
func restoreEpochsFix(p *check.Pass, n *check.Node, replicas []check.StoredReplica) finding.Fix {
	// The command contains the entries, because the other replica can be on another machine.
	const maxEpochsInCommand = 200

	var copied, refetched, unreplicated, undecided []check.StoredReplica
	var contents []string
	peers := map[int32]bool{}
	for _, r := range replicas {
		peer, epochs := findEqualReplica(p, n, r)
		partition, isPlaced := placementOf(p, r)
		switch {
		case peer != nil && len(epochs) <= maxEpochsInCommand:
			copied = append(copied, r)
			contents = append(contents, strings.ReplaceAll(string(metalog.MarshalEpochs(epochs)), "\n", `\n`))
			peers[peer.NodeID] = true
		case isPlaced && infer.HasRunningCandidate(p, n, &partition) && !partition.IsCandidate(n.NodeID):
			// A follower that starts empty rebuilds its epochs from remote storage (seen on 4.3.1). The
			// leader's file is no substitute, because it would hide a divergence of the two logs.
			refetched = append(refetched, r)
		case isPlaced && len(partition.Replicas) == 1:
			unreplicated = append(unreplicated, r)
		default:
			undecided = append(undecided, r)
		}
	}

	var fix finding.Fix
	if len(copied) > 0 {
		fix = fix.Thenf("Copy the leader epochs of %s from %s, where the end offset is the same.",
			listReplicaNames(copied), text.Nodes("node", sliceutil.SortedKeys(peers))).
			Run(finding.Sequence(moveCorruptEpochFiles(copied), writeEpochsCommand(copied, contents))).
			Risky(risky.CopyLeaderEpochs, risky.Observed{risky.PeerHasSameLog: true})
	}
	if len(refetched) > 0 {
		fix = fix.Thenf("Set %s aside, so that %s copies the records from the leader.",
			listReplicaNames(refetched), n.Title()).
			Run(finding.Sequence(moveCorruptEpochFiles(refetched), setReplicasAside(p, refetched, "epochs"))).
			Risky(risky.RefetchReplica,
				risky.Observed{risky.OtherReplicaCanLead: true, risky.BrokerCannotBeElected: true})
	}
	if len(unreplicated) > 0 {
		fix = fix.Thenf("No other broker has a replica of %s. To repair %s, follow the runbook.",
			listReplicaNames(unreplicated), facts.LeaderEpochFile).See(advice.TieredRunbook)
	}
	if len(undecided) > 0 {
		fix = fix.Casef("If another stopped broker has a replica of %s with the same end offset",
			listReplicaNames(undecided)).
			Thenf("Pass both brokers to 'kraftctl preflight' to get a command that repairs %s.",
				facts.LeaderEpochFile).
			Casef("Otherwise").
			Thenf("Start the other brokers and run kraftctl again.").Does(finding.StartOthers(n.NodeID)).
			See(advice.TieredRunbook)
	}
	return fix
}

// moveCorruptEpochFiles renames the leader-epoch-checkpoint files of replicas that Kafka cannot parse.
// It returns the zero Command if there are none.
func moveCorruptEpochFiles(replicas []check.StoredReplica) finding.Command {
	var files []string
	for _, r := range replicas {
		if hasBadFile(r, facts.LeaderEpochFile, facts.CorruptCheckpoint, facts.NonNumericLeaderEpoch) {
			files = append(files, epochFileOf(r))
		}
	}
	if len(files) == 0 {
		return finding.Command{}
	}
	return finding.MoveAllAside(files)
}

// writeEpochsCommand writes contents[i], a format for printf, to the leader-epoch-checkpoint of replicas[i].
func writeEpochsCommand(replicas []check.StoredReplica, contents []string) finding.Command {
	if len(replicas) == 1 {
		return finding.NewCommand("printf", contents[0]).WriteTo(epochFileOf(replicas[0]))
	}
	var rows [][]string
	for i, r := range replicas {
		rows = append(rows, []string{contents[i], epochFileOf(r)})
	}
	return finding.ForEach(rows, `printf "$1" > "$2"`)
}

func epochFileOf(r check.StoredReplica) string {
	return filepath.Join(r.Path(), facts.LeaderEpochFile)
}

// findEqualReplica returns another stopped broker that has the same log as r and intact leader
// epochs, and those epochs. It returns nil if there is none.
func findEqualReplica(p *check.Pass, n *check.Node, r check.StoredReplica) (*check.Node, []metalog.EpochStart) {
	for _, other := range p.Nodes {
		peer, exists := other.FindReplica(r.Name)
		if other != n && exists && canLendEpochs(peer, r) {
			return other, peer.Epochs
		}
	}
	return nil, nil
}

// canLendEpochs reports whether the leader epochs of peer are intact, and describe the log of r too.
func canLendEpochs(peer, r check.StoredReplica) bool {
	if len(peer.Epochs) == 0 {
		return false
	}
	if epochLossOf(peer) != epochsIntact {
		return false
	}
	if peer.TopicID != r.TopicID {
		return false // one of them belongs to an earlier topic with the same name
	}
	if peer.EndOffset != r.EndOffset {
		return false // the longer log may have epochs that the other lacks
	}
	if !r.HasRecords {
		return true // no local record can contradict the epochs
	}
	// Logs of the same length have diverged if different leaders wrote their last records.
	return r.LastBatchEpoch == epochBefore(&peer.Replica, peer.EndOffset)
}

// epochBefore returns the leader epoch of a replica's last record before an offset, or -1 if
// there is none. That record may be only in remote storage.
func epochBefore(r *facts.Replica, offset int64) int32 {
	for _, start := range slices.Backward(r.Epochs) {
		if start.Offset < offset {
			return start.Epoch
		}
	}
	return -1
}
