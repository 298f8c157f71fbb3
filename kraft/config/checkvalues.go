package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	logDirsKey   = "log.dirs"
	logDirKey    = "log.dir"
	migrationKey = "zookeeper.metadata.migration.enable"
	zookeeperKey = "zookeeper.connect"
	bufferKey    = "log.cleaner.dedupe.buffer.size"
	threadsKey   = "log.cleaner.threads"
	tieredKey    = "remote.log.storage.system.enable"
	waitKey      = "replica.fetch.wait.max.ms"
	socketKey    = "replica.socket.timeout.ms"
	lagKey       = "replica.lag.time.max.ms"
)

// valueSteps are the first checks of KafkaConfig.validateValues: those of single values and simple pairs.
var valueSteps = []step{
	{in: always, needs: []string{"node.id", "broker.id"}, code: IDsDiffer, run: func(c *config) {
		message := "You must set `node.id` to the same value as `broker.id`."
		if c.since(release.V4_4) {
			message = "`node.id` and `broker.id` must be set to the same value. `broker.id` is deprecated, please use `node.id` instead."
		}
		c.require(c.integer("node.id") == c.integer("broker.id"), "broker.id", message,
			"remove broker.id and keep only node.id")
	}},
	{in: release.Until(release.V3_9), needs: []string{
		rolesKey, zookeeperKey, "broker.id", "node.id", migrationKey, "broker.id.generation.enable", "reserved.broker.max.id",
	}, run: func(c *config) { // ZooKeeper mode has no roles
		switch {
		case c.Roles == (Roles{}):
			c.checkZooKeeperMode()
		case c.integer("node.id") < 0:
			c.fail("node.id", "Missing configuration `node.id` which is required when `process.roles` is defined (i.e. when running in KRaft mode).",
				"add node.id=N, where N is 0 or more and unique in the cluster")
		case c.Bool(migrationKey) && !c.has(zookeeperKey):
			c.fail(zookeeperKey, "If using `zookeeper.metadata.migration.enable` in KRaft mode, `zookeeper.connect` must also be set.",
				"add zookeeper.connect, or remove zookeeper.metadata.migration.enable once the migration is done").as(MigrationIncomplete).Pos = c.place(migrationKey)
		}
	}},
	duration("log.roll.ms must be greater than or equal to 1", "set log.roll.ms (or log.roll.hours) to 1 or more",
		func(n int64) bool { return n >= 1 }, "log.roll.ms", "log.roll.hours"),
	duration("log.roll.jitter.ms must be greater than or equal to 0",
		"set log.roll.jitter.ms (or log.roll.jitter.hours) to 0 or more",
		func(n int64) bool { return n >= 0 }, "log.roll.jitter.ms", "log.roll.jitter.hours"),
	duration("log.retention.ms must be unlimited (-1) or, greater than or equal to 1",
		"set log.retention.ms (or log.retention.minutes or log.retention.hours) to 1 or more, or to -1 for "+
			"unlimited retention",
		func(n int64) bool { return n != 0 }, "log.retention.ms", "log.retention.minutes", "log.retention.hours"),
	{in: always, needs: []string{logDirsKey, logDirKey}, run: func(c *config) {
		dirs, key := c.logDirs()
		c.require(len(dirs) > 0, key, "At least one log directory must be defined via log.dirs or log.dir.",
			"set log.dirs to at least one directory; an empty log.dirs overrides log.dir")
	}},
	{in: release.Range{Since: release.V3_6, Until: release.V3_7}, needs: []string{logDirsKey, logDirKey, tieredKey}, run: func(c *config) {
		dirs, key := c.logDirs()
		c.require(len(dirs) <= 1 || !c.Bool(tieredKey), key,
			"Multiple log directories `"+strings.Join(dirs, ",")+"` are not supported when remote log storage is enabled",
			"keep only one directory in log.dirs, set remote.log.storage.system.enable=false, or upgrade to "+
				"Kafka 3.8 or later")
	}},
	{in: always, needs: []string{bufferKey, threadsKey}, run: func(c *config) {
		threads := c.integer(threadsKey)
		if threads == 0 {
			c.fail(threadsKey, "/ by zero", "set log.cleaner.threads to 1 or more")
			return
		}
		c.require(c.integer(bufferKey)/threads > 1024*1024, c.given(bufferKey, threadsKey), "log.cleaner.dedupe.buffer.size must be at least 1MB per cleaner thread.",
			fmt.Sprintf(
				"set log.cleaner.dedupe.buffer.size to more than %d, or reduce log.cleaner.threads (currently %d)",
				1024*1024*threads, threads))
	}},
	{in: always, needs: []string{socketKey, waitKey}, run: func(c *config) {
		c.checkRelation(socketKey, ">=", waitKey, "replica.socket.timeout.ms should always be at least replica.fetch.wait.max.ms to prevent unnecessary socket timeouts")
	}},
	{in: always, needs: []string{waitKey, lagKey}, run: func(c *config) {
		c.checkRelation(waitKey, "<=", lagKey, "replica.fetch.wait.max.ms should always be less than or equal to replica.lag.time.max.ms to prevent frequent changes in ISR")
	}},
	{in: release.Until(release.V3_8), needs: []string{requiredAcksKey, replicasKey}, run: (*config).checkRequiredAcks},
}

