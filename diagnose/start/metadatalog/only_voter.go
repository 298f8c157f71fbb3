// This file covers the only voter that has lost the metadata of its own replicas. No leader can supply
// that metadata, so the only fix is a recovery, whatever else the node lacks.

package metadatalog

import (
	"cmp"
	"crypto/sha256"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/metaprops"
)

// OnlyVoterLogCheck reports a node for which [replicasWithoutOnlyLog] has a result, and sets its LostLog.
var OnlyVoterLogCheck = &check.Check{
	Subject:      "the replicas",
	Needs:        check.DiskFacts | facts.KindVoters,
	BrokersOnly:  true,
	FindsHazards: true,
	EachNode:     checkOnlyVoterLog,
}

func checkOnlyVoterLog(p *check.Pass, n *check.Node) {
	replicas := replicasWithoutOnlyLog(p, n)
	if len(replicas) == 0 {
		return
	}
	f := lostOnlyLogFinding(p, n, replicas)
	n.LostLog = &f

	// A controller that has lost the voters of a dynamic quorum cannot elect itself, and a leader that
	// its configuration does not list may still contact it. Starting it therefore does no harm.
	if infer.ElectsItself(n) || infer.LosesOnlyCopy(n) || len(infer.PlannedDirectories(n.Facts)) > 0 {
		p.Hazard(check.Hazard{Finding: f, Affected: replicas})
	} else {
		p.Report(f)
	}
}

// LostOnlyLogHazard returns the hazard for the only node in cluster if it is the only voter, and has lost
// the metadata of its replicas.
func LostOnlyLogHazard(cluster *facts.Cluster) (hazard check.Hazard, found bool) {
	p := check.NewPass(cluster)
	n := p.AllNodes[0]
	replicas := replicasWithoutOnlyLog(p, n)
	if len(replicas) == 0 {
		return check.Hazard{}, false
	}

	return check.Hazard{Finding: lostOnlyLogFinding(p, n, replicas), Affected: replicas, Remedy: check.FixOnly}, true
}

// replicasWithoutOnlyLog decides whether a node is the only voter, and has replicas but no usable
// metadata log. It returns the sorted names of the replicas whose metadata is lost, or nil.
func replicasWithoutOnlyLog(p *check.Pass, n *check.Node) []string {
	if !dependsOnOwnLog(p, n) {
		return nil
	}

	// checkOnlyCopy and withLogRepair cover the records that are still on the disk.
	isEmpty := hasNoTraceOfLog(n)
	if !isEmpty && !lacksSegments(n) {
		return nil
	}

	// Among other nodes, the election decides, unless this node will certainly win it with an empty log.
	if hasOtherNodes(p, n) && !winsWithEmptyLog(n) {
		return nil
	}

	// Records that were certainly written can have changed any topic, for example by raising its retention.
	// Without that proof, a snapshot is usable unless topic records are newer than the snapshot.
	hasLostRecords := infer.LosesOnlyCopy(n) && len(forgottenVoters(n)) == 0
	concernsAll := isEmpty || hasLostRecords
	var names []string
	for r := range infer.ReplicasIn(n.LoadedDirectories()) {
		isNewerThanLog := r.HasRecords && !isInOwnLog(n, r.Replica)
		if concernsAll || isNewerThanLog {
			names = append(names, r.Name)
		}
	}
	slices.Sort(names)
	return names
}

// dependsOnOwnLog reports whether the metadata of a node's replicas can come only from the metadata log
// that was read.
func dependsOnOwnLog(p *check.Pass, n *check.Node) bool {
	if !n.IsBroker() {
		return false // it has no replicas
	}
	if !n.IsOnlyVoter() {
		return false // another voter may have the metadata
	}
	if p.Cluster.LiveMetadata.Known() {
		return false // a leader has answered, and the replicas are compared with its metadata
	}
	if !n.Facts.MetadataLog.Known() {
		return false // a log that could not be read is not lost
	}
	if infer.MayHaveLogElsewhere(n) {
		return false
	}
	return !infer.HasZooKeeperDisk(n) // the metadata of such replicas is in ZooKeeper
}

// hasNoTraceOfLog reports whether nothing is left of a node's metadata log.
func hasNoTraceOfLog(n *check.Node) bool {
	if n.HasMetadataRecords() {
		return false
	}
	if n.Log.Loss != nil {
		return false // other files show how far the log reached
	}
	return len(n.Log.RedundantSnapshots) == 0 // a corrupt snapshot can hide intact records
}

