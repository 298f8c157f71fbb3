package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Five keys must agree on the names of the listeners. Kafka reports the first disagreement that it
// meets, which is often at a correct key, and following that message only leads to the next error. This
// file compares all five keys, and blames the one that differs from the others.
//
// The hints describe an edit instead of a new value, because the value may come from a template.

// listenerKeys are the keys whose values have listener names.
var listenerKeys = []string{ProtocolMapKey, ListenersKey, AdvertisedKey, ControllerNamesKey, InterBrokerKey}

// A listenerMistake is the cause of some of Kafka's errors about listeners.
type listenerMistake struct {
	key      string // the key to edit
	entry    string // the listener whose entry in key is wrong; may be empty
	headline string // empty to keep Kafka's view of the problem
	hint     string
}

// blameListenerMistake moves each problem with the listeners to its cause. Problems that share a cause
// get the same headline, by which callers recognize them as repeated.
func (c *checker) blameListenerMistake() {
	if len(c.problems) == 0 {
		return
	}
	spellings := c.listenerSpellings()
	if spellings == nil {
		return
	}

	mistake := c.findWrongSeparator()
	for _, problem := range c.problems {
		switch {
		case mistake != nil && (problem.isAboutNames() || problem.Key == mistake.key):
			c.blame(problem, mistake)
		case problem.isAboutNames():
			if cause := c.findWrongName(problem, spellings); cause != nil {
				c.blame(problem, cause)
			}
		}
	}
}

// isAboutNames reports whether the problem is that one key lacks a listener of another key.
func (p *Problem) isAboutNames() bool {
	codes := []Code{ListenerUnmapped, InterBrokerListenerMissing, ControllerListenerMissing, ControllerNamesMissing}
	return slices.Contains(codes, p.Code) || p.isUnboundListener
}

func (c *checker) blame(problem *Problem, mistake *listenerMistake) {
	problem.Hint = mistake.hint
	if mistake.headline == "" {
		return
	}
	problem.Headline = mistake.headline
	problem.Key = mistake.key
	problem.Pos = c.valuePos(mistake.key)
	for _, item := range splitOnCommas(c.original(mistake.key)) {
		if name, _, _ := strings.Cut(item.text, ":"); strings.EqualFold(name, mistake.entry) {
			problem.Pos = c.valuePosAt(mistake.key, item.offset)
		}
	}
}

// wrongSeparator captures what stands between two entries in place of a comma, and the next name.
var wrongSeparator = text.LazyRegexp(`:\w+(\s*[;|]\s*|\s+)([A-Za-z][\w-]*):`)

// findWrongSeparator finds two entries that Kafka reads as one.
func (c *checker) findWrongSeparator() *listenerMistake {
	for _, key := range []string{ListenersKey, AdvertisedKey, ProtocolMapKey} {
		match := wrongSeparator().FindStringSubmatch(c.original(key))
		if match == nil {
			continue
		}

		hint := fmt.Sprintf("put a comma between the entries in %s", key)
		if separator := strings.TrimSpace(match[1]); separator != "" {
			hint = fmt.Sprintf("change %q to %q in %s", separator, ",", key)
		}
		return &listenerMistake{key: key, headline: key + " has no comma before listener " + match[2], hint: hint}
	}
	return nil
}

// findWrongName returns the cause of a problem for which isAboutNames is true, or nil. A missing
// entry in the protocol map comes last, because every wrong name is missing there too.
func (c *checker) findWrongName(problem *Problem, spellings []spelling) *listenerMistake {
	if wrong, right, found := findMisspelling(spellings); found && c.IsSet(wrong.keys[0]) {
		// Kafka's message about controller.listener.names is the only one that names no listener.
		isRelated := problem.Code == ControllerListenerMissing ||
			strings.Contains(problem.Message, wrong.name) || strings.Contains(problem.Message, right.name)
		if isRelated {
			return renameListener(wrong, right.name)
		}
	}

	// An entry that cannot be parsed would look like a missing listener.
	hasAllEntries := len(c.Listeners) == len(c.listItems(ListenersKey)) &&
		(!c.hasAdvertised || len(c.Advertised) == len(c.listItems(AdvertisedKey)))
	if !hasAllEntries || slices.ContainsFunc(listenerKeys, c.isUnknown) {
		return nil
	}

	mistake := cmp.Or(c.findWrongControllerName(), c.findWrongAdvertisedName())
	switch {
	case mistake != nil:
		return mistake
	case problem.Code == InterBrokerListenerMissing:
		return cmp.Or(c.findWrongInterBrokerName(), c.findUnmappedNames())
	case problem.Code == ListenerUnmapped:
		return c.findUnmappedNames()
	default:
		return nil
	}
}

