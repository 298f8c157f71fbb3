package image

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Node is a place in a tree of paths: a directory, or a leaf with a value. Trees are made on the way, so that a large image
// costs nothing where nobody looks. A nil Node has neither names nor a value.
type Node struct {
	list   func() []string
	child  func(name string) *Node
	fields func() []Field
	topic  *Topic
}

// Field is a part of a leaf's value. A leaf that is a single text or number has one field without a name.
type Field struct {
	Name   string
	Value  any  // a string, bool, int64, float64, or a slice or map that encoding/json can print
	Secret bool // the value is shown only when asked for
}

// Dir returns a directory: list gives the names in it in any order, child the node of a name, or nil.
func Dir(list func() []string, child func(name string) *Node) *Node {
	return &Node{list: list, child: child}
}

// Leaf returns a leaf whose value is made when it is asked for.
func Leaf(fields func() []Field) *Node { return &Node{fields: fields} }

// Scalar returns a leaf that is a single text or number.
func Scalar(value any) *Node {
	return Leaf(func() []Field { return []Field{{Value: value}} })
}

// Nodes are what a directory holds, by name. One that is nil is only listed.
type Nodes map[string]*Node

// Dir returns the directory.
func (n Nodes) Dir() *Node {
	return Dir(func() []string { return slices.Collect(maps.Keys(n)) }, func(name string) *Node { return n[name] })
}

// DirOf returns a directory of what has a key; parse reads the key out of its text.
func DirOf[K comparable, V any](m map[K]V, parse func(string) (K, error), node func(V) *Node) *Node {
	return Dir(func() []string {
		names := make([]string, 0, len(m))
		for key := range m {
			names = append(names, fmt.Sprint(key))
		}
		return names
	}, func(name string) *Node {
		key, err := parse(name)
		if v, ok := m[key]; ok && err == nil {
			return node(v)
		}
		return nil
	})
}

// ByName returns the key of what is called by its name, for [DirOf].
func ByName(name string) (string, error) { return name, nil }

// ByNumber returns the key of what has a number, for [DirOf].
func ByNumber(name string) (int32, error) {
	id, err := strconv.ParseInt(name, 10, 32)
	return int32(id), err
}

// IsDir reports whether the node is a directory.
func (n *Node) IsDir() bool { return n != nil && n.list != nil }

// Topic returns the topic whose directory the node is, or nil. Reading the partitions from
// the topic is much faster than visiting their nodes.
func (n *Node) Topic() *Topic {
	if n == nil {
		return nil
	}
	return n.topic
}

// Names returns the names in a directory in the order it keeps them, which may be none.
func (n *Node) Names() []string {
	if !n.IsDir() {
		return nil
	}
	return n.list()
}

// Sorted returns the names in a directory in the order of people: numbers by size, everything else by letters.
func (n *Node) Sorted() []string { return slices.SortedFunc(slices.Values(n.Names()), Natural) }

// Child returns the node of a name in a directory, or nil.
func (n *Node) Child(name string) *Node {
	if !n.IsDir() {
		return nil
	}
	return n.child(name)
}

// Fields returns the value of a leaf, nil for a directory.
func (n *Node) Fields() []Field {
	if n == nil || n.IsDir() {
		return nil
	}
	return n.fields()
}

// Find returns the node at a path, or nil. Empty elements of the path do not count.
func (n *Node) Find(path string) *Node {
	for name := range strings.SplitSeq(path, "/") {
		if name != "" {
			n = n.Child(name)
		}
	}
	return n
}

// Join returns the path of a name in the directory at a path.
func Join(path, name string) string {
	if strings.HasSuffix(path, "/") {
		return path + name
	}
	return path + "/" + name
}

// Natural compares names: whole numbers by their size and before other names, other names by letters.
func Natural(a, b string) int {
	an, bn := isNumber(a), isNumber(b)
	switch {
	case an && bn && len(a) != len(b):
		return len(a) - len(b)
	case an && !bn:
		return -1
	case bn && !an:
		return 1
	}
	return strings.Compare(a, b)
}

func isNumber(s string) bool {
	return s != "" && s[0] <= '9' && strings.Trim(s, "0123456789") == "" && (s[0] != '0' || s == "0")
}

// Shown returns the value of a field as it is printed: a secret is masked unless it is to be shown, and a list that is empty is not null.
func (f Field) Shown(secrets bool) any {
	if f.Secret && !secrets && f.Value != nil {
		return release.Redacted
	}
	if list, ok := f.Value.([]int32); ok && list == nil {
		return []int32{}
	}
	return f.Value
}

// Text returns what is shown of a field as text.
func (f Field) Text(secrets bool) string {
	switch v := f.Shown(secrets).(type) {
	case nil:
		return "-"
	case string:
		return v
	case float64:
		return string(java.AppendDouble(nil, v))
	case int64:
		return strconv.FormatInt(v, 10)
	case []byte:
		return base64.StdEncoding.EncodeToString(v)
	case []int32:
		return "[" + Numbers(v) + "]"
	case []string:
		return "[" + strings.Join(v, ", ") + "]"
	}
	return fmt.Sprint(f.Value)
}

// Line returns the text of a field behind its name and a separator, if it has a name.
func (f Field) Line(separator string, secrets bool) string {
	if f.Name == "" {
		return f.Text(secrets)
	}
	return f.Name + separator + f.Text(secrets)
}

