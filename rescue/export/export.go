// Package export writes the objects of an image (topics, configurations, ACLs, quotas, users) in forms that can be kept, read and
// replayed: YAML and JSON documents, and the command lines of Kafka's own tools that would create the objects in a cluster.
//
//	image.Image ─┬─► documents ─┬─► WriteYAML  one document for each object, "---" between them
//	             │              └─► WriteJSON  one List of the same objects
//	             └─► WriteCommands             kafka-topics.sh, kafka-configs.sh, kafka-acls.sh, kafka-reassign-partitions.sh
//	                   └─► Loss: what no command can create, and why
//
// Everything is written object by object and in an order that depends on the image alone, so that exports of the same state are
// equal byte by byte and those of different states can be compared with diff.
//
// # What Kafka's tools take
//
// The tools have their own grammars inside the shell's, and each has limits; all that follows was seen on real releases:
//
//   - kafka-configs.sh --add-config splits at commas and at "=" outside [ ], removes every bracket and trims
//     (kafka.admin.ConfigCommand.parseConfigsToBeAdded). A value with brackets, or blanks at its ends, goes through
//     --add-config-file /dev/stdin as a line of a properties file.
//   - kafka-topics.sh --config splits at "=", and refuses an empty value and a name its release does not know.
//   - kafka-topics.sh --replica-assignment numbers partitions from 0 and wants the same number of replicas for each
//     (TopicCommand.parseReplicaAssignment). Other assignments are made by kafka-reassign-partitions.sh, which refuses to begin
//     while another reassignment goes on, unless --additional is given.
//   - A controller creates at most 10,000 partitions in one request.
//   - kafka-acls.sh trims names, and refuses an operation that makes no sense for the type of resource
//     (AclEntry.supportedOperations). Several operations, hosts and resources of one command mean all combinations.
//   - A JVM in the POSIX locale turns what is not ASCII in an argument into other characters without a word.
//
// What differs between releases is in tables. Every row was read from the released jars: the help texts of the tools, LogConfig.configNames,
// GroupConfig.configNames, ClientMetricsConfigs, QuotaConfig and AclEntry.supportedOperations.
package export

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// APIVersion is the version of the shape of all documents. It changes when a reader of the old shape would misread the new one.
const APIVersion = "kraftctl/v1"

// Kind is a kind of object.
type Kind string

const (
	KindExport Kind = "Export" // the first document: where the others are from
	KindTopic  Kind = "Topic"
	KindConfig Kind = "Config"
	KindQuota  Kind = "Quota"
	KindUser   Kind = "User"
	KindToken  Kind = "DelegationToken"
	KindACL    Kind = "ACL"
)

// Options say what is exported.
type Options struct {
	Kinds  []Kind   // the kinds of objects wanted; the order of the output does not depend on theirs
	Topics []string // the names of the topics wanted; nil for all
	// ShowSecrets puts SCRAM keys and sensitive configuration values into the output. Those in whose place [release.Redacted] is stay
	// hidden: they are not known.
	ShowSecrets bool
	Origin      string // says where the image is from, for people
	Tool        string // who exports: "kraftctl 1.2"
	// Damaged counts the places of the log that cannot be read, or do not fit the rest: no export of it is known to be complete.
	Damaged int

	// The rest is for commands.
	Release       release.Release // the one whose tools they are for
	Bootstrap     string          // the argument of --bootstrap-server; when empty, it is the shell's variable BOOTSTRAP_SERVER
	CommandConfig string          // the argument of --command-config; none when empty
	Internal      bool
	FactorOnly    bool // leaves the placement of replicas to the cluster
}

// WriteYAML writes the objects of an image as YAML documents. The error is that of out.
func WriteYAML(out io.Writer, img *image.Image, o Options) error {
	head := ""
	if o.Damaged > 0 {
		head = incomplete(o.Damaged)
	}
	newEncoder := func(out io.Writer) encoder { return encode.NewYAMLEncoder(out) }
	return o.write(out, img, newEncoder, head, "\n---\n", "\n")
}

// WriteJSON writes the objects of an image as one JSON object of the kind List, whose items, one on a line, have the shape of the
// documents of WriteYAML. The error is that of out.
func WriteJSON(out io.Writer, img *image.Image, o Options) error {
	newEncoder := func(out io.Writer) encoder { return encode.JSON(out, "") }
	return o.write(out, img, newEncoder, `{"apiVersion":"`+APIVersion+`","kind":"List","items":[`+"\n", ",\n", "\n]}\n")
}

// encoder writes an object, followed by a line break.
type encoder interface{ Encode(object any) error }

// write writes all objects that were asked for, behind what says where they are from. Each goes without its last line break.
func (o *Options) write(
	out io.Writer, img *image.Image, newEncoder func(io.Writer) encoder, before, between, end string,
) (err error) {
	w := bufio.NewWriterSize(out, 1<<16)
	var buf bytes.Buffer
	form := newEncoder(&buf)
	add := func(one any) {
		buf.Reset()
		err = cmp.Or(err, form.Encode(one))
		_, _ = w.WriteString(before) // Flush returns the error
		_, _ = w.Write(bytes.TrimSuffix(buf.Bytes(), []byte("\n")))
		before = between
	}
	add(originOf(img, o))
	for _, part := range parts {
		if slices.Contains(o.Kinds, part.kind) {
			part.all(img, o, func(one object) { add(one) })
		}
	}
	_, _ = w.WriteString(end)
	return cmp.Or(err, w.Flush())
}

