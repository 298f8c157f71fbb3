// This file words the findings of checkRunningDynamicConfigs.

package settings

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/start/configuration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// rejectionFinding reports that the broker has discarded the values in rejected.
func (b runningBroker) rejectionFinding(rejected []mismatch) finding.Finding {
	f := configuration.DynamicConfigRejected.At(b.place, "broker %d has discarded its dynamic configs", b.id)
	f.NodeID = &b.id
	f.Severity = advice.SeverityOfSettings(b.version, settingsOf(rejected))
	f.Why = "The broker is running without the values listed above. " +
		"It also ignores further changes to its dynamic configs."
	if f.Severity == finding.Error {
		f.Why = "The broker's topics are not using the intended settings. " +
			"The broker may delete records that it should keep, or accept writes with too few replicas."
	}

	rejection := config.RejectedChange(b.value, b.received)
	if rejection == nil {
		f.Fix = finding.Fixf(`Search the server log of broker %d for "could not be applied", and correct the value `+
			"that the exception names.", b.id)
		return f.WithEvidence(describeMismatches(rejected)...)
	}

	f.Message += " because of " + rejection.Key
	alter := advice.AlterThroughBroker(b.metadata, b.id, config.FromBroker)
	if rejection.Kind == config.ThreadCountJump {
		// A per-broker value hides the rejected one, so the broker applies the rest at once.
		f.Fix = finding.Fixf("Change the dynamic config %s in steps, starting with %d. "+
			"Broker %d will then apply its other dynamic configs again, without a restart.",
			rejection.Key, rejection.Nearest, b.id).
			Run(alter.With(kafkatool.AddConfig(fmt.Sprintf("%s=%d", rejection.Key, rejection.Nearest))...)).
			Thenf("When you reach %d, put that value in the configuration file too.", rejection.Wanted)
	} else {
		f.Fix = finding.Fixf("Remove the cordon of broker %d. %s.", b.id, cordonKeyNote).
			Run(alter.With(kafkatool.DeleteConfig(rejection.Key)...).
				With(kafkatool.AddConfig(b.harmlessSetting())...))
	}
	return f.WithEvidence(rejection.Reason).WithEvidence(describeMismatches(rejected)...)
}

// deletedConfigFinding reports that the broker is using dynamic configs that were deleted.
func (b runningBroker) deletedConfigFinding(deleted []mismatch) finding.Finding {
	settings := settingsOf(deleted)
	f := configuration.DeletedConfigReturns.At(b.place, "broker %d is running with the deleted dynamic config %s",
		b.id, deleted[0].Key)
	f = f.WithEvidence("deleted from the cluster metadata, but in effect on the broker: " +
		advice.DescribeSettings(b.version, settings))
	f.NodeID = &b.id
	f.Severity = advice.SeverityOfSettings(b.version, settings)
	f.Why = "Since Kafka 4.1, a broker that restarts can reload deleted dynamic configs from its metadata snapshot."
	if f.Severity == finding.Error {
		f.Why = "The deleted values apply to the broker's topics. " +
			"If one of the values is a short retention limit, the broker deletes records."
	}
	f.Fix = finding.Fixf("Set a harmless config and leave it set. Any %s dynamic config makes broker %d drop the "+
		"deleted values.", advice.ScopeOf(deleted[0].Source), b.id).
		Run(advice.AlterThroughBroker(b.metadata, b.id, deleted[0].Source).
			With(kafkatool.AddConfig(b.harmlessSetting())...))
	return f
}

// harmlessSetting returns HarmlessKey with the value that the broker has without dynamic configs.
func (b runningBroker) harmlessSetting() string {
	if file := b.configs[advice.HarmlessKey].File; file != nil {
		if value, err := strconv.ParseInt(strings.TrimSpace(*file), 10, 64); err == nil {
			return fmt.Sprintf("%s=%d", advice.HarmlessKey, value)
		}
	}
	return advice.HarmlessKey + "=" + advice.HarmlessDefault
}

func settingsOf(mismatches []mismatch) []config.Setting {
	return sliceutil.Map(mismatches, func(m mismatch) config.Setting { return m.Setting })
}

// describeMismatches returns one line for each value.
func describeMismatches(mismatches []mismatch) []string {
	const maxLines = 20

	var lines []string
	for _, m := range mismatches[:min(len(mismatches), maxLines)] {
		running := "no value"
		if m.running != "" {
			running = advice.ShownValue(m.Key, m.running)
		}
		lines = append(lines, fmt.Sprintf("not applied: %s=%s (the running broker has %s)",
			text.Truncate(m.Key, advice.MaxShownValue), advice.ShownValue(m.Key, m.Value), running))
	}
	if len(mismatches) > maxLines {
		lines = append(lines, "and "+text.Count(len(mismatches)-maxLines, "more value"))
	}
	return lines
}

// cordonKeyNote explains why the command that removes a cordon sets [advice.HarmlessKey].
const cordonKeyNote = "If no dynamic config remains, the broker can reload the cordon from its metadata snapshot. " +
	"To prevent that, this command also sets the harmless key " + advice.HarmlessKey
