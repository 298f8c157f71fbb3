//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestExport verifies that the script written by export recreates the exported state when
// it is run on a new cluster with Kafka's own tools.
func TestExport(t *testing.T) {
	t.Parallel()
	versions := sample(1, []string{"4.3.1", "3.9.2"})

	// The variable lists other Kafka versions to test, separated by spaces.
	if only := os.Getenv("KRAFTCTL_CONFORMANCE_EXPORT"); only != "" {
		versions = strings.Fields(only)
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)

			exported := newExportCluster(t, k)
			startAll(t, exported...)
			client := connect(t, exported[0].address())
			populateForExport(t, k, client)
			waitForReplicas(t, client)
			client.Close()
			stopAll(t, exported)

			script := exportScript(t, k, exported[0])
			recreated := newExportCluster(t, k)
			startAll(t, recreated...)
			runScript(t, k, script, recreated[0].address())
			waitForReplicas(t, connect(t, recreated[0].address()))
			stopAll(t, recreated)

			mustHaveSameMetadata(t, exported[0], recreated[0])
		})
	}
}

// TestRecreateDeletedTopic follows the command that inspect prints for a topic that was deleted from
// a running cluster.
func TestRecreateDeletedTopic(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	n := newNode(t, k, 1, combinedRoles)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)

	const topic = "-orders" // a valid name that looks like a flag
	client := connect(t, n.address())
	admin := kadm.NewClient(client)
	createAssignedTopic(t, client, topic, map[string]string{"retention.ms": "86400000"}, []int32{1}, []int32{1})
	produce(t, client, topic, "lost")
	if _, err := admin.DeleteTopic(requestContext(t), topic); err != nil {
		t.Fatal(err)
	}

	lookup := []string{"inspect", "topics", "kafka://" + n.controllerAddress(), "--", topic}
	deleted := runCommand(t, n.dir, kraftctl(t), lookup...).stderr
	t.Log(deleted)
	lines := strings.Split(strings.TrimSpace(deleted), "\n")
	arguments, isCommand := strings.CutPrefix(strings.TrimSpace(lines[len(lines)-1]), "kraftctl ")
	if !isCommand {
		t.Fatalf("the report does not end with a command:\n%s", deleted)
	}
	script := runCommand(t, n.dir, "sh", "-c", `"$0" `+arguments, kraftctl(t))
	script.mustSucceed(t, arguments)
	runScript(t, k, script.stdout, n.address())

	configs := runCommand(t, n.dir, kraftctl(t), "inspect", "configs", n.logDir, "--topic", topic).stdout
	if !strings.Contains(configs, "86400000") {
		t.Errorf("the new topic lacks retention.ms=86400000:\n%s", configs)
	}
	eventually(t, "the new topic has 2 empty partitions", func() error {
		ends, err := admin.ListEndOffsets(requestContext(t), topic)
		if err := errors.Join(err, ends.Error()); err != nil {
			return err
		}
		if got := ends[topic]; len(got) != 2 || got[0].Offset != 0 || got[1].Offset != 0 {
			return fmt.Errorf("end offsets: %v", got)
		}
		return nil
	})
}

// newExportCluster returns two formatted nodes with an authorizer: a combined node and a
// broker.
func newExportCluster(t *testing.T, k *kafkaRelease) []*node {
	t.Helper()
	nodes := []*node{newNode(t, k, 1, combinedRoles), newNode(t, k, 2, "broker")}
	for _, n := range nodes {
		n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
		n.set("super.users", "User:ANONYMOUS")
	}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	return nodes
}

// awkwardSecret is a config value that is hard to quote for the shell and for
// kafka-configs.
const awkwardSecret = ` p=[w],"d" 'é\$HOME `

