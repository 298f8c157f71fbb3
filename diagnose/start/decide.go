package start

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
	"github.com/kraftctl/kraftctl/diagnose/start/replicas"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Action is what ensure does with a node.
type Action string

// The actions that [DecideStart] can choose.
const (
	Start  Action = "start"  // the node can start, and nothing has to be formatted
	Format Action = "format" // the node can start once the planned directories are formatted
	Wait   Action = "wait"   // the node must not start until other nodes are running
	Refuse Action = "refuse" // the node must not start until the operator has acted
)

// Policy holds the operator's instructions to [DecideStart].
type Policy struct {
	// Strict makes every warning refuse the start.
	Strict bool `json:"strict,omitempty"`
	// Allow lists the override tokens that the operator has passed.
	Allow []string `json:"allow,omitempty"`
	// IsRecovering is true for the first start of a broker after a recovery.
	IsRecovering bool `json:"recovering,omitempty"`
	// AcceptedLosses are the partitions, as TOPIC-PARTITION, whose loss of records the operator
	// has accepted by applying a recovery plan.
	AcceptedLosses []string `json:"acceptedLosses,omitempty"`
	// AcceptedStrays are the replicas that belong to deleted topics according to that plan.
	AcceptedStrays []string `json:"acceptedStrays,omitempty"`
}

// Decision is the result of [DecideStart].
type Decision struct {
	Action Action
	// Blockers are the reasons for [Wait] or [Refuse].
	Blockers []Blocker
	// Warnings are the findings that do not block the node, including overridden hazards.
	Warnings []finding.Finding
	// AwaitedBrokers may reveal a hazard once they run, so the node should not start at once. The wait
	// must be limited, because those brokers may in turn be waiting for the node.
	AwaitedBrokers []int32
}

// Findings returns the blockers and then the warnings, with their prohibitions applied.
func (d Decision) Findings() []finding.Finding {
	blockers := sliceutil.Map(d.Blockers, func(blocker Blocker) finding.Finding { return blocker.Finding })
	return finding.ApplyProhibitions(slices.Concat(blockers, d.Warnings))
}

// Blocker is a finding that keeps a node from starting.
type Blocker struct {
	check.Hazard
	// Token overrides the blocker if it is added to [Policy.Allow]. It is empty if there
	// is no override.
	Token string
}

var checkFailed = finding.Register(finding.Rule{
	Slug:     "check-failed",
	Severity: finding.Error,
	What: "'kraftctl ensure' could not run a check that protects against data loss, because of a read error, " +
		"missing permissions, metadata records that are newer than kraftctl, or a bug in kraftctl.",
	Why: "kraftctl cannot rule out that starting the node will lose data. It lets the node start only if all log " +
		"directories belong to the node, the metadata log exists, and no recovery is in progress.",
	Fix: "Fix the reported error, then run the command again.",
})

