package release

import (
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/internal/text"
)

// ConfigType is the type ConfigDef parses a value as.
type ConfigType int8

// The types of ConfigDef.Type that server keys use.
const (
	TypeString ConfigType = iota
	TypeInt
	TypeLong
	TypeShort
	TypeDouble
	TypeBoolean
	TypeList
	TypePassword
	TypeClass
)

// String is Kafka's name of the type, as its messages print it.
func (t ConfigType) String() string {
	return [...]string{"STRING", "INT", "LONG", "SHORT", "DOUBLE", "BOOLEAN", "LIST", "PASSWORD", "CLASS"}[t]
}

// ConfigCheck is the validator a key has besides its type.
type ConfigCheck string

// The validators, named as ConfigDef names them or by what they look at.
const (
	// CheckNone accepts every value of the type.
	CheckNone  ConfigCheck = ""
	CheckRange ConfigCheck = "Range" // ConfigDef.Range over Min and Max
	// CheckValidString wants one of Values, CheckValidStringFold in any case.
	CheckValidString     ConfigCheck = "ValidString"
	CheckValidStringFold ConfigCheck = "ValidStringFold"
	CheckValidList       ConfigCheck = "ValidList" // wants every item to be one of Values
	// CheckDistinctList is ValidList since KIP-1161 (4.2): no empty item, duplicates removed with a warning,
	// and an empty list only with EmptyAllowed. Without Values any item will do.
	CheckDistinctList ConfigCheck = "DistinctList"
	CheckNonEmpty     ConfigCheck = "NonEmpty" // wants a text of at least one character
	CheckNonNull      ConfigCheck = "NonNull"  // wants any text
	// CheckVoters is the syntax of controller.quorum.voters, CheckBootstrap of controller.quorum.bootstrap.servers.
	CheckVoters          ConfigCheck = "Voters"
	CheckBootstrap       ConfigCheck = "Bootstrap"
	CheckMetadataVersion ConfigCheck = "MetadataVersion" // wants one of Values, or the short form of one
	CheckGzipLevel       ConfigCheck = "GzipLevel"       // wants 1 to 9, or -1
	CheckPoolSize        ConfigCheck = "PoolSize"        // wants at least 1, or -1 for "as another key says"
)

// ConfigDefault reports what a key is when the file does not give it.
type ConfigDefault int8

const (
	DefaultValue    ConfigDefault = iota // the text in Default
	DefaultNull                          // no value
	DefaultRequired                      // an error: the key must be given
)

// UpdateMode is how a key can be changed while the node runs.
type UpdateMode int8

// The update modes, as Kafka's documentation names them.
const (
	ReadOnly UpdateMode = iota
	PerBroker
	ClusterWide
)

// ConfigKey is what a range of releases knows of one server.properties key. It is read from KafkaConfig.configDef()
// of each released jar.
type ConfigKey struct {
	Name    string
	Range   // the span of releases this row holds for; a key has one row for each span in which it is the same
	Type    ConfigType
	Kind    ConfigDefault
	Default string
	Check   ConfigCheck
	// Min and Max bound CheckRange; an empty one is no bound.
	Min, Max string
	Values   string // the allowed texts, separated by ", " in the order Kafka lists them
	// EmptyAllowed belongs to CheckDistinctList.
	EmptyAllowed bool
	// Internal keys are not documented.
	Internal bool
	Mode     UpdateMode
	Topic    string // names the topic configurations this key is the default of, separated by spaces
}

// LookupConfigKey returns what r knows of a key; false when r ignores it.
func LookupConfigKey(r Release, name string) (*ConfigKey, bool) {
	list := rows(name)
	for i := range list {
		if list[i].Contains(r) {
			return &list[i], true
		}
	}
	return nil, false
}

// ConfigKeyReleases returns the releases that know a key, from the first to the last; false when none does.
func ConfigKeyReleases(name string) (Range, bool) {
	list := rows(name) // which are in the order of releases
	if len(list) == 0 {
		return Range{}, false
	}
	return Range{list[0].Since, list[len(list)-1].Until}, true
}

