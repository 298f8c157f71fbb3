package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	votersKey    = "controller.quorum.voters"
	bootstrapKey = "controller.quorum.bootstrap.servers"
	voterForm    = ". Each entry should be in the form `{id}@{host}:{port}`."
)

// readEntries returns the entries of a list that can be read, and the first problem.
func readEntries[T comparable](c *config, key string, parse func(entry string, at Position) (T, *Problem)) (all []T, first *Problem) {
	var none T
	for _, entry := range c.pieces(key) {
		at := c.placeOf(key, entry.at)
		value, problem := parse(entry.text, at)
		if problem != nil && first == nil {
			first, problem.Pos = problem, at
		}
		if value != none {
			all = append(all, value)
		}
	}
	return all, first
}

// parseVoter reads an entry of controller.quorum.voters.
//
// Source: QuorumConfig.parseVoterConnections (RaftConfig up to 3.6).
func (c *config) parseVoter(entry string, at Position) (Voter, *Problem) {
	parts := java.Split(entry, "@")
	if len(parts) != 2 {
		return Voter{}, thrown("Invalid configuration value for "+votersKey+voterForm,
			fmt.Sprintf("write %q as id@host:port in controller.quorum.voters, with commas between entries", entry))
	}
	id, ok := parseInteger(parts[0], 32)
	if !ok {
		return Voter{}, thrown("Failed to parse voter ID as an integer from "+parts[0],
			"start each entry of controller.quorum.voters with the controller's numeric node.id, as in 1@host:9093")
	}
	address, problem := c.parseAddress(votersKey, parts[1],
		thrown("Failed to parse host name from entry "+entry+" for the configuration "+votersKey+voterForm,
			fmt.Sprintf("write %q as id@host:port in controller.quorum.voters", entry)))
	if problem != nil {
		return Voter{}, problem
	}
	if address.Host == "" && c.until(release.V4_1) {
		address.Host = "localhost" // what InetSocketAddress resolves an empty host to
	}
	return Voter{ID: int32(id), HostPort: address, Text: parts[1], Pos: at}, nil
}

// parseBootstrap reads an entry of controller.quorum.bootstrap.servers.
//
// Source: QuorumConfig.parseBootstrapServer; 3.8 forgot to fill in its message.
func (c *config) parseBootstrap(entry string, _ Position) (string, *Problem) {
	shown, key := entry, bootstrapKey
	if c.until(release.V3_8) {
		shown, key = "{}", "{}"
	}
	_, problem := c.parseAddress(bootstrapKey, entry,
		thrown("Failed to parse host name from "+shown+" for the configuration "+key+
			". Each entry should be in the form \"{host}:{port}\"",
			fmt.Sprintf("write %q as host:port in controller.quorum.bootstrap.servers, with commas between entries", entry)))
	return entry, problem
}

// The patterns of Utils.getHost and getPort. Up to 3.7, and again in 3.9, any text may stand before the host and is ignored; 3.8 and 4.0 onward
// allow only a scheme there.
var (
	addressAfterText   = text.LazyRegexp(`^` + javaDot + `*?\[?(` + hostText + `)\]?:([0-9]+)$`)
	addressAfterScheme = text.LazyRegexp(`^(?:[0-9a-zA-Z\-%._]*://)?\[?(` + hostText + `)\]?:([0-9]+)$`)
)

// parseAddress reads a host and a port that an InetSocketAddress takes. The problem is the given one when the text has another form.
func (c *config) parseAddress(key, address string, malformed *Problem) (HostPort, *Problem) {
	pattern := addressAfterScheme
	if c.until(release.V3_7) || c.Release == release.V3_9 {
		pattern = addressAfterText
	}
	m := pattern().FindStringSubmatch(address)
	if m == nil {
		return HostPort{}, malformed
	}
	hint := "use a port from 1 to 65535 in " + key
	port, err := java.ParseInt(m[2], 32)
	switch {
	case err != nil:
		return HostPort{}, thrown(err.Error(), hint)
	case port > 65535:
		return HostPort{}, thrown(fmt.Sprintf("port out of range:%d", port), hint).as(PortOutOfRange)
	}
	return HostPort{m[1], int(port)}, nil
}

