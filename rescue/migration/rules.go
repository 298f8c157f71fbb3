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
			add(-1, f.logPlace(), p, "run kraftctl inspect verify on the directory, and use the copy of another node")
		}
	}},
	{"copies-disagree", always, true, func(f *facts, add adder) {
		for _, c := range f.diverging {
			what := fmt.Sprintf("this copy differs from the one that this report is based on (%s)", c.Relation)
			if c.Relation == compare.Damaged {
				what = "this copy is damaged"
			}
			add(-1, finding.Place{File: c.Name}, what, "run kraftctl inspect compare on both")
		}
	}},
	{"configuration-refused", always, true, func(f *facts, add adder) {
		if f.done() {
			return // the nodes run a release that is not asked about
		}
		for _, c := range f.in.Configs {
			for _, p := range c.verdict.Problems {
				if !c.elsewhere(p.Key) {
					add(c.ID, finding.Place{File: c.File, Line: p.Pos.Line}, fmt.Sprintf("Kafka %s refuses the configuration: %s", f.in.Release, p.Message), p.Hint)
				}
			}
		}
	}},
	{"config-unresolved", always, false, func(f *facts, add adder) {
		for _, c := range f.in.Configs {
			for _, p := range c.verdict.Problems {
				if c.elsewhere(p.Key) {
					add(c.ID, c.at(p.Key), p.Key+" comes from a config provider that has no value here, so what depends on it was not checked",
						"run kraftctl on the node, or write the value into a copy of the file")
				}
			}
		}
	}},
	{"copy-given-up", during, false, func(f *facts, add adder) {
		for _, a := range f.aborted {
			add(-1, a.Abort.place(), fmt.Sprintf("copying from ZooKeeper, which began at offset %d, was aborted: %s", a.Begin.Offset, cmp.Or(a.Reason, "no reason is recorded")),
				"the active controller tries again automatically; if it fails again, its log says why")
		}
	}},
}

func init() { finding.RegisterAll(catalogue) }

