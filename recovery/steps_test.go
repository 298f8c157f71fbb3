package recovery

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// commandLines returns the commands of all steps of a plan.
func commandLines(p *Plan) []string {
	return text.Strings(p.NextSteps.Commands())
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
	quorums := map[string][]*node{"static": staticQuorumOfThree(), "dynamic": dynamicQuorumOfThree()}
	for name, nodes := range quorums {
		t.Run(name, func(t *testing.T) {
			opts := Options{
				Dead:      []int32{2, 3},
				Node:      defaultSeedNode,
				Out:       "new",
				Arguments: []string{"node1", "--dead", "2,3"},
				Configs:   controllerConfigs(),
			}

			p := mustPlan(t, opts, nodes[0])
			checkHasCommands(t, p, "kraftctl recover apply node1 --dead 2,3 --out new --hash "+p.Hash)
		})
	}
}

// TestStepsOmitUnsafeHostNames checks that a host name with shell syntax never reaches a
// command.
func TestStepsOmitUnsafeHostNames(t *testing.T) {
	controller := metadata.NewRegisterControllerRecord()
	controller.ControllerId = 1
	controller.EndPoints = []metadata.ControllerEndpoint{{Name: "C", Host: "$(id)|e;#", Port: 1}}

	p := mustPlan(t, lostMajority(), staticQuorumOfThree()[0].addLatestVersion(1, controller))

	seeded := &Situation{Receipts: Receipts{Installed: []int32{2, 3}}}
	commands := p.NextSteps.Text + p.Rollout().Conclude(seeded, nil, Access{}).NextSteps.Text
	if strings.Contains(commands, "id)") {
		t.Errorf("the commands contain the unsafe host:\n%s", commands)
	}
}

func TestOutageIsConfirmedBeforeControllersAreKilled(t *testing.T) {
	log := RankedCopy{}
	log.Voter = true
	log.InUse = "by process 1"
	plan := &Plan{Quorum: Quorum{Voters: []int32{1}}, Nodes: []Node{{ID: 1, Running: true}}, Copies: []RankedCopy{log}}
	e := &evidence{logs: &copies.Assessment{}}
	if got := findObstacle(e, plan).lines()[0]; !strings.HasPrefix(got, "Confirm the outage") {
		t.Errorf("first step = %q, want a confirmation of the outage", got)
	}

	// The quorum of an abandoned recovery may well have a leader.
	plan.AbandonedEpochs = []int32{EpochStep}
	if got := findObstacle(e, plan).lines()[0]; !strings.HasPrefix(got, "Stop any service") {
		t.Errorf("first step with --abandon-epoch = %q, want the services to be stopped", got)
	}
}

func TestFormatReleaseMatchesMetadataVersion(t *testing.T) {
	const kafka40Level = 25 // 4.0-IV3
	version := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: kafka40Level}
	voter := dynamicQuorumOfThree()[0].add(1, version)
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, voter)
	if p.FormatRelease() != release.V4_0 {
		t.Errorf("FormatRelease() = %s for %s, want 4.0", p.FormatRelease(), p.Quorum.MetadataVersion)
	}
}

// TestConfigPathOfOtherNodes checks that the path of the only known configuration is
// reused for other controllers, unless it is specific to one node or belongs to a broker.
func TestConfigPathOfOtherNodes(t *testing.T) {
	controller := config.Roles{Controller: true}
	tests := []struct {
		name    string
		configs map[int32]config.Node
		want    string
	}{
		{name: "no configuration", want: "server.properties"},
		{
			name:    "general path",
			configs: map[int32]config.Node{1: {File: "/etc/kafka.properties", Roles: controller}},
			want:    "/etc/kafka.properties",
		},
		{
			name:    "path contains the node ID",
			configs: map[int32]config.Node{1: {File: "/etc/kafka1.properties", Roles: controller}},
			want:    "server.properties",
		},
		{
			name:    "path of a broker",
			configs: map[int32]config.Node{1: {File: "/etc/kafka.properties", Roles: config.Roles{Broker: true}}},
			want:    "server.properties",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := configFileOf(&Node{ID: 2, Roles: []string{RoleController}}, test.configs); got != test.want {
				t.Errorf("configFileOf(node 2) = %s, want %s", got, test.want)
			}
		})
	}
}

