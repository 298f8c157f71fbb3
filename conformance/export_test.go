//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestExport verifies that the script written by export recreates the exported state when
// it is run on a new cluster with Kafka's own tools.
func TestExport(t *testing.T) {
	versions := sample(1, []string{"4.3.1", "3.9.2"})
	// Test other versions with this variable after changing the tables of Kafka's tools.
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
			for _, c := range unexpectedChanges(t, exported[0], recreated[0]) {
				t.Errorf("the new cluster differs: %s %s %v", c.Operation, c.Path, c.Fields)
			}
		})
	}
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

	// The partitions of these topics have different numbers of replicas.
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

// createAssignedTopic creates a topic with one partition for each list of replicas.
func createAssignedTopic(t *testing.T, client *kgo.Client, name string, configs map[string]string,
	replicas ...[]int32,
) {
	t.Helper()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic = name
	// Both counts must be -1 when the assignment is explicit.
	topic.NumPartitions = -1
	topic.ReplicationFactor = -1
	for i, list := range replicas {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: list})
	}
	for key, value := range configs {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}

	eventually(t, "topic "+name+" is created", func() error {
		request := kmsg.NewPtrCreateTopicsRequest()
		request.Topics = append(request.Topics, topic)

		response, err := request.RequestWith(requestContext(t), client)
		if err != nil {
			return err
		}
		return responseError(response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage)
	})
}

// responseError converts the error code and optional message of a response to an error. It
// returns nil for code 0.
func responseError(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err != nil && message != nil {
		return fmt.Errorf("%w: %s", err, *message)
	}
	return err
}

// reassignPartition starts moving a partition to the given replicas.
func reassignPartition(t *testing.T, client *kgo.Client, topic string, partition int32, replicas ...int32) {
	t.Helper()
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.Topics = append(request.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{
		Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{
			Partition: partition,
			Replicas:  replicas,
		}},
	})

	response, err := request.RequestWith(requestContext(t), client)
	if err == nil {
		err = responseError(response.Topics[0].Partitions[0].ErrorCode, response.Topics[0].Partitions[0].ErrorMessage)
	}
	if err != nil {
		t.Fatalf("reassignment of %s: %v", topic, err)
	}
}

// setConfigs sets dynamic configs of a resource. For brokers, the name "" selects the
// cluster-wide default.
func setConfigs(t *testing.T, client *kgo.Client, kind kmsg.ConfigResourceType, name string,
	configs map[string]string,
) {
	t.Helper()
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kind, ResourceName: name}
	for key, value := range configs {
		resource.Configs = append(resource.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}

	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, resource)

	response, err := request.RequestWith(requestContext(t), client)
	if err == nil {
		err = responseError(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
	}
	if err != nil {
		t.Fatalf("configurations of %v %q: %v", kind, name, err)
	}
}

// createQuotas sets a quota for each kind of entity.
func createQuotas(t *testing.T, client *kgo.Client) {
	t.Helper()
	// The entity consists of pairs of type and name. The name "" selects the default.
	set := func(key string, value float64, entity ...string) {
		t.Helper()
		entry := kmsg.NewAlterClientQuotasRequestEntry()
		for i := 0; i < len(entity); i += 2 {
			part := kmsg.AlterClientQuotasRequestEntryEntity{Type: entity[i]}
			if name := entity[i+1]; name != "" {
				part.Name = &name
			}
			entry.Entity = append(entry.Entity, part)
		}
		entry.Ops = append(entry.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key, Value: value})

		request := kmsg.NewPtrAlterClientQuotasRequest()
		request.Entries = append(request.Entries, entry)

		response, err := request.RequestWith(requestContext(t), client)
		if err == nil {
			err = responseError(response.Entries[0].ErrorCode, response.Entries[0].ErrorMessage)
		}
		if err != nil {
			t.Fatalf("quota of %v: %v", entity, err)
		}
	}

	set("producer_byte_rate", 1.5e10, "user", "zoë o'neil ")
	set("request_percentage", 0.1, "user", "zoë o'neil ")
	set("consumer_byte_rate", 1e6, "user", "", "client-id", "-app=1,[2]")
	set("controller_mutation_rate", 1000.5, "user", "CN=a,O=b", "client-id", "")
	set("request_percentage", 50, "user", "CN=a,O=b", "client-id", "")
	set("connection_creation_rate", 5, "ip", "")
	set("connection_creation_rate", 7, "ip", "10.0.0.2")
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
	r := runCommand(t, n.dir, kraftctl(t), "export", "all", n.logDir, "--format", "commands", "--show-secrets",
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

// unexpectedChanges returns the differences between the metadata of the exported and the
// recreated cluster, apart from those that no script can avoid. It verifies ACLs itself.
func unexpectedChanges(t *testing.T, exported, recreated *node) []stateChange {
	t.Helper()
	aclBalance := map[string]int{}
	aliceRemoved := false
	var unexpected []stateChange
	for _, c := range diffState(t, exported.dir, exported.logDir, recreated.logDir) {
		switch c.section() {
		case "brokers", "controllers", "voters", "quorum", "producerIds", "provenance":
			continue
		case "acls":
			// A recreated ACL has a new ID, so it appears as one removal and one addition.
			countACLChange(aclBalance, c)
			continue
		case "users":
			// A SCRAM credential cannot be recreated without its password.
			if c.Operation == "removed" && strings.HasPrefix(c.Path, "/users/alice/") {
				aliceRemoved = true
				continue
			}
		case "topics":
			isNewID := c.Operation == "changed" && strings.HasSuffix(c.Path, "/id")
			if isNewID || c.changesOnly(volatileTopicFields) {
				continue
			}
		}
		unexpected = append(unexpected, c)
	}

	const minACLs = 15 // guards against a comparison of two clusters without ACLs
	if len(aclBalance) < minACLs {
		t.Errorf("inspect diff lists %d ACLs, want at least %d", len(aclBalance), minACLs)
	}
	if !aliceRemoved {
		t.Error("inspect diff does not list the SCRAM credential of alice as removed")
	}
	for acl, balance := range aclBalance {
		if balance != 0 {
			t.Errorf("the number of ACLs changed by %+d, want 0: %s", balance, acl)
		}
	}
	return unexpected
}

// countACLChange adds 1 to the balance of an added ACL, and subtracts 1 for a removed one.
// The key is the content of the ACL.
func countACLChange(balance map[string]int, c stateChange) {
	var content []string
	delta := 1
	for _, field := range c.Fields {
		value := field.New
		if c.Operation == "removed" {
			value = field.Old
			delta = -1
		}
		content = append(content, fmt.Sprintf("%s=%v", field.Name, value))
	}
	balance[strings.Join(content, " ")] += delta
}
