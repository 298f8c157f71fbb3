package election

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
)

var startedBeforeLeader = finding.Register(finding.Rule{
	Slug:     "new-controller-too-early",
	Severity: finding.Error,
	What: "A controller with an empty metadata log is started together with the voters of an existing dynamic " +
		"quorum, before they have elected a leader.",
	Why: "Until the election, the voters can report their former leader without its address. The new controller " +
		"then exits with \"Unknown leader endpoints\".",
	Fix: "Start the other controllers first.\n" +
		"Start the new controller after 'kraftctl ready' reports a quorum leader.",
})

// EarlyObserverCheck predicts that a new controller exits if it starts before the existing
// voters have elected a leader. This is a race, which the new controller lost in 4 of 5
// recorded starts on 3.9.2 and 4.3.1. New brokers were not affected.
var EarlyObserverCheck = &check.Check{
	Subject:  "the metadata log",
	Needs:    facts.KindConfig | facts.KindMetadataLog | facts.KindVoters,
	EachNode: checkEarlyObserver,
	Rules:    []*finding.Rule{startedBeforeLeader},
}

func checkEarlyObserver(p *check.Pass, n *check.Node) {
	isNewController := n.IsController() && !n.HasMetadataRecords()
	knowsVoters := len(n.EffectiveVoterIDs()) > 0
	if !isNewController || knowsVoters {
		return
	}

	for _, other := range p.Nodes {
		state := other.Log.QuorumState
		isDynamicVoter := other.IsVoter() && other.HasDynamicQuorum()
		if !isDynamicVoter || !infer.RemembersLeader(state) {
			continue
		}
		// A sole voter elects itself before it answers any request.
		if len(other.EffectiveVoterIDs()) == 1 {
			continue
		}

		f := startedBeforeLeader.At(finding.Place{File: n.MetadataLogDir},
			"%s has an empty metadata log and will probably exit if it starts before a leader is elected", n.Title())
		f.Fix = startAfterLeaderFix(n)
		p.Exit(n, f, fmt.Sprintf("Unknown leader endpoints (Endpoints(endpoints={})) after request or response with "+
			"leader (%d) and the voters VoterSet(voters={})", state.LeaderID))
		return
	}
}

// startAfterLeaderFix returns the steps that let a controller start once the others have a leader.
func startAfterLeaderFix(n *check.Node) finding.Fix {
	return finding.Fixf("Start the other controllers first.").Does(finding.StartOthers(n.NodeID)).
		Thenf("Start %s after 'kraftctl ready' with another controller's configuration file reports a quorum leader.",
			n.Title()).
		Does(finding.Start(n.NodeID))
}
