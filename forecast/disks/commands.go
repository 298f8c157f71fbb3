// This file builds the command lines of Kafka's tools that findings suggest as a fix.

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

// partitionName returns the name of a partition, such as "orders-0".
func partitionName(topic *image.Topic, partition *image.Partition) string {
	return toolPartition{Topic: topic.Name, Partition: partition.ID}.String()
}

// selectUnsettled returns the partitions for which include is true, among those that are
// offline, under-replicated or being reassigned.
func selectUnsettled(metadata *image.Image, include func(*image.Partition) bool) []toolPartition {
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
func formatUncleanElection(partitions []toolPartition, metadata *image.Image) string {
	input := map[string]any{"partitions": partitions}
	return fmt.Sprintf("%s | kafka-leader-election.sh --election-type unclean --bootstrap-server %s "+
		"--path-to-json-file /dev/stdin", echoJSON(input), BootstrapServer(metadata, "--admin.config"))
}

// formatCancelReassignment returns a command that cancels the reassignment of the given
// partitions. The command preserves the throttles: an attempt to clear them on a dead
// broker would block for a minute and then fail.
func formatCancelReassignment(partitions []toolPartition, metadata *image.Image) string {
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
	return formatCancelReassignment(moves, metadata)
}

// UncleanElectionCommand returns a command that runs an unclean election for the offline
// partitions that have no replica that Kafka would elect. It returns "" if there are none.
func UncleanElectionCommand(metadata *image.Image) string {
	needsUncleanElection := func(p *image.Partition) bool { return p.Offline() && len(p.Candidates()) == 0 }
	partitions := selectUnsettled(metadata, needsUncleanElection)
	if len(partitions) == 0 {
		return ""
	}

	// The input of kafka-leader-election.sh does not list replicas.
	for i := range partitions {
		partitions[i].Replicas = nil
	}
	return formatUncleanElection(partitions, metadata)
}

// echoJSON returns a shell command that prints value as JSON.
func echoJSON(value map[string]any) string {
	encoded, _ := json.Marshal(value) //nolint:errcheck // strings and integers can always be encoded
	return "echo " + text.ShellQuote(string(encoded))
}

// BootstrapServer returns the argument for the --bootstrap-server flag of a Kafka tool: the
// address of a running broker. If the listener is secured, configFlag and a placeholder for
// the client properties file follow the address. If no broker is running, the result is a
// placeholder.
func BootstrapServer(metadata *image.Image, configFlag string) string {
	const plaintext = 0 // SecurityProtocol.PLAINTEXT
	isPlaintext := func(endpoint image.Endpoint) bool { return endpoint.Protocol == plaintext }

	for _, id := range slices.Sorted(maps.Keys(metadata.Brokers)) {
		broker := metadata.Brokers[id]
		if broker.Fenced || len(broker.Endpoints) == 0 {
			continue
		}

		// Prefer a plaintext listener, which works without a client properties file.
		endpoint := broker.Endpoints[0]
		if i := slices.IndexFunc(broker.Endpoints, isPlaintext); i >= 0 {
			endpoint = broker.Endpoints[i]
		}

		placeholder := fmt.Sprintf("BROKER%d:PORT", id)
		server := config.AddressOrPlaceholder(remote.Server(endpoint.Host, endpoint.Port), placeholder)
		if !isPlaintext(endpoint) {
			server += " " + configFlag + " client.properties"
		}
		return server
	}
	return "BROKER:9092"
}
