// This file predicts what a broker does with its dynamic configs when it starts. Dynamic
// configs are stored in the metadata log and override the configuration file. If the broker
// rejects one dynamic config, it discards the others too.

package configuration

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// DynamicConfigRejected is the rule for a broker that discards its dynamic configs.
var DynamicConfigRejected = finding.Register(finding.Rule{
	Slug:     "dynamic-config-rejected",
	Severity: finding.Error,
	What: "A broker rejects one of its dynamic configs, and therefore discards its other dynamic configs too. " +
		"This can happen at startup, even if Kafka accepted the value when you set it. Typical causes are a thread " +
		"count that is more than twice the count in the configuration file, a missing keystore, and a cordoned " +
		"directory that is not in log.dirs.",
	Why: "The broker serves clients without the discarded configs, usually with the values in its configuration " +
		"file. For example, if a dynamic config extended the retention, the broker may delete records too early.",
	Fix: "Correct or delete the rejected dynamic config; the finding shows how. The broker then applies its " +
		"other dynamic configs again.",
})

// OverriddenConfiguration is the rule for a value in the file that a dynamic config overrides.
var OverriddenConfiguration = finding.Register(finding.Rule{
	Slug:     "overridden-configuration",
	Severity: finding.Warning,
	What:     "A dynamic broker config overrides a value in the broker's configuration file.",
	Why:      "Dynamic configs take precedence, so the value in the file has no effect.",
	Fix: "Run 'kafka-configs.sh --describe --all' to see both values, and make them equal. Do not lower " +
		"min.insync.replicas or a retention limit unless you intend to.",
})

// DynamicConfigsCheck predicts which dynamic configs a broker will discard at startup.
var DynamicConfigsCheck = &check.Check{
	Subject:     "the dynamic configs",
	Rules:       []*finding.Rule{DynamicConfigRejected, OverriddenConfiguration},
	Needs:       facts.KindConfig | facts.KindVersion | facts.KindMetadataLog,
	BrokersOnly: true,
	EachNode:    checkDynamicConfigs,
}

func checkDynamicConfigs(p *check.Pass, n *check.Node) {
	if p.Metadata == nil {
		return
	}

	// The broker's own metadata log may lack later changes of the configs, so the errors
	// below become warnings.
	if p.MetadataSource == check.FromOwnCopy {
		p.Assume(check.OwnCopyIsCurrent)
	}

	effective := n.Facts.ConfigAtStartup(p.Metadata)
	if effective.Rejection != nil {
		p.Report(discardedConfigsFinding(n, effective))
	}
	checkDynamicListeners(p, n, effective)
}

// checkDynamicListeners reports a listener whose port differs between the file and the
// dynamic config. The broker then listens on the dynamic port but advertises the port in the
// file, because advertised.listeners cannot be set dynamically.
func checkDynamicListeners(p *check.Pass, n *check.Node, effective *config.Effective) {
	if _, isDynamic := effective.Applied["listeners"]; !isDynamic {
		return
	}

	for _, fileListener := range n.Listeners {
		for _, dynamicListener := range effective.Node.Listeners {
			if dynamicListener.Name != fileListener.Name || dynamicListener.Port == fileListener.Port {
				continue
			}
			f := OverriddenConfiguration.At(n.Place("listeners"),
				"listener %s of broker %d has port %d in the file, but a dynamic config sets port %d",
				dynamicListener.Name, n.NodeID, fileListener.Port, dynamicListener.Port)
			f.Why = "The broker listens on the port from the dynamic config. Clients cannot connect if " +
				"advertised.listeners has a different port."
			f.Fix = finding.Casef("To use port %d", fileListener.Port).
				Thenf(`Change the dynamic config "listeners" with kafka-configs.sh.`).
				Casef("To use port %d", dynamicListener.Port).
				Thenf("Set that port in both listeners and advertised.listeners in the configuration file.")
			f = f.WithEvidence(fmt.Sprintf("the broker listens on port %d, but tells clients to connect to the port "+
				"in the file", dynamicListener.Port))
			p.Report(f)
		}
	}
}

