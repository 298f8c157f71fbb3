package disks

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
	for _, description := range dangerDescriptions {
		if names := partitionsByDanger[description.danger]; len(names) > 0 {
			mismatches = append(mismatches, Mismatch{
				Partitions: names,
				Problem:    description.problem,
				Effect:     description.effect,
				Advice:     description.advice,
			})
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
var dangerDescriptions = []struct {
	danger  Danger
	problem string // completes "Broker 1 has 2 partitions ..."
	effect  string
	advice  string
}{
	{
		danger:  UnknownTopic,
		problem: "whose topic is not in the metadata",
		effect:  strayEffect,
		advice:  strayAdvice,
	},
	{
		danger:  NotReplica,
		problem: "that the metadata does not assign to this broker",
		effect:  strayEffect,
		advice:  strayAdvice,
	},
	{
		danger:  OtherTopicID,
		problem: "whose topic ID differs from the metadata",
		effect: "The topic was deleted and recreated, so an empty replica will replace each one. " + strayEffect +
			" Some Kafka versions may take the whole log directory offline instead (not observed with 3.6.2, " +
			"3.9.2 or 4.3.1).",
		advice: strayAdvice,
	},
	{
		danger:  InTwoDirectories,
		problem: "duplicated in another log directory",
		effect:  "The broker will fail to start.",
		advice: "Run 'kraftctl preflight' on the broker's configuration file to see " +
			"which of the two partition directories to keep.",
	},
	{
		danger:  LaterLeaderEpoch,
		problem: "with a newer leader epoch than the metadata",
		effect: "The newer epoch proves that committed metadata records are missing. Followers cannot replicate " +
			"the topic records from that epoch.",
		advice: "For the fix, run 'kraftctl explain leader-epoch-ahead'.",
	},
}
