package checks

// This file decides whether the data of a node persists. It reports volumes that Kafka does not use,
// and volumes that block an update.

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/deployfile/container"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
	"github.com/kraftctl/kraftctl/validate/deployfile/images"
	"github.com/kraftctl/kraftctl/validate/deployfile/yamltree"
)

// mountLocations returns [deployed.Node.Mounts].
func mountLocations(mounts []container.Mount) map[string]deployed.Location {
	locations := map[string]deployed.Location{}
	for _, m := range mounts {
		locations[m.Target] = m.Location
	}
	return locations
}

// dataVolumes returns the volume of each data directory, or nil if the directories are unknown.
func (l subject) dataVolumes(node *config.Node) map[string]deployed.Volume {
	// The default data directory of an unknown image is unknown, too.
	if !l.HasKnownImage && !node.IsSet("log.dirs") {
		return nil
	}
	volumes := map[string]deployed.Volume{node.MetadataLogDir: l.volumeOf(node.MetadataLogDir)}
	for _, dir := range node.LogDirs {
		volumes[dir] = l.volumeOf(dir)
	}
	return volumes
}

// storageWithAdvice returns [deployed.Node.Storage]. The advice for one directory depends on the volumes
// of all directories.
func (d *deployment) storageWithAdvice() map[string]deployed.Volume {
	storage := maps.Clone(d.storage)
	for dir, volume := range d.storage {
		volume.ImageDir, volume.IsImageDirCertain = d.imageDirInside(dir)
		if volume.ImageDir != "" {
			volume.UseInstead = logDirAt(d.Container, d.Family, path.Clean(dir))
		}
		if volume.Source == "" {
			volume.MountAdvice = d.adviseMounts()
		}
		storage[dir] = volume
	}
	return storage
}

// checkStorage reports a container that has a volume for data but stores no data on any volume.
func (d *deployment) checkStorage() []finding.Finding {
	if d.storage == nil || d.hasUnknownDirs() {
		return nil // the data may be on any volume
	}
	if d.Pod != nil {
		if fault, found := d.findHiddenMount(); found {
			return []finding.Finding{fault}
		}
	}

	dataMount, found := d.findUnusedDataMount()
	if !found {
		return d.checkUnmountedClaims()
	}
	return []finding.Finding{d.describeUnusedVolume(dataMount)}
}

// checkUnmountedClaims reports a pod that requests a disk, but keeps its data in the container because
// the disk is not mounted.
func (d *deployment) checkUnmountedClaims() []finding.Finding {
	dir := temporaryDir(d.config, d.storage)
	if d.Pod == nil || dir == "" {
		return nil
	}
	claims := sliceutil.Reject(d.Pod.UnmountedClaims(), func(name *yamltree.Node) bool {
		return supportDirName().MatchString("/" + name.Value)
	})
	if len(claims) == 0 {
		return nil
	}
	claim, isForData := sliceutil.Find(claims, func(name *yamltree.Node) bool {
		return dataWord().MatchString(name.Value)
	})
	if !isForData {
		claim = claims[0]
	}

	target := mountTargetFor(d.Family, d.MountOf(dir), dir)
	fix := fmt.Sprintf("Add {name: %s, mountPath: %s, subPath: kraft} to the container's volumeMounts.",
		claim.Value, target)
	if current := d.MountOf(dir); current.Target == target {
		fix = fmt.Sprintf("Remove the mount of volume %s. %s", current.VolumeName, fix)
	}
	if d.runsAsImageUser() && !d.Pod.HasFSGroup {
		fix += fmt.Sprintf(" Set securityContext.fsGroup: %d in the pod's spec.", d.Family.User)
	}

	message := fmt.Sprintf("Kafka writes to %s, but volume %s is missing from volumeMounts", dir, claim.Value)
	faults := deployed.OneFault(deployed.DataNotOnVolume, "log.dirs", claim.Place, message, fix)
	faults[0].Severity = finding.Error
	faults[0].Fix = faults[0].Fix.Then(d.adviseStrategy())
	return faults
}

