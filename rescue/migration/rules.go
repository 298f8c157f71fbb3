package migration

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/internal/finding"
)

type rule struct {
	name   string
	in     []Stage // the stages it looks at
	blocks bool    // what it finds keeps the cluster from the next stage
	look   func(f *facts, add adder)
}

// adder takes a finding of a rule; node is below 0 when it is about the cluster.
// Each item of evidence is printed on its own line below the headline.
type adder func(node int32, where finding.Place, what, do string, evidence ...string)

var (
	before  = []Stage{None, PreMigration}
	during  = []Stage{PreMigration, DualWrite}
	after   = []Stage{DualWrite, Finalised}
	always  = []Stage{None, PreMigration, DualWrite, Finalised}
	notLeft = []Stage{None, PreMigration, DualWrite}
)

func rules() []rule { return slices.Concat(evidenceRules, clusterRules, brokerRules, controllerRules) }

func (f *facts) check() (blockers, warnings []finding.Finding) {
	blockers, warnings = []finding.Finding{}, []finding.Finding{}
	for _, r := range rules() {
		if slices.Contains(r.in, f.stage) {
			r.look(f, func(node int32, where finding.Place, what, do string, evidence ...string) {
				if r.blocks {
					blockers = append(blockers, found(r.name, finding.Error, node, where, what, do, evidence...))
				} else {
					warnings = append(warnings, found(r.name, finding.Warning, node, where, what, do, evidence...))
				}
			})
		}
	}
	return blockers, warnings
}

func found(rule string, severity finding.Severity, node int32, where finding.Place, what, do string,
	evidence ...string,
) finding.Finding {
	f := finding.Of(rule, where, "%s", what)
	f.Evidence = evidence
	f.Severity, f.Fix = severity, do
	if node >= 0 {
		f.NodeID = &node
	}
	return f
}

var evidenceRules = []rule{
	{"log-damaged", always, true, func(f *facts, add adder) {
		for _, p := range f.problems {
			add(-1, f.logPlace(), p,
				"run 'kraftctl inspect verify' to locate the corruption, or run this command with another node's "+
					"log directory")
		}
	}},
	{"copies-disagree", always, true, func(f *facts, add adder) {
		for _, c := range f.diverging {
			what := fmt.Sprintf("this metadata log differs from the log that this report is based on (%s)",
				c.Relation)
			if c.Relation == compare.Damaged {
				what = "this metadata log is corrupt"
			}
			add(-1, finding.Place{File: c.Name}, what,
				"run 'kraftctl inspect compare' on the nodes' log directories to see where the logs differ")
		}
	}},
	{"configuration-refused", always, true, func(f *facts, add adder) {
		if f.done() {
			return // the nodes run a release that is not asked about
		}
		for _, c := range f.in.Configs {
			for _, p := range c.verdict.Problems {
				if !c.elsewhere(p.Key) {
					add(c.ID, finding.Place{File: c.File, Line: p.Pos.Line}, fmt.Sprintf(
						"Kafka %s rejects the configuration: %s", f.in.Release, p.Message), p.Hint)
				}
			}
		}
	}},
	{"config-unresolved", always, false, func(f *facts, add adder) {
		for _, c := range f.in.Configs {
			for _, p := range c.verdict.Problems {
				if c.elsewhere(p.Key) {
					add(c.ID, c.at(p.Key), p.Key+" uses an unresolved config provider reference",
						"run kraftctl on the node, or set "+p.Key+" to the actual value in a copy of the file",
						"the checks that need this value were skipped")
				}
			}
		}
	}},
	{"copy-given-up", during, false, func(f *facts, add adder) {
		for _, a := range f.aborted {
			add(-1, a.Abort.place(), fmt.Sprintf(
				"the metadata copy from ZooKeeper that began at offset %d was aborted: %s",
				a.Begin.Offset, cmp.Or(a.Reason, "no reason is recorded")),
				"the active controller retries automatically; if copying fails again, look for the cause in that "+
					"controller's server log")
		}
	}},
}

func init() { finding.RegisterAll(catalogue) }

