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

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// object is something of a cluster as encoding/json writes it; YAML is made of that, too.
type object interface {
	// create writes the commands that make another.
	create(s *script)
}

// parts are the kinds of objects in the order in which they are written: what is created first is what the rest needs, no quota slows a
// script down, and no ACL locks it out. An object is valid only until add returns.
var parts = []struct {
	kind  Kind
	title string
	all   func(img *image.Image, o *Options, add func(object)) // makes one after the other, in an order that depends on the image alone
}{
	{KindTopic, "Topics", topics},
	{KindConfig, "Configurations", resources},
	{KindQuota, "Quotas", quotas},
	{KindUser, "SCRAM users", users},
	{KindToken, "Delegation tokens", tokens},
	{KindACL, "ACLs", acls},
}

type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       Kind   `json:"kind"`
}

type origin struct {
	header
	Spec struct {
		Tool     string           `json:"tool"`
		Source   string           `json:"source"`
		Offset   int64            `json:"offset"`
		Epoch    int32            `json:"epoch"`
		Time     string           `json:"time"`
		Complete bool             `json:"complete"`
		Kinds    []Kind           `json:"kinds"`
		Features map[string]int16 `json:"features"`
	} `json:"spec"`
}

func originOf(img *image.Image, o *Options) *origin {
	x := &origin{header: header{APIVersion, KindExport}}
	x.Spec.Tool, x.Spec.Source, x.Spec.Complete, x.Spec.Kinds = o.Tool, o.Origin, o.Damaged == 0, slices.Sorted(slices.Values(o.Kinds))
	x.Spec.Offset, x.Spec.Epoch, x.Spec.Time = img.Provenance.Offset, img.Provenance.Epoch, image.Time(img.Provenance.Timestamp)
	x.Spec.Features = img.Features
	return x
}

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

// placement are the replicas of a partition; adding and removing are reported only while it is being reassigned.
type placement struct {
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
	Adding    []int32 `json:"adding,omitempty"`
	Removing  []int32 `json:"removing,omitempty"`
}

// target returns the replicas when the reassignment is done.
func (p *placement) target() []int32 {
	if len(p.Removing) == 0 {
		return p.Replicas
	}
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(p.Removing, id) })
}

func topics(img *image.Image, o *Options, add func(object)) {
	names := o.Topics
	if names == nil {
		names = img.Topics.Names()
	}

	// All topics share one object, because each garbage collection has to scan the whole image.
	x := &topic{header: header{APIVersion, KindTopic}}
	x.Spec.Assignment = []placement{}
	for _, name := range names {
		t := img.Topics.ByName(name)
		x.Metadata.Name, x.Metadata.ID = name, t.ID.String()
		x.Spec.Partitions, x.Spec.Internal = t.Len(), internalTopics[name]
		x.Spec.configs = configsOf(img, image.Resource{Type: image.TopicConfig, Name: name}, o)
		x.Spec.Assignment = x.Spec.Assignment[:0]
		x.Spec.ReplicationFactor = 0
		var count [64]int
		for p := range t.Partitions() {
			one := placement{p.ID, p.Replicas, p.Adding, p.Removing}
			if one.Replicas == nil {
				one.Replicas = []int32{} // null would be none
			}
			x.Spec.Assignment = append(x.Spec.Assignment, one)
			n := min(len(one.target()), len(count)-1)
			if count[n]++; count[n] > count[x.Spec.ReplicationFactor] { // that of most partitions
				x.Spec.ReplicationFactor = n
			}
		}
		add(x)
	}
}

type configs struct {
	Configs  map[string]string `json:"configs"`                 // may belong to the image, and must not be modified
	Hidden   []string          `json:"hiddenConfigs,omitempty"` // the names of those whose values are secret and were not asked for, or not known
	redacted map[string]bool   // those of them in whose place an incident bundle has [release.Redacted]
}

