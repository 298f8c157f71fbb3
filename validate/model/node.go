package model

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/find"
)

// Node holds what could be parsed of one configuration, even if Kafka rejects it. Values
// appear as their author intended them, without surrounding quotes or inline comments.
// Those mistakes have their own rules, and must not cause further findings.
//
// No member may have the name of a member of [config.Node], which it would silently hide. That is
// why the lists that survive a rejection are named ValidVoters, ValidListeners and so on.
type Node struct {
	*config.Node // the settings as intended

	Source      *find.Source
	Verdict     *config.Verdict // Kafka's verdict on the uncorrected text
	Metas       []*MetaFile     // the meta.properties files in the log directories
	ClusterName string          // the name of the node's cluster; empty if there is only one
	Peers       []*Node         // the nodes of the cluster, including this node
	Drafts      []*Draft        // what the rules have reported so far

	// IsIgnored means that the user ignores every rule for the node's file, as for a spare copy.
	IsIgnored bool
	// LacksID means that other nodes have an ID, but this one has none. It is usually a fragment or a
	// YAML anchor, and is compared with nothing.
	LacksID bool
	// HasUncomparedPeer means that a node of the same cluster lacks its ID.
	HasUncomparedPeer bool

	IsBeingFormatted bool // only the rules that matter before formatting are applied

	// VersionAssumption is a phrase such as "the node runs Kafka 4.3". It is set if the
	// version is a guess, and another version would accept the configuration.
	VersionAssumption string

	WrittenProps *java.Properties // the properties as written
	Entries      []java.Entry     // the effective entry of each key
	Lines        []java.Line      // the physical lines; nil unless the source is a properties file

	// If a multi-line secret lacks a trailing backslash, Java parses its remaining lines as
	// properties. Such lines must never be shown, so Entries and Lines omit them.
	SecretLines    map[int]bool // the numbers of those lines
	SecretLineKeys []string     // the keys that Java finds on those lines

	KRaft          bool // process.roles is not empty
	Broker         bool
	Controller     bool
	HasInvalidRole bool // process.roles has an invalid entry, which may be a misspelled role
	Migrating      bool // zookeeper.metadata.migration.enable is true
	ZKBroker       bool // the node is a ZooKeeper broker that is migrating

	ID    int32
	HasID bool // the ID is set and is a valid number

	// The following lists omit the entries that cannot be parsed.
	ValidVoters     []config.Voter
	ValidBootstrap  []config.HostPort
	ValidListeners  []config.Endpoint
	ValidAdvertised []config.Endpoint // defaults to the listeners

	HasAdvertised   bool   // advertised.listeners is set
	AdvertisedBy    string // the key that ValidAdvertised comes from
	ControllerNames []string
	InterBroker     string // the name of the inter-broker listener; empty if unknown

	Position Position // set only for a comparison with a [find.Base]

	isDeployed bool // see [Options.DescribesDeployed]
}

// Options are the fields of validate.Options that affect how nodes are parsed and grouped.
type Options struct {
	Release    release.Release
	Patch      release.Patch
	Profile    Profile
	Reading    func(path string) config.Options
	ClusterID  string
	OneCluster bool
	Partial    bool

	DescribesDeployed bool
}

// NewNode parses src. It cannot fail, because Kafka's errors are recorded in the verdict.
//
// The verdict is always about the text as written. If the text has a byte order mark, quotes
// or inline comments, it is parsed again without them to obtain the intended settings.
func NewNode(src *find.Source, opts Options) *Node {
	reading := readingOptions(src, opts)
	verdict := config.Check(src.Text, reading)
	n := &Node{Node: verdict.Node, Source: src, Verdict: verdict, isDeployed: opts.DescribesDeployed}
	n.WrittenProps = n.Props

	// A byte order mark hides the first key from Kafka, but the author intended to set it.
	content, hasBOM := bytes.CutPrefix(src.Text, []byte(java.ByteOrderMark))
	if hasBOM {
		n.Node = config.Check(content, reading).Node
		n.WrittenProps = n.Props
	}

	n.parseEntries()

	if corrected := correctValues(n.Entries); corrected != nil {
		reading.Overrides = slices.Concat(reading.Overrides, corrected)
		n.Node = config.Check(content, reading).Node
	}

	n.parseIdentity()
	n.parseAddresses()
	return n
}

// NewParsedNode returns the node for settings that were parsed elsewhere. It has only the identity
// and the addresses, and no verdict.
func NewParsedNode(settings *config.Node) *Node {
	n := &Node{Node: settings, Source: &find.Source{Path: settings.File}, WrittenProps: settings.Props}
	n.parseIdentity()
	n.parseAddresses()
	return n
}

