// Package image turns the records of a metadata log into the state of the cluster they describe: what every node of the
// cluster holds in memory as org.apache.kafka.image.MetadataImage, and beyond it what only the Raft layer knows (leader,
// voters, kraft.version), what registrations of controllers say, and who took which block of producer IDs.
//
//	metalog.Records ──► Builder.Apply ──► Image ──► Root (tree of paths) ──► Diff, find, print
//	                        │
//	                        └─► Problem: what a node would say of a record that does not fit the state
//
// # Replay
//
// [Builder] applies records one after the other. Records between BeginTransaction and EndTransaction take effect together
// at the end, and not at all when the transaction is aborted or never ends (KIP-868). A record that does not fit is left
// out, as Kafka's own loader does after logging a fault, and reported as a [Problem].
//
// # Paths
//
// Everything in an image has a path that stays the same from release to release:
//
//	/brokers/3                   /configs/topic/foo/retention.ms    /topics/byName/foo/0
//	/controllers/1               /configs/broker/<default>/…        /topics/byId/UUID/0
//	/voters/1                    /quotas/user(alice)/…              /users/alice/SCRAM-SHA-256
//	/features/metadata.version   /acls/UUID                         /tokens/ID
//	/quorum, /producerIds, /migration, /provenance
//
// A secret (SCRAM keys, sensitive configuration values) is a [Field] with Secret set; whoever prints it must ask for it.
//
// # Memory
//
// A partition takes 32 bytes, and every list of replicas or directories is kept once: a million partitions fit in 100 MB.
package image

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// MetadataVersionFeature is the feature that says at which version records are written.
const MetadataVersionFeature = release.MetadataVersionFeature

// Image is the state of a cluster after a record. It must not be changed by those who read it.
type Image struct {
	Provenance   Provenance
	Leader       Leader // the active controller, by the last LeaderChange
	KRaftVersion int16  // the level of kraft.version, 0 before KIP-853
	Voters       map[int32]*Voter
	Features     map[string]int16 // the finalized levels by name, metadata.version among them
	Migration    *int8
	Brokers      map[int32]*Broker
	Controllers  map[int32]*Controller
	Topics       Topics
	Configs      map[Resource]map[string]string
	Quotas       map[string]*Quota
	ProducerIDs  *int64 // the first producer ID of the next block; nil before the first. Snapshots do not say who asked for the last one
	ACLs         map[metadata.UUID]*ACL
	Users        map[User]*Credential
	Tokens       map[string]*Token
}

// New returns the image before the first record.
func New() *Image {
	return &Image{
		Provenance: Provenance{Offset: -1, Epoch: -1, Timestamp: -1}, Leader: Leader{ID: -1, Epoch: -1, Offset: -1},
		Voters: map[int32]*Voter{}, Features: map[string]int16{}, Brokers: map[int32]*Broker{}, Controllers: map[int32]*Controller{},
		Topics:  newTopics(),
		Configs: map[Resource]map[string]string{}, Quotas: map[string]*Quota{}, ACLs: map[metadata.UUID]*ACL{},
		Users: map[User]*Credential{}, Tokens: map[string]*Token{},
	}
}

// clone returns a copy that stays as it is when records are applied to the image. It has the partitions of those topics only that has wants.
func (img *Image) clone(has func(topic metadata.UUID) bool) *Image {
	c, l := *img, img.Topics.lists
	c.Voters, c.Features, c.Controllers = maps.Clone(img.Voters), maps.Clone(img.Features), maps.Clone(img.Controllers)
	c.ACLs, c.Users, c.Tokens = maps.Clone(img.ACLs), maps.Clone(img.Users), maps.Clone(img.Tokens)
	c.Brokers = cloneEach(img.Brokers, func(b *Broker) *Broker { return new(*b) })
	c.Configs = cloneEach(img.Configs, maps.Clone)
	c.Quotas = cloneEach(img.Quotas, func(q *Quota) *Quota { return &Quota{Entity: q.Entity, Values: maps.Clone(q.Values)} })
	c.Topics.free, c.Topics.lists = nil, &lists{ids: l.ids.clone(), dirs: l.dirs.clone(), rare: l.rare.clone()}
	c.Topics.sorted = new(atomic.Pointer[[]*Topic])
	c.Topics.byID = cloneEach(img.Topics.byID, func(t *Topic) *Topic {
		copied := &Topic{ID: t.ID, Name: t.Name, lists: c.Topics.lists}
		if has(t.ID) {
			copied.dense = slices.Clone(t.dense)
			copied.sparse = cloneEach(t.sparse, func(p *partition) *partition { return new(*p) })
		}
		return copied
	})
	c.Topics.byName = cloneEach(img.Topics.byName, func(t *Topic) *Topic { return c.Topics.byID[t.ID] })
	return &c
}

func cloneEach[K comparable, V any](m map[K]V, clone func(V) V) map[K]V {
	m = maps.Clone(m)
	for k, v := range m {
		m[k] = clone(v)
	}
	return m
}

// Provenance names the last record of a state.
type Provenance struct {
	// Offset, Epoch and Timestamp (ms since 1970) are those of the record, each -1 before the first.
	Offset    int64
	Epoch     int32
	Timestamp int64
}

// Leader is an active controller.
type Leader struct {
	ID int32
	// Epoch is its term, and Offset where its LeaderChange stands.
	Epoch  int32
	Offset int64
}

// Voter is a voter of a quorum whose voters are in the log (KIP-853).
type Voter struct {
	ID        int32
	Directory metadata.UUID
	Endpoints []Endpoint
	Versions  Range // the levels of kraft.version it knows
}

// Endpoint is an address of a node.
type Endpoint struct {
	Name     string `json:"name"`
	Host     string `json:"host"`
	Port     uint16 `json:"port"`
	Protocol int16  `json:"-"` // the ID of the security protocol, -1 where it is not known
}

// Range is the levels of a feature that a node knows.
type Range struct {
	Min int16 `json:"min"`
	Max int16 `json:"max"`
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
	Directories          []metadata.UUID // its log directories that work, sorted by ID
	Cordoned             []metadata.UUID // those of them that get no new replicas; nil where the record does not say (KIP-1066)
}

// Controller is the registration of a controller.
type Controller struct {
	ID             int32
	Incarnation    metadata.UUID
	MigrationReady bool // the controller is configured for the migration from ZooKeeper
	Endpoints      []Endpoint
	Features       map[string]Range
}

// Resource is what configurations belong to.
type Resource struct {
	Type int8   // the number of org.apache.kafka.common.config.ConfigResource.Type
	Name string // empty for the default of the type
}

// QuotaEntity is a part of whom a quota is for: one with a name, or the default of its type.
type QuotaEntity struct {
	Type    string  `json:"type"` // "user", "client-id" or "ip"
	Name    *string `json:"name,omitempty"`
	Default bool    `json:"default,omitempty"`
}

// Quota is the quotas of one entity.
type Quota struct {
	Entity []QuotaEntity // sorted by type
	Values map[string]float64
}

// ACL is an access control entry. Types, operation and permission have the names of Kafka's enumerations, such as [Operations].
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
	Mechanism int8 // 1 for SCRAM-SHA-256 and 2 for SCRAM-SHA-512
}

// Credential is a SCRAM credential; all but Iterations is secret.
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
	Max       Timestamp `json:"max"`
}
