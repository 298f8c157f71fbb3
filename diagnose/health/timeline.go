// This file builds the command with which the user can see what happened before a fault.

package health

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// suggestTimeline returns the value of [Diagnosis.Timeline] for the clusters that d is about.
func (d *Diagnosis) suggestTimeline(clusters []*facts.Cluster) finding.Command {
	for _, cluster := range clusters {
		hasIncident := slices.ContainsFunc(d.Findings, func(f finding.Finding) bool {
			return f.Cluster == cluster.Name && isIncident(f)
		})
		command := timelineCommand(cluster)
		if !command.IsZero() && (hasIncident || d.Verdict == verdict.Healthy) {
			return command
		}
	}
	return finding.Command{}
}

// isIncident reports whether f is about something that has happened to a cluster, as opposed to a
// mistake in a node's files.
func isIncident(f finding.Finding) bool {
	return f.IsFault() && (f.Impact == finding.Degraded || f.Impact == finding.Outage)
}

// timelineCommand returns the command that lists the last day of a cluster's metadata log, without
// connection flags. It returns no command unless kraftctl has just read that log.
func timelineCommand(cluster *facts.Cluster) finding.Command {
	if !cluster.Recent.Known() {
		return finding.Command{}
	}
	command := finding.NewCommand("kraftctl", "inspect", "timeline")

	leader := cluster.LeaderQuery()
	hasLeaderLog := leader != nil && cluster.LiveMetadata.Known() && cluster.BrokerView == nil
	if hasLeaderLog && leader.Address != "" && !leader.IsViaLocalBroker {
		return command.With(leader.Address, "--from", "24h")
	}

	node := cluster.NodeWithNewestLog()
	if node == nil || len(node.Arguments()) == 0 {
		return finding.Command{}
	}
	command = command.With(node.Arguments()...)

	// A log on a disk may have ended long ago, so an age could select nothing.
	end := node.MetadataLog.Value.State.Provenance.Timestamp
	if end <= 0 {
		return command
	}
	from := time.UnixMilli(end).Add(-timeline.RecentPeriod)
	return command.With("--from", from.UTC().Format(time.RFC3339))
}
