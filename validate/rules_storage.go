package validate

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file has the rules about log directories and disks.

// isDataDirKey reports whether key sets the log directories or the metadata directory.
func isDataDirKey(key string) bool {
	return key == logDirsKey || key == logDirKey || key == metadataDirKey
}

// dataDirsKey returns the key that sets the log directories, or log.dirs if none does.
func (n *node) dataDirsKey() string {
	if !n.IsSet(logDirsKey) && n.IsSet(logDirKey) {
		return logDirKey
	}
	return logDirsKey
}

// forEachDataDir calls visit for each log directory and for the metadata directory, with
// the key that sets the directory.
func (n *node) forEachDataDir(visit func(key, dir string)) {
	if key := n.dataDirsKey(); !n.isUnknown(key) {
		for _, dir := range n.LogDirs {
			if dir != "" {
				visit(key, dir)
			}
		}
	}

	if dir := n.text(metadataDirKey); dir != "" {
		visit(metadataDirKey, dir)
	}
}

// checkJBODUnsupported reports brokers with several log directories. The catalogue limits
// the rule to versions without JBOD support.
func checkJBODUnsupported(n *node, r *Rule) {
	if n.broker && len(n.LogDirs) > 1 {
		r.at(n, n.dataDirsKey(),
			"Kafka %s does not support JBOD in KRaft mode, but this broker has %d log directories", n.Release,
			len(n.LogDirs))
	}
}

// checkLogDirOverlap reports log directories that are listed twice or nested in each other.
func checkLogDirOverlap(n *node, r *Rule) {
	reportImageDirs(n, r)
	key := n.dataDirsKey()
	if !n.IsSet(key) {
		return
	}

	dirs := n.list(key)
	asWritten := map[string]string{} // by cleaned path
	for _, dir := range dirs {
		clean := path.Clean(dir)
		if earlier, isDuplicate := asWritten[clean]; isDuplicate {
			// Kafka 4.2 and later tolerate entries that are spelled identically.
			isTolerated := earlier == dir && n.Release >= release.V4_2
			r.at(n, key, "%s lists the same directory twice (%s and %s)", key, earlier, dir).
				pointAt(exactEntry(dir)).
				severityIf(isTolerated, finding.Warning)
		}
		asWritten[clean] = dir
	}

	for _, dir := range dirs {
		reportNestedDir(n, r, key, dir, asWritten)
	}

	if !n.onlyController() {
		reportNestedDir(n, r, metadataDirKey, n.text(metadataDirKey), asWritten)
	}
}

// reportImageDirs reports a broker's log directory that contains a directory of its image.
func reportImageDirs(n *node, r *Rule) {
	key := n.dataDirsKey()
	for _, dir := range n.LogDirs {
		volume := n.src.Container.Storage[dir]
		if !n.broker || volume.ImageDir == "" || slices.Contains(n.LogDirs, volume.ImageDir) {
			continue
		}
		f := r.at(n, key, "log directory %s contains the image's directory %s", dir, volume.ImageDir).
			severityIf(!volume.IsImageDirCertain, finding.Warning).
			because("A broker will fail to start if a log directory has a subdirectory that is not a partition.").
			advise("In %s, replace %s with %s. If the node already has data, first read "+
				"'kraftctl help move-log-directory'.", key, dir, volume.UseInstead).
			pointAt(exactEntry(dir))

		// If the container has an unused volume, both findings must lead there.
		unused, found := sliceutil.Find(n.src.Container.Faults, isDataNotOnVolume)
		if found && len(n.LogDirs) == 1 && !n.IsSet(metadataDirKey) {
			f.Fix = unused.Fix
		}
	}
}

// reportNestedDir reports dir, which is set by key, if it is inside a log directory. logDirs
// maps the cleaned path of each log directory to the path as written.
func reportNestedDir(n *node, r *Rule, key, dir string, logDirs map[string]string) {
	for parent := path.Dir(path.Clean(dir)); parent != "/" && parent != "."; parent = path.Dir(parent) {
		if outer, ok := logDirs[parent]; ok {
			r.at(n, key, "directory %s in %s is inside log directory %s", dir, key, outer).
				advise("Change %s so that no log directory is inside another.", key).
				pointAt(exactEntry(dir))
		}
	}
}

// isVolatile reports whether the operating system may empty dir.
func isVolatile(dir string) bool {
	return fsx.Within(dir, "/tmp") || fsx.Within(dir, "/var/tmp") || fsx.Within(dir, "/dev/shm")
}

