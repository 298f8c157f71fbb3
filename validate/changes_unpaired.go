package validate

// This file accounts for everything in a [Base] that has no counterpart. It is either reported
// as removed, or listed as not checked.

import (
	"bytes"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// reviewManually is the next step for whatever could not be compared.
var reviewManually = finding.Advice("Review this part of the change manually.").See("review-change")

// A review has what the comparisons of all clusters share.
type review struct {
	base         *Base
	opts         Options
	nodes        []*node // all current nodes
	counterparts pairing

	// unread are the current nodes and files that were not checked. The base has nothing
	// similar to those in newlyUnread.
	unread, newlyUnread []finding.Skipped
}

// newReview pairs the nodes of opts.Base with the current nodes.
func newReview(before, after []*node, files []File, opts Options) *review {
	base := opts.Base
	base.setPositions(before, base.root)
	base.setPositions(after, base.currentRoot)

	unread := sliceutil.Filter(opts.NotChecked, finding.Skipped.IsNode)
	for _, file := range files {
		if file.Error != "" {
			unread = append(unread, uncheckedFile(file.Path, filekind.Unreadable, file.Error))
		}
	}

	// The directory is ignored, so that a script that moves with its cluster is not new.
	wasUnread := map[string]bool{}
	for _, s := range base.NotChecked {
		wasUnread[s.Kind+path.Base(s.File)] = true
	}
	isOld := func(s finding.Skipped) bool { return wasUnread[s.Kind+path.Base(s.File)] }

	return &review{
		base:         base,
		opts:         opts,
		nodes:        after,
		counterparts: pairNodes(before, after),
		unread:       unread,
		newlyUnread:  sliceutil.Reject(unread, isOld),
	}
}

// unreadInBase lists the nodes and files of the base that could not be read, unless the report
// already lists their current version.
func (r *review) unreadInBase() []finding.Skipped {
	identify := func(s finding.Skipped, root string) string {
		if s.Kind == filekind.Node.Noun {
			return relativePath(root, s.File) + "#" + s.What
		}
		return relativePath(root, s.File)
	}

	isCovered := map[string]bool{}
	for _, s := range r.unread {
		isCovered[identify(s, r.base.currentRoot)] = true
	}
	for _, source := range r.base.outdated { // too old to be checked, but not to be compared
		isCovered[relativePath(r.base.root, source.Deployment.File)+"#"+source.Container.Name] = true
	}

	var skipped []finding.Skipped
	for _, s := range r.base.NotChecked {
		if !s.IsNode() || isCovered[identify(s, r.base.root)] {
			continue
		}

		what := "the change"
		if s.Kind == filekind.Node.Noun {
			what += " to " + s.What
		}
		reason := "cannot read the previous version (" + s.Because + ")"
		skipped = append(skipped, uncompared(r.base.currentName(s.File), what, reason))
	}
	return skipped
}

// isIncompleteAndChanged reports whether a node of the base belongs to no cluster, so that no
// comparison covers it, although it may have data and has changed.
func (r *review) isIncompleteAndChanged(old *node) bool {
	mayHaveData := old.src.Container.IsFragment || old.keepsData()
	if !old.isIncomplete() || old.isIgnored || !mayHaveData {
		return false
	}
	current := r.counterparts[old]
	return current == nil || !bytes.Equal(old.src.Text, current.src.Text) || diskMark(old) != diskMark(current)
}

// uncompared returns the entry for a whole node or file that could not be compared.
func uncompared(file, what, reason string) finding.Skipped {
	return finding.Skipped{File: file, What: what, Kind: filekind.Node.Noun, Because: reason}.WithFix(reviewManually)
}

// uncomparedNode returns the entry for a node of the base that could not be compared.
func (r *review) uncomparedNode(old *node, reason string) finding.Skipped {
	return uncompared(r.base.currentName(old.file()), "the change to "+old.title(), reason)
}

// title returns a phrase that identifies the node within its file.
func (n *node) title() string {
	if n.isPropertiesFile() {
		return "the node"
	}
	return n.src.Container.Name
}

// doubtAboutRemoval returns why an unpaired node of the base may still exist, or "" if the node
// is certainly gone. peers are the current nodes of its cluster.
func (r *review) doubtAboutRemoval(old *node, peers []*node) string {
	isOldFile := func(s finding.Skipped) bool { return relativePath(r.base.currentRoot, s.File) == old.position.file }
	isInOldManifest := func(n *node) bool { return !n.isPropertiesFile() && n.position.file == old.position.file }

	switch {
	case len(r.newlyUnread) > 0 || slices.ContainsFunc(r.unread, isOldFile):
		return "the node of the base may now be among the nodes and files that were not checked"
	case slices.ContainsFunc(peers, hasUnknownReplicas):
		return "the number of replicas is unknown"
	case r.opts.Partial && !slices.ContainsFunc(r.nodes, isInOldManifest):
		return "the node of the base may now be defined outside the checked paths"
	case old.keepsData() && !slices.ContainsFunc(old.locations(), manifest.Location.IsKnownToPersist):
		return "the node of the base was not found, and its storage is unknown"
	case slices.ContainsFunc(r.counterparts.unpaired(r.nodes), old.mayPassDiskTo):
		return "cannot determine which node now uses the storage of the base"
	}
	return ""
}

func hasUnknownReplicas(n *node) bool { return n.src.Container.Workload.HasUnknownReplicas }

// mayPassDiskTo reports whether a current node may use a disk of n, which is a node of the base.
func (n *node) mayPassDiskTo(current *node) bool {
	if n.isPropertiesFile() && n.id != current.id && !mayShareHost(n, current) {
		return false
	}
	return current.keepsData() && nodePair{before: n, after: current}.sharesDisk()
}

// checkRemoved reports the storage of nodes that no longer exist.
func (c *comparison) checkRemoved(removed []*node) {
	for _, old := range removed {
		for _, location := range old.locations() {
			if location.IsKnownToPersist() && !c.isStillUsed(old, location) {
				c.reportUnused(old, location)
			}
		}
	}
}

// isStillUsed reports whether a remaining node has the location of a removed one. That is the
// case for the variants of a Compose file, and for a Strimzi pool, which the operator shrinks only
// if the brokers are empty. Files in other directories may be deployed to other machines.
func (c *comparison) isStillUsed(old *node, location manifest.Location) bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool {
		isNearby := dirMark(n) == dirMark(old) || slices.Contains(c.after, n)
		hasLocation := func(l manifest.Location) bool { return l.ID() == location.ID() }
		return isNearby && slices.ContainsFunc(n.locations(), hasLocation) && old.mayPassDiskTo(n)
	})
}

