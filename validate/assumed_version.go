package validate

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/internal/group"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// softenVersionDependent turns an error into a warning if the Kafka version of its node is a
// guess, and the error does not occur in another version. It applies the rules again for each
// version, so that no rule has to declare how it depends on the version.
func softenVersionDependent(nodes []*model.Node, clusters []*model.Cluster, opts Options) {
	if !opts.ReleaseAssumed {
		return
	}

	// Each cluster is rechecked separately, so that one error in a large repository does not
	// cause the nodes of all other clusters to be rechecked too.
	for _, c := range clusters {
		softenInGroup(c.Nodes, opts, func(copies []*model.Node) { checkCopy(c, copies, opts) })
	}

	for _, n := range nodes {
		if group.IsInNoCluster(n) {
			softenInGroup([]*model.Node{n}, opts, func(copies []*model.Node) {
				copies[0].IsIgnored = n.IsIgnored
				copies[0].LacksID = n.LacksID
				rules.CheckNode(copies[0], opts.Profile)
			})
		}
	}
}

// softenInGroup tries each Kafka version, newest first, until the nodes with an assumed
// version have no errors left. The nodes must be in the order of their paths. check applies
// the rules to the copies of the nodes that use another version.
func softenInGroup(nodes []*model.Node, opts Options, check func(copies []*model.Node)) {
	isInDoubt := func(n *model.Node) bool { return hasAssumedVersion(n) && len(errorsOf(n)) > 0 }

	// Softening changes the result of n.errors, so record the errors before it starts.
	originalErrors := make([][]*model.Draft, len(nodes))
	for i, n := range nodes {
		originalErrors[i] = errorsOf(n)
	}

	for _, version := range slices.Backward(release.All()) {
		if !slices.ContainsFunc(nodes, isInDoubt) {
			return
		}
		if isRuledOutByMigration(nodes, version) {
			continue
		}

		mayChange := false
		for i, n := range nodes {
			if isInDoubt(n) && !mustRecurIn(version, originalErrors[i]) {
				mayChange = true
				break
			}
		}
		if !mayChange {
			continue
		}

		alternatives := readNodes(sourcesWithVersion(nodes, version), opts)
		check(alternatives)
		for i, n := range nodes {
			if isInDoubt(n) {
				softenErrorsAbsentFrom(n, alternatives[i], originalErrors[i])
			}
		}
	}
}

// mustRecurIn reports whether all errors of a node are invalid values that version rejects too.
// [softenErrorsAbsentFrom] then has no effect, so the rules need not run: in that version, the node
// has either the same errors, or a new error that may hide them.
func mustRecurIn(version release.Release, errs []*model.Draft) bool {
	for _, f := range errs {
		if f.Origin != rules.KafkaRejects || !f.Node.Verdict.RejectsValueIn(version, f.Key) {
			return false
		}
	}
	return true
}

// isRuledOutByMigration reports whether the nodes are in a migration that version cannot perform. A
// KRaft node alone does not rule out Kafka 4, because it may merely have kept the setting.
func isRuledOutByMigration(nodes []*model.Node, version release.Release) bool {
	isMigrating := slices.ContainsFunc(nodes, func(n *model.Node) bool { return n.Migrating })
	if !isMigrating || release.Migrating.Contains(version) {
		return false
	}
	return version < release.Migrating.Since || slices.ContainsFunc(nodes, (*model.Node).IsZooKeeperBroker)
}

// sourcesWithVersion returns the sources of nodes, with version in place of each assumed version.
func sourcesWithVersion(nodes []*model.Node, version release.Release) []find.Source {
	sources := make([]find.Source, len(nodes))
	for i, n := range nodes {
		sources[i] = *n.Source
		if hasAssumedVersion(n) {
			sources[i].Release = &version
		}
	}
	return sources
}

// hasAssumedVersion reports whether the node's Kafka version is a guess: either
// [find.Found.AssumeZooKeeperVersion] has selected it, or the node has no version of its own and
// uses the default one. Call it only if [Options.ReleaseAssumed] marks that default as a guess.
func hasAssumedVersion(n *model.Node) bool {
	if n.Source.ReleaseAssumed {
		return true
	}
	return n.Source.Release == nil && !n.Source.Container.IsReleaseCertain
}

// errorsOf returns the findings of the node that are errors.
func errorsOf(n *model.Node) []*model.Draft {
	return sliceutil.Filter(n.Drafts, func(f *model.Draft) bool { return f.Severity == finding.Error })
}

// softenErrorsAbsentFrom turns into warnings those errors of n that do not occur in
// alternative, which is the same node in another Kafka version. originalErrors are all errors
// that n has in the assumed version. It does nothing if alternative has any other error.
//
// If the other version accepts the configuration, it also sets n.VersionAssumption, so that
// the report shows Kafka's rejection as uncertain.
func softenErrorsAbsentFrom(n *model.Node, alternative *model.Node, originalErrors []*model.Draft) {
	isAmong := func(f *model.Draft, all []*model.Draft) bool {
		return slices.ContainsFunc(all, func(other *model.Draft) bool {
			return other.Rule == f.Rule && other.Key == f.Key
		})
	}

	// Skip a version in which the node has a new error, because the node would fail there too.
	alternativeErrors := errorsOf(alternative)
	if slices.ContainsFunc(alternativeErrors, func(f *model.Draft) bool { return !isAmong(f, originalErrors) }) {
		return
	}

	assumption := "the node runs Kafka " + n.Release.String()
	for _, f := range errorsOf(n) {
		if !isAmong(f, alternativeErrors) {
			f.Warn().AddEvidence("this finding assumes that %s, and is not an error in Kafka %s; "+
				"to specify your version, pass --kafka-version",
				assumption, alternative.Release)
		}
	}

	if len(alternative.Verdict.Problems) == 0 {
		n.VersionAssumption = assumption
	}
}
