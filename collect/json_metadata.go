// This file defines the JSON form of Metadata. Most of its types mirror a type of package
// image field by field, so that the two can be converted directly.

package collect

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// metadataJSON is the part of an image that checks use. It omits delegation tokens,
// producer IDs, and the server keys of SCRAM users.
type metadataJSON struct {
	Provenance   provenanceJSON   `json:"provenance"`
	Leader       leaderJSON       `json:"leader"`
	KRaftVersion int16            `json:"kraftVersion,omitempty"`
	Features     map[string]int16 `json:"features,omitempty"`
	Migration    *int8            `json:"migration,omitempty"`

	Voters      map[int32]voterJSON      `json:"voters,omitempty"`
	Brokers     map[int32]brokerJSON     `json:"brokers,omitempty"`
	Controllers map[int32]controllerJSON `json:"controllers,omitempty"`
	Topics      map[string]topicJSON     `json:"topics,omitempty"`

	// The configurations are keyed by resource name. The cluster-wide default has the name "".
	TopicConfigs  map[string]map[string]string `json:"topicConfigs,omitempty"`
	BrokerConfigs map[string]map[string]string `json:"brokerConfigs,omitempty"`

	Quotas map[string]image.Quota `json:"quotas,omitempty"`

	ACLs map[clusterid.ID]image.ACL `json:"acls,omitempty"`
	// Users is keyed by name, and then by the number of the SCRAM mechanism.
	Users map[string]map[int8]credentialJSON `json:"users,omitempty"`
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
	Protocol int16  `json:"protocol,omitempty"`
}

type voterJSON struct {
	Directory clusterid.ID   `json:"directory"`
	Endpoints []endpointJSON `json:"endpoints,omitempty"`
	Versions  image.Range    `json:"versions,omitzero"`
}

type brokerJSON struct {
	Epoch                int64                  `json:"epoch"`
	Incarnation          clusterid.ID           `json:"incarnation,omitzero"`
	Endpoints            []endpointJSON         `json:"endpoints,omitempty"`
	Features             map[string]image.Range `json:"features,omitempty"`
	Rack                 *string                `json:"rack,omitempty"`
	Fenced               bool                   `json:"fenced,omitempty"`
	InControlledShutdown bool                   `json:"inControlledShutdown,omitempty"`
	MigratingZK          bool                   `json:"migratingZk,omitempty"`
	Directories          []clusterid.ID         `json:"directories,omitempty"`
	Cordoned             []clusterid.ID         `json:"cordoned,omitzero"`
}

type controllerJSON struct {
	Incarnation    clusterid.ID           `json:"incarnation,omitzero"`
	MigrationReady bool                   `json:"migrationReady,omitempty"`
	Endpoints      []endpointJSON         `json:"endpoints,omitempty"`
	Features       map[string]image.Range `json:"features,omitempty"`
}

type topicJSON struct {
	ID         clusterid.ID            `json:"id"`
	Partitions map[int32]partitionJSON `json:"partitions,omitempty"`
}

type partitionJSON struct {
	ID           int32          `json:"-"` // the key in topicJSON.Partitions
	Leader       int32          `json:"leader"`
	LeaderEpoch  int32          `json:"leaderEpoch,omitempty"`
	Epoch        int32          `json:"epoch,omitempty"`
	Recovery     int8           `json:"recovery,omitempty"`
	Replicas     []int32        `json:"replicas"`
	ISR          []int32        `json:"isr,omitempty"`
	Removing     []int32        `json:"removing,omitempty"`
	Adding       []int32        `json:"adding,omitempty"`
	ELR          []int32        `json:"elr,omitempty"`
	LastKnownELR []int32        `json:"lastKnownElr,omitempty"`
	Directories  []clusterid.ID `json:"directories,omitempty"`
}

type credentialJSON struct {
	Salt       []byte `json:"salt"`
	StoredKey  []byte `json:"storedKey"`
	ServerKey  []byte `json:"-"` // a secret that no check needs
	Iterations int32  `json:"iterations"`
}

// MarshalJSON encodes the part of the metadata that checks use, including secrets.
func (m *Metadata) MarshalJSON() ([]byte, error) {
	encoded := metadataJSON{
		Provenance:    provenanceJSON(m.Provenance),
		Leader:        leaderJSON(m.Leader),
		KRaftVersion:  m.KRaftVersion,
		Features:      m.Features,
		Migration:     m.Migration,
		Voters:        convertValues(m.Voters, encodeVoter),
		Brokers:       convertValues(m.Brokers, encodeBroker),
		Controllers:   convertValues(m.Controllers, encodeController),
		Topics:        map[string]topicJSON{},
		TopicConfigs:  encodeConfigs(m.Image, image.TopicConfig),
		BrokerConfigs: encodeConfigs(m.Image, image.BrokerConfig),
		ACLs:          convertValues(m.ACLs, func(_ clusterid.ID, acl *image.ACL) image.ACL { return *acl }),
		Quotas:        convertValues(m.Quotas, func(_ string, quota *image.Quota) image.Quota { return *quota }),
		Users:         map[string]map[int8]credentialJSON{},
	}

	for _, name := range m.Topics.Names() {
		encoded.Topics[name] = encodeTopic(m.Topics.ByName(name))
	}
	for user, credential := range m.Users {
		if encoded.Users[user.Name] == nil {
			encoded.Users[user.Name] = map[int8]credentialJSON{}
		}
		encoded.Users[user.Name][user.Mechanism] = credentialJSON(*credential)
	}
	return json.Marshal(encoded)
}

