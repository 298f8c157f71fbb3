//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// TestRestore backs up a running node, deletes its directory and restores it. The node
// must have the same topics, topic IDs, configs, ACLs, quotas and users as before.
func TestRestore(t *testing.T) {
	t.Parallel()
	isDynamicByVersion := map[string]bool{"3.9.2": false, "4.3.1": true}
	for version, dynamic := range isDynamicByVersion {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newRestorableNode(t, fetchKafka(t, version), dynamic)
			startAll(t, n)
			ageCluster(t, n)
			populateForBackup(t, n)
			mustLogInAsBob(t, n)
			before := describeCluster(t, n.address())
			archive := backUp(t, n)
			n.stop(t)
			deleteLogDirs(t, n)

			plan, applied := mustRestore(t, archive, n, "--dead", "1")
			startAll(t, n)
			plan.verify(t, applied)
			mustRefuseRunningQuorum(t, archive, n)
			if after := describeCluster(t, n.address()); !slices.Equal(before, after) {
				t.Errorf("the restored cluster differs\nbefore:\n%s\nafter:\n%s",
					strings.Join(before, "\n"), strings.Join(after, "\n"))
			}
			mustLogIn(t, n)
			mustLogInAsBob(t, n)

			mustRoundTripRecord(t, n.address())
			deleteTopic(t, n.address(), "greetings")
			n.stop(t)
			for _, c := range changedSince(t, archive, n) {
				t.Errorf("the restored node differs from the backup: %s %s %v", c.Operation, c.Path, c.Fields)
			}
		})
	}
}

// TestRestoreWithoutAnyDisk destroys every disk of a cluster with three controllers, and restores
// the backup of controller 1 on controller 2. Kafka 3.6 is tested because it refuses to start if the
// configured voters differ from those in quorum-state.
func TestRestoreWithoutAnyDisk(t *testing.T) {
	t.Parallel()
	for _, version := range sample(1, []string{"4.3.1", "3.9.2", "3.6.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			follows(t, procedures.RestoreBackup, procedures.AcceptPlannedLoss)
			const topic = "precious"
			disaster := &disasterCase{roles: dedicatedNodes, lost: []int{1, 2, 3, 4, 5, 6}}
			r := newRescue(t, fetchKafka(t, version), disaster)
			r.write(t, topic, 600)
			archive := backUp(t, r.nodes[1])
			r.inflict(t, disaster)
			for partition := range r.written[topic] {
				r.written[topic][partition] = nil
			}

			// The first attempt prints the value of --dead.
			refusal := runCommand(t, r.dir, kraftctl(t), "recover", "plan", archive)
			dead := textBetween(refusal.stderr, "If no disk survives, add --dead ", "\n")
			args := []string{archive, "--dead", dead, "--as-node", "2"}
			for _, n := range r.sortedNodes() {
				args = append(args, n.conf)
			}
			plan := r.requestPlan(t, args)
			mustRequireConsent(t, plan, acceptDataLoss)
			r.carryOut(t, plan)

			mustHaveVoters(t, r.nodes[4].address(), 1, 2, 3)
			r.mustBeInSync(t)
			r.writeWithNewProducers(t, topic, "after")

			// The quorum must work without the node that received the backup.
			r.hosts[2].send(t, "stop 2")
			createTopic(t, connect(t, "", r.seedBrokers()), "without", 1)
			r.mustHaveAllRecords(t)
		})
	}
}