// Numbers joins numbers with commas.
func Numbers(list []int32) string { return string(AppendNumbers(nil, list, ", ")) }

// AppendNumbers appends numbers with a separator between them.
func AppendNumbers(text []byte, list []int32, separator string) []byte {
	for i, n := range list {
		if i > 0 {
			text = append(text, separator...)
		}
		text = strconv.AppendInt(text, int64(n), 10)
	}
	return text
}

// Masked are changes as they are printed as JSON: without their secrets, unless those are to be shown.
func Masked(changes []Change, secrets bool) []Change {
	list := make([]Change, len(changes))
	for i, c := range changes {
		list[i] = Change{Path: c.Path, Operation: c.Operation, Fields: make([]FieldChange, len(c.Fields))}
		for j, f := range c.Fields {
			for _, value := range []*any{&f.Old, &f.New} {
				*value = Field{Value: *value, Secret: f.Secret}.Shown(secrets)
				if n, ok := (*value).(float64); ok && (math.IsInf(n, 0) || math.IsNaN(n)) { // JSON has no such numbers
					*value = fmt.Sprint(n)
				}
			}
			list[i].Fields[j] = f
		}
	}
	return list
}

// The types of resources that have configurations (org.apache.kafka.common.config.ConfigResource.Type).
const (
	TopicConfig         int8 = 2
	BrokerConfig        int8 = 4
	BrokerLoggerConfig  int8 = 8
	ClientMetricsConfig int8 = 16
	GroupConfig         int8 = 32
)

// The SCRAM mechanisms (org.apache.kafka.clients.admin.ScramMechanism).
const (
	ScramSHA256 int8 = 1
	ScramSHA512 int8 = 2
)

var (
	// ConfigTypes are the names of resource types in paths.
	ConfigTypes = map[int8]string{
		TopicConfig: "topic", BrokerConfig: "broker", BrokerLoggerConfig: "broker-logger",
		ClientMetricsConfig: "client-metrics", GroupConfig: "group",
	}
	// Mechanisms are the names of SCRAM mechanisms.
	Mechanisms = map[int8]string{ScramSHA256: "SCRAM-SHA-256", ScramSHA512: "SCRAM-SHA-512"}
	// MigrationStates are the states of the migration from ZooKeeper by number
	// (org.apache.kafka.metadata.migration.ZkMigrationState).
	MigrationStates = []string{"NONE", "MIGRATION", "PRE_MIGRATION", "POST_MIGRATION", "ZK"}
	// SecurityProtocols are their names by number.
	SecurityProtocols = []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}
	// ResourceTypes is org.apache.kafka.common.resource.ResourceType by number.
	ResourceTypes = []string{"UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"}
	// PatternTypes is org.apache.kafka.common.resource.PatternType by number.
	PatternTypes = []string{"UNKNOWN", "ANY", "MATCH", "LITERAL", "PREFIXED"}
	// Operations is org.apache.kafka.common.acl.AclOperation by number.
	Operations = []string{
		"UNKNOWN", "ANY", "ALL", "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION",
		"DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE", "CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT",
	}
	// Permissions is org.apache.kafka.common.acl.AclPermissionType by number.
	Permissions = []string{"UNKNOWN", "ANY", "DENY", "ALLOW"}
	// RecoveryStates are the names of Recovered and Recovering.
	RecoveryStates = []string{"RECOVERED", "RECOVERING"}
)

// Name returns the name of a number in one of the lists of names, or the first of them (UNKNOWN) for others.
func Name(names []string, number int8) string {
	if number < 0 || int(number) >= len(names) {
		return names[0]
	}
	return names[number]
}

// ByPlace compares two names by their numbers in one of the lists of names.
func ByPlace(names []string, a, b string) int { return slices.Index(names, a) - slices.Index(names, b) }

// NameOr returns the name of a number, or the number.
func NameOr(names map[int8]string, number int8) string {
	if name, ok := names[number]; ok {
		return name
	}
	return strconv.Itoa(int(number))
}

// ProtocolName returns the name of a security protocol, empty when it is not known.
func ProtocolName(number int16) string {
	if number < 0 {
		return ""
	}
	if int(number) >= len(SecurityProtocols) {
		return strconv.Itoa(int(number))
	}
	return SecurityProtocols[number]
}

// Redacted names a secret in whose place is [release.Redacted], such as "SCRAM user alice": the state is that of an incident
// bundle, and a node that is made of it would have lost what it stands for. It is "" when there is none.
func (i *Image) Redacted() string {
	var found []string
	for user, c := range i.Users {
		if c.Redacted() {
			found = append(found, "SCRAM user "+user.Name)
		}
	}
	for _, configs := range i.Configs {
		for name, value := range configs {
			if RedactedValue(value) {
				found = append(found, "configuration "+name)
			}
		}
	}
	if len(found) == 0 {
		return ""
	}
	return slices.Min(found)
}

// Redacted reports whether [release.Redacted] stands in the place of the salt or the key.
func (c *Credential) Redacted() bool {
	marker := []byte(release.Redacted)
	return bytes.HasPrefix(c.StoredKey, marker) || bytes.HasPrefix(c.Salt, marker)
}

// RedactedValue reports whether [release.Redacted] stands in the place of a configuration's value, or of a part of it.
func RedactedValue(value string) bool { return strings.Contains(value, release.Redacted) }
