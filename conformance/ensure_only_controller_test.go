//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestOnlyControllerLosesItsLog creates a cluster with the printed commands, deletes the metadata log
// of its only controller, and follows the printed recovery.
func TestOnlyControllerLosesItsLog(t *testing.T) {
	t.Parallel()
	const (
		hasCopy   = "has a copy"
		hasBackup = "you have a backup"
		noCopy    = "no copy survives"
		isLost    = "permanently lost"
	)
	tests := []struct {
		name      string
		quorum    func(*testing.T, ...*node)
		roles     string
		command   string
		condition string // selects the option of the fix
		restarts  bool   // Kafka is running without its log when the command runs
		isSaved   bool   // the command gets a backup from after the loss, instead of the configuration
	}{
		{"dynamic combined from a backup", dynamicQuorum, combinedRoles, "doctor", hasBackup, false, false},
		{"dynamic combined after a restart", dynamicQuorum, combinedRoles, "doctor", noCopy, true, false},
		{"dynamic combined from an archive", dynamicQuorum, combinedRoles, "preflight", noCopy, false, true},
		{"dynamic dedicated from the broker", dynamicQuorum, "controller", "preflight", isLost, false, false},
		{"static combined without a copy", staticQuorum, combinedRoles, "preflight", noCopy, false, false},
		{"static dedicated from the broker", staticQuorum, "controller", "ensure", hasCopy, false, false},
		{"static dedicated without a copy", staticQuorum, "controller", "ensure", noCopy, false, false},
	}
	for i, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if i > 0 {
				requireFullSuite(t)
			}
			beginParallel(t)
			k := fetchKafka(t, "4.3.1")
			controller := newNode(t, k, 1, test.roles)
			nodes := []*node{controller}
			if !controller.isBroker() {
				nodes = append(nodes, newNode(t, k, 11, "broker"))
			}
			broker := nodes[len(nodes)-1]
			test.quorum(t, nodes...)
			allowAging(nodes...)
			for _, n := range nodes {
				n.writeConf(t)
				formatAsPrinted(t, n, "has never run")
			}

			h := newHost(t, k)
			h.start(t, nodes...)
			waitForBroker(t, broker)
			writeOrders(t, broker, int32(broker.id))
			ageCluster(t, nodes...)
			for _, n := range slices.Backward(nodes) {
				h.send(t, fmt.Sprintf("stop %d", n.id))
			}

			sources := broker.logDir
			if test.condition == noCopy {
				mustRemoveAll(t, filepath.Join(broker.logDir, metalog.PartitionDir))
			} else if broker == controller {
				sources = filepath.Join(t.TempDir(), "backup.tar.zst")
				runCommand(t, "", kraftctl(t), "backup", broker.conf, "--stopped", "--out", sources).
					mustSucceed(t, "backup")
			}
			mustRemoveAll(t, filepath.Join(controller.logDir, metalog.PartitionDir))

			args := []string{test.command, "-c", controller.conf}
			if test.command == "ensure" {
				args = append(args, "-t", clusterID, "--first-deployment-until", "past")
			} else if broker != controller {
				args = append(args, "-c", broker.conf)
			}
			if test.isSaved {
				// The exit code of backup reports the missing log, but the archive is written.
				archive := filepath.Join(t.TempDir(), "lost.tar.zst")
				t.Log(runCommand(t, "", kraftctl(t), "backup", controller.conf, "--stopped", "--out", archive))
				args = []string{test.command, archive}
			}
			if test.restarts {
				controller.start(t)
				eventually(t, "node 1 listens", func() error { return checkListening(controller.controllerAddress()) })
			}
			fixes := printedFixes(t, k, args...)
			t.Logf("fixes: %q", fixes)
			if test.restarts {
				controller.proc.stop(0)
			}

			steps := operator{cases: []string{test.condition}}.selectSteps(t, fixes[0].Options)
			command := steps[len(steps)-1].Command
			if test.condition == hasBackup {
				// The fix refers to this command in 'kraftctl help lost-metadata-log'.
				command = finding.NewCommand("kraftctl", "recover", "plan", controller.conf).
					With("--dead", "1", "--as-node", "1", "SOURCES")
			}
			command = command.MapArguments(strings.NewReplacer("SOURCES", sources).Replace)
			requestPlanIn(t, controller.dir, command.Args[3:]).apply(t, nodes...)

			controller.ensure(t).mustSucceed(t, "ensure")
			h.start(t, nodes...)
			waitForBroker(t, broker)
			checkOrders(t, broker)
			mustHaveRecentRecords(t, broker)
		})
	}
}

