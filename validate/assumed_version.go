package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// AssumeZooKeeperVersion selects Kafka 3.9, the last version with ZooKeeper, for the properties
// files that need ZooKeeper. Call it only if the Kafka version could not be detected.
func (f *Found) AssumeZooKeeperVersion() {
	count := 0
	for i := range f.Sources {
		source := &f.Sources[i]
		if source.Release == nil && source.Deployment == nil && needsZooKeeper(source.Text) {
			source.Release = new(release.V3_9)
			source.releaseAssumed = true
			count++
		}
	}

	if count > 0 {
		f.Notes = append(f.Notes, "assuming Kafka 3.9 for "+text.Count(count, "file")+" with zookeeper.connect, "+
			"because Kafka 4 does not support ZooKeeper; pass --kafka-version to use another version")
	}
}

// needsZooKeeper reports whether a file configures a ZooKeeper broker or a node that migrates.
func needsZooKeeper(content []byte) bool {
	props, _ := java.ParseProperties(content) // the linter reports malformed escapes
	migration, _ := props.Get(migrationKey)
	migrates := strings.EqualFold(java.Trim(migration), "true")
	return hasAnyKey(props, zookeeperKey) && (migrates || !hasAnyKey(props, rolesKey, votersKey, bootstrapKey))
}

// softenVersionDependent turns an error into a warning if the Kafka version of its node is a
// guess, and the error does not occur in another version. It applies the rules again for each
// version, so that no rule has to declare how it depends on the version.
func softenVersionDependent(nodes []*node, clusters []*cluster, opts Options) {
	if !opts.ReleaseAssumed {
		return
	}

	// Each cluster is rechecked separately, so that one error in a large repository does not
	// cause the nodes of all other clusters to be rechecked too.
	for _, c := range clusters {
		softenInGroup(c.nodes, opts, func(copies []*node) { c.checkCopy(copies, opts) })
	}

	for _, n := range nodes {
		if n.isInNoCluster() {
			softenInGroup([]*node{n}, opts, func(copies []*node) {
				copies[0].isIgnored = n.isIgnored
				copies[0].check(opts.Profile)
			})
		}
	}
}

// softenInGroup tries each Kafka version, newest first, until the nodes with an assumed
// version have no errors left. The nodes must be in the order of their paths. check applies
// the rules to the copies of the nodes that use another version.
func softenInGroup(nodes []*node, opts Options, check func(copies []*node)) {
	isInDoubt := func(n *node) bool { return n.hasAssumedVersion() && len(n.errors()) > 0 }

	// Softening changes the result of n.errors, so record the errors before it starts.
	originalErrors := make([][]*draft, len(nodes))
	for i, n := range nodes {
		originalErrors[i] = n.errors()
	}

	for _, version := range slices.Backward(release.All()) {
		if !slices.ContainsFunc(nodes, isInDoubt) {
			return
		}

		alternatives := readNodes(sourcesWithVersion(nodes, version), opts)
		check(alternatives)
		for i, n := range nodes {
			if isInDoubt(n) {
				n.softenErrorsAbsentFrom(alternatives[i], originalErrors[i])
			}
		}
	}
}

// sourcesWithVersion returns the sources of nodes, with version in place of each assumed version.
func sourcesWithVersion(nodes []*node, version release.Release) []Source {
	sources := make([]Source, len(nodes))
	for i, n := range nodes {
		sources[i] = *n.src
		if n.hasAssumedVersion() {
			sources[i].Release = &version
		}
	}
	return sources
}

// hasAssumedVersion reports whether the node's Kafka version is a guess: either
// [Found.AssumeZooKeeperVersion] has selected it, or the node has no version of its own and
// uses the default one. Call it only if [Options.ReleaseAssumed] marks that default as a guess.
func (n *node) hasAssumedVersion() bool {
	if n.src.releaseAssumed {
		return true
	}
	return n.src.Release == nil && !isLatestImage(n.src.Container.Image)
}

// isLatestImage reports whether a container image has the tag "latest" or no tag. Such an
// image is known to run the latest Kafka version.
func isLatestImage(image string) bool {
	name := afterLast(image, '/')
	isUntagged := name != "" && !strings.ContainsAny(name, ":@$") // no tag, digest or variable
	return isUntagged || strings.HasSuffix(name, ":latest")
}

// errors returns the findings of the node that are errors.
func (n *node) errors() []*draft {
	return sliceutil.Filter(n.findings, func(f *draft) bool { return f.Severity == finding.Error })
}

// softenErrorsAbsentFrom turns into warnings those errors of n that do not occur in
// alternative, which is the same node in another Kafka version. originalErrors are all errors
// that n has in the assumed version. It does nothing if alternative has any other error.
//
// If the other version accepts the configuration, it also sets n.versionAssumption, so that
// the report shows Kafka's rejection as uncertain.
func (n *node) softenErrorsAbsentFrom(alternative *node, originalErrors []*draft) {
	isAmong := func(f *draft, all []*draft) bool {
		return slices.ContainsFunc(all, func(other *draft) bool { return other.Rule == f.Rule && other.Key == f.Key })
	}

	// Skip a version in which the node has a new error, because the node would fail there too.
	alternativeErrors := alternative.errors()
	if slices.ContainsFunc(alternativeErrors, func(f *draft) bool { return !isAmong(f, originalErrors) }) {
		return
	}

	assumption := "the node runs Kafka " + n.Release.String()
	for _, f := range n.errors() {
		if !isAmong(f, alternativeErrors) {
			f.warn().evidence("this finding assumes that %s, and is not an error in Kafka %s; "+
				"to specify your version, pass --kafka-version",
				assumption, alternative.Release)
		}
	}

	if len(alternative.verdict.Problems) == 0 {
		n.versionAssumption = assumption
	}
}