// catalogue explains the rules that only a migration has. The others are those of package validate, of the same names.
//
//nolint:funlen // the body is a table
func catalogue() []*finding.Rule {
	const blocks, warns = finding.Error, finding.Warning
	return []*finding.Rule{
		{
			Slug:     "log-damaged",
			Severity: blocks,
			What: "The metadata log that 'kraftctl migrate' read to determine the progress of a ZooKeeper " +
				"migration is corrupt.",
			Why: "The reported migration stage and next steps may be wrong or incomplete.",
			Fix: "Run 'kraftctl migrate' again with the log directory of another node. To locate the corruption, " +
				"run 'kraftctl inspect verify' on the corrupt log directory.",
		},
		{
			Slug:     "copies-disagree",
			Severity: blocks,
			What: "You passed the log directories of several nodes to 'kraftctl migrate', and their metadata logs " +
				"have diverged or one of the logs is corrupt.",
			Why: "The migration report is based on only one of the metadata logs, so it may not be true for the " +
				"other nodes.",
			Fix: "Before you continue the ZooKeeper migration, run 'kraftctl inspect compare' on the same log " +
				"directories to see which node differs and from which offset.",
		},
		{
			Slug:     "config-unresolved",
			Severity: warns,
			What: "A setting in a node's configuration file refers to a config provider, as in ${file:...}, and " +
				"'kraftctl migrate' cannot resolve the reference on this machine.",
			Why: "The ZooKeeper migration checks that depend on the setting were skipped, so the report may miss " +
				"a problem.",
			Fix: "Run 'kraftctl migrate' on the node that uses the configuration file. Alternatively, pass a copy " +
				"of the file in which you have replaced the reference with its value.",
		},
		{
			Slug:     "copy-given-up",
			Severity: warns,
			What: "During a ZooKeeper migration, the active controller started to copy the metadata from " +
				"ZooKeeper to the KRaft metadata log, but the attempt was aborted.",
			Why: "The records of an aborted attempt are discarded. The migration cannot continue until a later " +
				"attempt succeeds.",
			Fix: "No action is needed if a later attempt succeeds; the active controller retries automatically. " +
				"If the attempts keep failing, look for the cause in the active controller's server log.",
		},
		{
			Slug:     "broker-id-generated",
			Severity: blocks,
			What: "A broker that you plan to migrate from ZooKeeper does not set broker.id, so it uses an " +
				"automatically generated ID.",
			Why: "The broker cannot be migrated until its configuration file sets broker.id.",
			Fix: "Look up broker.id in the meta.properties file in the broker's log directory, and set broker.id " +
				"to that value in the configuration file.",
		},
		{
			Slug:     "ibp-too-low",
			Severity: blocks,
			What: "A broker that you plan to migrate from ZooKeeper has an inter.broker.protocol.version below " +
				"3.4.",
			Why: "The broker cannot register with the KRaft controllers, so the migration cannot start.",
			Fix: "Before the migration, upgrade all brokers, preferably to Kafka 3.9. Then set " +
				"inter.broker.protocol.version on every broker to the metadata.version of the controllers, which " +
				"must be 3.4 or later.",
		},
		{
			Slug:     "ibp-differs",
			Severity: blocks,
			What: "During a ZooKeeper migration, a broker's inter.broker.protocol.version differs from the " +
				"metadata.version of the KRaft controllers.",
			Why: "The controllers will reject the broker's registration, which blocks the migration.",
			Fix: "Set inter.broker.protocol.version on all brokers to the controllers' metadata.version. Apply " +
				"this change in its own rolling restart, before any other migration step.",
		},
		{
			Slug:     "jbod",
			Severity: blocks,
			What: "A broker that you plan to migrate from ZooKeeper has multiple log directories (JBOD), but its " +
				"Kafka version or its inter.broker.protocol.version is below 3.7.",
			Why: "Migrating a broker with multiple log directories requires version 3.7 or later, so the broker " +
				"cannot register with the KRaft controllers.",
			Fix: "Before the migration, upgrade the broker to Kafka 3.9 and set inter.broker.protocol.version to " +
				"3.7 or later.",
		},
		{
			Slug:     "broker-not-prepared",
			Severity: blocks,
			What: "During a ZooKeeper migration, a broker in ZooKeeper mode does not have the migration enabled " +
				"in its configuration file.",
			Why: "The broker does not register with the KRaft controllers. The controllers do not start copying " +
				"the metadata from ZooKeeper until every broker has registered.",
			Fix: "Add zookeeper.metadata.migration.enable=true, controller.quorum.voters and " +
				"controller.listener.names, and add the controller listener to listener.security.protocol.map. " +
				"Then restart the broker. If the metadata has already been copied from ZooKeeper, restart the " +
				"broker in KRaft mode instead.",
		},
		{
			Slug:     "broker-not-registered",
			Severity: blocks,
			What:     "During a ZooKeeper migration, a broker has not registered with the KRaft controllers.",
			Why:      "The migration cannot continue until every broker has registered.",
			Fix: "Make sure that the broker's configuration file has the migration settings, and restart the " +
				"broker to apply them. If the broker still does not register, look for connection or registration " +
				"errors in its server log.",
		},
		{
			Slug:     "broker-too-early",
			Severity: blocks,
			What: "During a ZooKeeper migration, a broker is configured for KRaft mode (process.roles=broker) " +
				"before the controllers have copied the metadata from ZooKeeper.",
			Why: "The broker cannot register, because the controllers reject KRaft brokers until they have copied " +
				"the metadata from ZooKeeper.",
			Fix: "Keep the broker in ZooKeeper mode with zookeeper.metadata.migration.enable=true. Switch it to " +
				"KRaft mode only after 'kraftctl migrate' reports the dual-write stage, which begins when the " +
				"metadata has been copied.",
		},
		{
			Slug:     "broker-on-zookeeper",
			Severity: blocks,
			What: "During a ZooKeeper migration, the metadata has been copied to the KRaft controllers (the " +
				"dual-write stage), but a broker is still running in ZooKeeper mode. This is expected until you " +
				"have restarted every broker in KRaft mode.",
			Why: "You must not finalize the migration until all brokers run in KRaft mode. A broker that is still " +
				"in ZooKeeper mode would stop receiving metadata.",
			Fix: "Restart the broker with a KRaft configuration. To convert the configuration, add " +
				"process.roles=broker, rename broker.id to node.id, and remove the zookeeper.* keys and " +
				"inter.broker.protocol.version.",
		},
		{
			Slug:     "broker-left-behind",
			Severity: blocks,
			What:     "A ZooKeeper migration was finalized while a broker was still running in ZooKeeper mode.",
			Why:      "The broker no longer receives metadata updates and cannot rejoin the cluster in ZooKeeper mode.",
			Fix: "Restart the broker with a KRaft configuration. To convert the configuration, add " +
				"process.roles=broker, rename broker.id to node.id, and remove the zookeeper.* keys and " +
				"inter.broker.protocol.version.",
		},
		{
			Slug:     "config-on-zookeeper",
			Severity: blocks,
			What: "A broker's configuration file is still set up for ZooKeeper mode, but the broker needs KRaft " +
				"mode. Either the broker already runs in KRaft mode, the ZooKeeper migration is finalized, or you " +
				"plan to upgrade to Kafka 4.",
			Why: "If the broker restarts with this file during the migration, it will return to ZooKeeper mode. " +
				"After the migration is finalized, or on Kafka 4, it cannot join the cluster.",
			Fix: "If the cluster has not been migrated yet, migrate it on Kafka 3.9 first. Otherwise, convert the " +
				"configuration file to KRaft mode: add process.roles=broker, rename broker.id to node.id, and " +
				"remove the zookeeper.* keys and inter.broker.protocol.version.",
		},
		{
			Slug:     "broker-fenced",
			Severity: warns,
			What: "During or after a ZooKeeper migration, a broker is fenced because it is down or has not caught " +
				"up with the metadata log.",
			Why: "A fenced broker cannot lead partitions, so restarting another broker for the migration can make " +
				"partitions unavailable.",
			Fix: "Start the broker if it is down. If it is running and stays fenced, look for errors in its " +
				"server log. Continue the migration after the broker is unfenced.",
		},
		{
			Slug:     "release-cannot-migrate",
			Severity: blocks,
			What: "A cluster still depends on ZooKeeper, but the Kafka version that 'kraftctl migrate' detected " +
				"or was given with --kafka-version cannot migrate to KRaft.",
			Why: "Only Kafka 3.4 to 3.9 can migrate a cluster from ZooKeeper to KRaft.",
			Fix: "Run brokers and controllers on Kafka 3.9 until the migration is finalized. If they already run " +
				"Kafka 3.9, pass --kafka-version 3.9.",
		},
		{
			Slug:     "born-in-kraft",
			Severity: blocks,
			What: "The KRaft controllers that are meant to take over a ZooKeeper cluster were first started " +
				"without zookeeper.metadata.migration.enable=true.",
			Why: "The controllers bootstrapped a new KRaft cluster, which can never import metadata from " +
				"ZooKeeper. Enabling the migration afterward does not help.",
			Fix: "If the controllers hold no metadata that you need, reformat them with the cluster ID of the " +
				"ZooKeeper cluster. Set zookeeper.metadata.migration.enable=true before you start them again.",
		},
		{
			Slug:     "metadata-version-too-low",
			Severity: blocks,
			What:     "The KRaft controllers for a ZooKeeper migration have a metadata.version below 3.4.",
			Why:      "The migration cannot start, because it requires metadata.version 3.4-IV0 or later.",
			Fix: "Before the migration, reformat the controllers with a later metadata.version, for example with " +
				"'kraftctl format --kafka-version 3.9'.",
		},
		{
			Slug:     "node-id-taken",
			Severity: blocks,
			What: "During a ZooKeeper migration, the node.id of a KRaft controller is the same as the broker.id " +
				"of an existing broker.",
			Why: "The broker cannot be migrated, because brokers and controllers must not share an ID in KRaft " +
				"mode.",
			Fix: "Give the controllers node IDs that no broker uses, and reformat the controllers before the " +
				"migration starts. Do not change the IDs of the brokers.",
		},
		{
			Slug:     "zookeeper-differs",
			Severity: blocks,
			What: "During a ZooKeeper migration, the brokers and controllers do not all have the same servers and " +
				"chroot path in zookeeper.connect.",
			Why: "The controllers could copy the metadata of a different cluster.",
			Fix: "Set zookeeper.connect to the same ensemble and chroot path on all brokers and controllers.",
		},
		{
			Slug:     "copy-unfinished",
			Severity: warns,
			What: "During a ZooKeeper migration, the active controller has started to copy the metadata from " +
				"ZooKeeper to the KRaft metadata log, but has not finished.",
			Why: "The migration cannot continue until the controllers have all of the metadata from ZooKeeper.",
			Fix: "If the controllers are running, wait and then run 'kraftctl migrate' again. If there is no " +
				"active controller, start the controllers; copying then restarts automatically.",
		},
		{
			Slug:     "replicas-on-unknown-broker",
			Severity: warns,
			What: "During a ZooKeeper migration, partitions have replicas on a broker that is not registered with " +
				"the KRaft controllers.",
			Why: "The migration may be waiting for the broker to register. If the broker no longer exists, its " +
				"replicas stay offline.",
			Fix: "If the broker still exists, start it. Otherwise, move its replicas to other brokers with " +
				"kafka-reassign-partitions.sh.",
		},
		{
			Slug:     "controller-flag-missing",
			Severity: blocks,
			What: "A KRaft controller that is meant to take over a ZooKeeper cluster does not set " +
				"zookeeper.metadata.migration.enable=true in its configuration file.",
			Why: "The metadata is not copied from ZooKeeper until all controllers have the migration enabled. If " +
				"the controllers start for the first time without the setting, they bootstrap a new cluster that " +
				"can never be migrated to.",
			Fix: "Add zookeeper.metadata.migration.enable=true and zookeeper.connect to the controller's " +
				"configuration file before you start the controller.",
		},
		{
			Slug:     "controller-combined",
			Severity: blocks,
			What: "A controller for a ZooKeeper migration also has the broker role " +
				"(process.roles=broker,controller).",
			Why: "The migration requires dedicated controllers, because a KRaft broker cannot register until the " +
				"metadata has been copied from ZooKeeper.",
			Fix: "Set process.roles=controller on the node.",
		},
		{
			Slug:     "controller-not-registered",
			Severity: blocks,
			What: "During a ZooKeeper migration, a controller that is a voter in the quorum has not registered " +
				"with the active controller.",
			Why: "The metadata is not copied from ZooKeeper until all voters have registered.",
			Fix: "Set zookeeper.metadata.migration.enable=true and zookeeper.connect on the unregistered " +
				"controller, and start or restart it. If it still does not register, look for errors in its " +
				"server log.",
		},
		{
			Slug:     "controller-not-ready",
			Severity: blocks,
			What: "During a ZooKeeper migration, a controller that is a voter in the quorum was started without " +
				"the migration enabled. Its registration shows zkMigrationReady=false.",
			Why: "The metadata is not copied from ZooKeeper until all voters have the migration enabled.",
			Fix: "Set zookeeper.metadata.migration.enable=true and zookeeper.connect on the controller, and " +
				"restart it.",
		},
		{
			Slug:     "controller-would-finalise",
			Severity: blocks,
			What: "During a ZooKeeper migration, a controller no longer has " +
				"zookeeper.metadata.migration.enable=true, although some brokers still run in ZooKeeper mode.",
			Why: "If this controller becomes the active controller, it will finalize the migration, which cannot " +
				"be undone. The brokers in ZooKeeper mode will then stop receiving metadata.",
			Fix: "Set zookeeper.metadata.migration.enable=true on the controller again, and restart the " +
				"controller. Keep the setting until all brokers run in KRaft mode.",
		},
		{
			Slug:     "finalising-has-begun",
			Severity: warns,
			What: "In the last step of a ZooKeeper migration, all brokers run in KRaft mode and a controller no " +
				"longer has zookeeper.metadata.migration.enable=true. This is expected if you are finalizing the " +
				"migration.",
			Why: "If this controller becomes the active controller, it will finalize the migration. After that, " +
				"you cannot roll back to ZooKeeper.",
			Fix: "If you intend to finalize the migration now, no action is needed. Otherwise, set " +
				"zookeeper.metadata.migration.enable=true on the controller again, and restart the controller.",
		},
		{
			Slug:     "encoder-secret-missing",
			Severity: warns,
			What: "During a ZooKeeper migration, the brokers set password.encoder.secret, but a KRaft controller " +
				"does not set it or has a different value.",
			Why: "Brokers use this secret to encrypt the passwords in their dynamic configurations. The " +
				"controller cannot decrypt those passwords when it copies them from ZooKeeper.",
			Fix: "Before the migration, set password.encoder.secret on every controller to the same value as on " +
				"the brokers.",
		},
		{
			Slug:     "controller-authorizer-missing",
			Severity: warns,
			What: "During a ZooKeeper migration, the brokers set authorizer.class.name, but a KRaft controller " +
				"does not.",
			Why: "The controller does not enforce ACLs, so it allows every request from any principal.",
			Fix: "On the controller, set " +
				"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer, and set " +
				"super.users to the same value as on the brokers.",
		},
		{
			Slug:     "not-migrated",
			Severity: blocks,
			What: "The cluster still runs in ZooKeeper mode and has not started a migration to KRaft. 'kraftctl " +
				"migrate' reports this when it checks whether the cluster is ready for Kafka 4.",
			Why: "You cannot upgrade the cluster to Kafka 4, which does not support ZooKeeper.",
			Fix: "Migrate the cluster to KRaft on Kafka 3.9 before you upgrade to Kafka 4. 'kraftctl migrate' " +
				"lists the steps.",
		},
	}
}

