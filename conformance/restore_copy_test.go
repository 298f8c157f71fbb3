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

// A copy for staging starts beside the cluster it is a copy of, leads a quorum of its own and has the topics, while production notices
// nothing: not even where the configuration of the copy still names the controller of production.
func TestRestoreForStaging(t *testing.T) {
	for version, dynamic := range map[string]bool{"3.9.2": false, "4.3.1": true} {
		t.Run(version, func(t *testing.T) {
			begin(t)
			k := theKafka(t, version)
			production, staging := newNode(t, k, 1, "broker,controller"), newNode(t, k, 1, "broker,controller")
			quorum := staticQuorum
			if dynamic {
				quorum = dynamicQuorum
			}
			quorum(t, production)
			quorum(t, staging)
			if dynamic {
				production.format(t, "--standalone")
				staging.set("controller.quorum.bootstrap.servers", production.property("controller.quorum.bootstrap.servers")+","+staging.property("controller.quorum.bootstrap.servers"))
				staging.writeConf(t)
			} else {
				production.format(t)
			}
			startAll(t, production)
			takeRecord(t, production.address())
			before := registrations(t, production)

			restored(t, backUp(t, production), staging, "--cluster-id", "b3Nlcy1zdGFnaW5nLTAwMQ", "--set-endpoint", fmt.Sprintf("1=CONTROLLER://127.0.0.1:%d", staging.control))
			startAll(t, staging)
			mustHaveVoters(t, staging.address(), 1)
			createTopic(t, connect(t, staging.address()), "only-in-staging", 1)
			createTopic(t, connect(t, production.address()), "only-in-production", 1)
			for _, n := range []*node{production, staging} {
				topics := topicsOf(t, n)
				if !slices.Contains(topics, "greetings") || slices.Contains(topics, "only-in-staging") == slices.Contains(topics, "only-in-production") {
					t.Errorf("%s has the topics %v", n.dir, topics)
				}
			}
			if got := consume(t, production.address(), "greetings"); got != "hello" {
				t.Errorf("production reads %q", got)
			}
			if after := registrations(t, production); after != before {
				t.Errorf("production had %d registrations before, %d after the copy came", before, after)
			}
		})
	}
}

// registrations is how often brokers and controllers have registered, by the metadata log of a node.
func registrations(t *testing.T, n *node) int {
	t.Helper()
	r := runCommand(t, n.dir, kraftctl(t), "inspect", "dump", n.logDir, "--type", "RegisterBrokerRecord,RegisterControllerRecord", "--output", "jsonl").mustSucceed(t, "inspect dump")
	return strings.Count(r.stdout, "\n")
}

func topicsOf(t *testing.T, n *node) []string {
	t.Helper()
	topics, err := kadm.NewClient(connect(t, n.address())).ListTopics(limited(t))
	if err != nil {
		t.Fatal(err)
	}
	return topics.Names()
}

// All controllers are gone, and the backup is older than what the broker has. Restore writes nothing, and the command that it prints
// loses nothing.
func TestRestoreAsksTheBrokersFirst(t *testing.T) {
	begin(t)
	k := theKafka(t, "4.3.1")
	controller, broker := newNode(t, k, 1, "controller"), newNode(t, k, 2, "broker")
	dynamicQuorum(t, controller, broker)
	controller.format(t, "--standalone")
	broker.format(t)
	startAll(t, controller, broker)
	archive := backUp(t, controller)
	takeRecord(t, broker.address())
	crash(controller, broker)
	destroy(t, controller)

	said := runCommand(t, controller.dir, kraftctl(t), "restore", archive, controller.logDir, "--broker-dir", broker.logDir)
	found := regexp.MustCompile(`kraftctl (recover .* --dead .*)`).FindStringSubmatch(said.stderr)
	if said.code != 3 || !strings.Contains(said.stderr, "over existing broker data") || found == nil || exists(filepath.Join(controller.logDir, "meta.properties")) {
		t.Fatalf("exit %d: %s", said.code, said.stderr)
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
		t.Errorf("the record reads %q", got)
	}
}
