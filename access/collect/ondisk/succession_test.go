package ondisk

import (
	"reflect"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestSuccession(t *testing.T) {
	// Each string is one registration of broker 2, and each of its letters is a disk.
	machineWith := func(disks string) facts.Machine {
		var machine facts.Machine
		for _, letter := range []byte(disks) {
			machine.Directories = append(machine.Directories, clusterid.ID{letter})
		}
		return machine
	}
	tests := []struct {
		before, after []string // the recovery
		want          facts.Succession
	}{
		{[]string{"x", "a"}, []string{"a"}, facts.Succession{Original: machineWith("a")}},
		{[]string{"a"}, []string{"ab", "b"}, facts.Succession{Original: machineWith("ab")}},
		{
			[]string{"a"},
			[]string{"b", "a", "b"},
			facts.Succession{Original: machineWith("a"), Successors: []facts.Machine{machineWith("b")}},
		},
		{nil, []string{"a", "b"}, facts.Succession{}},
	}
	for _, test := range tests {
		const recovered = recoveryepoch.Step + 1
		var segment metalog.BatchBuilder
		register := func(epoch int32, registrations []string) {
			const versionWithDisks = 3
			segment.Epoch = epoch
			for _, disks := range registrations {
				record := &metadata.RegisterBrokerRecord{BrokerId: 2, LogDirs: machineWith(disks).Directories}
				segment.Values(0, metadata.AppendFramed(nil, record, versionWithDisks))
			}
		}
		register(1, test.before)
		register(recovered, test.after)
		files := fstest.MapFS{metalog.PartitionDir + "/" + metalog.SegmentName(0): {Data: segment.Data}}
		disk, err := metalog.OpenLog(files, metalog.PartitionDir, metalog.PartitionDir)
		if err != nil {
			t.Fatal(err)
		}

		text := []byte("process.roles=broker\nnode.id=2")
		node := &facts.Node{Config: facts.Observe(facts.ParseConfig(text, config.Options{Release: release.Newest()}))}
		log := facts.MetadataLog{EndEpoch: recovered}
		if err := addSuccession(&log, disk, node); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(log.Succession, test.want) {
			t.Errorf("%q, then %q: got %v, want %v", test.before, test.after, log.Succession, test.want)
		}
	}
}