// populateForExport creates metadata of every kind. Most names and values need quoting.
func populateForExport(t *testing.T, k *kafkaRelease, client *kgo.Client) {
	t.Helper()
	createAssignedTopic(t, client, "orders", map[string]string{
		"cleanup.policy": "compact,delete", "retention.ms": "-1",
		"follower.replication.throttled.replicas": "0:1,1:2", "min.cleanable.dirty.ratio": "0.3",
	}, []int32{1, 2}, []int32{2, 1}, []int32{1, 2})
	createAssignedTopic(t, client, "-dash.topic_x",
		map[string]string{"leader.replication.throttled.replicas": "", "segment.bytes": "1048576"}, []int32{2})

	// Shrink partition 1 to broker 2, so that the partitions have different numbers of replicas.
	for _, name := range []string{"mixed", "mixed2"} {
		createAssignedTopic(t, client, name, nil, []int32{1, 2}, []int32{2, 1})
		reassignPartition(t, client, name, 1, 2)
	}

	setConfigs(t, client, kmsg.ConfigResourceTypeBroker, "",
		map[string]string{"log.cleaner.threads": "2", "message.max.bytes": "2000000"})
	setConfigs(t, client, kmsg.ConfigResourceTypeBroker, "2", map[string]string{
		"background.threads": "11", "listener.name.sasl_plaintext.ssl.keystore.password": awkwardSecret,
	})
	if k.atLeast("3.7") {
		setConfigs(t, client, kmsg.ConfigResourceTypeClientMetrics, "my sub", map[string]string{
			"metrics": "org.apache.kafka.producer.,org.apache.kafka.consumer.", "interval.ms": "5000",
			"match": "client_id=app-[0-9]+,client_source_port=9",
		})
	}
	if k.atLeast("4.0") {
		setConfigs(t, client, kmsg.ConfigResourceTypeGroupConfig, "gr,p=[é] $HOME",
			map[string]string{"consumer.session.timeout.ms": "50000"})
	}
	createQuotas(t, client)
	createACLs(t, k, client)
	_, err := kadm.NewClient(client).AlterUserSCRAMs(requestContext(t), nil, []kadm.UpsertSCRAM{
		{User: "alice", Mechanism: kadm.ScramSha512, Iterations: 8192, Password: "alice's"},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// createQuotas sets a quota for each kind of entity.
func createQuotas(t *testing.T, client *kgo.Client) {
	t.Helper()

	// A part without a name selects the default entity of its type.
	type entity = []kmsg.AlterClientQuotasRequestEntryEntity
	quotas := []struct {
		entity entity
		key    string
		value  float64
	}{
		{entity{{Type: "user", Name: new("zoë o'neil ")}}, "producer_byte_rate", 1.5e10},
		{entity{{Type: "user", Name: new("zoë o'neil ")}}, "request_percentage", 0.1},
		{entity{{Type: "user"}, {Type: "client-id", Name: new("-app=1,[2]")}}, "consumer_byte_rate", 1e6},
		{entity{{Type: "user", Name: new("CN=a,O=b")}, {Type: "client-id"}}, "controller_mutation_rate", 1000.5},
		{entity{{Type: "user", Name: new("CN=a,O=b")}, {Type: "client-id"}}, "request_percentage", 50},
		{entity{{Type: "ip"}}, "connection_creation_rate", 5},
		{entity{{Type: "ip", Name: new("10.0.0.2")}}, "connection_creation_rate", 7},
	}

	for _, quota := range quotas {
		entry := kmsg.NewAlterClientQuotasRequestEntry()
		entry.Entity = quota.entity
		entry.Ops = append(entry.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: quota.key, Value: quota.value})
		request := kmsg.NewPtrAlterClientQuotasRequest()
		request.Entries = append(request.Entries, entry)

		response, err := request.RequestWith(requestContext(t), client)
		if err == nil {
			err = responseError(response.Entries[0].ErrorCode, response.Entries[0].ErrorMessage)
		}
		if err != nil {
			t.Fatalf("cannot set the quota %s=%v: %v", quota.key, quota.value, err)
		}
	}
}

// createACLs creates ACLs for every resource type, pattern type and permission.
func createACLs(t *testing.T, k *kafkaRelease, client *kgo.Client) {
	t.Helper()
	request := kmsg.NewPtrCreateACLsRequest()
	add := func(kind kmsg.ACLResourceType, pattern kmsg.ACLResourcePatternType, name, principal, host string,
		permission kmsg.ACLPermissionType, operations ...kmsg.ACLOperation,
	) {
		for _, operation := range operations {
			request.Creations = append(request.Creations, kmsg.CreateACLsRequestCreation{
				ResourceType:        kind,
				ResourcePatternType: pattern,
				ResourceName:        name,
				Principal:           principal,
				Host:                host,
				PermissionType:      permission,
				Operation:           operation,
			})
		}
	}

	const (
		allow    = kmsg.ACLPermissionTypeAllow
		deny     = kmsg.ACLPermissionTypeDeny
		literal  = kmsg.ACLResourcePatternTypeLiteral
		prefixed = kmsg.ACLResourcePatternTypePrefixed
		read     = kmsg.ACLOperationRead
		write    = kmsg.ACLOperationWrite
		describe = kmsg.ACLOperationDescribe
	)

	awkwardPrincipal := `User:CN=O'Brien,OU="x y",C=é*`
	for _, topic := range []string{"orders", "*"} {
		add(kmsg.ACLResourceTypeTopic, literal, topic, awkwardPrincipal, "*", allow, read, write, describe)
		add(kmsg.ACLResourceTypeTopic, literal, topic, awkwardPrincipal, "10.0.0.1", allow, read, write, describe)
	}
	add(kmsg.ACLResourceTypeTopic, prefixed, "ord", "User:*", "*", deny, kmsg.ACLOperationDelete)
	add(kmsg.ACLResourceTypeGroup, prefixed, "g,$(x)", "User:b", "*", allow, kmsg.ACLOperationAll)
	add(kmsg.ACLResourceTypeCluster, literal, "kafka-cluster", "User:b", "*", allow, kmsg.ACLOperationClusterAction,
		kmsg.ACLOperationIdempotentWrite)
	add(kmsg.ACLResourceTypeTransactionalId, prefixed, "tx-", "User:b", "*", allow, write, describe)
	add(kmsg.ACLResourceTypeDelegationToken, literal, "token", "User:b", "*", allow, describe)
	add(kmsg.ACLResourceTypeUser, literal, "User:c", "User:b", "*", allow, kmsg.ACLOperationCreateTokens,
		kmsg.ACLOperationDescribeTokens)

	if k.atLeast("4.1") {
		const twoPhaseCommit = kmsg.ACLOperation(15)
		add(kmsg.ACLResourceTypeTransactionalId, prefixed, "tx-", "User:b", "*", allow, twoPhaseCommit)
	}

	response, err := request.RequestWith(requestContext(t), client)
	if err != nil {
		t.Fatal(err)
	}
	for i, result := range response.Results {
		if err := responseError(result.ErrorCode, result.ErrorMessage); err != nil {
			t.Fatalf("ACL %+v: %v", request.Creations[i], err)
		}
	}
}

// waitForReplicas waits until all replicas are in sync, and until the reassignments that
// populateForExport started, if any, are complete.
func waitForReplicas(t *testing.T, client *kgo.Client) {
	t.Helper()
	eventually(t, "every partition has its replicas in sync", func() error {
		topics, err := kadm.NewClient(client).ListTopics(requestContext(t))
		if err != nil {
			return err
		}
		for _, topic := range topics {
			for _, p := range topic.Partitions {
				// populateForExport shrinks partition 1 of the "mixed" topics to one replica.
				isReassigning := strings.HasPrefix(topic.Topic, "mixed") && p.Partition == 1 && len(p.Replicas) != 1
				if len(p.ISR) != len(p.Replicas) || isReassigning {
					return fmt.Errorf("%s-%d: replicas %v, in sync %v", topic.Topic, p.Partition, p.Replicas, p.ISR)
				}
			}
		}
		return nil
	})
}

// exportScript returns the script that export writes for a node's directory. It verifies
// that the only things the script cannot recreate are the SCRAM credential and topic IDs.
func exportScript(t *testing.T, k *kafkaRelease, n *node) string {
	t.Helper()
	r := runCommand(t, n.dir, kraftctl(t), "export", "all", n.logDir, "--output", "commands", "--show-secrets",
		"--kafka-version", k.version)
	r.mustSucceed(t, "export")

	notRecreated := []string{}
	for line := range strings.Lines(r.stderr) {
		if item, found := strings.CutPrefix(line, "kraftctl: note: the script cannot recreate "); found {
			item, _, _ = strings.Cut(item, ", because ")
			notRecreated = append(notRecreated, item)
		}
	}
	if want := []string{"1 SCRAM credential", "4 topic IDs"}; !slices.Equal(notRecreated, want) {
		t.Errorf("export reports that %q cannot be recreated, want %q", notRecreated, want)
	}
	return r.stdout
}

// A stateChange is an entry in the JSON output of "inspect diff".
type stateChange struct {
	Path      string
	Operation string `json:"change"`
	Fields    []struct {
		Name string
		Old  any `json:"before"`
		New  any `json:"after"`
	}
}

// diffState returns the changes that "inspect diff" reports between two sources.
func diffState(t *testing.T, workDir, from, to string) []stateChange {
	t.Helper()
	got := runCommand(t, workDir, kraftctl(t), "inspect", "diff", from, to, "--output", "json", "--show-secrets")
	got.mustSucceed(t, "inspect diff")

	var diff struct{ Changes []stateChange }
	if err := json.Unmarshal([]byte(got.stdout), &diff); err != nil {
		t.Fatal(err)
	}
	return diff.Changes
}

// section returns the first element of the change's path, for example "topics".
func (c stateChange) section() string {
	return textBetween(c.Path, "/", "/")
}

// changesOnly reports whether c modifies an existing object, and only in the given fields.
func (c stateChange) changesOnly(fields []string) bool {
	for _, field := range c.Fields {
		if !slices.Contains(fields, field.Name) {
			return false
		}
	}
	return c.Operation == "changed"
}

// volatileTopicFields are the fields that differ between any two clusters: IDs, epochs and
// current leadership.
var volatileTopicFields = []string{
	"id", "leaderEpoch", "partitionEpoch", "leader", "isr", "directories", "elr", "lastKnownElr",
}

// mustHaveSameMetadata checks that the metadata of the exported and the recreated cluster
// differs only in ways that no script can avoid.
func mustHaveSameMetadata(t *testing.T, exported, recreated *node) {
	t.Helper()
	var aclChanges []stateChange
	var topicChanges []stateChange
	aliceRemoved := false
	for _, c := range diffState(t, exported.dir, exported.logDir, recreated.logDir) {
		switch {
		case c.section() == "topics" || strings.HasPrefix(c.Path, "/configs/topic/"):
			topicChanges = append(topicChanges, c)
		case c.section() == "acls":
			aclChanges = append(aclChanges, c)
		case c.Operation == "removed" && strings.HasPrefix(c.Path, "/users/alice/"):
			// A SCRAM credential cannot be recreated without its password.
			aliceRemoved = true
		case !c.differsBetweenAnyClusters():
			t.Errorf("the new cluster differs: %s %s %v", c.Operation, c.Path, c.Fields)
		}
	}

	if !aliceRemoved {
		t.Error("inspect diff does not list the SCRAM credential of alice as removed")
	}
	mustRecreateTopics(t, topicChanges)
	mustRecreateACLs(t, aclChanges)
}

// differsBetweenAnyClusters reports whether c concerns only registrations, the quorum or
// generated IDs.
func (c stateChange) differsBetweenAnyClusters() bool {
	sections := []string{"brokers", "controllers", "voters", "quorum", "producerIds", "provenance"}
	return slices.Contains(sections, c.section())
}

// mustRecreateTopics checks that the changes of topics and their configurations cancel each other
// out. A recreated topic has a new ID, so each of its parts appears as one removal and one addition.
func mustRecreateTopics(t *testing.T, changes []stateChange) {
	t.Helper()
	balances := map[string]int{} // additions minus removals, by path and content
	for _, c := range changes {
		if c.section() == "topics" && strings.HasSuffix(c.Path, "/id") {
			continue
		}

		stable := stateChange{Operation: c.Operation}
		for _, field := range c.Fields {
			if !slices.Contains(volatileTopicFields, field.Name) {
				stable.Fields = append(stable.Fields, field)
			}
		}
		if key := c.Path + " " + stable.content(); c.Operation == "removed" {
			balances[key]--
		} else {
			balances[key]++
		}
	}

	if len(balances) == 0 {
		t.Error("inspect diff lists no topic, although every topic has a new ID")
	}
	for key, balance := range balances {
		if balance != 0 {
			t.Errorf("the new cluster differs: %s has a balance of %+d, want 0", key, balance)
		}
	}
}

// mustRecreateACLs checks that the ACL changes cancel each other out. A recreated ACL has a
// new ID, so it appears as one removal and one addition.
func mustRecreateACLs(t *testing.T, changes []stateChange) {
	t.Helper()
	balances := map[string]int{} // additions minus removals, by the content of the ACL
	for _, c := range changes {
		if c.Operation == "removed" {
			balances[c.content()]--
		} else {
			balances[c.content()]++
		}
	}

	const minACLs = 15 // guards against a comparison of two clusters without ACLs
	if len(balances) < minACLs {
		t.Errorf("inspect diff lists %d ACLs, want at least %d", len(balances), minACLs)
	}
	for acl, balance := range balances {
		if balance != 0 {
			t.Errorf("the number of ACLs changed by %+d, want 0: %s", balance, acl)
		}
	}
}

// content returns the fields of an added or removed object as "name=value" pairs.
func (c stateChange) content() string {
	var pairs []string
	for _, field := range c.Fields {
		value := field.New
		if c.Operation == "removed" {
			value = field.Old
		}
		pairs = append(pairs, fmt.Sprintf("%s=%v", field.Name, value))
	}
	return strings.Join(pairs, " ")
}