const (
	controlPlaneKey   = "control.plane.listener.name"
	autoJoinKey       = "controller.quorum.auto.join.enable"
	derivedAdvertised = "all advertised listeners" // marks in config.failed that they could not be read
)

// quorumSteps are the checks of validateValues about roles, voters and controller listeners. The first one computes
// the advertised listeners, which Kafka also does first.
var quorumSteps = []step{
	{in: always, needs: []string{derivedListeners, advertisedKey}, run: func(c *config) { // without advertised.listeners, the listeners are advertised
		c.Advertised = c.Listeners
		if c.hasAdvert = c.has(advertisedKey); c.hasAdvert {
			c.Advertised = c.parseEndpoints(advertisedKey)
		}
		c.failed[derivedAdvertised] = c.failed[advertisedKey]
	}},
	{in: always, who: inKRaft, needs: []string{votersKey, bootstrapKey}, code: QuorumMissing, run: func(c *config) {
		switch {
		case len(c.Voters) > 0:
		case c.until(release.V3_8):
			c.fail(votersKey, "If using process.roles, controller.quorum.voters must contain a parseable set of voters.",
				"add controller.quorum.voters=id@host:port,... and list every controller")
		case len(c.List(bootstrapKey)) == 0:
			c.fail(bootstrapKey, "If using process.roles, either controller.quorum.bootstrap.servers must contain the set of bootstrap controllers or controller.quorum.voters must contain a parseable set of controllers.",
				"add controller.quorum.bootstrap.servers=host:port,... (dynamic quorum) or "+
					"controller.quorum.voters=id@host:port,... (static quorum)")
		}
	}},
	{in: release.Until(release.V3_9), who: inKRaft, needs: []string{controlPlaneKey, derivedListeners}, run: func(c *config) { // only ZooKeeper mode has it
		text, ok := c.Text(controlPlaneKey)
		if !ok {
			return
		}
		name, t := c.normalised(text, "remove "+controlPlaneKey)
		if t == nil && c.ProtocolMap[name] == "" {
			t = thrown(fmt.Sprintf("Listener with %s defined in %s not found in %s.", name, controlPlaneKey, protocolMapKey),
				"remove "+controlPlaneKey)
		} else if t == nil {
			t = thrown(controlPlaneKey+" is not supported in KRaft mode.", "remove "+controlPlaneKey)
		}
		c.report(controlPlaneKey, t)
	}},
	{in: release.Until(release.V3_8), who: asBroker, needs: []string{derivedAdvertised, controllerKey}, run: func(c *config) {
		if e, ok := find(c.Advertised, c.forControllers); ok && c.hasAdvert {
			c.fail(advertisedKey, "The advertised.listeners config must not contain KRaft controller listeners from controller.listener.names when process.roles contains the broker role because "+
				"Kafka clients that send requests via advertised listeners do not send requests to KRaft controllers -- they only send requests to KRaft brokers.",
				"remove "+e.Name+" from advertised.listeners").Pos = e.Pos
		}
	}},
	{in: always, who: brokerOnly, needs: []string{votersKey, "node.id"}, code: BrokerIsVoter, run: func(c *config) {
		id := c.integer("node.id")
		c.require(!slices.Contains(c.VoterIDs(), int32(id)), "node.id", fmt.Sprintf("If process.roles contains just the 'broker' role, the node id %d must not be included in the set of voters %s=%s", id, votersKey, c.voterSet()),
			fmt.Sprintf(
				"set node.id to an ID that no controller uses, or add controller to process.roles if node %d "+
					"is a controller", id))
	}},
	{in: always, who: brokerOnly, needs: []string{controllerKey}, code: ControllerNamesMissing, run: func(c *config) {
		c.require(len(c.ControllerListenerNames) > 0, controllerKey, "controller.listener.names must contain at least one value when running KRaft with just the broker role",
			"add controller.listener.names with the name of the controllers' listener, such as CONTROLLER")
	}},
	{in: always, who: brokerOnly, needs: []string{controllerKey, derivedListeners}, code: ControllerListenerOnBroker, run: func(c *config) {
		if l, ok := find(c.Listeners, c.forControllers); ok {
			c.fail(listenersKey, "controller.listener.names must not contain a value appearing in the 'listeners' configuration when running KRaft with just the broker role",
				"remove "+l.Name+" from listeners; only controllers use that listener").Pos = l.Pos
			c.failed[derivedAdvertised] = true
		}
	}},
	{in: always, who: brokerOnly, needs: []string{controllerKey, derivedListeners}, code: ListenerUnmapped, run: func(c *config) {
		for _, written := range c.ControllerListenerNames {
			name, t := c.normalised(written, emptyControllerHint)
			if t == nil && c.ProtocolMap[name] == "" {
				t = thrown(fmt.Sprintf("Controller listener with name %s defined in controller.listener.names not found in listener.security.protocol.map  "+
					"(an explicit security mapping for each controller listener is required if listener.security.protocol.map is non-empty, or if there are security protocols other than PLAINTEXT in use)", name),
					fmt.Sprintf("add %s:PLAINTEXT (or SSL, SASL_PLAINTEXT, SASL_SSL) to listener.security.protocol.map", name))
			}
			if !c.accept(controllerKey, t) {
				return
			}
		}
	}},
	{in: release.Since(release.V4_2), who: brokerOnly, needs: []string{autoJoinKey}, run: func(c *config) {
		c.require(!c.Bool(autoJoinKey), autoJoinKey, autoJoinKey+" is only supported when process.roles contains the 'controller' role.",
			"remove "+autoJoinKey+"; it applies only to controllers")
	}},
	{in: release.Until(release.V3_8), who: controllerOnly, run: func(c *config) {
		c.require(!c.isSet(advertisedKey), advertisedKey, "The advertised.listeners config must be empty when process.roles=controller",
			"remove advertised.listeners; up to Kafka 3.8, a controller's address comes from controller.quorum.voters")
	}},
	{in: always, who: controllerOnly, needs: []string{controllerKey, derivedListeners, derivedAdvertised}, run: func(c *config) {
		others := slices.DeleteFunc(slices.Clone(c.Listeners), c.forControllers)
		holds := len(others) == 0
		if c.since(release.V3_9) { // it compares counts: a name listed twice counts twice
			names, ok := c.advertisedControllers()
			holds = !ok || len(names) == len(c.Listeners)
		}
		if holds {
			return
		}
		p := c.fail(listenersKey, "The listeners config must only contain KRaft controller listeners from controller.listener.names when process.roles=controller",
			"keep only the controller listeners in listeners, or add broker to process.roles")
		if p.Code = ClientListenerOnController; len(others) == len(c.Listeners) {
			p.Code = c.noControllerListener()
		}
		if len(others) > 0 {
			p.Pos = others[0].Pos
		}
	}},
	{in: since40, who: controllerOnly, needs: []string{controllerKey, interBrokerKey, derivedListeners}, run: func(c *config) {
		c.require(!c.has(interBrokerKey) || !c.parseInterBroker() || !c.isController(c.InterBrokerListenerName), interBrokerKey,
			"controller.listener.names must not contain an explicitly set inter.broker.listener.name configuration value when process.roles=controller'",
			"remove inter.broker.listener.name from the controller, or set it to the brokers' listener")
	}},
	{in: always, who: asController, needs: []string{votersKey, "node.id"}, code: ControllerIsNoVoter, run: func(c *config) {
		id := c.integer("node.id")
		c.require(slices.Contains(c.VoterIDs(), int32(id)) || c.since(release.V3_9) && len(c.Voters) == 0, "node.id",
			fmt.Sprintf("If process.roles contains the 'controller' role, the node id %d must be included in the set of voters %s=%s",
				id, votersKey, c.voterSet()),
			fmt.Sprintf("add %d@host:port to controller.quorum.voters on all nodes, or correct node.id", id))
	}},
	{in: always, who: asController, needs: []string{controllerKey, derivedListeners, derivedAdvertised}, run: func(c *config) {
		holds := slices.ContainsFunc(c.Listeners, c.forControllers)
		if c.since(release.V3_9) {
			found, ok := c.advertisedControllers()
			if !ok {
				return
			}
			holds = len(found) > 0
		}
		if !holds {
			c.fail(controllerKey, "controller.listener.names must contain at least one value appearing in the 'listeners' configuration when running the KRaft controller role",
				"add a controller listener to listeners, and put its exact uppercase name in controller.listener.names").Code = c.noControllerListener()
		}
	}},
	{in: always, who: asController, needs: []string{controllerKey, derivedListeners}, code: ControllerListenerMissing, run: func(c *config) {
		if p, ok := find(c.ControllerListenerNames, func(name string) bool { return !c.listens(name) }); ok {
			c.fail(controllerKey, "controller.listener.names must only contain values appearing in the 'listeners' configuration when running the KRaft controller role",
				fmt.Sprintf(
					"remove %q from controller.listener.names or add it to listeners; use uppercase names and, "+
						"up to Kafka 4.0, no spaces around commas", p))
		}
	}},
	{in: release.Until(release.V3_9), who: inZooKeeper, needs: []string{
		controllerKey, migrationKey, votersKey, bootstrapKey, logDirsKey, ibpKey, "broker.id",
	}, run: func(c *config) {
		if !c.Bool(migrationKey) {
			if len(c.ControllerListenerNames) > 0 {
				c.fail(controllerKey, "controller.listener.names must be empty when not running in KRaft mode: "+javaList(c.ControllerListenerNames),
					"add process.roles to run in KRaft mode, or remove controller.listener.names").Code = RolesMissing
			}
			return
		}
		if c.Release == release.V3_4 && !c.require(!c.isSet("authorizer.class.name"), "authorizer.class.name",
			"ZooKeeper migration does not yet support authorizers. Remove authorizer.class.name before performing a migration.",
			"remove authorizer.class.name, or upgrade to Kafka 3.5 or later before you migrate") {
			return
		}
		switch {
		case !c.checkMigratingID() || !c.checkMigrationQuorum():
		case len(c.ControllerListenerNames) == 0:
			c.fail(controllerKey, "controller.listener.names must not be empty when running in ZooKeeper migration mode: []",
				"set controller.listener.names to the name of the controllers' listener").Code = MigrationIncomplete
		case !c.protocolAtLeast(release.LevelMigration):
			c.fail(ibpKey, "Cannot enable ZooKeeper migration without setting 'inter.broker.protocol.version' to 3.4 or higher",
				"set inter.broker.protocol.version to 3.4 or later before you migrate").Code = MigrationProtocolOld
		default:
			c.checkMigrationDirs()
		}
	}},
}

