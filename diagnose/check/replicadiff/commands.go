// This file selects the partitions and the broker for the commands of Kafka's tools.

package replicadiff

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func partitionID(p kafkatool.Partition) metadata.TopicPartition {
	return metadata.TopicPartition{Topic: p.Topic, Partition: p.Partition}
}

// selectPartitions returns the candidates for which include is true.
func selectPartitions(
	candidates iter.Seq2[*image.Topic, image.Partition], include func(*image.Partition) bool,
) []kafkatool.Partition {
	// The partition escapes to the heap through include. Declaring it outside the loop
	// avoids an allocation per iteration.
	var partition image.Partition
	var topic *image.Topic

	var selected []kafkatool.Partition
	for topic, partition = range candidates {
		if include(&partition) {
			selected = append(selected, kafkatool.Partition{
				Topic:     topic.Name,
				Partition: partition.ID,
				Replicas:  partition.Replicas,
			})
		}
	}
	return selected
}

// BrokerConnection returns how a Kafka tool connects to a running broker. The address is a
// placeholder if no broker is running.
func BrokerConnection(metadata *image.Image) kafkatool.Connection {
	broker := firstRunningBroker(metadata)
	if broker == nil {
		return kafkatool.Connection{Address: "BROKER:9092"}
	}

	// Prefer a plaintext listener, which works without a client properties file.
	endpoint := broker.Endpoints[0]
	if i := slices.IndexFunc(broker.Endpoints, isPlaintext); i >= 0 {
		endpoint = broker.Endpoints[i]
	}

	placeholder := fmt.Sprintf("BROKER%d:PORT", broker.ID)
	server := text.AddressOrPlaceholder(endpoint.Address(), placeholder)
	if isPlaintext(endpoint) {
		return kafkatool.Connection{Address: server}
	}
	return kafkatool.Connection{Address: server, ConfigFile: kafkatool.ClientFile}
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
