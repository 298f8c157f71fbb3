package validate

// This file reports the differences from a [Base] that would harm a running cluster. They are always
// warnings, because the base may never have been deployed. An unknown value is never a difference.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// unsafeChange reports the changes that no rule about a single version describes.
var unsafeChange = &Rule{Rule: warning("unsafe-change")}

// oldValueMark precedes the old value in the ignore comment that accepts a change.
const oldValueMark = "was="

// A change is a finding about a difference from the base.
type change struct {
	*draft
	oldValue string

	// isPerNode is true if each line that makes the change affects another disk. Any other change
	// is reported once for its cluster, however many files repeat it.
	isPerNode bool
	// unused describes the storage that the change leaves behind. A cluster has one finding for
	// all such changes.
	unused []string
	// isFileGone is true if no current node's file can have the comment that accepts the change.
	isFileGone bool
}

// A comparison has both versions of one cluster, and collects the changes.
type comparison struct {
	*review

	before  []*node    // the cluster's nodes in the base
	after   []*node    // the cluster's current nodes
	pairs   []nodePair // the nodes that run Kafka in both versions, with controllers first
	removed []*node    // the nodes of the base that are certainly gone
	partial bool       // the base may have more nodes

	// The versions in the settings files apply to the nodes that do not specify one.
	oldVersion, newVersion version

	changes    []*change
	notChecked []finding.Skipped
}

// add records a change at a key of a current node.
func (c *comparison) add(rule *Rule, n *node, key, oldValue, format string, args ...any) *change {
	f := &draft{rule: rule, node: n, Finding: rule.At(n.place(key), format, args...)}
	f.Key = key
	f.Cluster = n.cluster

	added := &change{draft: f.warn(), oldValue: strings.Join(strings.Fields(oldValue), "")}
	c.changes = append(c.changes, added)
	return added
}

// explain sets the consequence and the fix of a change.
func (ch *change) explain(why string, fix finding.Fix) *change {
	ch.Why = why
	ch.Fix = fix
	return ch
}

// placeAt moves a change to a place in a manifest, unless the place is unknown.
func (ch *change) placeAt(place finding.Place) *change {
	if place.File != "" {
		ch.Place = place
	}
	return ch
}