// reportUnused reports one location of a removed node.
func (c *comparison) reportUnused(old *node, location manifest.Location) {
	name := old.describeDisk(location)
	ch := c.addRemoval(old, location.ScopedName(), "no node uses "+name+" any more")
	why := "Kafka does not move data to new storage. Records without a replica on a remaining node will be lost."
	if old.controller {
		why = "Kafka does not move data to new storage. Without the metadata logs of its controllers, " +
			"a cluster loses all topics."
	}
	ch.explain(why, keepStorage(location, name, ch.node))
	if old.isPropertiesFile() {
		ch.oldValue = idMark(old) + ":" + ch.oldValue // its peers usually have the same directory
	}
	ch.unused = []string{name}
	if workload := old.src.Container.Workload; old.src.Container.IsStrimzi {
		ch.Message = "node pool " + workload.Name + " of Kafka resource " + workload.Cluster + " is removed or renamed"
		ch.evidence("no node uses %s any more", name)
		ch.Fix = finding.Fixf("Keep node pool %s of Kafka resource %s while it has partition replicas or controllers.",
			workload.Name, workload.Cluster)
	}

	if current := ch.node; current != old && c.counterparts[current] == nil {
		if added, exists := sliceutil.Find(current.locations(), manifest.Location.IsKnownToPersist); exists {
			ch.evidence("the new node uses %s", added)
		}
	}
}

// addRemoval records a change about a removed node. It points to a new node that may be meant to
// replace old, or else to the rest of the cluster, or else to the file that defined old.
func (c *comparison) addRemoval(old *node, oldValue, message string) *change {
	added := c.counterparts.unpaired(c.nodes)
	anchors := slices.Concat(
		sliceutil.Filter(added, func(n *node) bool { return dirMark(n) == dirMark(old) }),
		c.after,
		sliceutil.Filter(added, func(n *node) bool { return path.Base(n.file()) == path.Base(old.file()) }))

	if len(anchors) == 0 {
		ch := c.add(unsafeChange, old, old.dataDirsKey(), oldValue, "%s", message)
		ch.isFileGone = true
		return ch.placeAt(finding.Place{File: c.base.currentName(old.file()), Line: 1})
	}

	anchor := anchors[0]
	container := anchor.src.Container
	return c.add(unsafeChange, anchor, anchor.dataDirsKey(), oldValue, "%s", message).
		placeAt(container.Storage[anchor.MetadataLogDir].Place).
		placeAt(container.Workload.NamePlace)
}

// listUnknownValues lists the values of a node that could not be compared.
func (c *comparison) listUnknownValues(p nodePair) {
	skip := func(what, reason string) {
		skipped := uncompared(p.after.file(), "the change to the "+what+" of "+p.after.title(), reason)
		skipped.Kind = "" // the rest of the node was compared
		c.notChecked = append(c.notChecked, skipped)
	}

	isOnlyPossiblyKept := func(old manifest.Location) bool {
		isSame := func(l manifest.Location) bool { return l.IsKnownToPersist() && l.ID() == old.ID() }
		return p.after.mayUse(old) && !slices.ContainsFunc(p.after.locations(), isSame)
	}
	oldNamespaces := p.before.namespaces()
	newNamespaces := p.after.namespaces()
	keepsNamespaces := slices.Equal(oldNamespaces, newNamespaces)
	switch {
	case p.leavesKustomize():
		skip("storage", "no kustomization includes the file any more")
	case !keepsNamespaces && slices.Contains(slices.Concat(oldNamespaces, newNamespaces), ""):
		skip("storage", "the namespace is set in only one of the two versions")
	case keepsNamespaces && slices.ContainsFunc(p.before.locations(), isOnlyPossiblyKept):
		skip("storage", "the files do not show whether both versions use the same volume or directory")
	}

	const reason = "the value is known in only one of the two versions"
	oldID, _ := p.before.clusterID()
	newID, _ := p.after.clusterID()
	if (oldID == "") != (newID == "") {
		skip("cluster ID", reason)
	}
	if (p.before.versionOr(c.oldVersion).release == nil) != (p.after.versionOr(c.newVersion).release == nil) {
		skip("Kafka version", reason)
	}
	for _, key := range []string{nodeIDKey, rolesKey, votersKey, listenersKey, controllerKey, protocolsKey} {
		if p.before.isUnknown(key) != p.after.isUnknown(key) {
			skip(key, reason)
		}
	}
}
