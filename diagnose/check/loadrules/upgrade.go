package loadrules

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var metadataVersionOutdated = finding.Register(finding.Rule{
	Slug:     "metadata-version-outdated",
	Severity: finding.Info,
	What: "metadata.version is lower than the default of the Kafka version that you plan to run. The finding " +
		"states whether the upgrade can be reverted, and whether the registration of a removed node blocks it.",
	Why: "Features that require a later metadata.version remain disabled.",
	Fix: "Upgrade metadata.version when you no longer need to roll back Kafka; see 'kraftctl help upgrade'.",
})

// DescribeUpgrades returns the upgrades that the logs allow. Logs with the same upgrade share a finding.
func DescribeUpgrades(surveys []*survey.Result) []finding.Finding {
	var findings []finding.Finding
	for _, surveyed := range surveys {
		// The upgrade requires every node to run the version.
		if surveyed.Verdict != survey.Loads {
			return nil
		}
		if surveyed.Upgrade == nil {
			continue
		}
		if f := describeUpgrade(surveyed); !slices.ContainsFunc(findings, f.HasSameMessage) {
			findings = append(findings, f)
		}
	}
	return findings
}

// describeUpgrade returns the finding for r.Upgrade, which must not be nil.
func describeUpgrade(r *survey.Result) finding.Finding {
	upgrade := r.Upgrade
	f := metadataVersionOutdated.At(finding.Place{File: r.Directory},
		"metadata.version %s can be upgraded to %s once all nodes run Kafka %s",
		survey.FormatLevel(release.MetadataVersionFeature, upgrade.From),
		survey.FormatLevel(release.MetadataVersionFeature, upgrade.To), r.Release)
	if !upgrade.Reversible {
		f = f.WithEvidence("the upgrade cannot be reverted")
	}
	if len(upgrade.BlockedBy) > 0 {
		f = withBlockingControllers(f, r)
	}
	if len(upgrade.OldBrokers) > 0 {
		f = withBlockingBrokers(f, r)
	}
	return f
}

// withBlockingBrokers makes the finding about an upgrade name the fenced brokers that block it.
func withBlockingBrokers(f finding.Finding, r *survey.Result) finding.Finding {
	brokers := text.Nodes("broker", r.Upgrade.OldBrokers)
	if len(r.Upgrade.BlockedBy) > 0 {
		f = f.WithEvidence("also blocked by the old registration of the fenced " + brokers)
	} else {
		f.Message = fmt.Sprintf("the old registration of the fenced %s blocks the upgrade of metadata.version to %s",
			brokers, survey.FormatLevel(release.MetadataVersionFeature, r.Upgrade.To))
		f.Why = "Kafka rejects the upgrade unless every registered broker supports the level, even a fenced one."
		f.Fix = finding.Fix{}
	}

	// Only the running cluster shows that a broker has no replicas, so doctor prints the command.
	f.Fix = f.Fix.Casef("If a fenced broker will return").Thenf("Start it on Kafka %s before the upgrade.", r.Release).
		Casef("If a fenced broker is permanently gone").
		Thenf("Get the steps that remove its registration.").Run(finding.QueryController)
	return f
}

// withBlockingControllers makes the finding about an upgrade name the former voters that block it.
func withBlockingControllers(f finding.Finding, r *survey.Result) finding.Finding {
	upgrade := r.Upgrade
	removed := text.Nodes("controller", upgrade.BlockedBy)
	f.Message = fmt.Sprintf("the old registration of %s blocks the upgrade of metadata.version to %s",
		removed, survey.FormatLevel(release.MetadataVersionFeature, upgrade.To))
	f.Why = "Kafka rejects the upgrade unless every registered controller supports the level, " +
		"including controllers that are no longer in the quorum."
	f.Fix = finding.Casef("If a controller is permanently gone").
		Thenf("Create a new, empty controller with its node ID ('kraftctl format --no-initial-controllers').").
		Thenf("Start the new controller once on Kafka %s, then stop it.", r.Release)
	return f
}