var controllerRules = []rule{
	{"controller-flag-missing", before, true, func(f *facts, add adder) {
		if f.origin != FromZooKeeper {
			return
		}
		what := "the migration is not enabled on this controller, and cannot be enabled after its first start"
		if f.stage == PreMigration {
			what = "the migration is not enabled on this controller, so the metadata cannot be copied from ZooKeeper"
		}
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && c.lacksFlag() }) {
			add(c.ID, c.at(flagKey), what, "add "+flagKey+"=true and zookeeper.connect before you start the controller")
		}
	}},
	{"controller-combined", before, true, func(f *facts, add adder) {
		if f.origin != FromZooKeeper {
			return
		}
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && c.Broker }) {
			add(c.ID, c.at(rolesKey),
				"the node has both the broker and controller roles, but the migration requires dedicated controllers",
				"set process.roles=controller")
		}
	}},
	{"controller-not-registered", []Stage{PreMigration}, true, func(f *facts, add adder) {
		if f.level < levelControllers {
			return
		}
		for _, id := range f.voters {
			if f.img.Controllers[id] == nil {
				add(id, f.voterPlace(), "this controller has not registered, so the metadata cannot be copied from "+
					"ZooKeeper", f.startVoter(id))
			}
		}
	}},
	{"controller-not-ready", []Stage{PreMigration}, true, func(f *facts, add adder) {
		for _, id := range f.voters {
			if c := f.img.Controllers[id]; c != nil && !c.MigrationReady {
				add(id, f.controllers[id].place(),
					"this controller is running without the migration enabled (zkMigrationReady=false)", f.startVoter(id))
			}
		}
	}},
	{"controller-would-finalise", []Stage{DualWrite}, true, func(f *facts, add adder) {
		if len(f.remaining()) > 0 {
			wouldFinalise(f, add)
		}
	}},
	{"finalising-has-begun", []Stage{DualWrite}, false, func(f *facts, add adder) {
		if len(f.remaining()) == 0 {
			wouldFinalise(f, add)
		}
	}},
	// ZooKeeper holds the secrets among the brokers' dynamic configurations encrypted. No value is shown.
	{"encoder-secret-missing", []Stage{None, PreMigration}, false, func(f *facts, add adder) {
		with := slices.IndexFunc(f.in.Configs, func(c *Config) bool { return c.onZooKeeper() && c.has(encoderKey) })
		if with < 0 {
			return
		}
		broker := f.in.Configs[with]
		for _, c := range f.configured(Guiding) {
			what := "differs from"
			switch {
			case !c.has(encoderKey):
				what = "is not set on this controller but is set in"
			case c.value(encoderKey) == broker.value(encoderKey), unresolved(c.value(encoderKey)), unresolved(broker.value(encoderKey)):
				continue
			}
			add(c.ID, c.at(encoderKey), fmt.Sprintf("password.encoder.secret %s %s", what, broker.at(encoderKey)),
				"set password.encoder.secret to the brokers' value before the migration",
				"the controller cannot decrypt sensitive dynamic configurations")
		}
	}},
	{"controller-authorizer-missing", notLeft, false, func(f *facts, add adder) {
		with := f.configs(func(c *Config) bool { return c.onZooKeeper() && c.value(authorizerKey) != "" })
		if len(with) == 0 {
			return
		}
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && c.value(authorizerKey) == "" }) {
			add(c.ID, c.at(authorizerKey), fmt.Sprintf("the controller has no authorizer, but brokers do (%s)", with[0].at(authorizerKey)),
				"set authorizer.class.name="+kraftAuthorizer+" and copy super.users from the brokers")
		}
	}},
	{"zookeeper-leftover", after, false, func(f *facts, add adder) {
		for _, c := range f.configs(func(c *Config) bool { return !c.onZooKeeper() }) {
			if c.has(connectKey) && (!c.Controller || f.stage == Finalised) {
				add(c.ID, c.at(connectKey), "zookeeper.connect is no longer needed", "remove zookeeper.connect")
			}
			if c.has(flagKey) && f.stage == Finalised {
				add(c.ID, c.at(flagKey), ""+flagKey+" is ignored because the migration is finalized",
					"remove "+flagKey)
			}
		}
	}},
}

