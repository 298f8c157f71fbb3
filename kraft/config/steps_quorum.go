package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// quorumSteps returns the checks of KafkaConfig.validateValues that concern roles, voters
// and controller listeners. Like Kafka, it computes the advertised listeners first.
// The steps are in Kafka's order, and the messages reproduce Kafka's text, including its
// irregular spacing and quoting.
func quorumSteps() []step {
	return []step{
		{
			releases: always,
			needs:    []string{derivedListeners, AdvertisedKey},
			run:      (*checker).readAdvertisedListeners,
		},
		{
			releases: always,
			onlyIf:   inKRaftMode,
			needs:    []string{VotersKey, BootstrapKey},
			code:     QuorumMissing,
			run:      (*checker).checkQuorumIsConfigured,
		},
		{
			releases: release.Until(release.V3_9),
			onlyIf:   inKRaftMode,
			needs:    []string{controlPlaneKey, derivedListeners},
			run:      (*checker).checkNoControlPlaneListener,
		},
		{
			releases: release.Until(release.V3_8),
			onlyIf:   hasBrokerRole,
			needs:    []string{derivedAdvertised, ControllerNamesKey},
			run:      (*checker).checkControllerListenerNotAdvertised,
		},
		{
			releases: always,
			onlyIf:   isBrokerOnly,
			needs:    []string{VotersKey, "node.id"},
			code:     BrokerIsVoter,
			run:      (*checker).checkBrokerIsNotVoter,
		},
		{
			releases: always,
			onlyIf:   isBrokerOnly,
			needs:    []string{ControllerNamesKey},
			code:     ControllerNamesMissing,
			run:      (*checker).checkBrokerHasControllerNames,
		},
		{
			releases: always,
			onlyIf:   isBrokerOnly,
			needs:    []string{ControllerNamesKey, derivedListeners},
			code:     ControllerListenerOnBroker,
			run:      (*checker).checkBrokerHasNoControllerListener,
		},
		{
			releases: always,
			onlyIf:   isBrokerOnly,
			needs:    []string{ControllerNamesKey, derivedListeners},
			code:     ListenerUnmapped,
			run:      (*checker).checkControllerNamesAreMapped,
		},
		{
			releases: since42,
			onlyIf:   isBrokerOnly,
			needs:    []string{AutoJoinKey},
			run:      (*checker).checkBrokerDoesNotAutoJoin,
		},
		{
			releases: release.Until(release.V3_8),
			onlyIf:   isControllerOnly,
			run:      (*checker).checkControllerAdvertisesNothing,
		},
		{
			releases: always,
			onlyIf:   isControllerOnly,
			needs:    []string{ControllerNamesKey, derivedListeners, derivedAdvertised},
			run:      (*checker).checkOnlyControllerListeners,
		},
		{
			releases: since40,
			onlyIf:   isControllerOnly,
			needs:    []string{ControllerNamesKey, InterBrokerKey, derivedListeners},
			run:      (*checker).checkInterBrokerIsNotControllerListener,
		},
		{
			releases: always,
			onlyIf:   hasControllerRole,
			needs:    []string{VotersKey, "node.id"},
			code:     ControllerIsNoVoter,
			run:      (*checker).checkControllerIsVoter,
		},
		{
			releases: always,
			onlyIf:   hasControllerRole,
			needs:    []string{ControllerNamesKey, derivedListeners, derivedAdvertised},
			run:      (*checker).checkHasControllerListener,
		},
		{
			releases: always,
			onlyIf:   hasControllerRole,
			needs:    []string{ControllerNamesKey, derivedListeners},
			code:     ControllerListenerMissing,
			run:      (*checker).checkAllControllerListenersExist,
		},
		{
			releases: release.Until(release.V3_9),
			onlyIf:   inZooKeeperMode,
			needs: []string{
				ControllerNamesKey, MigrationKey, VotersKey, BootstrapKey, LogDirsKey, IBPKey, "broker.id",
			},
			run: (*checker).checkZooKeeperQuorumKeys,
		},
	}
}

// readAdvertisedListeners sets c.Advertised, which defaults to the listeners.
func (c *checker) readAdvertisedListeners() {
	c.Advertised = c.Listeners
	c.hasAdvertised = c.hasValue(AdvertisedKey)
	if c.hasAdvertised {
		c.Advertised = c.parseEndpoints(AdvertisedKey)
	}
	c.failed[derivedAdvertised] = c.failed[AdvertisedKey]
}

// checkQuorumIsConfigured requires voters or, since Kafka 3.9, bootstrap servers.
func (c *checker) checkQuorumIsConfigured() {
	if len(c.Voters) > 0 {
		return
	}

	if c.until(release.V3_8) {
		c.fail(VotersKey,
			"If using process.roles, controller.quorum.voters must contain a parseable set of voters.",
			"add controller.quorum.voters=id@host:port,... and list every controller")
		return
	}
	c.require(len(c.List(BootstrapKey)) > 0, BootstrapKey,
		"If using process.roles, either controller.quorum.bootstrap.servers must contain the set of bootstrap "+
			"controllers or controller.quorum.voters must contain a parseable set of controllers.",
		"add controller.quorum.bootstrap.servers=host:port,... (dynamic quorum) or "+
			"controller.quorum.voters=id@host:port,... (static quorum)")
}

