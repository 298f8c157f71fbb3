package preflight

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// A rule extends a [finding.Rule] with the defaults for its findings. A check can override
// them for a particular finding.
type rule struct {
	*finding.Rule
	effect Effect
	role   Role
	phase  phase // when Kafka encounters the problem during startup
}

// newRule registers description with the severity that follows from effect, and returns it
// as a rule with the given defaults.
func newRule(effect Effect, role Role, when phase, description finding.Rule) *rule {
	description.Severity = severities[effect]
	return &rule{Rule: finding.Register(description), effect: effect, role: role, phase: when}
}

// at returns a finding of the rule with a formatted message. file is the path of the affected
// file, or "" if there is none or the caller sets it later. Why and Fix are empty unless the
// caller sets them; see [Finding.complete].
func (r *rule) at(file, format string, args ...any) Finding {
	f := Finding{
		Finding: r.At(finding.Place{File: file}, format, args...),
		Effect:  r.effect,
		Role:    r.role,
		rule:    r,
		phase:   r.phase,
	}
	f.Why = ""
	f.Fix = finding.Fix{}
	return f
}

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
	Fix: "Run 'kraftctl doctor' with the node's configuration file and --kafka-version. The safe fix depends on " +
		"whether a new voter is already the leader, and on whether that leader has this node's metadata. " +
		"Restoring the old voters can create a second leader, and removing quorum-state can lose every topic.",
})

// These rules are also reported by the checks below package check.
var (
	// Damage is the rule for a corrupt, truncated or missing file of the metadata log.
	Damage = damage.Rule
	// NotFormatted is the rule for a log directory without meta.properties.
	NotFormatted = notFormatted.Rule
	// MetaProperties is the rule for a meta.properties file that Kafka cannot use.
	MetaProperties = metaProperties.Rule
)

// ForeignSegment is the rule of [DescribeForeignFile]. Package check also reports it for the
// partitions of topics.
var ForeignSegment = foreignSegment.Rule

// Rules about the configuration and about whole files.
var (
	// configRefused is not registered here, because package validate documents the rule.
	configRefused = &rule{
		Rule:   &finding.Rule{Slug: string(config.Rejected), Severity: finding.Error, Why: startingStops},
		effect: Stops,
		role:   AnyRole,
		phase:  atDirectory,
	}

	// votersRefused reuses the registered rule VotersChanged. That rule is only a warning,
	// but Kafka 3.7 and earlier refuses to start with changed voters.
	votersRefused = &rule{Rule: VotersChanged, effect: Stops, role: AnyRole, phase: atQuorum}

	notFormatted = newRule(Stops, AnyRole, atDirectory, finding.Rule{
		Slug: "directory-not-formatted",
		What: "A log directory has no meta.properties file.",
		Why:  "A node fails to start unless all of its log directories are formatted.",
		Fix: "Check that the disk is mounted. Then run 'kraftctl preflight' with the node's configuration file, " +
			"which prints the 'kraftctl ensure' command for the directory.",
	})

	metaProperties = newRule(Stops, AnyRole, atDirectory, finding.Rule{
		Slug: "meta-properties",
		What: "A meta.properties file is empty, incomplete or unreadable, which can happen after a power " +
			"failure. Kafka 3.3 also rejects a file that was written in ZooKeeper mode.",
		Why: "The node will fail to start, although its data is still on disk.",
		Fix: "Run 'kraftctl preflight' with the node's configuration file, which prints the 'kraftctl ensure' " +
			"command that repairs meta.properties.",
	})

	quorumState = newRule(Stops, AnyRole, atQuorum, finding.Rule{
		Slug: "quorum-state",
		What: "The quorum-state file has a data_version that the Kafka version that you plan to run does not support.",
		Why:  startingStops,
		Fix:  "Use a Kafka version that supports the file. data_version 1 requires Kafka 3.8 or later.",
	})

	foreignSegment = newRule(Stops, AnyRole, atDirectory, finding.Rule{
		Slug: "foreign-segment",
		What: "A partition's directory contains a file that Kafka did not create, but that has one of Kafka's " +
			"extensions: .log, .index, .timeindex, .txnindex, .snapshot, .swap or .cleaned. In the metadata log's " +
			"directory, .checkpoint also counts.",
		Why: "Kafka parses the file name as an offset, and exits with an exception that does not name the " +
			"partition. If the name is a number, as in 5.log, Kafka instead creates an empty segment at that " +
			"offset, which can hide existing records.",
		Fix: "Run 'kraftctl preflight' with the node's configuration file, which names the file and prints the fix.",
	})

	damage = newRule(Breaks, AnyRole, atEnd, finding.Rule{
		Slug: "damage",
		What: "A file in the metadata log directory is corrupt, truncated or missing.",
		Why:  "Metadata records may be lost, or the node may fail to start.",
		Fix:  "Run 'kraftctl inspect verify' to see which records are lost and how Kafka will handle the file.",
	})

	replayFailure = newRule(Stops, ControllerRole, atReplay, finding.Rule{
		Slug: "replay-fails",
		What: "A record in the metadata log contradicts the records before it. For example, it changes a topic " +
			"that does not exist. The files themselves can be valid.",
		Why: "A controller or combined node will exit while it replays the metadata log. A broker-only node " +
			"will log a metadata loading fault, and its metadata may be incorrect.",
		Fix: "Run 'kraftctl inspect verify --replay' to list the inconsistent records, and 'kraftctl inspect " +
			"compare' to find out whether the logs of the other nodes differ.",
	})
)