// lacksSegments reports whether segments of a node's metadata log are missing, and not merely corrupt.
func lacksSegments(n *check.Node) bool {
	if n.Log.Loss != nil && n.Log.Loss.IsMissing {
		return true
	}
	// A log that fails to load has a finding of its own.
	return n.Log.HasOnlySnapshots && !n.Log.Survey.FailsToLoad()
}

// winsWithEmptyLog reports whether a node will certainly become the quorum leader without any metadata.
func winsWithEmptyLog(n *check.Node) bool {
	if !hasNoTraceOfLog(n) {
		return false
	}
	if !infer.ElectsItself(n) {
		return false // it has lost the voters of a dynamic quorum together with the log
	}
	if n.Exits() {
		return false
	}
	// Kafka exits before the election if a directory is not formatted.
	return !slices.ContainsFunc(n.Facts.Directories, (*facts.Directory).NeedsFormatting)
}

// hasOtherNodes reports whether other nodes than n were passed, or are in its metadata log.
func hasOtherNodes(p *check.Pass, n *check.Node) bool {
	isOther := func(id int32) bool { return id != n.NodeID }
	return len(p.Cluster.Nodes) > 1 || slices.ContainsFunc(sliceutil.SortedKeys(n.Log.State.Brokers), isOther)
}

// isInOwnLog reports whether the node's metadata log has the partition of a replica, or its deletion.
func isInOwnLog(n *check.Node, r facts.Replica) bool {
	topic := n.Log.State.Topics.ByID(r.TopicID)
	if r.TopicID == clusterid.Zero {
		topic = n.Log.State.Topics.ByName(r.Topic)
	}
	_, exists := topic.Partition(r.Partition)
	return exists || slices.Contains(n.Log.DeletedTopics, r.TopicID)
}

// lostOnlyLogFinding describes the result of [replicasWithoutOnlyLog].
func lostOnlyLogFinding(p *check.Pass, n *check.Node, replicas []string) finding.Finding {
	lost := "its metadata log"
	affected := "replicas without metadata: "
	evidence := infer.EvidenceOfEarlierLeader(n)
	why := "No other voter has the metadata. If the node becomes the leader without that metadata, it will mark " +
		"the replicas as stray (Kafka 3.6 and earlier deletes them)."
	if n.HasMetadataRecords() {
		lost = "a part of its metadata log"
		evidence = "segments of the metadata log are missing"
	}
	if loss := n.Log.Loss; loss != nil {
		affected = "replicas whose metadata may be missing or outdated: "
		evidence = "the metadata log lacks " + describeOffsets(loss)
		why = "No other voter has those metadata records. Kafka would restore older ACLs and settings, such as a " +
			"shorter retention, and would mark the replicas of newer topics as stray."
	}

	f := clusterrules.StaleLeader.At(finding.Place{File: n.MetadataLogDir}, "%s is the only voter and has lost %s",
		n.Title(), lost)
	f.NodeID = new(n.NodeID)
	f = f.WithEvidence(affected + text.JoinFirstTen(replicas))
	if evidence != "" {
		f = f.WithEvidence(evidence)
	}
	for _, dir := range n.Facts.Directories {
		if dir.WillBeFormatted || dir.Meta.Value.State == facts.Unformatted {
			f = f.WithEvidence("meta.properties is missing in " + dir.Path)
		}
	}

	f.Why = why
	f.Fix = lostOnlyLogFix(p, n)
	return f
}

// lostOnlyLogFix returns the recovery from the node's own disks, after the cases in which more of the
// metadata can be saved.
func lostOnlyLogFix(p *check.Pass, n *check.Node) finding.Fix {
	self := []int32{n.NodeID}
	if hasOtherNodes(p, n) {
		return n.ForbidStart().Then(advice.RecoverLostLogsFix(p, self))
	}

	recovery := advice.NewQuorumRecovery(p.Cluster, self, self)
	fix := n.ForbidStart().Then(finding.Forbidf(finding.Format(n.NodeID), "Do not format any disk.")).
		See(advice.LostLogTopic).Then(advice.StopIfRunning(n))
	if n.HasMetadataRecords() {
		fix = fix.Thenf("If you have a backup, add it to the next command.")
		return fix.Then(recoverOwnDisksFix(p, n, recovery, "Continue from the surviving metadata."))
	}

	if len(n.EffectiveVoterIDs()) == 0 {
		// Voters can be added without any change to the configuration of the first one.
		fix = fix.Then(finding.Forbidf(finding.Format(n.NodeID), "Do not set %s.", config.VotersKey)).
			Casef("If the cluster has other controllers").
			Thenf("Add their addresses to controller.quorum.bootstrap.servers, and run this command again.")
	}
	if !n.MetadataDirectory().HasData {
		fix = fix.Casef("If the disk for %s is not mounted", n.MetadataLogDir).Thenf("Mount that disk.")
	}
	const rebuild = "Rebuild the topics without their settings, users or ACLs."
	return fix.Casef("If the cluster has other brokers, or you have a backup").
		Thenf("Recover from their copy of the metadata log, as described in 'kraftctl help %s'.", advice.LostLogTopic).
		Casef("If no copy survives").Then(recoverOwnDisksFix(p, n, recovery, rebuild))
}

