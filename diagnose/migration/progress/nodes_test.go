package progress_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/metaprops"
)

// If a broker and a controller share an ID, each is checked against its own configuration.
func TestBrokerAndControllerWithSameID(t *testing.T) {
	l := atStage(t, zkmigration.DualWrite)

	t.Run("controller has the broker's ID", func(t *testing.T) {
		report := examineLog(t, l, configSpec{migratingController, "node.id=1"}, configSpec{migratingBroker})
		fix := requireFinding(t, report.Blockers(), "migration-broker-on-zookeeper").Fix.Text
		assertContains(t, fix, "(broker1.stage2-migrating.properties:1)")
	})

	t.Run("broker has the controller's ID", func(t *testing.T) {
		report := examineLog(t, l, configSpec{migratingBroker, "broker.id=3000"}, configSpec{plainController})
		blocker := requireFinding(t, report.Blockers(), "migration-inconsistent")
		assertEqual(t, "blocker.File", blocker.File, "controller3000.properties")
	})
}

func TestUnregisteredVotersAreReportedOnceInIDOrder(t *testing.T) {
	report := examineLog(t, newLog(t).metadataVersion(level39).state(statePreMigration),
		configSpec{migratingController, "controller.quorum.voters=3002@h:1,3001@h:1,3000@h:1"},
		configSpec{migratingController, "controller.quorum.voters=3001@h:1,3000@h:1,3002@h:1"})
	assertNodeIDs(t, report.Blockers(), 3000, 3001, 3002)
}

// The registration, configuration and directory of a node are merged into one entry.
func TestSourcesOfOneNodeAreMerged(t *testing.T) {
	report := examine(t, zkmigration.Input{
		Logs:        atStage(t, zkmigration.PreMigration).zkBroker(0).logs(),
		Configs:     readConfigs(t, migrationCorpus(t), configSpec{migratingBroker, "broker.id=0"}),
		Directories: []metaprops.Directory{zkDirectory(0, "")},
	})
	if len(report.Nodes) != 2 {
		t.Fatalf("nodes = %+v, want one broker and one controller", report.Nodes)
	}

	broker := report.Nodes[0]
	assertEqual(t, "broker.ID", broker.ID, 0)
	assertEqual(t, "broker.Runs", broker.Runs, zkmigration.ZooKeeperMigrating)
	assertEqual(t, "broker.Configured", broker.Configured, zkmigration.ZooKeeperMigrating)
	if broker.Registered == nil {
		t.Error("broker.Registered = nil, want the position of the registration")
	}
	if broker.MetaVersion == nil {
		t.Fatal("broker.MetaVersion = nil, want version 0")
	}
	assertEqual(t, "broker.MetaVersion", *broker.MetaVersion, 0)
}

func TestZeroIsAValidNodeID(t *testing.T) {
	t.Run("in a registration", func(t *testing.T) {
		report := examineLog(t, atStage(t, zkmigration.DualWrite).kraftBroker(1).zkBroker(0))
		assertNodeIDs(t, report.Blockers(), 0)
		assertEqual(t, "Nodes[0].ID", report.Nodes[0].ID, 0)
		assertContains(t, textOf(t, report), "\n  0     broker ", "restart broker 0 in KRaft mode")
	})

	t.Run("in a configuration", func(t *testing.T) {
		report := examineLog(t, atStage(t, zkmigration.PreMigration), configSpec{migratingBroker, "broker.id=0"})
		assertRules(t, report.Blockers(), "migration-broker-not-registered")
		assertNodeIDs(t, report.Blockers(), 0)
	})
}

// A problem that several files or directories show for one node is reported once.
func TestFindingsAreReportedOncePerNode(t *testing.T) {
	fsys := migrationCorpus(t)

	t.Run("unregistered brokers", func(t *testing.T) {
		broker5 := configSpec{migratingBroker, "broker.id=5"}
		report := examine(t, zkmigration.Input{
			Logs:        atStage(t, zkmigration.PreMigration).logs(),
			Configs:     readConfigs(t, fsys, broker5, broker5),
			Directories: []metaprops.Directory{zkDirectory(5, ""), zkDirectory(6, ""), zkDirectory(6, "")},
		})
		assertNodeIDs(t, report.Blockers(), 5, 6)
	})

	t.Run("conflicting node ID", func(t *testing.T) {
		report := examine(t, zkmigration.Input{
			Logs:        atStage(t, zkmigration.PreMigration).zkBroker(3000).logs(),
			Configs:     readConfigs(t, fsys, configSpec{migratingBroker, "broker.id=3000"}),
			Directories: []metaprops.Directory{zkDirectory(3000, "")},
		})
		conflicts := sliceutil.Filter(report.Blockers(), func(f finding.Finding) bool {
			return f.Rule == "duplicate-node-id"
		})
		assertEqual(t, "number of duplicate-node-id findings", len(conflicts), 1)
	})
}

func TestStepsListAllBrokersInIDOrder(t *testing.T) {
	// Broker 1 is already registered. The IDs would sort differently as text.
	l := atStage(t, zkmigration.DualWrite)
	for _, id := range []int32{10, 9, 2} {
		l.zkBroker(id).kraftBroker(id + 100)
	}

	report := examineLog(t, l)
	assertPrefix(t, report.Next.Steps[0], "restart brokers 1, 2, 9 and 10 (one at a time) in KRaft mode")
	assertPrefix(t, report.Back.Steps[0], "on brokers 102, 109 and 110: in the meta.properties")
	assertPrefix(t, report.Back.Steps[1], "on brokers 102, 109 and 110 (one at a time): ")
	assertSuffix(t, report.Back.Steps[1], "and restart")
}

// Each configuration without an ID is a separate node, listed before the nodes with IDs.
func TestNodesWithoutID(t *testing.T) {
	l := atStage(t, zkmigration.PreMigration).zkBroker(1)
	report := examineLog(t, l, configSpec{migratingBroker, "-broker.id"}, configSpec{zkBroker, "-broker.id"})

	var got []string
	for _, node := range report.Nodes {
		got = append(got, node.Config)
	}
	// The last two nodes, broker 1 and the controller, are known only from the log.
	want := []string{"broker1.stage2-migrating.properties", "broker1.stage1-zk.properties", "", ""}
	if !slices.Equal(got, want) {
		t.Fatalf("configurations of the nodes = %q, want %q", got, want)
	}

	assertEqual(t, "Nodes[0].ID", report.Nodes[0].ID, -1)
	assertEqual(t, "Nodes[2].ID", report.Nodes[2].ID, 1)
	assertEqual(t, "rows without an ID", strings.Count(textOf(t, report), "\n  ?     broker"), 2)
}
