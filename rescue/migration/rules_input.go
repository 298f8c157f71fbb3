package migration

import (
	"cmp"
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// inputRules returns the rules that report problems in the given logs and configuration
// files. They are listed first, because such problems can make other findings unreliable.
func inputRules() []rule {
	return []rule{
		{newFinding: logDamagedRule.At, check: checkLogDamage, stages: allStages, blocks: true},
		{newFinding: copiesDisagreeRule.At, check: checkLogConflicts, stages: allStages, blocks: true},
		{newFinding: preflight.ConfigRefused.At, check: checkRejectedConfigs, stages: allStages, blocks: true},
		{newFinding: configUnresolvedRule.At, check: checkUnresolvedConfigs, stages: allStages},
		{newFinding: copyGivenUpRule.At, check: checkAbortedTransfers, stages: duringMigration},
	}
}

// checkLogDamage reports corruption in the log on which the report is based.
func checkLogDamage(f *facts) []violation {
	return sliceutil.Map(f.problems, func(problem string) violation {
		return violation{
			nodeID:  noNode,
			place:   f.logPlace(),
			message: problem,
			fix: "run 'kraftctl inspect verify' to locate the corruption, " +
				"or run this command with another node's log directory",
		}
	})
}

// checkLogConflicts reports the logs of other nodes that are corrupt, or that have diverged
// from the log on which the report is based.
func checkLogConflicts(f *facts) []violation {
	var found []violation
	for _, c := range f.conflictingCopies {
		message := fmt.Sprintf("this metadata log differs from the log that this report is based on (%s)", c.Relation)
		if c.Relation == compare.Damaged {
			message = "this metadata log is corrupt"
		}
		found = append(found, violation{
			nodeID:  noNode,
			place:   finding.Place{File: c.Name},
			message: message,
			fix:     "run 'kraftctl inspect compare' on the nodes' log directories to see where the logs differ",
		})
	}
	return found
}

// checkRejectedConfigs reports the settings that the given Kafka version rejects.
func checkRejectedConfigs(f *facts) []violation {
	// f.input.Release is the version for the migration. A cluster with nothing left to
	// migrate may run another version, which accepts different settings.
	if f.isDone() {
		return nil
	}

	var found []violation
	for _, c := range f.input.Configs {
		for _, problem := range c.verdict.Problems {
			if c.isUnresolved(problem.Key) {
				continue // reported by checkUnresolvedConfigs
			}
			found = append(found, violation{
				nodeID:  c.ID,
				place:   finding.Place{File: c.File, Line: problem.Pos.Line},
				message: fmt.Sprintf("Kafka %s rejects the configuration: %s", f.input.Release, problem.Message),
				fix:     problem.Hint,
			})
		}
	}
	return found
}

// checkUnresolvedConfigs reports the settings that could not be validated because their
// values come from a config provider.
func checkUnresolvedConfigs(f *facts) []violation {
	var found []violation
	for _, c := range f.input.Configs {
		for _, problem := range c.verdict.Problems {
			key := problem.Key
			if !c.isUnresolved(key) {
				continue
			}
			found = append(found, violation{
				nodeID:   c.ID,
				place:    c.placeOf(key),
				message:  key + " uses an unresolved config provider reference",
				evidence: "the checks that need this value were skipped",
				fix:      "run kraftctl on the node, or set " + key + " to the actual value in a copy of the file",
			})
		}
	}
	return found
}

// checkAbortedTransfers reports each aborted attempt to copy the metadata.
func checkAbortedTransfers(f *facts) []violation {
	return sliceutil.Map(f.aborted, func(a Aborted) violation {
		return violation{
			nodeID: noNode,
			place:  a.Abort.place(),
			message: fmt.Sprintf("the metadata copy from ZooKeeper that began at offset %d was aborted: %s",
				a.Begin.Offset, cmp.Or(a.Reason, "no reason is recorded")),
			fix: "the active controller retries automatically; " +
				"if copying fails again, look for the cause in that controller's server log",
		}
	})
}