// parseEntries sets the entries and the lines of the node, without those that may be part
// of a secret.
func (n *Node) parseEntries() {
	n.SecretLines = release.SecretFragments(n.Source.Text)
	for _, e := range n.WrittenProps.EffectiveEntries() {
		if n.SecretLines[e.KeyPos.Line] {
			n.SecretLineKeys = append(n.SecretLineKeys, e.Key)
		} else {
			n.Entries = append(n.Entries, e)
		}
	}

	if !n.Source.HasPropertiesFile() {
		return
	}

	// Lines of a secret become empty comments, so that the other lines keep their positions.
	content, _ := release.HideJoinedSecrets(n.Source.Text)
	n.Lines = java.Lines(content)
	for number := range n.SecretLines {
		n.Lines[number-1] = java.Line{First: number, Comment: true}
	}
}

// readingOptions returns the options with which package config reads src.
func readingOptions(src *find.Source, opts Options) config.Options {
	// A container has its own environment and files, so those of this machine do not apply.
	var reading config.Options
	if opts.Reading != nil && !src.IsGenerated() {
		reading = opts.Reading(src.Path)
	} else if opts.Reading != nil && src.HasPropertiesFile() {
		reading.Overrides = opts.Reading(src.Path).Overrides
	}

	reading.Overrides = slices.Concat(reading.Overrides, src.Trial)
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
		if intended := IntendedValue(value); intended != value && !release.LooksSecret(e.Key) {
			corrected = append(corrected, config.Property{Key: e.Key, Value: intended})
		}
	}
	return corrected
}

// IntendedValue returns a value without surrounding quotes and without an inline comment.
func IntendedValue(value string) string {
	if start := InlineCommentIndex(value); start >= 0 {
		value = java.Trim(value[:start])
	}

	if IsQuoted(value) {
		value = value[1 : len(value)-1]
	}
	return value
}

// parseIdentity sets the roles and the ID of the node.
func (n *Node) parseIdentity() {
	roles := n.KnownList(config.RolesKey)
	n.KRaft = len(roles) > 0
	n.Broker = slices.Contains(roles, "broker")
	n.Controller = slices.Contains(roles, "controller")
	n.HasInvalidRole = slices.ContainsFunc(roles, func(role string) bool {
		return role != "broker" && role != "controller"
	})
	n.Migrating = n.Bool(config.MigrationKey)
	n.ZKBroker = n.Migrating && !n.KRaft

	id, ok := n.Int(config.NodeIDKey)
	n.ID = int32(id)
	n.HasID = ok && n.IsSet(n.IDKey())
}

// ValidRoles returns the valid entries of process.roles, even if Kafka rejects the node.
func (n *Node) ValidRoles() config.Roles {
	return config.Roles{Broker: n.Broker, Controller: n.Controller}
}

// HasControllerRole reports whether process.roles has controller, even if Kafka rejects the node.
func HasControllerRole(n *Node) bool { return n.Controller }

// IsMigrating reports whether the node takes part in a ZooKeeper migration.
func IsMigrating(n *Node) bool { return n.Migrating }

// IsPropertiesFile reports whether a properties file defines the node, rather than a manifest.
func (n *Node) IsPropertiesFile() bool { return n.Source.Deployment == nil }

// IsCombined reports whether the node is both a broker and a controller.
func (n *Node) IsCombined() bool { return n.Broker && n.Controller }

// OnlyBroker reports whether the node certainly has only the broker role.
func (n *Node) OnlyBroker() bool { return n.Broker && !n.Controller && !n.HasInvalidRole }

// OnlyController reports whether the node certainly has only the controller role.
func (n *Node) OnlyController() bool { return n.Controller && !n.Broker && !n.HasInvalidRole }

// ServesClients reports whether the node is a KRaft broker or a migrating ZooKeeper broker.
func (n *Node) ServesClients() bool { return n.Broker || n.ZKBroker }

// IsUnknown reports whether the value of key contains an unresolved reference or template.
func (n *Node) IsUnknown(key string) bool {
	value, _ := n.ExplicitValue(key)
	return config.HasReference(value) || slices.Contains(n.Source.Container.Unknown, key)
}

// IsOverridden reports whether the value of key comes from an override instead of the file.
func (n *Node) IsOverridden(key string) bool {
	entry, isSet := n.WrittenProps.Lookup(key)
	return isSet && entry.KeyPos.IsZero()
}

// IsImageDefault reports whether the value of key comes from the container's image.
func (n *Node) IsImageDefault(key string) bool {
	isDerived := slices.Contains(n.Source.Container.Derived, key)
	return isDerived || n.Source.IsGenerated() && n.IsSet(key) && n.Place(key) == n.Source.Container.VersionPlace
}