func (c *config) checkZooKeeperMode() {
	if !c.has(zookeeperKey) {
		p := c.fail(zookeeperKey, "Missing required configuration `zookeeper.connect` which has no default value.",
			"to run in KRaft mode, set process.roles to broker, controller or both; for a ZooKeeper broker, set "+
				"zookeeper.connect")
		if p.Code = RolesMissing; c.Bool(migrationKey) {
			p.Code = MigrationIncomplete
		}
		return
	}
	id, reserved := c.integer("broker.id"), c.integer("reserved.broker.max.id")
	if !c.Bool("broker.id.generation.enable") {
		c.require(id >= 0, "broker.id", "broker.id must be greater than or equal to 0",
			"set broker.id to 0 or more")
		return
	}
	if !c.Bool(migrationKey) || c.checkMigratingID() {
		c.require(id >= -1 && id <= reserved, "broker.id", "broker.id must be greater than or equal to -1 and not greater than reserved.broker.max.id",
			fmt.Sprintf("set broker.id to a value from 0 to %d, or set broker.id.generation.enable=false", reserved))
	}
}

// checkMigratingID wants a broker that migrates to keep its ID.
func (c *config) checkMigratingID() bool {
	return c.require(c.integer("broker.id") >= 0 || c.until(release.V3_8), "broker.id",
		"broker.id generation is incompatible with ZooKeeper migration. Please stop using it before enabling migration (set broker.id to a value greater or equal to 0).",
		"set broker.id to the ID in the broker's meta.properties")
}

// duration returns a requirement of a time that several keys give in different units: the first with a value counts.
func duration(message, hint string, holds func(n int64) bool, keys ...string) step {
	return step{in: always, needs: keys, run: func(c *config) {
		key := keys[slices.IndexFunc(keys, c.has)] // the last one has a default
		c.require(holds(c.integer(key)), key, message, hint)
	}}
}

func (c *config) logDirs() (dirs []string, key string) {
	if c.has(logDirsKey) {
		return c.List(logDirsKey), logDirsKey
	}
	return c.List(logDirKey), logDirKey
}

const (
	assignorsKey        = "group.consumer.assignors"
	shareAssignorsKey   = "group.share.assignors"
	streamsAssignorsKey = "group.streams.assignors"
	principalKey        = "principal.builder.class"

	assignorPackage = "org.apache.kafka.coordinator.group.assignor."
	assignorAPI     = "org.apache.kafka.coordinator.group.api."
)

// Which classes a node can load depends on its class path. What a name alone shows is here:
// a text that is no class name is never found, the JDK's own classes are there and implement nothing of Kafka's,
// and Kafka's own assignors carry known names. Any other class is taken to be there and to fit.

// isClassName reports whether a text is the binary name of a class as the Java language writes one.
func isClassName(text string) bool {
	for _, part := range strings.Split(text, ".") {
		for i, r := range part {
			if !unicode.IsLetter(r) && r != '_' && r != '$' && (i == 0 || !unicode.IsDigit(r)) {
				return false
			}
		}
		if part == "" {
			return false
		}
	}
	return true
}

func isJDKClass(name string) bool { return strings.HasPrefix(name, "java.") }

type assignorKind struct {
	key      string
	api      string            // the interface they implement
	builtins map[string]string // class to name
	named    release.Range     // the releases that take the names, too
}

