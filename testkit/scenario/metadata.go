// This file defines the keys of the metadata in facts.yaml. Most of its types mirror a type of
// package image field by field, so that the two can be converted directly.

package scenario

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// metadataJSON is the part of an image that checks use. It omits delegation tokens,
// producer IDs, and the server keys of SCRAM users.
type metadataJSON struct {
	Provenance   provenanceJSON   `json:"provenance"`
	Leader       leaderJSON       `json:"leader"`
	KRaftVersion int16            `json:"kraftVersion"`
	Features     map[string]int16 `json:"features"`
	Migration    *int8            `json:"migration"`

	Voters      map[int32]voterJSON      `json:"voters"`
	Brokers     map[int32]brokerJSON     `json:"brokers"`
	Controllers map[int32]controllerJSON `json:"controllers"`
	Topics      map[string]topicJSON     `json:"topics"`

	// The configurations are keyed by resource name. The cluster-wide default has the name "".
	TopicConfigs  map[string]map[string]string `json:"topicConfigs"`
	BrokerConfigs map[string]map[string]string `json:"brokerConfigs"`

	ACLs map[clusterid.ID]image.ACL `json:"acls"`
	// Users is keyed by name, and then by the number of the SCRAM mechanism.
	Users map[string]map[int8]credentialJSON `json:"users"`

	// UnknownRecordTypes are the API keys of the records that the replay has skipped.
	UnknownRecordTypes []int16 `json:"unknownRecordTypes,omitempty"`
}

type provenanceJSON struct {
	Offset    int64 `json:"offset"`
	Epoch     int32 `json:"epoch"`
	Timestamp int64 `json:"timestamp"`
}

type leaderJSON struct {
	ID     int32 `json:"id"`
	Epoch  int32 `json:"epoch"`
	Offset int64 `json:"offset"`
}

type endpointJSON struct {
	Name     string `json:"name"`
	Host     string `json:"host"`
	Port     uint16 `json:"port"`
	Protocol int16  `json:"protocol"`
}

type voterJSON struct {
	Directory clusterid.ID   `json:"directory"`
	Endpoints []endpointJSON `json:"endpoints"`
	Versions  image.Range    `json:"versions"`
}

type brokerJSON struct {
	Epoch                int64                  `json:"epoch"`
	Incarnation          clusterid.ID           `json:"incarnation"`
	Endpoints            []endpointJSON         `json:"endpoints"`
	Features             map[string]image.Range `json:"features"`
	Rack                 *string                `json:"rack"`
	Fenced               bool                   `json:"fenced"`
	InControlledShutdown bool                   `json:"inControlledShutdown"`
	MigratingZK          bool                   `json:"migratingZk"`
	IsNew                bool                   `json:"new"`
	Directories          []clusterid.ID         `json:"directories"`
}

type controllerJSON struct {
	Incarnation    clusterid.ID           `json:"incarnation"`
	MigrationReady bool                   `json:"migrationReady"`
	Endpoints      []endpointJSON         `json:"endpoints"`
	Features       map[string]image.Range `json:"features"`
}

type topicJSON struct {
	ID         clusterid.ID            `json:"id"`
	Partitions map[int32]partitionJSON `json:"partitions"`
}

type partitionJSON struct {
	ID           int32          `json:"-"` // the key in topicJSON.Partitions
	Leader       int32          `json:"leader"`
	LeaderEpoch  int32          `json:"leaderEpoch"`
	Epoch        int32          `json:"epoch"`
	Recovery     int8           `json:"recovery"`
	Replicas     []int32        `json:"replicas"`
	ISR          []int32        `json:"isr"`
	Removing     []int32        `json:"removing"`
	Adding       []int32        `json:"adding"`
	ELR          []int32        `json:"elr"`
	LastKnownELR []int32        `json:"lastKnownElr"`
	Directories  []clusterid.ID `json:"directories"`
}

type credentialJSON struct {
	Salt       []byte `json:"salt"`
	StoredKey  []byte `json:"storedKey"`
	ServerKey  []byte `json:"-"` // a secret that no check needs
	Iterations int32  `json:"iterations"`
}