// DecideStart decides whether the only node in cluster may start. report must be the result
// of [check.Run] for cluster and [NodeChecks].
//
// A wrong refusal is an outage, and Kafka reports its own failures to start. The node is
// therefore blocked only by a [check.Hazard]. All other findings become warnings.
func DecideStart(cluster *facts.Cluster, report *check.Report, policy Policy) Decision {
	hazards, warnings := splitByHarm(cluster, report, policy)

	var decision Decision
	for _, hazard := range hazards {
		switch {
		case hazard.Remedy == check.FixOnly:
			decision.Blockers = append(decision.Blockers, Blocker{Hazard: hazard})
		case isOverridden(cluster, hazard, policy.Allow):
			overridden := advice.AsWarning(hazard.WithEvidence("overridden by --allow"))
			overridden.Fix = advice.WithoutProhibitions(overridden.Fix)
			decision.Warnings = append(decision.Warnings, overridden)
		case isAcceptedLoss(hazard, policy):
			accepted := advice.AsWarning(hazard.Finding)
			accepted.Fix = finding.Advice("No action is needed, because you accepted this loss when you applied the " +
				"recovery plan.")
			decision.Warnings = append(decision.Warnings, accepted)
		default:
			token := overrideToken(cluster, hazard, cluster.Time)
			decision.Blockers = append(decision.Blockers, Blocker{Hazard: hazard, Token: token})
		}
	}

	// The fixes of the warnings would prepare the old disks of a replaced node for a start.
	if slices.ContainsFunc(decision.Blockers, func(b Blocker) bool { return metadatalog.IsRetired(b.Hazard) }) {
		warnings = nil
	}

	// A node that has to wait with an empty disk needs no warning that it will start with an empty log.
	isAboutEmptyDisk := func(b Blocker) bool { return check.HasRule(b.Finding, clusterrules.EmptyDisk) }
	if slices.ContainsFunc(decision.Blockers, isAboutEmptyDisk) {
		isAboutEmptyLog := func(f finding.Finding) bool { return check.HasRule(f, clusterrules.StaleLeader) }
		warnings = sliceutil.Reject(warnings, isAboutEmptyLog)
	}

	// The other findings take the disk for the node's own, and may advise a recovery from it.
	isAboutOrigin := func(b Blocker) bool { return check.HasRule(b.Finding, storage.UnidentifiedLog) }
	if origin, found := sliceutil.Find(decision.Blockers, isAboutOrigin); found {
		decision = Decision{Blockers: []Blocker{origin}}
		warnings = nil
	}

	if policy.Strict {
		for _, f := range warnings {
			hazard := check.Hazard{Finding: f, Remedy: check.FixOnly}
			decision.Blockers = append(decision.Blockers, Blocker{Hazard: hazard})
		}
	} else {
		decision.Warnings = append(decision.Warnings, warnings...)
	}

	// Some blockers come from the policy, and not from a check.
	for i, blocker := range decision.Blockers {
		decision.Blockers[i].Fix = check.WithStartForbidden(blocker.Fix, cluster.Nodes[0].Settings())
	}

	// A service unit reads only the exit code, so the text must not forbid a start that is allowed.
	if len(decision.Blockers) == 0 {
		for i, warning := range decision.Warnings {
			decision.Warnings[i].Fix = withStartAllowed(warning.Fix)
		}

		// A recovery plan has compared the replicas, and has its own order of the starts.
		if !policy.IsRecovering {
			decision.AwaitedBrokers = report.AwaitedBrokers
		}
	}
	decision.Action = chooseAction(cluster.Nodes[0], decision.Blockers)
	return decision
}

// splitByHarm divides the results in a report into hazards and mere warnings.
func splitByHarm(
	cluster *facts.Cluster, report *check.Report, policy Policy,
) (hazards []check.Hazard, warnings []finding.Finding) {
	hazards = slices.Clone(report.Hazards)
	if hazard, found := futileFormattingHazard(cluster.Nodes[0], report); found {
		hazards = append(hazards, hazard)
	}
	for _, f := range report.Findings {
		isHazard := slices.ContainsFunc(hazards, func(h check.Hazard) bool { return h.Duplicates(f) })
		if !isHazard && f.Severity > finding.Info {
			warnings = append(warnings, advice.AsWarning(f))
		}
	}

	// A check for hazards that could not run is a hazard itself, except in an ordinary restart.
	if len(report.FailedGuards) > 0 {
		failure := failedGuardHazard(cluster.Nodes[0], report.FailedGuards[0])
		if isOrdinaryRestart(cluster, policy) {
			warnings = append(warnings, advice.AsWarning(failure.Finding))
		} else {
			hazards = append(hazards, failure)
		}
	}
	return hazards, warnings
}

// isOrdinaryRestart reports whether the only node in cluster starts on the disks that it last ran with.
func isOrdinaryRestart(cluster *facts.Cluster, policy Policy) bool {
	if policy.IsRecovering {
		return false // the recovered metadata may not match the replicas
	}
	return storage.HasVerifiedDisks(cluster, cluster.Nodes[0])
}

// futileFormattingHazard returns the fault that makes Kafka exit, if ensure is about to format a
// directory of a node that has already run. The new directory ID would outlast the mistake, and
// most checks for hazards do not apply to a node that exits.
func futileFormattingHazard(n *facts.Node, report *check.Report) (hazard check.Hazard, found bool) {
	planned := infer.PlannedDirectories(n)
	if len(planned) == 0 {
		return check.Hazard{}, false
	}
	if !infer.WasEverStarted(n) {
		return check.Hazard{}, false // a new node has no earlier directory ID to lose
	}

	exitRules := sliceutil.Map(report.Nodes, func(o check.NodeOutcome) string { return o.ExitRule })
	cause, found := sliceutil.Find(report.Findings, func(f finding.Finding) bool {
		return slices.Contains(exitRules, f.Rule)
	})
	if !found {
		return check.Hazard{}, false
	}
	if slices.ContainsFunc(report.Hazards, func(h check.Hazard) bool { return h.Duplicates(cause) }) {
		return check.Hazard{}, false // the fault already blocks the node
	}

	cause.Why += " Until this is fixed, kraftctl will not format " + text.JoinFirstTen(planned) + "."
	return check.Hazard{Finding: cause, Affected: planned}, true
}