// discardedConfigsFinding describes the dynamic config that a broker will reject at
// startup, and the values that are discarded with it.
func discardedConfigsFinding(n *check.Node, effective *config.Effective) finding.Finding {
	rejection := effective.Rejection
	f := DynamicConfigRejected.At(n.Place(rejection.Key),
		"broker %d will discard its dynamic configs because of %s", n.NodeID, rejection.Key)

	// The finding is an error only if a discarded value is the default of a topic config.
	f.Severity = advice.SeverityOfSettings(n.Version, effective.Lost)
	f.Why = "The broker will start without the listed dynamic configs. It will also ignore later changes to its " +
		"dynamic configs."
	if f.Severity == finding.Error {
		f.Why = "The broker's topics will not have the settings that you configured dynamically. The broker may " +
			"delete records or accept writes with too few replicas."
	}

	_, startsWithDynamicValue := effective.Applied[rejection.Key]
	if rejection.Kind == config.ThreadCountJump && !startsWithDynamicValue {
		f = f.WithEvidence(fmt.Sprintf("the broker starts with the thread count in its configuration file (or the "+
			"default), and then loads the dynamic config %s=%d", rejection.Key, rejection.Wanted))
	}
	f = f.WithEvidence(rejection.Reason)
	if len(effective.Lost) > 0 {
		f = f.WithEvidence("dynamic configs that will not be applied: " +
			advice.DescribeSettings(n.Version, effective.Lost))
	}
	if effective.DependsOnOrder {
		f = f.WithEvidence("some of these configs may still be applied, " +
			"because the order in which Kafka loads them varies")
	}

	f.Fix = rejectionFix(n, effective)
	return f
}

// rejectionFix returns the advice for effective.Rejection, which must not be nil.
func rejectionFix(n *check.Node, effective *config.Effective) finding.Fix {
	rejection := effective.Rejection
	if rejection.Source.IsSnapshot() {
		return finding.Fixf("Before you start broker %d, set a harmless %s dynamic config, and leave it set.",
			n.NodeID, advice.ScopeOf(rejection.Source)).
			Run(advice.AlterThroughController(n, rejection.Source).With(kafkatool.AddConfig(harmlessSetting(n))...))
	}

	switch rejection.Kind {
	case config.ThreadCountJump:
		return threadCountFix(n, effective)
	case config.UnknownCordon:
		// Deleting the broker's last config would bring the cordon back from the snapshot.
		return finding.Fixf("Delete the dynamic config cordoned.log.dirs before you start broker %d. The "+
			"command also sets a harmless key, so that the broker cannot reload the cordon from its snapshot.",
			n.NodeID).
			Run(advice.AlterThroughController(n, rejection.Source).
				With(kafkatool.DeleteConfig(rejection.Key)...).
				With(kafkatool.AddConfig(harmlessSetting(n))...))
	case config.UnusableStore:
		return finding.Fixf("Restore the file that cannot be loaded, or correct the dynamic config %s of broker %d.",
			rejection.Key, n.NodeID)
	default:
		return finding.Fixf("Change the configuration file of broker %d so that it no longer conflicts with the "+
			"dynamic configs, or delete the conflicting dynamic config.", n.NodeID)
	}
}

// threadCountFix returns the advice for a dynamic thread count that is too far from the
// count with which the broker starts.
func threadCountFix(n *check.Node, effective *config.Effective) finding.Fix {
	rejection := effective.Rejection

	// A count in the snapshot takes precedence over the file, so editing the file would not help.
	if effective.Applied[rejection.Key].Source.IsSnapshot() {
		return finding.Fixf("Before you start broker %d, set %s to %d, which is the closest value that the broker "+
			"accepts. The broker will then apply its other dynamic configs too.",
			n.NodeID, rejection.Key, rejection.Nearest).
			Run(advice.AlterThroughController(n, config.FromBroker).
				With(kafkatool.AddConfig(fmt.Sprintf("%s=%d", rejection.Key, rejection.Nearest))...))
	}

	line := fmt.Sprintf("%s=%d", rejection.Key, rejection.Wanted)
	if n.FromVariables || n.Pod != nil {
		return finding.Fixf("Set %s in %s before you start broker %d, to match the dynamic config.",
			line, n.SettingsLocation(), n.NodeID)
	}
	addLine := finding.NewCommand("printf", `\n`+line+`\n`).WriteTo(n.File)
	addLine.AppendsOutput = true
	return finding.Fixf("Set %s in the configuration file before you start broker %d, so that the file matches the "+
		"dynamic config.", line, n.NodeID).Run(addLine)
}

// harmlessSetting returns a KEY=VALUE pair that does not change the broker's behavior.
func harmlessSetting(n *check.Node) string {
	if value, ok := n.Int(advice.HarmlessKey); ok {
		return fmt.Sprintf("%s=%d", advice.HarmlessKey, value)
	}
	return advice.HarmlessKey + "=" + advice.HarmlessDefault
}
