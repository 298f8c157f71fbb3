package config

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// valueSteps returns the first checks of KafkaConfig.validateValues, which concern single
// values and pairs of values.
func valueSteps() []step {
	return []step{
		{
			releases: always,
			needs:    []string{"node.id", "broker.id"},
			code:     IDsDiffer,
			run:      (*checker).checkIDsMatch,
		},
		{
			releases: release.Until(release.V3_9),
			needs: []string{
				RolesKey, ZooKeeperKey, MigrationKey,
				"broker.id", "node.id", "broker.id.generation.enable", "reserved.broker.max.id",
			},
			run: (*checker).checkModeRequirements,
		},
		{
			releases: always,
			needs:    []string{"log.roll.ms", "log.roll.hours"},
			run:      (*checker).checkLogRoll,
		},
		{
			releases: always,
			needs:    []string{"log.roll.jitter.ms", "log.roll.jitter.hours"},
			run:      (*checker).checkLogRollJitter,
		},
		{
			releases: always,
			needs:    []string{"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
			run:      (*checker).checkLogRetention,
		},
		{
			releases: always,
			needs:    []string{LogDirsKey, LogDirKey},
			run:      (*checker).checkHasLogDir,
		},
		{
			releases: release.Range{Since: release.V3_6, Until: release.V3_7},
			needs:    []string{LogDirsKey, LogDirKey, tieredKey},
			run:      (*checker).checkTieredStorageLogDirs,
		},
		{
			releases: always,
			needs:    []string{dedupeBufferKey, cleanerThreadsKey},
			run:      (*checker).checkCleanerBuffer,
		},
		{
			releases: always,
			needs:    []string{socketTimeoutKey, fetchWaitKey},
			run:      (*checker).checkReplicaSocketTimeout,
		},
		{
			releases: always,
			needs:    []string{fetchWaitKey, replicaLagKey},
			run:      (*checker).checkReplicaFetchWait,
		},
		{
			releases: release.Until(release.V3_8),
			needs:    []string{requiredAcksKey, offsetsReplicasKey},
			run:      (*checker).checkRequiredAcks,
		},
	}
}

// checkIDsMatch requires node.id and broker.id to be equal. If the file sets only one of
// them, its value has already been copied to the other.
func (c *checker) checkIDsMatch() {
	message := "You must set `node.id` to the same value as `broker.id`."
	if c.since(release.V4_4) {
		message = "`node.id` and `broker.id` must be set to the same value. " +
			"`broker.id` is deprecated, please use `node.id` instead."
	}
	c.require(c.integer("node.id") == c.integer("broker.id"), "broker.id", message,
		"remove broker.id and keep only node.id")
}

// checkModeRequirements checks the keys that are required only in ZooKeeper mode or only
// in KRaft mode, in the versions that support both.
func (c *checker) checkModeRequirements() {
	if inZooKeeperMode(c) {
		c.checkZooKeeperMode()
		return
	}

	switch {
	case c.integer("node.id") < 0:
		c.fail("node.id",
			"Missing configuration `node.id` which is required when `process.roles` is defined "+
				"(i.e. when running in KRaft mode).",
			"add node.id=N, where N is 0 or more and unique in the cluster")

	case c.Bool(MigrationKey) && !c.hasValue(ZooKeeperKey):
		problem := c.failAt(ZooKeeperKey, c.valuePos(MigrationKey),
			"If using `zookeeper.metadata.migration.enable` in KRaft mode, `zookeeper.connect` must also be set.",
			"add zookeeper.connect, or remove zookeeper.metadata.migration.enable once the migration is done")
		problem.Code = MigrationIncomplete
	}
}

func (c *checker) checkLogRoll() {
	key := c.durationKey("log.roll.ms", "log.roll.hours")
	c.require(c.integer(key) >= 1, key,
		"log.roll.ms must be greater than or equal to 1",
		"set "+key+" to 1 or more")
}

func (c *checker) checkLogRollJitter() {
	key := c.durationKey("log.roll.jitter.ms", "log.roll.jitter.hours")
	c.require(c.integer(key) >= 0, key,
		"log.roll.jitter.ms must be greater than or equal to 0",
		"set "+key+" to 0 or more")
}

// checkLogRetention rejects only 0. A negative value means unlimited retention.
func (c *checker) checkLogRetention() {
	key := c.Retention().Key
	c.require(c.integer(key) != 0, key,
		"log.retention.ms must be unlimited (-1) or, greater than or equal to 1",
		"set "+key+" to 1 or more, or to -1 for unlimited retention")
}

// durationKey returns the key that takes effect when several keys express one duration in
// different units. That is the first key with a value, or else the last key, which is the
// one that has a default.
func (n *Node) durationKey(keys ...string) string {
	if key, ok := sliceutil.Find(keys, n.hasValue); ok {
		return key
	}
	return keys[len(keys)-1]
}

// effectiveLogDirs returns the log directories and the key that they come from.
func (n *Node) effectiveLogDirs() (dirs []string, key string) {
	if n.hasValue(LogDirsKey) {
		return n.List(LogDirsKey), LogDirsKey
	}
	return n.List(LogDirKey), LogDirKey
}

func (c *checker) checkHasLogDir() {
	dirs, key := c.effectiveLogDirs()
	c.require(len(dirs) > 0, key,
		"At least one log directory must be defined via log.dirs or log.dir.",
		"set log.dirs to at least one directory; an empty log.dirs overrides log.dir")
}

// checkTieredStorageLogDirs forbids several log directories if tiered storage is enabled.
func (c *checker) checkTieredStorageLogDirs() {
	if !c.Bool(tieredKey) {
		return
	}
	dirs, key := c.effectiveLogDirs()
	c.require(len(dirs) <= 1, key,
		"Multiple log directories `"+strings.Join(dirs, ",")+"` are not supported when remote log storage is enabled",
		"set remote.log.storage.system.enable=false, or upgrade to Kafka 3.8 or later")
}

// checkCleanerBuffer requires more than 1 MiB of buffer for each log cleaner thread.
func (c *checker) checkCleanerBuffer() {
	const mebibyte = 1024 * 1024

	// Kafka divides without checking, so the user sees Java's ArithmeticException.
	threads := c.integer(cleanerThreadsKey)
	if threads == 0 {
		c.fail(cleanerThreadsKey, "/ by zero", "set log.cleaner.threads to 1 or more")
		return
	}

	bytesPerThread := c.integer(dedupeBufferKey) / threads
	hint := fmt.Sprintf("set log.cleaner.dedupe.buffer.size to %d or more", (mebibyte+1)*threads)
	if threads > 1 && c.integer(dedupeBufferKey) > mebibyte {
		hint += fmt.Sprintf(", or reduce log.cleaner.threads (currently %d)", threads)
	}
	c.require(bytesPerThread > mebibyte, c.firstSetKey(dedupeBufferKey, cleanerThreadsKey),
		"log.cleaner.dedupe.buffer.size must be at least 1MB per cleaner thread.",
		hint)
}

func (c *checker) checkReplicaSocketTimeout() {
	if c.integer(socketTimeoutKey) < c.integer(fetchWaitKey) {
		c.failComparison(socketTimeoutKey, fetchWaitKey,
			"replica.socket.timeout.ms should always be at least replica.fetch.wait.max.ms to prevent "+
				"unnecessary socket timeouts")
	}
}

func (c *checker) checkReplicaFetchWait() {
	if c.integer(fetchWaitKey) > c.integer(replicaLagKey) {
		c.failComparison(fetchWaitKey, replicaLagKey,
			"replica.fetch.wait.max.ms should always be less than or equal to replica.lag.time.max.ms to prevent "+
				"frequent changes in ISR")
	}
}
