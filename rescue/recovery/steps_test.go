package recovery

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// commands are all command lines of a plan.
func commands(p *Plan) []string {
	var out []string
	for _, s := range p.Steps {
		for _, c := range s.Commands {
			out = append(out, c.Line)
		}
	}
	return out
}

func has(t *testing.T, p *Plan, want ...string) {
	t.Helper()
	for _, w := range want {
		if !slices.Contains(commands(p), w) {
			t.Errorf("no step has %q:\n%s", w, strings.Join(commands(p), "\n"))
		}
	}
}

// configs are those of nodes 1 to 3, on one machine.
func configs() map[int32]config.Node {
	out := map[int32]config.Node{}
	for id := int32(1); id <= 3; id++ {
		out[id] = config.Node{File: fmt.Sprintf("/etc/kafka %d.properties", id), Roles: config.Roles{Controller: true}}
	}
	return out
}

func TestStepsNameThisCluster(t *testing.T) {
	for _, nodes := range [][]*node{quorumOfThree(), dynamicOfThree()} {
		opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: -1, Out: "new", Command: "kraftctl recover node1 --dead 2,3", Configs: configs()}
		p := planned(t, opts, nodes[0])
		has(t, p, "kraftctl recover node1 --dead 2,3 --out new --apply "+p.Hash, "kraftctl recover --continue new -c '/etc/kafka 1.properties'",
			"kraftctl recover --continue new.report.json -c '/etc/kafka 3.properties'")
		for _, s := range p.Steps {
			if s.Title == "" || s.Text == "" || s.Commands == nil {
				t.Errorf("step %+v", s)
			}
		}
	}
}

// TestHostileNames has addresses of the log that a shell would run.
func TestHostileNames(t *testing.T) {
	controller := metadata.NewRegisterControllerRecord()
	controller.ControllerId = 1
	controller.EndPoints = []metadata.ControllerEndpoint{{Name: "C", Host: "$(id)|e;#", Port: 1}}
	for _, cluster := range []string{"", "AAAAAAAAQACAAAAAAAAAAw"} {
		p := planned(t, Options{Dead: []int32{2, 3}, Node: -1, ClusterID: cluster}, quorumOfThree()[0].newest(1, controller))
		if all := strings.Join(commands(p), "\n"); strings.Contains(all, "id)") || strings.Contains(all, "=1@HOST:PORT") != (cluster != "") {
			t.Errorf("commands:\n%s", all)
		}
	}
}

func TestReleaseToFormatFor(t *testing.T) {
	a := dynamicOfThree()[0].add(1, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 25})
	if p := planned(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, a); p.FormatRelease() != release.V4_0 {
		t.Errorf("a node of the oldest release that knows %s would be formatted for %s", p.Quorum.MetadataVersion, p.FormatRelease())
	}
}

// TestPathsOfOtherNodes takes the only configuration for that of all.
func TestPathsOfOtherNodes(t *testing.T) {
	opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}
	const others = "kraftctl recover --continue seed.report.json -c "
	has(t, planned(t, opts, dynamicOfThree()[0]), others+"server.properties")
	opts.Configs = map[int32]config.Node{1: {File: "/etc/kafka.properties", Roles: config.Roles{Controller: true}}}
	has(t, planned(t, opts, dynamicOfThree()[0]), others+"/etc/kafka.properties")
	for _, c := range []config.Node{{File: "/etc/kafka1.properties", Roles: config.Roles{Controller: true}}, {File: "/etc/kafka.properties", Roles: config.Roles{Broker: true}}} {
		opts.Configs[1] = c
		has(t, planned(t, opts, dynamicOfThree()[0]), others+"server.properties")
	}
}

func TestEndpointStepsNameTheAddresses(t *testing.T) {
	p := planned(t, Options{Node: -1, Endpoints: []Endpoint{{2, "CONTROLLER", "new", 1}}, Configs: configs()}, dynamicOfThree()...)
	if text := Text(p); !strings.Contains(text, "controller.quorum.bootstrap.servers=c1:9093,new:1,c3:9093") {
		t.Error(text)
	}
}

// TestUnfinishedRecovery has a broker whose vote an earlier recovery took, and which its configuration still calls a controller.
func TestUnfinishedRecovery(t *testing.T) {
	n := newNode(1).elect(1, 1, 1).votes(1, 1).add(1, &metadata.RegisterBrokerRecord{BrokerId: 1}, &metadata.RegisterBrokerRecord{BrokerId: 3})
	opts := Options{Dead: []int32{1}, Standalone: true, Node: 1, Configs: map[int32]config.Node{3: {File: "c3", Roles: config.Roles{Broker: true, Controller: true}}, 4: {File: "c4", Roles: config.Roles{Controller: true}}}}
	p := planned(t, opts, n)
	has(t, p, "kraftctl recover --continue seed.report.json -c c3", "kraftctl recover --continue seed.report.json -c c4")
	if roles := p.Nodes[1].Roles; !slices.Equal(roles, []string{roleBroker, roleController}) {
		t.Errorf("roles of node 3: %v", roles)
	}
}

// TestRunningNodes has a controller that runs, which must stop first, and a broker that runs, which may go on.
func TestRunningNodes(t *testing.T) {
	registered := dynamicOfThree()[0].add(1, &metadata.RegisterBrokerRecord{BrokerId: 9})
	sources := copiesOf(t, registered, registered.clone(9))
	opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: -1, Command: "kraftctl recover node1"}
	plan := func() *Plan {
		p, err := NewPlan(sources, opts)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	sources[1].InUse = "by process 7"
	p := plan()
	if all := strings.Join(commands(p), "\n"); len(p.Running()) > 0 || strings.Contains(all, "node9") {
		t.Errorf("the running broker has something to do: %v\n%s", p.Running(), all)
	}
	sources[0].InUse = "by process 8"
	if got := commands(plan()); len(plan().Running()) != 1 || !slices.Equal(got, []string{"SIGNAL=KILL kafka-server-stop.sh", "kraftctl recover node1 --out seed"}) {
		t.Errorf("steps while a controller runs: %q", got)
	}
}

