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

// commandLines returns the commands of all steps of a plan.
func commandLines(p *Plan) []string {
	var out []string
	for _, s := range p.Steps {
		for _, c := range s.Commands {
			out = append(out, c.Line)
		}
	}
	return out
}

// checkHasCommands checks that each of the wanted commands occurs in the steps of a plan.
func checkHasCommands(t *testing.T, p *Plan, want ...string) {
	t.Helper()
	for _, w := range want {
		if !slices.Contains(commandLines(p), w) {
			t.Errorf("no step has %q:\n%s", w, strings.Join(commandLines(p), "\n"))
		}
	}
}

// controllerConfigs returns the configurations of controllers 1 to 3, whose paths need
// shell quoting.
func controllerConfigs() map[int32]config.Node {
	out := map[int32]config.Node{}
	for id := int32(1); id <= 3; id++ {
		out[id] = config.Node{File: fmt.Sprintf("/etc/kafka %d.properties", id), Roles: config.Roles{Controller: true}}
	}
	return out
}

func TestStepsUseActualArguments(t *testing.T) {
	for _, nodes := range [][]*node{staticQuorumOfThree(), dynamicQuorumOfThree()} {
		opts := Options{
			Dead:       []int32{2, 3},
			Standalone: true,
			Node:       -1,
			Out:        "new",
			Command:    "kraftctl recover node1 --dead 2,3",
			Configs:    controllerConfigs(),
		}

		p := mustPlan(t, opts, nodes[0])
		checkHasCommands(t, p, "kraftctl recover node1 --dead 2,3 --out new --apply "+p.Hash,
			"kraftctl recover --continue new -c '/etc/kafka 1.properties'",
			"kraftctl recover --continue new.report.json -c '/etc/kafka 3.properties'")
		for _, s := range p.Steps {
			if s.Title == "" || s.Text == "" || s.Commands == nil {
				t.Errorf("step = %+v, want a title, a text and non-nil commands", s)
			}
		}
	}
}

// TestStepsOmitUnsafeHostNames checks that a host name with shell syntax never reaches a
// command.
func TestStepsOmitUnsafeHostNames(t *testing.T) {
	controller := metadata.NewRegisterControllerRecord()
	controller.ControllerId = 1
	controller.EndPoints = []metadata.ControllerEndpoint{{Name: "C", Host: "$(id)|e;#", Port: 1}}
	for _, cluster := range []string{"", "AAAAAAAAQACAAAAAAAAAAw"} {
		p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1, ClusterID: cluster},
			staticQuorumOfThree()[0].addLatestVersion(1, controller))
		all := strings.Join(commandLines(p), "\n")
		if strings.Contains(all, "id)") || strings.Contains(all, "=1@HOST:PORT") != (cluster != "") {
			t.Errorf("cluster ID %q: want no unsafe host, and HOST:PORT only for a clone; got:\n%s", cluster, all)
		}
	}
}

func TestReleaseToFormatFor(t *testing.T) {
	a := dynamicQuorumOfThree()[0].add(1, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 25})
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, a)
	if p.FormatRelease() != release.V4_0 {
		t.Errorf("FormatRelease() = %s for %s, want 4.0", p.FormatRelease(), p.Quorum.MetadataVersion)
	}
}

// TestConfigPathOfOtherNodes checks that the path of the only known configuration is
// reused for other controllers, unless it is specific to one node or belongs to a broker.
func TestConfigPathOfOtherNodes(t *testing.T) {
	opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}
	const others = "kraftctl recover --continue seed.report.json -c "
	checkHasCommands(t, mustPlan(t, opts, dynamicQuorumOfThree()[0]), others+"server.properties")
	opts.Configs = map[int32]config.Node{1: {File: "/etc/kafka.properties", Roles: config.Roles{Controller: true}}}
	checkHasCommands(t, mustPlan(t, opts, dynamicQuorumOfThree()[0]), others+"/etc/kafka.properties")
	for _, c := range []config.Node{
		{File: "/etc/kafka1.properties", Roles: config.Roles{Controller: true}},
		{File: "/etc/kafka.properties", Roles: config.Roles{Broker: true}},
	} {
		opts.Configs[1] = c
		checkHasCommands(t, mustPlan(t, opts, dynamicQuorumOfThree()[0]), others+"server.properties")
	}
}

