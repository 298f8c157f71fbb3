package nodes

import (
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// NodeRunsTwice is the rule for two processes that use one node ID.
var NodeRunsTwice = finding.Register(finding.Rule{
	Slug:     "node-runs-twice",
	Severity: finding.Error,
	Impact:   finding.Danger,
	// The file of a finding is that of the node whose log was read.
	Effects: finding.Effects{NotOfItsNode: true},
	What: "Two processes have overwritten each other's registration for one node ID, as when the old machine of a " +
		"replaced node is started again. The finding is a warning once that has not happened for a minute, and is " +
		"informational after an hour. For files, the times are measured from the end of the metadata log.",
	Why: "Two controllers with one ID can each vote, so a network partition can produce two leaders. Two brokers " +
		"with one ID serve the same replicas from different disks.",
	Fix:       "Stop the process on the machine that was replaced or cloned, and disable its service.",
	HelpTopic: "returned-nodes",
})

// DuplicateProcessesCheck reports the node IDs for which an earlier incarnation has registered again.
var DuplicateProcessesCheck = &check.Check{
	Subject: "repeated elections, fencing and ISR changes",
	Rules:   []*finding.Rule{NodeRunsTwice},
	Needs:   facts.KindRecentChanges,
	Wants:   facts.KindLiveMetadata | facts.KindLeader,
	Cluster: checkDuplicateProcesses,
}

func checkDuplicateProcesses(p *check.Pass) {
	state, place := infer.LastKnownMetadata(p)
	if state == nil {
		return
	}

	for _, duplicate := range p.Cluster.Recent.Value.Duplicates {
		id := duplicate.Node
		f := NodeRunsTwice.At(place, "two processes have been running with node ID %d at the same time", id)
		f.NodeID = &id
		f = f.WithEvidence(fmt.Sprintf("an earlier process registered again %s, most recently at %s",
			text.Count(duplicate.Count, "time"), duplicate.Time))
		if len(duplicate.Addresses) > 0 {
			f = f.WithEvidence("the processes advertise " + text.And(duplicate.Addresses))
		}
		current := "the address that the other nodes use"
		if voter := state.Voters[id]; voter != nil && len(voter.Endpoints) > 0 {
			current = voter.Endpoints[0].Address() + ", which is in the voter set"
		}
		f.Fix = finding.Fixf("Find both machines that have node.id=%d. Keep the one at %s.", id, current).
			Thenf("On the other machine, stop Kafka and disable its service.").See("returned-nodes")

		// Two controllers take turns every second. The log cannot show whether one of them has been
		// stopped since, or is only cut off.
		switch age := infer.TimeBetween(duplicate.Time, infer.PresentTime(p)); {
		case age > timeline.FaultPeriod:
			f.Severity = finding.Info
		case age > time.Minute:
			f.Severity = finding.Warning
		default:
			f.Fix = finding.Forbidf(finding.Start(id), "Do not start or restart node %d yet.", id).Then(f.Fix)
		}
		p.Report(f)
	}
}
