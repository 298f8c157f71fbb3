package recovery

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

var updateTurns = flag.Bool("update-turns", false, "rewrite the expected results in testdata/turns")

// TestTurnScenarios runs the files in testdata/turns. The first section of a file is a plan as
// JSON. Each further section lists facts, then a line "----", and then the expected result:
//
//	plan JSON                             fields that replace those of the plan
//	node ID ROLES DISK running|stopped    the machine; must precede log and replica
//	log EPOCH END                         the end of its metadata log
//	replica PARTITION TOPIC EPOCH END     a replica on its disk; TOPIC numbers the topic ID
//	seed-is-running                       a controller has the seed's epoch, but none leads
//	leader ID VOTERS OBSERVERS            the quorum; must precede the facts below
//	just-elected                          the leader was elected a second ago
//	brokers IDS registered|old|fenced     "old" is unfenced since before the recovery
//	partition PARTITION TOPIC REPLICAS ISR   the first in-sync replica is the leader
//	offsets [PARTITION=END]...            what the partition leaders reported
//	starts [PARTITION=START]...           the start offsets that they reported; follows offsets
//	setting TOPIC KEY VALUE               a topic setting in the leader's metadata
//
// Lists of IDs are separated by commas, and "-" is the empty list.
func TestTurnScenarios(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "turns", "*.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatal("found no scenarios in testdata/turns")
	}

	for _, file := range files {
		archive, err := txtar.ParseFile(file)
		if err != nil {
			t.Fatal(err)
		}

		plan := archive.Files[0].Data
		for i := 1; i < len(archive.Files); i++ {
			section := &archive.Files[i]
			t.Run(filepath.Base(file)+"/"+section.Name, func(t *testing.T) {
				facts, want, _ := strings.Cut(string(section.Data), "----\n")
				got := parseTurnScenario(t, plan, facts).run()
				if *updateTurns {
					section.Data = []byte(facts + "----\n" + got + "\n")
				} else if strings.TrimSpace(got) != strings.TrimSpace(want) {
					t.Errorf("facts:\n%s\ngot:\n%s\nwant:\n%s", facts, got, want)
				}
			})
		}

		if *updateTurns {
			if err := os.WriteFile(file, txtar.Format(archive), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// turnScenario holds the arguments of Plan.Turn that a section of a scenario file describes.
type turnScenario struct {
	t             *testing.T
	plan          Plan
	machine       *Machine
	cluster       *Cluster
	seedIsRunning bool
	state         *image.Builder // builds cluster.State
}

// parseTurnScenario builds a scenario from a plan in JSON and from facts, one per line.
func parseTurnScenario(t *testing.T, plan []byte, facts string) *turnScenario {
	t.Helper()
	s := &turnScenario{t: t, state: image.NewBuilder(image.Options{})}
	s.decodePlan(string(plan))

	for line := range strings.Lines(facts) {
		keyword, arguments, _ := strings.Cut(strings.TrimSpace(line), " ")
		if keyword == "plan" {
			s.decodePlan(arguments)
		} else {
			s.addFact(keyword, strings.Fields(arguments))
		}
	}
	return s
}

// decodePlan overwrites the fields of the plan that occur in the JSON text.
func (s *turnScenario) decodePlan(text string) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&s.plan); err != nil {
		s.t.Fatalf("invalid plan %s: %v", text, err)
	}
}

// addFact applies one line of facts. See TestTurnScenarios for the syntax.
func (s *turnScenario) addFact(keyword string, args []string) {
	switch keyword {
	case "node":
		s.addNode(args)
	case "log":
		epoch := s.number(args[0])
		endOffset := int64(s.number(args[1]))
		s.machine.LogEnd = metalog.OffsetAndEpoch{Epoch: epoch, Offset: endOffset}
	case "replica":
		s.addReplica(args)
	case "seed-is-running":
		s.seedIsRunning = true
	case "leader":
		s.addLeader(args)
	case "just-elected":
		s.cluster.LeaderAge = time.Second
	case "brokers":
		s.addBrokers(args)
	case "partition":
		s.addPartition(args)
	case "offsets":
		s.addOffsets(args)
	case "starts":
		s.cluster.Offsets.Starts = s.offsetsByPartition(args)
	case "setting":
		setting := &metadata.ConfigRecord{
			ResourceType: image.TopicConfig,
			ResourceName: args[0],
			Name:         args[1],
			Value:        metadata.Str(args[2]),
		}
		s.state.Apply(&metalog.Record{Record: setting})
	default:
		s.t.Fatalf("unknown fact %q", keyword)
	}
}

// addNode applies "node ID ROLES DISK running|stopped".
func (s *turnScenario) addNode(args []string) {
	id := args[0]
	roles := args[1]
	disk := Disk(args[2])
	isRunning := args[3] == "running"

	s.machine = newTestMachine(s.t, id, roles, disk, isRunning)
	if s.machine.Node.IsBroker() {
		s.machine.LogDirs = []*collect.Directory{{
			Path:     "/data",
			Meta:     collect.Observe(collect.Meta{State: collect.Formatted, NodeID: &s.machine.Node.NodeID}),
			Contents: collect.Observe(&collect.Contents{}),
		}}
	}
}

// addBrokers applies "brokers IDS registered|old|fenced".
func (s *turnScenario) addBrokers(args []string) {
	state := args[1]
	for _, id := range s.ids(args[0]) {
		broker := &image.Broker{ID: id, Fenced: state == "fenced"}
		if state == "registered" {
			broker.Epoch = s.plan.Seed.EndOffset + 1
		}
		s.cluster.State.Brokers[id] = broker
	}
}

// addReplica applies "replica PARTITION TOPIC EPOCH END".
func (s *turnScenario) addReplica(args []string) {
	name := args[0]
	topicID := s.topicID(args[1])
	lastEpoch := s.number(args[2])
	endOffset := int64(s.number(args[3]))

	topic, partition, _ := strings.Cut(name, "-")
	contents := s.machine.LogDirs[0].Contents.Value
	replicas := append(slices.Collect(contents.Replicas.All()), collect.Replica{
		Name:           name,
		Topic:          topic,
		Partition:      s.number(partition),
		TopicID:        topicID,
		LastBatchEpoch: lastEpoch,
		EndOffset:      endOffset,
		HasRecords:     endOffset != 0,
	})
	contents.Replicas = collect.NewReplicaList(replicas...)
}

// addLeader applies "leader ID VOTERS OBSERVERS".
func (s *turnScenario) addLeader(args []string) {
	status := &quorum.Status{LeaderID: s.number(args[0]), LeaderEpoch: s.plan.Seed.Epoch + 1}
	for _, id := range s.ids(args[1]) {
		status.Voters = append(status.Voters, quorum.Replica{ID: id})
	}
	for _, id := range s.ids(args[2]) {
		status.Observers = append(status.Observers, quorum.Replica{ID: id})
	}

	s.cluster = &Cluster{Status: status, State: s.state.Image(), LeaderAge: time.Hour}
	s.cluster.State.Leader.Offset = s.plan.Seed.EndOffset
}

// addPartition applies "partition PARTITION TOPIC REPLICAS ISR".
func (s *turnScenario) addPartition(args []string) {
	topic, partition, _ := strings.Cut(args[0], "-")
	id := s.topicID(args[1])
	if s.cluster.State.Topics.ByID(id) == nil {
		s.state.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: topic, TopicId: id}})
	}

	record := &metadata.PartitionRecord{
		TopicId:     id,
		PartitionId: s.number(partition),
		Replicas:    s.ids(args[2]),
		Isr:         s.ids(args[3]),
		Leader:      image.NoLeader,
	}
	if len(record.Isr) > 0 {
		record.Leader = record.Isr[0]
	}
	s.state.Apply(&metalog.Record{Record: record})
}

