package configuration

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
)

var pluginMissing = finding.Register(finding.Rule{
	Slug:     "plugin-missing",
	Severity: finding.Error,
	What: "A setting such as metric.reporters or authorizer.class.name names a class that is neither in the libs " +
		"directory of the Kafka installation nor on the CLASSPATH. If kraftctl cannot find the installation, it " +
		"lists the class as not checked.",
	Why: "The node will fail to start because it cannot load the class.",
	Fix: "Copy the plugin's JAR files to Kafka's libs directory, or remove the class from the setting. If Kafka " +
		"is started with a CLASSPATH, run kraftctl with the same CLASSPATH.",
})

// PluginsCheck predicts an exit if a setting names a class that is not installed.
var PluginsCheck = &check.Check{
	Subject:  "the plugins",
	Needs:    facts.KindConfig | facts.KindPlugins,
	EachNode: checkPlugins,
	Rules:    []*finding.Rule{pluginMissing},
}

func checkPlugins(p *check.Pass, n *check.Node) {
	for _, plugin := range n.Facts.Plugins {
		switch {
		case !plugin.IsInstalled.Known():
			p.SkipUnknown("whether class "+plugin.Class+" is installed on "+n.Title(), plugin.IsInstalled.Reason)
		case !plugin.IsInstalled.Value:
			f := pluginMissing.At(n.Place(plugin.Key), "%s names a class that is not installed", plugin.Key)
			f = f.WithEvidence(plugin.Class + " is neither in Kafka's libs directory nor on the CLASSPATH")
			f.Key = plugin.Key
			p.Exit(n, f, "")
		}
	}
}
