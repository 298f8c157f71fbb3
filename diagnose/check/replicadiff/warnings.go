package replicadiff

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Warnings describes what will happen to the directory when the broker starts.
func (c *Comparison) Warnings() []string {
	var warnings []string
	warnf := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }

	if !c.Registered {
		warnf("Broker %d (%s) is not registered in the metadata. It will register at startup "+
			"and mark every replica that is not assigned to it as stray.", c.NodeID, c.Directory)
	}
	if len(c.Unreadable) > 0 {
		warnf("Cannot read the topic ID of %s in %s. Not checked: %s.",
			text.Count(len(c.Unreadable), "partition directory"), c.Directory, text.JoinFirstTen(c.Unreadable))
	}
	if c.Expiring != nil {
		warnf("Broker %d (%s): %s. %s", c.NodeID, c.Directory, c.Expiring.MessageWithEvidence(), c.Expiring.Fix)
	}

	for _, mismatch := range c.Mismatches() {
		warnf("Broker %d (%s) has %s %s. Affected: %s. %s %s", c.NodeID, c.Directory,
			text.Count(len(mismatch.Partitions), "partition"), mismatch.Problem,
			text.JoinFirstTen(mismatch.Partitions), mismatch.Effect, mismatch.Advice)
	}
	return warnings
}

// Mismatch describes the replicas in a directory that share a [Danger].
type Mismatch struct {
	Danger     Danger
	Partitions []string // in the form TOPIC-PARTITION
	Problem    string   // completes "Broker 1 has 2 partitions ..."
	Effect     string   // what the broker will do, in sentences
	Advice     string   // what the operator can do, in a sentence
}

// Mismatches groups c.Endangered by danger.
func (c *Comparison) Mismatches() []Mismatch {
	partitionsByDanger := map[Danger][]string{}
	for _, replica := range c.Endangered {
		partitionsByDanger[replica.Danger] = append(partitionsByDanger[replica.Danger], replica.Partition)
	}

	var mismatches []Mismatch
	for _, mismatch := range dangerDescriptions {
		mismatch.Partitions = partitionsByDanger[mismatch.Danger]
		if len(mismatch.Partitions) > 0 {
			mismatches = append(mismatches, mismatch)
		}
	}
	return mismatches
}

// strayEffect applies to every replica that the broker will mark as stray, which means
// that it stops serving the replica.
const strayEffect = "At its next start, the broker will rename each directory to *-stray (Kafka 3.7 and later) " +
	"or delete it within a minute (earlier versions)."

const strayAdvice = "Back up the directories before you start the broker."

// dangerDescriptions has the text for each danger, in the order of the warnings.
var dangerDescriptions = []Mismatch{
	{
		Danger:  UnknownTopic,
		Problem: "whose topic is not in the metadata",
		Effect:  strayEffect,
		Advice:  strayAdvice,
	},
	{
		Danger:  NotReplica,
		Problem: "that the metadata does not assign to this broker",
		Effect:  strayEffect,
		Advice:  strayAdvice,
	},
	{
		Danger:  OtherTopicID,
		Problem: "whose topic ID differs from the metadata",
		Effect: "The topic was deleted and recreated, so an empty replica will replace each one. " + strayEffect +
			" Some Kafka versions may take the whole log directory offline instead (not observed with 3.6.2, " +
			"3.9.2 or 4.3.1).",
		Advice: strayAdvice,
	},
	{
		Danger:  InTwoDirectories,
		Problem: "duplicated in another log directory",
		Effect:  "The broker will fail to start.",
		Advice: "Run 'kraftctl preflight' on the broker's configuration file to see " +
			"which of the two partition directories to keep.",
	},
	{
		Danger:  LaterLeaderEpoch,
		Problem: "with a newer leader epoch than the metadata",
		Effect: "The newer epoch proves that committed metadata records are missing. Followers cannot replicate " +
			"the topic records from that epoch.",
		Advice: "For the fix, run 'kraftctl explain leader-epoch-ahead'.",
	},
}