// checkLogDirInTmp reports data directories that the operating system may empty.
func checkLogDirInTmp(n *node, r *Rule) {
	if n.src.Deployment != nil {
		return // in a container, /tmp lasts as long as any other directory outside a volume
	}
	if n.isUnusedSample() {
		return
	}

	n.forEachDataDir(func(key, dir string) {
		if !isVolatile(dir) {
			return
		}
		if n.IsSet(key) {
			r.at(n, key, "%s uses the temporary directory %s", key, dir).
				advise("Set %s to a directory on persistent storage.", key).
				pointAt(exactEntry(dir))
		} else {
			r.at(n, key, "%s is not set, so Kafka stores data in the temporary directory %s", key, dir)
		}
	})
}

// checkLogDirRelative reports data directories that depend on Kafka's working directory.
func checkLogDirRelative(n *node, r *Rule) {
	n.forEachDataDir(func(key, dir string) {
		isAbsolute := strings.HasPrefix(dir, "/") || hasDriveLetter(dir)
		if isAbsolute {
			return
		}

		// A quote or a non-ASCII character may hide an absolute path, and has its own rule.
		hasQuote := isQuoted(dir) || strings.HasPrefix(dir, `"`)
		if hasQuote || dir[0] > unicode.MaxASCII {
			return
		}

		switch {
		case strings.HasPrefix(dir, "~"):
			r.at(n, key, "%s contains %s, but Kafka does not expand ~", key, dir).
				because("Kafka will store data in a directory named ~ under its working directory.").
				pointAt(exactEntry(dir))
		case strings.Contains(dir, ":/"):
			r.at(n, key, "%s contains the URL %s instead of a path", key, dir).
				because("Kafka treats a URL as a path relative to its working directory.").
				pointAt(exactEntry(dir))
		default:
			r.at(n, key, "%s contains the relative path %q", key, dir).
				advise("Use an absolute path in %s.", key).
				pointAt(exactEntry(dir))
		}
	})
}

// hasDriveLetter reports whether dir starts with a Windows drive letter, as in "C:".
func hasDriveLetter(dir string) bool {
	if len(dir) < 2 || dir[1] != ':' {
		return false
	}

	letter := dir[0]
	isLower := 'a' <= letter && letter <= 'z'
	isUpper := 'A' <= letter && letter <= 'Z'
	return isLower || isUpper
}

// checkMetadataDirShared reports combined nodes that store the metadata log alongside topic data.
func checkMetadataDirShared(n *node, r *Rule) {
	if !n.isCombined() || n.isUnknown(metadataDirKey) || n.isUnknown(logDirsKey) {
		return
	}

	isMetadataDir := func(dir string) bool { return path.Clean(dir) == path.Clean(n.MetadataLogDir) }
	if !n.IsSet(metadataDirKey) || slices.ContainsFunc(n.LogDirs, isMetadataDir) {
		r.at(n, n.firstSetKey(metadataDirKey, logDirsKey),
			"the metadata log shares a directory in log.dirs with topic data")
	}
}

// storageLocation identifies a directory of a machine, or a volume.
type storageLocation struct {
	machine string // the result of [cluster.machineOf], or volumeMachine
	dir     string // a cleaned path, or the source of a volume
}

// volumeMachine takes the place of the machine in the location of a container's volume.
const volumeMachine = "volume"

// storageUse is the use of a location by a node.
type storageUse struct {
	location    storageLocation
	node        *node
	key         string        // the key that selects the location
	description string        // the location as it appears in messages
	mount       finding.Place // the zero Place unless the location is a volume
}

// checkDataDirShared reports nodes that use the same volume, or the same directory of one machine.
func checkDataDirShared(c *cluster, r *Rule) {
	firstUses := map[storageLocation]storageUse{}
	for _, n := range c.nodes {
		for _, use := range c.storageUses(n) {
			first, isTaken := firstUses[use.location]
			if !isTaken {
				firstUses[use.location] = use
			} else if first.node != n {
				reportSharedStorage(r, use, first)
			}
		}
	}
}

