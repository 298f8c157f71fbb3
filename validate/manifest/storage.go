package manifest

// This file determines which volume holds each data directory of a node, and reports
// volumes that Kafka does not or cannot use.

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Volume describes where a directory of a container is stored.
type Volume struct {
	// Source identifies the volume or the host directory. It is empty if the data is
	// deleted together with the container.
	Source string
	// Root is true if the directory is the root of a file system.
	Root bool
	// Size is the size of the disk in bytes, or 0 if unknown.
	Size int
	// LostAndFound is how likely the directory is to contain lost+found when Kafka starts.
	LostAndFound Likelihood
	// Place is the position of the mount, or the zero Place if nothing is mounted.
	finding.Place
}

// mount is a volume, directory or file that is mounted into a container.
type mount struct {
	name    string // the name of the volume in a pod
	target  string // the path in the container
	subPath string // the mounted part of a pod's volume; empty for the whole volume
	source  string // the volume or host path; empty if it is deleted with the container
	place   finding.Place

	isVolume bool // the source is a volume instead of a host directory
	isDisk   bool // the source is the root of a dedicated file system
	isEmpty  bool // the source is empty when the container starts
	size     int  // in bytes; 0 if unknown

	claim *provisioning // nil unless the volume belongs to a PersistentVolumeClaim
}

// isRelativeBind reports whether the source is a host path relative to the Compose file.
func (m mount) isRelativeBind() bool {
	return strings.HasPrefix(m.source, ".")
}

// pathInVolume converts a container path below m.target to the absolute path of the same
// file within the mounted volume.
func (m mount) pathInVolume(name string) string {
	return path.Join("/", m.subPath, strings.TrimPrefix(name, m.target))
}

// checkDeployment compares the container's properties with the way it is deployed. It
// records the JVM options, routes and storage, and reports faults of health checks and
// volumes.
func (c *container) checkDeployment() {
	node := config.Check(c.Text, config.Options{Release: c.effectiveRelease(), Unknown: c.Unknown}).Node
	c.JavaOptions = c.javaOptions()
	c.checkProbeBootstrapPort(node)
	c.checkHealth(node)
	c.resolveVoters(node.Voters)
	c.checkStorage(node)
}

// checkStorage records the volume of each data directory. It reports a container that has
// a volume for data but stores no data on any volume.
func (c *container) checkStorage(node *config.Node) {
	// The default data directory of an unknown image is unknown, too.
	if !c.hasKnownImage && !node.IsSet("log.dirs") {
		return
	}

	mayPersistData := slices.Contains(c.Unknown, "log.dirs")
	c.Storage = map[string]Volume{}
	for _, dir := range append(node.LogDirs, node.MetadataLogDir) {
		volume := c.volumeOf(dir)
		c.Storage[dir] = volume
		mayPersistData = mayPersistData || volume.Source != ""
	}

	hasUnknownDirs := slices.Contains(c.Unknown, "log.dirs") || slices.Contains(c.Unknown, "log.dir")
	if c.pod != nil && !hasUnknownDirs {
		if reported := c.checkHiddenClaim(); reported {
			return
		}
	}

	dataMount, found := sliceutil.Find(c.mounts, c.family.isDataMount)
	if found && !mayPersistData && len(node.LogDirs) > 0 {
		c.reportUnusedVolume(dataMount, node.LogDirs[0])
	}
}

// reportUnusedVolume reports that logDir is not stored on the data volume m.
func (c *container) reportUnusedVolume(m mount, logDir string) {
	if anonymous := c.anonymousVolumeBetween(m.target, logDir); anonymous != "" {
		c.addFault(DataNotOnVolume, "log.dirs", m.place,
			"the image's anonymous volume at "+anonymous+" hides the volume at "+m.target,
			"Mount the volume at "+anonymous+" so that it holds log.dirs.")
		return
	}
	c.addFault(DataNotOnVolume, "log.dirs", m.place,
		"Kafka writes to "+logDir+", but the volume is mounted at "+m.target,
		"Set log.dirs to a directory under "+m.target+".")
}

// storesDataOn reports whether a data directory of the node is on m.
func (c *container) storesDataOn(m mount) bool {
	for _, volume := range c.Storage {
		if volume.Place == m.place && volume.Source != "" {
			return true
		}
	}
	return false
}

// checkBindMountOwners reports host directories for data that the image's user does not own.
func (t *tree) checkBindMountOwners(c *container) {
	if c.isRunning || c.user != "" || t.around.Owner == nil {
		return
	}
	for _, m := range c.mounts {
		if !m.isRelativeBind() || !c.storesDataOn(m) {
			continue
		}
		owner, known := t.around.Owner(path.Join(path.Dir(m.place.File), m.source))
		if known && owner != c.family.user {
			c.reportBindMountOwner(m, owner)
		}
	}
}