// Whose checks a step is one of. ZooKeeper brokers have no role.
var (
	inKRaft        = func(c *config) bool { return c.Roles != Roles{} }
	inZooKeeper    = func(c *config) bool { return c.Roles == Roles{} }
	asBroker       = func(c *config) bool { return c.Roles.Broker }
	asController   = func(c *config) bool { return c.Roles.Controller }
	brokerOnly     = func(c *config) bool { return c.Roles == Roles{Broker: true} }
	controllerOnly = func(c *config) bool { return c.Roles == Roles{Controller: true} }
	servesBrokers  = func(c *config) bool { return c.Roles.Broker || c.Roles == Roles{} && c.until(release.V3_9) }
)

func (n *Node) isController(name string) bool {
	return slices.Contains(n.ControllerListenerNames, name)
}

func (n *Node) forControllers(e Endpoint) bool { return n.isController(e.Name) }

func (n *Node) listens(name string) bool {
	return slices.ContainsFunc(n.Listeners, func(l Endpoint) bool { return l.Name == name })
}

// voterSet prints the IDs as a set of Scala's; their order is not Kafka's, which goes by hashes.
func (c *config) voterSet() string {
	ids := unique(text.Each(c.Voters, func(v Voter) string { return fmt.Sprint(v.ID) }))
	return "Set(" + strings.Join(ids, ", ") + ")"
}
