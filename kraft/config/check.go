package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Check reads a file as Kafka's release would and reports everything it finds.
func Check(text []byte, opts Options) *Verdict {
	props, err := java.ParseProperties(text)
	for _, o := range opts.Overrides {
		props.Add(java.Entry{Key: o.Key, Value: o.Value})
	}
	c := newConfig(props, opts)
	var malformed *java.MalformedEscapeError
	if errors.As(err, &malformed) {
		sequence := malformed.Sequence
		if release.Sensitive(malformed.Key) {
			sequence = `\u…`
		}
		c.problems = append(c.problems, &Problem{
			Key: malformed.Key, Message: malformed.Error(), Pos: malformed.Pos, Code: BadEscape,
			Hint: fmt.Sprintf("%q is not a valid \\uXXXX escape; use two backslashes for a literal backslash", sequence),
		})
	}
	return c.check()
}

// check performs the steps that follow the loading of the properties.
func (c *config) check() *Verdict {
	c.resolveProviders()
	for key, other := range synonymOf { // Source: KafkaConfig.populateSynonyms
		if value, ok := c.set[key]; ok && !c.isSet(other) {
			c.set[other] = value
		}
	}
	c.parseKeys()
	for _, p := range c.problems {
		p.Single = true
	}
	for _, s := range steps() {
		if !s.in.Contains(c.Release) || !c.usable(s.needs) || s.who != nil && (c.failed[rolesKey] || !s.who(c)) {
			continue
		}
		before := len(c.problems)
		s.run(c)
		for _, p := range c.problems[before:] {
			p.Code = cmp.Or(p.Code, s.code)
		}
	}
	return c.verdict()
}

type step struct {
	// in are the releases that make it, and who says for nodes of which roles; nil for all.
	in    release.Range
	who   func(c *config) bool
	needs []string // keys the check reads; it says nothing new when one of them has already failed
	code  Code     // that of the problems it finds, unless they have one
	run   func(c *config)
}

// steps are all checks in Kafka's order, put together when the first file is checked.
var steps = sync.OnceValue(func() []step {
	atTheEnd := release.Range{Since: release.V3_5, Until: release.V3_8}
	roles := []step{{in: always, needs: []string{rolesKey}, run: (*config).checkRoles}}
	return slices.Concat(roles, groupSteps(), fieldSteps, valueSteps, quorumSteps, brokerSteps,
		bounds(atTheEnd, "group.consumer", "heartbeat.interval.ms"), bounds(atTheEnd, "group.consumer", "session.timeout.ms"))
})

type config struct {
	opts       Options
	failed     map[string]bool // keys, and the names of derived values, that later checks cannot rely on
	problems   []*Problem
	unresolved []Unresolved
	resolved   map[string]string
	// Node has what KafkaConfig computes from several keys, as far as it has come.
	Node
	hasAdvert           bool // whether Advertised are those of advertised.listeners
	interBrokerProtocol string

	lookups map[string]Lookup // see Verdict.Lookups
}

func newConfig(props *java.Properties, opts Options) *config {
	c := &config{
		opts: opts, failed: map[string]bool{derivedListeners: true, derivedAdvertised: true}, resolved: map[string]string{},
		Node: Node{File: opts.File, Release: opts.Release, Props: props, set: map[string]string{}, broken: map[string]bool{}, missing: map[string]string{}},
	}
	for _, e := range props.Entries() {
		c.set[e.Key] = e.Value
	}
	for _, key := range opts.Unknown {
		c.failed[key] = true
	}
	return c
}

func (c *config) since(r release.Release) bool { return c.Release >= r }

func (c *config) until(r release.Release) bool { return c.Release <= r }

func (c *config) usable(keys []string) bool {
	return !slices.ContainsFunc(keys, func(key string) bool { return c.failed[key] })
}

// thrown returns an exception of Kafka's, before it is known which key it is about.
func thrown(message, hint string) *Problem {
	return &Problem{Message: message, Hint: hint}
}

// thrownAt returns an exception about what stands at byte at of the trimmed value of key.
func (c *config) thrownAt(key string, at int, message, hint string) *Problem {
	return &Problem{Key: key, Message: message, Hint: hint, Pos: c.placeOf(key, at)}
}

func (c *config) fail(key, message, hint string) *Problem {
	p := thrown(message, hint)
	c.report(key, p)
	return p
}

func (c *config) report(key string, p *Problem) {
	c.failed[key] = true
	p.Key = c.written(key)
	if p.Pos.IsZero() {
		p.Pos = c.place(key)
	}
	c.problems = append(c.problems, p)
}

// accept reports a problem with a key, unless there is none.
func (c *config) accept(key string, p *Problem) bool {
	if p != nil {
		c.report(key, p)
	}
	return p == nil
}