// checkNoControlPlaneListener rejects a key that only ZooKeeper mode supports. Kafka
// resolves the listener first, so the message depends on whether the name is valid.
func (c *checker) checkNoControlPlaneListener() {
	value, ok := c.Text(controlPlaneKey)
	if !ok {
		return
	}

	const hint = "remove " + controlPlaneKey
	name, problem := c.normalizeListenerName(value, hint)
	switch {
	case problem != nil:
		c.report(controlPlaneKey, problem)
	case c.ProtocolMap[name] == "":
		message := fmt.Sprintf("Listener with %s defined in %s not found in %s.", name, controlPlaneKey, ProtocolMapKey)
		c.fail(controlPlaneKey, message, hint)
	default:
		c.fail(controlPlaneKey, controlPlaneKey+" is not supported in KRaft mode.", hint)
	}
}

// checkControllerListenerNotAdvertised forbids a controller listener in a broker's
// advertised.listeners.
func (c *checker) checkControllerListenerNotAdvertised() {
	if !c.hasAdvertised {
		return
	}
	if endpoint, found := sliceutil.Find(c.Advertised, c.isControllerEndpoint); found {
		c.failAt(AdvertisedKey, endpoint.Pos,
			"The advertised.listeners config must not contain KRaft controller listeners from "+
				"controller.listener.names when process.roles contains the broker role because Kafka clients that "+
				"send requests via advertised listeners do not send requests to KRaft controllers -- they only "+
				"send requests to KRaft brokers.",
			"remove "+endpoint.Name+" from advertised.listeners")
	}
}

// checkBrokerIsNotVoter forbids a node that is only a broker to have the ID of a voter.
func (c *checker) checkBrokerIsNotVoter() {
	id := c.integer("node.id")
	c.require(!slices.Contains(c.VoterIDs(), int32(id)), "node.id",
		fmt.Sprintf("If process.roles contains just the 'broker' role, the node id %d must not be included in the "+
			"set of voters %s=%s", id, VotersKey, c.formatVoterSet()),
		fmt.Sprintf("if no controller has ID %d, remove that entry from %s on every node; otherwise correct "+
			"process.roles, or node.id, which must stay as in meta.properties once the node has run", id, VotersKey))
}

func (c *checker) checkBrokerHasControllerNames() {
	c.require(len(c.ControllerListenerNames) > 0, ControllerNamesKey,
		"controller.listener.names must contain at least one value when running KRaft with just the broker role",
		"add controller.listener.names with the name of the controllers' listener, such as CONTROLLER")
}

// checkBrokerHasNoControllerListener forbids a controller listener in the listeners of a
// node that is only a broker.
func (c *checker) checkBrokerHasNoControllerListener() {
	listener, found := sliceutil.Find(c.Listeners, c.isControllerEndpoint)
	if !found {
		return
	}

	hint := "remove " + listener.Name + " from listeners; only controllers use that listener"
	if len(c.Listeners) == 1 {
		hint = fmt.Sprintf("replace %s in listeners with a broker listener; only controllers use %[1]s", listener.Name)
	}
	c.failAt(ListenersKey, listener.Pos,
		"controller.listener.names must not contain a value appearing in the 'listeners' configuration when "+
			"running KRaft with just the broker role",
		hint)

	// Skip the later checks of the advertised listeners, which would repeat this mistake.
	c.failed[derivedAdvertised] = true
}

// checkControllerNamesAreMapped requires a security protocol for each controller listener.
func (c *checker) checkControllerNamesAreMapped() {
	for _, written := range c.ControllerListenerNames {
		name, problem := c.normalizeListenerName(written, emptyControllerNameHint)
		if !c.requireNoProblem(ControllerNamesKey, problem) {
			return
		}

		if c.ProtocolMap[name] == "" {
			problem = c.fail(ControllerNamesKey,
				fmt.Sprintf("Controller listener with name %s defined in controller.listener.names not found in "+
					"listener.security.protocol.map  (an explicit security mapping for each controller listener is "+
					"required if listener.security.protocol.map is non-empty, or if there are security protocols "+
					"other than PLAINTEXT in use)", name),
				fmt.Sprintf("add %s:PLAINTEXT (or SSL, SASL_PLAINTEXT, SASL_SSL) to %s", name, ProtocolMapKey))
			problem.Headline = unmappedHeadline(name)
			return
		}
	}
}

func (c *checker) checkBrokerDoesNotAutoJoin() {
	c.require(!c.Bool(AutoJoinKey), AutoJoinKey,
		AutoJoinKey+" is only supported when process.roles contains the 'controller' role.",
		"remove "+AutoJoinKey+"; it applies only to controllers")
}