func TestEndpointStepsNameTheAddresses(t *testing.T) {
	p := mustPlan(t,
		Options{Node: -1, Endpoints: []Endpoint{newEndpoint(2, "CONTROLLER", "new", 1)}, Configs: controllerConfigs()},
		dynamicQuorumOfThree()...)
	if text := Text(p); !strings.Contains(text, "controller.quorum.bootstrap.servers=c1:9093,new:1,c3:9093") {
		t.Errorf("the plan lacks the new controller.quorum.bootstrap.servers:\n%s", text)
	}
}

// TestUnfinishedRecovery uses nodes that an earlier recovery removed from the voter set,
// but that are still configured as controllers.
func TestUnfinishedRecovery(t *testing.T) {
	n := newNode(1).elect(1, 1, 1).addVoterSet(1, 1).add(1, &metadata.RegisterBrokerRecord{BrokerId: 1},
		&metadata.RegisterBrokerRecord{BrokerId: 3})
	opts := Options{
		Dead:       []int32{1},
		Standalone: true,
		Node:       1,
		Configs: map[int32]config.Node{
			3: {File: "c3", Roles: config.Roles{Broker: true, Controller: true}},
			4: {File: "c4", Roles: config.Roles{Controller: true}},
		},
	}

	p := mustPlan(t, opts, n)
	checkHasCommands(t, p, "kraftctl recover --continue seed.report.json -c c3",
		"kraftctl recover --continue seed.report.json -c c4")
	if roles := p.Nodes[1].Roles; !slices.Equal(roles, []string{roleBroker, roleController}) {
		t.Errorf("roles of node 3 = %v, want broker and controller", roles)
	}
}

// TestRunningNodes checks that a running controller must be stopped first, and that a
// running broker needs no step.
func TestRunningNodes(t *testing.T) {
	registered := dynamicQuorumOfThree()[0].add(1, &metadata.RegisterBrokerRecord{BrokerId: 9})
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
	if all := strings.Join(commandLines(p), "\n"); len(p.Running()) > 0 || strings.Contains(all, "node9") {
		t.Errorf("running = %v, want none and no command for the broker:\n%s", p.Running(), all)
	}

	sources[0].InUse = "by process 8"
	got := commandLines(plan())
	if len(plan().Running()) != 1 ||
		!slices.Equal(got, []string{"SIGNAL=KILL kafka-server-stop.sh", "kraftctl recover node1 --out seed"}) {
		t.Errorf("commands = %q, want only to stop the controller and plan again", got)
	}
}

// TestWarnsOfSecondQuorum also checks that the hash does not depend on whether a node is
// running.
func TestWarnsOfSecondQuorum(t *testing.T) {
	sources := copiesOf(t, dynamicQuorumOfThree()[0])
	p, err := NewPlan(sources, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1})
	if err != nil {
		t.Fatal(err)
	}

	message := strings.Join(p.Warnings, "\n")
	if want := "If nodes 2 and 3 ever start with their old"; !strings.Contains(message, want) {
		t.Errorf("the warnings lack %q: %s", want, message)
	}
	sources[0].InUse = "by process 7"
	again, err := NewPlan(sources, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1})
	if err != nil || again.Hash != p.Hash {
		t.Errorf("planning with a running node failed or changed the hash (error %v)", err)
	}
}

// TestSecondQuorumIncludesSurvivors checks that the warning counts surviving voters as
// well as dead ones, and is omitted if they cannot form a majority.
func TestSecondQuorumIncludesSurvivors(t *testing.T) {
	nodes := identicalVoters(5, true)
	p := mustPlan(t, Options{Dead: []int32{3, 4, 5}, Standalone: true, Node: -1}, nodes[0], nodes[1])
	if message := strings.Join(p.Warnings, "\n"); !strings.Contains(message,
		"If any 3 of nodes 2, 3, 4 and 5 ever start with their old metadata logs and cannot reach node 1") {
		t.Errorf("want a warning about any 3 of nodes 2 to 5, got:\n%s", message)
	}

	two := identicalVoters(2, true)
	p = mustPlan(t, Options{Dead: []int32{2}, Standalone: true, Node: -1}, two[0])
	if message := strings.Join(p.Warnings, "\n"); strings.Contains(message, "ever start") {
		t.Errorf("want no warning about a second quorum for one other voter, got:\n%s", message)
	}
}