func (c *config) require(holds bool, key, message, hint string) bool {
	if !holds {
		c.fail(key, message, hint)
	}
	return holds
}

// given returns the first of some keys that the file sets, or else the first.
func (c *config) given(keys ...string) string {
	return keys[max(0, slices.IndexFunc(keys, c.isSet))]
}

// written returns the name the file gives a key by: a synonym's when only that is there.
func (c *config) written(key string) string {
	_, ok := c.Props.Get(key)
	other := synonymOf[key]
	if _, instead := c.Props.Get(other); !ok && instead && other != "" {
		return other
	}
	return key
}

// place returns where the value of key stands; zero when the file does not give it.
func (c *config) place(key string) Position {
	e, _ := c.Props.Lookup(c.written(key))
	return e.ValuePos
}

// placeOf returns where byte at of the trimmed value of key stands. When a config provider has put other text there
// it is the start of the value.
func (c *config) placeOf(key string, at int) Position {
	e, ok := c.Props.Lookup(c.written(key))
	if !ok || e.Value != c.set[key] {
		return e.ValuePos
	}
	blanks := strings.IndexFunc(e.Value, func(r rune) bool { return r > ' ' })
	return e.PositionAt(max(0, blanks) + at)
}

func (c *config) verdict() *Verdict {
	v := &Verdict{Problems: c.problems, Unresolved: c.unresolved, Resolved: c.resolved, Lookups: c.lookups}
	v.unknown = c.opts.Unknown
	for _, p := range c.problems {
		v.Refusal = cmp.Or(v.Refusal, p)

		// Kafka quotes an invalid value, and a stray backslash can make the password on the
		// next line part of that value.
		if value, _ := c.Props.Get(p.Key); release.HideSecrets(value) != value {
			p.Message = release.HideSecrets(p.Message)
			p.Hint = release.HideSecrets(p.Hint)
		}
		if keys := keysOf[p.Code]; keys != nil {
			if key := c.written(c.given(keys...)); key != p.Key {
				p.Key, p.Pos = key, c.place(key)
			}
		}
	}
	if len(c.problems)+len(c.opts.Unknown) > 0 {
		c.readRest()
	}
	v.Node = c.node()
	return v
}

// parseKeys parses and checks the value of each key in the order the release defines them, and reports the keys
// it misses at their place in that order.
//
// Source: ConfigDef.parse.
func (c *config) parseKeys() {
	for _, def := range release.ConfigKeys(c.Release) {
		if !c.isSet(def.Name) && def.Kind != release.DefaultRequired {
			continue
		}
		other := synonymOf[def.Name]
		isCopy := c.failed[other] && c.written(def.Name) == c.written(other) // one text in the file is to blame, so it is blamed once
		if c.failed[def.Name] || isCopy || !c.parseKey(def) {
			c.broken[def.Name], c.failed[def.Name] = true, true
		}
	}
}

var synonymOf = map[string]string{"node.id": "broker.id", "broker.id": "node.id"}

// parseKey reports whether the value of a key, or its absence, is right.
func (c *config) parseKey(def *release.ConfigKey) bool {
	value, ok := c.set[def.Name]
	if !ok {
		c.fail(def.Name, fmt.Sprintf("Missing required configuration %q which has no default value.", def.Name),
			fmt.Sprintf("add %s=VALUE; Kafka %s will not start without it",
				def.Name, c.Release)).Code = map[string]Code{rolesKey: RolesMissing, controllerKey: ControllerNamesMissing}[def.Name]
		return false
	}
	text := java.Trim(value)
	number, shown, problem := parseType(def, value, text)
	if c.Release >= release.V4_0 && strings.HasPrefix(text, movedPackage) {
		problem = "Class " + value + " could not be found."
	}
	if problem != "" {
		p := c.invalid(def.Name, value, problem, typeHint(def, value))
		if p.Key != def.Name {
			// Kafka copies node.id to broker.id and may report the key that is not in the file.
			p.Hint = strings.ReplaceAll(p.Hint, def.Name, p.Key) + " (Kafka's message uses the synonym " + def.Name + ")"
		}
		return false
	}
	switch def.Check {
	case release.CheckValidList, release.CheckDistinctList:
		return c.checkList(def, text)
	case release.CheckVoters:
		voters, problem := readEntries(c, votersKey, c.parseVoter)
		if problem == nil {
			c.Voters = voters
		}
		return c.accept(votersKey, problem)
	case release.CheckBootstrap:
		_, problem := readEntries(c, bootstrapKey, c.parseBootstrap)
		return c.accept(bootstrapKey, problem)
	}
	problem, hint := c.complaint(def, text, number)
	if problem != "" {
		c.invalid(def.Name, cmp.Or(shown, text), problem, hint)
	}
	return problem == ""
}

