package migration

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

// newFinding creates a finding of one rule, as [finding.Rule.At] does.
type newFinding func(place finding.Place, format string, args ...any) finding.Finding

type rule struct {
	at     newFinding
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
					blockers = append(blockers, found(r.at, finding.Error, node, where, what, do, evidence...))
				} else {
					warnings = append(warnings, found(r.at, finding.Warning, node, where, what, do, evidence...))
				}
			})
		}
	}
	return blockers, warnings
}

func found(at newFinding, severity finding.Severity, node int32, where finding.Place, what, do string,
	evidence ...string,
) finding.Finding {
	f := at(where, "%s", what)
	f.Evidence = evidence
	f.Severity, f.Fix = severity, do
	if node >= 0 {
		f.NodeID = &node
	}
	return f
}

var evidenceRules = []rule{
	{logDamagedRule.At, always, true, func(f *facts, add adder) {
		for _, p := range f.problems {
			add(-1, f.logPlace(), p,
				"run 'kraftctl inspect verify' to locate the corruption, or run this command with another node's "+
					"log directory")
		}
	}},
	{copiesDisagreeRule.At, always, true, func(f *facts, add adder) {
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
	{preflight.ConfigRefused.At, always, true, func(f *facts, add adder) {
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
	{configUnresolvedRule.At, always, false, func(f *facts, add adder) {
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
	{copyGivenUpRule.At, during, false, func(f *facts, add adder) {
		for _, a := range f.aborted {
			add(-1, a.Abort.place(), fmt.Sprintf(
				"the metadata copy from ZooKeeper that began at offset %d was aborted: %s",
				a.Begin.Offset, cmp.Or(a.Reason, "no reason is recorded")),
				"the active controller retries automatically; if copying fails again, look for the cause in that "+
					"controller's server log")
		}
	}},
}

var controllerRules = []rule{
	{controllerFlagMissingRule.At, before, true, func(f *facts, add adder) {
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
	{controllerCombinedRule.At, before, true, func(f *facts, add adder) {
		if f.origin != FromZooKeeper {
			return
		}
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && c.Broker }) {
			add(c.ID, c.at(rolesKey),
				"the node has both the broker and controller roles, but the migration requires dedicated controllers",
				"set process.roles=controller")
		}
	}},
	{controllerNotRegisteredRule.At, []Stage{PreMigration}, true, func(f *facts, add adder) {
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
	{controllerNotReadyRule.At, []Stage{PreMigration}, true, func(f *facts, add adder) {
		for _, id := range f.voters {
			if c := f.img.Controllers[id]; c != nil && !c.MigrationReady {
				add(id, f.controllers[id].place(),
					"this controller is running without the migration enabled (zkMigrationReady=false)", f.startVoter(id))
			}
		}
	}},
	{controllerWouldFinaliseRule.At, []Stage{DualWrite}, true, func(f *facts, add adder) {
		if len(f.remaining()) > 0 {
			wouldFinalise(f, add)
		}
	}},
	{finalisingHasBegunRule.At, []Stage{DualWrite}, false, func(f *facts, add adder) {
		if len(f.remaining()) == 0 {
			wouldFinalise(f, add)
		}
	}},
	// ZooKeeper holds the secrets among the brokers' dynamic configurations encrypted. No value is shown.
	{encoderSecretMissingRule.At, []Stage{None, PreMigration}, false, func(f *facts, add adder) {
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
	{controllerAuthorizerMissingRule.At, notLeft, false, func(f *facts, add adder) {
		with := f.configs(func(c *Config) bool { return c.onZooKeeper() && c.value(authorizerKey) != "" })
		if len(with) == 0 {
			return
		}
		for _, c := range f.configs(func(c *Config) bool { return c.Controller && c.value(authorizerKey) == "" }) {
			add(c.ID, c.at(authorizerKey), fmt.Sprintf("the controller has no authorizer, but brokers do (%s)", with[0].at(authorizerKey)),
				"set authorizer.class.name="+kraftAuthorizer+" and copy super.users from the brokers")
		}
	}},
	{validate.ZooKeeperLeftover.Finding, after, false, func(f *facts, add adder) {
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