func (c *checker) isUnknown(key string) bool { return slices.Contains(c.opts.Unknown, key) }

func renameListener(wrong spelling, right string) *listenerMistake {
	return &listenerMistake{
		key:      wrong.keys[0],
		entry:    wrong.name,
		headline: fmt.Sprintf("unknown listener %s in %s; did you mean %s?", wrong.name, wrong.keys[0], right),
		hint:     fmt.Sprintf("change %s to %s in %s", wrong.name, right, text.And(unique(wrong.keys))),
	}
}

// renameLessUsed returns the mistake if the listener that is called bound in listeners is called other
// in key. The name that the remaining keys support is right.
func (c *checker) renameLessUsed(bound, other, key string) *listenerMistake {
	support := func(name string) int {
		isAdvertised := key != AdvertisedKey && c.hasAdvertised && c.advertises(name)
		count := 0
		for _, isUsed := range []bool{c.ProtocolMap[name] != "", name == c.InterBrokerListenerName, isAdvertised} {
			if isUsed {
				count++
			}
		}
		return count
	}
	if support(other) > support(bound) {
		return renameListener(spelling{name: bound, keys: []string{ListenersKey}}, other)
	}
	return renameListener(spelling{name: other, keys: []string{key}}, bound)
}

func (c *checker) advertises(name string) bool {
	return slices.Contains(endpointNames(c.Advertised), name)
}

// addListener returns the mistake that listeners lacks a listener of another key.
func (c *checker) addListener(name string, port int, key string) *listenerMistake {
	isTaken := slices.ContainsFunc(c.Listeners, func(e Endpoint) bool { return e.Port == port })
	if isTaken || !c.IsSet(ListenersKey) {
		return nil
	}
	return &listenerMistake{
		key:      ListenersKey,
		headline: fmt.Sprintf("listener %s is in %s but not in listeners", name, key),
		hint:     fmt.Sprintf("add %s://:%d to listeners", name, port),
	}
}

// findWrongControllerName compares controller.listener.names with the listener on which a controller is reached.
func (c *checker) findWrongControllerName() *listenerMistake {
	port, hasPort := c.controllerPort()
	if !c.Roles.Controller || !hasPort || len(c.ControllerListenerNames) > 1 {
		return nil
	}
	name := strings.ToUpper(c.ControllerListenerName())
	listener, isBound := sliceutil.Find(c.Listeners, func(e Endpoint) bool { return e.Port == port })

	switch {
	case c.hasListener(name), isBound && c.Roles.Broker && listener.Name == c.InterBrokerListenerName:
		return nil
	case name == "" && isBound:
		return &listenerMistake{
			key:      ControllerNamesKey,
			headline: fixedHeadlines[ControllerNamesMissing],
			hint:     "set " + ControllerNamesKey + "=" + listener.Name,
		}
	case name == "":
		return nil
	case isBound:
		return c.renameLessUsed(listener.Name, name, ControllerNamesKey)
	default:
		return c.addListener(name, port, ControllerNamesKey)
	}
}

// controllerPort returns the port of the node's own voter, or else the port that all bootstrap servers share.
func (c *checker) controllerPort() (port int, isKnown bool) {
	if voter, found := sliceutil.Find(c.Voters, func(v Voter) bool { return v.ID == c.NodeID }); found {
		return voter.Port, true
	}
	ports := unique(sliceutil.Map(c.BootstrapServers, func(server string) string {
		return server[strings.LastIndexByte(server, ':')+1:]
	}))
	if len(ports) != 1 {
		return 0, false
	}
	port, err := strconv.Atoi(ports[0])
	return port, err == nil
}

