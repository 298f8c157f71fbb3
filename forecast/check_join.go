package forecast

import (
	"fmt"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

var neverJoins = finding.Register(finding.Rule{
	Slug:     "never-joins",
	Severity: finding.Error,
	What: "A node cannot connect to the active controller, or the controller rejects it because of its cluster " +
		"ID, security protocol, credentials or certificate.",
	Why: "The node will keep running but will never become ready.",
	Fix: "Make the node's cluster ID, controller addresses and security settings match those of the controllers.",
})

func init() {
	register(check{subject: "the controller connection", stage: stageJoin, needs: collect.KindConfig, eachNode: checkJoin})
}

func checkJoin(p *pass, n *node) {
	leader := p.election.leader

	// The leader connects to itself only for its broker role.
	if p.metadata == nil || n == leader && !n.IsBroker() {
		return
	}
	if leader != nil {
		if failure := p.controllerFailure(n, leader, p.metadata); failure != nil {
			p.neverReady(n, failure.finding(neverJoins, n.quorumPlace(), n.Title()+" will not join the cluster"))
			return
		}
	}
	if !n.IsBroker() {
		return
	}

	// Every voter can become leader later, even one whose log is behind now.
	for _, voter := range p.nodes {
		if voter == leader || !voter.isVoter() {
			continue
		}
		if failure := p.controllerFailure(n, voter, voter.log.State.Image); failure != nil {
			headline := fmt.Sprintf("%s will not join the cluster if %s is elected leader", n.Title(), voter.Title())
			p.report(failure.finding(neverJoins, n.quorumPlace(), headline))
		}
	}
}
