// This file repairs the topic IDs in partition.metadata, for checkLoadLogs and checkStrayReplicas.

package start

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// isMislabeled reports whether a replica has the name of one topic and the ID of another. Kafka never
// renames a topic, so even outdated metadata proves the fault. A copy such as old-orders-0 does not
// count, because the broker starts normally with it (seen on 3.9.2 and 4.3.1).
func isMislabeled(p *check.Pass, r *facts.Replica) bool {
	owner := p.Metadata.Topics.ByID(r.TopicID)
	return owner != nil && owner.Name != r.Topic && p.Metadata.Topics.ByName(r.Topic) != nil
}

// mislabeledFinding returns an error about replicas that have the ID of a topic with another name.
func mislabeledFinding(p *check.Pass, n *check.Node, replicas []check.StoredReplica) finding.Finding {
	f := StrayReplica.At(finding.Place{File: n.File},
		"%s has %s with the ID of another topic", n.Title(), text.Count(len(replicas), "replica"))
	f = f.WithEvidence(text.JoinFirstTen(sliceutil.Map(replicas, func(r check.StoredReplica) string {
		return fmt.Sprintf("%s (ID of %s)", r.Name, p.Metadata.Topics.ByID(r.TopicID).Name)
	})))
	f.Why = "The broker will not serve these replicas. It will log InconsistentTopicIdException, or rename " +
		"the directories to *-stray."

	// Only the operator knows whether the name or the ID is wrong.
	f.Fix = finding.Casef("If partition.metadata was copied or edited").Then(writeTopicIDsFix(p, n, replicas)).
		Casef("If the directories were renamed").Thenf("Restore their original names.")
	return f
}

// writeTopicIDsFix returns one step that gives each of n's replicas the ID of its own topic. If some
// of the IDs are in doubt, the step omits those replicas, and the fix explains how to find their IDs.
func writeTopicIDsFix(p *check.Pass, n *check.Node, replicas []check.StoredReplica) finding.Fix {
	var rows [][]string
	var omitted []string
	var proof, doubt risky.Observed
	for _, r := range replicas {
		id, observed := topicIDFor(p, n, r)
		if risky.WriteTopicID.Unobserved(observed) != nil {
			doubt = observed
			omitted = append(omitted, r.Name)
			continue
		}
		proof = observed
		rows = append(rows, []string{id.String(), filepath.Join(replicaPath(r), facts.TopicIDFile)})
	}

	var fix finding.Fix
	if len(rows) > 0 {
		fix = writeTopicIDsStep(rows).Risky(risky.WriteTopicID, proof)
	}

	if len(omitted) == 0 {
		return fix
	}
	if len(rows) > 0 {
		fix = fix.Thenf("That command does not repair %s.", text.JoinFirstTen(omitted))
	}
	return fix.Then(finding.Fix{}.Risky(risky.WriteTopicID, doubt))
}

// writeTopicIDsStep returns the step that writes partition.metadata files. Each row has a topic ID and
// the path of a file.
func writeTopicIDsStep(rows [][]string) finding.Fix {
	if len(rows) == 1 {
		id, file := rows[0][0], rows[0][1]
		return finding.Fixf("Write the topic ID to partition.metadata.").
			Run(finding.NewCommand("printf", `version: 0\ntopic_id: `+id+`\n`).WriteTo(file))
	}
	return finding.Fixf("Write each replica's own topic ID to its partition.metadata.").
		Run(finding.ForEach(rows, `printf "version: 0\ntopic_id: %s\n" "$1" > "$2"`))
}

// replicasWithoutTopicID returns the node's replicas that lack a topic ID, if any of them has records.
func replicasWithoutTopicID(n *check.Node) []check.StoredReplica {
	var replicas []check.StoredReplica
	for r := range replicasIn(n.LoadedDirectories()) {
		if r.TopicID == clusterid.Zero {
			replicas = append(replicas, r)
		}
	}
	if !slices.ContainsFunc(replicas, func(r check.StoredReplica) bool { return r.HasRecords }) {
		return nil
	}
	return replicas
}

// topicIDFor returns the ID of the topic after which a replica is named, and what is known about that ID.
func topicIDFor(p *check.Pass, n *check.Node, r check.StoredReplica) (clusterid.ID, risky.Observed) {
	// A topic that is deleted and created again gets a new ID. The old ID would make Kafka mark
	// a replica of the new topic as stray, and the new ID would revive the deleted records.
	id := topicIDIn(p.BestMetadata(), r.Topic)
	ownID := clusterid.Zero
	if n.HasMetadataRecords() {
		ownID = topicIDIn(n.Log.State.Image, r.Topic)
	}

	isCurrent := p.Metadata != nil && p.MetadataSource != check.FromOwnCopy
	isKnown := id != clusterid.Zero && (isCurrent || (isOwnLogFlushed(n, r.Dir) && ownID != clusterid.Zero))
	return id, risky.Observed{
		risky.TopicIDIsKnown:       isKnown,
		risky.TopicWasNotRecreated: ownID == clusterid.Zero || ownID == id,
	}
}

// isOwnLogFlushed reports whether a node's metadata log is at least as new as the replicas in dir.
// A broker does not flush that log, but a voter flushes each record before the broker applies it.
func isOwnLogFlushed(n *check.Node, dir *facts.Directory) bool {
	return dir.CleanShutdown || (n.IsController() && slices.Contains(n.EffectiveVoterIDs(), n.NodeID))
}

// topicIDIn returns the ID of a topic, or the zero ID if metadata is nil or lacks the topic.
func topicIDIn(metadata *image.Image, name string) clusterid.ID {
	if metadata == nil {
		return clusterid.Zero
	}
	if topic := metadata.Topics.ByName(name); topic != nil {
		return topic.ID
	}
	return clusterid.Zero
}
