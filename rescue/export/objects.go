package export

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file defines the exported documents and builds them from an image. The JSON tags
// determine the keys in both JSON and YAML.

// An object is an exported document that can also be added to a script.
type object interface {
	// addTo adds the commands that recreate the object, or records it as lost.
	addTo(s *script)
}

// sections lists the kinds of objects in output order. Topics come first because other
// objects refer to them. Quotas and ACLs come late so that they cannot throttle or lock out
// the script that creates them.
var sections = []struct {
	kind  Kind
	title string
	// visit calls yield for each object, in an order that depends only on the image. The
	// object is valid only until yield returns.
	visit func(img *image.Image, opts *Options, yield func(object))
}{
	{kind: KindTopic, title: "Topics", visit: visitTopics},
	{kind: KindConfig, title: "Configurations", visit: visitResources},
	{kind: KindQuota, title: "Quotas", visit: visitQuotas},
	{kind: KindUser, title: "SCRAM users", visit: visitUsers},
	{kind: KindToken, title: "Delegation tokens", visit: visitTokens},
	{kind: KindACL, title: "ACLs", visit: visitACLs},
}

// header holds the fields with which every document starts.
type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       Kind   `json:"kind"`
}

func newHeader(kind Kind) header {
	return header{APIVersion: APIVersion, Kind: kind}
}

// origin is the first document of an export. It describes the source of the others.
type origin struct {
	header
	Spec struct {
		Tool     string           `json:"tool"`
		Source   string           `json:"source"`
		Offset   int64            `json:"offset"` // of the last metadata record in the image
		Epoch    int32            `json:"epoch"`
		Time     string           `json:"time"`
		Complete bool             `json:"complete"` // the metadata log has no damaged parts
		Kinds    []Kind           `json:"kinds"`
		Features map[string]int16 `json:"features"`
	} `json:"spec"`
}

// newOrigin returns the document that describes img and how it was exported.
func newOrigin(img *image.Image, opts *Options) *origin {
	doc := &origin{header: newHeader(KindExport)}
	doc.Spec.Tool = opts.Tool
	doc.Spec.Source = opts.Origin
	doc.Spec.Offset = img.Provenance.Offset
	doc.Spec.Epoch = img.Provenance.Epoch
	doc.Spec.Time = image.FormatTime(img.Provenance.Timestamp)
	doc.Spec.Complete = opts.DamagedParts == 0
	doc.Spec.Kinds = slices.Sorted(slices.Values(opts.Kinds))
	doc.Spec.Features = img.Features
	return doc
}

// internalTopics are the topics that brokers create automatically
// (org.apache.kafka.common.internals.Topic, TopicBasedRemoteLogMetadataManager).
var internalTopics = map[string]bool{
	"__consumer_offsets":    true,
	"__transaction_state":   true,
	"__share_group_state":   true,
	"__remote_log_metadata": true,
}

// topic is the document for a topic, including its configuration and replica assignment.
type topic struct {
	header
	Metadata struct {
		Name string `json:"name"`
		ID   string `json:"id"`
	} `json:"metadata"`
	Spec struct {
		Partitions        int  `json:"partitions"`
		ReplicationFactor int  `json:"replicationFactor"`
		Internal          bool `json:"internal"`
		configs
		Assignment []placement `json:"assignment"`
	} `json:"spec"`
}

// placement holds the replicas of a partition. Adding and Removing are set only during a
// reassignment.
type placement struct {
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
	Adding    []int32 `json:"adding,omitempty"`
	Removing  []int32 `json:"removing,omitempty"`
}

func (p placement) isReassigning() bool {
	return len(p.Adding) > 0 || len(p.Removing) > 0
}

// targetReplicas returns the replicas that remain once any reassignment has completed.
func (p placement) targetReplicas() []int32 {
	if len(p.Removing) == 0 {
		return p.Replicas
	}
	return sliceutil.Reject(p.Replicas, func(id int32) bool { return slices.Contains(p.Removing, id) })
}

// visitTopics yields the topics in opts.Topics, or all topics if that list is nil.
func visitTopics(img *image.Image, opts *Options, yield func(object)) {
	names := opts.Topics
	if names == nil {
		names = img.Topics.Names()
	}

	// All topics reuse one document. Fewer allocations mean fewer garbage collections, each
	// of which has to scan the whole image.
	doc := &topic{header: newHeader(KindTopic)}
	doc.Spec.Assignment = []placement{}
	for _, name := range names {
		t := img.Topics.ByName(name)
		doc.Metadata.Name = name
		doc.Metadata.ID = t.ID.String()
		doc.Spec.Partitions = t.Len()
		doc.Spec.Internal = internalTopics[name]
		doc.Spec.configs = configsOf(img, image.Resource{Type: image.TopicConfig, Name: name}, opts)

		doc.Spec.Assignment = doc.Spec.Assignment[:0]
		for p := range t.Partitions() {
			entry := placement{Partition: p.ID, Replicas: p.Replicas, Adding: p.Adding, Removing: p.Removing}
			if entry.Replicas == nil {
				entry.Replicas = []int32{} // encoded as [] instead of null
			}
			doc.Spec.Assignment = append(doc.Spec.Assignment, entry)
		}
		doc.Spec.ReplicationFactor = commonReplicationFactor(doc.Spec.Assignment)
		yield(doc)
	}
}