// findUnusedDataMount returns a mount that seems to be meant for the data which the node keeps in its
// container. A node that has some data on a volume needs a clearer sign.
func (d *deployment) findUnusedDataMount() (container.Mount, bool) {
	if temporaryDir(d.config, d.storage) == "" {
		return container.Mount{}, false
	}

	unused := sliceutil.Filter(d.Mounts, func(m container.Mount) bool {
		return isDataMount(d.Family, m) && !storesDataOn(d.storage, m)
	})
	isForData := func(m container.Mount) bool { return isNamedForData(d.Family, m) }
	if m, found := sliceutil.Find(unused, isForData); found || persistsData(d.storage) {
		return m, found
	}
	if len(unused) == 0 {
		return container.Mount{}, false
	}
	return unused[0], true
}

// temporaryDir returns the first directory whose data is deleted with the container, or "". A dedicated
// controller writes only to its metadata directory.
func temporaryDir(node *config.Node, storage map[string]deployed.Volume) string {
	dirs := append(slices.Clone(node.LogDirs), node.MetadataLogDir)
	if node.IsController() && !node.IsBroker() {
		dirs = []string{node.MetadataLogDir}
	}
	dir, _ := sliceutil.Find(dirs, func(dir string) bool { return storage[dir].Source == "" })
	return dir
}

// HasPersistentMount reports whether a mount that looks like a place for data outlives the container.
func HasPersistentMount(l *container.Launch) bool {
	return slices.ContainsFunc(l.Mounts, func(m container.Mount) bool {
		return m.Location.Kind != deployed.Ephemeral && l.Family != nil && isDataMount(l.Family, m)
	})
}

