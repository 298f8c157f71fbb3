package image

import (
	"cmp"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Operation reports what became of a path.
type Operation string

const (
	Added   Operation = "added"
	Removed Operation = "removed"
	Changed Operation = "changed"
)

// Change is what differs between two images at one path. Its JSON form is stable; see [Masked].
type Change struct {
	Path      string        `json:"path"`
	Operation Operation     `json:"change"`
	Fields    []FieldChange `json:"fields"` // the fields that differ; of something added or removed all of them
}

// FieldChange is a field that differs.
type FieldChange struct {
	Name string `json:"name"` // empty for what is a single text or number
	// Old and New are the values, nil where there is none; see [Field].
	Old    any  `json:"before"`
	New    any  `json:"after"`
	Secret bool `json:"-"`
}

// Diff shows what differs between two images, by path, in the order of the tree. Topics are compared by name; one that was
// removed and created again is reported as changed, with its ID. The provenance does not count.
func Diff(a, b *Image) []Change { return slices.Collect(Changes(a, b)) }

// Changes is [Diff], one change after the other: there may be as many as there are partitions.
func Changes(a, b *Image) iter.Seq[Change] {
	return func(yield func(Change) bool) {
		wanted := true
		do := func(c Change) { wanted = wanted && yield(c) }
		ra, rb := a.Root(), b.Root()
		for _, name := range ra.Sorted() {
			switch name {
			case "provenance":
			case "quorum":
				diffQuorum(a, b, do)
			case "topics":
				diffTopics(a, b, do)
			default:
				diffNodes("/"+name, ra.Child(name), rb.Child(name), do)
			}
		}
	}
}

// diffQuorum leaves out what one of the images does not know: a state that begins with a snapshot has its epoch, but not who leads and since
// when.
func diffQuorum(a, b *Image, do func(Change)) {
	old, current := a.quorumFields(), b.quorumFields()
	for i := range old {
		from, to := &old[i], &current[i]
		if from.Name == "epoch" && a.Leader.Epoch+b.Leader.Epoch > -2 {
			from.Value, to.Value = int64(max(a.Leader.Epoch, a.Provenance.Epoch)), int64(max(b.Leader.Epoch, b.Provenance.Epoch))
		}
		if from.Value == int64(-1) || to.Value == int64(-1) {
			from.Value = to.Value
		}
	}
	if fields := diffFields(old, current); len(fields) > 0 {
		do(Change{Path: "/quorum", Operation: Changed, Fields: fields})
	}
}

// DiffNodes returns what differs between two nodes, either of which may be nil.
func DiffNodes(path string, a, b *Node) []Change {
	var changes []Change
	diffNodes(path, a, b, func(c Change) { changes = append(changes, c) })
	return changes
}

func diffNodes(path string, a, b *Node, do func(Change)) {
	c := Change{Path: path, Operation: Changed, Fields: diffFields(a.Fields(), b.Fields())}
	switch {
	case a == nil:
		c.Operation = Added
	case b == nil:
		c.Operation = Removed
	}
	if len(c.Fields) > 0 {
		do(c)
	}
	names := slices.Concat(a.Names(), b.Names())
	slices.SortFunc(names, Natural)
	for _, name := range slices.Compact(names) {
		diffNodes(Join(path, name), a.Child(name), b.Child(name), do)
	}
}

// diffFields returns the fields that differ; a field that one side leaves out is nil there.
func diffFields(old, current []Field) []FieldChange {
	var changes []FieldChange
	for _, f := range old {
		other, ok := find(current, f.Name)
		if ok && reflect.DeepEqual(f.Value, other.Value) {
			continue
		}
		changes = append(changes, FieldChange{Name: f.Name, Old: f.Value, New: other.Value, Secret: f.Secret})
	}
	for _, f := range current {
		if _, ok := find(old, f.Name); !ok {
			changes = append(changes, FieldChange{Name: f.Name, New: f.Value, Secret: f.Secret})
		}
	}
	return changes
}

func find(fields []Field, name string) (Field, bool) {
	for _, f := range fields {
		if f.Name == name {
			return f, true
		}
	}
	return Field{}, false
}

// diffTopics compares topics by name. It looks at partitions as they are kept, so that large images are compared quickly.
func diffTopics(a, b *Image, do func(Change)) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a.Topics.byName)), maps.Keys(b.Topics.byName))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		ta, tb := a.Topics.ByName(name), b.Topics.ByName(name)
		path := "/topics/byName/" + name
		if ta == nil || tb == nil {
			diffNodes(path, ta.node(), tb.node(), do)
			continue
		}
		if ta.ID != tb.ID {
			do(Change{Path: path + "/id", Operation: Changed, Fields: []FieldChange{{Old: ta.ID.String(), New: tb.ID.String()}}})
		}
		ids := append(ta.IDs(), tb.IDs()...)
		slices.Sort(ids)
		for _, id := range slices.Compact(ids) {
			pa, inA := ta.Partition(id)
			if pb, inB := tb.Partition(id); inA != inB || !samePartition(&pa, &pb) {
				number := strconv.Itoa(int(id))
				diffNodes(path+"/"+number, ta.node().Child(number), tb.node().Child(number), do)
			}
		}
	}
}