// wouldFinalise finds controllers without the flag: when one becomes active it writes POST_MIGRATION, whatever the brokers run in
// (org.apache.kafka.controller.ActivationRecordsGenerator).
func wouldFinalise(f *facts, add adder) {
	do := "set " + flagKey + "=true again and restart the controller, unless you intend to finalize the " +
		"migration now (this cannot be undone)"
	for _, id := range f.voters {
		if c := f.config(id, true); c != nil && c.lacksFlag() {
			add(id, c.at(flagKey),
				"the migration is disabled on this controller, so it will finalize the migration if it becomes active",
				do)
		} else if r := f.img.Controllers[id]; r != nil && !r.MigrationReady {
			add(id, f.controllers[id].place(),
				"this controller is running with the migration disabled and will finalize it if it becomes active", do)
		}
	}
}

func (f *facts) voterPlace() finding.Place {
	for _, c := range f.in.Configs {
		if c.has(votersKey) {
			return c.at(votersKey)
		}
	}
	return f.logPlace()
}

func (f *facts) startVoter(id int32) string {
	switch c := f.config(id, true); {
	case c == nil:
		return "set " + flagKey + "=true and zookeeper.connect on the controller, and restart it"
	case c.lacksFlag():
		return fmt.Sprintf("add %s=true and zookeeper.connect to %s, and restart the controller", flagKey, c.File)
	default:
		return fmt.Sprintf("restart the controller, because %s already enables the migration; if the problem "+
			"remains, look for errors in its server log", c.File)
	}
}
