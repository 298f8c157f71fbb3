// This file builds the command lines of Kafka's tools that findings suggest as a fix.

package disks

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// toolPartition is a partition in the JSON input of Kafka's tools. Only
// kafka-reassign-partitions.sh needs the replicas.
type toolPartition struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas,omitempty"`
}

func (p toolPartition) String() string {
	return metadata.PartitionName(p.Topic, p.Partition)
}

func (p toolPartition) id() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: p.Topic, Partition: p.Partition}
}

// selectPartitions returns the partitions for which include is true. It considers only
// partitions that are offline, under-replicated or being reassigned.
func selectPartitions(metadata *image.Image, include func(*image.Partition) bool) []toolPartition {
	// The partition escapes to the heap through include. Declaring it outside the loop
	// avoids an allocation per iteration.
	var partition image.Partition
	var topic *image.Topic

	var selected []toolPartition
	for topic, partition = range metadata.Topics.Unsettled() {
		if include(&partition) {
			selected = append(selected, toolPartition{
				Topic:     topic.Name,
				Partition: partition.ID,
				Replicas:  partition.Replicas,
			})
		}
	}
	return selected
}

// formatUncleanElection returns a command that runs an unclean leader election for the
// given partitions.
func formatUncleanElection(partitions []toolPartition, metadata *image.Image) finding.Command {
	// The input of kafka-leader-election.sh does not list replicas.
	withoutReplicas := make([]toolPartition, len(partitions))
	for i, p := range partitions {
		withoutReplicas[i] = toolPartition{Topic: p.Topic, Partition: p.Partition}
	}

	input := map[string]any{"partitions": withoutReplicas}
	return echoJSON(input).PipeTo(finding.NewCommand("kafka-leader-election.sh", "--election-type", "unclean").
		With(BrokerConnection(metadata, "--admin.config")...).
		With("--path-to-json-file", "/dev/stdin"))
}

// formatReassignment returns a command that assigns the given replicas to their partitions.
func formatReassignment(moves []toolPartition, metadata *image.Image, flags ...string) finding.Command {
	reassign := finding.NewCommand("kafka-reassign-partitions.sh", "--execute").With(flags...).
		With(BrokerConnection(metadata, "--command-config")...).
		With("--reassignment-json-file", "/dev/stdin")
	return echoJSON(map[string]any{"version": 1, "partitions": moves}).PipeTo(reassign)
}

// formatCancelReassignment returns a command that cancels the reassignment of the given
// partitions. The command preserves the throttles: an attempt to clear them on a dead
// broker would block for a minute and then fail.
func formatCancelReassignment(partitions []toolPartition, metadata *image.Image) finding.Command {
	input := map[string]any{"version": 1, "partitions": partitions}
	cancel := finding.NewCommand("kafka-reassign-partitions.sh", "--cancel", "--preserve-throttles").
		With(BrokerConnection(metadata, "--command-config")...).
		With("--reassignment-json-file", "/dev/stdin")
	return echoJSON(input).PipeTo(cancel)
}

// echoJSON returns a shell command that prints value as JSON.
func echoJSON(value map[string]any) finding.Command {
	encoded, _ := json.Marshal(value) //nolint:errcheck // strings and integers can always be encoded
	return finding.PrintLine(string(encoded))
}

// BrokerConnection returns the flags with which a Kafka tool connects to a running broker. The
// address is a placeholder if no broker is running.
//
// configFlag is the tool's flag for a client properties file. It is appended if the listener
// is secured, as in "--bootstrap-server kafka1:9093 --command-config client.properties".
func BrokerConnection(metadata *image.Image, configFlag string) []string {
	broker := firstRunningBroker(metadata)
	if broker == nil {
		return []string{"--bootstrap-server", "BROKER:9092"}
	}

	// Prefer a plaintext listener, which works without a client properties file.
	endpoint := broker.Endpoints[0]
	if i := slices.IndexFunc(broker.Endpoints, isPlaintext); i >= 0 {
		endpoint = broker.Endpoints[i]
	}

	placeholder := fmt.Sprintf("BROKER%d:PORT", broker.ID)
	server := text.AddressOrPlaceholder(endpoint.Address(), placeholder)
	if isPlaintext(endpoint) {
		return []string{"--bootstrap-server", server}
	}
	return []string{"--bootstrap-server", server, configFlag, "client.properties"}
}

// firstRunningBroker returns the unfenced broker with the lowest ID that has an endpoint,
// or nil if there is none.
func firstRunningBroker(metadata *image.Image) *image.Broker {
	for _, id := range slices.Sorted(maps.Keys(metadata.Brokers)) {
		if broker := metadata.Brokers[id]; !broker.Fenced && len(broker.Endpoints) > 0 {
			return broker
		}
	}
	return nil
}

func isPlaintext(endpoint image.Endpoint) bool {
	const plaintext = 0 // SecurityProtocol.PLAINTEXT
	return endpoint.Protocol == plaintext
}
