package loadrules

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
)

// Consequences that several rules share.
const (
	loadingStops  = "The node will exit while loading the metadata log, or will never become ready."
	startingStops = "The node will exit during startup."
)

// followPreflightSteps is the general fix of the rules whose real fix depends on the directory.
const followPreflightSteps = "Run 'kraftctl preflight' on the log directory and follow the steps that it prints."

// VotersChanged is the rule for a static quorum whose configured voters have changed.
var VotersChanged = finding.Register(finding.Rule{
	Slug:     "voters-changed",
	Severity: finding.Warning,
	What: "In a static quorum, controller.quorum.voters differs from the voters recorded on disk. Kafka 3.7 " +
		"and earlier fails to start; later versions do not check. The finding is an error if the change can " +
		"cause a second quorum, an election of an empty log, or a failure of other nodes.",
	Why: "New voters with empty disks can elect a leader among themselves, and the cluster then loses all of " +
		"its metadata.",
	Fix: "Do not restore the old voters or remove quorum-state yet. That can create a second leader or lose " +
		"every topic.\n" +
		"Run 'kraftctl doctor' with the node's configuration file and --kafka-version, because the safe fix " +
		"depends on the other controllers.",
})

// Rules about whole files. Other checks also report the exported ones.
var (
	NotFormatted = finding.Register(finding.Rule{
		Slug:     "directory-not-formatted",
		Severity: finding.Error,
		What:     "A log directory has no meta.properties file. For a ZooKeeper broker, this is only a warning.",
		Why:      "A node fails to start unless all of its log directories are formatted.",
		Fix: "Check that the disk is mounted.\nRun 'kraftctl preflight' with the node's configuration file, " +
			"which prints the command for the directory.",
	})

	MetaProperties = finding.Register(finding.Rule{
		Slug:     "meta-properties-invalid",
		Severity: finding.Error,
		What: "A meta.properties file is empty, incomplete or unreadable, which can happen after a power " +
			"failure. A broker in ZooKeeper mode also rejects a file that was written for KRaft, and Kafka 3.3 in " +
			"KRaft mode rejects a file that was written in ZooKeeper mode.",
		Why: "The node will fail to start, although its data is still on disk.",
		Fix: "Run 'kraftctl preflight' with the node's configuration file, which prints the command that " +
			"repairs meta.properties.",
	})

	quorumState = finding.Register(finding.Rule{
		Slug:     "quorum-state-unsupported",
		Severity: finding.Error,
		What: "The quorum-state file has a data_version that the Kafka version that you plan to run " +
			"does not support.",
		Why: startingStops,
		Fix: "Use a Kafka version that supports the file. data_version 1 requires Kafka 3.8 or later.",
	})

	ForeignSegment = finding.Register(finding.Rule{
		Slug:     "foreign-file",
		Severity: finding.Error,
		What: "A partition's directory contains a file that Kafka did not create, but that has one of Kafka's " +
			"extensions: .log, .index, .timeindex, .txnindex, .snapshot, .swap or .cleaned. In the metadata log's " +
			"directory, .checkpoint also counts.",
		Why: "Kafka parses the file name as an offset, and exits with an exception that does not name the " +
			"partition. If the name is a number, as in 5.log, Kafka instead creates an empty segment at that " +
			"offset, which can hide existing records.",
		Fix: "Run 'kraftctl preflight' with the node's configuration file, which names the file and prints the fix.",
	})

	replayFailure = finding.Register(finding.Rule{
		Slug:     "replay-fails",
		Severity: finding.Error,
		What: "A record in the metadata log contradicts the records before it. For example, it changes a topic " +
			"that does not exist. The files themselves can be valid.",
		Why: "A controller or combined node will exit while it replays the metadata log. A broker-only node " +
			"will log a metadata loading fault, and its metadata may be incorrect.",
		Fix: "Pass the log directories of all nodes to 'kraftctl doctor', which reports whether their logs have " +
			"diverged.\nIf every controller has the record, recover the quorum from a backup, or from the earlier " +
			"records with 'kraftctl recover plan --end-offset'.",
	})
)