// TestReplacedBrokerDiskDoesNotSurvive checks that a newly formatted disk does not count
// as one of the broker's registered directories.
func TestReplacedBrokerDiskDoesNotSurvive(t *testing.T) {
	broker := metadata.NewRegisterBrokerRecord()
	broker.BrokerId = 9
	broker.LogDirs = []metadata.UUID{diskOf(9, 0), diskOf(9, 1)}
	fresh := newNode(9)
	opts := Options{Dead: []int32{2, 3}, Node: -1, Inventories: inventoriesOf(collectDirectory(t, "new", fresh.files))}
	_, err := NewPlan(copiesOf(t, staticQuorumOfThree()[0].addLatestVersion(1, broker)), opts)
	lost := diskOf(9, 0).String() + "," + diskOf(9, 1).String()
	if known, ok := errors.AsType[*fault.Error](err); !ok || !strings.Contains(known.Hint, "--dead 2,3,"+lost) {
		t.Errorf("NewPlan error = %v, want a hint to pass --dead 2,3,%s", err, lost)
	}

	opts.DeadDirectories = []clusterid.ID{diskOf(9, 0), diskOf(9, 1)}
	if _, err := NewPlan(copiesOf(t, staticQuorumOfThree()[0].addLatestVersion(1, broker)), opts); err != nil {
		t.Errorf("NewPlan with both directories dead failed: %v", err)
	}
}

// TestWarnsOfUnusualVoter checks the warnings for a voter that has a broker's ID or an
// unknown listener name.
func TestWarnsOfUnusualVoter(t *testing.T) {
	a := dynamicQuorumOfThree()[0].add(1, &metadata.RegisterBrokerRecord{BrokerId: 9})
	opts := Options{
		Dead:       []int32{1, 2, 3},
		Standalone: true,
		Node:       9,
		Endpoints:  []Endpoint{newEndpoint(9, "C", "h", 1)},
	}
	if message := strings.Join(mustPlan(t, opts, a.clone(9)).Warnings, "\n"); !strings.Contains(message,
		"a controller only in combined mode") {
		t.Errorf("want a warning about combined mode, got:\n%s", message)
	}

	opts = Options{
		Dead:       []int32{2, 3},
		Standalone: true,
		Node:       -1,
		Endpoints:  []Endpoint{newEndpoint(1, "SECRET", "h", 1)},
	}
	if message := strings.Join(mustPlan(t, opts, a).Warnings, "\n"); !strings.Contains(message,
		"gives node 1 the new listener name SECRET (previous endpoint: CONTROLLER://c1:9093)") {
		t.Errorf("want a warning about the new listener name, got:\n%s", message)
	}
}

// TestBackupsDoNotProveCompleteness checks that a backup does not count toward the
// majority, because the node may have had newer records.
func TestBackupsDoNotProveCompleteness(t *testing.T) {
	sources := copiesOf(t, staticQuorumOfThree()...)
	opts := Options{Dead: []int32{2, 3}, Node: -1}
	if p, err := NewPlan(sources, opts); err != nil || !p.Loss.Safe {
		t.Errorf("no backup: want a plan without loss (error %v)", err)
	}

	sources[1].Backup = true
	if p, err := NewPlan(sources, opts); err != nil || !p.Loss.Safe {
		t.Errorf("one backup: want a plan without loss (error %v)", err)
	}
	sources[2].Backup = true
	if p, err := NewPlan(sources, opts); err != nil || p.Loss.Safe || p.Loss.From != p.Loss.CertainEnd {
		t.Errorf("two backups: want a possible loss after the certain records (error %v)", err)
	}
}

// TestNodeTableCollapsesLongRuns checks that many consecutive nodes with identical
// columns share a row.
func TestNodeTableCollapsesLongRuns(t *testing.T) {
	var list []Node
	for id := range int32(14) {
		list = append(list, Node{ID: id, Roles: []string{"broker"}, Dead: id > 11, Task: "waits"})
	}

	var out strings.Builder
	w := &planWriter{tabwriter.NewWriter(&out, 0, 4, 2, ' ', 0)}
	w.writeNodes(list)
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
		t.Errorf("got:%s\nwant:%s", out.String(), want)
	}
}
