package recovery

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// FuzzSeed plans recoveries from arbitrary segments, snapshots and quorum-state files.
// NewPlan must either fail or produce a seed (a recovered metadata log) that is readable
// from start to end.
func FuzzSeed(f *testing.F) {
	snapshotPath := metalog.PartitionDir + "/" + metalog.SnapshotName(4, 1)
	dynamic := dynamicQuorumOfThree()[0].addNoOps(1, 3).snapshot(4, 1)
	dynamicState := `{"leaderId":1,"leaderEpoch":1,"votedId":-1,"data_version":1}`
	f.Add(dynamic.log, dynamic.files[snapshotPath].Data, []byte(dynamicState))

	static := staticQuorumOfThree()[0]
	staticState := `{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1}],"data_version":0}`
	f.Add(static.log, []byte{}, []byte(staticState))

	// All three files are damaged. The segment ends within its last batch.
	tornLog := static.log[:len(static.log)-7]
	f.Add(tornLog, []byte("x"), []byte("{"))

	f.Fuzz(func(t *testing.T, log, snapshot, quorumState []byte) {
		n := newNode(1)
		n.log = log
		n.file(snapshotPath, snapshot).file(metalog.PartitionDir+"/quorum-state", quorumState)

		opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
		plan, err := NewPlan(copiesOf(t, n), opts)
		if err != nil {
			return
		}
		report := verify.Log(seedLog(t, plan))
		for _, file := range report.Files {
			for _, problem := range file.Problems {
				switch problem.Kind {
				case metalog.BadCRC, metalog.Gap, metalog.Truncated:
					t.Errorf("the seed file %s is corrupt: %s", file.Path, problem.Message)
				}
			}
		}
	})
}
