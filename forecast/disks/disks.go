// Package disks compares what lies in the log directories of brokers with the metadata: which replicas a broker will keep, which it
// puts aside, and which are missing.
package disks

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Dir is a log directory of a broker.
type Dir struct {
	Name string // how messages call it
	FS   fs.FS
}

// Open returns the log directories with these paths on a disk.
func Open(disk fsx.FS, paths ...string) []Dir {
	var dirs []Dir
	for _, name := range paths {
		dirs = append(dirs, Dir{Name: filepath.ToSlash(name), FS: fsx.Dir(disk, name)})
	}
	return dirs
}

func (d Dir) properties() (metaprops.Properties, error) {
	data, err := fs.ReadFile(d.FS, metaprops.Name)
	if err != nil {
		return metaprops.Properties{}, err
	}
	props, err := metaprops.Parse(data)
	if err != nil {
		return props, fmt.Errorf("%s: %w", metaprops.Name, err)
	}
	return props, nil
}

// Check is what happens to a log directory of a broker when it starts under the recovered metadata.
type Check struct {
	Directory   string       `json:"directory"`
	NodeID      int32        `json:"nodeId"`
	DirectoryID string       `json:"directoryId"`    // that of its meta.properties; empty before 3.7
	Registered  bool         `json:"registered"`     // the recovered metadata knows the broker
	Partitions  int          `json:"partitionCount"` // how many partition directories there are
	Endangered  []Endangered `json:"endangered"`     // those that the broker will not keep as they are
	Unreadable  []string     `json:"unreadable"`     // partition directories whose topic ID cannot be known, which are not checked
	// Expiring is the finding of [Expiring]; nil for none.
	Expiring *finding.Finding `json:"expiring,omitempty"`
}

// Danger is what becomes of a partition's directory.
type Danger string

const (
	// UnknownTopic: no topic of that ID or name is in the metadata. From 3.7 on the broker renames the directory to -stray and keeps it
	// (LogManager.isStrayKraftReplica, the same in 3.7.2, 3.8.1 and 3.9.2; seen with 3.9.2 and 4.3.1). Before, it renames it to -delete and
	// removes it (BrokerMetadataPublisher.findStrayPartitions; seen with 3.6.2).
	UnknownTopic Danger = "unknown-topic"
	// NotReplica: the broker is none of the partition's replicas. The same happens.
	NotReplica Danger = "not-replica"
	// OtherTopicID: the topic has another ID in the metadata. The same happens, and an empty directory takes its place
	// (seen with 3.6.2, 3.9.2 and 4.3.1; the log directory does not go offline).
	OtherTopicID Danger = "other-topic-id"
	// Twice: another log directory of the broker has the partition, too. The broker does not start.
	Twice Danger = "in-two-directories"
	// LaterLeaderEpoch: the replica has records of a leader epoch that the metadata does not reach: committed metadata is missing.
	LaterLeaderEpoch Danger = "later-leader-epoch"
)

// Endangered is a partition's directory that does not fit the recovered metadata.
type Endangered struct {
	Partition string `json:"topicPartition"`
	Danger    Danger `json:"danger"`
	// TopicID is that of the directory, Expected the one in the metadata; empty where there is none.
	TopicID  string  `json:"topicId"`
	Expected string  `json:"expectedTopicId"`
	Replicas []int32 `json:"replicas"` // the partition's replicas in the metadata
	// LeaderEpoch is the last in the directory's leader-epoch-checkpoint, Known the one in the metadata; both -1 otherwise.
	LeaderEpoch int32 `json:"leaderEpoch"`
	Known       int32 `json:"knownLeaderEpoch"`
}

