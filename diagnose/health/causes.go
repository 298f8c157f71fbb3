// This file groups findings by their causes. Each rule declares its [finding.Causes].

package health

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/diagnose/health/serverlogs"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// causeAnalysis relates findings to each other through their rules and their nodes.
type causeAnalysis struct {
	nodes []*facts.Node
}

// group returns one finding for each fault, in the order of the report.
func (a causeAnalysis) group(findings []finding.Finding) []finding.Finding {
	return groupSharedSymptoms(a.groupByCause(serverlogs.MergeLoggedWarnings(findings)))
}

// groupByCause sorts findings, and moves each finding that another one explains into that finding's
// Related list. It drops a finding that is a less precise copy of another. A cause takes over the
// prohibitions of its effects.
func (a causeAnalysis) groupByCause(findings []finding.Finding) []finding.Finding {
	var sorted []finding.Finding
	for _, f := range slices.SortedStableFunc(slices.Values(findings), a.compare) {
		if !slices.ContainsFunc(sorted, func(other finding.Finding) bool { return isLessPreciseCopy(f, other) }) {
			sorted = append(sorted, f)
		}
	}

	roots := a.findRoots(sorted)
	grouped := slices.Clone(sorted)
	for i, effect := range sorted {
		if root := roots[i]; root != i {
			grouped[root] = a.withEffect(grouped[root], effect)
		}
	}

	causes := []finding.Finding{}
	for i, f := range grouped {
		if roots[i] == i {
			causes = append(causes, f)
		}
	}
	return causes
}

// findRoots returns for each of the sorted findings the index of the finding under which it is listed,
// or else its own index.
func (a causeAnalysis) findRoots(findings []finding.Finding) []int {
	const unvisited, visiting = -1, -2
	roots := slices.Repeat([]int{unvisited}, len(findings))

	var rootOf func(i int) int
	rootOf = func(i int) int {
		if roots[i] != unvisited {
			return roots[i]
		}
		roots[i] = visiting

		f := findings[i]
		root := i
		for j, cause := range findings {
			isRepeated := j < i && a.repeats(cause, f)
			if !isRepeated && !a.explains(cause, f) {
				continue
			}

			// A finding with a fix of its own is hidden only by its direct cause. Two stopped
			// controllers both need a start, although the missing leader explains each of them. No start
			// helps while their cluster IDs differ.
			found := rootOf(j)
			canHide := found == j ||
				found != visiting && (f.IsSymptom || check.HasRule(findings[found], &rules.ClusterIDDiffers.Rule))
			if canHide && (isRepeated || !contradicts(f, findings[found])) {
				root = found
				break
			}
		}
		roots[i] = root
		return root
	}

	for i := range findings {
		rootOf(i)
	}
	return roots
}

// contradicts reports whether effect is an error that prohibits a step of cause. Both must then be
// printed, because no fix overrules itself. A cause that prohibits a start has its own order of starts,
// and a mere precaution, such as keeping the remaining voters up, yields to the fix of its cause.
func contradicts(effect, cause finding.Finding) bool {
	isPrecaution := effect.Severity != finding.Error || check.HasRule(effect, clusterrules.NotReady)
	isProhibited := func(step finding.Step) bool { return effect.Overrules(cause, step.Action) }
	return !isPrecaution && !cause.Prohibits(finding.Start()) && slices.ContainsFunc(cause.Steps(), isProhibited)
}

