package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Check parses and validates the contents of a server.properties file by the rules of
// opts.Release. It never returns nil; errors are reported in the Verdict.
func Check(text []byte, opts Options) *Verdict {
	verdict := checkText(text, opts)
	blameEncoding(verdict, text, opts)
	return verdict
}

// checkText is [Check] without the hints about the encoding.
func checkText(text []byte, opts Options) *Verdict {
	var joined []release.JoinedSecret
	if !opts.ShowResolved {
		text, joined = release.HideJoinedSecrets(text)
	}

	// After a malformed escape, props still holds the readable entries.
	props, err := java.ParseProperties(text)
	c := newChecker(props, opts)
	c.text = text
	for _, secret := range joined {
		c.joined = append(c.joined,
			JoinedSecret{Key: secret.Key, Line: secret.Line, FollowsBackslash: secret.FollowsBackslash})
	}
	for _, override := range opts.Overrides {
		value := c.cutJoinedSecret(JoinedSecret{Key: override.Key}, override.Value)
		props.Add(java.Entry{Key: override.Key, Value: value})
		c.originals[override.Key] = value
	}

	if malformed, ok := errors.AsType[*java.MalformedEscapeError](err); ok {
		c.problems = append(c.problems, badEscapeProblem(malformed))
	}

	return c.check()
}

// badEscapeProblem describes a malformed \u escape without revealing a secret.
func badEscapeProblem(err *java.MalformedEscapeError) *Problem {
	sequence := err.Sequence
	if release.Sensitive(err.Key) {
		sequence = `\u…`
	}
	return &Problem{
		Key:     err.Key,
		Message: err.Error(),
		Pos:     err.Pos,
		Code:    BadEscape,
		Hint:    fmt.Sprintf("%q is not a valid \\uXXXX escape; use two backslashes for a literal backslash", sequence),
	}
}

// A checker holds the state of one call to [Check]. It mirrors the construction of a
// KafkaConfig, in which each check can use the values that earlier checks computed.
// The checks are called steps, and allSteps lists them in Kafka's order.
type checker struct {
	// Node holds the values that have been computed so far.
	Node

	opts      Options
	problems  []*Problem
	uncertain []*Problem // see Verdict.Uncertain

	// failed contains the keys and derived values that later checks cannot rely on,
	// because they are invalid or unknown.
	failed map[string]bool

	unresolved []Unresolved      // see Verdict.Unresolved
	joined     []JoinedSecret    // see Verdict.Joined
	lookups    map[string]Lookup // see Verdict.Lookups

	resolvedBytes int // the total size of the values that have replaced references

	hasAdvertised       bool   // Node.Advertised comes from advertised.listeners, not from listeners
	interBrokerProtocol string // the security protocol of Node.InterBrokerListenerName
}

// Derived values that a step can depend on. They are keys of checker.failed, like the
// configuration keys, and count as failed until they are computed.
const (
	derivedListeners  = "all listeners"            // Node.Listeners
	derivedAdvertised = "all advertised listeners" // Node.Advertised
)

func newChecker(props *java.Properties, opts Options) *checker {
	c := &checker{
		Node: Node{
			File:           opts.File,
			FromVariables:  opts.FromVariables,
			Release:        opts.Release,
			Props:          props,
			originals:      map[string]string{},
			unparsable:     map[string]bool{},
			unresolvedRefs: map[string]string{},
			resolved:       map[string]string{},
		},
		opts:   opts,
		failed: map[string]bool{derivedListeners: true, derivedAdvertised: true},
	}

	for _, entry := range props.Entries() {
		c.originals[entry.Key] = entry.Value
	}
	for _, key := range opts.Unknown {
		c.failed[key] = true
	}
	return c
}

// check runs all phases that follow the loading of the properties. The package comment
// describes the phases.
func (c *checker) check() *Verdict {
	c.resolveProviders()

	// Copy node.id to broker.id or vice versa, as KafkaConfig.populateSynonyms does.
	for key, synonym := range synonymOf {
		if c.isConfigured(key) && !c.isConfigured(synonym) {
			c.originals[synonym] = c.originals[key]
		}
	}

	c.parseKeys()

	// Each problem so far concerns a single key. Only the steps below combine keys.
	for _, problem := range c.problems {
		problem.Single = true
	}

	for _, step := range allSteps() {
		c.runStep(step)
	}

	for _, problem := range c.problems {
		// hideSecrets needs the key whose value the message quotes, so it runs first.
		c.hideSecrets(problem)
		c.moveToRelevantKey(problem)
	}

	// A step is skipped if it reads an invalid or unknown value.
	if len(c.problems) > 0 || len(c.opts.Unknown) > 0 {
		c.readSkippedFields()
	}
	c.readRemainingFields()
	c.reportJoinedDirectories()
	c.readInvalidListenerValues()
	c.blameListenerMistake()
	c.blameZooKeeperMode()
	return c.verdict()
}

