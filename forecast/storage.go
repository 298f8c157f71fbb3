package forecast

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

type replica struct {
	metalog.Partition
	dir string
	// recovery is the offset up to which everything is on the disk, highWatermark that up to which the broker knew the records to be committed.
	recovery, highWatermark int64
}

// load goes through the log directories of a broker as kafka.log.LogManager.loadLogs does. It does so once it has found a leader.
func (n *node) load() {
	for _, dir := range n.ensemble {
		switch file := metaprops.FileIn(dir.Path); {
		case !slices.Contains(n.LogDirs, dir.Path), n.isOffline(dir.Path):
		case dir.State == metaprops.Unreadable:
			n.offline[dir.Path] = offline(file, "cannot read meta.properties", n.rewrite(file))
		default:
			n.loadDirectory(dir.Path)
		}
	}
	maps.DeleteFunc(n.replicas, func(_ string, r replica) bool { return n.isOffline(r.dir) })
	failed := slices.DeleteFunc(slices.Clone(n.LogDirs), func(dir string) bool { return !n.isOffline(dir) })
	if len(failed) == 0 {
		return
	}
	switch f := n.offline[failed[len(failed)-1]]; {
	case len(failed) == len(n.LogDirs):
		n.ends(f, fmt.Sprintf("Shutdown broker because all log dirs in %s have failed", strings.Join(n.LogDirs, ", ")))
	case n.isOffline(n.MetadataLogDir):
		n.ends(n.offline[n.MetadataLogDir], fmt.Sprintf("Shutdown broker because the metadata log dir %s has failed", n.MetadataLogDir))
	case f.File != metaprops.FileIn(failed[len(failed)-1]): // of that, formatted has said so
		f.Severity, f.Why = finding.Warning, "The broker will start without this log directory, and its replicas will be offline."
		n.situation.find(f)
	}
}

func (n *node) isOffline(dir string) bool { return n.offline[dir].File != "" }

func offline(file, why, fix string) finding.Finding {
	f := diskOffline.At(finding.Place{File: file}, "%s", why)
	f.Fix = fix
	return f
}

// without returns how to go on without a damaged file that Kafka writes again.
func without(file string) string {
	return "Rename the corrupt file so that Kafka recreates it: " + text.Aside(file)
}

func (n *node) loadDirectory(dir string) {
	fsys := fsx.Dir(n.Disk, dir)
	entries, err := fs.ReadDir(fsys, ".")
	if err != nil {
		n.offline[dir] = offline(dir, err.Error(), fsx.PermissionHint)
		return
	}
	offsets := map[string]map[string]int64{}
	for _, name := range checkpoints {
		if offsets[name], err = readCheckpoint(fsys, name, 3); err != nil {
			file := filepath.Join(dir, name)
			n.offline[dir] = offline(file, err.Error(), without(file))
		}
	}
	for _, e := range entries {
		if info, err := fs.Stat(fsys, e.Name()); err != nil || !info.IsDir() || e.Name() == metalog.PartitionDir || e.Name() == "remote-log-index-cache" {
			continue
		}
		p, ok := partitionOf(e.Name())
		if !ok {
			full := filepath.Join(dir, e.Name())
			n.ends(foreignEntry.At(finding.Place{File: full}, "subdirectory %s is not a partition directory", e.Name()),
				fmt.Sprintf("Found directory %s, '%s' is not in the form of topic-partition or topic-partition.uniqueId-delete (if marked for deletion).", full, e.Name()))
			continue
		}
		if n.partitionFiles(dir, fsys, &p); p.Name != e.Name() {
			continue // it is out of use: deleted, stray, or on its way to another directory
		}
		if other, twice := n.replicas[p.Name]; twice {
			f := partitionTwice.At(finding.Place{File: filepath.Join(dir, p.Name)}, "partition %s also exists in log directory %s", p.Name, other.dir)
			n.ends(f, fmt.Sprintf("Duplicate log directories for %s are found in both %s and %s.", p.Name, filepath.Join(other.dir, p.Name), filepath.Join(dir, p.Name)))
		}
		n.replicas[p.Name] = replica{p, dir, offsets[recovered][p.Name], offsets[highWatermarks][p.Name]}
	}
}

