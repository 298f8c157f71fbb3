package inspection

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// treeEncoder converts the tree of [tree.Root] to values for package encode. Directories
// and leaves with several fields become objects, whose members are sorted by name.
type treeEncoder struct {
	showSecrets bool
	partition   partitionEncoder
}

// value returns the JSON or YAML value of node. The children of node are converted lazily, while
// the result is being encoded.
func (e *treeEncoder) value(node *tree.Node) any {
	if topic := node.Topic(); topic != nil {
		return e.topic(topic)
	}

	fields := node.Fields()
	isScalar := len(fields) == 1 && fields[0].Name == ""
	if isScalar {
		return fields[0].DisplayValue(e.showSecrets)
	}
	slices.SortFunc(fields, func(a, b tree.Field) int { return strings.Compare(a.Name, b.Name) })

	return encode.Members(func(add func(string, any)) {
		for _, f := range fields {
			add(f.Name, f.DisplayValue(e.showSecrets))
		}
		for _, name := range slices.Sorted(slices.Values(node.Names())) {
			if child := node.Child(name); child != nil {
				add(name, e.value(child))
			}
		}
	})
}

// topic is a fast path that returns the same members as a walk through the topic's nodes. That
// walk allocates a dozen times for each partition, which more than doubles the time for a large
// cluster.
func (e *treeEncoder) topic(topic *image.Topic) encode.Members {
	return func(add func(string, any)) {
		// Members are sorted as strings, so partition 10 precedes partition 2.
		names := make([]string, topic.Len())
		for i, id := range topic.IDs() {
			names[i] = strconv.Itoa(int(id))
		}
		slices.Sort(names)

		members := encode.Members(e.partition.addMembers)
		for _, name := range names {
			// Neither lookup can fail, because name is the ID of one of the topic's partitions.
			id, _ := tree.ByNumber(name)
			e.partition.current, _ = topic.Partition(id)
			add(name, members)
		}
		add("id", topic.ID.String())
		add("name", topic.Name)
	}
}

// partitionEncoder holds the partition that is being written. It passes pointers to its own
// fields, because storing a pointer in an interface does not allocate.
type partitionEncoder struct {
	current     image.Partition
	recovery    string   // the name of current.Recovery
	directories []string // current.Directories as text

	directoryTexts map[metadata.UUID]string // a cache, because a cluster has few log directories
}

// addMembers adds the fields that the current partition has in the tree, sorted by name.
func (e *partitionEncoder) addMembers(add func(string, any)) {
	addUnlessEmpty := func(name string, brokers *[]int32) {
		if len(*brokers) > 0 {
			add(name, brokers)
		}
	}
	p := &e.current
	e.recovery = image.EnumName(image.RecoveryStates, p.Recovery)

	addUnlessEmpty("adding", &p.Adding)
	if p.HasDirectories() {
		e.formatDirectories()
		add("directories", &e.directories)
	}
	addUnlessEmpty("elr", &p.ELR)
	add("isr", &p.ISR)
	addUnlessEmpty("lastKnownElr", &p.LastKnownELR)
	add("leader", &p.Leader)
	add("leaderEpoch", &p.LeaderEpoch)
	add("partitionEpoch", &p.Epoch)
	add("recovery", &e.recovery)
	addUnlessEmpty("removing", &p.Removing)
	add("replicas", &p.Replicas)
}

// formatDirectories sets e.directories to the directory IDs of the current partition.
func (e *partitionEncoder) formatDirectories() {
	// The cache is reset when it is full, so that unusual input cannot exhaust the memory.
	const maxCached = 1 << 14
	if e.directoryTexts == nil || len(e.directoryTexts) > maxCached {
		e.directoryTexts = map[metadata.UUID]string{}
	}

	e.directories = e.directories[:0]
	for _, id := range e.current.Directories {
		text, found := e.directoryTexts[id]
		if !found {
			text = id.String()
			e.directoryTexts[id] = text
		}
		e.directories = append(e.directories, text)
	}
}