// pluginPrefixes begin keys that are not in Kafka's ConfigDef and that its own plugins read.
var pluginPrefixes = []string{providersKey + ".", "listener.name.", "rlmm.config.", "rsm.config.", "metrics.jmx."}

const providersKey = "config.providers"

// ReadElsewhere reports whether a broker reads a key that is none of its ConfigKeys: its own plugins do, or it can be set while the
// broker runs.
func ReadElsewhere(name string) bool {
	return otherBrokerConfigs.Ever(name) || name == providersKey ||
		slices.ContainsFunc(pluginPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// SimilarConfigKey returns the key of r that an unknown one is meant to be: the same but for case, _ and -, or within two edits.
func SimilarConfigKey(r Release, name string) (string, bool) {
	name = fold(name)
	names := append(otherBrokerConfigs.Names(r), text.Each(ConfigKeys(r), func(k *ConfigKey) string { return k.Name })...)
	best, distance := "", min(2, len(name)/4)+1
	for _, key := range names {
		if diff := len(key) - len(name); diff >= distance || -diff >= distance {
			continue
		}
		if d := text.Distance(name, fold(key)); d < distance {
			best, distance = key, d
		}
	}
	return best, best != ""
}

func rows(name string) []ConfigKey {
	first, _ := slices.BinarySearchFunc(configKeys[:], name, func(k ConfigKey, name string) int { return strings.Compare(k.Name, name) })
	last := first
	for last < len(configKeys) && configKeys[last].Name == name {
		last++
	}
	return configKeys[first:last]
}

// ConfigKeys lists the keys r knows in the order in which its KafkaConfig defines, and so reads, them.
// It returns nil for a release that has been added to the list of releases but whose keys
// have not been generated yet. The generator itself runs in that state (docs/contributing/new-release.md).
func ConfigKeys(r Release) []*ConfigKey {
	if int(r) >= len(configKeyOrder) {
		return nil
	}

	keys := make([]*ConfigKey, len(configKeyOrder[r]))
	for i, row := range configKeyOrder[r] {
		keys[i] = &configKeys[row]
	}
	return keys
}

// Redacted stands where a secret is not shown, in the word of Kafka's own RecordRedactor (org.apache.kafka.image).
const Redacted = "(redacted)"

// secretWords make the name of a configuration that no release knows look like one of a secret, wherever in it they are.
var secretWords = []string{
	"password", "passphrase", "passwd", "pwd", "secret", "credential", "creds", "jaas", "token", "private", "keystore.key",
	"api.key", "apikey", "license", "user.info",
}

// Sensitive reports whether the value of a configuration is a secret, by Kafka's own rule (KafkaConfigSchema.isSensitive): when its type is
// PASSWORD in any release, and when no release knows the name, because it may be a password of a plugin. A name may be given for one listener
// and SASL mechanism (listener.name.internal.scram-sha-256.sasl.jaas.config).
//
// One exception helps people who look for a slip of the pen: num.netwrok.threads is meant to be a name that is no secret.
func Sensitive(name string) bool {
	const most = 1000
	answers.Lock()
	defer answers.Unlock()
	secret, found := answers.secret[name]
	if found {
		return secret
	}
	known, secret := knownConfig(name)
	if !known {
		const shortest = 10 // shorter names are near to too many others
		secret = LooksSecret(name) || len(plainName(name)) < shortest || !slipOf(name, false)
	}
	if answers.secret == nil || len(answers.secret) >= most {
		answers.secret = map[string]bool{}
	}
	answers.secret[strings.Clone(name)] = secret
	return secret
}

// answers remembers the last answers of Sensitive: a log has the same names many times.
var answers struct {
	sync.Mutex
	secret map[string]bool
}

// LooksSecret reports whether a name is that of a secret, or looks like one although no release knows it. It is for deciding what is meant;
// for what may be shown, ask Sensitive.
func LooksSecret(name string) bool {
	if known, secret := knownConfig(name); known {
		return secret
	}
	folded := fold(name)
	return slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(folded, word) }) ||
		strings.HasSuffix(folded, "key") || strings.HasSuffix(folded, ".pass") || strings.Contains(folded, ".pass.") ||
		slipOf(name, true)
}