// addChanges compares nodes with opts.Base, and adds the changes and the nodes' own findings to
// the report. The comparison comes first, because it can correct the fixes of those findings.
func (r *Report) addChanges(nodes []*node, opts Options) {
	base := opts.Base
	baseOpts := Options{
		Release:    opts.Release,
		Reading:    opts.Reading,
		Metas:      base.Metas,
		OneCluster: opts.OneCluster,
		Partial:    opts.Partial || base.Partial,
	}
	oldNodes := readNodes(base.Sources, baseOpts)
	oldComments := commentsIn(textsOf(base.Sources, nil), base.Sources)
	for _, old := range oldNodes {
		old.isIgnored = ignoresEveryRule(base.currentName(old.file()), oldComments[old.file()], opts.Settings)
	}

	review := newReview(oldNodes, nodes, r.Files, opts)
	notChecked := slices.Concat(review.unreadInBase(), review.changedOverlays(oldNodes))
	for _, old := range sliceutil.Filter(oldNodes, review.isIncompleteAndChanged) {
		notChecked = append(notChecked, review.uncomparedNode(old, "the previous configuration is incomplete"))
	}

	compared := 0
	r.oldValues = map[changeID]string{}
	maskValues := newValueMasker(slices.Concat(nodes, oldNodes))
	maskAll := func(s string) string { return release.HideSecrets(maskValues(s)) }
	for _, old := range clustersOf(oldNodes, baseOpts) {
		c := review.newComparison(old.nodes)
		c.partial = mayHaveMoreNodes(old.nodes, baseOpts)
		compared += len(c.pairs)
		c.check()
		notChecked = append(notChecked, c.notChecked...)

		for _, repeats := range sliceutil.GroupBy(c.changes, (*change).identity) {
			f := mergeRepeats(repeats, maskAll)
			r.Findings = append(r.Findings, f)
			r.oldValues[changeIDOf(&f)] = maskAll(repeats[0].oldValue)
		}
	}

	r.Notes = append(r.Notes, fmt.Sprintf("compared %d of %s with the base", compared, text.Count(len(nodes), "node")))
	if base.hint != "" {
		r.Notes = append(r.Notes, base.hint)
	}
	r.NotChecked = append(r.NotChecked, withoutIgnored(notChecked, opts.Settings)...)
	r.Findings = append(collectFindings(nodes), r.Findings...)
	slices.SortStableFunc(r.Findings, func(a, b finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
}

// identity returns a key that is equal for the repeats of one change within a cluster.
func (ch *change) identity() string {
	if len(ch.unused) > 0 {
		return "unused storage"
	}
	if ch.isPerNode {
		return fmt.Sprint(ch.Rule, ch.Key, ch.File, ch.Line)
	}
	return ch.Rule + ch.oldValue
}

// mergeRepeats returns the finding for a change that several nodes may make.
func mergeRepeats(repeats []*change, maskAll func(string) string) finding.Finding {
	first := repeats[0]
	nodes := sliceutil.GroupBy(repeats, func(ch *change) *node { return ch.node })
	if others := len(nodes) - 1; others > 0 && first.node.isPropertiesFile() { // otherwise, NodeNames lists them
		first.evidence("the change also applies to %s", text.Count(others, "other node"))
	}
	mergeUnused(repeats)

	if first.isFileGone {
		first.Fix = first.Fix.Thenf(
			"To accept this change, add this entry to the ignore list in %s: {rule: %s, reason: %q}",
			SettingsName, first.Rule, oldValueMark+first.oldValue)
	} else {
		first.Fix = first.Fix.Thenf("To accept this change, add this comment to the file: # %s %s %s%s",
			ignoreMark, first.Rule, oldValueMark, first.oldValue)
	}

	f := first.finish(maskAll)
	f.NodeNames = nodeNames(sliceutil.Map(repeats, func(ch *change) *draft { return ch.draft }))
	return f
}

// mergeUnused adds the unused storage of all repeats to the first one. The old value counts the
// other disks, so that a comment that accepts one unused disk does not accept a second one.
func mergeUnused(repeats []*change) {
	var names []string
	for _, ch := range repeats {
		names = append(names, ch.unused...)
	}

	first := repeats[0]
	others := sortedSet(sliceutil.Reject(names, func(name string) bool { return name == first.unused[0] }))
	if len(others) > 0 {
		first.evidence("also no longer used: %s", firstFew(others, maxListedNodes))
		first.oldValue += fmt.Sprintf("+%d", len(others))
	}
}

// changeID identifies the finding about a change within a report.
type changeID struct {
	file    string
	line    int
	message string
}

func changeIDOf(f *finding.Finding) changeID {
	return changeID{file: f.File, line: f.Line, message: f.Message}
}

// isChange reports whether a finding is about a difference from the base.
func (r *Report) isChange(f *finding.Finding) bool {
	_, exists := r.oldValues[changeIDOf(f)]
	return exists
}

// oldValue returns the value that the reason of an ignore names, or "" if it names none.
func (i Ignore) oldValue() string {
	word, _, _ := strings.Cut(i.Reason, " ")
	if value, isMarked := strings.CutPrefix(word, oldValueMark); isMarked {
		return value
	}
	return ""
}

// newComparison returns the comparison for a cluster of the base.
func (r *review) newComparison(before []*node) *comparison {
	c := &comparison{
		review:     r,
		before:     before,
		oldVersion: r.base.oldSettings.version(),
		newVersion: r.base.newSettings.version(),
	}
	isListed := map[*node]bool{}
	for _, old := range before {
		current := r.counterparts[old]
		if current == nil {
			continue
		}
		if current.isIncomplete() {
			c.notChecked = append(c.notChecked, r.uncomparedNode(old, "the new configuration is incomplete"))
			continue
		}

		c.pairs = append(c.pairs, nodePair{before: old, after: current})
		if !isListed[current] {
			c.after = append(c.after, current.peers...)
			for _, peer := range current.peers {
				isListed[peer] = true
			}
		}
	}
	slices.SortStableFunc(c.pairs, func(a, b nodePair) int {
		return sliceutil.CompareTrueFirst(a.before.controller, b.before.controller)
	})
	return c
}

// check records the changes of the cluster.
func (c *comparison) check() {
	for _, p := range c.pairs {
		c.checkAnonymousVolume(p)
	}
	if !slices.ContainsFunc(c.before, (*node).keepsData) {
		return
	}

	for _, old := range c.counterparts.unpaired(c.before) {
		if doubt := c.doubtAboutRemoval(old, c.after); doubt != "" {
			c.notChecked = append(c.notChecked, c.uncomparedNode(old, doubt))
		} else {
			c.removed = append(c.removed, old)
		}
	}

	for _, p := range c.pairs {
		c.checkMigration(p)
	}

	// The remaining checks apply to nodes that use KRaft in both versions.
	usesKRaft := func(n *node) bool { return n.kraft || n.isUnknown(rolesKey) }
	c.pairs = sliceutil.Filter(c.pairs, func(p nodePair) bool { return usesKRaft(p.before) && usesKRaft(p.after) })
	if len(c.pairs) == 0 {
		c.checkRemoved(c.removed)
		return
	}

	for _, p := range c.pairs {
		c.checkRoles(p)
		if !p.before.keepsData() {
			continue
		}

		c.listUnknownValues(p)

		// The IDs and the version matter only if the node still has its old disk.
		c.checkStorage(p)
		if p.sharesDisk() {
			c.checkClusterID(p)
			c.checkNodeID(p)
			c.checkVersion(p)
		}
	}

	if c.pairs[0].after.src.Container.IsStrimzi {
		c.checkNodePools()
		c.checkRemoved(c.removed)
		return
	}

	// A finding about the quorum covers the disks of the removed controllers.
	count := len(c.changes)
	c.checkQuorum()
	hasQuorumChanged := len(c.changes) > count
	c.checkRemoved(sliceutil.Reject(c.removed, func(n *node) bool { return n.controller && hasQuorumChanged }))
	c.checkConnections()
}

// clusterID returns the ID with which the node's storage is formatted, or "" if it is unknown.
func (n *node) clusterID() (id string, place finding.Place) {
	container := n.src.Container
	switch {
	case container.ClusterID != "":
		id = container.ClusterID
		place = container.ClusterIDPlace
	case container.ScriptClusterID != "":
		id = container.ScriptClusterID
		place = container.ScriptClusterIDPlace
	case n.isPropertiesFile() && len(n.metas) > 0:
		id = n.metas[0].ClusterID
		place = n.metas[0].place("cluster.id")
	}

	if config.HasReference(id) || manifest.TemplateMarker(id) != "" {
		return "", place
	}
	return id, place
}

func (c *comparison) checkClusterID(p nodePair) {
	old, _ := p.before.clusterID()
	current, place := p.after.clusterID()

	// Kafka 3.6 and earlier accept any spelling of the ID, and store the canonical one.
	if release.FormatsByName.Contains(p.before.Release) {
		old = clusterid.StoredSpelling(old, current)
	}
	if release.FormatsByName.Contains(p.after.Release) {
		current = clusterid.StoredSpelling(current, old)
	}
	if old == "" || current == "" || old == current {
		return
	}

	c.add(ClusterIDDiffers, p.after, "cluster.id", old, "the cluster ID changes from %s to %s", old, current).
		placeAt(place).
		explain("The disks were formatted with the old ID. Kafka's storage tool will reject them, "+
			"and a node that is formatted with the new ID cannot join the cluster.",
			finding.Fixf("Keep the cluster ID %s.", old))
}

// isRenumbered reports whether the node's ID changes. Strimzi assigns the IDs itself.
func (p nodePair) isRenumbered() bool {
	isKnown := func(n *node) bool { return n.hasID && !n.isUnknown(n.idKey()) && !n.src.Container.IsStrimzi }
	return isKnown(p.before) && isKnown(p.after) && p.before.id != p.after.id
}

func (c *comparison) checkNodeID(p nodePair) {
	if !p.isRenumbered() {
		return
	}

	key := p.after.idKey()
	c.add(MetaNodeIDDiffers, p.after, key, fmt.Sprint(p.before.id),
		"%s changes from %d to %d, but the node keeps its log directory", key, p.before.id, p.after.id).
		explain(fmt.Sprintf("The node will fail to start, because its meta.properties has node ID %d.", p.before.id),
			finding.Fixf("Keep node ID %d. To use another ID, add a new node with its own disk.", p.before.id)).
		isPerNode = true
}

// checkRoles reports a node that loses or gains a role.
func (c *comparison) checkRoles(p nodePair) {
	isKnown := func(n *node) bool { return n.kraft && !n.hasInvalidRole }
	if !isKnown(p.before) || !isKnown(p.after) {
		return
	}

	var why string
	var fix finding.Fix
	switch {
	case p.before.broker && !p.after.broker:
		why = "The node will no longer serve its replicas. Partitions without another replica will go offline."
		fix = finding.Advice("Keep the broker role until you have reassigned the node's partitions to other brokers.")
	case p.before.controller && !p.after.controller:
		why = "The node remains a voter, but will no longer vote. Without a majority, the quorum has no leader."
		fix = finding.Advice("Keep the controller role until the node is no longer a voter.").See(p.quorumTopic())
	case !p.before.controller && p.after.controller:
		why = "The role alone does not make the node a voter, and Kafka does not support adding static voters."
		fix = finding.Advice("Keep the roles, or follow the procedure for adding a voter.").See(p.quorumTopic())
	case !p.before.broker && p.after.broker:
		why = "The controller will be assigned partition replicas, which compete with the metadata log for its " +
			"disk. To undo the change, you must reassign them."
		fix = finding.Advice("Keep the roles, and add a separate broker.")
	default:
		return
	}

	oldRoles := strings.Join(p.before.roles().Names(), ",")
	c.add(unsafeChange, p.after, rolesKey, oldRoles,
		"%s changes from %s to %s", rolesKey, oldRoles, strings.Join(p.after.roles().Names(), ",")).
		explain(why, fix).
		isPerNode = true
}

// checkMigration reports a ZooKeeper broker that switches to KRaft without having taken part in a
// migration.
func (c *comparison) checkMigration(p nodePair) {
	usedZooKeeper := p.before.IsSet(zookeeperKey) && !p.before.IsSet(rolesKey) && !p.before.IsSet(migrationKey)
	if !usedZooKeeper || !p.after.kraft || !p.before.keepsData() {
		return
	}

	c.add(unsafeChange, p.after, rolesKey, "zookeeper",
		"%s switches the broker from ZooKeeper to KRaft without a migration", rolesKey).
		explain("The topics are registered only in ZooKeeper, so the KRaft cluster will not have them.",
			finding.Advice("Migrate the cluster on Kafka 3.9 first.").See("upgrade"))
}

// checkVersion reports a downgrade to an older release line, and an upgrade that skips a required
// version. It uses the versions in the files, because [Options.Release] is the same for both.
func (c *comparison) checkVersion(p nodePair) {
	old := p.before.src.Container
	from := p.before.versionOr(c.oldVersion)
	to := p.after.versionOr(c.newVersion)
	if to.release == nil {
		return
	}

	// Kafka 4 requires metadata.version 3.3-IV3 or later.
	if old.PrecedesOldestRelease && *to.release >= release.V4_0 {
		c.add(unsafeChange, p.after, "image", old.Image,
			"the image is upgraded directly from a version before Kafka 3.3 to Kafka %s", to.release).
			placeAt(to.place).
			explain("Kafka 4 cannot read the metadata of a cluster whose metadata.version is older than 3.3.",
				finding.Advice("Upgrade to Kafka 3.9 and upgrade metadata.version first.").See("upgrade"))
	}

	if from.release == nil || *from.release <= *to.release {
		return
	}

	// Strimzi can hold the metadata version back, so that an upgrade can be rolled back.
	pinned, _, _ := strings.Cut(old.Workload.MetadataVersion, "-")
	if level, err := release.Parse(pinned); err == nil && level <= *to.release {
		return
	}

	c.add(unsafeChange, p.after, "version", from.release.String(),
		"the version is downgraded from Kafka %s to %s", from.release, to.release).
		placeAt(to.place).
		explain(fmt.Sprintf("If the cluster was formatted with Kafka %s, or its feature levels were upgraded, "+
			"the nodes will fail to start.", from.release),
			finding.Fixf("Stay on Kafka %s, unless 'kraftctl preflight' confirms that Kafka %s can load the metadata.",
				from.release, to.release).See("upgrade"))
}

// A version is a Kafka version and the place that specifies it. release is nil if it is unknown.
type version struct {
	release *release.Release
	place   finding.Place
}

// versionOr returns the version in the node's manifest, or fallback if the node has no image.
func (n *node) versionOr(fallback version) version {
	if n.isPropertiesFile() {
		return fallback
	}
	return version{release: n.src.Container.Release, place: n.src.Container.VersionPlace}
}