// Rules about records that the release does not support.
var (
	recordType = finding.Register(finding.Rule{
		Slug:     "record-type-unsupported",
		Severity: finding.Error,
		What: "The metadata log contains a record type that the Kafka version that you plan to run " +
			"does not support.",
		Why: loadingStops,
		Fix: "Use a later Kafka version, or wait until Kafka writes a snapshot without the unsupported records.",
	})

	recordVersion = finding.Register(finding.Rule{
		Slug:     "record-version-unsupported",
		Severity: finding.Error,
		What: "The metadata log contains a record version that the Kafka version that you plan to run " +
			"does not support.",
		Why: loadingStops,
		Fix: "Use a later Kafka version, or wait until Kafka writes a snapshot without the unsupported records.",
	})

	recordLayout = finding.Register(finding.Rule{
		Slug:     "record-layout-unsupported",
		Severity: finding.Error,
		What:     "The metadata log contains SCRAM credentials in a format that Kafka 3.4 and earlier cannot read.",
		Why:      loadingStops,
		Fix:      "Use Kafka 3.5 or later.",
	})

	// FeatureLevel is also reported for the levels of a cluster that a node is about to join.
	FeatureLevel = finding.Register(finding.Rule{
		Slug:     "feature-level-unsupported",
		Severity: finding.Error,
		What:     "The metadata log sets a feature level that the Kafka version that you plan to run does not support.",
		Why:      loadingStops,
		Fix:      followPreflightSteps,
	})

	shareGroupRecords = finding.Register(finding.Rule{
		Slug:     "share-groups-prevent-rollback",
		Severity: finding.Warning,
		What: "A share group has been used, and you plan to run Kafka 4.0. Lowering share.version or deleting " +
			"the group does not remove its records from __consumer_offsets.",
		Why: "Kafka 4.0 starts, but cannot load a partition of __consumer_offsets that has the records of a later " +
			"version's share group. The consumer groups of that partition then have no coordinator.",
		Fix: "Stay on Kafka 4.1 or later.",
	})

	bootstrapLevel = finding.Register(finding.Rule{
		Slug:     "bootstrap-level-unsupported",
		Severity: finding.Error,
		What: "A new node was formatted with a feature level that the Kafka version that you plan to " +
			"run does not support.",
		Why: "The controller will exit when it tries to bootstrap the cluster.",
		Fix: followPreflightSteps,
	})

	bootstrapDamaged = finding.Register(finding.Rule{
		Slug:     "bootstrap-checkpoint-incomplete",
		Severity: finding.Error,
		What:     "bootstrap.checkpoint has no metadata.version record. This can happen after a power failure.",
		Why:      startingStops,
		Fix:      followPreflightSteps,
	})

	kraftVersionRecord = finding.Register(finding.Rule{
		Slug:     "kraft-version-upgrade-attempted",
		Severity: finding.Info,
		What:     "The metadata log shows an attempt to upgrade kraft.version of a static quorum on Kafka 3.9 or 4.0.",
		Why:      "Kafka 3.9 and 4.0 record the upgrade but do not apply it, so the quorum is still static.",
		Fix:      risky.ControllersSupportConversion.HowToFindOut,
	})

	noVersionSet = finding.Register(finding.Rule{
		Slug:     "no-metadata-version",
		Severity: finding.Error,
		What: "The Kafka version that you plan to run would not find a metadata.version record " +
			"in the metadata log.",
		Why: "Kafka 4.0 and later fails to start. Earlier versions assume 3.0-IV1.",
		Fix: "Upgrade metadata.version while the cluster runs Kafka 3.3 to 3.9.\nWait for a snapshot.",
	})

	dynamicQuorum = finding.Register(finding.Rule{
		Slug:     "dynamic-quorum-unsupported",
		Severity: finding.Error,
		What: "The cluster uses a dynamic quorum, but the Kafka version that you plan to run supports " +
			"only static quorums.",
		Why: startingStops,
		Fix: "Use Kafka 3.9 or later. kraft.version cannot be downgraded.",
	})
)

// Rules about metadata that the release ignores.
var (
	recordsIgnored = finding.Register(finding.Rule{
		Slug:     "bootstrap-records-ignored",
		Severity: finding.Warning,
		What: "Some metadata records exist only in the bootstrap snapshot " +
			"(00000000000000000000-0000000000.checkpoint), and the Kafka version that you plan to " +
			"run ignores them.",
		Why: "The node will start without these metadata records.",
		Fix: "Use a Kafka version that loads the records. To check a version, pass it as --kafka-version.",
	})

	recordsNotInLog = finding.Register(finding.Rule{
		Slug:     "bootstrap-records-not-in-log",
		Severity: finding.Warning,
		What: "The initial metadata records exist only in the bootstrap snapshot " +
			"(00000000000000000000-0000000000.checkpoint), and the Kafka version that you plan to " +
			"run never writes them to the metadata log.",
		Why: "Other nodes will not receive the records, and broker-only nodes will never start.",
		Fix: followPreflightSteps,
	})

	zkMigration = finding.Register(finding.Rule{
		Slug:     "migration-unfinished",
		Severity: finding.Warning,
		What: "A ZooKeeper migration is still in progress, but the Kafka version that you plan to run " +
			"does not support migration.",
		Why: "The cluster will lose the brokers that are still in ZooKeeper mode, and the migration " +
			"cannot be rolled back.",
		Fix: "Finish the migration on Kafka 3.9 first.\nRun 'kraftctl migration' to see the remaining steps.",
	})

	zkBroker = finding.Register(finding.Rule{
		Slug:     "zookeeper-broker-registered",
		Severity: finding.Info,
		What: "The metadata log shows that a broker registered in ZooKeeper mode during a migration to " +
			"KRaft. 'kraftctl preflight' reports this when you check the log against Kafka 4.0 or " +
			"later.",
		Why: "The old record is harmless. However, a broker that still runs in ZooKeeper mode cannot " +
			"register with controllers on Kafka 4.0 or later.",
		Fix: "If the broker already runs in KRaft mode, no action is needed. Otherwise, restart the " +
			"broker in KRaft mode before you upgrade the controllers.",
	})
)

// TopicConfig is the rule of [DescribeInvalidTopics].
var TopicConfig = finding.Register(finding.Rule{
	Slug:     "topic-config-invalid",
	Severity: finding.Error,
	What: "A topic's segment.bytes is too low for the Kafka version that you plan to run. Kafka 4.1 raised the " +
		"minimum to 1048576. A topic config that the version does not define, and therefore ignores, is a warning.",
	Why: "On Kafka 4.1 or later, every broker will exit during startup, even if it has no replica of the topic.",
	Fix: "If the brokers are already upgraded, they cannot start, so roll them back first.\n" +
		"Raise segment.bytes with kafka-configs.sh before you upgrade.",
})
