// This file builds the command lines of Kafka's tools that appear in fixes.

package disks

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// toolPartition is a partition in the JSON input of Kafka's tools. Only
// kafka-reassign-partitions.sh needs the replicas.
type toolPartition struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas,omitempty"`
}

func (p toolPartition) String() string {
	return fmt.Sprintf("%s-%d", p.Topic, p.Partition)
}

func partitionName(topic *image.Topic, partition *image.Partition) string {
	return toolPartition{Topic: topic.Name, Partition: partition.ID}.String()
}

// selectUnsettled returns those of [image.Topics.Unsettled] for which include is true.
func selectUnsettled(metadata *image.Image, include func(*image.Partition) bool) []toolPartition {
	var selected []toolPartition
	var p image.Partition // include makes it escape, so one variable serves all iterations
	var topic *image.Topic
	for topic, p = range metadata.Topics.Unsettled() {
		if include(&p) {
			selected = append(selected, toolPartition{Topic: topic.Name, Partition: p.ID, Replicas: p.Replicas})
		}
	}
	return selected
}

// uncleanElectionCommand returns a command that runs an unclean leader election for
// partitions.
func uncleanElectionCommand(partitions []toolPartition, metadata *image.Image) string {
	return fmt.Sprintf("%s | kafka-leader-election.sh --election-type unclean --bootstrap-server %s "+
		"--path-to-json-file /dev/stdin",
		echoJSON(map[string]any{"partitions": partitions}), BootstrapServer(metadata, "--admin.config"))
}

// cancelReassignmentCommand returns a command that cancels the reassignment of partitions.
// It preserves the throttles, because to clear them, the tool would wait a minute for any
// dead broker and then fail.
func cancelReassignmentCommand(partitions []toolPartition, metadata *image.Image) string {
	input := map[string]any{"version": 1, "partitions": partitions}
	return fmt.Sprintf("%s | kafka-reassign-partitions.sh --cancel --preserve-throttles --bootstrap-server %s "+
		"--reassignment-json-file /dev/stdin", echoJSON(input), BootstrapServer(metadata, "--command-config"))
}

// CancelReassignmentsCommand returns a command that cancels the running reassignments of some
// topics, or "" if there are none.
func CancelReassignmentsCommand(topics []string, metadata *image.Image) string {
	var moves []toolPartition
	for _, name := range topics {
		topic := metadata.Topics.ByName(name)
		if topic == nil {
			continue
		}
		for p := range topic.Partitions() {
			if p.Reassigning() {
				moves = append(moves, toolPartition{Topic: name, Partition: p.ID, Replicas: p.Replicas})
			}
		}
	}
	if len(moves) == 0 {
		return ""
	}
	return cancelReassignmentCommand(moves, metadata)
}

// UncleanElectionCommand returns a command that runs an unclean election for the offline
// partitions that have no replica that Kafka would elect. It returns "" if there are none.
func UncleanElectionCommand(metadata *image.Image) string {
	stuck := selectUnsettled(metadata, func(p *image.Partition) bool { return p.Offline() && len(p.Candidates()) == 0 })
	if len(stuck) == 0 {
		return ""
	}
	for i := range stuck {
		stuck[i].Replicas = nil
	}
	return uncleanElectionCommand(stuck, metadata)
}

// echoJSON returns a shell command that prints value as JSON.
func echoJSON(value map[string]any) string {
	encoded, _ := json.Marshal(value) //nolint:errcheck // strings and integers can always be encoded
	return "echo " + text.ShellQuote(string(encoded))
}

// BootstrapServer returns the argument for the --bootstrap-server flag of a Kafka tool: the
// address of a running broker. If the listener is secured, configFlag and a placeholder for
// the client properties file follow the address.
func BootstrapServer(metadata *image.Image, configFlag string) string {
	const plaintext = 0 // SecurityProtocol.PLAINTEXT
	isPlaintext := func(endpoint image.Endpoint) bool { return endpoint.Protocol == plaintext }

	for _, id := range slices.Sorted(maps.Keys(metadata.Brokers)) {
		broker := metadata.Brokers[id]
		if broker.Fenced || len(broker.Endpoints) == 0 {
			continue
		}

		endpoint := broker.Endpoints[max(0, slices.IndexFunc(broker.Endpoints, isPlaintext))]
		server := config.AddressOrPlaceholder(
			remote.Server(endpoint.Host, endpoint.Port),
			fmt.Sprintf("BROKER%d:PORT", id),
		)
		if !isPlaintext(endpoint) {
			server += " " + configFlag + " client.properties"
		}
		return server
	}
	return "BROKER:9092"
}
