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
type adder func(node int32, where finding.Place, what, do string)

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
			r.look(f, func(node int32, where finding.Place, what, do string) {
				if r.blocks {
					blockers = append(blockers, found(r.name, finding.Error, node, where, what, do))
				} else {
					warnings = append(warnings, found(r.name, finding.Warning, node, where, what, do))
				}
			})
		}
	}
	return blockers, warnings
}

func found(rule string, severity finding.Severity, node int32, where finding.Place, what, do string) finding.Finding {
	f := finding.Of(rule, where, "%s", what)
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
				"run 'kraftctl inspect verify' on the log directory, and use another node's copy of the metadata log")
		}
	}},
	{"copies-disagree", always, true, func(f *facts, add adder) {
		for _, c := range f.diverging {
			what := fmt.Sprintf("this copy of the metadata log differs from the copy used for this report (%s)",
				c.Relation)
			if c.Relation == compare.Damaged {
				what = "this copy of the metadata log is corrupt"
			}
			add(-1, finding.Place{File: c.Name}, what,
				"run 'kraftctl inspect compare' on both copies of the metadata log")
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
					add(c.ID, c.at(p.Key), p.Key+" uses an unresolved config provider reference, so dependent "+
						"checks were skipped",
						"run kraftctl on the node, or set "+p.Key+" to the actual value in a copy of the file")
				}
			}
		}
	}},
	{"copy-given-up", during, false, func(f *facts, add adder) {
		for _, a := range f.aborted {
			add(-1, a.Abort.place(), fmt.Sprintf(
				"the metadata copy from ZooKeeper that began at offset %d was aborted: %s",
				a.Begin.Offset, cmp.Or(a.Reason, "no reason is recorded")),
				"the active controller retries automatically; if the copy fails again, check the "+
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
			What:     "The metadata log used for the migration report is corrupt.",
			Why:      "The migration report may be wrong or incomplete.",
			Fix: "Use another node's copy of " +
				"the metadata log. Run 'kraftctl inspect verify' to locate the corruption.",
		},
		{
			Slug:     "copies-disagree",
			Severity: blocks,
			What: "During a ZooKeeper migration, the nodes' copies of " +
				"the metadata log differ.",
			Why: "The migration requires all controllers to have the same metadata.",
			Fix: "Run 'kraftctl inspect " +
				"compare' to find where the copies diverge.",
		},
		{
			Slug:     "config-unresolved",
			Severity: warns,
			What: "A setting needed for the migration report uses a " +
				"config provider reference that cannot be resolved on this machine.",
			Why: "Checks that depend on the setting were skipped.",
			Fix: "Run kraftctl on the node, or " +
				"put the actual value in a copy of the configuration file.",
		},
		{
			Slug:     "copy-given-up",
			Severity: warns,
			What: "During a ZooKeeper migration, the metadata copy from " +
				"ZooKeeper was aborted.",
			Why: "The controllers do not have the metadata yet.",
			Fix: "The active controller retries " +
				"automatically. If the copy fails again, check the controller's server log.",
		},
		{
			Slug:     "broker-id-generated",
			Severity: blocks,
			What: "A broker that is being migrated from ZooKeeper " +
				"has an automatically generated broker ID.",
			Why: "The migration requires an explicit broker.id in " +
				"the configuration file.",
			Fix: "Set broker.id to the ID in the broker's meta.properties.",
		},
		{
			Slug:     "ibp-too-low",
			Severity: blocks,
			What: "A broker that is being migrated from ZooKeeper has an " +
				"inter.broker.protocol.version below 3.4.",
			Why: "Brokers with an older protocol cannot register with the controllers.",
			Fix: "Before the migration, upgrade " +
				"all brokers and then increase inter.broker.protocol.version on each of them.",
		},
		{
			Slug:     "ibp-differs",
			Severity: blocks,
			What: "During a ZooKeeper migration, a broker's " +
				"inter.broker.protocol.version differs from the controllers' metadata.version.",
			Why: "The controllers will reject " +
				"the broker's registration.",
			Fix: "Set inter.broker.protocol.version to match metadata.version on " +
				"all brokers, in a separate rolling restart.",
		},
		{
			Slug:     "jbod",
			Severity: blocks,
			What: "A broker has multiple log directories (JBOD), but its Kafka " +
				"version or inter.broker.protocol.version is too old to migrate them from ZooKeeper.",
			Why: "The broker cannot register with the controllers.",
			Fix: "Upgrade to Kafka 3.9, and set " +
				"inter.broker.protocol.version to 3.7 or later.",
		},
		{
			Slug:     "broker-not-prepared",
			Severity: blocks,
			What: "A broker's configuration is missing settings that " +
				"the ZooKeeper migration requires.",
			Why: "The metadata copy does not start until every broker " +
				"has registered.",
			Fix: "Add the settings listed in the finding, and restart the broker.",
		},
		{
			Slug:     "broker-not-registered",
			Severity: blocks,
			What: "During a ZooKeeper migration, a broker has not " +
				"registered with the KRaft controllers.",
			Why: "The next stage does not start until every broker " +
				"has registered.",
			Fix: "Restart the broker. If it still does not register, check its server log.",
		},
		{
			Slug:     "broker-too-early",
			Severity: blocks,
			What: "A broker is configured for KRaft mode before the " +
				"metadata has been copied from ZooKeeper.",
			Why: "The controllers reject KRaft brokers until the " +
				"metadata copy is complete.",
			Fix: "Keep the broker in ZooKeeper mode until the migration reaches " +
				"the dual-write stage.",
		},
		{
			Slug:     "broker-on-zookeeper",
			Severity: blocks,
			What: "In the dual-write stage of a ZooKeeper migration, " +
				"a broker is still running in ZooKeeper mode.",
			Why: "The migration must not be finalized until all " +
				"brokers run in KRaft mode.",
			Fix: "Restart the broker in KRaft mode.",
		},
		{
			Slug:     "broker-left-behind",
			Severity: blocks,
			What: "A broker was still running in ZooKeeper mode when " +
				"the migration was finalized.",
			Why: "The broker no longer receives metadata and cannot register " +
				"again in ZooKeeper mode.",
			Fix: "Restart the broker in KRaft mode.",
		},
		{
			Slug:     "config-on-zookeeper",
			Severity: blocks,
			What: "A broker must run in KRaft mode, but its " +
				"configuration file is still set up for ZooKeeper.",
			Why: "On its next restart, the broker will " +
				"return to ZooKeeper mode or fail to start.",
			Fix: "Change the configuration to KRaft mode.",
		},
		{
			Slug:     "broker-fenced",
			Severity: warns,
			What:     "A broker is fenced during a ZooKeeper migration.",
			Why: "The broker is down or has not " +
				"caught up with the metadata log.",
			Fix: "Start the broker or check its server log before you " +
				"continue the migration.",
		},
		{
			Slug:     "release-cannot-migrate",
			Severity: blocks,
			What: "The Kafka version does not support migration " +
				"from ZooKeeper.",
			Why: "Only Kafka 3.4 to 3.9 support the migration.",
			Fix: "Run brokers and controllers " +
				"on Kafka 3.9 until the migration is finalized.",
		},
		{
			Slug:     "born-in-kraft",
			Severity: blocks,
			What: "The controllers for a ZooKeeper migration were first " +
				"started without zookeeper.metadata.migration.enable=true.",
			Why: "The controllers created a new " +
				"KRaft cluster and can no longer migrate metadata from ZooKeeper.",
			Fix: "If the controllers are not in " +
				"use yet, reformat them and enable the migration before their first start.",
		},
		{
			Slug:     "metadata-version-too-low",
			Severity: blocks,
			What: "The controllers for a ZooKeeper migration " +
				"have a metadata.version below 3.4.",
			Why: "The migration requires metadata.version 3.4-IV0 or later.",
			Fix: "Reformat the controllers with " +
				"the latest metadata.version.",
		},
		{
			Slug:     "node-id-taken",
			Severity: blocks,
			What: "During a ZooKeeper migration, a broker and a controller " +
				"have the same ID.",
			Why: "In KRaft mode, node IDs must be unique across brokers and controllers.",
			Fix: "Reformat the controllers with " +
				"node IDs that no broker uses.",
		},
		{
			Slug:     "zookeeper-differs",
			Severity: blocks,
			What: "During a ZooKeeper migration, zookeeper.connect " +
				"differs between nodes.",
			Why: "The controllers could copy the metadata of a different cluster.",
			Fix: "Set zookeeper.connect to the " +
				"same ensemble and chroot path on all brokers and controllers.",
		},
		{
			Slug:     "copy-unfinished",
			Severity: warns,
			What: "During a ZooKeeper migration, the metadata copy has " +
				"started but has not finished.",
			Why: "The controllers do not have all metadata yet.",
			Fix: "Wait for the copy to finish. " +
				"If there is no active controller, start the controllers.",
		},
		{
			Slug:     "replicas-on-unknown-broker",
			Severity: warns,
			What: "During a ZooKeeper migration, replicas are " +
				"assigned to a broker that is not registered.",
			Why: "Either the migration is waiting for the " +
				"broker, or the broker no longer exists.",
			Fix: "Start the broker, or reassign its replicas " +
				"to other brokers.",
		},
		{
			Slug:     "controller-flag-missing",
			Severity: blocks,
			What: "A controller for a ZooKeeper migration does " +
				"not have zookeeper.metadata.migration.enable=true.",
			Why: "The metadata copy does not start until " +
				"all voters enable the migration. A cluster that first starts without the setting can never migrate.",
			Fix: "Add zookeeper.metadata.migration.enable=true and zookeeper.connect before the controller starts.",
		},
		{
			Slug:     "controller-combined",
			Severity: blocks,
			What: "During a ZooKeeper migration, a node has both the " +
				"broker and controller roles.",
			Why: "A KRaft broker cannot register until the metadata has been " +
				"copied from ZooKeeper.",
			Fix: "Set process.roles=controller.",
		},
		{
			Slug:     "controller-not-registered",
			Severity: blocks,
			What: "During a ZooKeeper migration, a voter has " +
				"not registered with the active controller.",
			Why: "The metadata copy does not start until all " +
				"voters have registered.",
			Fix: "Start the controller with zookeeper.metadata.migration.enable=true.",
		},
		{
			Slug:     "controller-not-ready",
			Severity: blocks,
			What: "During a ZooKeeper migration, a voter registered " +
				"without the migration enabled.",
			Why: "The metadata copy does not start until all voters " +
				"enable the migration.",
			Fix: "Set zookeeper.metadata.migration.enable=true on the controller, " +
				"and restart it.",
		},
		{
			Slug:     "controller-would-finalise",
			Severity: blocks,
			What: "A controller has the migration disabled " +
				"while some brokers still run in ZooKeeper mode.",
			Why: "If this controller becomes active, it will " +
				"finalize the migration, and those brokers will stop receiving metadata.",
			Fix: "Set " +
				"zookeeper.metadata.migration.enable=true again, and restart the controller.",
		},
		{
			Slug:     "finalising-has-begun",
			Severity: warns,
			What: "A controller has the ZooKeeper migration " +
				"disabled, and all brokers run in KRaft mode.",
			Why: "If this controller becomes active, it will " +
				"finalize the migration, which cannot be undone.",
			Fix: "Set " +
				"zookeeper.metadata.migration.enable=true again, unless you intend to finalize the migration now.",
		},
		{
			Slug:     "encoder-secret-missing",
			Severity: warns,
			What: "During a ZooKeeper migration, a controller's " +
				"password.encoder.secret is missing or differs from the brokers' value.",
			Why: "The controller cannot decrypt " +
				"the sensitive dynamic configurations that it copies from ZooKeeper.",
			Fix: "Before the migration, set " +
				"password.encoder.secret on the controller to the brokers' value.",
		},
		{
			Slug:     "controller-authorizer-missing",
			Severity: warns,
			What: "During a ZooKeeper migration, the " +
				"brokers have an authorizer but a controller does not.",
			Why: "The controller allows every request " +
				"from any principal.",
			Fix: "Set authorizer.class.name to StandardAuthorizer on the controller, and " +
				"copy super.users from the brokers.",
		},
		{
			Slug:     "not-migrated",
			Severity: blocks,
			What: "The cluster still runs in ZooKeeper mode, which blocks " +
				"an upgrade to Kafka 4.",
			Why: "Kafka 4 does not support ZooKeeper.",
			Fix: "Migrate to KRaft on Kafka 3.9 first.",
		},
	}
}

var controllerRules = []rule{
	{"controller-flag-missing", before, true, func(f *facts, add adder) {
		if f.origin != FromZooKeeper {
			return
		}
		what := "the migration is not enabled on this controller; if it starts this way, the cluster can never migrate"
		if f.stage == PreMigration {
			what = "the migration is not enabled on this controller, which blocks the metadata copy"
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
				add(id, f.voterPlace(), "the voter has not registered, which blocks the metadata copy", f.startVoter(id))
			}
		}
	}},
	{"controller-not-ready", []Stage{PreMigration}, true, func(f *facts, add adder) {
		for _, id := range f.voters {
			if c := f.img.Controllers[id]; c != nil && !c.MigrationReady {
				add(id, f.controllers[id].place(),
					"the voter registered without the migration enabled (zkMigrationReady=false)", f.startVoter(id))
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
				what = "is missing here but is set in"
			case c.value(encoderKey) == broker.value(encoderKey), unresolved(c.value(encoderKey)), unresolved(broker.value(encoderKey)):
				continue
			}
			add(c.ID, c.at(encoderKey), fmt.Sprintf(
				"password.encoder.secret %s %s, so the controller cannot decrypt sensitive dynamic configurations",
				what, broker.at(encoderKey)),
				"set password.encoder.secret to the brokers' value before the migration")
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
				"this controller is running with zkMigrationReady=false and will finalize the migration if "+
					"it becomes active", do)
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
		return fmt.Sprintf("restart the controller and check its server log; %s already enables the migration", c.File)
	}
}