func (c *checker) checkControllerAdvertisesNothing() {
	c.require(!c.isConfigured(AdvertisedKey), AdvertisedKey,
		"The advertised.listeners config must be empty when process.roles=controller",
		"remove advertised.listeners; up to Kafka 3.8, a controller's address comes from controller.quorum.voters")
}

// checkOnlyControllerListeners forbids other listeners on a node that is only a controller.
func (c *checker) checkOnlyControllerListeners() {
	clientListeners := sliceutil.Reject(c.Listeners, c.isControllerEndpoint)
	isValid := len(clientListeners) == 0
	if c.since(release.V3_9) {
		// These versions compare counts, so they also reject a name that is listed twice.
		controllerEndpoints, ok := c.resolveControllerEndpoints()
		if !ok {
			return
		}
		isValid = len(controllerEndpoints) == len(c.Listeners)
	}
	if isValid {
		return
	}

	problem := c.fail(ListenersKey,
		"The listeners config must only contain KRaft controller listeners from controller.listener.names when "+
			"process.roles=controller",
		"keep only the controller listeners in listeners, or add broker to process.roles")
	if len(clientListeners) > 0 {
		problem.Pos = clientListeners[0].Pos
	}

	// If no listener is a controller listener, the mistake is in controller.listener.names.
	if len(clientListeners) == len(c.Listeners) {
		problem.Code = c.noControllerListenerCode()
		problem.Hint = "set listeners to a controller listener, and put its name in controller.listener.names"
	} else {
		problem.Code = ClientListenerOnController
	}
}

// checkInterBrokerIsNotControllerListener forbids an explicit inter.broker.listener.name
// that is also a controller listener.
func (c *checker) checkInterBrokerIsNotControllerListener() {
	if !c.hasValue(InterBrokerKey) {
		return
	}
	if !c.readInterBrokerListener() {
		return
	}
	c.require(!c.isControllerName(c.InterBrokerListenerName), InterBrokerKey,
		"controller.listener.names must not contain an explicitly set inter.broker.listener.name configuration "+
			"value when process.roles=controller'",
		"remove inter.broker.listener.name from the controller, or set it to the brokers' listener")
}

// checkControllerIsVoter requires a controller of a static quorum to be one of its voters.
func (c *checker) checkControllerIsVoter() {
	hasDynamicQuorum := c.since(release.V3_9) && len(c.Voters) == 0
	if hasDynamicQuorum {
		return
	}

	id := c.integer("node.id")
	c.require(slices.Contains(c.VoterIDs(), int32(id)), "node.id",
		fmt.Sprintf("If process.roles contains the 'controller' role, the node id %d must be included in the set "+
			"of voters %s=%s", id, VotersKey, c.formatVoterSet()),
		fmt.Sprintf("add %d@host:port to controller.quorum.voters on all nodes, or correct node.id", id))
}

// checkHasControllerListener requires a controller to have at least one controller listener.
func (c *checker) checkHasControllerListener() {
	hasControllerListener := slices.ContainsFunc(c.Listeners, c.isControllerEndpoint)
	if c.since(release.V3_9) {
		// These versions also count the entries of advertised.listeners.
		controllerEndpoints, ok := c.resolveControllerEndpoints()
		if !ok {
			return
		}
		hasControllerListener = len(controllerEndpoints) > 0
	}
	if hasControllerListener {
		return
	}

	problem := c.fail(ControllerNamesKey,
		"controller.listener.names must contain at least one value appearing in the 'listeners' configuration "+
			"when running the KRaft controller role",
		"add a controller listener to listeners, and put its exact uppercase name in controller.listener.names")
	problem.Code = c.noControllerListenerCode()
}

// checkAllControllerListenersExist requires each name in controller.listener.names to be
// in listeners.
func (c *checker) checkAllControllerListenersExist() {
	missing := sliceutil.Reject(c.ControllerListenerNames, c.hasListener)
	if len(missing) > 0 {
		c.fail(ControllerNamesKey,
			"controller.listener.names must only contain values appearing in the 'listeners' configuration when "+
				"running the KRaft controller role",
			fmt.Sprintf("remove %q from controller.listener.names or add it to listeners; use uppercase names and, "+
				"up to Kafka 4.0, no spaces around commas", missing[0]))
	}
}

// noControllerListenerCode returns the code for a controller that has no controller listener.
func (c *checker) noControllerListenerCode() Code {
	if len(c.ControllerListenerNames) == 0 {
		return ControllerNamesMissing
	}
	return ControllerListenerMissing
}

// formatVoterSet formats the voter IDs as Scala prints a Set. The IDs are in the order of
// the file, whereas Kafka's order depends on their hashes.
func (c *checker) formatVoterSet() string {
	ids := sliceutil.Map(c.Voters, func(v Voter) string { return fmt.Sprint(v.ID) })
	return "Set(" + strings.Join(unique(ids), ", ") + ")"
}