// Rules about records that the release does not support.
var (
	recordType = newRule(Stops, AnyRole, atReplay, finding.Rule{
		Slug: "record-type",
		What: "The metadata log contains a record type that the Kafka version that you plan to run does not support.",
		Why:  loadingStops,
		Fix:  "Use a later Kafka version, or wait until Kafka writes a snapshot without the unsupported records.",
	})

	recordVersion = newRule(Stops, AnyRole, atReplay, finding.Rule{
		Slug: "record-version",
		What: "The metadata log contains a record version that the Kafka version that you plan to run " +
			"does not support.",
		Why: loadingStops,
		Fix: "Use a later Kafka version, or wait until Kafka writes a snapshot without the unsupported records.",
	})

	recordLayout = newRule(Stops, AnyRole, atReplay, finding.Rule{
		Slug: "record-layout",
		What: "The metadata log contains SCRAM credentials in a format that Kafka 3.4 and earlier cannot read.",
		Why:  loadingStops,
		Fix:  "Use Kafka 3.5 or later.",
	})

	featureLevel = newRule(Stops, ControllerRole, atReplay, finding.Rule{
		Slug: "feature-level",
		What: "The metadata log sets a feature level that the Kafka version that you plan to run does not support.",
		Why:  loadingStops,
		Fix:  followPreflightSteps,
	})

	bootstrapLevel = newRule(Stops, ControllerRole, atReplay, finding.Rule{
		Slug: "bootstrap-level",
		What: "A new node was formatted with a feature level that the Kafka version that you plan to " +
			"run does not support.",
		Why: "The controller will exit when it tries to bootstrap the cluster.",
		Fix: followPreflightSteps,
	})

	bootstrapDamaged = newRule(Stops, AnyRole, atBootstrap, finding.Rule{
		Slug: "bootstrap-damaged",
		What: "bootstrap.checkpoint has no metadata.version record. This can happen after a power failure.",
		Why:  startingStops,
		Fix:  followPreflightSteps,
	})

	kraftVersionRecord = newRule(Note, ControllerRole, atReplay, finding.Rule{
		Slug: "kraft-version-record",
		What: "The metadata log shows an attempt to upgrade kraft.version of a static quorum on Kafka 3.9 or 4.0.",
		Why:  "Kafka 3.9 and 4.0 record the upgrade but do not apply it, so the quorum is still static.",
		Fix:  risky.ControllersSupportConversion.HowToFindOut,
	})

	noVersionSet = newRule(Stops, AnyRole, atReplay, finding.Rule{
		Slug: "no-metadata-version",
		What: "The Kafka version that you plan to run would not find a metadata.version record in the metadata log.",
		Why:  "Kafka 4.0 and later fails to start. Earlier versions assume 3.0-IV1.",
		Fix:  "Upgrade metadata.version while the cluster runs Kafka 3.3 to 3.9, then wait for a snapshot.",
	})

	dynamicQuorum = newRule(Stops, AnyRole, atReplay, finding.Rule{
		Slug: "dynamic-quorum",
		What: "The cluster uses a dynamic quorum, but the Kafka version that you plan to run supports " +
			"only static quorums.",
		Why: startingStops,
		Fix: "Use Kafka 3.9 or later. kraft.version cannot be downgraded.",
	})
)

// Rules about metadata that the release ignores.
var (
	recordsIgnored = newRule(Hides, ControllerRole, atReplay, finding.Rule{
		Slug: "records-ignored",
		What: "Some metadata records exist only in the bootstrap snapshot " +
			"(00000000000000000000-0000000000.checkpoint), and the Kafka version that you plan to " +
			"run ignores them.",
		Why: "The node will start without these metadata records.",
		Fix: followPreflightSteps,
	})

	recordsNotInLog = newRule(Hides, ControllerRole, atReplay, finding.Rule{
		Slug: "records-not-in-log",
		What: "The initial metadata records exist only in the bootstrap snapshot " +
			"(00000000000000000000-0000000000.checkpoint), and the Kafka version that you plan to " +
			"run never writes them to the metadata log.",
		Why: "Other nodes will not receive the records, and broker-only nodes will never start.",
		Fix: followPreflightSteps,
	})

	zkMigration = newRule(Hides, ControllerRole, atReplay, finding.Rule{
		Slug: "migration-unfinished",
		What: "A ZooKeeper migration is still in progress, but the Kafka version that you plan to run " +
			"does not support migration.",
		Why: "The cluster will lose the brokers that are still in ZooKeeper mode, and the migration " +
			"cannot be rolled back.",
		Fix: "Finish the migration on Kafka 3.9 first. Run 'kraftctl migration' to see the remaining steps.",
	})

	zkBroker = newRule(Note, ControllerRole, atReplay, finding.Rule{
		Slug: "zookeeper-broker",
		What: "The metadata log shows that a broker registered in ZooKeeper mode during a migration to " +
			"KRaft. 'kraftctl preflight' reports this when you check the log against Kafka 4.0 or " +
			"later.",
		Why: "The old record is harmless. However, a broker that still runs in ZooKeeper mode cannot " +
			"register with controllers on Kafka 4.0 or later.",
		Fix: "If the broker already runs in KRaft mode, no action is needed. Otherwise, restart the " +
			"broker in KRaft mode before you upgrade the controllers.",
	})
)
