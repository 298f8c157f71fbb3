// This file reports the unclean elections that have taken place. They lose records although every node is
// healthy afterward, and the start of a previous leader deletes the last copy of those records.

package partitions

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

var uncleanElection = finding.Register(finding.Rule{
	Slug:     "out-of-sync-replica-elected",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	What: "Kafka elected a partition leader that may have lacked records: an out-of-sync replica, or the last known " +
		"leader after an unclean shutdown. The election was in the last hour, or a broker that may still have " +
		"those records has not rejoined the ISR since.",
	Why: "Acknowledged records that the new leader lacked are lost, and consumers may have reset their offsets. " +
		"Every other replica deletes those records when its broker starts.",
	Fix: "If a previous leader is stopped or has a failed disk, copy its partition directories before you start " +
		"or restart it.\n" +
		"Have the producers send the lost records again.",
})

// UncleanElectionsCheck is the health check for the unclean elections that are recent, or whose lost records
// can still be saved.
var UncleanElectionsCheck = &check.Check{
	Subject: "the unclean elections",
	Rules:   []*finding.Rule{uncleanElection},
	Needs:   facts.KindRecentChanges,
	Wants:   facts.KindLiveMetadata | facts.KindLeader,
	Cluster: checkUncleanElections,
}

// PreviousLeadersCheck is the part of [UncleanElectionsCheck] about the brokers that are about to start. It
// finds no hazard, because the election has accepted the loss, and the partition needs the replica back.
var PreviousLeadersCheck = &check.Check{
	Subject: "the unclean elections",
	Rules:   []*finding.Rule{uncleanElection},
	Needs:   facts.KindRecentChanges,
	Cluster: checkPreviousLeaders,
}

func checkUncleanElections(p *check.Pass) {
	now := infer.PresentTime(p)
	reportUncleanElections(p, func(election timeline.UncleanElection, endangered []lastCopy) ([]lastCopy, bool) {
		return endangered, len(endangered) > 0 || infer.TimeBetween(election.Time, now) <= timeline.FaultPeriod
	})
}

// checkPreviousLeaders prohibits only the starts that are known to delete records. After a crash of all
// brokers, Kafka elects the last known leader uncleanly, and usually nothing is lost.
func checkPreviousLeaders(p *check.Pass) {
	uncompared := map[int32][]string{}
	reportUncleanElections(p, func(_ timeline.UncleanElection, endangered []lastCopy) ([]lastCopy, bool) {
		var proved []lastCopy
		for _, c := range endangered {
			if c.isCompared {
				proved = append(proved, c)
			} else if p.IsPassed(c.broker) && c.truncatedBy != "" {
				uncompared[c.broker] = append(uncompared[c.broker], c.partition)
			}
		}
		return proved, len(proved) > 0
	})

	for _, id := range sliceutil.SortedKeys(uncompared) {
		p.SkipItem(uncomparedReplicas(p.PassedNode(id), uncompared[id]))
	}
}

// uncomparedReplicas returns the entry for replicas that may have the records which an unclean election gave up.
func uncomparedReplicas(n *check.Node, partitions []string) finding.Skipped {
	because := "an unclean election has taken place, and the replicas could not be compared with the new leader"
	if reason := n.Facts.EpochEnds.Reason; reason.Message != "" {
		because += " (" + reason.Message + ")"
	}
	return finding.Skipped{
		What:      fmt.Sprintf("whether the start of %s deletes records of %s", n.Title(), joinDistinct(partitions)),
		Because:   because,
		IsFailure: true,
		Fix: finding.Fixf("Run this command again with the configuration file of %s while the leaders are running, "+
			"or pass their disks too.", n.Title()).
			Thenf("If that is impossible or does not help, copy those partition directories to a place " +
				"outside log.dirs before the start."),
	}
}

// An electionFilter decides whether to report an election, and which of the endangered replicas to name.
type electionFilter func(election timeline.UncleanElection, endangered []lastCopy) (named []lastCopy, isSelected bool)

// reportUncleanElections reports the selected elections in one finding.
func reportUncleanElections(p *check.Pass, filter electionFilter) {
	if len(p.Cluster.Recent.Value.Elections) == 0 {
		return
	}
	state, source := infer.LastKnownMetadata(p)
	if state == nil {
		// The partitions may no longer exist.
		p.Skip("the unclean elections", "the cluster metadata could not be read")
		return
	}

	var topics, partitions []string
	var copies []lastCopy
	var latest image.Timestamp
	for _, election := range slices.Backward(p.Cluster.Recent.Value.Elections) {
		topic := state.Topics.ByID(election.TopicID)
		partition, exists := topic.Partition(election.Partition)
		if !exists {
			continue
		}

		// An operator who has reassigned a replica has given up its records.
		election.Absent = sliceutil.Filter(election.Absent, func(id int32) bool {
			return slices.Contains(partition.Replicas, id) && !slices.Contains(partition.Removing, id)
		})
		name := metadata.PartitionName(topic.Name, election.Partition)
		endangered := findLastCopies(p, state, election, name)
		for i, c := range endangered {
			endangered[i].truncatedBy = truncatingAction(p, state.Brokers[c.broker], &partition)
		}
		endangered, isSelected := filter(election, endangered)
		if !isSelected {
			continue
		}
		latest = max(latest, election.Time)
		topics = append(topics, topic.Name)
		partitions = append(partitions, name)
		copies = append(copies, endangered...)
	}
	if len(partitions) == 0 {
		return
	}
	slices.Sort(topics)
	topics = slices.Compact(topics)
	slices.Sort(partitions)
	partitions = slices.Compact(partitions)

	f := uncleanElection.At(source, "partition %s had an unclean leader election at %s", partitions[0], latest)
	if len(partitions) > 1 {
		f = uncleanElection.At(source, "%d partitions had an unclean leader election, the last at %s",
			len(partitions), latest).WithEvidence("partitions: " + text.JoinFirstTen(partitions))
	}
	f.AddTopics(topics...)
	f.Why = "Acknowledged records that the new leader lacked are lost, and consumers may have reset their offsets."
	f.Fix = saveRecordsFix(copies)
	if allowsUncleanElections(p, state, topics) {
		f.Key = facts.Unclean
		f.Fix = f.Fix.Finally().
			Thenf("Unless availability matters more than the records, set %s=false.", facts.Unclean)
	}
	p.Report(f.WithEvidence(describeLastCopies(copies)...))
}

