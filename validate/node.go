package validate

import (
	"bytes"
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The keys that more than one rule looks at.
const (
	rolesKey         = "process.roles"
	nodeIDKey        = "node.id"
	brokerIDKey      = "broker.id"
	votersKey        = "controller.quorum.voters"
	bootstrapKey     = "controller.quorum.bootstrap.servers"
	controllerKey    = "controller.listener.names"
	listenersKey     = "listeners"
	advertisedKey    = "advertised.listeners"
	protocolsKey     = "listener.security.protocol.map"
	interBrokerKey   = "inter.broker.listener.name"
	interProtocolKey = "security.inter.broker.protocol"
	logDirsKey       = "log.dirs"
	logDirKey        = "log.dir"
	metadataDirKey   = "metadata.log.dir"
	authorizerKey    = "authorizer.class.name"
	superUsersKey    = "super.users"
	migrationKey     = "zookeeper.metadata.migration.enable"
	zookeeperKey     = "zookeeper.connect"
	ibpKey           = "inter.broker.protocol.version"
	rackKey          = "broker.rack"
	mechanismsKey    = "sasl.enabled.mechanisms"
	brokerMechanism  = "sasl.mechanism.inter.broker.protocol"
	ctrlMechanism    = "sasl.mechanism.controller.protocol"
)

// node is what can be read of one configuration, whether Kafka accepts it or not, as its author means it: without quotes around a
// value or a comment behind it, which are findings of their own and must not lead to others.
type node struct {
	*config.Node
	src     *Source
	patch   release.Patch
	verdict *config.Verdict
	cluster string   // the name of its cluster; empty when there is only one
	peers   []*node  // the nodes of its cluster, including itself
	found   []*draft // what rules have found so far
	// versionAssumption is set if Kafka rejects the configuration only in some versions, and the version is a guess.
	versionAssumption string
	// props are the properties as they are written, entries those that decide a key, and lines the physical lines of the text.
	props   *java.Properties
	entries []java.Entry
	lines   []java.Line
	// fragments are the numbers of the lines that may be part of a secret, and fragmentKeys
	// are the keys that Java finds on those lines. Neither entries nor lines include them.
	fragments    map[int]bool
	fragmentKeys []string

	// kraft says that process.roles names a role, broker and controller which.
	kraft, broker, controller bool
	otherRole                 bool // it names something that is no role as well, so that a role may only seem to be missing
	// migrating says that zookeeper.metadata.migration.enable is on, and zkBroker that this is a ZooKeeper broker for which it is.
	migrating, zkBroker bool

	id    int32
	hasID bool
	// voters are those that can be read.
	voters    []config.Voter
	bootstrap []config.HostPort

	controllerNames []string
	// listeners and advertised are the entries that can be read; advertised are the listeners where the file has no others.
	listeners, advertised []config.Endpoint
	hasAdvertised         bool
	advertisedBy          string // the key that advertised come from
	interBroker           string
	metas                 []*metaFile
}

func newNode(src *Source, opts Options) *node {
	var reading config.Options
	if opts.Reading != nil && src.Container.Lines == nil { // a container runs elsewhere, with another environment and other files
		reading = opts.Reading(src.Path)
	}
	reading.File, reading.Release, reading.Unknown = src.Path, *cmp.Or(src.Release, &opts.Release), src.Container.Unknown
	reading.Patch = opts.Patch
	if src.Release != nil {
		reading.Patch = src.Container.Patch
	}
	verdict := config.Check(src.Text, reading)
	n := &node{src: src, patch: reading.Patch, verdict: verdict, Node: verdict.Node, props: verdict.Node.Props}
	text, marked := bytes.CutPrefix(src.Text, []byte("\uFEFF"))
	if marked { // the first key is meant; byte-order-mark says that it is lost
		n.Node = config.Check(text, reading).Node
		n.props = n.Props
	}
	lines := java.Lines(src.Text)
	n.fragments = config.SecretFragments(src.Text)
	for _, e := range n.props.Deciding() {
		if n.fragments[e.KeyPos.Line] {
			n.fragmentKeys = append(n.fragmentKeys, e.Key)
		} else {
			n.entries = append(n.entries, e)
		}
	}
	var corrected []config.Property
	for _, e := range n.entries {
		value := java.Trim(e.Value)
		if meant := meant(value); meant != value && !release.LooksSecret(e.Key) {
			corrected = append(corrected, config.Property{Key: e.Key, Value: meant})
		}
	}
	if corrected != nil {
		reading.Overrides = slices.Concat(reading.Overrides, corrected)
		n.Node = config.Check(text, reading).Node
	}
	if src.Container.Lines == nil {
		for number := range n.fragments {
			lines[number-1] = java.Line{First: number, Comment: true}
		}
		n.lines = lines
	}
	n.read()
	return n
}

// meant returns a value without the quotes around it or the comment behind it.
func meant(text string) string {
	if at := commentIn(text); at >= 0 {
		text = java.Trim(text[:at])
	}
	if isQuoted(text) {
		text = text[1 : len(text)-1]
	}
	return text
}

// read takes roles, quorum and listeners from the configuration.
func (n *node) read() {
	roles := n.list(rolesKey)
	n.broker, n.controller = slices.Contains(roles, "broker"), slices.Contains(roles, "controller")
	n.otherRole = slices.ContainsFunc(roles, func(role string) bool { return role != "broker" && role != "controller" })
	n.kraft = len(roles) > 0
	n.migrating = n.Bool(migrationKey)
	n.zkBroker = n.migrating && !n.kraft
	id, ok := n.Int(nodeIDKey)
	n.id, n.hasID = int32(id), ok && n.IsSet(n.idKey())

	for _, v := range n.Voters {
		if at, ok := parseHostPort(v.Text); ok && !n.unknown(votersKey) {
			n.voters = append(n.voters, config.Voter{ID: v.ID, HostPort: at})
		}
	}
	for _, entry := range n.list(bootstrapKey) {
		if at, ok := parseHostPort(entry); ok && n.Release >= release.V3_9 {
			n.bootstrap = append(n.bootstrap, at)
		}
	}

	n.controllerNames = n.list(controllerKey)
	n.hasAdvertised, n.advertisedBy = n.IsSet(advertisedKey), n.given(advertisedKey, listenersKey)
	n.listeners, n.advertised = n.endpoints(listenersKey, n.Listeners), n.endpoints(n.advertisedBy, n.Advertised)
	if !n.unknown(interBrokerKey) {
		n.interBroker = n.InterBrokerListenerName
	}
}

func (n *node) endpoints(key string, all []config.Endpoint) []config.Endpoint {
	if n.unknown(key) {
		return nil
	}
	all = slices.Clone(all)
	for i, e := range all {
		all[i].Protocol, all[i].Host = n.protocol(e.Name), canonicalHost(e.Host)
	}
	return all
}

// onlyBroker and onlyController report whether a node certainly has just the one role.
func (n *node) onlyBroker() bool     { return n.broker && !n.controller && !n.otherRole }
func (n *node) onlyController() bool { return n.controller && !n.broker && !n.otherRole }

// serves reports whether the node is a broker, one of a ZooKeeper cluster that migrates included.
func (n *node) serves() bool { return n.broker || n.zkBroker }

// unknown reports whether the value of key is not known here: it holds a reference or template that was not replaced.
func (n *node) unknown(key string) bool {
	text, _ := n.Given(key)
	return config.HasReference(text)
}

// text returns the value of key as the release or a plugin has it: from the file, or the default. It is empty when the value is not
// known, or null, or nobody reads the key.
func (n *node) text(key string) string {
	text, ok := n.Text(key)
	if !ok && release.ReadElsewhere(key) {
		text, _ = n.Given(key)
	}
	if config.HasReference(text) {
		return ""
	}
	return text
}

// list has all entries, also those that Kafka takes out because they are there twice.
func (n *node) list(key string) []string { return java.List(n.text(key), ",") }

// given returns the first of some keys the file has, or else the last.
func (n *node) given(keys ...string) string {
	if i := slices.IndexFunc(keys, n.IsSet); i >= 0 {
		return keys[i]
	}
	return keys[len(keys)-1]
}

func (n *node) idKey() string { return n.given(nodeIDKey, brokerIDKey, nodeIDKey) }

// voter returns the entry of an ID; of several the last, as in Kafka.
func (n *node) voter(id int32) (config.Voter, bool) {
	for _, v := range slices.Backward(n.voters) {
		if v.ID == id {
			return v, true
		}
	}
	return config.Voter{}, false
}

// place returns where to point for a key: its first line, or the anchor when the file lacks it.
func (n *node) place(key string) finding.Place {
	at := config.Anchor(n.props)
	if e, ok := n.props.Lookup(key); ok && !e.KeyPos.IsZero() {
		at = e.Place()
	}
	return n.at(at.Line, at.Column)
}

// at returns a place of the source's text in the original.
func (n *node) at(line, column int) finding.Place {
	if n.src.Container.Lines == nil {
		return finding.Place{File: n.src.Path, Line: line, Column: column}
	}
	if line < 1 || line > len(n.src.Container.Lines) {
		return finding.Place{File: n.src.Path, Line: 1, Column: 1}
	}
	return n.src.Container.Lines[line-1]
}

// protocol returns the security protocol of a listener; empty when there is none or it is not known.
func (n *node) protocol(name string) string {
	if n.unknown(protocolsKey) {
		return ""
	}
	return n.ProtocolMap[strings.ToUpper(name)]
}

// isControllerName reports whether controller.listener.names has the name, in whatever case.
func (n *node) isControllerName(name string) bool {
	return slices.ContainsFunc(n.controllerNames, func(c string) bool { return strings.EqualFold(c, name) })
}

// controllerName returns the first of controller.listener.names, which is the one that is used.
func (n *node) controllerName() string {
	if len(n.controllerNames) == 0 {
		return ""
	}
	return n.controllerNames[0]
}

func (n *node) brokerEndpoints(all []config.Endpoint) []config.Endpoint {
	return only(all, func(e config.Endpoint) bool { return !n.isControllerName(e.Name) })
}

func find(all []config.Endpoint, name string) (config.Endpoint, bool) {
	i := slices.IndexFunc(all, func(e config.Endpoint) bool { return strings.EqualFold(e.Name, name) })
	if i < 0 {
		return config.Endpoint{}, false
	}
	return all[i], true
}

// listenerSetting returns the key that decides a setting of a listener, and its value: listener.name.<name>.<key>, else the key.
func (n *node) listenerSetting(listener, key string) (string, string) {
	key = n.given(listenerPrefix+strings.ToLower(listener)+"."+key, key)
	text, given := n.Given(key)
	if !given {
		text = n.text(key)
	}
	return key, text
}

// controllerEndpoint returns where other nodes reach this controller, and the key that says so: since 3.9 as advertised, else as listened on.
func (n *node) controllerEndpoint() (key string, e config.Endpoint, ok bool) {
	if e, ok := find(n.advertised, n.controllerName()); ok && n.hasAdvertised && n.advertisesControllers() {
		return advertisedKey, e, true
	}
	e, ok = find(n.listeners, n.controllerName())
	return listenersKey, e, ok
}

// hosts returns the names the node goes by in its own file, loopback and wildcards left out.
func (n *node) hosts() []string {
	hosts := text.Each(slices.Concat(n.listeners, n.advertised), func(e config.Endpoint) string { return e.Host })
	return sortedSet(only(hosts, isNamed))
}

// quorumAddresses calls say for each address of a controller, with the key that gives it.
func (n *node) quorumAddresses(say func(key string, at config.HostPort)) {
	for _, v := range n.voters {
		say(votersKey, v.HostPort)
	}
	for _, b := range n.bootstrap {
		say(bootstrapKey, b)
	}
}

// advertisesControllers reports whether advertised.listeners may name controller listeners (KIP-853, 3.9).
func (n *node) advertisesControllers() bool { return n.Release >= release.V3_9 }

// parseHostPort reads host:port; the last colon ends the host.
func parseHostPort(text string) (config.HostPort, bool) {
	text = text[strings.LastIndexByte(text, '/')+1:] // behind a scheme
	colon := strings.LastIndexByte(text, ':')
	port, err := strconv.Atoi(strings.TrimSpace(text[colon+1:]))
	if colon < 0 || err != nil {
		return config.HostPort{}, false
	}
	return config.HostPort{Host: canonicalHost(strings.TrimSpace(text[:colon])), Port: port}, true
}

func canonicalHost(host string) string {
	host = strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.String()
	}
	return host
}

func isIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsLoopback() || host == "localhost" || strings.HasPrefix(host, "localhost.")
}

func isPort(port int) bool { return port > 0 && port <= 65535 }

// isNamed reports whether host distinguishes one machine from another.
func isNamed(host string) bool { return !config.IsWildcard(host) && !isLoopback(host) }

// hostsDiffer reports whether two hosts are certainly not the same: an IP address against a name, and a short name against
// its own longer name, may be.
func hostsDiffer(a, b string) bool {
	if a == b || isIP(a) != isIP(b) {
		return false
	}
	return isIP(a) || !strings.HasPrefix(a, b+".") && !strings.HasPrefix(b, a+".")
}