var (
	consumerAssignors = assignorKind{
		assignorsKey, assignorAPI + "assignor.ConsumerGroupPartitionAssignor",
		map[string]string{assignorPackage + "UniformAssignor": "uniform", assignorPackage + "RangeAssignor": "range"},
		since40,
	}
	shareAssignors = assignorKind{
		shareAssignorsKey, assignorAPI + "assignor.ShareGroupPartitionAssignor",
		map[string]string{assignorPackage + "SimpleAssignor": "simple"},
		since41,
	}
	streamsAssignors = assignorKind{
		streamsAssignorsKey, assignorAPI + "streams.assignor.TaskAssignor",
		map[string]string{"org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor": "sticky"},
		since44,
	}
)

func (kind assignorKind) check(c *config) {
	names := map[string]bool{}
	for _, item := range c.pieces(kind.key) {
		name, builtin, missing := item.text, false, !isClassName(item.text)
		for class, short := range kind.builtins {
			if class == name || short == name && kind.named.Contains(c.Release) {
				name, builtin = short, true
			} else if short == name { // it is no class either
				missing = true
			}
		}
		var now, before string // as 4.4 words it, and as releases before it did
		hint := "set " + kind.key + " to built-in assignors or fully qualified names of classes on the node's classpath"
		switch {
		case missing && !builtin:
			now, before = "Class cannot be found", "Class "+name+" cannot be found"
		case isJDKClass(name):
			now, before = "Class is not an instance of "+kind.api, name+" is not an instance of "+kind.api
		case name == kind.api:
			now = "Could not find a public no-argument constructor for " + kind.api
			before = now
		case names[name] && c.since(release.V4_4) && kind.key != shareAssignorsKey:
			now = fmt.Sprintf("Assignor name '%s' is already registered by another configured assignor. "+
				"Assignor names, whether built-in or custom, must be unique", name)
			hint = "list each assignor only once in " + kind.key + ", by either its short name or its class name"
		default:
			names[name] = true
			continue
		}
		message := before
		if c.since(release.V4_4) {
			message = fmt.Sprintf("Invalid value %s for configuration %s: %s", item.text, kind.key, now)
		}
		c.report(kind.key, c.thrownAt(kind.key, item.at, message, hint))
		return
	}
}

const (
	offsetsCodecKey = "offsets.topic.compression.codec"
	shareCodecKey   = "share.coordinator.state.topic.compression.codec"
	requiredAcksKey = "offsets.commit.required.acks"
	replicasKey     = "offsets.topic.replication.factor"
	tagsKey         = "group.streams.rack.aware.assignment.tags"
)

var (
	always  = release.Since(release.Oldest())
	since39 = release.Since(release.V3_9)
	since40 = release.Since(release.V4_0)
	since41 = release.Since(release.V4_1)
	since42 = release.Since(release.V4_2)
	since43 = release.Since(release.V4_3)
	since44 = release.Since(release.V4_4)
)