// describeLastCopies returns a line of evidence for each broker.
func describeLastCopies(copies []lastCopy) []string {
	var lines []string
	for _, ofBroker := range sliceutil.GroupBy(copies, func(c lastCopy) int32 { return c.broker }) {
		var certain, possible []string
		for _, c := range ofBroker {
			if c.isCompared {
				certain = append(certain, fmt.Sprintf("offsets %d to %d of %s", c.first, c.last, c.partition))
			} else {
				possible = append(possible, c.partition)
			}
		}

		broker := ofBroker[0].broker
		if len(certain) > 0 {
			lines = append(lines, fmt.Sprintf("broker %d has records that the new leader lacks: %s",
				broker, joinDistinct(certain)))
		}
		if len(possible) > 0 {
			lines = append(lines, fmt.Sprintf("broker %d may have records of %s that the new leader lacks",
				broker, joinDistinct(possible)))
		}
	}
	return lines
}

func joinDistinct(items []string) string {
	return text.JoinFirstTen(slices.Compact(slices.Sorted(slices.Values(items))))
}

// saveRecordsFix returns the steps that rescue the records in copies, or else find out what was lost.
func saveRecordsFix(copies []lastCopy) finding.Fix {
	if len(copies) == 0 {
		return finding.Advice("Search the brokers' server logs for \"Truncating\" to see which offsets were deleted.",
			"Have the producers send any deleted records again.")
	}

	partitions := sliceutil.Map(copies, func(c lastCopy) string { return c.partition })
	slices.Sort(partitions)
	partitions = slices.Compact(partitions)

	// The report lists only the first partitions of a long list.
	const maxNamed = 10
	directories := "the log directories"
	if len(partitions) <= maxNamed {
		directories = "the partition directory of " + text.And(partitions)
	}

	const reason = "because Kafka will delete the records that the new leader lacks"
	stopped := brokersOf(copies, func(c lastCopy) bool { return c.truncatedBy == finding.VerbStart })
	withFailedDisk := brokersOf(copies, func(c lastCopy) bool { return c.truncatedBy == finding.VerbRestart })
	all := brokersOf(copies, func(lastCopy) bool { return true })

	var fix, resume finding.Fix
	if len(stopped) > 0 {
		fix = finding.Forbidf(finding.Start(stopped...), "Do not start %s yet, %s.",
			text.Nodes("broker", stopped), reason)
		resume = advice.StartNodesFix("broker", stopped...)
	}
	if len(withFailedDisk) > 0 {
		names := text.Nodes("broker", withFailedDisk)
		fix = fix.Then(finding.Forbidf(finding.Start(withFailedDisk...), "Do not restart %s yet, %s.", names, reason)).
			Thenf("Make the failed disk of %s readable again, and keep its files.", names)
		resume = resume.Thenf("Restart %s.", names).Does(finding.Restart(withFailedDisk...))
	}
	fix = fix.Thenf("On %s, copy %s to a place outside log.dirs.", text.Nodes("broker", all), directories).
		Then(resume).
		Thenf("Print the copied records with kafka-dump-log.sh --print-data-log, and produce the lost records again.")

	// The prohibition suppresses the advice for a lost broker, so it must be able to end without that broker.
	wasRead := brokersOf(copies, func(c lastCopy) bool { return c.isCompared })
	mayBeLost := brokersOf(copies, func(c lastCopy) bool {
		return c.truncatedBy != "" && !slices.Contains(wasRead, c.broker)
	})
	if len(mayBeLost) == 0 {
		return fix
	}
	subject := text.Nodes("broker", mayBeLost)
	if len(mayBeLost) > 1 {
		subject = "one of " + subject
	}
	if len(withFailedDisk) > 0 {
		subject = "the disk of " + subject
	}
	return fix.Casef("If %s is permanently lost", subject).
		Thenf("Reassign its replicas of these partitions to other brokers, then run 'kraftctl doctor' again.")
}

// brokersOf returns the sorted IDs of the brokers that have one of the selected copies.
func brokersOf(copies []lastCopy, isSelected func(lastCopy) bool) []int32 {
	ids := sliceutil.Map(sliceutil.Filter(copies, isSelected), func(c lastCopy) int32 { return c.broker })
	slices.Sort(ids)
	return slices.Compact(ids)
}

// allowsUncleanElections reports whether the running cluster will elect out-of-sync replicas of one of the
// topics again. Files show neither the brokers' defaults nor the present setting.
func allowsUncleanElections(p *check.Pass, state *image.Image, topics []string) bool {
	if !p.Cluster.LiveMetadata.Known() {
		return false
	}
	var static topicconfig.StaticConfigs
	if slices.Contains(infer.RunningValues(p, facts.Unclean), "true") {
		static.AddDefaults(map[string]string{facts.Unclean: "true"})
	}
	configs := topicconfig.NewResolver(state, static)
	return slices.ContainsFunc(topics, func(topic string) bool {
		isAllowed, _ := configs.AllowsUncleanElection(topic)
		return isAllowed
	})
}