// TestSingleNodeLosesSmallFiles deletes files of a cluster's only node, follows the fix that preflight
// prints, and counts the topic records. TestSingleNodeHasAWayOut covers all subsets without Kafka.
func TestSingleNodeLosesSmallFiles(t *testing.T) {
	t.Parallel()
	const (
		identity = "meta.properties"
		segments = metalog.PartitionDir + "/*.log"
		topicIDs = "[a-z]*/partition.metadata"
	)
	noCopy := []string{"no copy survives"}
	tests := []struct {
		name    string
		version string
		quorum  func(*testing.T, ...*node)
		deleted []string // patterns in the log directory
		cases   []string // selects the option of the fix
	}{
		{"identity and log", newestVersion, dynamicQuorum, []string{identity, metalog.PartitionDir}, noCopy},
		{"identity and log", "3.9.2", staticQuorum, []string{identity, metalog.PartitionDir}, noCopy},
		{"identity and segments", newestVersion, staticQuorum, []string{identity, segments}, nil},
		{"identity and segments", "3.9.2", dynamicQuorum, []string{identity, segments}, nil},
		{"topic IDs and log", newestVersion, staticQuorum, []string{topicIDs, metalog.PartitionDir}, noCopy},
		{"topic IDs and log", "3.9.2", dynamicQuorum, []string{topicIDs, metalog.PartitionDir}, noCopy},
	}
	for i, test := range tests {
		t.Run(test.name+" on "+test.version, func(t *testing.T) {
			if i > 0 {
				requireFullSuite(t)
			}
			beginParallel(t)
			k := fetchKafka(t, test.version)
			n := newNode(t, k, 1, combinedRoles)
			test.quorum(t, n)
			allowAging(n)
			n.writeConf(t)
			formatAsPrinted(t, n, "has never run")

			h := newHost(t, k)
			h.start(t, n)
			waitForBroker(t, n)
			writeOrders(t, n, 1)
			ageCluster(t, n)
			h.send(t, "stop 1")

			for _, pattern := range test.deleted {
				paths, err := filepath.Glob(filepath.Join(n.logDir, pattern))
				if err != nil || len(paths) == 0 {
					t.Fatalf("no file matches %s (%v)", pattern, err)
				}
				for _, path := range paths {
					mustRemoveAll(t, path)
				}
			}

			fixes := printedFixes(t, k, "preflight", n.conf)
			if len(fixes) != 1 {
				t.Fatalf("preflight prints %d findings, want 1: %q", len(fixes), fixes)
			}
			admin := operator{kafka: k, cases: test.cases}
			commands := commandsOf(finding.Option{Steps: admin.selectSteps(t, fixes[0].Options)})
			for _, command := range commands[:len(commands)-1] {
				admin.run(t, command)
			}
			plan := commands[len(commands)-1].MapArguments(strings.NewReplacer("CLUSTER_ID", clusterID).Replace)
			requestPlanIn(t, n.dir, plan.Args[3:]).apply(t, n)

			n.ensure(t).mustSucceed(t, "ensure")
			h.start(t, n)
			waitForBroker(t, n)
			checkOrders(t, n)
			mustHaveRecentRecords(t, n)
		})
	}
}

// TestNewQuorumAsPrinted formats several controllers with the commands that doctor prints on each host.
func TestNewQuorumAsPrinted(t *testing.T) {
	requireFullSuite(t)
	tests := []struct {
		name       string
		quorum     func(*testing.T, ...*node)
		conditions []string // selects the option of the fix for each node
	}{
		{"static", staticQuorum, []string{"has never run", "has never run"}},
		{"dynamic", dynamicQuorum, []string{"the first controller", "another controller"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, "4.3.1")
			nodes := newNodes(t, k, combinedRoles, 1, 2)
			test.quorum(t, nodes...)
			for i, n := range nodes {
				formatAsPrinted(t, n, test.conditions[i])
			}

			newHost(t, k).start(t, nodes...)
			for _, n := range nodes {
				waitForBroker(t, n)
			}
			writeOrders(t, nodes[0], 1, 2)
			checkOrders(t, nodes[1])
		})
	}
}

// formatAsPrinted follows the option of doctor's fix for an empty disk whose condition has a phrase.
func formatAsPrinted(t *testing.T, n *node, phrase string) {
	t.Helper()
	follows(t, risky.FormatNewDisk)
	fix := waitForProcedure(t, n.kafka, risky.FormatNewDisk, "doctor", n.conf)
	placeholders := map[string]string{"CLUSTER_ID": clusterID}
	operator{kafka: n.kafka, cases: []string{phrase}, placeholders: placeholders}.follow(t, fix.Options)
}