// restoreNextToStoppedVoters tries to restore an old backup after a power failure in which only
// controller 1 has lost its disk. That would make the newer records stray and remove the newer
// ACLs. Every attempt must fail without writing anything, and replacing the disk must lose nothing.
func restoreNextToStoppedVoters(t *testing.T, c *disasterCluster) {
	archive := backUp(t, c.nodes[1])
	c.createTopic(t, lateTopic, 2)
	c.produce(t, lateTopic, 400)
	createUserWithACL(t, c)
	c.mustHaveFullISRs(t)
	c.cutPower()
	c.destroyFirstDisks(t, 1)

	lost := c.nodes[1]
	for _, flags := range []string{"", "--dead 1", "--dead 1 " + c.nodes[2].logDir + " " + c.nodes[3].logDir} {
		output, code := c.sh(t, nodeCommand{Node: 1, Line: "kraftctl recover plan " + archive + " " + flags})
		if code != exitRefused || !strings.Contains(string(output), "do not restore a backup") {
			t.Fatalf("recover plan with %q: exit %d, want a refusal that advises against the backup", flags, code)
		}
	}

	// An operator who declares the stopped voters dead gets a plan, which recover apply refuses.
	plan := c.plan(t, archive, "--dead", "1,2,3", "--out", lost.logDir)
	mustRefuseWithout(t, plan, allowUnseenBrokers)
	if exists(lost.logDir) {
		t.Fatalf("%s was created without an applied plan", lost.logDir)
	}

	c.rejoinWithNewDisk(t, lost)
	mustHaveUserWithACL(t, c)
}

// newRestorableNode returns a formatted combined node with an authorizer and the user
// alice. Its quorum is dynamic or static as requested.
func newRestorableNode(t *testing.T, k *kafkaRelease, dynamic bool) *node {
	t.Helper()
	n := newNode(t, k, 1, combinedRoles)
	n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	n.set("super.users", "User:ANONYMOUS")
	allowAging(n)
	if dynamic {
		dynamicQuorum(t, n)
		n.format(t, "--standalone", "--add-scram", alice)
	} else {
		staticQuorum(t, n)
		n.format(t, "--add-scram", alice)
	}
	return n
}

// populateForBackup creates metadata of every kind that a backup must preserve.
func populateForBackup(t *testing.T, n *node) {
	t.Helper()
	client := connect(t, n.address())
	createAssignedTopic(t, client, "orders", map[string]string{
		"cleanup.policy":            "compact",
		"min.cleanable.dirty.ratio": "0.3",
	}, []int32{1}, []int32{1}, []int32{1})

	// Recreate a topic, so that the log has two topic IDs for one name.
	createAssignedTopic(t, client, "payments", nil, []int32{1})
	deleteTopic(t, n.address(), "payments")
	createAssignedTopic(t, client, "payments", map[string]string{"retention.ms": "-1"}, []int32{1}, []int32{1})

	setConfigs(t, client, kmsg.ConfigResourceTypeTopic, "orders", map[string]string{"segment.bytes": "1048576"})
	setConfigs(t, client, kmsg.ConfigResourceTypeBroker, "",
		map[string]string{"log.cleaner.threads": "2", "message.max.bytes": "2000000"})
	setConfigs(t, client, kmsg.ConfigResourceTypeBroker, "1", map[string]string{"background.threads": "11"})
	createQuotas(t, client)
	createACLs(t, n.kafka, client)

	credentials := []kadm.UpsertSCRAM{
		{User: "bob", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "builder"},
		{User: "bob", Mechanism: kadm.ScramSha512, Iterations: 8192, Password: "can we fix it"},
	}
	for _, credential := range credentials {
		altered, err := kadm.NewClient(client).AlterUserSCRAMs(requestContext(t), nil, []kadm.UpsertSCRAM{credential})
		if err == nil {
			err = altered.Error()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func deleteTopic(t *testing.T, address, topic string) {
	t.Helper()
	if _, err := kadm.NewClient(connect(t, address)).DeleteTopic(requestContext(t), topic); err != nil {
		t.Fatalf("cannot delete topic %s: %v", topic, err)
	}
}

// dynamicConfigSources are the sources of the configs that are stored in the metadata log.
var dynamicConfigSources = []kmsg.ConfigSource{
	kmsg.ConfigSourceDynamicTopicConfig,
	kmsg.ConfigSourceDynamicBrokerConfig,
	kmsg.ConfigSourceDynamicDefaultBrokerConfig,
}

// describeCluster queries a broker for everything that a backup must preserve, and returns
// one line per object in sorted order.
func describeCluster(t *testing.T, address string) []string {
	t.Helper()
	client := connect(t, address)
	admin := kadm.NewClient(client)

	topics, err := admin.ListTopics(requestContext(t))
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, topic := range topics {
		lines = append(lines, fmt.Sprintf("topic %s %s %v", topic.Topic, topic.ID, topic.Partitions.Numbers()))
	}
	lines = append(lines, describeDynamicConfigs(t, client, topics.Names())...)
	lines = append(lines, describeACLs(t, client)...)
	lines = append(lines, describeQuotas(t, client)...)

	state := describeFeaturesAndUsers(t, address)
	for _, user := range state.Users {
		lines = append(lines, "user "+user)
	}
	lines = append(lines, fmt.Sprintf("features %v", state.Features))

	// Comparing two descriptions proves nothing about a kind of object that both lack.
	kinds := []string{
		"topic ", "config ", "ACL ", "quota ", "user alice ", "user bob SCRAM-SHA-256 ", "user bob SCRAM-SHA-512 ",
	}
	for _, kind := range kinds {
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, kind) }) {
			t.Errorf("the cluster has no %s:\n%s", kind, strings.Join(lines, "\n"))
		}
	}
	slices.Sort(lines)
	return lines
}

