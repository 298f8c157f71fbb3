package validate

// This file reports changes after which a node no longer finds its data.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// mayUse reports whether a data directory of the node may be at a location.
func (n *node) mayUse(location manifest.Location) bool {
	return slices.ContainsFunc(n.dataDirs(), func(dir string) bool { return n.locationOf(dir).MayEqual(location) })
}

// persistentDirs returns the data directories that are not ephemeral.
func (n *node) persistentDirs() []string {
	return sliceutil.Reject(n.dataDirs(), func(dir string) bool { return n.locationOf(dir).Kind == manifest.Ephemeral })
}

// sharesDisk reports whether the node may still use one of its old directories.
func (p nodePair) sharesDisk() bool {
	return slices.ContainsFunc(p.before.persistentDirs(), func(dir string) bool {
		return p.after.mayUse(p.before.locationOf(dir))
	})
}

// checkStorage compares the locations of the data. The path inside a container is irrelevant, so a
// mount may move together with its log directory.
func (c *comparison) checkStorage(p nodePair) {
	abandoned := sliceutil.Reject(p.before.persistentDirs(), func(dir string) bool {
		return p.after.mayUse(p.before.locationOf(dir))
	})
	if len(abandoned) > 0 {
		c.reportAbandoned(p, abandoned)
	}
	if !slices.Contains(abandoned, p.before.MetadataLogDir) {
		c.checkMetadataDir(p)
	}
}

// reportAbandoned reports the directories of the base whose data the node will no longer use.
func (c *comparison) reportAbandoned(p nodePair, abandoned []string) {
	oldDir := abandoned[0]
	old := p.before.locationOf(oldDir)
	key := p.after.dataDirsKey()
	if !slices.Contains(p.before.LogDirs, oldDir) {
		key = metadataDirKey
	}

	// The successor is the same directory on another volume, or else the first new directory.
	newDir := oldDir
	hasSuccessor := slices.Contains(p.after.dataDirs(), oldDir)
	if !hasSuccessor {
		newDir, hasSuccessor = sliceutil.Find(p.after.dataDirs(), func(dir string) bool {
			return !p.before.mayUse(p.after.locationOf(dir))
		})
	}
	current := p.after.locationOf(newDir)

	oldName, newName := describeLocations(old, current)
	message := "the node no longer uses " + oldName
	if hasSuccessor {
		message = fmt.Sprintf("the node's storage changes from %s to %s", oldName, newName)
	}

	ch := c.add(unsafeChange, p.after, key, scopedName(old), "%s", message).
		explain(effectOfAbandoning(p.before, abandoned),
			finding.Fixf("Keep %s, or move the data before you deploy this change.", oldName).See("move-log-directory"))
	ch.isPerNode = true
	for _, dir := range abandoned[1:] {
		other := p.before.locationOf(dir)
		ch.evidence("the node also no longer uses %s %s", other.Kind, other.FullName())
		ch.oldValue += "," + scopedName(other)
	}

	container := p.after.src.Container
	oldWorkload := p.before.src.Container.Workload
	isOtherWorkload := oldWorkload.Name != container.Workload.Name ||
		oldWorkload.Namespace != container.Workload.Namespace
	switch {
	case oldWorkload.Cluster != container.Workload.Cluster:
		ch.Message = fmt.Sprintf("Kafka resource %s is renamed to %s", oldWorkload.Cluster, container.Workload.Cluster)
		ch.oldValue = oldWorkload.Cluster
		ch.isPerNode = false
		ch.placeAt(container.Workload.ClusterPlace).explain(
			"Strimzi will create another cluster with empty volumes, which has none of the topics.",
			finding.Fixf("Keep the name %s.", oldWorkload.Cluster))
	case container.IsStrimzi && oldWorkload.Name != container.Workload.Name:
		ch.Message = fmt.Sprintf("node pool %s is renamed to %s", oldWorkload.Name, container.Workload.Name)
		ch.oldValue = oldWorkload.Name
		ch.placeAt(container.Workload.NamePlace).explain(
			"Strimzi will delete the old pool and create another with empty volumes. "+ch.Why,
			finding.Fixf("Keep the name %s.", oldWorkload.Name))
	case container.IsStrimzi:
		ch.placeAt(container.Storage[p.after.MetadataLogDir].Place).placeAt(container.Storage[newDir].Place)
		ch.Fix = finding.Fixf("Keep the names, the storage type and the volume IDs that lead to %s. "+
			"Remove a volume only after its data has been moved.", oldName)
	case old.Kind == manifest.Claim && isOtherWorkload:
		ch.placeAt(container.Workload.NamePlace)
	case newDir == oldDir:
		ch.placeAt(container.Storage[newDir].Place) // the directory is the same, so its mount has changed
	}
}