// findWrongAdvertisedName compares advertised.listeners with listeners.
func (c *checker) findWrongAdvertisedName() *listenerMistake {
	unbound, found := sliceutil.Find(c.Advertised, func(e Endpoint) bool { return !c.hasListener(e.Name) })
	if !found || !c.IsSet(ListenersKey) || c.isControllerEndpoint(unbound) {
		return nil
	}

	// The same port identifies the listener. Behind a port mapping, a name that no other key has does too.
	unadvertised := sliceutil.Reject(c.Listeners, func(e Endpoint) bool { return c.advertises(e.Name) })
	if same, found := sliceutil.Find(unadvertised, func(e Endpoint) bool { return e.Port == unbound.Port }); found {
		return c.renameLessUsed(same.Name, unbound.Name, AdvertisedKey)
	}
	unadvertised = sliceutil.Reject(unadvertised, c.isControllerEndpoint)
	if len(unadvertised) == 1 && (unbound.Protocol == "" || unadvertised[0].Protocol == "") {
		return c.renameLessUsed(unadvertised[0].Name, unbound.Name, AdvertisedKey)
	}

	if unbound.Protocol == "" || !isAnyBroker(c) {
		return nil
	}
	mistake := c.addListener(unbound.Name, unbound.Port, AdvertisedKey)
	if mistake != nil {
		mistake.hint += c.offerToUnadvertise(unbound.Name)
	}
	return mistake
}

// findWrongInterBrokerName compares the inter-broker listener with the broker's listeners.
func (c *checker) findWrongInterBrokerName() *listenerMistake {
	name := c.InterBrokerListenerName
	if !isAnyBroker(c) || c.advertises(name) || c.isControllerName(name) || c.isConfigured(InterBrokerProtocolKey) {
		return nil
	}

	// Choosing another listener would separate the broker from its peers.
	if listener, found := sliceutil.Find(c.Listeners, func(e Endpoint) bool { return e.Name == name }); found {
		return &listenerMistake{
			key:      AdvertisedKey,
			headline: fmt.Sprintf("the inter-broker listener %s is not in %s", name, AdvertisedKey),
			hint: fmt.Sprintf("add %s://HOST:%d to %s, where HOST is the name by which brokers reach this node",
				name, listener.Port, AdvertisedKey),
		}
	}

	// A listener on localhost is usually meant for the clients on a container's host.
	choices := sliceutil.Reject(c.Advertised, func(e Endpoint) bool {
		return c.isControllerEndpoint(e) || e.Protocol == "" || !c.hasListener(e.Name)
	})
	if len(choices) == 0 {
		return nil
	}
	isRemote := func(e Endpoint) bool { return !IsLoopback(e.Host) }
	slices.SortStableFunc(choices, func(a, b Endpoint) int {
		return cmp.Or(sliceutil.CompareTrueFirst(isRemote(a), isRemote(b)),
			sliceutil.CompareTrueFirst(isInternalName(a.Name), isInternalName(b.Name)))
	})

	mistake := &listenerMistake{hint: "set " + InterBrokerKey + "=" + choices[0].Name}
	if len(choices) > 1 {
		mistake.hint += ", unless the brokers should connect to each other through another listener"
	}
	if c.IsSet(InterBrokerKey) {
		mistake.key = InterBrokerKey
		mistake.headline = fmt.Sprintf("the inter-broker listener %s is not in listeners", name)
	}
	return mistake
}

// isInternalName reports whether a name is customary for the inter-broker listener.
func isInternalName(name string) bool {
	return slices.Contains([]string{"BROKER", "INTERNAL", "REPLICATION"}, name)
}