// describeDynamicConfigs returns one line for each dynamic config of the topics, the broker
// defaults and broker 1.
func describeDynamicConfigs(t *testing.T, client *kgo.Client, topics []string) []string {
	t.Helper()
	describe := func(resources ...kmsg.DescribeConfigsRequestResource) []kmsg.DescribeConfigsResponseResource {
		request := kmsg.NewPtrDescribeConfigsRequest()
		request.Resources = resources
		response, err := request.RequestWith(requestContext(t), client)
		if err != nil {
			t.Fatal(err)
		}
		return response.Resources
	}

	var clusterWide []kmsg.DescribeConfigsRequestResource
	for _, topic := range topics {
		clusterWide = append(clusterWide,
			kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic})
	}
	brokerDefaults := kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeBroker}
	clusterWide = append(clusterWide, brokerDefaults)
	broker := kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}
	resources := slices.Concat(describe(clusterWide...), describe(broker))

	var lines []string
	for _, resource := range resources {
		for _, config := range resource.Configs {
			if slices.Contains(dynamicConfigSources, config.Source) && config.Value != nil {
				lines = append(lines, fmt.Sprintf("config of %v %q: %s=%s (%v)",
					resource.ResourceType, resource.ResourceName, config.Name, *config.Value, config.Source))
			}
		}
	}
	return lines
}

// describeACLs returns one line for each ACL of the cluster.
func describeACLs(t *testing.T, client *kgo.Client) []string {
	t.Helper()
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType = kmsg.ACLResourceTypeAny
	request.ResourcePatternType = kmsg.ACLResourcePatternTypeAny
	request.Operation = kmsg.ACLOperationAny
	request.PermissionType = kmsg.ACLPermissionTypeAny
	response, err := request.RequestWith(requestContext(t), client)
	if err == nil {
		err = responseError(response.ErrorCode, response.ErrorMessage)
	}
	if err != nil {
		t.Fatal(err)
	}

	var lines []string
	for _, resource := range response.Resources {
		for _, acl := range resource.ACLs {
			lines = append(lines, fmt.Sprintf("ACL %v %v %q: %s %s %v %v",
				resource.ResourceType, resource.ResourcePatternType, resource.ResourceName,
				acl.Principal, acl.Host, acl.Operation, acl.PermissionType))
		}
	}
	return lines
}

// describeQuotas returns one line for each entity that has quotas.
func describeQuotas(t *testing.T, client *kgo.Client) []string {
	t.Helper()
	response, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(requestContext(t), client)
	if err != nil {
		t.Fatal(err)
	}

	var lines []string
	for _, entry := range response.Entries {
		slices.SortFunc(entry.Values, func(a, b kmsg.DescribeClientQuotasResponseEntryValue) int {
			return strings.Compare(a.Key, b.Key)
		})
		text, err := json.Marshal(entry)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, "quota "+string(text))
	}
	return lines
}