// KnownText returns the configured or default value of key. It returns "" if the value is
// unknown or null, or if neither Kafka nor a known plugin reads the key.
func (n *Node) KnownText(key string) string {
	value, ok := n.Text(key)
	if !ok && release.IsReadOutsideConfigDef(key) {
		value, _ = n.ExplicitValue(key)
	}

	if config.HasReference(value) || slices.Contains(n.Source.Container.Unknown, key) {
		return ""
	}
	return value
}

// KnownList returns the entries of a comma-separated value, including the duplicates that Kafka removes.
func (n *Node) KnownList(key string) []string { return java.List(n.KnownText(key), ",") }

// FirstSetKey returns the first of keys that is set. If none is set, it returns the last key.
func (n *Node) FirstSetKey(keys ...string) string {
	if i := slices.IndexFunc(keys, n.IsSet); i >= 0 {
		return keys[i]
	}
	return keys[len(keys)-1]
}

// IDKey returns the key that sets the node's ID, or node.id if none does.
func (n *Node) IDKey() string {
	if !n.IsSet(config.NodeIDKey) && n.IsSet(config.BrokerIDKey) {
		return config.BrokerIDKey
	}
	return config.NodeIDKey
}

// Place returns the location of key, or the location of [config.Anchor] if the key is missing.
func (n *Node) Place(key string) finding.Place {
	position := config.Anchor(n.WrittenProps)
	if e, ok := n.WrittenProps.Lookup(key); ok && !e.KeyPos.IsZero() {
		position = e.Place()
	}
	return n.PlaceAt(position.Line, position.Column)
}

// PlaceAt maps a position in the properties text to the original file, which may be a manifest.
func (n *Node) PlaceAt(line, column int) finding.Place {
	if !n.Source.IsGenerated() {
		return finding.Place{File: n.Source.Path, Line: line, Column: column}
	}

	if line < 1 || line > len(n.Source.Container.Lines) {
		return finding.Place{File: n.Source.Path, Line: 1, Column: 1}
	}
	return n.Source.Container.Lines[line-1]
}

// DefiningFile returns the name of the file that defines the node.
func (n *Node) DefiningFile() string {
	if n.IsPropertiesFile() {
		return n.Source.Path
	}
	return n.Source.Deployment.File
}

// A Position is the place of a node's file, in terms that are equal for both versions. It is
// the zero value unless the base is a directory.
type Position struct {
	File    string // relative to the root of the version
	DirName string // the name of the project's directory; the base's root has that of the current root
}

// Written returns the value of a key as it is written, or "" if a script provides it.
func (n *Node) Written(key string) string {
	value := n.KnownText(key)
	if template := n.Source.Container.Templates[value]; template != "" {
		return template
	}
	if !n.Source.IsGenerated() || n.IsImageDefault(key) || key == config.ListenersKey && !n.IsSet(key) ||
		strings.Contains(n.Place(key).Excerpt, value) {
		return value
	}
	return ""
}

// WrittenValue returns the value that the node sets for key, or "" if it sets none.
func (n *Node) WrittenValue(key string) string {
	value, _ := n.ExplicitValue(key)
	return java.Trim(value)
}

// ComparePaths orders nodes by the paths of their sources.
func ComparePaths(a, b *Node) int { return cmp.Compare(a.Source.Path, b.Source.Path) }

// IsIncomplete reports whether the node lacks a configuration that could be compared with others.
func (n *Node) IsIncomplete() bool {
	return n.Source.Container.ExitsBeforeKafka || n.Source.Container.IsFragment
}

// commentStart matches the start of what the author of a value meant as a comment, such as
// " # t" in "8 # threads".
var commentStart = text.LazyRegexp(`\s#+\s*\S`)

// InlineCommentIndex returns the offset of the space before an inline comment in value, or
// -1. A # between double quotes does not start a comment.
func InlineCommentIndex(value string) int {
	if !strings.Contains(value, "#") {
		return -1
	}

	match := commentStart().FindStringIndex(value)
	if match == nil {
		return -1
	}

	start := match[0]
	isInsideQuotes := strings.Count(value[:start], `"`)%2 != 0
	if isInsideQuotes {
		return -1
	}
	return start
}

// IsQuoted reports whether value is enclosed in one pair of single or double quotes.
func IsQuoted(value string) bool {
	if len(value) < 2 {
		return false
	}

	quote := value[:1]
	return strings.ContainsAny(quote, `"'`) && strings.HasSuffix(value, quote) && strings.Count(value, quote) == 2
}
