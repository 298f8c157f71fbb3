//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// TestRestore backs up a running node, deletes its directory and restores it. The node
// must have the same topics, topic IDs, configs, ACLs, quotas and users as before.
func TestRestore(t *testing.T) {
	isDynamicByVersion := map[string]bool{"3.9.2": false, "4.3.1": true}
	for version, dynamic := range isDynamicByVersion {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newRestorableNode(t, fetchKafka(t, version), dynamic)
			startAll(t, n)
			populateForBackup(t, n)
			mustLogInAsBob(t, n)
			before := describeCluster(t, n.address())
			archive := backUp(t, n)
			n.stop(t)
			deleteLogDirs(t, n)

			mustRestore(t, archive, n)
			startAll(t, n)
			mustRefuseRunningNode(t, archive, n)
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

// TestRestoreAsOtherStaticVoters destroys all controllers of a static quorum but one, and
// restores them under their own IDs from the survivor's backup. The quorum must then work
// without the survivor. Kafka 3.6 is tested because it refuses to start if the configured
// voters differ from those in quorum-state.
func TestRestoreAsOtherStaticVoters(t *testing.T) {
	for _, version := range sample(1, []string{"3.6.2", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			voters := newNodes(t, k, "controller", 1, 2, 3)
			survivor := voters[0]
			lost := voters[1:]
			broker := newNode(t, k, 4, "broker")
			nodes := slices.Concat(voters, []*node{broker})
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t)
			}
			startAll(t, nodes...)
			mustRoundTripRecord(t, broker.address())
			killNodes(nodes...)
			deleteLogDirs(t, lost...)

			archive := backUp(t, survivor)
			for _, n := range lost {
				mustRestore(t, archive, n, "--as-node", fmt.Sprint(n.id), "--kafka-version", version)
				mustHaveFreshQuorumState(t, n, len(voters))
			}
			startAll(t, nodes...)
			mustSurviveVoterLoss(t, broker, voters, survivor)
		})
	}
}

// TestRestoreWholeDynamicQuorum destroys all controllers of a dynamic quorum and restores
// them from one backup as the voters that they were. It then restores a new controller,
// which starts as an observer and is added as a voter.
func TestRestoreWholeDynamicQuorum(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	voters := newNodes(t, k, "controller", 1, 2, 3)
	broker := newNode(t, k, 4, "broker")
	joiner := newNode(t, k, 5, "controller")
	original := slices.Concat(voters, []*node{broker})
	dynamicQuorum(t, original...)
	joiner.set("controller.quorum.bootstrap.servers", broker.property("controller.quorum.bootstrap.servers"))
	joiner.writeConf(t)
	for _, n := range voters {
		n.format(t, "--initial-controllers", initialControllers(voters...))
	}
	broker.format(t)
	startAll(t, original...)
	mustRoundTripRecord(t, broker.address())

	archive := backUp(t, voters[0])
	directoryIDs := map[int]string{}
	for _, n := range voters {
		directoryIDs[n.id] = n.metaProperty(t, "directory.id")
	}
	killNodes(original...)
	deleteLogDirs(t, voters...)

	mustRestore(t, archive, voters[0])
	for _, n := range voters[1:] {
		mustRestore(t, archive, n, "--as-node", fmt.Sprint(n.id), "--directory-id", directoryIDs[n.id])
	}
	startAll(t, original...)
	mustSurviveVoterLoss(t, broker, voters, voters[0])

	mustRestore(t, archive, joiner, "--as-node", fmt.Sprint(joiner.id))
	if id := joiner.metaProperty(t, "directory.id"); id == directoryIDs[1] {
		t.Errorf("the joiner has the directory ID of node 1, %s", id)
	}
	startAll(t, joiner)
	addVoter(t, broker, joiner)
	mustHaveVoters(t, broker.address(), 1, 2, 3, 5)
}