// effectOfAbandoning returns the consequence for a node that starts without some of its directories.
func effectOfAbandoning(n *node, dirs []string) string {
	const prefix = "Kafka does not move data, so the node will start without "
	switch {
	case n.controller && slices.Contains(dirs, n.MetadataLogDir):
		return prefix + "its metadata log. If a majority of the controllers do, the cluster loses all topics."
	case slices.Contains(n.LogDirs, dirs[0]) && n.broker:
		return prefix + "the replicas that are stored there. Records without another replica will be lost."
	default:
		return prefix + "the files that are stored there, or will fail to start until the new directory is formatted."
	}
}

// describeLocations returns phrases for two locations that show how they differ.
func describeLocations(old, current manifest.Location) (oldName, newName string) {
	describe := func(l manifest.Location) string {
		phrase := fmt.Sprintf("%s %s", l.Kind, l.FullName())
		switch {
		case l.Kind == manifest.Ephemeral:
			return "temporary storage"
		case old.FullName() != current.FullName():
			return phrase
		case l.InProject:
			return strings.TrimSpace(phrase + " of the Compose project " + l.Scope)
		case l.Scope != "":
			return phrase + " in namespace " + l.Scope
		}
		return phrase
	}
	return describe(old), describe(current)
}

// scopedName returns a location as one word.
func scopedName(l manifest.Location) string {
	if l.Scope == "" {
		return l.FullName()
	}
	return l.Scope + "/" + l.FullName()
}

// checkMetadataDir reports a node that keeps its directories, but looks for the metadata log in
// another one. Without metadata.log.dir, that is the first entry of log.dirs.
func (c *comparison) checkMetadataDir(p nodePair) {
	oldDir := p.before.MetadataLogDir
	newDir := p.after.MetadataLogDir
	old := p.before.locationOf(oldDir)
	if old.Kind == manifest.Ephemeral || old.MayEqual(p.after.locationOf(newDir)) {
		return
	}

	// When the metadata volume changes, Strimzi deletes the old log. A broker fetches it again.
	container := p.after.src.Container
	if container.IsStrimzi {
		if p.before.controller {
			c.add(unsafeChange, p.after, metadataDirKey, scopedName(old),
				"the metadata log moves from claim %s to another volume", old.Name).
				placeAt(container.Storage[newDir].Place).
				explain("Strimzi deletes each controller's metadata log instead of moving it. "+
					"The metadata is lost unless the other controllers have it.",
					finding.Advice("Set kraftMetadata: shared on the volume that has the metadata log.")).
				isPerNode = true
		}
		return
	}

	keptDir, _ := sliceutil.Find(p.after.dataDirs(), func(dir string) bool {
		return p.after.locationOf(dir).MayEqual(old)
	})
	key := p.after.firstSetKey(metadataDirKey, p.after.dataDirsKey())
	ch := c.add(unsafeChange, p.after, key, oldDir, "the metadata directory changes from %s to %s", oldDir, newDir).
		explain("Kafka does not move the metadata log, and the node will fail to start.",
			finding.Fixf("Set %s to %s.", metadataDirKey, keptDir).See("move-log-directory"))
	ch.isPerNode = true
	if key != metadataDirKey {
		ch.evidence("without %s, the metadata directory is the first entry of %s", metadataDirKey, key)
	}
}