// TestWarningsAboutThisCluster looks for what makes it worse.
func TestWarningsAboutThisCluster(t *testing.T) {
	sources := copiesOf(t, dynamicOfThree()[0])
	p, err := NewPlan(sources, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1})
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Join(p.Warnings, "\n")
	if want := "If nodes 2 and 3 ever start with their old"; !strings.Contains(words, want) {
		t.Errorf("the warnings lack %q: %s", want, words)
	}
	sources[0].InUse = "by process 7"
	if again, err := NewPlan(sources, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}); err != nil || again.Hash != p.Hash {
		t.Errorf("whether a node runs changes the plan: %v", err)
	}
}

// TestSecondQuorumIsOfAllOldVoters has five voters of which two that live could join one of the dead.
func TestSecondQuorumIsOfAllOldVoters(t *testing.T) {
	nodes := wholeCopies(5, true)
	p := planned(t, Options{Dead: []int32{3, 4, 5}, Standalone: true, Node: -1}, nodes[0], nodes[1])
	if words := strings.Join(p.Warnings, "\n"); !strings.Contains(words, "If any 3 of nodes 2, 3, 4 and 5 ever start with their old metadata logs and cannot reach node 1") {
		t.Errorf("said is %s", words)
	}
	two := wholeCopies(2, true)
	p = planned(t, Options{Dead: []int32{2}, Standalone: true, Node: -1}, two[0])
	if words := strings.Join(p.Warnings, "\n"); strings.Contains(words, "ever start") {
		t.Errorf("voter 2 alone elects nobody, and said is %s", words)
	}
}

// TestNewDisk has a broker with two disks, of which one was replaced and formatted. It does not count as one that survives.
func TestNewDisk(t *testing.T) {
	broker := metadata.NewRegisterBrokerRecord()
	broker.BrokerId, broker.LogDirs = 9, []metadata.UUID{diskOf(9, 0), diskOf(9, 1)}
	fresh := newNode(9)
	opts := Options{Dead: []int32{2, 3}, Node: -1, Inventories: inventoriesOf(collected(t, "new", fresh.files))}
	_, err := NewPlan(copiesOf(t, quorumOfThree()[0].newest(1, broker)), opts)
	lost := diskOf(9, 0).String() + "," + diskOf(9, 1).String()
	if known, ok := errors.AsType[*fault.Error](err); !ok || !strings.Contains(known.Hint, "--dead 2,3,"+lost) {
		t.Errorf("%v", err)
	}
	opts.DeadDirectories = []clusterid.ID{diskOf(9, 0), diskOf(9, 1)}
	if _, err := NewPlan(copiesOf(t, quorumOfThree()[0].newest(1, broker)), opts); err != nil {
		t.Errorf("with both lost: %v", err)
	}
}

// TestBrokerAsController gives a broker's log to a node with the broker's ID, at a listener nobody has heard of.
func TestBrokerAsController(t *testing.T) {
	a := dynamicOfThree()[0].add(1, &metadata.RegisterBrokerRecord{BrokerId: 9})
	opts := Options{Dead: []int32{1, 2, 3}, Standalone: true, Node: 9, Endpoints: []Endpoint{{9, "C", "h", 1}}}
	if words := strings.Join(planned(t, opts, a.clone(9)).Warnings, "\n"); !strings.Contains(words, "a controller only in combined mode") {
		t.Errorf("said is %s", words)
	}
	opts = Options{Dead: []int32{2, 3}, Standalone: true, Node: -1, Endpoints: []Endpoint{{1, "SECRET", "h", 1}}}
	if words := strings.Join(planned(t, opts, a).Warnings, "\n"); !strings.Contains(words, "gives node 1 the new listener name SECRET (previous endpoint: CONTROLLER://c1:9093)") {
		t.Errorf("said is %s", words)
	}
}

// TestBackupsDoNotCountAsWhole has copies of all voters, of which two may be older than what the nodes had in the end.
func TestBackupsDoNotCountAsWhole(t *testing.T) {
	sources := copiesOf(t, quorumOfThree()...)
	opts := Options{Dead: []int32{2, 3}, Node: -1}
	if p, err := NewPlan(sources, opts); err != nil || !p.Loss.Safe {
		t.Errorf("whole copies of all: %v", err)
	}
	sources[1].Backup = true
	if p, err := NewPlan(sources, opts); err != nil || !p.Loss.Safe {
		t.Errorf("whole copies of two: %v", err)
	}
	sources[2].Backup = true
	if p, err := NewPlan(sources, opts); err != nil || p.Loss.Safe || p.Loss.From != p.Loss.CertainEnd {
		t.Errorf("a whole copy of one: %v", err)
	}
}

// TestManyNodes: many nodes in a row with the same fate take one line, a few have their own.
func TestManyNodes(t *testing.T) {
	var list []Node
	for id := range int32(14) {
		list = append(list, Node{ID: id, Roles: []string{"broker"}, Dead: id > 11, Task: "waits"})
	}
	var out strings.Builder
	w := &writer{tabwriter.NewWriter(&out, 0, 4, 2, ' ', 0)}
	w.nodes(list)
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	want := `
Nodes
  NODE  ROLES   STATE     ACTION
  0-11  broker  survives  waits
  12    broker  dead      waits
  13    broker  dead      waits
`
	if out.String() != want {
		t.Errorf("got %s", out.String())
	}
}