// Compare compares the partitions in a log directory of a broker with the state that the broker will find when it starts. others are its
// other log directories, as far as they are known.
func Compare(dir Dir, state *image.Image, others ...Dir) (Check, error) {
	check := Check{Directory: dir.Name, NodeID: -1, Endangered: []Endangered{}, Unreadable: []string{}}
	props, err := dir.properties()
	if err != nil {
		return check, fault.New(fault.Usage, "pass a broker's log directory, as listed in its log.dirs",
			"cannot use %q as a broker's log directory: %w", dir.Name, err)
	}
	check.NodeID = props.NodeID
	check.DirectoryID = props.Directory()
	check.Registered = state.Brokers[props.NodeID] != nil
	partitions, err := metalog.Partitions(dir.FS)
	check.Partitions = len(partitions)
	var twice []Endangered
	for _, p := range partitions {
		found := Endangered{Partition: p.Name, Danger: Twice, TopicID: p.TopicID.String(), Replicas: []int32{}, LeaderEpoch: -1, Known: -1}
		if has(others, p.Name) {
			twice = append(twice, found)
		}
		if p.TopicID == clusterid.Zero {
			check.Unreadable = append(check.Unreadable, p.Name)
		} else if found.Danger = found.compare(dir.FS, p, props.NodeID, state); found.Danger != "" {
			check.Endangered = append(check.Endangered, found)
		}
	}
	check.Endangered, check.Expiring = append(check.Endangered, twice...), Expiring(dir, partitions, state)
	return check, err
}

// compare adds what the metadata has of a broker's replica, and returns its danger; "" for none.
func (e *Endangered) compare(fsys fs.FS, p metalog.Partition, broker int32, state *image.Image) Danger {
	topic := cmp.Or(state.Topics.ByID(p.TopicID), state.Topics.ByName(p.Topic))
	if topic == nil {
		return UnknownTopic
	}
	if e.Expected = topic.ID.String(); topic.ID != p.TopicID {
		return OtherTopicID
	}
	part, ok := topic.Partition(p.Number)
	if !ok {
		return UnknownTopic
	}
	if e.Replicas = append(e.Replicas, part.Replicas...); !slices.Contains(part.Replicas, broker) {
		return NotReplica
	}
	if epoch := LastEpoch(fsys, p.Name); epoch > part.LeaderEpoch {
		e.LeaderEpoch, e.Known = epoch, part.LeaderEpoch
		return LaterLeaderEpoch
	}
	return ""
}

// Reach is how far the log of a replica goes. Kafka takes the one with the later leader epoch for the better, and then the longer one.
type Reach struct {
	Broker int32 `json:"nodeId"`
	// LeaderEpoch is that of the last record batch, EndOffset the offset after it.
	LeaderEpoch int32 `json:"leaderEpoch"`
	EndOffset   int64 `json:"endOffset"`
}

func (r Reach) logEnd() metalog.OffsetAndEpoch {
	return metalog.OffsetAndEpoch{Offset: r.EndOffset, Epoch: r.LeaderEpoch}
}

func (r Reach) String() string {
	if r.EndOffset == 0 {
		return fmt.Sprintf("broker %d (empty log)", r.Broker)
	}
	return fmt.Sprintf("broker %d (last offset %d, leader epoch %d)", r.Broker, r.EndOffset-1, r.LeaderEpoch)
}

// Reaches returns the given replicas of a partition whose logs are in one of the directories, the one that goes furthest first.
func Reaches(dirs []Dir, partition string, replicas []int32) []Reach {
	out := []Reach{}
	for _, dir := range dirs {
		props, err := dir.properties()
		if err != nil || !slices.Contains(replicas, props.NodeID) {
			continue // Compare says what is wrong with the directory
		}
		log, err := metalog.OpenLog(dir.FS, partition, partition)
		if err != nil {
			continue // this broker has no replica in this directory
		}
		if logEnd, err := log.End(); err == nil {
			out = append(out, Reach{Broker: props.NodeID, LeaderEpoch: logEnd.Epoch, EndOffset: logEnd.Offset})
		}
	}
	slices.SortStableFunc(out, func(a, b Reach) int { return b.logEnd().Compare(a.logEnd()) })
	return out
}

// Report is what brokers' log directories hold, against the metadata. Its JSON form is stable at Version 1.
type Report struct {
	Version     int         `json:"version"`
	Directories []Directory `json:"directories"`
	Offline     []Offline   `json:"offline"`  // the partitions without a leader of which a replica lies in one of the directories
	Erasures    []*Erasure  `json:"erasures"` // what brokers would erase everywhere if they started
}

// Directory is one of the log directories.
type Directory struct {
	Check
	Missing []string `json:"missing"`  // the partitions that the metadata places here, and that are not here
	Orphans []Orphan `json:"orphaned"` // directories of replicas that are out of use
}