// chooseAction returns the action that follows from the blockers. Waiting is enough only
// if it can resolve all of them.
func chooseAction(n *facts.Node, blockers []Blocker) Action {
	switch {
	case slices.ContainsFunc(blockers, func(b Blocker) bool { return b.Remedy != check.WaitOrOverride }):
		return Refuse
	case len(blockers) > 0:
		return Wait
	case len(infer.PlannedDirectories(n)) > 0:
		return Format
	default:
		return Start
	}
}

// withStartAllowed returns fix without its prohibitions to start a node.
func withStartAllowed(fix finding.Fix) finding.Fix {
	fix.Forbids = sliceutil.Reject(fix.Forbids, func(p finding.Prohibition) bool { return p.Forbids(finding.Start()) })
	return finding.Fix{}.Then(fix)
}

// failedGuardHazard returns the hazard for a check that should have ruled out data loss
// but could not run.
func failedGuardHazard(n *facts.Node, guard check.FailedGuard) check.Hazard {
	f := checkFailed.At(finding.Place{File: n.Settings().File}, "cannot check %s", guard.Subject)
	f = f.WithEvidence(guard.Reason.String())
	f.Why = "kraftctl cannot rule out that starting the node will lose data."
	return check.Hazard{Finding: f, Affected: []string{guard.Subject}, Cause: guard.Reason.Cause}
}

// isAcceptedLoss reports whether a hazard is only that the broker would lead some of the
// accepted partitions without their records.
func isAcceptedLoss(hazard check.Hazard, policy Policy) bool {
	var accepted []string
	switch hazard.Rule {
	case replicadiff.LastReplica.Slug, partitions.TieredReplicaLost.Slug, partitions.DiskOutdated.Slug,
		partitions.UnflushedRecords.Slug:
		accepted = policy.AcceptedLosses
	case replicas.StrayReplica.Slug:
		accepted = policy.AcceptedStrays
	}

	sorted := slices.Sorted(slices.Values(accepted))
	for _, partition := range hazard.Affected {
		if _, isAccepted := slices.BinarySearch(sorted, partition); !isAccepted {
			return false
		}
	}
	return len(hazard.Affected) > 0
}

// isOverridden reports whether the operator has passed a token that was issued for the
// hazard today or yesterday (UTC).
func isOverridden(cluster *facts.Cluster, hazard check.Hazard, allow []string) bool {
	today := overrideToken(cluster, hazard, cluster.Time)
	yesterday := overrideToken(cluster, hazard, cluster.Time.Add(-24*time.Hour))
	return slices.Contains(allow, today) || slices.Contains(allow, yesterday)
}

// overrideToken returns a token of the form RULE.NODE.HASH.
//
// A token that is left in a pod template must not disable the guard for a later incident.
// The hash therefore covers the state of the node's disks, which changes as soon as the node
// runs. Two empty disks can look exactly alike, so it also covers the day of issue.
func overrideToken(cluster *facts.Cluster, hazard check.Hazard, issued time.Time) string {
	const tokenHashBytes = 5
	hash := sha256.Sum256(tokenInput(cluster, hazard, issued))
	return fmt.Sprintf("%s.%d.%x", hazard.Rule, cluster.Nodes[0].Settings().NodeID, hash[:tokenHashBytes])
}

// tokenInput returns the bytes that an override token hashes. Changing their format
// invalidates the tokens that operators have already been given.
func tokenInput(cluster *facts.Cluster, hazard check.Hazard, issued time.Time) []byte {
	n := cluster.Nodes[0]
	nodeID := n.Settings().NodeID

	state := fmt.Appendf(nil, "%q %d %q %q %s", cluster.Intent.ClusterID, nodeID, hazard.Rule, hazard.Affected,
		issued.UTC().Format(time.DateOnly))
	if n.MetadataLog.Known() {
		state = fmt.Appendf(state, " %d", n.MetadataLog.Value.EndOffset)
	}
	for _, dir := range n.Directories {
		if dir.WillBeFormatted {
			// The planned directory ID is random, and differs from run to run.
			state = fmt.Appendf(state, " %s", dir.ModTime.UTC().Format(time.RFC3339Nano))
		} else {
			state = fmt.Appendf(state, " %v", dir.Meta.Value.DirectoryID)
		}
	}
	return state
}
