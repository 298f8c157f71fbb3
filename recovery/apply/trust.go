package apply

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
)

// This file decides, in pure functions, which answers of other machines are believed. A machine is
// trusted for the disks of its own nodes. What it reports about the quorum affects every node, and
// therefore needs a second witness. Any machine can cause a refusal, which changes nothing.

// checkNodes returns a conflict if a site has answered for a node that is not its own.
func (s *site) checkNodes(plan *recovery.Plan, nodes []examinedNode) error {
	if s.isLocal() {
		return nil
	}

	// A pod has one node. On a host, each argument stands for at most one.
	unused := sliceutil.Map(s.arguments, func(arg argument) string { return arg.Name })
	for _, node := range nodes {
		isOwn := len(node.Arguments) > 0
		if s.pod != nil {
			settings := s.pod.Config
			isOwn = len(nodes) == 1 && (settings == nil || settings.NodeID == node.ID)
		}
		for _, name := range node.Arguments {
			isOwn = isOwn && slices.Contains(unused, name) && mayHaveNode(plan, name, node.ID)
			unused = sliceutil.Reject(unused, func(other string) bool { return other == name })
		}

		if !isOwn {
			refusal := fault.New(fault.Conflict, "check node.id on that machine, or omit the machine. If you have "+
				"moved the node, copy the --out directory and its report files there, and run this command there",
				"%s answered for node %d, which the recovery plan does not expect there", s.name, node.ID)
			refusal.Details = []string{"No node was changed."}
			return refusal
		}
	}
	return nil
}

// mayHaveNode reports whether an ssh:// address can stand for a node. An address that the plan has
// not seen can stand for any node, except for a survivor that the plan found on another host.
func mayHaveNode(plan *recovery.Plan, address string, id int32) bool {
	var expected recovery.Node
	for _, node := range plan.Nodes {
		if slices.Contains(node.FoundAt, address) {
			return node.ID == id
		}
		if node.ID == id {
			expected = node
		}
	}

	if expected.Dead {
		return true // its replacement can be on any host
	}
	if len(expected.FoundAt) == 0 {
		return true // the plan does not know its host
	}
	isOnSameHost := func(found string) bool { return loginOf(found) == loginOf(address) }
	return slices.ContainsFunc(expected.FoundAt, isOnSameHost)
}

// loginOf returns an ssh:// address without its path.
func loginOf(address string) string {
	login, _, err := source.SplitSSH(address)
	if err != nil {
		return address
	}
	return login
}

// witness is what one site reports about the recovered quorum.
type witness struct {
	*site
	isController bool // the site has a node that the plan lists as a controller

	answers       []quorumAnswer
	hasSeenLeader bool // according to the disk of one of its nodes
}

func newWitness(plan *recovery.Plan, s *site, result response) witness {
	w := witness{site: s, answers: result.Answers}
	for _, node := range result.Nodes {
		w.isController = w.isController || plan.IsController(node.ID)
		w.hasSeenLeader = w.hasSeenLeader || node.HasSeenLeader
	}
	return w
}

// claimsLeader reports whether the site has found a running leader.
func (w witness) claimsLeader() bool {
	return slices.ContainsFunc(w.answers, func(answer quorumAnswer) bool { return answer.HasLeader })
}

// claimsElection reports whether the recovered quorum has or had a leader, according to the site.
func (w witness) claimsElection() bool { return w.hasSeenLeader || w.claimsLeader() }

// unconfirmed returns the sites that make a claim, or nothing if the claim counts. It counts if this
// machine makes it, or if a controller's site and another site do.
func unconfirmed(witnesses []witness, claims func(witness) bool) []string {
	claimants := sliceutil.Filter(witnesses, claims)
	for _, claimant := range claimants {
		if claimant.isLocal() {
			return nil
		}
		if claimant.isController && len(claimants) > 1 {
			return nil
		}
	}
	return sliceutil.Map(claimants, func(w witness) string { return w.name })
}

// combineAnswers merges what several machines have seen. A failed query matters only if the others
// have not confirmed a leader, but a leader without the seed always does.
func combineAnswers(witnesses []witness) (recovery.QuorumState, error) {
	var state recovery.QuorumState
	var failure error
	for _, w := range witnesses {
		for _, answer := range w.answers {
			switch {
			case answer.Problem != nil && answer.Problem.Kind == fault.Conflict:
				return state, w.explain(answer.Problem.Err())
			case answer.Problem != nil:
				failure = w.explain(answer.Problem.Err())
			case answer.HasLeader && state.HasLeader:
				// A node in these lists is not held back, so one machine must not be able to add it.
				state.Following = intersect(state.Following, answer.Following)
				state.Registered = intersect(state.Registered, answer.Registered)
			case answer.HasLeader:
				state = answer.QuorumState
			default:
				state.IsPastSeed = state.IsPastSeed || answer.IsPastSeed
			}
		}
	}

	if claimants := unconfirmed(witnesses, witness.claimsLeader); len(claimants) > 0 {
		return recovery.QuorumState{}, refuseUnconfirmedLeader(claimants, failure)
	}
	if state.HasLeader {
		return state, nil
	}
	return state, failure
}

func intersect(a, b []int32) []int32 {
	return sliceutil.Filter(a, func(id int32) bool { return slices.Contains(b, id) })
}

// refuseUnconfirmedLeader returns the error for a leader that only claimants have found. failure is why
// another machine could not query the controllers, or nil.
func refuseUnconfirmedLeader(claimants []string, failure error) error {
	hosts := text.And(claimants)
	refusal := fault.New(fault.Conflict, "if the recovered controllers are running, also pass the ssh:// address of "+
		"a controller on another host, or run this command on a machine that can connect to the controllers (with "+
		"--command-config if they require credentials). Otherwise, omit "+hosts,
		"cannot confirm the quorum leader that %s reported", hosts)
	refusal.Details = []string{"No node was changed."}
	if failure != nil {
		refusal.Details = append(refusal.Details, "Another query failed: "+failure.Error())
	}
	return refusal
}