// outOfUse is how a directory is called whose partition is deleted, put aside or on its way to another directory.
var outOfUse = regexp.MustCompile(`^(\S+-\S+)\.\S+-(delete|stray|future)$`)

// partitionOf returns the partition that a directory's name stands for (UnifiedLog.parseTopicPartitionName).
func partitionOf(name string) (metalog.Partition, bool) {
	if found := outOfUse.FindStringSubmatch(name); found != nil {
		name = found[1]
	}
	at := strings.LastIndexByte(name, '-')
	if at <= 0 {
		return metalog.Partition{}, false
	}
	number, err := strconv.ParseInt(name[at+1:], 10, 32)
	return metalog.Partition{Name: name, Topic: name[:at], Number: int32(number)}, err == nil
}

// partitionFiles reads the small files of a partition. Kafka's own mistakes with them end the process, where an error of reading takes the
// directory offline.
func (n *node) partitionFiles(dir string, fsys fs.FS, p *metalog.Partition) {
	const metadata, epochs = "partition.metadata", "leader-epoch-checkpoint"
	file := filepath.Join(dir, p.Name, metadata)
	data, err := fs.ReadFile(fsys, path.Join(p.Name, metadata))
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		n.offline[dir] = offline(file, err.Error(), fsx.PermissionHint)
	case len(data) == 0:
		f := smallFile.At(finding.Place{File: file}, "partition.metadata is empty")
		f.Fix = n.topicIDAgain(file, p.Topic)
		n.ends(f, `Cannot invoke "java.lang.CharSequence.length()" because "this.text" is null`)
	default:
		if p.TopicID, err = metalog.ParsePartitionMetadata(data); err != nil {
			n.offline[dir] = offline(file, err.Error(), n.topicIDAgain(file, p.Topic))
			p.TopicID = clusterid.Zero
		}
	}
	file = filepath.Join(dir, p.Name, epochs)
	switch _, err := readCheckpoint(fsys, path.Join(p.Name, epochs), 2); {
	case errors.Is(err, errNumber):
		f := smallFile.At(finding.Place{File: file}, "%v", err)
		f.Fix = without(file)
		n.ends(f, "NumberFormatException")
	case err != nil && !errors.As(err, new(*fs.PathError)):
		n.offline[dir] = offline(file, err.Error(), without(file))
	}
}

// topicIDAgain returns how to write the partition.metadata of a partition again. Without the file Kafka puts the replica aside.
func (n *node) topicIDAgain(file, topic string) string {
	id := "ID"
	if known := n.situation.state.Topics.ByName(topic); known != nil {
		id = known.ID.String()
	}
	return fmt.Sprintf(`Write the topic ID to partition.metadata: printf 'version: 0\ntopic_id: %s\n' > %s`, id, text.ShellQuote(file))
}

const (
	recovered      = "recovery-point-offset-checkpoint"
	highWatermarks = "replication-offset-checkpoint"
)

var checkpoints = []string{recovered, highWatermarks, "log-start-offset-checkpoint", "cleaner-offset-checkpoint"}

// errNumber is a line with something else in the place of a number, which Kafka does not expect.
var errNumber = errors.New("expected a number")

// readCheckpoint returns the offsets in a checkpoint file, by the fields before them: TOPIC-NUMBER for a partition. It has version 0, the number of rows,
// and then each row with its fields, of which all but a topic's name are numbers. A file that is empty, or not there, has no rows
// (org.apache.kafka.server.common.CheckpointFile.CheckpointReadBuffer).
func readCheckpoint(fsys fs.FS, name string, fields int) (map[string]int64, error) {
	data, err := fs.ReadFile(fsys, name)
	lines := strings.Split(strings.TrimSuffix(string(data), "\n"), "\n")
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return nil, err
	case len(data) > 0 && lines[0] != "0":
		return nil, fmt.Errorf("invalid checkpoint version %.40q on the first line: expected 0", lines[0])
	case len(lines) == 1:
		return nil, nil
	}
	offsets := map[string]int64{}
	for _, line := range lines[2:] {
		row := strings.Fields(line)
		if len(row) != fields {
			return nil, fmt.Errorf("malformed checkpoint line %.40q", line)
		}
		_, before := strconv.ParseInt(row[fields-2], 10, 64)
		offset, err := strconv.ParseInt(row[fields-1], 10, 64)
		if before != nil || err != nil {
			return nil, fmt.Errorf("malformed checkpoint line %.40q: %w", line, errNumber)
		}
		offsets[strings.Join(row[:fields-1], "-")] = offset
	}
	if want, err := strconv.Atoi(lines[1]); err != nil || want != len(lines)-2 {
		return nil, fmt.Errorf("the checkpoint declares an entry count of %.40q but contains %d", lines[1], len(lines)-2)
	}
	return offsets, nil
}