// newRestorableNode returns a formatted combined node with an authorizer and the user
// alice. Its quorum is dynamic or static as requested.
func newRestorableNode(t *testing.T, k *kafkaRelease, dynamic bool) *node {
	t.Helper()
	n := newNode(t, k, 1, combinedRoles)
	n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	n.set("super.users", "User:ANONYMOUS")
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

// mustRestore restores an archive into the node's log directory.
func mustRestore(t *testing.T, archive string, n *node, args ...string) {
	t.Helper()
	got := runCommand(t, n.dir, kraftctl(t), append([]string{"restore", archive, n.logDir}, args...)...)
	got.mustSucceed(t, "restore")
	t.Log(got.stdout)
}

// mustRefuseRunningNode verifies that restore refuses to write to the directory of a
// running node.
func mustRefuseRunningNode(t *testing.T, archive string, n *node) {
	t.Helper()
	got := runCommand(t, n.dir, kraftctl(t), "restore", archive, n.logDir)
	want := fmt.Sprintf("%s is locked by a running Kafka node (process %d)", n.logDir, n.proc.cmd.Process.Pid)
	if got.code != exitRefused || !strings.Contains(got.stderr, want) {
		t.Errorf("restore into the directory of a running node: want exit code %d and %q, got %v",
			exitRefused, want, got)
	}
}

// deleteLogDirs deletes the log directory of each node.
func deleteLogDirs(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		mustRemoveAll(t, n.logDir)
	}
}

// quorumStateFile is the part of the quorum-state file that the tests read.
type quorumStateFile struct {
	LeaderID, LeaderEpoch, VotedID int32
	CurrentVoters                  []struct{ VoterID int32 }
}

// noNode is the ID that the quorum-state file has in place of a missing leader or vote.
const noNode = -1

// quorumState reads the node's quorum-state file.
func (n *node) quorumState(t *testing.T) quorumStateFile {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(n.logDir, "__cluster_metadata-0", "quorum-state"))
	if err != nil {
		t.Fatal(err)
	}
	var state quorumStateFile
	if err := json.Unmarshal(text, &state); err != nil {
		t.Fatalf("cannot parse quorum-state %q: %v", text, err)
	}
	return state
}

// mustHaveFreshQuorumState checks that the node's quorum-state file lists the expected number
// of voters, and neither a vote nor a leader.
func mustHaveFreshQuorumState(t *testing.T, n *node, wantVoters int) {
	t.Helper()
	state := n.quorumState(t)
	if state.VotedID != noNode || state.LeaderID != noNode {
		t.Errorf("quorum-state of node %d is %+v, want no vote and no leader", n.id, state)
	}
	if len(state.CurrentVoters) != wantVoters {
		t.Errorf("quorum-state of node %d is %+v, want %d voters", n.id, state, wantVoters)
	}
}

// mustSurviveVoterLoss verifies that the cluster has the given voters and the record of
// mustRoundTripRecord. It then kills victim and verifies that the quorum still accepts
// writes.
func mustSurviveVoterLoss(t *testing.T, broker *node, voters []*node, victim *node) {
	t.Helper()
	ids := []int32{}
	for _, n := range voters {
		ids = append(ids, int32(n.id))
	}
	mustHaveVoters(t, broker.address(), ids...)
	if got := consume(t, broker.address(), "greetings"); got != "hello" {
		t.Errorf("consumed %q, want hello", got)
	}
	createTopic(t, connect(t, broker.address()), "restored", 1)

	killNodes(victim)
	createTopic(t, connect(t, broker.address()), "without", 1)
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
			return c.changesOnly(electionFields)
		}
		return false
	})
}

// electionFields are the fields that change when the only broker of a partition restarts.
// A restored directory has no .kafka_cleanshutdown file. From Kafka 4.1 on (KIP-966), the
// controller therefore removes the broker from the ISR until it is elected again.
var electionFields = []string{"leader", "leaderEpoch", "partitionEpoch", "isr", "elr", "lastKnownElr", "recovery"}
