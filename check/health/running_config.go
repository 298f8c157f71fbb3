package health

import (
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

var editedConfiguration = finding.Register(finding.Rule{
	Slug:     "edited-configuration",
	Severity: finding.Warning,
	What:     "A broker's configuration file was changed after the broker started.",
	Why:      "Kafka reads the file only at startup, so the change will not take effect until the next restart.",
	Fix:      "Revert the file, or check it with 'kraftctl preflight' and restart the broker.",
})

var runningConfigCheck = &check.Check{
	Subject:     "the running configuration",
	Needs:       facts.KindRunningConfig | facts.KindConfig,
	Optional:    facts.KindLiveMetadata,
	BrokersOnly: true,
	EachNode:    checkRunningConfig,
}

// checkRunningConfig compares a running broker's settings with its configuration file.
func checkRunningConfig(p *check.Pass, n *check.Node) {
	edited, overridden := remote.CompareConfigs(n.Node, n.Facts.RunningConfig.Value)

	if len(edited) > 0 {
		f := editedConfiguration.At(n.Place(edited[0].Key),
			"the configuration file of %s was changed after the node started", n.Title())
		f.Fix = finding.Fixf("Revert the file, or check that %s can start with the change.", n.Title()).
			Run(finding.NewCommand("kraftctl", "preflight", n.ConfigArgument())).
			Casef("If preflight finds no error").Thenf("Restart %s.", n.Title()).Does(finding.Restart(n.NodeID))
		p.Report(f.WithEvidence(text.JoinFirstTen(text.Strings(edited))))
	}

	if len(overridden) > 0 {
		f := start.OverriddenConfiguration.At(n.Place(overridden[0].Key),
			"dynamic broker configs override the configuration file of %s", n.Title())
		f.Fix = overriddenConfigFix(p, n, overridden)
		p.Report(f.WithEvidence(text.JoinFirstTen(text.Strings(overridden))))
	}
}

// overriddenConfigFix returns the advice for dynamic configs that override a broker's file.
// It includes a command if the metadata shows where those configs are set.
func overriddenConfigFix(p *check.Pass, n *check.Node, overridden []remote.Difference) finding.Fix {
	const advice = "Copy the dynamic values into the configuration file, or delete the dynamic configs."

	keys := text.FormatEach(overridden, func(difference remote.Difference) string { return difference.Key })
	if i := slices.IndexFunc(keys, decidesRetention); i >= 0 {
		return finding.Fixf("Copy the dynamic values into the configuration file. The file's value of %s could make "+
			"the broker delete records that it keeps now.", keys[i])
	}

	live := p.Cluster.LiveMetadata
	if !live.Known() {
		return finding.Advice(advice)
	}

	appliesToNode := func(entity string) bool { return entity == "" || entity == strconv.Itoa(int(n.NodeID)) }
	return finding.Advice(advice).Run(deleteBrokerConfigsCommand(live.Value.Image, appliesToNode, keys...))
}

// deleteBrokerConfigsCommand returns a command that deletes dynamic broker configs, unless
// none of the keys is set. include selects the entities to delete them from. An entity is a
// broker ID, or "" for the cluster-wide default.
func deleteBrokerConfigsCommand(
	metadata *image.Image, include func(entity string) bool, keys ...string,
) finding.Command {
	var commands []finding.Command
	for resource, values := range metadata.Configs {
		if resource.Type != image.BrokerConfig || !include(resource.Name) {
			continue
		}
		setKeys := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			_, isSet := values[key]
			return !isSet
		})
		if len(setKeys) == 0 {
			continue
		}

		alter := alterBrokerConfigs(metadata, resource.Name)
		commands = append(commands, alter.With(kafkatool.DeleteConfig(setKeys...)...))
	}
	return sortedSequence(commands)
}