// groupSteps returns the checks of GroupCoordinatorConfig and ShareGroupConfig. Up to 3.8 those of consumer groups
// come last of all (see steps).
func groupSteps() []step {
	const heartbeat, session, assignment = "heartbeat.interval.ms", "session.timeout.ms", "assignment.interval.ms"
	return slices.Concat(
		[]step{
			{in: since39, needs: []string{assignorsKey}, run: consumerAssignors.check},
			{in: since39, needs: []string{offsetsCodecKey}, run: checkCodec(offsetsCodecKey)},
			{in: since41, needs: []string{shareAssignorsKey}, run: shareAssignors.check},
			{in: since44, needs: []string{streamsAssignorsKey}, run: streamsAssignors.check},
			{
				in: release.Range{Since: release.V3_9, Until: release.V3_9}, needs: []string{requiredAcksKey, replicasKey},
				run: (*config).checkRequiredAcks,
			},
		},
		bounds(since39, "group.consumer", heartbeat),
		bounds(since39, "group.consumer", session),
		[]step{relation(since40, "group.consumer.heartbeat.interval.ms", "<", "group.consumer.session.timeout.ms")},
		bounds(since43, "group.consumer", assignment),
		bounds(since39, "group.share", heartbeat),
		bounds(since39, "group.share", session),
		[]step{
			relation(since40, "group.share.heartbeat.interval.ms", "<", "group.share.session.timeout.ms"),
			{in: since41, needs: []string{shareAssignorsKey}, run: func(c *config) {
				n := len(c.List(shareAssignorsKey))
				c.require(n == 1, shareAssignorsKey, fmt.Sprintf("%s must contain exactly one assignor, but found %d", shareAssignorsKey, n),
					"keep only one assignor in "+shareAssignorsKey)
			}},
		},
		bounds(since43, "group.share", assignment),
		bounds(since41, "group.streams", heartbeat),
		bounds(since41, "group.streams", session),
		[]step{
			relation(release.Range{Since: release.V4_1, Until: release.V4_1}, "group.streams.num.standby.replicas", "<=", "group.streams.max.standby.replicas"),
			relation(since41, "group.streams.heartbeat.interval.ms", "<", "group.streams.session.timeout.ms"),
		},
		bounds(since43, "group.streams", assignment),
		[]step{
			relation(since42, "group.streams.num.standby.replicas", "<=", "group.streams.max.standby.replicas"),
			relation(since44, "group.streams.task.offset.interval.ms", ">=", "group.streams.min.task.offset.interval.ms"),
			relation(since44, "group.streams.num.warmup.replicas", "<=", "group.streams.max.warmup.replicas"),
			{in: since44, needs: []string{tagsKey}, run: func(c *config) { // as written, duplicates included
				tags := texts(splitOnCommas(c.value(tagsKey)))
				c.require(len(unique(tags)) == len(tags), tagsKey, tagsKey+" must not contain duplicate tag keys.",
					"remove the duplicate tags from "+tagsKey)
			}},
			relation(since43, "group.share.max.delivery.count.limit", ">=", "group.share.delivery.count.limit"),
			relation(since43, "group.share.delivery.count.limit", ">=", "group.share.min.delivery.count.limit"),
			relation(since43, "group.share.max.partition.max.record.locks", ">=", "group.share.partition.max.record.locks"),
			relation(since43, "group.share.partition.max.record.locks", ">=", "group.share.min.partition.max.record.locks"),
			relation(since39, "group.share.record.lock.duration.ms", ">=", "group.share.min.record.lock.duration.ms"),
			relation(since39, "group.share.max.record.lock.duration.ms", ">=", "group.share.record.lock.duration.ms"),
			relation(since41, "group.share.max.share.sessions", ">=", "group.share.max.size"),
			{in: since40, needs: []string{shareCodecKey}, run: checkCodec(shareCodecKey)},
		},
	)
}

// bounds relate a value to its min and max sister keys.
func bounds(in release.Range, prefix, name string) []step {
	value, low, high := prefix+"."+name, prefix+".min."+name, prefix+".max."+name
	return []step{relation(in, high, ">=", low), relation(in, value, ">=", low), relation(in, value, "<=", high)}
}

// relation returns a requirement between the numbers of two keys: >=, <= or <.
func relation(in release.Range, left, op, right string) step {
	return step{in: in, needs: []string{left, right}, run: func(c *config) { c.checkRelation(left, op, right, "") }}
}

// checkRelation reports with Kafka's message, or where it is empty in the words that most such messages have.
func (c *config) checkRelation(left, op, right, message string) {
	a, b := c.integer(left), c.integer(right)
	if a < b && op != ">=" || a == b && op != "<" || a > b && op == ">=" {
		return
	}
	equal := " or equal to"
	if c.until(release.V3_9) {
		equal = " or equals to"
	}
	words := map[string]string{">=": "greater than" + equal, "<=": "less than" + equal, "<": "less than"}[op]
	c.fail(c.given(left, right), cmp.Or(message, fmt.Sprintf("%s must be %s %s", left, words, right)),
		fmt.Sprintf("change either %s (currently %d) or %s (currently %d)", left, a, right, b))
}

// checkRequiredAcks bounds offsets.commit.required.acks by the replication factor.
func (c *config) checkRequiredAcks() {
	acks, replicas := c.integer(requiredAcksKey), c.integer(replicasKey)
	message := "offsets.commit.required.acks must be greater or equal to -1 and less or equal to offsets.topic.replication.factor"
	if c.until(release.V3_8) {
		message = "offsets.commit.required.acks must be greater or equal -1 and less or equal to offsets.topic.replication.factor"
	}
	c.require(acks >= -1 && acks <= replicas, requiredAcksKey, message,
		fmt.Sprintf(
			"remove offsets.commit.required.acks; the default of -1 waits for all in-sync replicas (the "+
				"replication factor is %d)", replicas))
}

// checkCodec wants the number of a compression: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.
func checkCodec(key string) func(c *config) {
	return func(c *config) {
		id := c.integer(key)
		message := fmt.Sprintf("Unknown compression type id: %d", id)
		if c.until(release.V3_4) {
			message = fmt.Sprintf("%d is an unknown compression codec", id)
		}
		c.require(id >= 0 && id <= 4, key, message, "use 0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd)")
	}
}
