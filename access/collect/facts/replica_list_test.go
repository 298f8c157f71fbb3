package facts

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// exampleReplicas returns replicas of which the first has no zero fields.
func exampleReplicas() []Replica {
	return []Replica{
		{
			Name: "a-b-7", Topic: "a-b", Partition: 7, TopicID: clusterid.ID{0: 1, 15: 2},
			EndOffset: math.MaxInt64, FirstSegmentOffset: 40, LacksEpochFile: true, HasEmptyEpochFile: true,
			TrailingGap: 3, HasTornTail: true, HasRecords: true, HasNoSegment: true, HasNoIndex: true,
			LastBatchEpoch: -1, LatestEpoch: math.MaxInt32, UntrimmedSegment: "00000000000000000005",
			Bytes: 1 << 40, OldestTime: 1795000000000,
			Checkpoint: Checkpoint{RecoveryPoint: -5, HighWatermark: 2},
			Epochs:     []metalog.EpochStart{{Epoch: 1, Offset: 5}, {Epoch: 4, Offset: 9}},
		},
		{Name: "t-0", Topic: "t"},
		{Name: "t-1", Topic: "t", Partition: 1, HasNoIndex: true},
	}
}

// directoryWith returns a directory that has the given list.
func directoryWith(path string, list ReplicaList) *Directory {
	return &Directory{Path: path, Contents: Observe(&Contents{Replicas: list})}
}

// A field that is added later must be set in the example, so that the round trip covers it.
func TestExampleReplicaSetsEveryField(t *testing.T) {
	replica := exampleReplicas()[0]
	for _, example := range []any{replica, replica.Epochs[0], replica.Checkpoint} {
		for field, value := range reflect.ValueOf(example).Fields() {
			if value.IsZero() {
				t.Errorf("%T.%s is zero; set it in the example, and make appendReplica store it", example, field.Name)
			}
		}
	}
}

func TestReplicaListKeepsEveryField(t *testing.T) {
	want := exampleReplicas()
	list := NewReplicaList(want[2], want[0], want[1])
	if got := slices.Collect(list.All()); !reflect.DeepEqual(got, want) {
		t.Errorf("All() = %+v, want %+v", got, want)
	}
	if got := slices.Collect(list.TopicIDs()); !slices.Equal(got, []clusterid.ID{want[0].TopicID, {}, {}}) {
		t.Errorf("TopicIDs() = %v, want those of %+v", got, want)
	}
	for _, replica := range want {
		if got, exists := list.Find(replica.Name); !exists || !reflect.DeepEqual(got, replica) {
			t.Errorf("Find(%q) = %+v, %t, want %+v", replica.Name, got, exists, replica)
		}
	}
	if got, exists := list.Find("t-2"); exists {
		t.Errorf("Find(t-2) = %+v, want none", got)
	}

	contents := Contents{Replicas: list}
	wantSummary := ReplicaSummary{Count: 3, HasUntrimmedSegment: true, HasNoSegment: true, HasNoEpochs: true}
	if got := contents.Summary(); got != wantSummary {
		t.Errorf("Summary() = %+v, want %+v", got, wantSummary)
	}

	var decoded Contents
	data, _ := json.Marshal(contents)
	if err := json.Unmarshal(data, &decoded); err != nil || !reflect.DeepEqual(decoded, contents) {
		t.Errorf("Unmarshal(%s) = %+v, %v, want %+v", data, decoded, err, contents)
	}
}