// catalogue explains the rules that only a migration has. The others are those of package validate, of the same names.
func catalogue() []*finding.Rule {
	const blocks, warns = finding.Error, finding.Warning
	return []*finding.Rule{
		{Slug: "log-damaged", Severity: blocks, What: "The metadata log that the report is based on is damaged.", Why: "What it does not show may be wrong or missing in the report.", Fix: "Use the copy of another node. kraftctl inspect verify shows the damage."},
		{Slug: "copies-disagree", Severity: blocks, What: "The copies of the metadata log differ.", Why: "A migration needs controllers that agree.", Fix: "kraftctl inspect compare shows where they part."},
		{Slug: "config-unresolved", Severity: warns, What: "A value comes from a config provider that has no value here.", Why: "What depends on it was not checked.", Fix: "Run kraftctl on the node, or write the value into a copy of the file."},
		{Slug: "copy-given-up", Severity: warns, What: "Copying from ZooKeeper was aborted.", Why: "The controllers do not have the metadata yet.", Fix: "The active controller tries again. If it fails again, its log says why."},
		{Slug: "broker-id-generated", Severity: blocks, What: "A broker gets its ID from ZooKeeper.", Why: "To migrate, it needs one in its configuration.", Fix: "Set broker.id to the ID in the broker's meta.properties."},
		{Slug: "ibp-too-low", Severity: blocks, What: "inter.broker.protocol.version of a broker is below 3.4.", Why: "Brokers with an older protocol cannot register with the controllers.", Fix: "Upgrade all brokers, then raise it on all of them, before the migration."},
		{Slug: "ibp-differs", Severity: blocks, What: "inter.broker.protocol.version of a broker is not the metadata.version of the controllers.", Why: "The controllers refuse the broker.", Fix: "Set it to the metadata.version on all brokers, in a rolling restart of its own."},
		{Slug: "jbod", Severity: blocks, What: "A broker with several log directories has a release or protocol version that cannot migrate it.", Why: "Such a broker cannot register with the controllers.", Fix: "Upgrade to Kafka 3.9, and raise inter.broker.protocol.version to 3.7 or later."},
		{Slug: "broker-not-prepared", Severity: blocks, What: "The configuration of a broker lacks what it needs to take part in the migration.", Why: "Copying begins when the last broker has registered.", Fix: "Add the settings, and restart the broker."},
		{Slug: "broker-not-registered", Severity: blocks, What: "A broker has not registered with the controllers.", Why: "The next stage begins when the last broker has registered.", Fix: "Restart the broker. Its log says why it cannot register."},
		{Slug: "broker-too-early", Severity: blocks, What: "A broker is configured for KRaft before the metadata was copied.", Why: "The controllers refuse KRaft brokers until then.", Fix: "Keep the broker on ZooKeeper until the stage is dual-write."},
		{Slug: "broker-on-zookeeper", Severity: blocks, What: "A broker still runs on ZooKeeper.", Why: "The migration cannot be finalised before all brokers run in KRaft mode.", Fix: "Restart the broker in KRaft mode."},
		{Slug: "broker-left-behind", Severity: blocks, What: "A broker still ran on ZooKeeper when the migration was finalised.", Why: "It no longer gets metadata, and cannot register again.", Fix: "Restart the broker in KRaft mode."},
		{Slug: "config-on-zookeeper", Severity: blocks, What: "A broker runs in KRaft mode, or should, and its configuration is for ZooKeeper.", Why: "The next restart takes it back to ZooKeeper, or fails.", Fix: "Change the configuration to KRaft mode."},
		{Slug: "broker-fenced", Severity: warns, What: "A broker is fenced.", Why: "It is down, or has not caught up.", Fix: "Start it, or read its log, before the next step."},
		{Slug: "release-cannot-migrate", Severity: blocks, What: "The Kafka release cannot migrate from ZooKeeper.", Why: "Only Kafka 3.4 to 3.9 can.", Fix: "Run brokers and controllers on Kafka 3.9 until the migration is finalised."},
		{Slug: "born-in-kraft", Severity: blocks, What: "The controllers started once without the migration enabled.", Why: "They cannot migrate any more.", Fix: "If nothing uses them yet, format them again, and enable the migration before they first start."},
		{Slug: "metadata-version-too-low", Severity: blocks, What: "metadata.version of the controllers is below 3.4.", Why: "The migration needs 3.4-IV0.", Fix: "Format the controllers again with the latest metadata.version."},
		{Slug: "node-id-taken", Severity: blocks, What: "A broker and a controller have the same ID.", Why: "In KRaft mode, brokers and controllers share one set of IDs.", Fix: "Format the controllers again with IDs that no broker uses."},
		{Slug: "zookeeper-differs", Severity: blocks, What: "zookeeper.connect differs between nodes.", Why: "The controllers would copy the metadata of another cluster.", Fix: "Use the same ZooKeeper and path on all brokers and controllers."},
		{Slug: "copy-unfinished", Severity: warns, What: "Copying from ZooKeeper is not finished.", Why: "The controllers do not have all metadata yet.", Fix: "Wait. If no controller is active, start them."},
		{Slug: "replicas-on-unknown-broker", Severity: warns, What: "A broker has replicas and is not registered.", Why: "Copying waits for it, or it is gone.", Fix: "Start the broker, or move its replicas to others."},
		{Slug: "controller-flag-missing", Severity: blocks, What: "The migration is not enabled on a controller.", Why: "Copying waits until it is enabled on all voters. A cluster that begins without it can never migrate.", Fix: "Add zookeeper.metadata.migration.enable=true and zookeeper.connect before the controller starts."},
		{Slug: "controller-combined", Severity: blocks, What: "A node is both controller and broker.", Why: "A KRaft broker cannot register before the metadata was copied.", Fix: "Set process.roles=controller."},
		{Slug: "controller-not-registered", Severity: blocks, What: "A voter has not registered.", Why: "Copying waits for all voters.", Fix: "Start the controller with the migration enabled."},
		{Slug: "controller-not-ready", Severity: blocks, What: "A voter registered without the migration enabled.", Why: "Copying waits until it is enabled on all voters.", Fix: "Enable the migration on the controller, and restart it."},
		{Slug: "controller-would-finalise", Severity: blocks, What: "A controller has the migration disabled while brokers still run on ZooKeeper.", Why: "As soon as it becomes active, the migration is finalised, and these brokers are left behind.", Fix: "Enable the migration again, and restart the controller."},
		{Slug: "finalising-has-begun", Severity: warns, What: "A controller has the migration disabled, and all brokers run in KRaft mode.", Why: "As soon as it becomes active, the migration is finalised. That cannot be undone.", Fix: "Enable the migration again unless you want to finalise it now."},
		{Slug: "encoder-secret-missing", Severity: warns, What: "password.encoder.secret of a controller is not that of the brokers.", Why: "The controller cannot decrypt the secret dynamic configurations that it copies.", Fix: "Set it to the value of the brokers before the migration."},
		{Slug: "controller-authorizer-missing", Severity: warns, What: "The brokers have an authorizer, and a controller has none.", Why: "The controller lets everybody do everything.", Fix: "Set authorizer.class.name and super.users as on the brokers."},
		{Slug: "not-migrated", Severity: blocks, What: "The cluster runs on ZooKeeper.", Why: "Kafka 4 does not support ZooKeeper.", Fix: "Migrate on Kafka 3.9 first."},
	}
}