// UnmarshalJSON accepts what [Metadata.MarshalJSON] writes. The empty object is the state
// before the first record.
func (m *Metadata) UnmarshalJSON(data []byte) error {
	state := image.New()

	// Keys that are absent keep the values of an empty image, which are not all zero.
	encoded := metadataJSON{Provenance: provenanceJSON(state.Provenance), Leader: leaderJSON(state.Leader)}
	if err := decodeStrictly(data, &encoded); err != nil {
		return err
	}

	state.Provenance = image.Provenance(encoded.Provenance)
	state.Leader = image.Leader(encoded.Leader)
	state.KRaftVersion = encoded.KRaftVersion
	state.Migration = encoded.Migration
	maps.Copy(state.Features, encoded.Features)

	for name, quota := range encoded.Quotas {
		state.Quotas[name] = &quota
	}

	state.Voters = convertValues(encoded.Voters, decodeVoter)
	state.Brokers = convertValues(encoded.Brokers, decodeBroker)
	state.Controllers = convertValues(encoded.Controllers, decodeController)

	for _, name := range slices.Sorted(maps.Keys(encoded.Topics)) {
		if err := decodeTopic(&state.Topics, name, encoded.Topics[name]); err != nil {
			return err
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

	m.Image = state
	return nil
}

// convertValues returns a map with the same keys and converted values.
func convertValues[K comparable, From, To any](values map[K]From, convert func(K, From) To) map[K]To {
	converted := make(map[K]To, len(values))
	for key, value := range values {
		converted[key] = convert(key, value)
	}
	return converted
}

// convertEndpoints converts endpoints to or from their JSON form.
func convertEndpoints[To, From image.Endpoint | endpointJSON](endpoints []From) []To {
	var converted []To
	for _, endpoint := range endpoints {
		converted = append(converted, To(endpoint))
	}
	return converted
}

func encodeVoter(_ int32, v *image.Voter) voterJSON {
	endpoints := convertEndpoints[endpointJSON](v.Endpoints)
	return voterJSON{Directory: v.Directory, Endpoints: endpoints, Versions: v.Versions}
}

func decodeVoter(id int32, v voterJSON) *image.Voter {
	endpoints := convertEndpoints[image.Endpoint](v.Endpoints)
	return &image.Voter{ID: id, Directory: v.Directory, Endpoints: endpoints, Versions: v.Versions}
}

func encodeBroker(_ int32, b *image.Broker) brokerJSON {
	encoded := brokerJSON{
		Epoch:                b.Epoch,
		Incarnation:          b.Incarnation,
		Endpoints:            convertEndpoints[endpointJSON](b.Endpoints),
		Features:             b.Features,
		Fenced:               b.Fenced,
		InControlledShutdown: b.InControlledShutdown,
		MigratingZK:          b.MigratingZK,
		Directories:          b.Directories,
		Cordoned:             b.Cordoned,
	}
	if b.Rack.Valid {
		encoded.Rack = &b.Rack.String
	}
	return encoded
}

func decodeBroker(id int32, b brokerJSON) *image.Broker {
	broker := &image.Broker{
		ID:                   id,
		Epoch:                b.Epoch,
		Incarnation:          b.Incarnation,
		Endpoints:            convertEndpoints[image.Endpoint](b.Endpoints),
		Features:             b.Features,
		Fenced:               b.Fenced,
		InControlledShutdown: b.InControlledShutdown,
		MigratingZK:          b.MigratingZK,
		Directories:          b.Directories,
		Cordoned:             b.Cordoned,
	}
	if b.Rack != nil {
		broker.Rack.String = *b.Rack
		broker.Rack.Valid = true
	}
	return broker
}

func encodeController(_ int32, c *image.Controller) controllerJSON {
	return controllerJSON{
		Incarnation:    c.Incarnation,
		MigrationReady: c.MigrationReady,
		Endpoints:      convertEndpoints[endpointJSON](c.Endpoints),
		Features:       c.Features,
	}
}

func decodeController(id int32, c controllerJSON) *image.Controller {
	return &image.Controller{
		ID:             id,
		Incarnation:    c.Incarnation,
		MigrationReady: c.MigrationReady,
		Endpoints:      convertEndpoints[image.Endpoint](c.Endpoints),
		Features:       c.Features,
	}
}

// encodeTopic converts a topic. It omits a partition's directory IDs if all of them are zero.
func encodeTopic(topic *image.Topic) topicJSON {
	isNonZero := func(id clusterid.ID) bool { return id != clusterid.Zero }

	encoded := topicJSON{ID: topic.ID, Partitions: map[int32]partitionJSON{}}
	for partition := range topic.Partitions() {
		if !slices.ContainsFunc(partition.Directories, isNonZero) {
			partition.Directories = nil
		}
		encoded.Partitions[partition.ID] = partitionJSON(partition)
	}
	return encoded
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

// encodeConfigs returns the dynamic configs of one type of resource, by resource name.
func encodeConfigs(state *image.Image, resourceType int8) map[string]map[string]string {
	configs := map[string]map[string]string{}
	for resource, values := range state.Configs {
		if resource.Type == resourceType {
			configs[resource.Name] = values
		}
	}
	return configs
}