// reportSharedStorage reports the second use of a location.
func reportSharedStorage(r *Rule, use, first storageUse) {
	n := use.node
	f := r.at(n, use.key, "%s is also used by %s", use.description, first.node.src.Path).
		advise("Set %s to a separate directory for each node.", use.key)
	f.compareWith(first.node, first.key, "the other node that uses this directory")
	if use.mount.Line == 0 {
		return
	}

	// Another directory of the same volume could end up inside the first node's log directory.
	f.Place = use.mount
	f.Related = []finding.Related{{Place: first.mount, Message: "the other node mounts the storage here"}}
	f.advise("Mount a separate volume in %s. If %s already has that node's data, change the mount of %s instead.",
		n.src.Container.Name, use.description, first.node.src.Container.Name)
	if n.src.Container.InPod && use.mount == first.mount {
		f.advise("Give each pod its own volume, with volumeClaimTemplates in a StatefulSet.")
	}
}

// storageUses returns the volumes of n, and its data directories on each machine that its
// listeners identify.
func (c *cluster) storageUses(n *node) []storageUse {
	var uses []storageUse
	for _, dir := range sliceutil.SortedKeys(n.src.Container.Storage) {
		if source := n.src.Container.Storage[dir].Source; source != "" {
			uses = append(uses, storageUse{
				location:    storageLocation{machine: volumeMachine, dir: source},
				node:        n,
				key:         logDirsKey,
				description: "storage " + source,
				mount:       n.src.Container.Storage[dir].Place,
			})
		}
	}

	n.forEachDataDir(func(key, dir string) {
		for _, e := range n.listeners {
			if machine := c.machineOf(n, e); machine != "" {
				uses = append(uses, storageUse{
					location:    storageLocation{machine: machine, dir: path.Clean(dir)},
					node:        n,
					key:         key,
					description: "log directory " + dir + " on " + machine,
				})
			}
		}
	})
	return uses
}

// checkDiskRootAsLogDir reports log directories at the root of a volume, where Kafka may
// find lost+found.
func checkDiskRootAsLogDir(n *node, r *Rule) {
	if !n.broker {
		return
	}

	for _, dir := range n.LogDirs {
		volume := n.src.Container.Storage[dir]
		if !volume.Root {
			continue
		}

		verb := "may"
		if volume.LostAndFound == manifest.Proven {
			verb = "will"
		}
		f := r.at(n, n.dataDirsKey(),
			"log directory %s is the root of a volume and %s contain lost+found", dir, verb)
		f.pointAt(exactEntry(dir)).
			advise("Set log.dirs to the subdirectory %s, or mount a subdirectory with subPath.",
				path.Join(dir, "kraft"))
		f.Severity = volume.LostAndFound.Severity()
	}
}

// checkRetentionExceedsDisk reports a retention size that lets one partition fill a volume.
func checkRetentionExceedsDisk(n *node, r *Rule) {
	const key = "log.retention.bytes"
	retention, isKnown := n.Int(key)
	if !n.broker || !isKnown || retention <= 0 {
		return
	}

	// Kafka deletes whole segments, so a partition can exceed the limit by one segment.
	segment, _ := n.Int("log.segment.bytes") // Kafka reports an invalid value itself
	partitionSize := retention + segment

	const mebibyte = 1 << 20
	for _, dir := range n.LogDirs {
		diskSize := int64(n.src.Container.Storage[dir].Size)
		if diskSize > 0 && partitionSize >= diskSize {
			r.at(n, key, "log.retention.bytes lets a single partition grow to %d MiB, but the disk has only %d MiB",
				partitionSize/mebibyte, diskSize/mebibyte)
		}
	}
}

// internalSegmentKeys set the segment.bytes with which Kafka creates its internal topics.
var internalSegmentKeys = []struct{ key, topic string }{
	{key: "offsets.topic.segment.bytes", topic: "__consumer_offsets"},
	{key: "transaction.state.log.segment.bytes", topic: "__transaction_state"},
	{key: "share.coordinator.state.topic.segment.bytes", topic: "__share_group_state"},
}

// checkInternalTopicSegmentTooSmall reports segment sizes that are valid for a broker but
// not for a topic.
func checkInternalTopicSegmentTooSmall(n *node, r *Rule) {
	if !n.broker {
		return
	}

	for _, internal := range internalSegmentKeys {
		size, isValid := n.Int(internal.key)
		if !isValid {
			continue
		}
		minimum, isBelow := release.TopicMinimum(n.Release, "segment.bytes", strconv.FormatInt(size, 10))
		if !isBelow {
			continue
		}

		f := r.at(n, internal.key, "%s is %d, but the minimum segment size is %d bytes", internal.key, size, minimum)
		f.Why = "Kafka cannot create the topic " + internal.topic + ", so clients that depend on it will not work."
		f.advise("Set %s=%d.", internal.key, minimum)
	}
}
