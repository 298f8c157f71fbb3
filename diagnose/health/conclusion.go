// This file decides what a report emphasizes.

package health

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/health/settings"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// HasFault reports whether a finding can explain why clients fail.
func (d *Diagnosis) HasFault() bool { return slices.ContainsFunc(d.Findings, finding.Finding.IsFault) }

// LastLine returns the line with which the report ends. It repeats the first finding, which has usually
// left the screen. It is empty if there is no problem.
func (d *Diagnosis) LastLine() string {
	if d.Problems() == 0 {
		return ""
	}
	return "Start with: " + d.Findings[0].Message
}

// threatensData reports whether f warns that records or metadata are about to be lost.
func (d *Diagnosis) threatensData(f finding.Finding) bool {
	isLoss := warnsOfLoss(f) || f.Impact == finding.MetadataLoss || slices.Contains(d.hazardRules, f.Rule)
	return isLoss && f.Severity > finding.Info
}

// isOutage reports whether f shows that the quorum or some partitions are unavailable.
func isOutage(f finding.Finding) bool {
	return f.Impact == finding.Outage && f.Severity == finding.Error
}

// ProtectsData reports whether f has a prohibition, warns about data loss, or repairs a corrupt
// metadata log, for which 'inspect verify' refers to doctor.
func (d *Diagnosis) ProtectsData(f finding.Finding) bool {
	if check.HasRule(f, load.CorruptFile) {
		return true
	}
	return d.threatensData(f) || len(f.Forbids) > 0 || slices.Contains(settings.EphemeralDataRules, f.Rule)
}

// CanWait reports whether the advice of f would only distract from an error in the same report.
// That is never true of an outage, a prohibition or a warning about data loss.
func (d *Diagnosis) CanWait(f finding.Finding) bool {
	if d.ProtectsData(f) || isOutage(f) || !d.Reaches(finding.Error) || f.Duplicates(d.Findings[0]) {
		return false
	}
	if f.IsSymptom && f.Severity > finding.Info {
		// Without a command, the advice for a symptom mostly says where to look for a cause.
		return len(f.Commands()) == 0 && (f.Severity < finding.Error || d.Findings[0].IsCause())
	}
	return !f.IsFault()
}

// BriefFindings returns the findings without the details of their obvious effects.
func (d *Diagnosis) BriefFindings() []finding.Finding {
	return sliceutil.Map(d.Findings, func(f finding.Finding) finding.Finding {
		if !f.IsCause() {
			return f // the details may help to find the cause
		}
		f.Related = sliceutil.Map(f.Related, func(effect finding.Related) finding.Related {
			effect.Message = cmp.Or(effect.Headline, effect.Message)
			return effect
		})
		return f
	})
}

// DecisiveSkips returns the entries of NotChecked that change the verdict or the next step.
func (d *Diagnosis) DecisiveSkips() []finding.Skipped {
	// Of copies, nobody expects the checks that need a configuration file or a running node.
	if d.Verdict == verdict.Unknown && d.Problems() == 0 && len(d.FirstLines()) > 0 {
		return sliceutil.Filter(d.NotChecked, func(s finding.Skipped) bool { return s.IsFailure || s.IsInput })
	}

	// An unrelated warning must not hide why the cluster could not be queried.
	if (d.Verdict == verdict.Unknown || d.lacksAccess) && !d.HasFault() {
		return d.NotChecked
	}
	return sliceutil.Filter(d.NotChecked, func(skipped finding.Skipped) bool {
		// Parts of a Kubernetes workload are routinely out of reach. They qualify only a clean report.
		isRoutine := slices.Contains(d.Checked, check.AreaPods) && d.Problems() > 0
		return skipped.IsInput && !isRoutine
	})
}