// findUnmappedNames returns all entries that the protocol map lacks. Kafka names only the first.
func (c *checker) findUnmappedNames() *listenerMistake {
	names := slices.Concat(endpointNames(c.Listeners), endpointNames(c.Advertised), c.ControllerListenerNames)
	isUnmapped := func(name string) bool { return c.ProtocolMap[name] == "" }
	isMalformed := func(name string) bool { return name == "" || name != strings.ToUpper(java.Trim(name)) }
	if !slices.ContainsFunc(names, isUnmapped) || slices.ContainsFunc(names, isMalformed) || c.failed[ProtocolMapKey] {
		return nil
	}

	// A map replaces the default entries, so a new one needs every listener.
	format := "set %[2]s=%[1]s"
	if c.IsSet(ProtocolMapKey) {
		format = "add %s to %s"
		names = sliceutil.Filter(names, isUnmapped)
	}
	entries := sliceutil.Map(unique(names), func(name string) string {
		if securityProtocols[name] {
			return name + ":" + name
		}
		return name + ":" + plaintext
	})
	const otherProtocols = "; for a secured listener, use SSL, SASL_PLAINTEXT or SASL_SSL"
	return &listenerMistake{hint: fmt.Sprintf(format, strings.Join(entries, ","), ProtocolMapKey) + otherProtocols}
}

// conventionalListeners are names that are never mistaken for a misspelling.
var conventionalListeners = []string{
	"BROKER", "CLIENT", "CONTROLLER", "EXTERNAL", "INTERNAL", "PLAINTEXT", "REPLICATION", "SASL_PLAINTEXT", "SASL_SSL",
}

// spelling is a listener name, in upper case, and the keys whose values contain it.
type spelling struct {
	name string
	keys []string
}

// listenerSpellings returns the listener names in the values of the file, in order of appearance.
// It returns nil if one of the values is not written in the file.
func (c *checker) listenerSpellings() []spelling {
	const maxNames = 100 // bounds the comparison of all pairs

	var spellings []spelling
	for _, key := range listenerKeys {
		value, isSet := c.Props.Get(key)
		if HasReference(value) {
			return nil
		}
		if key == ProtocolMapKey && !isSet {
			value = "PLAINTEXT,SASL_PLAINTEXT,SASL_SSL" // of the default map
		}

		for _, entry := range java.List(value, ",") {
			name, _, _ := strings.Cut(strings.ToUpper(entry), ":")
			i := slices.IndexFunc(spellings, func(s spelling) bool { return s.name == name })
			if i >= 0 {
				spellings[i].keys = append(spellings[i].keys, key)
			} else if len(spellings) < maxNames {
				spellings = append(spellings, spelling{name: name, keys: []string{key}})
			}
		}
	}
	return spellings
}

// findMisspelling returns the two most similar names that probably mean the same listener.
// Names that appear together in one value, such as INTERNAL and EXTERNAL, are different listeners.
func findMisspelling(spellings []spelling) (wrong, right spelling, found bool) {
	const (
		maxTypos  = 2
		minLength = 4 // shorter names are within maxTypos of unrelated names
		maxLength = 40
	)
	isComparable := func(s spelling) bool { return len(s.name) >= minLength && len(s.name) <= maxLength }

	best := maxTypos + 1
	for i, a := range spellings {
		for _, b := range spellings[i+1:] {
			appearTogether := slices.ContainsFunc(a.keys, func(key string) bool { return slices.Contains(b.keys, key) })
			if appearTogether || !isComparable(a) || !isComparable(b) {
				continue
			}
			if distance := text.Distance(a.name, b.name); distance < best {
				best = distance
				wrong, right = orderSpellings(a, b)
			}
		}
	}
	return wrong, right, best <= maxTypos
}

// orderSpellings decides which of two spellings is wrong. A conventional name is right, or else the
// more frequent name, or else the first.
func orderSpellings(first, second spelling) (wrong, right spelling) {
	isFirstConventional := slices.Contains(conventionalListeners, first.name)
	isSecondConventional := slices.Contains(conventionalListeners, second.name)

	isSecondRight := len(second.keys) > len(first.keys)
	if isFirstConventional != isSecondConventional {
		isSecondRight = isSecondConventional
	}
	if isSecondRight {
		return first, second
	}
	return second, first
}