// recoverOwnDisksFix returns the 'recover plan' command, with the arguments that replace the node's
// lost files. purpose is the sentence that introduces the command.
func recoverOwnDisksFix(p *check.Pass, n *check.Node, recovery advice.QuorumRecovery, purpose string) finding.Fix {
	fix := replaceTopicIDsFix(n)
	var arguments []string
	hasClusterID := false
	for _, dir := range n.Facts.Directories {
		switch meta := dir.Meta.Value; {
		case dir.Absent && dir.Path == n.MetadataLogDir:
			fix = fix.Thenf("As the user that runs Kafka, create the directory for the metadata log.").
				Run(finding.NewCommand("mkdir", "-p", dir.Path))
		case dir.WillBeFormatted || meta.State == facts.Unformatted || !dir.Meta.Known():
		case meta.NodeID == nil || !meta.HasClusterID():
			rename := finding.Fixf("Rename the corrupt meta.properties.").
				Run(finding.MoveAside(metaprops.FileIn(dir.Path))).
				Risky(risky.RecreateMetaProperties, risky.Observed{risky.MetaPropertiesIsLost: !meta.ReadFailed})
			fix = fix.Then(rename)
		default:
			hasClusterID = true
		}
	}

	if !n.HasMetadataRecords() {
		var preparation finding.Fix
		preparation, arguments = advice.WithoutMetadataArguments(p, recovery)
		fix = fix.Then(preparation)

		version := p.VersionFlag()
		hasFeatureLevels := func(dir *facts.Directory) bool { return dir.HasBootstrapFile }
		if version == nil && !slices.ContainsFunc(n.Facts.Directories, hasFeatureLevels) {
			fix = fix.Thenf("Replace VERSION with the Kafka version that the node runs.")
			version = []string{"--kafka-version", "VERSION"}
		}
		arguments = append(arguments, version...)
	}

	if !hasClusterID {
		clusterID := cmp.Or(p.Cluster.ExpectedClusterID(n.Facts), advice.ClusterIDPlaceholder)
		if clusterID == advice.ClusterIDPlaceholder {
			fix = fix.Thenf("Replace CLUSTER_ID with the cluster's ID, which is in old server logs. If the ID is " +
				"lost too, generate a new one with 'kraftctl random-uuid'.")
		}
		arguments = append(arguments, "--cluster-id", clusterID)
	}
	return fix.Then(recovery.PlanStep(purpose+" "+advice.FollowPlan, arguments...))
}

// replaceTopicIDsFix returns the steps that give every replica a topic ID, which a recovery requires. The
// recovered metadata takes the IDs from the replicas, so a new ID can replace one that survives nowhere.
func replaceTopicIDsFix(n *check.Node) finding.Fix {
	replicas := infer.ReplicasWithoutTopicID(n)
	if len(replicas) == 0 {
		return finding.Fix{}
	}

	surviving := map[string]clusterid.ID{}
	for r := range infer.ReplicasIn(n.LoadedDirectories()) {
		surviving[r.Topic] = cmp.Or(surviving[r.Topic], r.TopicID)
	}

	var rows [][]string
	var renewed []string
	for _, r := range replicas {
		id := cmp.Or(surviving[r.Topic], infer.TopicIDIn(n.Log.State.Image, r.Topic))
		if id == clusterid.Zero {
			id = deriveTopicID(r.Topic)
			renewed = append(renewed, r.Topic)
		}
		rows = append(rows, []string{id.String(), filepath.Join(r.Path(), facts.TopicIDFile)})
	}

	var fix finding.Fix
	if len(renewed) > 0 {
		slices.Sort(renewed)
		fix = finding.Fixf("The next command replaces the lost IDs of these topics, so any of their records "+
			"in tiered storage cannot be recovered: %s.", text.JoinFirstTen(slices.Compact(renewed)))
	}
	return fix.Then(advice.WriteTopicIDsStep(rows))
}

// deriveTopicID returns a new ID for a topic. It depends only on the name, so that every run of kraftctl
// prints the same ID.
func deriveTopicID(topic string) clusterid.ID {
	id, _ := clusterid.New(rand.NewChaCha8(sha256.Sum256([]byte(topic)))) // this source never fails
	return id
}