// Backups store these bytes, so they must not change within a version.
func TestReplicasEntryIsStable(t *testing.T) {
	const want = "6b7261667463746c207265706c696361730a" + "0002" + // the magic and the version
		"032f64" + "78" + // the path, and the size of the list
		"0005612d622d37" + "01000000000000000000000000000002" + "3f" + // the name, the topic ID and the flags
		"0efeffffffffffffffff01f7ffffffffffffffff01faffffffffffffffff01" + // the numbers
		"500601feffffff0f80808080804080f8b2e5bd682804" +
		"3030303030303030303030303030303030303035" + // the untrimmed segment
		"02f4ffffffffffffffff01" + "08ecffffffffffffffff01" // the leader epochs
	got := EncodeReplicas([]*Directory{directoryWith("/d", NewReplicaList(exampleReplicas()[0]))})
	if hex.EncodeToString(got) != want {
		t.Errorf("encodeReplicas() = %x, want %s", got, want)
	}
}

func TestReplicaIndexFindsTheLastCopy(t *testing.T) {
	numbered := func(first, end int32, endOffset int64) ReplicaList {
		var replicas []Replica
		for i := first; i < end; i++ {
			replicas = append(replicas, Replica{Name: fmt.Sprintf("t-%d", i), Partition: i, EndOffset: endOffset})
		}
		return NewReplicaList(replicas...)
	}
	first := directoryWith("first", numbered(0, 600, 1))
	last := directoryWith("last", numbered(598, 1000, 2))
	index := NewReplicaIndex([]*Directory{first, {Path: "unknown"}, last})

	for i := range int32(1000) {
		wantDir, wantEnd := first, int64(1)
		if i >= 598 {
			wantDir, wantEnd = last, 2
		}
		var got Replica
		name := fmt.Sprintf("t-%d", i)
		if dir := index.Find(name, &got); dir != wantDir || got.Partition != i || got.EndOffset != wantEnd {
			t.Fatalf("Find(%q) = %+v in %v, want the replica in %s", name, got, dir, wantDir.Path)
		}
	}
	if index.Contains("t-1000") || NewReplicaIndex(nil).Contains("t-0") {
		t.Error("Contains() = true for a replica that does not exist")
	}

	want := []string{"t-598", "t-599"}
	if got := index.Duplicates(); !slices.Equal(got, want) {
		t.Errorf("Duplicates() = %q, want %q", got, want)
	}
}

// readReplicasEntry decodes the entry of a node that has the log directories /d and /e.
func readReplicasEntry(entry []byte) (*Node, error) {
	node := &Node{Directories: []*Directory{directoryWith("/d", ReplicaList{}), directoryWith("/e", ReplicaList{})}}
	return node, AddReplicas(node, fstest.MapFS{ReplicasName: {Data: entry}})
}

// newReplicasEntry returns the entry for [readReplicasEntry] in which /d has the given replicas.
// They are not sorted or checked.
func newReplicasEntry(replicas ...Replica) []byte {
	var packed []byte
	for i := range replicas {
		packed = appendReplica(packed, &replicas[i])
	}
	return entryOfPacked(packed, nil)
}

func entryOfPacked(d, e []byte) []byte {
	return EncodeReplicas([]*Directory{
		directoryWith("/d", ReplicaList{packed: d}), directoryWith("/e", ReplicaList{packed: e}),
	})
}

