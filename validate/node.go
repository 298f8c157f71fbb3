package validate

import (
	"bytes"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Configuration keys that several rules use.
const (
	rolesKey               = "process.roles"
	nodeIDKey              = "node.id"
	brokerIDKey            = "broker.id"
	votersKey              = "controller.quorum.voters"
	bootstrapKey           = "controller.quorum.bootstrap.servers"
	controllerKey          = "controller.listener.names"
	listenersKey           = "listeners"
	advertisedKey          = "advertised.listeners"
	protocolsKey           = "listener.security.protocol.map"
	interBrokerKey         = "inter.broker.listener.name"
	interProtocolKey       = "security.inter.broker.protocol"
	logDirsKey             = "log.dirs"
	logDirKey              = "log.dir"
	metadataDirKey         = "metadata.log.dir"
	authorizerKey          = "authorizer.class.name"
	superUsersKey          = "super.users"
	migrationKey           = "zookeeper.metadata.migration.enable"
	zookeeperKey           = "zookeeper.connect"
	ibpKey                 = "inter.broker.protocol.version"
	rackKey                = "broker.rack"
	mechanismsKey          = "sasl.enabled.mechanisms"
	brokerMechanismKey     = "sasl.mechanism.inter.broker.protocol"
	controllerMechanismKey = "sasl.mechanism.controller.protocol"
)

// node holds what could be parsed of one configuration, even if Kafka rejects it. Values
// appear as their author intended them, without surrounding quotes or inline comments.
// Those mistakes have their own rules, and must not cause further findings.
type node struct {
	*config.Node // the settings as intended

	src      *Source
	patch    release.Patch   // the patch release of the node's Kafka version
	verdict  *config.Verdict // Kafka's verdict on the uncorrected text
	metas    []*metaFile     // the meta.properties files in the log directories
	cluster  string          // the name of the node's cluster; empty if there is only one
	peers    []*node         // the nodes of the cluster, including this node
	findings []*draft        // what the rules have reported so far

	// isIgnored means that the user ignores every rule for the node's file, as for a spare copy.
	isIgnored bool

	isBeingFormatted bool // see [CheckBeforeFormatting]

	// versionAssumption is a phrase such as "the node runs Kafka 4.3". It is set if the
	// version is a guess, and another version would accept the configuration.
	versionAssumption string

	props   *java.Properties // the properties as written
	entries []java.Entry     // the effective entry of each key
	lines   []java.Line      // the physical lines; nil unless the source is a properties file

	// If a multi-line secret lacks a trailing backslash, Java parses its remaining lines as
	// properties. Such lines must never be shown, so entries and lines omit them.
	secretLines    map[int]bool // the numbers of those lines
	secretLineKeys []string     // the keys that Java finds on those lines

	kraft          bool // process.roles is not empty
	broker         bool
	controller     bool
	hasInvalidRole bool // process.roles has an invalid entry, which may be a misspelled role
	migrating      bool // zookeeper.metadata.migration.enable is true
	zkBroker       bool // the node is a ZooKeeper broker that is migrating

	id    int32
	hasID bool // the ID is set and is a valid number

	// The following lists omit the entries that cannot be parsed.
	voters     []config.Voter
	bootstrap  []config.HostPort
	listeners  []config.Endpoint
	advertised []config.Endpoint // defaults to the listeners

	hasAdvertised   bool   // advertised.listeners is set
	advertisedBy    string // the key that advertised comes from
	controllerNames []string
	interBroker     string // the name of the inter-broker listener; empty if unknown

	position position // set only for a comparison with a [Base]
}

// newNode parses src. It cannot fail, because Kafka's errors are recorded in the verdict.
//
// The verdict is always about the text as written. If the text has a byte order mark, quotes
// or inline comments, it is parsed again without them to obtain the intended settings.
func newNode(src *Source, opts Options) *node {
	reading := readingOptions(src, opts)
	verdict := config.Check(src.Text, reading)
	n := &node{Node: verdict.Node, src: src, patch: reading.Patch, verdict: verdict, props: verdict.Node.Props}

	// A byte order mark hides the first key from Kafka, but the author intended to set it.
	content, hasBOM := bytes.CutPrefix(src.Text, []byte(java.ByteOrderMark))
	if hasBOM {
		n.Node = config.Check(content, reading).Node
		n.props = n.Props
	}

	n.parseEntries()

	if corrected := correctValues(n.entries); corrected != nil {
		reading.Overrides = slices.Concat(reading.Overrides, corrected)
		n.Node = config.Check(content, reading).Node
	}

	n.parseIdentity()
	n.parseAddresses()
	return n
}

// parseEntries sets the entries and the lines of the node, without those that may be part
// of a secret.
func (n *node) parseEntries() {
	n.secretLines = release.SecretFragments(n.src.Text)
	for _, e := range n.props.EffectiveEntries() {
		if n.secretLines[e.KeyPos.Line] {
			n.secretLineKeys = append(n.secretLineKeys, e.Key)
		} else {
			n.entries = append(n.entries, e)
		}
	}

	if !n.src.hasPropertiesFile() {
		return
	}

	// Lines of a secret become empty comments, so that the other lines keep their positions.
	n.lines = java.Lines(n.src.Text)
	for number := range n.secretLines {
		n.lines[number-1] = java.Line{First: number, Comment: true}
	}
}

// readingOptions returns the options with which package config reads src.
func readingOptions(src *Source, opts Options) config.Options {
	// A container has its own environment and files, so those of this machine do not apply.
	var reading config.Options
	if opts.Reading != nil && !src.isGenerated() {
		reading = opts.Reading(src.Path)
	} else if opts.Reading != nil && src.hasPropertiesFile() {
		reading.Overrides = opts.Reading(src.Path).Overrides
	}

	reading.Overrides = slices.Concat(reading.Overrides, src.trial)
	reading.File = src.Path
	reading.Unknown = src.Container.Unknown
	reading.Release = opts.Release
	reading.Patch = opts.Patch
	if src.Release != nil {
		reading.Release = *src.Release
		reading.Patch = src.Container.Patch
	}
	return reading
}

// correctValues returns an override for each entry that has quotes or an inline comment.
// Secrets are left alone, because they may contain any character.
func correctValues(entries []java.Entry) []config.Property {
	var corrected []config.Property
	for _, e := range entries {
		value := java.Trim(e.Value)
		if intended := intendedValue(value); intended != value && !release.LooksSecret(e.Key) {
			corrected = append(corrected, config.Property{Key: e.Key, Value: intended})
		}
	}
	return corrected
}

// intendedValue returns a value without surrounding quotes and without an inline comment.
func intendedValue(value string) string {
	if start := inlineCommentIndex(value); start >= 0 {
		value = java.Trim(value[:start])
	}

	if isQuoted(value) {
		value = value[1 : len(value)-1]
	}
	return value
}

// parseIdentity sets the roles and the ID of the node.
func (n *node) parseIdentity() {
	roles := n.list(rolesKey)
	n.kraft = len(roles) > 0
	n.broker = slices.Contains(roles, "broker")
	n.controller = slices.Contains(roles, "controller")
	n.hasInvalidRole = slices.ContainsFunc(roles, func(role string) bool {
		return role != "broker" && role != "controller"
	})
	n.migrating = n.Bool(migrationKey)
	n.zkBroker = n.migrating && !n.kraft

	id, ok := n.Int(nodeIDKey)
	n.id = int32(id)
	n.hasID = ok && n.IsSet(n.idKey())
}

// roles returns the valid entries of process.roles, even if Kafka rejects the node.
func (n *node) roles() config.Roles { return config.Roles{Broker: n.broker, Controller: n.controller} }

func isController(n *node) bool { return n.controller }

func isMigrating(n *node) bool { return n.migrating }

func (n *node) isPropertiesFile() bool { return n.src.Deployment == nil }

// isCombined reports whether the node is both a broker and a controller.
func (n *node) isCombined() bool { return n.broker && n.controller }

// onlyBroker reports whether the node certainly has only the broker role.
func (n *node) onlyBroker() bool { return n.broker && !n.controller && !n.hasInvalidRole }

// onlyController reports whether the node certainly has only the controller role.
func (n *node) onlyController() bool { return n.controller && !n.broker && !n.hasInvalidRole }

// servesClients reports whether the node is a KRaft broker or a migrating ZooKeeper broker.
func (n *node) servesClients() bool { return n.broker || n.zkBroker }

// isUnknown reports whether the value of key contains an unresolved reference or template.
func (n *node) isUnknown(key string) bool {
	value, _ := n.ExplicitValue(key)
	return config.HasReference(value)
}

// isOverridden reports whether the value of key comes from an override instead of the file.
func (n *node) isOverridden(key string) bool {
	entry, isSet := n.props.Lookup(key)
	return isSet && entry.KeyPos.IsZero()
}

// isImageDefault reports whether the value of key comes from the container's image.
func (n *node) isImageDefault(key string) bool {
	isDerived := slices.Contains(n.src.Container.Derived, key)
	return isDerived || n.src.isGenerated() && n.IsSet(key) && n.place(key) == n.src.Container.VersionPlace
}

// text returns the configured or default value of key. It returns "" if the value is
// unknown or null, or if neither Kafka nor a known plugin reads the key.
func (n *node) text(key string) string {
	value, ok := n.Text(key)
	if !ok && release.IsReadOutsideConfigDef(key) {
		value, _ = n.ExplicitValue(key)
	}

	if config.HasReference(value) {
		return ""
	}
	return value
}

// list returns the entries of a comma-separated value, including the duplicates that Kafka removes.
func (n *node) list(key string) []string { return java.List(n.text(key), ",") }

// firstSetKey returns the first of keys that is set. If none is set, it returns the last key.
func (n *node) firstSetKey(keys ...string) string {
	if i := slices.IndexFunc(keys, n.IsSet); i >= 0 {
		return keys[i]
	}
	return keys[len(keys)-1]
}

// idKey returns the key that sets the node's ID, or node.id if none does.
func (n *node) idKey() string {
	if !n.IsSet(nodeIDKey) && n.IsSet(brokerIDKey) {
		return brokerIDKey
	}
	return nodeIDKey
}

// place returns the location of key, or the location of [config.Anchor] if the key is missing.
func (n *node) place(key string) finding.Place {
	position := config.Anchor(n.props)
	if e, ok := n.props.Lookup(key); ok && !e.KeyPos.IsZero() {
		position = e.Place()
	}
	return n.placeAt(position.Line, position.Column)
}

// placeAt maps a position in the properties text to the original file, which may be a manifest.
func (n *node) placeAt(line, column int) finding.Place {
	if !n.src.isGenerated() {
		return finding.Place{File: n.src.Path, Line: line, Column: column}
	}

	if line < 1 || line > len(n.src.Container.Lines) {
		return finding.Place{File: n.src.Path, Line: 1, Column: 1}
	}
	return n.src.Container.Lines[line-1]
}