// decodeMetadata returns the metadata that a YAML value describes. The empty object is the state
// before the first record.
func decodeMetadata(t testing.TB, value any) *facts.Metadata {
	t.Helper()
	state := image.New()

	// Keys that are absent keep the values of an empty image, which are not all zero.
	encoded := metadataJSON{Provenance: provenanceJSON(state.Provenance), Leader: leaderJSON(state.Leader)}
	convert(t, value, &encoded)

	state.Provenance = image.Provenance(encoded.Provenance)
	state.Leader = image.Leader(encoded.Leader)
	state.KRaftVersion = encoded.KRaftVersion
	state.Migration = encoded.Migration
	maps.Copy(state.Features, encoded.Features)
	for _, key := range encoded.UnknownRecordTypes {
		state.Extensions.Merge(metalog.Extension{Kind: metalog.UnknownType, Type: metalog.RecordType{Number: key}})
	}

	state.Voters = convertValues(encoded.Voters, decodeVoter)
	state.Brokers = convertValues(encoded.Brokers, decodeBroker)
	state.Controllers = convertValues(encoded.Controllers, decodeController)

	for _, name := range slices.Sorted(maps.Keys(encoded.Topics)) {
		if err := decodeTopic(&state.Topics, name, encoded.Topics[name]); err != nil {
			t.Fatalf("invalid facts: %v", err)
		}
	}
	for name, values := range encoded.TopicConfigs {
		state.Configs[image.Resource{Type: image.TopicConfig, Name: name}] = values
	}
	for name, values := range encoded.BrokerConfigs {
		state.Configs[image.Resource{Type: image.BrokerConfig, Name: name}] = values
	}
	for id, acl := range encoded.ACLs {
		acl.ID = id
		state.ACLs[id] = &acl
	}
	for name, credentials := range encoded.Users {
		for mechanism, credential := range credentials {
			state.Users[image.User{Name: name, Mechanism: mechanism}] = new(image.Credential(credential))
		}
	}

	return &facts.Metadata{Image: state}
}

// convertValues returns a map with the same keys and converted values.
func convertValues[K comparable, From, To any](values map[K]From, convert func(K, From) To) map[K]To {
	converted := make(map[K]To, len(values))
	for key, value := range values {
		converted[key] = convert(key, value)
	}
	return converted
}

func decodeEndpoints(endpoints []endpointJSON) []image.Endpoint {
	var converted []image.Endpoint
	for _, endpoint := range endpoints {
		converted = append(converted, image.Endpoint(endpoint))
	}
	return converted
}

func decodeVoter(id int32, v voterJSON) *image.Voter {
	endpoints := decodeEndpoints(v.Endpoints)
	return &image.Voter{ID: id, Directory: v.Directory, Endpoints: endpoints, Versions: v.Versions}
}

func decodeBroker(id int32, b brokerJSON) *image.Broker {
	broker := &image.Broker{
		ID:                   id,
		Epoch:                b.Epoch,
		Incarnation:          b.Incarnation,
		Endpoints:            decodeEndpoints(b.Endpoints),
		Features:             b.Features,
		Fenced:               b.Fenced,
		InControlledShutdown: b.InControlledShutdown,
		MigratingZK:          b.MigratingZK,
		IsNew:                b.IsNew,
		Directories:          b.Directories,
	}
	if b.Rack != nil {
		broker.Rack.String = *b.Rack
		broker.Rack.Valid = true
	}
	return broker
}

func decodeController(id int32, c controllerJSON) *image.Controller {
	return &image.Controller{
		ID:             id,
		Incarnation:    c.Incarnation,
		MigrationReady: c.MigrationReady,
		Endpoints:      decodeEndpoints(c.Endpoints),
		Features:       c.Features,
	}
}

// decodeTopic validates a topic and adds it to topics.
func decodeTopic(topics *image.Topics, name string, encoded topicJSON) error {
	if other := topics.ByID(encoded.ID); other != nil {
		return fmt.Errorf("topics %q and %q have the same ID", other.Name, name)
	}

	var partitions []image.Partition
	for _, number := range slices.Sorted(maps.Keys(encoded.Partitions)) {
		partition := image.Partition(encoded.Partitions[number])
		partition.ID = number
		if count := len(partition.Directories); count != 0 && count != len(partition.Replicas) {
			return fmt.Errorf("partition %d of topic %q must have one directory per replica", number, name)
		}
		partitions = append(partitions, partition)
	}
	topics.Put(encoded.ID, name, partitions)
	return nil
}
