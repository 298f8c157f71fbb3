//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestOnlyControllerLosesItsLog creates a cluster with the printed commands, deletes the metadata log
// of its only controller, and follows the printed recovery.
func TestOnlyControllerLosesItsLog(t *testing.T) {
	t.Parallel()
	const (
		hasCopy = "has a copy"
		noCopy  = "no copy survives"
		isLost  = "permanently lost"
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
		{"dynamic combined from a backup", dynamicQuorum, combinedRoles, "doctor", hasCopy, false, false},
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
				formatAsPrinted(t, n, "cluster is new")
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
			command := steps[len(steps)-1].Command.MapArguments(strings.NewReplacer("SOURCES", sources).Replace)
			requestPlanIn(t, controller.dir, command.Args[3:]).apply(t, nodes...)

			controller.ensure(t).mustSucceed(t, "ensure")
			h.start(t, nodes...)
			waitForBroker(t, broker)
			checkOrders(t, broker)
			mustHaveRecentRecords(t, broker)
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
		{"static", staticQuorum, []string{"cluster is new", "cluster is new"}},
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