func TestEndpointStepsNameTheAddresses(t *testing.T) {
	opts := Options{
		Node:      defaultSeedNode,
		Endpoints: []Endpoint{newEndpoint(2, "CONTROLLER", "new", 1)},
		Configs:   controllerConfigs(),
	}
	p := mustPlan(t, opts, dynamicQuorumOfThree()...)
	if steps := p.NextSteps.Text; !strings.Contains(steps, "c1:9093,new:1,c3:9093") {
		t.Errorf("the plan lacks the new controller.quorum.bootstrap.servers:\n%s", steps)
	}
}

// TestUnfinishedRecovery uses nodes that an earlier recovery removed from the voter set,
// but that are still configured as controllers.
func TestUnfinishedRecovery(t *testing.T) {
	n := newNode(1).elect(1, 1, 1).addVoterSet(1, 1).add(1, &metadata.RegisterBrokerRecord{BrokerId: 1},
		&metadata.RegisterBrokerRecord{BrokerId: 3})
	opts := Options{
		Dead: []int32{1},
		Node: 1,
		Configs: map[int32]config.Node{
			3: {File: "c3", Roles: config.Roles{Broker: true, Controller: true}},
			4: {File: "c4", Roles: config.Roles{Controller: true}},
		},
	}

	p := mustPlan(t, opts, n)
	if got, want := p.Rollout().unseenNodes(&Situation{}), []int32{1, 3, 4}; !slices.Equal(got, want) {
		t.Errorf("unseenNodes() = %v, want %v", got, want)
	}
	if roles := p.Nodes[1].Roles; !slices.Equal(roles, []string{RoleBroker, RoleController}) {
		t.Errorf("roles of node 3 = %v, want broker and controller", roles)
	}
}

// TestRunningNodes checks that a running controller must be stopped first, and that a
// running broker needs no step.
func TestRunningNodes(t *testing.T) {
	registered := dynamicQuorumOfThree()[0].add(1, &metadata.RegisterBrokerRecord{BrokerId: 9})
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Arguments: []string{"node1"}}

	t.Run("broker", func(t *testing.T) {
		sources := copiesOf(t, registered, registered.clone(9))
		sources[1].InUse = "by process 7"
		withoutDisks := opts
		withoutDisks.Consent.UnseenBrokers = true
		p := mustPlanCopies(t, sources, withoutDisks)

		if got := p.ControllerLogsInUse(); len(got) > 0 {
			t.Errorf("ControllerLogsInUse() = %v, want none", got)
		}
		if commands := strings.Join(commandLines(p), "\n"); strings.Contains(commands, "node9") {
			t.Errorf("want no command for the running broker, got:\n%s", commands)
		}
	})

	t.Run("controller and broker", func(t *testing.T) {
		sources := copiesOf(t, registered, registered.clone(9))
		sources[0].InUse = "by process 8"
		sources[1].InUse = "by process 7"
		p := mustPlanCopies(t, sources, opts)

		if got := p.ControllerLogsInUse(); len(got) != 1 {
			t.Errorf("ControllerLogsInUse() = %v, want one log", got)
		}
		want := []string{"fuser -k -KILL node1/.lock", "kraftctl recover plan node1 --out seed"}
		if got := commandLines(p); !slices.Equal(got, want) {
			t.Errorf("commands = %q, want %q", got, want)
		}
	})
}

func TestKillCommandUsesDirectoryOnHost(t *testing.T) {
	log := &copies.Copy{Name: "ssh://four/etc/server.properties", NodeID: 4, InUse: "by a running node"}
	e := &evidence{
		logs: &copies.Assessment{Ranked: []*copies.Copy{log}},
		opts: Options{HostDirs: map[int32]string{4: "/data"}},
	}
	if got := logDirOnHost(e, 4); got != "/data" {
		t.Errorf("logDirOnHost() = %q for %s, want /data", got, log.Name)
	}
}
