// This file saves facts that were collected from a real cluster, and loads them again.

package scenario

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// recordingTime replaces the time of the collection, so that two recordings can be compared.
var recordingTime = time.Date(2026, time.June, 1, 12, 0, 0, 0, time.UTC)

// Record returns the facts about a cluster as YAML, without defaults or shorthands. It omits what depends
// on the machine and the moment, and the metadata that no check of a start reads.
func Record(t testing.TB, cluster *facts.Cluster) string {
	t.Helper()
	timeless := *cluster
	timeless.Time = recordingTime
	recorded := toObject(t, &timeless)

	live := cluster.LiveMetadata
	if live.Known() {
		recorded["liveMetadata"] = toObject(t, encodeMetadata(live.Value.Image))
	} else if live.WasRequested() {
		recorded["liveMetadata"] = toObject(t, live)
	}
	for i, value := range recorded["nodes"].([]any) {
		node := value.(object)
		if log := cluster.Nodes[i].MetadataLog; log.Known() {
			valueOf(node["metadataLog"])["state"] = toObject(t, encodeMetadata(log.Value.State.Image))
		}
		for _, dir := range node["directories"].([]any) {
			for _, key := range []string{"modTime", "freeBytes", "totalBytes"} {
				delete(dir.(object), key)
			}
		}
	}

	var document yaml.Node
	if err := document.Encode(recorded); err != nil {
		t.Fatal(err)
	}
	const blockLevels = 4
	useFlowStyle(&document, blockLevels)

	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	if err := encoder.Encode(&document); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// Replay returns the facts in a result of [Record].
func Replay(t testing.TB, recorded string) *facts.Cluster {
	t.Helper()
	return decodeCluster(t, parseYAML(t, recorded))
}

// toObject returns the JSON form of a value, without the members that are null.
func toObject(t testing.TB, value any) object {
	t.Helper()
	data, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	parsed := parseYAML(t, string(data)) // unlike package json, this keeps integers exact
	removeNulls(parsed)
	return parsed
}

func removeNulls(members object) {
	for key, member := range members {
		switch member := member.(type) {
		case nil:
			delete(members, key)
		case object:
			removeNulls(member)
		}
	}
}

// useFlowStyle puts each value that is nested more than levels deep on one line.
func useFlowStyle(node *yaml.Node, levels int) {
	if levels == 0 && node.Kind != yaml.ScalarNode {
		node.Style = yaml.FlowStyle
		return
	}
	for _, child := range node.Content {
		useFlowStyle(child, levels-1)
	}
}

// encodeMetadata is the inverse of decodeMetadata for the brokers, the topics and their configs.
func encodeMetadata(state *image.Image) metadataJSON {
	encoded := metadataJSON{
		Provenance:    provenanceJSON(state.Provenance),
		Leader:        leaderJSON(state.Leader),
		KRaftVersion:  state.KRaftVersion,
		Features:      state.Features,
		Brokers:       convertValues(state.Brokers, encodeBroker),
		Topics:        map[string]topicJSON{},
		TopicConfigs:  map[string]map[string]string{},
		BrokerConfigs: map[string]map[string]string{},
	}
	for topic, partition := range state.Topics.All() {
		if _, exists := encoded.Topics[topic.Name]; !exists {
			encoded.Topics[topic.Name] = topicJSON{ID: topic.ID, Partitions: map[int32]partitionJSON{}}
		}
		encoded.Topics[topic.Name].Partitions[partition.ID] = partitionJSON(partition)
	}
	for resource, values := range state.Configs {
		switch resource.Type {
		case image.TopicConfig:
			encoded.TopicConfigs[resource.Name] = values
		case image.BrokerConfig:
			encoded.BrokerConfigs[resource.Name] = values
		}
	}
	return encoded
}

func encodeBroker(_ int32, b *image.Broker) brokerJSON {
	encoded := brokerJSON{
		Epoch:                b.Epoch,
		Incarnation:          b.Incarnation,
		Fenced:               b.Fenced,
		InControlledShutdown: b.InControlledShutdown,
		IsNew:                b.IsNew,
		Directories:          b.Directories,
	}
	for _, endpoint := range b.Endpoints {
		encoded.Endpoints = append(encoded.Endpoints, endpointJSON(endpoint))
	}
	return encoded
}
