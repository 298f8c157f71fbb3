// This file decides what a report emphasizes: the cause, and the greatest danger.

package health

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// isFault reports whether f can explain why clients fail. Every error can, and so can a warning
// about an observed fault. A warning about a configuration can only if the value blocks clients.
func isFault(f finding.Finding) bool {
	// Many healthy nodes keep logging some warning, so it explains nothing.
	if check.HasRule(f, repeatedLogMessage) && isUnknownMessage(f) {
		return false
	}
	isObserved := isBrokerFault(f) || check.HasRule(f, repeatedElections, repeatedFencing,
		internalTopicChanged, repeatedDeletion, uncleanElection, negativeLag, start.MetadataLost,
		quorum.OtherDisk, start.VoterDirectoryIDDiffers, partitionRecreated, controllerUnregistered, strimziNotApplied)
	blocksClients := check.HasRule(f, blockingValue, everyoneDenied)
	return f.Severity == finding.Error || f.Severity == finding.Warning && (isObserved || blocksClients)
}

// isSymptom reports whether f shows that something is wrong, but not what to repair.
func isSymptom(f finding.Finding) bool {
	if f.Severity == finding.Info || f.Key != "" || needsStart(f) {
		return false
	}
	return isUnknownMessage(f) || quorum.IsAboutLaggingVoter(f) || quorum.FollowsFromStoppedVoter(f) ||
		check.HasRule(f, controllersUnavailable, notReady, ReplicasNotInSync, partitionUnavailable, writesNotReplicated,
			repeatedElections, repeatedFencing, repeatedISRChanges, podNotReady, strimziCondition)
}

func isCause(f finding.Finding) bool { return isFault(f) && !isSymptom(f) }

// moveCauseFirst moves the best explanation to the front of sorted findings. A warning does not
// overtake an error, with which it may have nothing to do.
func moveCauseFirst(findings []finding.Finding) {
	for _, matches := range []func(finding.Finding) bool{isCause, isFault, isSymptom} {
		if i := slices.IndexFunc(findings, matches); i >= 0 && findings[i].Severity >= findings[0].Severity {
			moveToFront(findings, i)
			return
		}
	}
}

// moveStoppedControllerFirst lets a stopped controller overtake the log of a running node, which then
// mostly reports failed connections to that controller.
func (a causeAnalysis) moveStoppedControllerFirst(findings []finding.Finding) {
	i := slices.IndexFunc(findings, func(f finding.Finding) bool {
		owner := a.ownerOf(f)
		return f.Severity == finding.Error && needsStart(f) && owner != nil && owner.Settings().IsController()
	})

	// A log without an owner may explain why the controller stopped.
	if i > 0 && check.HasRule(findings[0], nodeLog) && a.ownerOf(findings[0]) != nil {
		moveToFront(findings, i)
	}
}

func moveToFront(findings []finding.Finding, i int) {
	moved := findings[i]
	copy(findings[1:], findings[:i])
	findings[0] = moved
}

// HasFault reports whether a finding can explain why clients fail.
func (d *Diagnosis) HasFault() bool { return slices.ContainsFunc(d.Findings, isFault) }

// Conclusion returns the last lines of the report. They name the first finding as the cause or as
// a symptom, and then the greatest danger if that is another finding.
func (d *Diagnosis) Conclusion() []string {
	if len(d.Findings) == 0 {
		return nil
	}

	var lines []string
	switch first := d.Findings[0]; {
	case isCause(first) && check.HasRule(first, logRules...) && len(first.Evidence) > 0:
		const maxQuoteLength = 160
		quote := text.Truncate(first.Evidence[0], maxQuoteLength)
		lines = append(lines, "Most likely cause: "+first.Message+" ("+quote+")")
	case isSymptom(first):
		lines = append(lines, "The cause was not found. Main symptom: "+first.Message)
	case d.HasFault(): // the first finding is the cause, or prohibits its repair
		lines = append(lines, "Most likely cause: "+first.Message)
	}

	danger := slices.IndexFunc(d.Findings, d.threatensData)
	if danger < 0 {
		danger = slices.IndexFunc(d.Findings, isOutage)
	}
	if danger > 0 || danger == 0 && len(lines) == 0 {
		lines = append(lines, "Greatest danger: "+d.Findings[danger].Message)
	}
	return lines
}

// threatensData reports whether f warns that records or metadata are about to be lost.
func (d *Diagnosis) threatensData(f finding.Finding) bool {
	isLoss := slices.Contains(d.hazardRules, f.Rule) || check.HasRule(f, quorum.TwoLeaders, disks.LastReplica,
		disks.UntrimmedIndex, start.TieredReplicaLost, start.MetadataLost, start.StaleLeader, start.StrayReplica)
	return (isLoss || f.Prohibits(finding.Start())) && f.Severity > finding.Info
}

// isOutage reports whether f shows that the quorum or some partitions are unavailable.
func isOutage(f finding.Finding) bool {
	isUnavailable := check.HasRule(f, leaderlessRules...) ||
		check.HasRule(f, nodeDown, brokerDown, brokerUnregistered, partitionUnavailable)
	return isUnavailable && f.Severity == finding.Error
}

// ProtectsData reports whether f has a prohibition or warns about data loss.
func (d *Diagnosis) ProtectsData(f finding.Finding) bool {
	return d.threatensData(f) || len(f.Forbids) > 0 || slices.Contains(ephemeralDataRules, f.Rule)
}

// CanWait reports whether the advice of f would only distract from an error in the same report.
// That is never true of a prohibition or a warning about data loss.
func (d *Diagnosis) CanWait(f finding.Finding) bool {
	if d.ProtectsData(f) || !d.Reaches(finding.Error) || f.Duplicates(d.Findings[0]) {
		return false
	}
	if isSymptom(f) {
		// Without a command, the advice for a symptom mostly says where to look for a cause.
		return len(f.Commands()) == 0 && (f.Severity < finding.Error || isCause(d.Findings[0]))
	}
	return !isFault(f)
}

// BriefFindings returns the findings without the details of their obvious effects.
func (d *Diagnosis) BriefFindings() []finding.Finding {
	return sliceutil.Map(d.Findings, func(f finding.Finding) finding.Finding {
		if !isCause(f) {
			return f // the details may help to find the cause
		}
		f.Related = sliceutil.Map(f.Related, func(effect finding.Related) finding.Related {
			effect.Message = cmp.Or(d.briefEffects[effect.Message], effect.Message)
			return effect
		})
		return f
	})
}

// DecisiveSkips returns the entries of NotChecked that change the verdict or the next step.
func (d *Diagnosis) DecisiveSkips() []finding.Skipped {
	// An unrelated warning must not hide why the cluster could not be queried.
	if d.Unqueried && !d.HasFault() {
		return d.NotChecked
	}
	return sliceutil.Filter(d.NotChecked, func(skipped finding.Skipped) bool {
		// Parts of a Kubernetes workload are routinely out of reach. They qualify only a clean report.
		isRoutine := slices.Contains(d.Checked, check.AreaPods) && d.Problems() > 0
		return skipped.IsInput && !isRoutine
	})
}