// reportBindMountOwner reports that the source of m has the wrong owner. A negative owner
// means that the directory does not exist.
func (c *container) reportBindMountOwner(m mount, owner int) {
	user := c.family.user
	ownership := fmt.Sprintf("is owned by user %d", owner)
	if owner < 0 {
		ownership = "will be created by Docker as root"
	}
	message := fmt.Sprintf("the log.dirs mount %s %s, but the image runs as user %d", m.source, ownership, user)

	fix := fmt.Sprintf("Run mkdir -p %s; sudo chown %d %[1]s before the first start, or use a named volume.",
		text.ShellQuote(m.source), user)
	if name := path.Base(path.Clean(m.source)); name == "." || name == ".." {
		// The mount is the project directory or a parent, whose owner must not change.
		fix = fmt.Sprintf("Mount a dedicated directory owned by user %d, or use a named volume.", user)
	}
	c.addFault(BindMountOwner, "log.dirs", m.place, message, fix)
}

// checkRollingUpdate reports a Deployment whose updates hang. By default, Kubernetes stops
// the old pod only after the new pod is ready, but the old pod holds the disk.
func (p *pod) checkRollingUpdate(c *container) {
	mayStopOldPodFirst := p.get("spec", "strategy", "rollingUpdate", "maxUnavailable") != nil ||
		p.text("spec", "strategy", "type") == "Recreate"
	hasProbe := c.spec.get("readinessProbe") != nil || c.spec.get("startupProbe") != nil
	if p.text("kind") != "Deployment" || mayStopOldPodFirst || !hasProbe {
		return
	}

	for _, dir := range sliceutil.SortedKeys(c.Storage) {
		source := c.Storage[dir].Source
		if strings.HasPrefix(source, "claim ") {
			c.addFault(NeverReady, "strategy", p.at("spec"),
				"rolling updates will hang because the old pod holds "+source+" until the new pod is ready",
				"Set strategy: {type: Recreate} in the Deployment, or use a StatefulSet.")
			return
		}
	}
}

// mountOf returns the innermost mount that contains a path, or the zero mount.
func (c *container) mountOf(name string) mount {
	var innermost mount
	for _, m := range c.mounts {
		if fsx.Within(name, m.target) && len(m.target) > len(innermost.target) {
			innermost = m
		}
	}
	return innermost
}

// volumeOf returns where a directory of the container is stored.
func (c *container) volumeOf(dir string) Volume {
	m := c.mountOf(dir)
	if m.source == "" || c.anonymousVolumeBetween(m.target, dir) != "" {
		return Volume{Place: m.place}
	}

	subdirectory := strings.TrimPrefix(path.Clean(dir), m.target)
	volume := Volume{
		Source: m.source + subdirectory,
		Root:   m.isDisk && subdirectory == "",
		Size:   m.size,
		Place:  m.place,
	}
	if volume.Root {
		volume.LostAndFound = m.claim.lostAndFound
		if c.mayCleanUp(m) {
			volume.LostAndFound = min(volume.LostAndFound, Likely)
		}
	}
	return volume
}

// anonymousVolumeBetween returns the VOLUME of the image that is below target and contains
// dir, or "" if there is none. Docker and containerd create an anonymous volume for each
// VOLUME at which nothing is mounted, and that volume hides the mount at target.
func (c *container) anonymousVolumeBetween(target, dir string) string {
	for _, inner := range c.family.volumes {
		if inner != path.Clean(target) && fsx.Within(inner, target) && fsx.Within(dir, inner) {
			return inner
		}
	}
	return ""
}

// dataDirName matches paths whose name suggests that they hold Kafka's data, such as
// /data, /mnt/kafka-logs-1 or /var/lib/kafka.
var dataDirName = text.LazyRegexp(
	`(?i)(^|[/_-])(data|logs?|storage)([/_-]?\d*)?$|^/var/lib/kafka$|^/bitnami(/kafka)?$|kafka$`)

// isDataMount reports whether m is meant for Kafka's data. That is the case for a volume,
// or a host directory with a suitable target name, outside of the directories for
// configuration and programs.
func (f *family) isDataMount(m mount) bool {
	for _, dir := range append([]string{"/etc", "/usr", "/opt", "/var/run", "/run"}, f.configDirs...) {
		if fsx.Within(m.target, dir) {
			return false
		}
	}
	isFile := path.Ext(m.target) != ""
	if m.source == "" || isFile {
		return false
	}
	return m.isVolume || dataDirName().MatchString(m.target)
}
