package tree

import (
	"iter"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Operation is the kind of a [Change].
type Operation string

// The kinds of change.
const (
	Added   Operation = "added"
	Removed Operation = "removed"
	Changed Operation = "changed"
)

// Change is the difference between two images at one path. Its JSON form is stable. Use
// [Change.Masked] to remove secrets before encoding it.
type Change struct {
	Path      string        `json:"path"`
	Operation Operation     `json:"change"`
	Fields    []FieldChange `json:"fields"` // all fields if the entry was added or removed
}

// FieldChange is a [Field] whose value differs between two images.
type FieldChange struct {
	Name string `json:"name"` // empty if the entry is a single string or number
	// Old and New are the values, or nil if the field is absent.
	Old    any  `json:"before"`
	New    any  `json:"after"`
	Secret bool `json:"-"`
	// IsOldUnknown is true if the log does not show the previous value. Old is then nil.
	IsOldUnknown bool `json:"previousUnknown,omitempty"`
}

// Diff returns the changes from a to b in tree order. It ignores the provenance. A topic
// is identified by its ID: if a name has another ID in b, the old topic and its configuration are
// reported as removed, and the new ones as added.
func Diff(a, b *image.Image) []Change { return slices.Collect(Changes(a, b)) }

// Changes is like [Diff], but yields the changes one at a time, because there may be as
// many changes as partitions.
func Changes(a, b *image.Image) iter.Seq[Change] {
	return func(yield func(Change) bool) {
		// The diff functions cannot stop early, so emit discards the remaining changes.
		stopped := false
		emit := func(c Change) {
			if !stopped {
				stopped = !yield(c)
			}
		}

		rootA := Root(a)
		rootB := Root(b)
		for _, name := range rootA.Sorted() {
			switch name {
			case "provenance":
				// The position in the log is not part of the cluster state.
			case "quorum":
				diffQuorum(a, b, emit)
			case "configs":
				diffConfigs(a, b, emit)
			case "acls":
				diffACLs(a, b, emit)
			case "topics":
				diffTopics(a, b, emit)
			default:
				diffNodes("/"+name, rootA.Child(name), rootB.Child(name), emit)
			}
		}
	}
}

// unknownQuorumValue is the value of a field of /quorum that an image does not know.
const unknownQuorumValue int64 = -1

// diffQuorum compares /quorum, ignoring values that are unknown in either image.
func diffQuorum(a, b *image.Image, emit func(Change)) {
	oldFields := quorumFields(a)
	newFields := quorumFields(b)

	// An image that was loaded from a snapshot has no leader, but its provenance has an
	// epoch that can be compared with the leader epoch of the other image.
	if a.Leader.Epoch >= 0 || b.Leader.Epoch >= 0 {
		setEpochField(oldFields, max(a.Leader.Epoch, a.Provenance.Epoch))
		setEpochField(newFields, max(b.Leader.Epoch, b.Provenance.Epoch))
	}

	fields := slices.DeleteFunc(diffFields(oldFields, newFields), func(f FieldChange) bool {
		return f.Old == unknownQuorumValue || f.New == unknownQuorumValue
	})
	if len(fields) > 0 {
		emit(Change{Path: "/quorum", Operation: Changed, Fields: fields})
	}
}

// setEpochField replaces the epoch in the fields of /quorum.
func setEpochField(fields []Field, epoch int32) {
	for i := range fields {
		if fields[i].Name == "epoch" {
			fields[i].Value = int64(epoch)
		}
	}
}

// DiffNodes returns the changes from the subtree a to the subtree b, which are both
// located at path. Either node may be nil.
func DiffNodes(path string, a, b *Node) []Change {
	var changes []Change
	diffNodes(path, a, b, func(c Change) { changes = append(changes, c) })
	return changes
}

// diffNodes is like [DiffNodes], but passes each change to emit.
func diffNodes(path string, a, b *Node, emit func(Change)) {
	c := Change{Path: path, Operation: Changed, Fields: diffFields(a.Fields(), b.Fields())}
	switch {
	case a == nil:
		c.Operation = Added
	case b == nil:
		c.Operation = Removed
	}

	// A directory has no fields, so only leaves are reported.
	if len(c.Fields) > 0 {
		emit(c)
	}

	for _, name := range childNames(a, b) {
		diffNodes(Join(path, name), a.Child(name), b.Child(name), emit)
	}
}

// childNames returns the names of the children of a and b, in tree order and without duplicates.
func childNames(a, b *Node) []string {
	names := slices.Concat(a.Names(), b.Names())
	slices.SortFunc(names, text.CompareNatural)
	return slices.Compact(names)
}

// replaceNodes reports all of a as removed and all of b as added. Either node may be nil.
func replaceNodes(path string, a, b *Node, emit func(Change)) {
	diffNodes(path, a, nil, emit)
	diffNodes(path, nil, b, emit)
}

// isRecreated reports whether name belongs to different topics in a and b.
func isRecreated(a, b *image.Image, name string) bool {
	topicA := a.Topics.ByName(name)
	topicB := b.Topics.ByName(name)
	return topicA != nil && topicB != nil && topicA.ID != topicB.ID
}

// diffConfigs compares /configs. A configuration refers to its topic by name, but is deleted with
// the topic, so a new topic with that name shares no values with the old one.
func diffConfigs(a, b *image.Image, emit func(Change)) {
	isSame := func(r image.Resource, x, y map[string]string) bool {
		return maps.Equal(x, y) && (r.Type != image.TopicConfig || !isRecreated(a, b, r.Name))
	}
	onlyA, onlyB := withoutSame(a.Configs, b.Configs, isSame)
	configsA := configsNode(&image.Image{Configs: onlyA})
	configsB := configsNode(&image.Image{Configs: onlyB})

	for _, resourceType := range childNames(configsA, configsB) {
		resourcesA := configsA.Child(resourceType)
		resourcesB := configsB.Child(resourceType)
		isTopic := resourceType == NameOrNumber(ConfigTypes, image.TopicConfig)

		for _, name := range childNames(resourcesA, resourcesB) {
			path := "/configs/" + resourceType + "/" + name
			if isTopic && isRecreated(a, b, name) {
				replaceNodes(path, resourcesA.Child(name), resourcesB.Child(name), emit)
			} else {
				diffNodes(path, resourcesA.Child(name), resourcesB.Child(name), emit)
			}
		}
	}
}

// diffACLs compares /acls.
func diffACLs(a, b *image.Image, emit func(Change)) {
	isSame := func(_ metadata.UUID, x, y *image.ACL) bool { return *x == *y }
	onlyA, onlyB := withoutSame(a.ACLs, b.ACLs, isSame)
	diffNodes("/acls", aclsNode(&image.Image{ACLs: onlyA}), aclsNode(&image.Image{ACLs: onlyB}), emit)
}

// withoutSame returns copies of a and b without the entries that are the same in both. That is nearly
// all of them, and comparing entries is much faster than sorting their names and building their nodes.
func withoutSame[K comparable, V any](a, b map[K]V, isSame func(key K, x, y V) bool) (onlyA, onlyB map[K]V) {
	onlyA = map[K]V{}
	onlyB = map[K]V{}
	for key, x := range a {
		if y, inB := b[key]; !inB {
			onlyA[key] = x
		} else if !isSame(key, x, y) {
			onlyA[key] = x
			onlyB[key] = y
		}
	}
	for key, y := range b {
		if _, inA := a[key]; !inA {
			onlyB[key] = y
		}
	}
	return onlyA, onlyB
}

// diffFields returns the fields that differ. A missing field has the value nil.
func diffFields(old, current []Field) []FieldChange {
	var changes []FieldChange
	for _, f := range old {
		other, ok := findField(current, f.Name)
		if ok && reflect.DeepEqual(f.Value, other.Value) {
			continue
		}
		isSecret := f.Secret || other.Secret // that can depend on the value
		changes = append(changes, FieldChange{Name: f.Name, Old: f.Value, New: other.Value, Secret: isSecret})
	}
	for _, f := range current {
		if _, ok := findField(old, f.Name); !ok {
			changes = append(changes, FieldChange{Name: f.Name, New: f.Value, Secret: f.Secret})
		}
	}
	return changes
}

func findField(fields []Field, name string) (Field, bool) {
	return sliceutil.Find(fields, func(f Field) bool { return f.Name == name })
}

// diffTopics compares /topics/byName. For speed, it builds tree nodes only for the
// partitions that differ.
func diffTopics(a, b *image.Image, emit func(Change)) {
	names := slices.Concat(a.Topics.Names(), b.Topics.Names())
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		topicA := a.Topics.ByName(name)
		topicB := b.Topics.ByName(name)
		path := "/topics/byName/" + name
		if topicA == nil || topicB == nil || isRecreated(a, b, name) {
			replaceNodes(path, topicNode(topicA), topicNode(topicB), emit)
			continue
		}

		ids := append(topicA.IDs(), topicB.IDs()...)
		slices.Sort(ids)
		for _, id := range slices.Compact(ids) {
			partitionA, inA := topicA.Partition(id)
			partitionB, inB := topicB.Partition(id)
			if inA != inB || !samePartition(&partitionA, &partitionB) {
				number := strconv.Itoa(int(id))
				diffNodes(path+"/"+number, topicNode(topicA).Child(number), topicNode(topicB).Child(number), emit)
			}
		}
	}
}

// samePartition reports whether a and b are equal in all fields except ID.
func samePartition(a, b *image.Partition) bool {
	return a.Leader == b.Leader &&
		a.LeaderEpoch == b.LeaderEpoch &&
		a.Epoch == b.Epoch &&
		a.Recovery == b.Recovery &&
		slices.Equal(a.Replicas, b.Replicas) &&
		slices.Equal(a.ISR, b.ISR) &&
		slices.Equal(a.Removing, b.Removing) &&
		slices.Equal(a.Adding, b.Adding) &&
		slices.Equal(a.ELR, b.ELR) &&
		slices.Equal(a.LastKnownELR, b.LastKnownELR) &&
		slices.Equal(a.Directories, b.Directories)
}