// mustLogInAsBob verifies both SCRAM credentials that populateForBackup creates for bob.
func mustLogInAsBob(t *testing.T, n *node) {
	t.Helper()
	logins := []kgo.Opt{
		scramLogin("bob", "builder"),
		kgo.SASL(scram.Auth{User: "bob", Pass: "can we fix it"}.AsSha512Mechanism()),
	}
	for _, login := range logins {
		client := connect(t, loopback(n.saslPort), login)
		eventually(t, "bob logs in", func() error { return client.Ping(requestContext(t)) })
	}
}

// backUp backs up the directory of a node, which may be running, and returns the path of
// the archive.
func backUp(t *testing.T, n *node) string {
	t.Helper()
	archive := filepath.Join(t.TempDir(), fmt.Sprintf("node%d.tar.zst", n.id))
	runCommand(t, n.dir, kraftctl(t), "backup", n.logDir, "--out", archive).mustSucceed(t, "backup")
	return archive
}

// mustRestore plans a recovery from an archive for a quorum of one node, and applies it so that the
// node can start.
func mustRestore(t *testing.T, archive string, n *node, args ...string) (plan recoveryPlan, applied recoverOutput) {
	t.Helper()
	plan = requestPlanIn(t, t.TempDir(), append(args, archive, "--config", n.conf))
	return plan, plan.apply(t, n)
}

// mustRefuseRunningQuorum verifies that a backup cannot be restored while its node leads the quorum.
func mustRefuseRunningQuorum(t *testing.T, archive string, n *node) {
	t.Helper()
	got := runCommand(t, n.dir, kraftctl(t), "recover", "plan", archive, "--dead", "1")
	const want = "cannot restore a backup while the quorum is running"
	if got.code != exitRefused || !strings.Contains(got.stderr, want) {
		t.Errorf("recover plan next to a running quorum: want exit code %d and %q, got %v", exitRefused, want, got)
	}
}

// deleteLogDirs deletes the log directory of each node.
func deleteLogDirs(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		mustRemoveAll(t, n.logDir)
	}
}

// changedSince returns the changes between a backup and the directory of a node that was
// restored from it and has run. It omits the registrations and elections of a new start.
func changedSince(t *testing.T, archive string, n *node) []stateChange {
	t.Helper()
	return slices.DeleteFunc(diffState(t, n.dir, archive, n.logDir), func(c stateChange) bool {
		switch c.section() {
		case "brokers", "controllers", "quorum", "producerIds", "provenance":
			return true
		case "topics":
			// In a static quorum, the replacement disk gets a new directory ID.
			return c.changesOnly(append([]string{"directories"}, electionFields...))
		}
		return false
	})
}

// electionFields are the fields that change when the only broker of a partition restarts.
// A restored directory has no .kafka_cleanshutdown file. From Kafka 4.1 on (KIP-966), the
// controller therefore removes the broker from the ISR until it is elected again.
var electionFields = []string{"leader", "leaderEpoch", "partitionEpoch", "isr", "elr", "lastKnownElr", "recovery"}

// TestRestoreAsksTheBrokersFirst restores a backup that is older than a broker's copy of
// the metadata. Nothing may be written without the broker's disk, and the plan with that disk
// must lose no records.
func TestRestoreAsksTheBrokersFirst(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 2, "broker")
	allowAging(controller, broker)
	dynamicQuorum(t, controller, broker)
	controller.format(t, "--standalone")
	broker.format(t)

	startAll(t, controller, broker)
	waitForBroker(t, broker)
	ageCluster(t, controller, broker)
	archive := backUp(t, controller)
	mustRoundTripRecord(t, broker.address())
	killNodes(controller, broker)
	deleteLogDirs(t, controller)

	plan := requestPlanIn(t, controller.dir, []string{archive, "--dead", "1"})
	mustRefuseWithout(t, plan, allowUnseenBrokers)
	mustRestore(t, archive, controller, broker.logDir, "--dead", "1")

	startAll(t, controller, broker)
	if got := consume(t, broker.address(), "greetings"); got != "hello" {
		t.Errorf("consumed %q, want hello", got)
	}
	mustHaveRecentRecords(t, broker)
}