func plainName(name string) string {
	if rest, ok := strings.CutPrefix(name, "listener.name."); ok {
		_, name, _ = strings.Cut(rest, ".")
	}
	return name
}

// knownConfig reports whether any release knows a configuration, and whether it is a secret.
func knownConfig(name string) (known, secret bool) {
	plain := plainName(name)
	for candidate := plain; candidate != ""; {
		if list := rows(candidate); len(list) > 0 {
			return true, slices.ContainsFunc(list, func(k ConfigKey) bool { return k.Type == TypePassword })
		}
		if plain == name {
			break
		}
		_, candidate, _ = strings.Cut(candidate, ".")
	}
	return TopicConfigs.Ever(name) || GroupConfigs.Ever(name) || ClientMetricsConfigs.Ever(name) || otherBrokerConfigs.Ever(name), false
}

// slipOf reports whether a name that no release knows is within two edits of a configuration that is a password, or of one that is none:
// what somebody meant to be a password is one, whatever Kafka makes of it.
func slipOf(name string, password bool) bool {
	const edits = 2
	name = fold(plainName(name))
	for i := range configKeys {
		k := &configKeys[i]
		diff := len(k.Name) - len(name)
		if (k.Type == TypePassword) == password && diff >= -edits && diff <= edits && text.Distance(name, fold(k.Name)) <= edits {
			return true
		}
	}
	return false
}

// fold returns a name in lower case and with the same separators everywhere.
func fold(name string) string { return separators.Replace(strings.ToLower(name)) }

var separators = strings.NewReplacer("_", ".", "-", ".")

// spelledWords are what the names of secrets have in them that stand in the middle of a text.
var spelledWords = []string{"password", "passwd", "secret", "token", "credential", "jaas.config", "keystore.key"}

var spelledSecret = text.LazyRegexp(`(?i)([a-z0-9._-]*(?:` + strings.ReplaceAll(strings.Join(spelledWords, "|"), ".", `\.`) +
	`)[a-z0-9._-]*)(["']?\s*[=:]\s*)(?:"[^"]*"|'[^']*'|[^\s"']\S*)`)

// jaasToken matches the token that an error of Kafka's JAAS parser quotes. After a misplaced
// quotation mark, that token is often the password.
var jaasToken = text.LazyRegexp(`(Value not specified for key|Invalid login module control flag) '(?:.*'|.*)`)

// HideSecrets hides the values of secrets that a text spells out, such as a message or a line of a log. Most texts have no such word,
// which is quickly seen.
func HideSecrets(text string) string {
	if strings.Contains(text, " '") {
		text = jaasToken().ReplaceAllString(text, "${1} '"+Redacted+"'")
	}
	if !strings.ContainsAny(text, "=:") {
		return text
	}
	lower := strings.ToLower(text)
	if !slices.ContainsFunc(spelledWords, func(word string) bool { return strings.Contains(lower, word) }) {
		return text
	}
	return spelledSecret().ReplaceAllStringFunc(text, func(match string) string {
		parts := spelledSecret().FindStringSubmatch(match)
		if !LooksSecret(parts[1]) { // such as password.encoder.iterations
			return match
		}
		return parts[1] + parts[2] + Redacted
	})
}

// ResourceConfigs are names that belong to a type of resource, release by release: those of its configurations, or of operations.
type ResourceConfigs []resourceRow

type resourceRow struct {
	Range
	names string
}

// Names returns the names a release knows.
func (c ResourceConfigs) Names(r Release) []string {
	var names []string
	for _, row := range c {
		if row.Contains(r) {
			names = append(names, strings.Fields(row.names)...)
		}
	}
	return names
}

// Knows reports whether a release knows a name.
func (c ResourceConfigs) Knows(r Release, name string) bool {
	return slices.Contains(c.Names(r), name)
}

// Ever reports whether any release knows a name.
func (c ResourceConfigs) Ever(name string) bool {
	return slices.ContainsFunc(c, func(row resourceRow) bool { return slices.Contains(strings.Fields(row.names), name) })
}