func (c *config) invalid(key, value, problem, hint string) *Problem {
	return c.fail(key, fmt.Sprintf("Invalid value %s for configuration %s: %s", value, key, problem), hint)
}

// movedPackage is where the classes for OAuth were up to Kafka 3.9.
const movedPackage = "org.apache.kafka.common.security.oauthbearer.secured."

func movedHint(class string) string {
	return "replace the class name with " + strings.Replace(class, ".secured.", ".", 1)
}

// parseType checks the type of a value; it returns the number of a numeric type and how Kafka shows it, or Kafka's complaint.
//
// Source: ConfigDef.parseType.
func parseType(def *release.ConfigKey, value, text string) (number float64, shown, problem string) {
	switch def.Type {
	case release.TypeBoolean:
		if !strings.EqualFold(text, "true") && !strings.EqualFold(text, "false") {
			return 0, "", "Expected value to be either true or false"
		}
	case release.TypeInt, release.TypeLong, release.TypeShort:
		n, ok := parseInteger(text, integerBits[def.Type])
		if !ok {
			return 0, "", "Not a number of type " + def.Type.String()
		}
		return float64(n), fmt.Sprint(n), ""
	case release.TypeDouble:
		f, ok := parseDouble(text)
		if !ok {
			return 0, "", "Not a number of type DOUBLE"
		}
		return f, string(java.AppendDouble(nil, f)), ""
	case release.TypeClass:
		if !isClassName(text) {
			return 0, "", "Class " + value + " could not be found."
		}
	}
	return 0, "", ""
}

var integerBits = map[release.ConfigType]int{release.TypeInt: 32, release.TypeLong: 64, release.TypeShort: 16}

// complaint returns what the validator of a key has against a value, or against an item of a list. Numbers are compared as Java does,
// so that NaN passes every range.
func (c *config) complaint(def *release.ConfigKey, text string, number float64) (problem, hint string) {
	low, bounded := parseDouble(def.Min)
	high, limited := parseDouble(def.Max)
	choices := strings.Split(def.Values, ", ")
	switch def.Check {
	case release.CheckRange:
		if bounded && number < low {
			return "Value must be at least " + def.Min, "set " + def.Name + " to " + rangeText(def)
		}
		if limited && number > high {
			return "Value must be no more than " + def.Max, "set " + def.Name + " to " + rangeText(def)
		}
	case release.CheckGzipLevel:
		if number != -1 && (number < 1 || number > 9) {
			return "Value must be between 1 and 9 or equal to -1",
				"set " + def.Name + " to a level from 1 (fastest) to 9 (smallest), or to -1 for the zlib default"
		}
	case release.CheckPoolSize:
		if number < -1 || number == 0 {
			return "Value can be -1 or greater than 0",
				"set " + def.Name + " to 1 or more, or to -1 to use remote.log.manager.thread.pool.size"
		}
	case release.CheckValidStringFold:
		if !slices.ContainsFunc(choices, func(choice string) bool { return strings.EqualFold(choice, text) }) {
			return "String must be one of (case insensitive): " + def.Values, "set " + def.Name + " to one of " + def.Values
		}
	case release.CheckValidString, release.CheckValidList, release.CheckDistinctList:
		if !slices.Contains(choices, text) {
			return "String must be one of: " + def.Values, choiceHint(def, text)
		}
	case release.CheckNonEmpty:
		if text == "" {
			return "String must be non-empty", "set a value for " + def.Name + ", or remove the line"
		}
	case release.CheckMetadataVersion:
		if _, ok := c.Release.ParseMetadataVersion(text); !ok {
			return "Version " + text + " is not a valid version", fmt.Sprintf(
				"set "+def.Name+" to a version that Kafka %s supports (up to %s)", c.Release, def.Default)
		}
	}
	return "", ""
}

// checkList is ConfigDef.ValidList, before and since KIP-1161.
func (c *config) checkList(def *release.ConfigKey, text string) bool {
	isDistinct := def.Check == release.CheckDistinctList
	if text == "" {
		valid := "any non-empty value"
		if def.Values != "" {
			valid = "[" + def.Values + "]"
		}
		return c.require(!isDistinct || def.EmptyAllowed, def.Name,
			"Configuration '"+def.Name+"' must not be empty. Valid values include: "+valid,
			"set a value for "+def.Name+", or remove the line")
	}
	for _, item := range splitOnCommas(text) {
		problem, hint := c.complaint(def, item.text, 0)
		switch {
		case item.text == "" && isDistinct:
			p := c.fail(def.Name, "Configuration '"+def.Name+"' values must not be empty.",
				"remove the extra comma from "+def.Name)
			p.Pos = c.placeOf(def.Name, item.at)
			return false
		case def.Values != "" && problem != "":
			c.invalid(def.Name, item.text, problem, hint).Pos = c.placeOf(def.Name, item.at)
			return false
		}
	}
	return true
}