func TestHostileReplicasEntryIsRejected(t *testing.T) {
	valid := newReplicasEntry(exampleReplicas()...)
	if _, err := readReplicasEntry(valid); err != nil {
		t.Fatal(err)
	}
	for size := range len(valid) {
		if _, err := readReplicasEntry(valid[:size]); err == nil {
			t.Errorf("the first %d of %d bytes were accepted, want an error", size, len(valid))
		}
	}

	// The epoch count is the last byte of this replica, and its flags follow the topic ID.
	plain := appendReplica(nil, &Replica{Name: "t-0"})
	withEpochCount := func(count int64) []byte {
		return entryOfPacked(binary.AppendVarint(slices.Clone(plain[:len(plain)-1]), count), nil)
	}
	unknownFlag := slices.Clone(plain)
	unknownFlag[nameLengthSize+len("t-0")+len(clusterid.Zero)] = allReplicaFlags + 1
	laterVersion := slices.Clone(valid)
	laterVersion[len(replicasMagic)+1]++

	// The limits apply to the node, and each directory stays below them.
	manyEpochs := appendReplica(nil, &Replica{Name: "t-0", Epochs: make([]metalog.EpochStart, MaxListedEpochs/2+1)})
	var manyReplicas []byte
	for i := range MaxListedReplicas/2 + 1 {
		manyReplicas = appendReplica(manyReplicas, &Replica{Name: fmt.Sprintf("%06d-0", i)})
	}

	unorderedEpochs := []metalog.EpochStart{{Epoch: 2}, {Epoch: 1}}
	tests := map[string]struct {
		entry []byte
		want  string
	}{
		"JSON":              {[]byte(`{"version":2,"directories":[]}`), "not a list of replicas"},
		"later version":     {laterVersion, "has version 3"},
		"too large":         {make([]byte, maxFactsSize+1), "larger than 64 MiB"},
		"omitted directory": {EncodeReplicas([]*Directory{directoryWith("/e", ReplicaList{})}), `"/d" are missing`},
		"unknown directory": {append(slices.Clone(valid), 2, 'x', 1), "unknown log directory"},
		"truncated replica": {entryOfPacked(plain[:len(plain)-1], nil), "malformed"},
		"unknown flag":      {entryOfPacked(unknownFlag, nil), "malformed"},
		"negative count":    {withEpochCount(-1), "malformed"},
		"huge count":        {withEpochCount(1 << 40), "malformed"},
		"too many epochs":   {entryOfPacked(manyEpochs, manyEpochs), "has more than"},
		"too many replicas": {entryOfPacked(manyReplicas, manyReplicas), "has more than"},
		"unnamed":           {newReplicasEntry(Replica{}), "unnamed"},
		"duplicate":         {newReplicasEntry(Replica{Name: "t-0"}, Replica{Name: "t-0"}), "listed twice"},
		"unsorted":          {newReplicasEntry(Replica{Name: "u-0"}, Replica{Name: "t-0"}), "out of order"},
		"other partition":   {newReplicasEntry(Replica{Name: "t-0", Partition: -1}), "does not match"},
		"path as topic":     {newReplicasEntry(Replica{Name: "../a-0"}), "does not match"},
		"long name":         {newReplicasEntry(Replica{Name: strings.Repeat("t", maxNameLength) + "-0"}), "too long"},
		"unordered epochs":  {newReplicasEntry(Replica{Name: "t-0", Epochs: unorderedEpochs}), "leader epochs"},
	}
	for name, test := range tests {
		if _, err := readReplicasEntry(test.entry); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("entry with the defect %q: error = %v, want one that contains %q", name, err, test.want)
		}
	}
}

// FuzzReplicasEntry checks that every way to read an accepted list gives the same replicas.
func FuzzReplicasEntry(f *testing.F) {
	f.Add(NewReplicaList(exampleReplicas()...).packed)
	f.Fuzz(func(t *testing.T, packed []byte) {
		node, err := readReplicasEntry(entryOfPacked(packed, nil))
		if err != nil {
			return
		}

		list := node.Directories[0].Contents.Value.Replicas
		replicas := slices.Collect(list.All())
		if again := slices.Collect(NewReplicaList(replicas...).All()); !reflect.DeepEqual(again, replicas) {
			t.Errorf("packing %+v again gives %+v", replicas, again)
		}

		index := NewReplicaIndex(node.Directories)
		for i, id := range slices.Collect(list.TopicIDs()) {
			var indexed Replica
			index.Find(replicas[i].Name, &indexed)
			found, _ := list.Find(replicas[i].Name)
			if id != found.TopicID || !reflect.DeepEqual(found, replicas[i]) || !reflect.DeepEqual(indexed, found) {
				t.Errorf("replica %+v is also read as %+v, as %+v and with ID %s", replicas[i], found, indexed, id)
			}
		}
	})
}