// The configurations of resources that are no brokers; those of brokers are ConfigKeys. None is a secret. Source: LogConfig.configNames(),
// GroupConfig and ClientMetricsConfigs, asked by reflection.
var (
	TopicConfigs = ResourceConfigs{
		{Since(V3_3), "cleanup.policy compression.type delete.retention.ms file.delete.delay.ms flush.messages flush.ms " +
			"follower.replication.throttled.replicas index.interval.bytes leader.replication.throttled.replicas local.retention.bytes " +
			"local.retention.ms max.compaction.lag.ms max.message.bytes message.timestamp.type min.cleanable.dirty.ratio " +
			"min.compaction.lag.ms min.insync.replicas preallocate remote.storage.enable retention.bytes retention.ms segment.bytes " +
			"segment.index.bytes segment.jitter.ms segment.ms unclean.leader.election.enable"},
		{Until(V3_9), "message.downconversion.enable message.format.version message.timestamp.difference.max.ms"},
		{Since(V3_6), "message.timestamp.after.max.ms message.timestamp.before.max.ms"},
		{Since(V3_8), "compression.gzip.level compression.lz4.level compression.zstd.level"},
		{Since(V3_9), "remote.log.copy.disable remote.log.delete.on.disable"},
		{Since(V4_1), "internal.segment.bytes"},
		{Since(V4_2), "max.decompressed.message.bytes"},
		{Since(V4_4), "errors.deadletterqueue.group.enable remote.copy.lag.bytes remote.copy.lag.ms"},
	}
	GroupConfigs = ResourceConfigs{
		{Since(V4_0), "consumer.heartbeat.interval.ms consumer.session.timeout.ms share.auto.offset.reset " +
			"share.heartbeat.interval.ms share.record.lock.duration.ms share.session.timeout.ms"},
		{Since(V4_1), "share.isolation.level streams.heartbeat.interval.ms streams.num.standby.replicas streams.session.timeout.ms"},
		{Since(V4_2), "streams.initial.rebalance.delay.ms"},
		{Since(V4_3), "consumer.assignment.interval.ms share.assignment.interval.ms share.delivery.count.limit " +
			"share.partition.max.record.locks share.renew.acknowledge.enable streams.assignment.interval.ms"},
		{Since(V4_4), "consumer.assignor.offload.enable errors.deadletterqueue.copy.record.enable errors.deadletterqueue.topic.name " +
			"share.assignor.offload.enable streams.acceptable.recovery.lag streams.assignor.name streams.assignor.offload.enable " +
			"streams.num.warmup.replicas streams.rack.aware.assignment.tags streams.task.offset.interval.ms"},
	}
	ClientMetricsConfigs = ResourceConfigs{{Since(V3_7), "interval.ms match metrics"}}
	// otherBrokerConfigs are those of brokers that Kafka reads from elsewhere than ConfigKeys (QuotaConfig.brokerQuotaConfigs(),
	// StandardAuthorizer).
	otherBrokerConfigs = ResourceConfigs{{Since(V3_3), "follower.replication.throttled.rate leader.replication.throttled.rate " +
		"replica.alter.log.dirs.io.max.bytes.per.second super.users allow.everyone.if.no.acl.found"}}
)

// ACLOperations are the operations that kafka-acls.sh accepts for a type of resource, beside ALL (AclEntry.supportedOperations).
var ACLOperations = map[string]ResourceConfigs{
	"TOPIC":            {{Since(V3_3), "ALTER ALTER_CONFIGS CREATE DELETE DESCRIBE DESCRIBE_CONFIGS READ WRITE"}},
	"GROUP":            {{Since(V3_3), "DELETE DESCRIBE READ"}, {Since(V4_0), "ALTER_CONFIGS DESCRIBE_CONFIGS"}},
	"CLUSTER":          {{Since(V3_3), "ALTER ALTER_CONFIGS CLUSTER_ACTION CREATE DESCRIBE DESCRIBE_CONFIGS IDEMPOTENT_WRITE"}},
	"TRANSACTIONAL_ID": {{Since(V3_3), "DESCRIBE WRITE"}, {Since(V4_1), "TWO_PHASE_COMMIT"}},
	"DELEGATION_TOKEN": {{Since(V3_3), "DESCRIBE"}},
	"USER":             {{Since(V3_3), "CREATE_TOKENS DESCRIBE_TOKENS"}},
}