// verdict returns the result of the checks that have run.
func (c *checker) verdict() *Verdict {
	for _, problem := range c.problems {
		if problem.Headline == "" {
			problem.Headline = c.headline(problem)
		}
	}

	if c.FromVariables {
		for _, problem := range c.problems {
			problem.Pos = Position{}
		}
		for i := range c.unresolved {
			c.unresolved[i].Pos = Position{}
		}
	}

	verdict := &Verdict{
		Node:       &c.Node,
		Problems:   c.problems,
		Uncertain:  c.uncertain,
		Unresolved: c.unresolved,
		Joined:     c.joined,
		Resolved:   c.resolved,
		Lookups:    c.lookups,
		unknown:    c.opts.Unknown,
	}
	if len(c.problems) > 0 {
		verdict.Refusal = c.problems[0]
	}
	return verdict
}

// moveToRelevantKey points a problem at the key that the user should edit, which is not
// always the key that Kafka was reading when it failed.
func (c *checker) moveToRelevantKey(problem *Problem) {
	keys := relevantKeys[problem.Code]
	if keys == nil {
		return
	}

	key := c.keyAsWritten(c.firstSetKey(keys...))
	if key != problem.Key {
		problem.Key = key
		problem.Pos = c.valuePos(key)
	}
}

// readSkippedFields fills the fields of the Node that skipped steps would have computed.
// It keeps the valid entries of each list. Problems are discarded, because the steps have
// already reported the ones that do not follow from an earlier mistake.
func (c *checker) readSkippedFields() {
	// Make the getters return invalid values instead of the defaults. A value that Kafka
	// rejects is still worth showing to the user.
	c.unparsable = nil

	c.Roles = parseRoles(c.List(RolesKey))
	c.ControllerListenerNames = c.parseControllerListenerNames()
	_ = c.readProtocolMap()
	c.Voters, _ = parseList(c, VotersKey, c.parseVoter)
	c.Listeners, _ = parseList(c, ListenersKey, c.parseEndpoint)

	c.Advertised = c.Listeners
	c.hasAdvertised = c.isConfigured(AdvertisedKey)
	if c.hasAdvertised {
		c.Advertised, _ = parseList(c, AdvertisedKey, c.parseEndpoint)
	}

	name, ok := c.Text(InterBrokerKey)
	if !ok {
		// By default, the listener is named after its protocol.
		name = c.value(InterBrokerProtocolKey)
	}
	c.InterBrokerListenerName = strings.ToUpper(name)
}

// readRemainingFields fills the fields of the Node that no step computes.
func (c *checker) readRemainingFields() {
	c.readFile = c.opts.ReadFile
	c.findJVM = c.opts.FindJVM
	c.Disk = c.opts.Disk
	if c.Disk == nil {
		c.Disk = fsx.OS{}
	}

	c.NodeID = noNodeID
	if id, ok := c.Int("node.id"); ok {
		c.NodeID = int32(id)
	}
	c.BootstrapServers = c.List(BootstrapKey)
	c.AdvertisedListeners = c.advertisedToClients()
	c.AdvertisedControllerListeners = c.controllerEndpoints()

	// The name of this key depends on the Kafka version.
	c.UnstableFeatureVersions = c.Bool("unstable.feature.versions.enable") ||
		c.Bool("unstable.metadata.versions.enable")

	c.hasImageLogDirs = c.opts.HasImageLogDirs
	c.LogDirs, _ = c.effectiveLogDirs()
	if dir, ok := c.Text(MetadataDirKey); ok {
		c.MetadataLogDir = dir
	} else if len(c.LogDirs) > 0 {
		c.MetadataLogDir = c.LogDirs[0]
	}
}

// controllerEndpoints returns the advertised endpoint of each controller listener, or its
// entry in listeners if it is not advertised.
func (c *checker) controllerEndpoints() []Endpoint {
	candidates := slices.Concat(c.Advertised, c.Listeners)

	var endpoints []Endpoint
	for _, name := range c.ControllerListenerNames {
		hasName := func(e Endpoint) bool { return strings.EqualFold(e.Name, name) }
		if endpoint, ok := sliceutil.Find(candidates, hasName); ok {
			endpoints = append(endpoints, endpoint)
		}
	}
	return endpoints
}

// blameEncoding replaces the hint of each problem that disappears with the artifacts of the text. Such
// a hint would otherwise ask for a key or a value that the user already sees in the file.
func blameEncoding(verdict *Verdict, text []byte, opts Options) {
	if len(verdict.Problems) == 0 {
		return
	}
	faults := java.FindEncodingFaults(text)
	if len(faults) == 0 {
		return
	}

	intended := checkText(java.WithoutArtifacts(text), opts)
	for _, problem := range verdict.Problems {
		isSame := func(other *Problem) bool { return other.Message == problem.Message }
		if slices.ContainsFunc(intended.Problems, isSame) {
			continue
		}
		hasKey := func(f java.EncodingFault) bool { return f.Key == problem.Key }
		fault := faults[max(0, slices.IndexFunc(faults, hasKey))]

		// The hint has no line number, because the text may be generated from variables.
		problem.Hint = fault.Artifact.Hint()
		if fault.Artifact != java.BOM && !release.IsUnknownConfigKey(fault.Key) {
			problem.Hint = "correct " + fault.Key + ": " + problem.Hint
		}
	}
}