// commonReplicationFactor returns the most frequent number of target replicas.
func commonReplicationFactor(partitions []placement) int {
	const maxFactor = 63 // Larger factors are capped, so that the counts need no allocation.
	var counts [maxFactor + 1]int

	mostCommon := 0
	for _, partition := range partitions {
		factor := min(len(partition.targetReplicas()), maxFactor)
		counts[factor]++
		if counts[factor] > counts[mostCommon] {
			mostCommon = factor
		}
	}
	return mostCommon
}

// configs holds the dynamic configuration of a topic or another resource.
type configs struct {
	// Configs may be shared with the image and must not be modified.
	Configs map[string]string `json:"configs"`
	// Hidden lists the sorted keys that were omitted because they are secret or redacted.
	Hidden []string `json:"hiddenConfigs,omitempty"`
	// redacted marks the hidden keys whose values an incident bundle replaced.
	redacted map[string]bool
}

// configsOf returns the configuration of r. It hides redacted values, and also sensitive
// values unless opts.ShowSecrets is set.
func configsOf(img *image.Image, r image.Resource, opts *Options) configs {
	// Few resources have secrets, so the image's map is copied only to remove one.
	all := img.Configs[r]
	c := configs{Configs: all}
	if all == nil {
		c.Configs = map[string]string{}
	}

	// The values of broker loggers are log levels, which are never secret.
	showSensitive := opts.ShowSecrets || r.Type == image.BrokerLoggerConfig
	for key, value := range all {
		isRedacted := image.IsRedactedValue(value)
		isSecret := !showSensitive && release.Sensitive(key)
		if !isRedacted && !isSecret {
			continue
		}

		if c.Hidden == nil {
			c.Configs = maps.Clone(all)
			c.redacted = map[string]bool{}
		}
		delete(c.Configs, key)
		c.Hidden = append(c.Hidden, key)
		c.redacted[key] = isRedacted
	}
	slices.Sort(c.Hidden)
	return c
}

// resource is the document for the configuration of anything but an existing topic.
type resource struct {
	header
	Metadata struct {
		Type    string `json:"type"`
		Name    string `json:"name,omitempty"`
		Default bool   `json:"default,omitempty"`
	} `json:"metadata"`
	Spec configs `json:"spec"`
}

// visitResources yields the configured resources, except for existing topics.
func visitResources(img *image.Image, opts *Options, yield func(object)) {
	var list []image.Resource
	for r := range img.Configs {
		isExportedWithTopic := r.Type == image.TopicConfig && img.Topics.ByName(r.Name) != nil
		if !isExportedWithTopic {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, compareResources)

	for _, r := range list {
		doc := &resource{header: newHeader(KindConfig), Spec: configsOf(img, r, opts)}
		doc.Metadata.Type = image.NameOrNumber(image.ConfigTypes, r.Type)
		doc.Metadata.Name = r.Name
		doc.Metadata.Default = r.Name == ""
		yield(doc)
	}
}

// compareResources orders resources by type and name. The default of a type, whose name is
// empty, comes first.
func compareResources(a, b image.Resource) int {
	switch {
	case a.Type != b.Type:
		return cmp.Compare(a.Type, b.Type)
	case a.Name == "" || b.Name == "":
		return strings.Compare(a.Name, b.Name)
	default:
		return image.CompareNatural(a.Name, b.Name)
	}
}

// quota is the document for the quotas of one entity, such as a user or a client ID.
type quota struct {
	header
	Metadata struct {
		Entity []image.QuotaEntity `json:"entity"`
	} `json:"metadata"`
	Spec struct {
		Quotas map[string]number `json:"quotas"`
	} `json:"spec"`
	name string // the entity's key in image.Image.Quotas, for messages
}

// visitQuotas yields one document per entity that has quotas.
func visitQuotas(img *image.Image, _ *Options, yield func(object)) {
	for _, name := range sliceutil.SortedKeys(img.Quotas) {
		doc := &quota{header: newHeader(KindQuota), name: name}
		doc.Metadata.Entity = img.Quotas[name].Entity
		doc.Spec.Quotas = map[string]number{}
		for key, value := range img.Quotas[name].Values {
			doc.Spec.Quotas[key] = number(value)
		}
		yield(doc)
	}
}

// number is a float that is written without an exponent, because YAML 1.1 parses a value
// such as 1e+06 as a string.
type number float64

// String formats n for java.lang.Double.parseDouble, with which kafka-configs.sh parses quotas.
func (n number) String() string {
	formatted := strconv.FormatFloat(float64(n), 'f', -1, 64)

	// Go writes +Inf and -Inf, but Java expects Infinity and -Infinity.
	formatted = strings.Replace(formatted, "Inf", "Infinity", 1)
	return strings.TrimPrefix(formatted, "+")
}

// MarshalJSON encodes n as a JSON number, or as a string if n is NaN or infinite.
func (n number) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(n)) || math.IsInf(float64(n), 0) {
		return json.Marshal(n.String())
	}
	return []byte(n.String()), nil
}

