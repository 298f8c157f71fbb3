//go:build conformance

package conformance

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// This file contains the Kafka client helpers that the tests share.

// connect returns a client for the broker at address. The client is closed when the test
// ends.
func connect(t *testing.T, address string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	defaults := []kgo.Opt{kgo.SeedBrokers(address), kgo.RetryTimeout(30 * time.Second)}
	client, err := kgo.NewClient(append(defaults, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// requestContext returns a context with the timeout for one administrative request.
func requestContext(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// pingBroker returns an error unless the broker at address serves metadata that lists at
// least one broker.
func pingBroker(address string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RequestRetries(0), kgo.DialTimeout(time.Second))
	if err != nil {
		return err
	}
	defer client.Close()

	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	brokers, err := kadm.NewClient(client).ListBrokers(ctx)
	if err == nil && len(brokers) == 0 {
		return errors.New("no broker is registered")
	}
	return err
}

// waitForBroker waits until the node's broker serves metadata.
func waitForBroker(t *testing.T, n *node) {
	t.Helper()
	eventually(t, fmt.Sprintf("broker %d responds", n.id), func() error {
		return pingBroker(n.address())
	})
}

// createTopic creates a topic with one partition. It retries until the topic exists.
func createTopic(t *testing.T, client *kgo.Client, topic string, replicas int16) {
	t.Helper()
	eventually(t, "topic "+topic+" is created", func() error {
		_, err := kadm.NewClient(client).CreateTopic(requestContext(t), 1, replicas, nil, topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil
		}
		return err
	})
}

// produce writes one record to a topic.
func produce(t *testing.T, client *kgo.Client, topic, value string) {
	t.Helper()
	record := &kgo.Record{Topic: topic, Value: []byte(value)}
	if err := client.ProduceSync(requestContext(t), record).FirstErr(); err != nil {
		t.Fatalf("produce to %s: %v", topic, err)
	}
}

// consume returns the value of the first record of a topic, using a new client.
func consume(t *testing.T, address, topic string, options ...kgo.Opt) string {
	t.Helper()
	options = append(options, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	client := connect(t, address, options...)

	ctx := requestContext(t)
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("consume from %s: %v", topic, err)
		}
		if records := fetches.Records(); len(records) > 0 {
			return string(records[0].Value)
		}
	}
}

// scramLogin returns the client option that authenticates with SCRAM-SHA-256.
func scramLogin(user, password string) kgo.Opt {
	return kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism())
}

// featuresAndUsers is the part of a running cluster's state that formatting determines.
type featuresAndUsers struct {
	Features map[string]int16 // finalized feature levels by name
	Users    []string         // SCRAM credentials as "NAME MECHANISM ITERATIONS", sorted
}

// finalizedFeatures returns the finalized feature levels that a broker reports.
func finalizedFeatures(t *testing.T, address string) map[string]int16 {
	t.Helper()
	response, err := kmsg.NewPtrApiVersionsRequest().RequestWith(requestContext(t), connect(t, address))
	if err != nil {
		t.Fatalf("ApiVersions: %v", err)
	}

	features := map[string]int16{}
	for _, feature := range response.FinalizedFeatures {
		features[feature.Name] = feature.MaxVersionLevel
	}
	return features
}

// describeFeaturesAndUsers queries a broker for its features and SCRAM users. It requires
// Kafka 3.5 or newer.
func describeFeaturesAndUsers(t *testing.T, address string) featuresAndUsers {
	t.Helper()
	state := featuresAndUsers{Features: finalizedFeatures(t, address)}
	described, err := kadm.NewClient(connect(t, address)).DescribeUserSCRAMs(requestContext(t))
	if err != nil {
		t.Fatalf("DescribeUserScramCredentials: %v", err)
	}

	for name, user := range described {
		for _, credential := range user.CredInfos {
			line := fmt.Sprintf("%s %s %d", name, credential.Mechanism, credential.Iterations)
			state.Users = append(state.Users, line)
		}
	}
	slices.Sort(state.Users)
	return state
}

// quorumStatus is the state of the metadata partition as the cluster reports it.
type quorumStatus struct {
	leader            int32
	voters, observers []int32
}

// describeQuorum sends DescribeQuorum to a broker, which forwards it to the active
// controller.
func describeQuorum(t *testing.T, client *kgo.Client) (quorumStatus, error) {
	t.Helper()
	request := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	request.Topics = append(request.Topics, topic)

	response, err := request.RequestWith(requestContext(t), client)
	if err != nil {
		return quorumStatus{}, err
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return quorumStatus{}, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return quorumStatus{}, fmt.Errorf("the response has %d topics, want 1 with 1 partition", len(response.Topics))
	}

	partition := response.Topics[0].Partitions[0]
	status := quorumStatus{
		leader:    partition.LeaderID,
		voters:    replicaIDs(partition.CurrentVoters),
		observers: replicaIDs(partition.Observers),
	}
	return status, kerr.ErrorForCode(partition.ErrorCode)
}

// replicaIDs returns the node IDs of the replicas in ascending order.
func replicaIDs(states []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) []int32 {
	ids := make([]int32, 0, len(states))
	for _, state := range states {
		ids = append(ids, state.ReplicaID)
	}
	slices.Sort(ids)
	return ids
}

// mustHaveVoters waits until the quorum has exactly the given voters and one of them is
// the leader. The IDs must be in ascending order.
func mustHaveVoters(t *testing.T, address string, ids ...int32) {
	t.Helper()
	mustHaveVotersVia(t, connect(t, address), ids...)
}

// mustHaveVotersVia is like mustHaveVoters, but uses an existing client.
func mustHaveVotersVia(t *testing.T, client *kgo.Client, ids ...int32) {
	t.Helper()
	eventually(t, fmt.Sprintf("the voters are %v", ids), func() error {
		status, err := describeQuorum(t, client)
		if err != nil {
			return err
		}
		if !slices.Equal(status.voters, ids) || !slices.Contains(ids, status.leader) {
			return fmt.Errorf("leader %d, voters %v, observers %v", status.leader, status.voters, status.observers)
		}
		return nil
	})
}

// parseDirectoryID decodes a directory ID in the format of meta.properties: 16 bytes in
// unpadded base64url.
func parseDirectoryID(t *testing.T, text string) [16]byte {
	t.Helper()
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		t.Fatalf("invalid directory ID %q: %v", text, err)
	}
	if len(raw) != 16 {
		t.Fatalf("directory ID %q has %d bytes, want 16", text, len(raw))
	}
	return [16]byte(raw)
}
