// This file repairs the topic IDs in partition.metadata, for checkLoadLogs and checkStrayReplicas.

package replicas

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// isMislabeled reports whether a replica has the name of one topic and the ID of another. Kafka never
// renames a topic, so even outdated metadata proves the fault.
func isMislabeled(p *check.Pass, r *facts.Replica) bool {
	owner := p.Metadata.Topics.ByID(r.TopicID)
	if owner == nil {
		return false // strayCauseOf judges an unknown ID
	}
	if owner.Name == r.Topic {
		return false
	}
	// The broker starts normally with a copy such as old-orders-0 (seen on 3.9.2 and 4.3.1).
	return p.Metadata.Topics.ByName(r.Topic) != nil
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
	f.Fix = finding.Casef("If partition.metadata was copied or edited").Then(advice.WriteTopicIDsFix(p, n, replicas)).
		Casef("If the directories were renamed").Thenf("Restore their original names.")
	return f
}