var (
	diskOffline = finding.Register(finding.Rule{
		Slug: "log-directory-offline", Severity: finding.Error,
		What: "A broker cannot read a required file in a log directory, so it takes the whole directory offline.",
		Why: "The replicas in the directory go offline. The broker shuts down if the directory is its only log " +
			"directory or contains the metadata log.",
		Fix: "Rename the corrupt file. Kafka recreates missing checkpoint files.",
	})
	foreignEntry = finding.Register(finding.Rule{
		Slug: "foreign-directory", Severity: finding.Error,
		What: "A broker's log directory contains a subdirectory that is not a partition, such as lost+found, " +
			".snapshot or a manual copy.",
		Why: "A broker exits at startup if a log directory has a subdirectory that is not a partition.",
		Fix: "Move the subdirectory out of the log directory. If log.dirs points to the root of a disk, use a " +
			"subdirectory of the disk instead.",
	})
	partitionTwice = finding.Register(finding.Rule{
		Slug: "partition-twice", Severity: finding.Error,
		What: "The same partition exists in two log directories of a broker. This can happen when a failed disk " +
			"comes back.",
		Why: "The broker will fail to start. Kafka's error suggests deleting one of the two partition " +
			"directories, but that directory may be the one with the records.",
		Fix: "Compare the sizes of the two partition directories and move the smaller one out of the log " +
			"directory. Keep it until you have confirmed that the partition is complete.",
	})
	smallFile = finding.Register(finding.Rule{
		Slug: "partition-file-damaged", Severity: finding.Error,
		What: "A partition's partition.metadata or leader-epoch-checkpoint file is empty or corrupt. This can " +
			"happen after a power failure.",
		Why: "The broker will exit when it loads the partition.",
		Fix: "If partition.metadata is corrupt, rewrite it with the command that 'kraftctl preflight' prints. " +
			"If leader-epoch-checkpoint is corrupt, rename it so that Kafka recreates it.",
	})
)

// mostFiles is at how many files of a log directory to look for their owner.
const mostFiles = 50_000

// Usable finds out whether a log directory has room, and whether Kafka may use the files in it. Kafka itself takes a full disk for usable until it
// has to write.
func Usable(disk fsx.FS, dir string) []finding.Finding {
	var found []finding.Finding
	if free, all, err := fsx.Space(dir); err == nil && free < all/100 && free < 1<<30 {
		found = append(found, diskFull.At(finding.Place{File: dir}, "the disk is full (%d MiB free of %d MiB)", free>>20, all>>20))
	}
	if err := disk.Writable(dir); errors.Is(err, syscall.EROFS) {
		return append(found, offline(dir, "the file system is read-only, possibly because of disk errors",
			"Check dmesg for disk errors, repair the file system, and remount it read-write."))
	}
	entries, _ := disk.ReadDir(dir) // what is wrong with the directory itself is found elsewhere
	user := runsAs(disk, dir, entries)
	if user.UID == 0 {
		return found
	}
	dirs := []string{dir}
	for _, entry := range entries {
		if ofKafka(entry) && entry.IsDir() {
			dirs = append(dirs, filepath.Join(dir, entry.Name()))
		}
	}
	left := mostFiles
	for _, in := range dirs {
		files, _ := disk.ReadDir(in)
		for _, file := range files {
			if left--; left < 0 {
				return found
			}
			info, err := file.Info()
			if err != nil || file.Name() == "lost+found" || in == dir && isForeignDirectory(file) {
				continue
			}
			if owner, _ := fsx.OwnerOf(info); owner != user.UID && !user.May(info, rewritten(info)) {
				f := fileOwner.At(finding.Place{File: filepath.Join(in, file.Name())}, "%s is not accessible to %s, who owns the other Kafka files", file.Name(), user)
				target := dir
				if slices.ContainsFunc(entries, isForeignDirectory) {
					// Other programs use the log directory too, so only Kafka's file changes its owner.
					target = filepath.Join(in, file.Name())
				}
				f.Fix = fmt.Sprintf("Change the owner to the user that runs Kafka: chown -R %s %s",
					text.ShellQuote(strings.TrimPrefix(user.String(), "user ")), text.ShellQuote(target))
				return append(found, f)
			}
		}
	}
	return found
}