// withEffect returns cause with effect in its Related list.
func (a causeAnalysis) withEffect(cause, effect finding.Finding) finding.Finding {
	related := advice.AsRelated(effect)
	if cause.Place == effect.Place {
		related.Excerpt = "" // the cause already quotes this line
	}

	// The failed connections to a stopped node, and the quote of a failed write, add nothing to the cause.
	// The evidence of a node that forbids a stop does: it warns that the quorum has no voter to spare.
	owner := a.ownerOf(effect)
	isObvious := owner != nil && owner.IsDown() &&
		check.HasRule(effect, clusterrules.NotReady, clusterrules.ControllersUnavailable)
	if isObvious && !effect.Prohibits(finding.Stop()) || check.HasRule(effect, logfindings.WritesNotReplicated) {
		related.Headline = effect.Message
	}
	if len(effect.NodeIDs) == 0 { // otherwise, effect.Related has a line for each node
		cause.Related = append(slices.Clip(cause.Related), related)
	}
	cause.Related = slices.Concat(cause.Related, effect.Related)

	forbidsOwnStep := func(p finding.Prohibition) bool {
		return slices.ContainsFunc(cause.Steps(), func(step finding.Step) bool { return p.Forbids(step.Action) })
	}
	cause.Fix = check.WithProhibitions(cause.Fix, sliceutil.Reject(effect.Forbids, forbidsOwnStep))
	return cause
}

// explains reports whether f follows from cause, according to the declarations of their rules. A
// cause is never less severe than its effect.
func (a causeAnalysis) explains(cause, f finding.Finding) bool {
	// A log that belongs to no known node has no cluster.
	isOtherCluster := cause.Cluster != f.Cluster && f.Cluster != ""
	if cause.Rule == f.Rule || cause.Severity < f.Severity || !cause.IsFault() || f.IsIndependent || isOtherCluster {
		return false
	}

	// A missing leader can follow from a logged error as well as cause it, and only the error has a fix.
	if cause.IsSymptom && isRecognizedError(f) {
		return false
	}

	// A stopped broker needs a start of its own once an outage is over.
	owner := a.ownerOf(f)
	isBroker := owner != nil && !owner.Settings().IsController()
	isStoppedBroker := isBroker && infer.IsKnownStopped(owner) && check.HasRule(f, clusterrules.NotReady)
	if isStoppedBroker && isAboutQuorum(cause) && cause.Impact == finding.Outage && !cause.Prohibits(finding.Start()) {
		return false
	}

	if check.HasRule(cause, &rules.ClusterIDDiffers.Rule) && a.followsFromClusterIDs(cause, f) {
		return true
	}

	causes := clusterrules.Of(f).Causes
	effects := clusterrules.Of(cause).Effects
	switch {
	case check.HasRule(cause, causes.InCluster...) || check.HasRule(f, effects.InCluster...):
		return true
	case slices.Contains(effects.Keys, f.Key):
		return true
	case check.HasRule(cause, causes.OnNode...) || check.HasRule(f, effects.OnNode...):
		hasSameID := cause.NodeID != nil && f.NodeID != nil && *cause.NodeID == *f.NodeID
		return hasSameID || a.areOnSameNode(cause, f)
	default:
		return a.isErrorOf(causes.AnyError, cause, f)
	}
}

// followsFromClusterIDs reports whether f is the lack of a leader that the differing IDs of cause explain.
// An election can fail for other reasons while a broker has the wrong cluster ID.
func (a causeAnalysis) followsFromClusterIDs(cause, f finding.Finding) bool {
	if check.HasRule(f, clusterrules.NoLeader) {
		return f.IsSymptom
	}
	isAffectedController := func(n *facts.Node) bool {
		return n.Settings().IsController() && slices.Contains(cause.NodeIDs, n.Settings().NodeID)
	}
	return check.HasRule(f, clusterrules.ControllersUnavailable) && slices.ContainsFunc(a.nodes, isAffectedController)
}

// isErrorOf reports whether cause is an error in the files of a node that scope selects for f.
func (a causeAnalysis) isErrorOf(scope finding.ErrorScope, cause, f finding.Finding) bool {
	// A fault that only degrades the cluster does not stop a node, wherever it was found.
	canStopNode := cause.Severity == finding.Error && !cause.IsSymptom && cause.Impact != finding.Degraded
	if scope == finding.OfNoNode || !canStopNode {
		return false
	}
	isReversed := f.Severity == finding.Error && canFollow(clusterrules.Of(cause), clusterrules.Of(f))
	if isReversed || clusterrules.Of(cause).Effects.NotOfItsNode {
		return false
	}

	if scope == finding.OfSameNode {
		return a.areOnSameNode(cause, f)
	}
	node := a.nodeOf(cause)
	return node != nil && node.Settings().IsController() &&
		f.MayBeSameNode(finding.Subject{NodeID: &node.Settings().NodeID})
}