// user is the document for the SCRAM credentials of one user.
type user struct {
	header
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		Credentials []credential `json:"credentials"`
	} `json:"spec"`
}

// credential is a SCRAM credential. The salt and keys are in base64, and are set only with
// Options.ShowSecrets.
type credential struct {
	Mechanism  string `json:"mechanism"`
	Iterations int32  `json:"iterations"`
	Salt       string `json:"salt,omitempty"`
	StoredKey  string `json:"storedKey,omitempty"`
	ServerKey  string `json:"serverKey,omitempty"`
}

// visitUsers yields one document per user name, with credentials sorted by mechanism.
func visitUsers(img *image.Image, opts *Options, yield func(object)) {
	byMechanism := func(a, b image.User) int { return cmp.Compare(a.Mechanism, b.Mechanism) }
	docs := map[string]*user{}
	for _, key := range slices.SortedFunc(maps.Keys(img.Users), byMechanism) {
		doc := docs[key.Name]
		if doc == nil {
			doc = &user{header: newHeader(KindUser)}
			doc.Metadata.Name = key.Name
			docs[key.Name] = doc
		}

		stored := img.Users[key]
		exported := credential{
			Mechanism:  image.NameOrNumber(image.Mechanisms, key.Mechanism),
			Iterations: stored.Iterations,
		}
		if opts.ShowSecrets && !stored.Redacted() {
			exported.Salt = base64.StdEncoding.EncodeToString(stored.Salt)
			exported.StoredKey = base64.StdEncoding.EncodeToString(stored.StoredKey)
			exported.ServerKey = base64.StdEncoding.EncodeToString(stored.ServerKey)
		}
		doc.Spec.Credentials = append(doc.Spec.Credentials, exported)
	}

	for _, name := range sliceutil.SortedKeys(docs) {
		yield(docs[name])
	}
}

// objectID is the metadata of a document that has an ID instead of a name.
type objectID struct {
	ID string `json:"id"`
}

// token is the document for a delegation token.
type token struct {
	header
	Metadata objectID     `json:"metadata"`
	Spec     *image.Token `json:"spec"`
}

// visitTokens yields the delegation tokens, sorted by ID.
func visitTokens(img *image.Image, _ *Options, yield func(object)) {
	for _, id := range sliceutil.SortedKeys(img.Tokens) {
		yield(&token{header: newHeader(KindToken), Metadata: objectID{ID: id}, Spec: img.Tokens[id]})
	}
}

// acl is the document for an ACL.
type acl struct {
	header
	Metadata objectID   `json:"metadata"`
	Spec     *image.ACL `json:"spec"`
}

// visitACLs yields the ACLs in the order of compareACLs.
func visitACLs(img *image.Image, _ *Options, yield func(object)) {
	list := slices.AppendSeq(make([]*image.ACL, 0, len(img.ACLs)), maps.Values(img.ACLs))
	slices.SortFunc(list, compareACLs)

	doc := &acl{header: newHeader(KindACL)} // reused, as in visitTopics
	for _, a := range list {
		doc.Metadata.ID = a.ID.String()
		doc.Spec = a
		yield(doc)
	}
}

// compareACLs orders ACLs by their content, and uses the ID only to break ties. The early
// returns avoid looking up the position of every enum value in millions of comparisons.
func compareACLs(a, b *image.ACL) int {
	if a.ResourceType != b.ResourceType {
		return image.CompareEnumNames(image.ResourceTypes, a.ResourceType, b.ResourceType)
	}
	if a.PatternType != b.PatternType {
		return image.CompareEnumNames(image.PatternTypes, a.PatternType, b.PatternType)
	}
	if a.ResourceName != b.ResourceName {
		return strings.Compare(a.ResourceName, b.ResourceName)
	}
	return cmp.Or(
		// Permissions are in descending order.
		image.CompareEnumNames(image.Permissions, b.Permission, a.Permission),
		strings.Compare(a.Principal, b.Principal),
		strings.Compare(a.Host, b.Host),
		image.CompareEnumNames(image.Operations, a.Operation, b.Operation),
		slices.Compare(a.ID[:], b.ID[:]),
	)
}
