//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// TestRestoreForStaging restores a copy of a running cluster under a new cluster ID. The
// copy must lead its own quorum and have the topics. Production must be unaffected, even
// if the copy's configuration still lists the production controller.
func TestRestoreForStaging(t *testing.T) {
	for version, dynamic := range map[string]bool{"3.9.2": false, "4.3.1": true} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			production := newNode(t, k, 1, combinedRoles)
			staging := newNode(t, k, 1, combinedRoles)
			setQuorum := staticQuorum
			if dynamic {
				setQuorum = dynamicQuorum
			}
			setQuorum(t, production)
			setQuorum(t, staging)
			if dynamic {
				production.format(t, "--standalone")
				staging.set("controller.quorum.bootstrap.servers",
					production.property("controller.quorum.bootstrap.servers")+","+
						staging.property("controller.quorum.bootstrap.servers"))
				staging.writeConf(t)
			} else {
				production.format(t)
			}

			startAll(t, production)
			mustRoundTripRecord(t, production.address())
			before := countRegistrations(t, production)

			mustRestore(t, backUp(t, production), staging, "--cluster-id", "b3Nlcy1zdGFnaW5nLTAwMQ",
				"--set-endpoint", fmt.Sprintf("1=CONTROLLER://127.0.0.1:%d", staging.controllerPort))

			startAll(t, staging)
			mustHaveVoters(t, staging.address(), 1)
			createTopic(t, connect(t, staging.address()), "only-in-staging", 1)
			createTopic(t, connect(t, production.address()), "only-in-production", 1)

			for _, n := range []*node{production, staging} {
				topics := listTopicNames(t, n)
				if !slices.Contains(topics, "greetings") ||
					slices.Contains(topics, "only-in-staging") == slices.Contains(topics, "only-in-production") {
					t.Errorf("%s has the topics %v", n.dir, topics)
				}
			}
			if got := consume(t, production.address(), "greetings"); got != "hello" {
				t.Errorf("production reads %q", got)
			}
			if after := countRegistrations(t, production); after != before {
				t.Errorf("production had %d registrations before, %d after the copy came", before, after)
			}
		})
	}
}

// countRegistrations returns the number of broker and controller registrations in a node's
// metadata log.
func countRegistrations(t *testing.T, n *node) int {
	t.Helper()
	r := runCommand(t, n.dir, kraftctl(t), "inspect", "dump", n.logDir,
		"--type", "RegisterBrokerRecord,RegisterControllerRecord", "--output", "jsonl")
	r.mustSucceed(t, "inspect dump")
	return strings.Count(r.stdout, "\n")
}

// listTopicNames returns the names of the topics that a broker lists.
func listTopicNames(t *testing.T, n *node) []string {
	t.Helper()
	topics, err := kadm.NewClient(connect(t, n.address())).ListTopics(requestContext(t))
	if err != nil {
		t.Fatal(err)
	}
	return topics.Names()
}

// TestRestoreAsksTheBrokersFirst restores a backup that is older than a broker's copy of
// the metadata. restore must write nothing, and the recover command that it prints must
// lose no records.
func TestRestoreAsksTheBrokersFirst(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 2, "broker")
	dynamicQuorum(t, controller, broker)
	controller.format(t, "--standalone")
	broker.format(t)

	startAll(t, controller, broker)
	archive := backUp(t, controller)
	mustRoundTripRecord(t, broker.address())
	killNodes(controller, broker)
	deleteLogDirs(t, controller)

	got := runCommand(t, controller.dir, kraftctl(t), "restore", archive, controller.logDir,
		"--broker-dir", broker.logDir)
	found := regexp.MustCompile(`kraftctl (recover .* --dead .*)`).FindStringSubmatch(got.stderr)
	if got.code != 3 || !strings.Contains(got.stderr, "over existing broker data") || found == nil ||
		exists(filepath.Join(controller.logDir, "meta.properties")) {
		t.Fatalf("exit %d: %s", got.code, got.stderr)
	}

	args := append(strings.Fields(found[1]), "--out", controller.logDir)
	plan := runCommand(t, controller.dir, kraftctl(t), args...)
	hash := regexp.MustCompile(`--apply ([0-9a-f]{64})`).FindStringSubmatch(plan.stdout)
	if hash == nil {
		t.Fatalf("exit %d: %s%s", plan.code, plan.stdout, plan.stderr)
	}
	runCommand(t, controller.dir, kraftctl(t), append(args, "--apply", hash[1])...).mustSucceed(t, "recover")

	startAll(t, controller, broker)
	if got := consume(t, broker.address(), "greetings"); got != "hello" {
		t.Errorf("consumed %q, want hello", got)
	}
}