func samePartition(a, b *Partition) bool {
	return a.Leader == b.Leader && a.LeaderEpoch == b.LeaderEpoch && a.Epoch == b.Epoch && a.Recovery == b.Recovery &&
		slices.Equal(a.Replicas, b.Replicas) && slices.Equal(a.ISR, b.ISR) &&
		slices.Equal(a.Removing, b.Removing) && slices.Equal(a.Adding, b.Adding) &&
		slices.Equal(a.ELR, b.ELR) && slices.Equal(a.LastKnownELR, b.LastKnownELR) && slices.Equal(a.Directories, b.Directories)
}

// Touches returns the paths that a record of metadata or a control record is about, as they are called in the image before it: one in most cases.
// Records of transactions and those that are no part of the state have none.
func (img *Image) Touches(rec any) []string {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return topicPaths(r.Name, r.TopicId, "")
	case *metadata.RemoveTopicRecord:
		if t := img.Topics.ByID(r.TopicId); t != nil { // it takes its configuration along
			return append(topicPaths(t.Name, t.ID, ""), "/configs/topic/"+t.Name)
		}
	case *metadata.PartitionRecord:
		return img.topicPaths(r.TopicId, "/"+strconv.Itoa(int(r.PartitionId)))
	case *metadata.PartitionChangeRecord:
		return img.topicPaths(r.TopicId, "/"+strconv.Itoa(int(r.PartitionId)))
	case *metadata.ClearElrRecord:
		if t := img.Topics.ByName(r.TopicName); t != nil {
			return topicPaths(t.Name, t.ID, "")
		}
		return []string{"/topics/byName", "/topics/byId"}
	case *metadata.RegisterBrokerRecord:
		return []string{brokerPath(r.BrokerId)}
	case *metadata.UnregisterBrokerRecord:
		return []string{brokerPath(r.BrokerId)}
	case *metadata.FenceBrokerRecord:
		return []string{brokerPath(r.Id)}
	case *metadata.UnfenceBrokerRecord:
		return []string{brokerPath(r.Id)}
	case *metadata.BrokerRegistrationChangeRecord:
		return []string{brokerPath(r.BrokerId)}
	case *metadata.RegisterControllerRecord:
		return []string{controllerPath(r.ControllerId)}
	case *metadata.UnregisterControllerRecord:
		return []string{controllerPath(r.ControllerId)}
	}
	return touchesRest(rec)
}

func touchesRest(rec any) []string {
	switch r := rec.(type) {
	case *metadata.ConfigRecord:
		return []string{"/configs/" + NameOr(ConfigTypes, r.ResourceType) + "/" + cmp.Or(r.ResourceName, defaultName) + "/" + r.Name}
	case *metadata.ClientQuotaRecord:
		return []string{"/quotas/" + QuotaOf(r) + "/" + r.Key}
	case *metadata.FeatureLevelRecord:
		return []string{"/features/" + r.Name}
	case *metadata.ProducerIdsRecord:
		return []string{"/producerIds"}
	case *metadata.AccessControlEntryRecord:
		return []string{"/acls/" + r.Id.String()}
	case *metadata.RemoveAccessControlEntryRecord:
		return []string{"/acls/" + r.Id.String()}
	case *metadata.UserScramCredentialRecord:
		return []string{"/users/" + r.Name + "/" + NameOr(Mechanisms, r.Mechanism)}
	case *metadata.RemoveUserScramCredentialRecord:
		return []string{"/users/" + r.Name + "/" + NameOr(Mechanisms, r.Mechanism)}
	case *metadata.DelegationTokenRecord:
		return []string{"/tokens/" + r.TokenId}
	case *metadata.RemoveDelegationTokenRecord:
		return []string{"/tokens/" + r.TokenId}
	case *metadata.ZkMigrationStateRecord:
		return []string{"/migration"}
	case *metadata.LeaderChangeMessage, *metadata.KRaftVersionRecord:
		return []string{"/quorum"}
	case *metadata.VotersRecord:
		return []string{"/voters"}
	}
	return nil
}

func (img *Image) topicPaths(id metadata.UUID, below string) []string {
	if t := img.Topics.ByID(id); t != nil {
		return topicPaths(t.Name, id, below)
	}
	return []string{"/topics/byId/" + id.String() + below}
}

func topicPaths(name string, id metadata.UUID, below string) []string {
	return []string{"/topics/byName/" + name + below, "/topics/byId/" + id.String() + below}
}