// persistsData reports whether any data directory outlives the container.
func persistsData(storage map[string]deployed.Volume) bool {
	for _, volume := range storage {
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
func isDataMount(family *images.Family, m container.Mount) bool {
	systemDirs := []string{"/etc", "/usr", "/opt", "/var/run", "/run"}
	for _, dir := range slices.Concat(systemDirs, family.ConfigDirs) {
		if fsx.Within(m.Target, dir) {
			return false
		}
	}
	isFile := m.IsFile || path.Ext(m.Target) != ""
	holdsSupportFiles := supportDirName().MatchString(m.Target) && !fsx.Within(family.DataDir, m.Target)
	if m.Source == "" || isFile || holdsSupportFiles {
		return false
	}
	return m.IsVolume && !m.IsReadOnly || dataDirName().MatchString(m.Target)
}

var (
	// dataWord matches a path or a volume's name that leaves no doubt about its purpose. A mere "logs" may
	// be meant for the server logs.
	dataWord = text.LazyRegexp(`(?i)(^|[/_-])(data|storage|kafka-logs|(combined|broker|controller)-logs)([/_-]?\d*)?$`)

	// dataParent matches the directories that have the data directory of a known image.
	dataParent = text.LazyRegexp(`^(/var/lib/kafka|/bitnami|/bitnami/kafka)$`)
)

// isNamedForData reports whether a data mount can only be meant for Kafka's log directories.
func isNamedForData(family *images.Family, m container.Mount) bool {
	if m.IsReadOnly || fsx.Within(m.Target, "/var/log") {
		return false
	}
	return dataWord().MatchString(m.Target) || dataParent().MatchString(m.Target) ||
		family.DataDir != "" && fsx.Within(m.Target, family.DataDir) ||
		m.IsVolume && dataWord().MatchString(cmp.Or(m.VolumeName, m.Source))
}

// describeUnusedVolume returns the fault of a node that keeps data in its container instead of on m.
func (d *deployment) describeUnusedVolume(m container.Mount) finding.Finding {
	logDir := temporaryDir(d.config, d.storage)
	message := "Kafka writes to " + logDir + ", but the volume is mounted at " + m.Target
	if hiding := anonymousVolumeBetween(d.Family, m.Target, logDir); hiding != "" {
		message = describeHiddenMount(hiding, m.Target)
	}

	fault := deployed.OneFault(deployed.DataNotOnVolume, "log.dirs", m.Place, message, "")[0]
	fault.Fix = d.adviseUsing(m)
	if isClaim(m.Source) || !hasOnlyLogDir(d.config, d.storage) {
		fault.Fix = fault.Fix.Then(d.adviseStrategy())
	}
	if isNamedForData(d.Family, m) {
		fault.Severity = finding.Error
	}
	return fault
}

// adviseUsing returns the fix that puts the node's data on the unused mount m, or on a volume in its place.
//
// The fix never moves a Docker volume to a log directory. At its first start, the container has left the
// image's directories in that volume, and Kafka exits if a log directory has any but partitions.
func (d *deployment) adviseUsing(m container.Mount) finding.Fix {
	dir := logDirAt(d.Container, d.Family, m.Target)
	switch {
	case !hasOnlyLogDir(d.config, d.storage) && d.Pod != nil:
		return finding.Fixf("Remove the mount at %s, and reuse its volume. %s", m.Target, d.adviseMounts())
	case !hasOnlyLogDir(d.config, d.storage):
		return finding.Fixf("Remove the mount at %s, and use new volumes. %s", m.Target, d.adviseMounts())
	case d.isNewVolumeUnwritable(m, dir) && d.canMountAtDataDir():
		return finding.Fixf("Replace the mount at %s with a new volume at %s, and set log.dirs to %[2]s.",
			m.Target, d.Family.DataDir)
	}

	fix := finding.Fixf("Set log.dirs=%s. If the volume already has a directory with meta.properties, "+
		"use that directory.", dir)
	if d.isNewVolumeUnwritable(m, dir) {
		return fix.Thenf("%s", adviseOwnerService(d.Family.User, m.Target))
	}
	return fix.Then(d.adviseAccess(m, dir))
}

// adviseMounts returns the fix that puts each temporary directory of the node on a writable volume.
// If the node has several directories, their paths stay, because a new path could be inside another.
func (d *deployment) adviseMounts() string {
	var targets []string
	for _, dir := range sliceutil.SortedKeys(d.storage) {
		if d.storage[dir].Source == "" {
			targets = append(targets, mountTargetFor(d.Family, d.MountOf(dir), dir))
		}
	}

	var steps []string
	for _, target := range slices.Compact(targets) {
		step := "Mount a persistent volume at " + target
		switch {
		case d.Pod != nil:
			step += ", with 'subPath: kraft'."
		case !d.lacksOwnedDir(target, target):
			step += "."
		case d.canMountAtDataDir():
			step = fmt.Sprintf("Mount a persistent volume at %s, and set log.dirs to %[1]s.", d.Family.DataDir)
		default:
			step += ". " + adviseOwnerService(d.Family.User, target)
		}
		steps = append(steps, step)
	}
	if d.Pod != nil && d.runsAsImageUser() {
		steps = append(steps, fmt.Sprintf("If the pod's securityContext has no fsGroup, set it to %d.", d.Family.User))
	}
	return strings.Join(steps, " ")
}

// mountTargetFor returns the path at which a volume must be mounted to hold a temporary directory.
// current is the mount that contains the directory now, or the zero Mount.
func mountTargetFor(family *images.Family, current container.Mount, dir string) string {
	return cmp.Or(anonymousVolumeBetween(family, cmp.Or(current.Target, "/"), dir), dir)
}

const recreateStep = "Set strategy: {type: Recreate} in the Deployment, or use a StatefulSet."

func isClaim(source string) bool { return strings.HasPrefix(source, container.ClaimSourcePrefix) }

// waitsForNewPod reports whether an update stops the old pod only after the new pod is ready, which is
// the default for a Deployment.
func (d *deployment) waitsForNewPod() bool {
	return d.Pod != nil && d.Pod.RollingUpdate != nil && d.HasKnownImage
}

// checkRollingUpdate reports a Deployment whose updates hang, because the old pod holds the disk.
func (d *deployment) checkRollingUpdate() []finding.Finding {
	if !d.waitsForNewPod() {
		return nil
	}

	for _, dir := range sliceutil.SortedKeys(d.storage) {
		if source := d.storage[dir].Source; isClaim(source) {
			return deployed.OneFault(deployed.NeverReady, "strategy", d.Pod.RollingUpdate.Place,
				"rolling updates will hang because the old pod holds "+source+" until the new pod is ready",
				recreateStep)
		}
	}
	return nil
}

// adviseStrategy returns the step that must follow the advice to put data on a claim. It is empty if
// updates cannot hang, or if [deployment.checkRollingUpdate] already reports that they do.
func (d *deployment) adviseStrategy() finding.Fix {
	if !d.waitsForNewPod() || d.checkRollingUpdate() != nil {
		return finding.Fix{}
	}
	return finding.Advice(recreateStep + " Otherwise, the old pod will hold the volume, and updates will hang.")
}
