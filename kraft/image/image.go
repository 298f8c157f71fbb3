// Package image replays the records of a metadata log into the cluster state that they
// describe. An [Image] corresponds to org.apache.kafka.image.MetadataImage, which every
// node holds in memory. It also includes the state of the Raft layer: the leader, the
// voters and kraft.version.
//
//	metalog.Records ──► Builder.Apply ──► Image
//	                        │
//	                        └─► Problem (a record that contradicts the state)
//
// # Replay
//
// [Load] and [States] read the state at an offset of a log. Both use a [Builder], which
// applies records in order. Records between BeginTransaction and EndTransaction take
// effect atomically at the end, and are discarded if the transaction is aborted or never
// ends (KIP-868). A record that cannot be applied is reported as a [Problem] and skipped,
// as Kafka's loader does after logging a fault. Corrupt data is an error, unless the caller
// uses [LoadSkippingDamage] or sets [Options.Damaged].
//
// # Memory
//
// A partition takes 32 bytes, and each distinct list of replicas or directories is stored
// once, so a million partitions fit in 100 MB.
package image

import (
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// MetadataVersionFeature is the feature that determines the versions of new records.
const MetadataVersionFeature = release.MetadataVersionFeature

// Image is the state of a cluster at one offset of its metadata log. Readers must not
// modify it.
type Image struct {
	Provenance   Provenance
	Leader       Leader // the active controller, from the last LeaderChange record
	KRaftVersion int16  // the level of kraft.version, 0 before KIP-853
	Voters       map[int32]*Voter
	Features     map[string]int16 // the finalized levels by name, including metadata.version
	Migration    *int8            // index into MigrationStates; nil if never recorded
	Brokers      map[int32]*Broker
	Controllers  map[int32]*Controller
	Topics       Topics
	Configs      map[Resource]map[string]string // the dynamic configurations of each resource
	Quotas       map[string]*Quota              // by QuotaEntityName
	ProducerIDs  *int64                         // the first ID of the next block; nil if none was allocated
	ACLs         map[metadata.UUID]*ACL
	Users        map[User]*Credential
	Tokens       map[string]*Token // by token ID

	// ElectionVoters has the voters in the last LeaderChange record; see [Image.VoterIDs].
	ElectionVoters []int32

	// Extensions lists what the replayed records contain that kraftctl does not understand, and
	// that the other fields therefore lack.
	Extensions metalog.Extensions
}

// New returns an empty image, the state before the first record.
func New() *Image {
	return &Image{
		Provenance:  Provenance{Offset: -1, Epoch: -1, Timestamp: -1},
		Leader:      unknownLeader,
		Voters:      map[int32]*Voter{},
		Features:    map[string]int16{},
		Brokers:     map[int32]*Broker{},
		Controllers: map[int32]*Controller{},
		Topics:      newTopics(),
		Configs:     map[Resource]map[string]string{},
		Quotas:      map[string]*Quota{},
		ACLs:        map[metadata.UUID]*ACL{},
		Users:       map[User]*Credential{},
		Tokens:      map[string]*Token{},
	}
}

// IsIncomplete reports whether the replay has skipped a record of an unknown type or version.
func (img *Image) IsIncomplete() bool {
	return img.Extensions.Has(metalog.UnknownType, metalog.UnknownVersion)
}

// UnreadRecords returns the skipped records that a newer Kafka version may have written. It omits
// the record types of a recognized distribution.
func (img *Image) UnreadRecords() metalog.Extensions {
	if _, isOther := metalog.DistributionOf(img.Features); isOther {
		return img.Extensions.Only(metalog.UnknownVersion)
	}
	return img.Extensions.Records()
}

// clientRecords are the types that affect only what clients may do.
var clientRecords = []metadata.Record{
	(*metadata.AccessControlEntryRecord)(nil), (*metadata.RemoveAccessControlEntryRecord)(nil),
	(*metadata.UserScramCredentialRecord)(nil), (*metadata.RemoveUserScramCredentialRecord)(nil),
	(*metadata.DelegationTokenRecord)(nil), (*metadata.RemoveDelegationTokenRecord)(nil),
	(*metadata.ClientQuotaRecord)(nil), (*metadata.ProducerIdsRecord)(nil),
}

// HiddenChanges returns the [Image.UnreadRecords] that may have changed a node, a partition or a
// configuration. Unless the result is empty, the image proves nothing about any of those.
func (img *Image) HiddenChanges() metalog.Extensions {
	return slices.DeleteFunc(img.UnreadRecords(), func(e metalog.Extension) bool {
		hasType := func(r metadata.Record) bool { return e.Type == metalog.RecordType{Number: r.APIKey()} }
		return slices.ContainsFunc(clientRecords, hasType)
	})
}

// MetadataVersionName returns the name of the finalized metadata.version, or its level if no
// known Kafka version has that level. It returns "" if the feature is not finalized.
func (img *Image) MetadataVersionName() string {
	level, ok := img.Features[MetadataVersionFeature]
	if !ok {
		return ""
	}
	if name := release.MetadataVersionName(level); name != "" {
		return name
	}
	return strconv.Itoa(int(level))
}

// clone returns a copy that is independent of img during replay.
func (img *Image) clone() *Image {
	c := *img

	// Replay replaces the values of these maps, so the values can be shared.
	c.Voters = maps.Clone(img.Voters)
	c.Features = maps.Clone(img.Features)
	c.Controllers = maps.Clone(img.Controllers)
	c.ACLs = maps.Clone(img.ACLs)
	c.Users = maps.Clone(img.Users)
	c.Tokens = maps.Clone(img.Tokens)

	// Replay modifies these values in place.
	c.Brokers = cloneEach(img.Brokers, func(b *Broker) *Broker { return new(*b) })
	c.Configs = cloneEach(img.Configs, maps.Clone)
	c.Quotas = cloneEach(img.Quotas, func(q *Quota) *Quota {
		return &Quota{Entity: q.Entity, Values: maps.Clone(q.Values)}
	})
	c.Topics = img.Topics.clone()
	c.Extensions = slices.Clone(img.Extensions)
	return &c
}

// cloneEach copies a map and applies clone to each value.
func cloneEach[K comparable, V any](m map[K]V, clone func(V) V) map[K]V {
	copied := maps.Clone(m)
	for k, v := range copied {
		copied[k] = clone(v)
	}
	return copied
}

// Provenance identifies the last record that an image includes. All fields are -1 in an
// empty image.
type Provenance struct {
	Offset    int64
	Epoch     int32
	Timestamp int64 // milliseconds since the Unix epoch
}

// Leader identifies the active controller. All fields are -1 if it is unknown.
type Leader struct {
	ID     int32
	Epoch  int32
	Offset int64 // the offset of its LeaderChange record
}

// Voter is a member of a dynamic quorum (KIP-853).
type Voter struct {
	ID        int32
	Directory metadata.UUID
	Endpoints []Endpoint
	Versions  Range // the levels of kraft.version that the voter supports
}

// Endpoint is an address of a node.
type Endpoint struct {
	Name     string `json:"name"`
	Host     string `json:"host"`
	Port     uint16 `json:"port"`
	Protocol int16  `json:"-"` // the ID of the security protocol, -1 if unknown
}

// Address returns host:port, with brackets around an IPv6 host.
func (e Endpoint) Address() string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

// String formats the endpoint as "NAME://host:port". The security protocol follows in
// parentheses if it differs from the listener name.
func (e Endpoint) String() string {
	text := e.Name + "://" + e.Address()
	if protocol := ProtocolName(e.Protocol); protocol != "" && protocol != e.Name {
		text += " (" + protocol + ")"
	}
	return text
}

// Range is the inclusive range of feature levels that a node supports.
type Range struct {
	Min int16 `json:"min"`
	Max int16 `json:"max"`
}

// Has reports whether a level is in the range.
func (r Range) Has(level int16) bool { return r.Min <= level && level <= r.Max }

// String formats the range as Kafka does: "1-30", or "1" for a single level.
func (r Range) String() string {
	if r.Min == r.Max {
		return strconv.Itoa(int(r.Min))
	}
	return strconv.Itoa(int(r.Min)) + "-" + strconv.Itoa(int(r.Max))
}

// DirectoriesOf returns the directory IDs that a node has as a voter and as a broker. An ID can occur
// twice. The voters of a static quorum have none.
func (img *Image) DirectoriesOf(nodeID int32) []metadata.UUID {
	var ids []metadata.UUID
	if voter := img.Voters[nodeID]; voter != nil && voter.Directory != (metadata.UUID{}) {
		ids = append(ids, voter.Directory)
	}
	if broker := img.Brokers[nodeID]; broker != nil {
		ids = append(ids, broker.Directories...)
	}
	return ids
}

// Broker is the registration of a broker.
type Broker struct {
	ID                   int32
	Epoch                int64
	Incarnation          metadata.UUID
	Endpoints            []Endpoint
	Features             map[string]Range
	Rack                 metadata.NullString // null when none is configured
	Fenced               bool
	InControlledShutdown bool
	MigratingZK          bool            // the broker still runs on ZooKeeper
	Directories          []metadata.UUID // online log directories, sorted by ID
	Cordoned             []metadata.UUID // closed to new replicas (KIP-1066); nil if not recorded

	// IsNew is true if the replayed log shows that the broker's process has registered, and has not
	// been unfenced since. It is not part of Kafka's image, and a snapshot does not preserve it.
	IsNew bool
}

// IsActive reports whether the broker is neither fenced nor shutting down.
func (b *Broker) IsActive() bool { return !b.Fenced && !b.InControlledShutdown }

// State returns "fenced", "shutting-down" or "up".
func (b *Broker) State() string {
	switch {
	case b.Fenced:
		return "fenced"
	case b.InControlledShutdown:
		return "shutting-down"
	}
	return "up"
}

// Controller is the registration of a controller.
type Controller struct {
	ID             int32
	Incarnation    metadata.UUID
	MigrationReady bool // the controller is configured for the migration from ZooKeeper
	Endpoints      []Endpoint
	Features       map[string]Range
}

// Resource identifies the owner of dynamic configurations, such as a topic or a broker.
type Resource struct {
	Type int8   // the number of org.apache.kafka.common.config.ConfigResource.Type
	Name string // empty for the default of the type
}

// QuotaEntity is one component of the entity that a quota applies to. It either has a
// name or is the default for its type.
type QuotaEntity struct {
	Type    string  `json:"type"` // "user", "client-id" or "ip"
	Name    *string `json:"name,omitempty"`
	Default bool    `json:"default,omitempty"`
}

// Quota holds the client quotas of one entity, by quota key.
type Quota struct {
	Entity []QuotaEntity // sorted by type
	Values map[string]float64
}

// ACL is an access control entry. Its enumerated fields hold Kafka's names, such as those
// in [Operations].
type ACL struct {
	ID           metadata.UUID `json:"-"`
	ResourceType string        `json:"resourceType"`
	PatternType  string        `json:"patternType"`
	ResourceName string        `json:"resourceName"`
	Principal    string        `json:"principal"`
	Host         string        `json:"host"`
	Operation    string        `json:"operation"`
	Permission   string        `json:"permission"`
}

// User names a SCRAM credential.
type User struct {
	Name      string
	Mechanism int8 // ScramSHA256 or ScramSHA512
}

// Credential is a SCRAM credential. All fields except Iterations are secret.
type Credential struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int32
}

// Token is a delegation token. Its HMAC is not in the log.
type Token struct {
	ID        string    `json:"-"`
	Owner     string    `json:"owner"`
	Requester string    `json:"requester"`
	Renewers  []string  `json:"renewers"`
	Issued    Timestamp `json:"issued"`
	Expires   Timestamp `json:"expires"`
	Max       Timestamp `json:"max"` // the token cannot be renewed beyond this time
}
