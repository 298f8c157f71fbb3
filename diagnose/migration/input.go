package migration

import (
	"cmp"
	"fmt"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// inputChecks report problems in the given logs and configuration files. They are listed
// first, because such problems can make other findings unreliable.
var inputChecks = []ruleCheck{
	{zkmigration.Stages, load.CorruptFile, checkLogDamage},
	{zkmigration.Stages, copiesDisagreeRule, checkLogConflicts},
	{zkmigration.Stages, &rules.KafkaRejects.Rule, checkRejectedConfigs},
	{zkmigration.Stages, configUnresolvedRule, checkUnresolvedConfigs},
	{duringMigration, copyGivenUpRule, checkAbortedTransfers},
}

// checkLogDamage reports corruption in the log on which the report is based, and in the logs of
// other nodes.
func checkLogDamage(p *check.Pass, s *zkmigration.State) {
	for _, problem := range s.Problems {
		f := load.CorruptFile.At(s.LogPlace(), "a part of the metadata log cannot be replayed").WithEvidence(problem)
		f.Fix = finding.Advice("Run this command with another node's log directory, or locate the corruption.").
			Run(finding.NewCommand("kraftctl", "inspect", "verify", s.LogPlace().File))
		p.Report(f)
	}

	for _, c := range s.ConflictingCopies {
		if c.Relation == compare.Damaged {
			p.Report(load.CorruptFile.At(finding.Place{File: c.Name}, "this metadata log is corrupt"))
		}
	}
}

// checkLogConflicts reports the logs of other nodes that have diverged from the log on which the
// report is based.
func checkLogConflicts(p *check.Pass, s *zkmigration.State) {
	for _, c := range s.ConflictingCopies {
		if c.Relation == compare.Damaged {
			continue // reported by checkLogDamage
		}
		f := copiesDisagreeRule.At(finding.Place{File: c.Name},
			"this metadata log differs from the log that this report is based on (%s)", c.Relation)
		f.Fix = finding.Advice(
			"Run 'kraftctl inspect compare' on the nodes' log directories to see where the logs differ.")
		p.Report(f)
	}
}

// checkRejectedConfigs reports the settings that the given Kafka version rejects.
func checkRejectedConfigs(p *check.Pass, s *zkmigration.State) {
	// s.Input.Release is the version for the migration. A cluster with nothing left to
	// migrate may run another version, which accepts different settings.
	if s.IsDone() {
		return
	}

	for _, c := range s.Input.Configs {
		if c.IsReported {
			continue // the broker has started with these settings
		}
		if isRejectedForZooKeeper(c) {
			continue // reported by checkKafkaTooNew, or after finalization by one of brokerModeChecks
		}
		for _, problem := range c.Verdict.Problems {
			if c.IsUnresolved(problem.Key) {
				continue // reported by checkUnresolvedConfigs
			}
			f := rules.KafkaRejects.Finding(finding.Place{File: c.File, Line: problem.Pos.Line},
				"%s", problem.Headline).
				WithEvidence(fmt.Sprintf("Kafka %s rejects the configuration: %s", s.Input.Release, problem.Message))
			f.Fix = finding.Advice(problem.Hint)
			reportForNode(p, c.ID, f)
		}
	}
}

// checkUnresolvedConfigs reports the settings that could not be validated because their
// values come from a config provider.
func checkUnresolvedConfigs(p *check.Pass, s *zkmigration.State) {
	for _, c := range s.Input.Configs {
		for _, problem := range c.Verdict.Problems {
			key := problem.Key
			if !c.IsUnresolved(key) {
				continue
			}
			f := configUnresolvedRule.At(c.PlaceOf(key), "%s uses an unresolved config provider reference", key)
			f = f.WithEvidence("the checks that need this value were skipped")
			f.Fix = finding.Advice("Run kraftctl on the node, or set " + key +
				" to the actual value in a copy of the file.")
			reportForNode(p, c.ID, f)
		}
	}
}

// checkAbortedTransfers reports each aborted attempt to copy the metadata.
func checkAbortedTransfers(p *check.Pass, s *zkmigration.State) {
	for _, a := range s.Aborted {
		f := copyGivenUpRule.At(a.Abort.Place(),
			"the metadata copy from ZooKeeper that began at offset %d was aborted: %s",
			a.Begin.Offset, cmp.Or(a.Reason, "no reason is recorded"))
		f.Fix = finding.Advice("The active controller retries automatically; " +
			"if copying fails again, look for the cause in that controller's server log.")
		p.Report(f)
	}
}