// incomplete returns the comment at the head of an export of a log that is damaged or begins too late.
func incomplete(damaged int) string {
	places := strconv.Itoa(damaged) + " parts of the metadata log are unreadable or inconsistent"
	if damaged == 1 {
		places = "part of the metadata log is unreadable or inconsistent"
	}
	return "# INCOMPLETE: " + places + ", so exported objects may be missing or stale.\n"
}

// Reason reports why something cannot be created by commands.
type Reason struct{ What, Why string }

var (
	lostTopicID = &Reason{"topic ID", "Kafka assigns a new ID to every topic that it creates"}
	lostHoles   = &Reason{
		"topic",
		"the partition numbers have gaps, but Kafka's tools number partitions consecutively from 0",
	}
	lostPlacement = &Reason{"topic", "a partition has no replicas to place"}
	lostSecret    = &Reason{"configuration", "the value is secret; pass --show-secrets to include it"}
	lostRedacted  = &Reason{"configuration", "the value was replaced by " + release.Redacted + " when the incident " +
		"bundle was created"}
	lostConfig     = &Reason{"configuration", "kafka-configs.sh or the cluster does not accept the configuration"}
	lostResource   = &Reason{"resource configuration", "kafka-configs.sh cannot configure the resource"}
	lostQuota      = &Reason{"quota", "kafka-configs.sh does not accept the quota"}
	lostCredential = &Reason{
		"SCRAM credential",
		"kafka-configs.sh requires the password, which is not stored in the metadata",
	}
	lostToken = &Reason{"delegation token", "Kafka cannot create a token with its original ID and HMAC"}
	lostACL   = &Reason{"ACL", "kafka-acls.sh does not accept the ACL"}
)

var reasons = []*Reason{
	lostHoles, lostPlacement, lostSecret, lostRedacted, lostConfig, lostResource, lostQuota, lostCredential, lostToken, lostACL, lostTopicID,
}

// Loss is how much of one sort the commands do not create.
type Loss struct {
	*Reason
	Count int
}

// String is the loss in words: "3 SCRAM credentials, because ...".
func (l Loss) String() string { return text.Count(l.Count, l.What) + ", because " + l.Why }

// Result is what WriteCommands wrote.
type Result struct {
	Commands int    // how many commands there are
	Losses   []Loss // what they do not create, each with a comment beginning "# cannot be recreated:" in the output
}

// internalTopics are topics that the cluster makes itself (org.apache.kafka.common.internals.Topic, TopicBasedRemoteLogMetadataManager).
var internalTopics = map[string]bool{
	"__consumer_offsets": true, "__transaction_state": true, "__share_group_state": true, "__remote_log_metadata": true,
}

// entityType is a type of entity of kafka-configs.sh.
type entityType struct {
	release.Range
	name      string
	byDefault bool                    // the type takes --entity-default
	known     release.ResourceConfigs // the names of configurations it takes, nil for any
}

var entityTypes = map[string]entityType{
	"topic":          {release.Since(release.V3_3), "topics", false, release.TopicConfigs},
	"broker":         {release.Since(release.V3_3), "brokers", true, nil},
	"broker-logger":  {release.Since(release.V3_3), "broker-loggers", false, nil},
	"client-metrics": {release.Since(release.V3_7), "client-metrics", false, release.ClientMetricsConfigs},
	"group":          {release.Since(release.V4_0), "groups", false, release.GroupConfigs},
}

var quotaTypes = map[string]string{"user": "users", "client-id": "clients", "ip": "ips"}

var (
	clientQuotas = []string{"consumer_byte_rate", "controller_mutation_rate", "producer_byte_rate", "request_percentage"}
	ipQuotas     = []string{"connection_creation_rate"}
)

var resourceFlags = map[string]string{
	"TOPIC": "--topic", "GROUP": "--group", "CLUSTER": "--cluster", "TRANSACTIONAL_ID": "--transactional-id",
	"DELEGATION_TOKEN": "--delegation-token", "USER": "--user-principal",
}

// clusterName is the only resource of the type CLUSTER (org.apache.kafka.common.resource.Resource.CLUSTER_NAME).
const clusterName = "kafka-cluster"

// refuses returns why kafka-configs.sh does not take a configuration of a type of resource; empty when it does. A name of a broker's that no
// release knows may belong to a plugin.
func (e entityType) refuses(rel release.Release, key string) string {
	known, ok := release.LookupConfigKey(rel, key)
	_, ever := release.ConfigKeyReleases(key)
	broker := e.name == "brokers"
	switch {
	case !configName().MatchString(key):
		return "kafka-configs.sh accepts only letters, digits and ._- in a key"
	case broker && ok && known.Mode == release.ReadOnly:
		return "in Kafka " + rel.String() + " this key can only be set in server.properties"
	case broker && !ok && ever, e.known != nil && !e.known.Knows(rel, key):
		return "Kafka " + rel.String() + " does not support this key"
	}
	return ""
}

// refusesValue returns why a Kafka version rejects the value of a key that it supports, or "".
func (e entityType) refusesValue(rel release.Release, key, value string) string {
	if minimum, isBelow := release.TopicMinimum(rel, key, value); isBelow && e.name == "topics" {
		return "Kafka " + rel.String() + " requires a value of at least " + strconv.FormatInt(minimum, 10)
	}
	return ""
}

// configName is what kafka-configs.sh accepts as a name (ConfigCommand.validatePropsKey).
var configName = text.LazyRegexp(`^[a-zA-Z0-9._-]+$`)