func configsOf(img *image.Image, r image.Resource, o *Options) configs {
	// Few resources have secrets, so the image's map is copied only to remove one.
	all := img.Configs[r]
	c := configs{Configs: all}
	if all == nil {
		c.Configs = map[string]string{}
	}

	secrets := o.ShowSecrets || r.Type == image.BrokerLoggerConfig
	for key, value := range all {
		isRedacted := image.RedactedValue(value)
		if !isRedacted && (secrets || !release.Sensitive(key)) {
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

// resource is what has configurations, other than a topic that exists.
type resource struct {
	header
	Metadata struct {
		Type    string `json:"type"`
		Name    string `json:"name,omitempty"`
		Default bool   `json:"default,omitempty"`
	} `json:"metadata"`
	Spec configs `json:"spec"`
}

func resources(img *image.Image, o *Options, add func(object)) {
	var list []image.Resource
	for r := range img.Configs {
		isExportedWithTopic := r.Type == image.TopicConfig && img.Topics.ByName(r.Name) != nil
		if !isExportedWithTopic {
			list = append(list, r)
		}
	}

	slices.SortFunc(list, func(a, b image.Resource) int { // the default of a type comes first
		return cmp.Or(cmp.Compare(a.Type, b.Type), min(len(a.Name), 1)-min(len(b.Name), 1), image.Natural(a.Name, b.Name))
	})
	for _, r := range list {
		x := &resource{header: header{APIVersion, KindConfig}, Spec: configsOf(img, r, o)}
		x.Metadata.Type, x.Metadata.Name, x.Metadata.Default = image.NameOr(image.ConfigTypes, r.Type), r.Name, r.Name == ""
		add(x)
	}
}

type quota struct {
	header
	Metadata struct {
		Entity []image.QuotaEntity `json:"entity"`
	} `json:"metadata"`
	Spec struct {
		Quotas map[string]number `json:"quotas"`
	} `json:"spec"`
	name string // that of the entity in paths
}

func quotas(img *image.Image, _ *Options, add func(object)) {
	for _, name := range slices.Sorted(maps.Keys(img.Quotas)) {
		x := &quota{header: header{APIVersion, KindQuota}, name: name}
		x.Metadata.Entity, x.Spec.Quotas = img.Quotas[name].Entity, map[string]number{}
		for key, value := range img.Quotas[name].Values {
			x.Spec.Quotas[key] = number(value)
		}
		add(x)
	}
}

// number is a number that is written without an exponent, which YAML 1.1 takes for a text where it has no point ("1e+06").
type number float64

// String is the number as java.lang.Double.parseDouble, which kafka-configs.sh reads quotas with, takes it.
func (n number) String() string {
	text := strconv.FormatFloat(float64(n), 'f', -1, 64)
	return strings.TrimPrefix(strings.Replace(text, "Inf", "Infinity", 1), "+")
}

// MarshalJSON writes it as a number, or, where JSON has none, as a text.
func (n number) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(n)) || math.IsInf(float64(n), 0) {
		return json.Marshal(n.String())
	}
	return []byte(n.String()), nil
}

type user struct {
	header
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		Credentials []credential `json:"credentials"`
	} `json:"spec"`
}

type credential struct {
	Mechanism  string `json:"mechanism"`
	Iterations int32  `json:"iterations"`
	Salt       string `json:"salt,omitempty"`
	StoredKey  string `json:"storedKey,omitempty"`
	ServerKey  string `json:"serverKey,omitempty"`
}

func users(img *image.Image, o *Options, add func(object)) {
	byName := map[string]*user{}
	for _, u := range slices.SortedFunc(maps.Keys(img.Users), func(a, b image.User) int { return cmp.Compare(a.Mechanism, b.Mechanism) }) {
		x := byName[u.Name]
		if x == nil {
			x = &user{header: header{APIVersion, KindUser}}
			x.Metadata.Name, byName[u.Name] = u.Name, x
		}
		c := img.Users[u]
		one := credential{Mechanism: image.NameOr(image.Mechanisms, u.Mechanism), Iterations: c.Iterations}
		if o.ShowSecrets && !c.Redacted() {
			encode := base64.StdEncoding.EncodeToString
			one.Salt, one.StoredKey, one.ServerKey = encode(c.Salt), encode(c.StoredKey), encode(c.ServerKey)
		}
		x.Spec.Credentials = append(x.Spec.Credentials, one)
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		add(byName[name])
	}
}

type objectID struct {
	ID string `json:"id"`
}

type token struct {
	header
	Metadata objectID     `json:"metadata"`
	Spec     *image.Token `json:"spec"`
}

func tokens(img *image.Image, _ *Options, add func(object)) {
	for _, id := range slices.Sorted(maps.Keys(img.Tokens)) {
		add(&token{header{APIVersion, KindToken}, objectID{id}, img.Tokens[id]})
	}
}

type acl struct {
	header
	Metadata objectID   `json:"metadata"`
	Spec     *image.ACL `json:"spec"`
}

// acls are in an order that does not depend on their IDs, but for equal ones.
func acls(img *image.Image, _ *Options, add func(object)) {
	list := slices.AppendSeq(make([]*image.ACL, 0, len(img.ACLs)), maps.Values(img.ACLs))
	slices.SortFunc(list, compareACLs)

	x := &acl{header: header{APIVersion, KindACL}} // shared, like the object for topics
	for _, a := range list {
		x.Metadata.ID = a.ID.String()
		x.Spec = a
		add(x)
	}
}

// compareACLs returns at the first field that differs. cmp.Or would look up the position
// of every enumeration value in each of millions of comparisons.
func compareACLs(a, b *image.ACL) int {
	if a.ResourceType != b.ResourceType {
		return image.ByPlace(image.ResourceTypes, a.ResourceType, b.ResourceType)
	}
	if a.PatternType != b.PatternType {
		return image.ByPlace(image.PatternTypes, a.PatternType, b.PatternType)
	}
	if a.ResourceName != b.ResourceName {
		return strings.Compare(a.ResourceName, b.ResourceName)
	}
	return cmp.Or(
		image.ByPlace(image.Permissions, b.Permission, a.Permission),
		strings.Compare(a.Principal, b.Principal),
		strings.Compare(a.Host, b.Host),
		image.ByPlace(image.Operations, a.Operation, b.Operation),
		slices.Compare(a.ID[:], b.ID[:]),
	)
}
