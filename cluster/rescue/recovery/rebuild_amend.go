package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/cluster/rescue/reconcile"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file corrects the plan of a recovery in which no metadata log survived. Such a plan
// is made from the generated log of an empty cluster; see [Rebuild].

// amend corrects a plan that was made from the generated log. The planner treated that log
// as surviving metadata, so the plan understates what is lost.
func (r *Rebuild) amend(plan *Plan, configs map[int32]config.Node, partialConfigs []int32) {
	plan.Rebuild = r
	plan.Copies = append([]RankedCopy{}, r.unusableLogs...)
	plan.Chosen = Chosen{Why: "no metadata log survived"}

	// Any record from offset 0 on may be lost, with no known upper bound.
	plan.Loss = Loss{Kept: plan.Loss.Kept, From: 0, Until: -1, Words: lostWithMetadata}

	protections := lostProtectionWarnings(configs, partialConfigs, plan.TopicData.StoppedBrokers)
	plan.Warnings = slices.Concat(rebuildWarnings, protections, r.warnings, plan.Warnings)

	plan.TopicData.MetadataLoss = reconcile.Certain
}