// Orphan is the directory of a replica that was put aside (stray), waits for its removal (delete), or is on its way to another log
// directory (future).
type Orphan struct {
	Name  string `json:"name"`
	Kind  string `json:"kind"`
	Bytes int64  `json:"size"`
}

// Offline is a partition without a leader.
type Offline struct {
	Partition string  `json:"topicPartition"`
	InSync    []int32 `json:"isr"`         // the replicas that can lead it without losing a record
	Replicas  []Reach `json:"replicaEnds"` // those in the directories, the one that goes furthest first
}

// Examine compares log directories with the state of the cluster they belong to.
func Examine(dirs []Dir, state *image.Image) (*Report, error) {
	r := &Report{Version: 1, Directories: []Directory{}, Offline: []Offline{}, Erasures: []*Erasure{}}
	of := map[int32][]Dir{}
	for _, dir := range dirs {
		props, _ := dir.properties() // Compare says what is wrong with it
		of[props.NodeID] = append(of[props.NodeID], dir)
	}
	for _, dir := range dirs {
		props, _ := dir.properties()
		all := of[props.NodeID]
		check, err := Compare(dir, state, slices.DeleteFunc(slices.Clone(all), func(other Dir) bool { return other.Name == dir.Name })...)
		if err != nil {
			return nil, err
		}
		d := Directory{Check: check, Missing: check.missing(all, state)}
		if d.Orphans, err = orphans(dir.FS); err != nil {
			return nil, err
		}
		r.Directories = append(r.Directories, d)
	}
	for _, broker := range slices.Sorted(maps.Keys(of)) {
		if e := Erases(broker, of[broker], false, state); e != nil {
			r.Erasures = append(r.Erasures, e)
		}
	}
	for topic, p := range state.Topics.All() {
		if partition := fmt.Sprintf("%s-%d", topic.Name, p.ID); p.Offline() {
			if found := Reaches(dirs, partition, p.Replicas); len(found) > 0 {
				r.Offline = append(r.Offline, Offline{partition, p.InSync(), found})
			}
		}
	}
	return r, nil
}

// missing looks for replicas in all directories of their broker, which serves them from where they lie (seen on 4.3.1).
func (c *Check) missing(all []Dir, state *image.Image) []string {
	list := []string{}
	broker := state.Brokers[c.NodeID]
	for topic, p := range state.Topics.All() {
		i := slices.Index(p.Replicas, c.NodeID)
		if i < 0 {
			continue
		}
		here := broker != nil && len(broker.Directories) == 1 // a broker with a single log directory need not assign it
		if i < len(p.Directories) && p.Directories[i] != (metadata.UUID{}) {
			here = p.Directories[i].String() == c.DirectoryID
		}
		if partition := (place{Topic: topic.Name, Partition: p.ID}); here && !has(all, partition.String()) {
			list = append(list, partition.String())
		}
	}
	return list
}

// orphans finds TOPIC-PARTITION.ID-stray and the like.
func orphans(fsys fs.FS) ([]Orphan, error) {
	list := []Orphan{}
	entries, err := fs.ReadDir(fsys, ".")
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		kind := e.Name()[strings.LastIndexByte(e.Name(), '-')+1:]
		if !e.IsDir() || orphanWords[kind] == "" || strings.HasPrefix(e.Name(), metalog.PartitionDir) { // recover keeps the old metadata log
			continue
		}
		one := Orphan{Name: e.Name(), Kind: kind}
		files, err := fs.ReadDir(fsys, e.Name())
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			if info, err := f.Info(); err == nil {
				one.Bytes += info.Size()
			}
		}
		list = append(list, one)
	}
	return list, nil
}

// HasFindings reports whether something is not as the metadata has it.
func (r *Report) HasFindings() bool {
	return len(r.Offline)+len(r.Erasures) > 0 || slices.ContainsFunc(r.Directories, func(d Directory) bool {
		return len(d.Endangered)+len(d.Missing)+len(d.Unreadable)+len(d.Orphans) > 0 || !d.Registered || d.Expiring != nil
	})
}

