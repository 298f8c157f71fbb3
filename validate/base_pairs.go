package validate

// This file finds the current node that succeeds each node of a [Base].

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// A nodePair is one node before and after a change.
type nodePair struct{ before, after *node }

// A pairing links the nodes of the base with the current nodes, in both directions.
type pairing map[*node]*node

// A nodeMark returns a value that is equal for both versions of a node, or "" if it is unknown.
type nodeMark func(*node) string

// pairNodes pairs the nodes that have the same disk, because Kafka stores a node's identity
// there. A node whose disk is new or unknown is recognized by its name or by its file. A container
// that keeps both its name and its ID is the same node, whatever it mounts.
func pairNodes(before, after []*node) pairing {
	// Copies of a manifest, such as those for two environments, name the same disks.
	tieBreakers := []nodeMark{dirMark, nameMark, idMark, fileMark, quorumOf, folderMark}

	pairs := pairing{}
	for _, mark := range []nodeMark{containerMark, diskMark, nameMark, fileMark} {
		pairs.addByMark(before, after, mark, tieBreakers)
	}
	return pairs
}

// addByMark pairs the unpaired nodes that have the same mark. Nodes that remain ambiguous are left
// unpaired, because a wrong pair would cause false findings.
func (p pairing) addByMark(before, after []*node, mark nodeMark, tieBreakers []nodeMark) {
	candidates := indexNodes(p.unpaired(after), mark)
	for value, old := range indexNodes(p.unpaired(before), mark) {
		current := candidates[value]
		if len(old) > 1 || len(current) > 1 {
			for i, tieBreaker := range tieBreakers {
				p.addByMark(old, current, tieBreaker, tieBreakers[i+1:])
			}
			old = p.unpaired(old)
			current = p.unpaired(current)
		}

		if len(old) == 1 && len(current) == 1 && !isReplacement(old[0], current[0]) {
			p[old[0]] = current[0]
			p[current[0]] = old[0]
		}
	}
}

// unpaired returns the nodes that have no counterpart in the other version.
func (p pairing) unpaired(nodes []*node) []*node {
	return sliceutil.Filter(nodes, func(n *node) bool { return p[n] == nil })
}

// indexNodes groups the nodes whose mark is known by their platform and that mark.
func indexNodes(nodes []*node, mark nodeMark) map[string][]*node {
	index := map[string][]*node{}
	for _, n := range nodes {
		if value := mark(n); value != "" {
			value = fmt.Sprintln(n.isPropertiesFile(), n.src.Container.InPod, n.src.Container.IsStrimzi, value)
			index[value] = append(index[value], n)
		}
	}
	return index
}

// containerMark identifies a container by its file, its project or namespace, its name and its node ID.
func containerMark(n *node) string {
	if n.isPropertiesFile() || idMark(n) == "" {
		return ""
	}
	return fmt.Sprintln(fileMark(n), n.locationOf(n.MetadataLogDir).Scope, n.src.Container.Name)
}

// diskMark identifies the persistent directory that has the node's metadata log.
func diskMark(n *node) string {
	location := n.locationOf(n.MetadataLogDir)
	if !location.IsKnownToPersist() {
		return ""
	}
	return fmt.Sprintln(location.ID(), n.diskOwner(location))
}

// diskOwner distinguishes the disks that have the same location. It returns "" if the location
// alone identifies a disk.
func (n *node) diskOwner(location manifest.Location) string {
	container := n.src.Container
	switch {
	case n.isPropertiesFile() && len(n.hosts()) > 0:
		return strings.Join(n.hosts(), ",")
	case n.isPropertiesFile():
		return fmt.Sprintln(idMark(n), quorumOf(n)) // the file does not name its machine
	case container.IsStrimzi, container.InPod && location.Kind == manifest.HostDirectory:
		return fmt.Sprint(container.Workload.Index)
	}
	return ""
}

// nameMark identifies a service, a replica or a machine within the directory of its file.
func nameMark(n *node) string {
	if n.isPropertiesFile() {
		return fmt.Sprintln(dirMark(n), n.diskOwner(manifest.Location{}))
	}
	return fmt.Sprintln(dirMark(n), n.src.Container.Name)
}

// fileMark identifies a properties file, or a node ID within a manifest.
func fileMark(n *node) string {
	switch {
	case n.isPropertiesFile():
		return fmt.Sprintln(n.position.file)
	case idMark(n) == "":
		return fmt.Sprintln(n.position.file, n.namespaces(), n.src.Container.Name)
	}
	return fmt.Sprintln(n.position.file, n.namespaces(), idMark(n))
}

// idMark returns the node ID. The files do not show the IDs that Strimzi assigns.
func idMark(n *node) string {
	if !n.hasID || n.src.Container.IsStrimzi {
		return ""
	}
	return fmt.Sprint(n.id)
}

func dirMark(n *node) string    { return path.Dir(n.position.file) }
func folderMark(n *node) string { return path.Base(dirMark(n)) }

// isReplacement reports whether after is another node on another machine, where the same
// location is another disk. The services of one Compose file share a machine.
func isReplacement(before, after *node) bool {
	isSameManifest := !before.isPropertiesFile() && before.position.file == after.position.file
	if isSameManifest || before.src.Container.InPod || before.id == after.id {
		return false
	}
	return len(before.hosts()) > 0 && len(after.hosts()) > 0 && !mayShareHost(before, after)
}

// mayShareHost reports whether a host name of a may be a host name of b.
func mayShareHost(a, b *node) bool {
	return len(b.hosts()) > 0 && slices.ContainsFunc(a.hosts(), b.mayRunOn)
}