// addOffsets applies "offsets [PARTITION=END]...". The queries of all other partitions fail.
func (s *turnScenario) addOffsets(args []string) {
	s.cluster.Offsets = &ReportedOffsets{Ends: s.offsetsByPartition(args), Failure: "connection refused"}
}

// offsetsByPartition parses arguments of the form PARTITION=OFFSET.
func (s *turnScenario) offsetsByPartition(args []string) map[string]int64 {
	offsets := map[string]int64{}
	for _, arg := range args {
		name, offset, _ := strings.Cut(arg, "=")
		offsets[name] = int64(s.number(offset))
	}
	return offsets
}

// number parses a decimal number.
func (s *turnScenario) number(text string) int32 {
	number, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		s.t.Fatal(err)
	}
	return int32(number)
}

// ids parses a comma-separated list of node IDs, or "-" for the empty list.
func (s *turnScenario) ids(list string) []int32 {
	var ids []int32
	for text := range strings.SplitSeq(list, ",") {
		if text != "-" {
			ids = append(ids, s.number(text))
		}
	}
	return ids
}

// topicID returns an ID that is recognizable in messages, such as topic1AAAAAAAAAAAAAAAA for
// the digit 1.
func (s *turnScenario) topicID(digit string) clusterid.ID {
	id, err := clusterid.Parse("topic" + digit + strings.Repeat("A", 16))
	if err != nil {
		s.t.Fatal(err)
	}
	return id
}

// run returns the task, the reason and the text that the operator would see.
func (s *turnScenario) run() string {
	step := newSituation(&s.plan, s.machine, s.cluster, s.seedIsRunning).decide()
	lines := []string{fmt.Sprintf("%s (%s)", step.task, step.reason)}

	turn, err := s.plan.Turn(s.machine, s.cluster, s.seedIsRunning)
	if err == nil {
		lines = append(lines, turn.Next...)
	} else {
		refusal := mustRefusal(s.t, err)
		lines = append(lines, refusal.Error())
		lines = append(lines, refusal.Details...)
		lines = append(lines, "hint: "+refusal.Hint)
	}
	return strings.Join(lines, "\n") + "\n"
}