// Text returns the report for people.
func (r *Report) Text() string {
	r = text.Escaped(r)
	var b strings.Builder
	for _, e := range r.Erasures {
		fmt.Fprintf(&b, "DO NOT START BROKER %d: %v.\nTo keep the records, %s\n\n", e.Broker, e, e.Fix)
	}
	for _, d := range r.Directories {
		fmt.Fprintf(&b, "%s: broker %d, %s\n", d.Directory, d.NodeID, text.Count(d.Partitions, "partition"))
		for _, warning := range d.Warnings() {
			fmt.Fprintf(&b, "  %s\n", warning)
		}
		if len(d.Missing) > 0 {
			fmt.Fprintf(&b, "  Assigned replicas that are missing from disk: %s. At startup, the broker will fetch "+
				"each replica from the partition's leader, if there is one.\n", text.Some(d.Missing))
		}
		for _, one := range d.Orphans {
			fmt.Fprintf(&b, "  directory %s (%.1f MiB): %s\n",
				one.Name, float64(one.Bytes)/(1<<20), orphanWords[one.Kind])
		}
	}
	for i, p := range r.Offline {
		if i == 20 {
			fmt.Fprintf(&b, "... and %d more offline partitions; use --output json to list all\n", len(r.Offline)-i)
			break
		}
		fmt.Fprintf(&b, "Partition %s is offline and is waiting for %s to return. Replicas in the inspected "+
			"directories, most up to date first: %s.\n",
			p.Partition, text.Nodes("broker", p.InSync), strings.Join(text.Strings(p.Replicas), ", "))
	}
	if !r.HasFindings() {
		b.WriteString("All log directories match the cluster metadata.\n")
	}
	return b.String()
}

var orphanWords = map[string]string{
	"stray": "marked as stray and kept by the broker. The directory may hold the only copy of its records, so read " +
		"docs/runbooks/stray-replicas.md before you delete it or rename it back",
	"delete": "already scheduled for deletion by Kafka; no action is needed",
	"future": "being moved between log directories",
}

// Warnings say in words what becomes of the directory when the broker starts.
func (c *Check) Warnings() []string {
	var list []string
	warnf := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	if !c.Registered {
		warnf("Broker %d (%s) is not registered in the metadata. It will register at startup "+
			"and mark every replica that is not assigned to it as stray.", c.NodeID, c.Directory)
	}
	if n := len(c.Unreadable); n > 0 {
		warnf("Cannot read the topic ID of %s in %s. Not checked: %s.", text.Count(n, "partition directory"), c.Directory, text.Some(c.Unreadable))
	}
	if f := c.Expiring; f != nil {
		warnf("Broker %d (%s): %s. %s", c.NodeID, c.Directory, f.MessageWithEvidence(), f.Fix)
	}
	byDanger := map[Danger][]string{}
	for _, e := range c.Endangered {
		byDanger[e.Danger] = append(byDanger[e.Danger], e.Partition)
	}
	for _, d := range []Danger{UnknownTopic, NotReplica, OtherTopicID, Twice, LaterLeaderEpoch} {
		if partitions := byDanger[d]; len(partitions) > 0 {
			words := dangerWords[d]
			warnf("Broker %d (%s) has %s %s. Affected: %s. %s", c.NodeID, c.Directory,
				text.Count(len(partitions), "partition"), words.problem, text.Some(partitions), words.advice)
		}
	}
	return list
}

const strayWords = "At its next start, the broker will rename each directory to *-stray (Kafka 3.7 and later) " +
	"or delete it within a minute (earlier versions). Back up the directories first, or keep the broker stopped."

var dangerWords = map[Danger]struct{ problem, advice string }{
	UnknownTopic: {"whose topic is not in the metadata", strayWords},
	NotReplica:   {"that the metadata does not assign to this broker", strayWords},
	OtherTopicID: {
		"whose topic ID differs from the metadata",
		"The topic was deleted and recreated, so an empty replica will replace each one. " + strayWords +
			" Some Kafka versions may take the whole log directory offline instead (not observed with 3.6.2, " +
			"3.9.2 or 4.3.1).",
	},
	Twice: {
		"duplicated in another log directory",
		"The broker will fail to start. Compare the two partition directories and move the one with fewer records " +
			"out of its log directory.",
	},
	LaterLeaderEpoch: {
		"with a newer leader epoch than the metadata",
		"The newer epoch proves that committed metadata records are missing. Followers cannot replicate the topic " +
			"records from that epoch. For the fix, run 'kraftctl explain leader-epoch-ahead'.",
	},
}