var controllerRules = []rule{
	{"controller-flag-missing", before, true, func(f *facts, add adder) {
		if f.origin != FromZooKeeper {
			return
		}
		what := "the migration is not enabled on this controller; if it starts like this, the cluster can never migrate"
		if f.stage == PreMigration {
			what = "the migration is not enabled on this controller, and copying waits until all voters have it enabled"
		}
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && c.lacksFlag() }) {
			add(c.ID, c.at(flagKey), what, "add "+flagKey+"=true and zookeeper.connect before it is started again")
		}
	}},
	{"controller-combined", before, true, func(f *facts, add adder) {
		if f.origin != FromZooKeeper {
			return
		}
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && c.Broker }) {
			add(c.ID, c.at(rolesKey), "the node is both controller and broker: a migration needs separate controllers, because a KRaft broker cannot register before the copy is done",
				"set process.roles=controller")
		}
	}},
	{"controller-not-registered", []Stage{PreMigration}, true, func(f *facts, add adder) {
		if f.level < levelControllers {
			return
		}
		for _, id := range f.voters {
			if f.img.Controllers[id] == nil {
				add(id, f.voterPlace(), "the voter has not registered, and copying waits for all voters", f.startVoter(id))
			}
		}
	}},
	{"controller-not-ready", []Stage{PreMigration}, true, func(f *facts, add adder) {
		for _, id := range f.voters {
			if c := f.img.Controllers[id]; c != nil && !c.MigrationReady {
				add(id, f.controllers[id].place(), "the voter registered without the migration enabled (zkMigrationReady is false), and copying waits for all voters", f.startVoter(id))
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
				what = "is missing, and is set in"
			case c.value(encoderKey) == broker.value(encoderKey), unresolved(c.value(encoderKey)), unresolved(broker.value(encoderKey)):
				continue
			}
			add(c.ID, c.at(encoderKey), fmt.Sprintf("password.encoder.secret %s %s: the controller cannot decrypt the secret dynamic configurations that it copies", what, broker.at(encoderKey)),
				"set it to the value of the brokers before the migration")
		}
	}},
	{"controller-authorizer-missing", notLeft, false, func(f *facts, add adder) {
		with := f.configs(func(c *Config) bool { return c.onZooKeeper() && c.value(authorizerKey) != "" })
		if len(with) == 0 {
			return
		}
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && c.value(authorizerKey) == "" }) {
			add(c.ID, c.at(authorizerKey), fmt.Sprintf("the controller has no authorizer, but brokers do (%s)", with[0].at(authorizerKey)),
				"set authorizer.class.name="+kraftAuthorizer+" and super.users as on the brokers")
		}
	}},
	{"zookeeper-leftover", after, false, func(f *facts, add adder) {
		for _, c := range f.configs(func(c *Config) bool { return !c.onZooKeeper() }) {
			if c.has(connectKey) && (!c.Controller || f.stage == Finalised) {
				add(c.ID, c.at(connectKey), "zookeeper.connect is left over", "remove it")
			}
			if c.has(flagKey) && f.stage == Finalised {
				add(c.ID, c.at(flagKey), "the migration is finalised, and Kafka ignores the flag", "remove it")
			}
		}
	}},
}

// wouldFinalise finds controllers without the flag: when one becomes active it writes POST_MIGRATION, whatever the brokers run in
// (org.apache.kafka.controller.ActivationRecordsGenerator).
func wouldFinalise(f *facts, add adder) {
	do := "set " + flagKey + "=true again and restart it, unless you want to finalise the migration now, which you cannot undo"
	for _, id := range f.voters {
		if c := f.config(id, true); c != nil && c.lacksFlag() {
			add(id, c.at(flagKey), "the migration is not enabled on this controller: as soon as it becomes active, the migration is finalised", do)
		} else if r := f.img.Controllers[id]; r != nil && !r.MigrationReady {
			add(id, f.controllers[id].place(), "this controller runs without the migration enabled (zkMigrationReady is false): as soon as it becomes active, the migration is finalised", do)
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
		return "set " + flagKey + "=true and zookeeper.connect in its configuration, and restart it"
	case c.lacksFlag():
		return fmt.Sprintf("add %s=true and zookeeper.connect to %s, and restart it", flagKey, c.File)
	default:
		return fmt.Sprintf("%s has the migration enabled: restart it, and look at its log", c.File)
	}
}
