package recovery

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// stoppedPods are the pods of a Strimzi cluster that are ready for any plan.
type stoppedPods struct{}

func (stoppedPods) IsStrimzi() bool { return true }

func (stoppedPods) Prepare(*Plan, []int32) *Obstacle { return nil }

func (stoppedPods) StartSteps(*Plan) finding.Fix { return finding.Fix{} }

var (
	originalTopic = clusterid.ID{1}
	laterTopic    = clusterid.ID{2}
)

// resetQuorum returns node 1 with the original log. Voters 2 and 3 and broker 4 have the log of a
// later cluster, which has a higher epoch and its own topic of the same name.
func resetQuorum() []*node {
	original := newNode(1).elect(1, 1, 1, 2, 3).registerBrokers(brokersUnfenced, 2, 4).
		add(1, &metadata.TopicRecord{Name: "t", TopicId: originalTopic})
	later := newNode(2).elect(3, 2, 1, 2, 3).
		add(3, &metadata.TopicRecord{Name: "t", TopicId: laterTopic}).addNoOps(3, 5)
	return []*node{original, later, later.clone(3), later.clone(4)}
}

// directoryWithTopics returns a broker's log directory with one replica of each topic.
func directoryWithTopics(brokerID int32, path string, topics ...clusterid.ID) *facts.Directory {
	var replicas []facts.Replica
	for _, id := range topics {
		replicas = append(replicas, facts.Replica{Name: "t-0", Topic: "t", TopicID: id})
	}
	contents := &facts.Contents{Replicas: facts.NewReplicaList(replicas...)}
	dir := &facts.Directory{Path: path, Contents: facts.Observe(contents)}
	dir.Meta.Value.NodeID = &brokerID
	return dir
}

func TestLaterClusterIsMovedAside(t *testing.T) {
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Pods: stoppedPods{}}
	opts.Inventories = inventoriesOf(directoryWithTopics(2, "/data/kafka-log2", laterTopic))
	plan := mustPlan(t, opts, resetQuorum()...)

	want := []Reset{{NodeID: 2, Directories: []string{"/data/kafka-log2"}}, {NodeID: 3}, {NodeID: 4}}
	if !reflect.DeepEqual(plan.Resets, want) {
		t.Errorf("Resets = %+v, want %+v", plan.Resets, want)
	}
	if len(plan.Copies) != 1 || plan.TopicData.TopicIDs["t"] == laterTopic.String() || !plan.findNode(2).Dead {
		t.Errorf("the plan uses data of the later cluster:\n%s", VerbosePlanText(plan, 0))
	}

	// A repeated run must not move the directory that has taken the place of the old one.
	volume := t.TempDir()
	mounts := fsx.Mounted{Mounts: []fsx.Mount{{Path: "/data", Actual: volume}}}
	for run := range 2 {
		err := errors.Join(os.Mkdir(filepath.Join(volume, "kafka-log2"), 0o700), plan.MoveResetAside(2, mounts))
		if found, _ := filepath.Glob(filepath.Join(volume, "*")); err != nil || len(found) != run+1 {
			t.Errorf("run %d of MoveResetAside() = %v and left %q, want %d directories", run, err, found, run+1)
		}
	}
}

func TestLaterClusterIsNotGivenUpByMistake(t *testing.T) {
	tests := map[string]struct {
		dead []int32
		dir  *facts.Directory
		want string
	}{
		"the survivor is listed as dead": {dead: []int32{1, 2}, want: "new cluster on node 3,"},
		"a broker with a new volume is not listed": {
			dead: []int32{2, 3},
			dir:  directoryWithTopics(4, "/data", laterTopic),
			want: "new cluster on node 4,",
		},
		"a directory has replicas of both clusters": {
			dead: []int32{2, 3},
			dir:  directoryWithTopics(4, "/data", originalTopic, laterTopic),
			want: "has replicas that the original cluster does not have",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			opts := Options{Dead: test.dead, Node: defaultSeedNode, Pods: stoppedPods{}}
			if test.dir != nil {
				opts.Inventories = inventoriesOf(test.dir)
			}
			_, err := NewPlan(copiesOf(t, resetQuorum()...), opts)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("NewPlan(--dead %v) returned the error %v, want %q", test.dead, err, test.want)
			}
		})
	}
}

func TestLaggingLogIsNoOtherCluster(t *testing.T) {
	lagging := resetQuorum()[0]
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Pods: stoppedPods{}}
	if plan := mustPlan(t, opts, lagging, lagging.clone(2).addNoOps(1, 3)); len(plan.Resets) > 0 {
		t.Errorf("Resets = %+v, want none", plan.Resets)
	}
}