// runsAs returns the user to whom most of what Kafka makes in a log directory belongs: its partitions, meta.properties and the files of the metadata log.
// Of two who have as many it is root, who may do everything; so it is when there are no files. In a container only its files show in which groups a user is.
func runsAs(disk fsx.FS, dir string, entries []fs.DirEntry) fsx.User {
	made := slices.DeleteFunc(slices.Clone(entries), func(entry fs.DirEntry) bool { return !ofKafka(entry) })
	log, _ := disk.ReadDir(filepath.Join(dir, metalog.PartitionDir)) // a broker may have none
	groups := map[int][]int{}                                        // of each user, one for each file
	for _, entry := range append(made, log...) {
		if info, err := entry.Info(); err == nil {
			if uid, ok := fsx.OwnerOf(info); ok {
				groups[uid] = append(groups[uid], fsx.GroupOf(info))
			}
		}
	}
	most := 0
	for uid := range groups {
		if len(groups[uid]) > len(groups[most]) || len(groups[uid]) == len(groups[most]) && uid < most {
			most = uid
		}
	}
	user := fsx.UserWithID(most)
	user.Groups = append(user.Groups, groups[most]...)
	return user
}

// ofKafka reports whether an entry of a log directory is a partition, or meta.properties.
func ofKafka(entry fs.DirEntry) bool {
	_, isPartition := partitionOf(entry.Name())
	return isPartition && entry.IsDir() || entry.Name() == metalog.PartitionDir || entry.Name() == metaprops.Name
}

// isForeignDirectory reports whether an entry of a log directory is a subdirectory that
// neither Kafka nor mkfs created.
func isForeignDirectory(entry fs.DirEntry) bool {
	name := entry.Name()
	isKafkas := ofKafka(entry) || name == "remote-log-index-cache" ||
		slices.Contains([]string{"-delete", "-future", "-stray"}, name[max(strings.LastIndexByte(name, '-'), 0):])
	return entry.IsDir() && !isKafkas && name != "lost+found"
}

// rewritten reports whether Kafka writes into a file that is there, or a directory. It replaces all others (seen on 4.3.1).
func rewritten(info fs.FileInfo) bool {
	return info.IsDir() || info.Name() == fsx.NodeLockName || slices.Contains([]string{".log", ".index", ".timeindex", ".txnindex"}, filepath.Ext(info.Name()))
}

var (
	diskFull = finding.Register(finding.Rule{
		Slug: "disk-full", Severity: finding.Error,
		What: "The disk that holds a log directory is almost full. Its free space is below both 1% and 1 GiB.",
		Why:  "Kafka takes a log directory offline when a write fails, and shuts down if no log directory is left.",
		Fix:  "Free up disk space or reduce retention, then restart the node.",
	})
	fileOwner = finding.Register(finding.Rule{
		Slug: "file-owner", Severity: finding.Error,
		What: "A file in a log directory has a different owner than the other files, and Kafka cannot read or " +
			"write it.",
		Why: "The node will exit when it accesses the file. This usually happens after a command was run as root.",
		Fix: "Change the owner of the files to the user that runs Kafka.",
	})
)

// OfDisks are the rules for log directories that Kafka cannot use.
var OfDisks = []*finding.Rule{diskFull, fileOwner}
