package manifest

// This file reports volumes that Kafka does not use, and volumes that block an update.

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// checkStorage records the volume of each data directory. It reports a container that has
// a volume for data but stores no data on any volume.
func (c *container) checkStorage(node *config.Node) {
	c.Mounts = map[string]Location{}
	for _, m := range c.mounts {
		c.Mounts[m.target] = m.location
	}
	c.HasPersistentMount = c.hasPersistentMount()

	// The default data directory of an unknown image is unknown, too.
	if !c.hasKnownImage && !node.IsSet("log.dirs") {
		return
	}
	c.Storage = map[string]Volume{}
	for _, dir := range node.LogDirs {
		c.Storage[dir] = c.volumeOf(dir)
	}
	c.Storage[node.MetadataLogDir] = c.volumeOf(node.MetadataLogDir)
	c.HasPersistentMount = c.HasPersistentMount || c.persistsData()

	// The advice for one directory depends on the volumes of all directories.
	for dir, volume := range c.Storage {
		volume.ImageDir, volume.IsImageDirCertain = c.imageDirInside(dir)
		if volume.ImageDir != "" {
			volume.UseInstead = c.logDirAt(path.Clean(dir))
		}
		if volume.Source == "" {
			volume.MountAdvice = c.adviseMounts(node)
		}
		c.Storage[dir] = volume
	}

	if slices.Contains(c.Unknown, "log.dirs") {
		return // the data may be on any volume
	}
	if c.pod != nil && !slices.Contains(c.Unknown, "log.dir") {
		if fault, found := c.findHiddenMount(); found {
			c.Faults = append(c.Faults, fault)
			return
		}
	}

	if c.persistsData() || len(node.LogDirs) == 0 {
		return
	}
	if dataMount, found := sliceutil.Find(c.mounts, c.family.isDataMount); found {
		c.reportUnusedVolume(dataMount, node)
	}
}

// hasPersistentMount reports whether a mount that looks like a place for data outlives the container.
func (c *container) hasPersistentMount() bool {
	return slices.ContainsFunc(c.mounts, func(m mount) bool {
		return m.location.Kind != Ephemeral && c.family != nil && c.family.isDataMount(m)
	})
}

// persistsData reports whether any data directory outlives the container.
func (c *container) persistsData() bool {
	for _, volume := range c.Storage {
		if volume.Source != "" {
			return true
		}
	}
	return false
}

// dataDirName matches paths whose name suggests that they hold Kafka's data, such as
// /data, /mnt/kafka-logs-1 or /var/lib/kafka.
var dataDirName = text.LazyRegexp(
	`(?i)(^|[/_-])(data|logs?|storage)([/_-]?\d*)?$|^/var/lib/kafka$|^/bitnami(/kafka)?$|kafka$`)

// supportDirName matches paths whose last element names other files that a node needs, such
// as /certs or /mnt/kafka-secrets.
var supportDirName = text.LazyRegexp(`(?i)[/_-](cert(ificate)?|ssl|tls|pki|(key|trust)store|key(tab)?|secret|` +
	`credential|jaas|kerberos|conf(ig)?|script|plugin|lib|jar|jmx|agent)s?$`)

// isDataMount reports whether m is meant for Kafka's data. That is the case for a writable
// volume, or any mount with a suitable target name, outside of the directories for
// configuration, credentials and programs.
func (f *family) isDataMount(m mount) bool {
	systemDirs := []string{"/etc", "/usr", "/opt", "/var/run", "/run"}
	for _, dir := range slices.Concat(systemDirs, f.configDirs) {
		if fsx.Within(m.target, dir) {
			return false
		}
	}
	isFile := path.Ext(m.target) != ""
	holdsSupportFiles := supportDirName().MatchString(m.target) && !fsx.Within(f.dataDir, m.target)
	if m.source == "" || isFile || holdsSupportFiles {
		return false
	}
	return m.isVolume && !m.isReadOnly || dataDirName().MatchString(m.target)
}

// reportUnusedVolume reports that no directory of the node is stored on the data volume m.
func (c *container) reportUnusedVolume(m mount, node *config.Node) {
	logDir := node.LogDirs[0]
	message := "Kafka writes to " + logDir + ", but the volume is mounted at " + m.target
	hiding := c.anonymousVolumeBetween(m.target, logDir)
	if hiding != "" {
		message = describeHiddenMount(hiding, m.target)
	}

	dir := c.logDirAt(m.target)
	fix := "Set log.dirs=" + dir + ". If the volume already has a directory with meta.properties, use that directory."
	switch {
	case hiding != "" && len(c.Storage) == 1:
		fix = "Mount the volume at " + hiding + " so that it holds log.dirs."
	case !c.hasOnlyLogDir(node):
		fix = "Remove the mount at " + m.target + ", and reuse its volume. " + c.adviseMounts(node)
	case c.isNewVolumeUnwritable(m, dir) && c.canMountAtDataDir(node):
		fix = adviseRemount(c.family.dataDir, "log.dirs", c.family.dataDir)
	case c.isNewVolumeUnwritable(m, dir):
		fix += " " + c.adviseOwnerService(m.target)
	}
	c.addFault(DataNotOnVolume, "log.dirs", m.place, message, fix)
}

// adviseMounts returns the fix that puts each temporary directory of the node on a writable volume.
// If the node has several directories, their paths stay, because a new path could be inside another.
func (c *container) adviseMounts(node *config.Node) string {
	var targets []string
	for _, dir := range sliceutil.SortedKeys(c.Storage) {
		if c.Storage[dir].Source == "" {
			targets = append(targets, cmp.Or(c.anonymousVolumeBetween(cmp.Or(c.mountOf(dir).target, "/"), dir), dir))
		}
	}

	var steps []string
	for _, target := range slices.Compact(targets) {
		step := "Mount a persistent volume at " + target
		switch {
		case c.pod != nil:
			step += ", with 'subPath: kraft'."
		case !c.lacksOwnedDir(target, target):
			step += "."
		case c.canMountAtDataDir(node):
			step = fmt.Sprintf("Mount a persistent volume at %s, and set log.dirs to %[1]s.", c.family.dataDir)
		default:
			step += ". " + c.adviseOwnerService(target)
		}
		steps = append(steps, step)
	}
	if c.pod != nil && c.runsAsImageUser() {
		steps = append(steps, fmt.Sprintf("If the pod's securityContext has no fsGroup, set it to %d.", c.family.user))
	}
	return strings.Join(steps, " ")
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
		if strings.HasPrefix(source, claimSourcePrefix) {
			c.addFault(NeverReady, "strategy", p.at("spec"),
				"rolling updates will hang because the old pod holds "+source+" until the new pod is ready",
				"Set strategy: {type: Recreate} in the Deployment, or use a StatefulSet.")
			return
		}
	}
}