// canFollow reports whether the declared causes of rule lead to cause. The declarations have no
// cycles, because the compiler rejects variables that refer to each other.
func canFollow(rule, cause *finding.Rule) bool {
	return slices.ContainsFunc(slices.Concat(rule.Causes.InCluster, rule.Causes.OnNode), func(r *finding.Rule) bool {
		return r == cause || canFollow(r, cause)
	})
}

// repeats reports whether two findings describe one fault, and can be printed as one.
func (a causeAnalysis) repeats(x, y finding.Finding) bool {
	// The linter finds these faults in the files, and another check finds them in the cluster.
	if check.HasRule(x, clusterrules.TooFewBrokersRules...) && check.HasRule(y, clusterrules.TooFewBrokersRules...) {
		return x.Key == y.Key && x.Cluster == y.Cluster
	}
	if x.Rule != y.Rule {
		return false
	}
	if check.HasRule(x, &rules.ClusterIDDiffers.Rule) && a.areOnSameNode(x, y) {
		return true
	}

	if isNodeSymptom(x) && isNodeSymptom(y) && *x.NodeID != *y.NodeID {
		return false // see groupSharedSymptoms
	}

	// A group shows only the severity and the fix of its first finding.
	if x.Severity != y.Severity || !x.Fix.Equal(y.Fix) || !slices.Equal(x.Topics, y.Topics) {
		return false
	}

	// One mistake in a configuration is often copied to every node, and every node finds the
	// same problems of the quorum.
	isSameKey := x.Key != "" && x.Key == y.Key
	isSameQuorum := isAboutQuorum(x) && x.Cluster == y.Cluster
	return x.File == y.File || a.areOnSameNode(x, y) || isSameKey || isSameQuorum
}

func isAboutQuorum(f finding.Finding) bool {
	return check.HasRule(f, clusterrules.ControllersUnavailable) || check.HasRule(f, quorum.Rules...)
}

// isLessPreciseCopy reports whether a check has reported f, and the linter has reported the
// same fault as other. Only the linter's findings have an excerpt.
func isLessPreciseCopy(f, other finding.Finding) bool {
	isLessPrecise := f.Excerpt == "" && other.Excerpt != "" && (f.Line == 0 || f.Line == other.Line)
	mayBeSameKey := f.Key == "" || other.Key == "" || f.Key == other.Key
	return f.Rule == other.Rule && f.File == other.File && isLessPrecise && mayBeSameKey
}

// ownerOf returns the node to which the file of a finding belongs, or nil. Nodes on different
// machines can have the same paths, so the node in the finding's subject takes precedence.
func (a causeAnalysis) ownerOf(f finding.Finding) *facts.Node {
	var first *facts.Node
	for _, n := range a.nodes {
		if !n.Owns(f.File) {
			continue
		}
		if f.NodeID == nil || *f.NodeID == n.Settings().NodeID {
			return n
		}
		first = cmp.Or(first, n)
	}
	return first
}

// nodeOf returns the owner of the file of f, unless f is about another node or about several. The
// metadata log of one node shows the faults of all nodes.
func (a causeAnalysis) nodeOf(f finding.Finding) *facts.Node {
	owner := a.ownerOf(f)
	if owner == nil || len(f.NodeIDs) > 0 {
		return nil
	}
	if id := owner.Settings().NodeID; f.NodeID != nil && id >= 0 && *f.NodeID != id {
		return nil
	}
	return owner
}

// areOnSameNode reports whether two findings are about the files of one node.
func (a causeAnalysis) areOnSameNode(x, y finding.Finding) bool {
	node := a.nodeOf(x)
	return node != nil && node == a.nodeOf(y)
}
