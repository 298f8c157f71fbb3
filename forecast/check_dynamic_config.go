// This file predicts what a broker does with its dynamic configs when it starts. Dynamic
// configs are stored in the metadata log and override the configuration file. Two things
// can go wrong:
//
//   - If the broker rejects one dynamic config, it discards the others too.
//   - Since Kafka 4.1, the broker first loads the dynamic configs in its own metadata
//     snapshot, which can bring back a config that was deleted after the snapshot.

package forecast

import (
	"fmt"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

var dynamicConfigRejected = finding.Register(finding.Rule{
	Slug:     "dynamic-config-rejected",
	Severity: finding.Error,
	What: "A broker rejects one of its dynamic configs, and therefore discards the others too. Typical causes are a " +
		"thread count of more than twice the value in the configuration file, a cordoned directory that is no " +
		"longer in log.dirs, and a keystore that no longer exists.",
	Why: "The broker keeps serving clients with its previous values, usually those in its configuration file. If " +
		"the retention was set dynamically, the broker may delete records that it should keep.",
	Fix: "Correct the rejected value. If the value is a thread count, set the same count in the broker's " +
		"configuration file.",
})

var deletedConfigReturns = finding.Register(finding.Rule{
	Slug:     "deleted-config-returns",
	Severity: finding.Error,
	What: "A broker uses a dynamic config that was deleted. Since Kafka 4.1, a broker first loads dynamic configs " +
		"from its own metadata snapshot at startup, and then replaces them with the current ones. If all of the " +
		"broker's own dynamic configs were deleted after the snapshot was taken, Kafka skips the replacement and " +
		"keeps the old values. The same happens if all cluster-wide dynamic configs were deleted.",
	Why: "The deleted value is in effect again, and Kafka logs no warning. If the value is a short retention " +
		"limit, the broker deletes records.",
	Fix: "Set any dynamic config for the same broker, or for all brokers if the deleted config was cluster-wide. " +
		"Kafka then discards the stale values that it loaded from the snapshot.",
})

func init() {
	register(check{
		subject:     "the dynamic configs",
		stage:       stageLoadLogs,
		rules:       []*finding.Rule{dynamicConfigRejected, deletedConfigReturns, overriddenConfiguration},
		needs:       collect.KindConfig | collect.KindVersion | collect.KindMetadataLog,
		brokersOnly: true,
		eachNode:    checkDynamicConfigs,
	})
}

// checkDynamicConfigs predicts which dynamic configs a broker will discard at startup, and
// which deleted ones it will load from its snapshot.
func checkDynamicConfigs(p *pass, n *node) {
	if p.metadata == nil {
		return
	}

	// The broker's own metadata log may lack later changes of the configs, so the errors
	// below become warnings. The exception is VersionChange, which examines only one node.
	mayBeStale := p.metadataSource == fromOwnCopy
	if mayBeStale && p.command != VersionChange {
		p.assume(ownCopyIsCurrent)
	}

	effective := n.facts.ConfigAtStartup(p.metadata)
	if effective.Rejection != nil {
		p.report(discardedConfigsFinding(n, effective))
	}
	if len(effective.Returned) > 0 {
		p.report(revivedConfigsFinding(n, effective.Returned))
	}
	checkDynamicListeners(p, n, effective)
}

// checkDynamicListeners reports a listener whose port differs between the file and the
// dynamic config. The broker then listens on the dynamic port but advertises the port in the
// file, because advertised.listeners cannot be set dynamically.
func checkDynamicListeners(p *pass, n *node, effective *config.Effective) {
	if _, isDynamic := effective.Applied["listeners"]; !isDynamic {
		return
	}

	for _, fileListener := range n.Listeners {
		for _, dynamicListener := range effective.Node.Listeners {
			if dynamicListener.Name != fileListener.Name || dynamicListener.Port == fileListener.Port {
				continue
			}
			f := overriddenConfiguration.At(n.Place("listeners"),
				"a dynamic config moves listener %s of broker %d from port %d to port %d",
				dynamicListener.Name, n.NodeID, fileListener.Port, dynamicListener.Port)
			f.Why = "Clients cannot connect if the broker advertises a port on which it does not listen."
			f.Fix = fmt.Sprintf(`Change the port of listener %s back to %d in the dynamic config "listeners". `+
				"To keep port %d instead, set it in listeners and advertised.listeners in the configuration file.",
				fileListener.Name, fileListener.Port, dynamicListener.Port)
			p.report(f)
		}
	}
}

// discardedConfigsFinding describes the dynamic config that a broker will reject at
// startup, and the values that are discarded with it.
func discardedConfigsFinding(n *node, effective *config.Effective) finding.Finding {
	rejection := effective.Rejection
	f := dynamicConfigRejected.At(n.Place(rejection.Key),
		"broker %d will discard its dynamic configs because of %s", n.NodeID, rejection.Key)

	// The finding is an error only if a discarded value is the default of a topic config.
	f.Severity = severityOfSettings(n.version, effective.Lost)
	f.Why = "The broker will start without these values, and will ignore later changes of its dynamic configs."
	if f.Severity == finding.Error {
		f.Why = "The broker will serve topics with other settings than intended, and may delete records or accept " +
			"writes with too few replicas."
	}

	f = f.WithEvidence(rejection.Reason)
	if len(effective.Lost) > 0 {
		f = f.WithEvidence("not applied: " + describeSettings(n.version, effective.Lost))
	}
	if effective.DependsOnOrder {
		f = f.WithEvidence("some of these values may be applied, depending on the order in which Kafka loads them")
	}

	f.Fix = rejectionFix(n, effective)
	return f
}

// rejectionFix returns the advice for effective.Rejection, which must not be nil.
func rejectionFix(n *node, effective *config.Effective) string {
	rejection := effective.Rejection
	if rejection.Source.IsSnapshot() {
		return replaceSnapshotValuesFix(n, rejection.Source)
	}

	switch rejection.Kind {
	case config.ThreadCountJump:
		return threadCountFix(n, effective)
	case config.UnknownCordon:
		// Deleting the broker's last config would bring the cordon back from the snapshot.
		return fmt.Sprintf("Remove the cordon before you start broker %d. %s: %s --delete-config %s --add-config %s",
			n.NodeID, cordonKeyNote, alterThroughController(n, rejection.Source), rejection.Key, harmlessSetting(n))
	case config.UnusableStore:
		return fmt.Sprintf("Restore the file, or correct the dynamic config %s of broker %d.", rejection.Key, n.NodeID)
	default:
		return fmt.Sprintf("Change the configuration file of broker %d so that it is valid together with the "+
			"dynamic configs, or delete the conflicting dynamic config.", n.NodeID)
	}
}

// threadCountFix returns the advice for a dynamic thread count that is too far from the
// count with which the broker starts.
func threadCountFix(n *node, effective *config.Effective) string {
	rejection := effective.Rejection

	// A count in the snapshot takes precedence over the file, so editing the file would not help.
	if effective.Applied[rejection.Key].Source.IsSnapshot() {
		return fmt.Sprintf("Before you start broker %d, set %s to %d, the nearest value that the broker accepts. "+
			"The broker will then apply its other dynamic configs too: %s --add-config %s=%d",
			n.NodeID, rejection.Key, rejection.Nearest,
			alterThroughController(n, config.FromBroker), rejection.Key, rejection.Nearest)
	}

	line := fmt.Sprintf("%s=%d", rejection.Key, rejection.Wanted)
	return fmt.Sprintf(`Set %s in the configuration file before you start broker %d: printf '\n%s\n' >> %s`,
		line, n.NodeID, line, text.ShellQuote(n.File))
}

// revivedConfigsFinding describes the deleted dynamic configs that a broker will load
// from its snapshot. deleted must not be empty.
func revivedConfigsFinding(n *node, deleted []config.Setting) finding.Finding {
	first := deleted[0]
	f := deletedConfigReturns.At(n.Place(), "broker %d will start with the deleted dynamic config %s",
		n.NodeID, first.Key)
	f = f.WithEvidence("still in the broker's newest metadata snapshot: " + describeSettings(n.version, deleted))
	f.Fix = replaceSnapshotValuesFix(n, first.Source)

	f.Severity = severityOfSettings(n.version, deleted)
	f.Why = "The deleted values will be in effect again."
	if f.Severity == finding.Error {
		f.Why = "The deleted values will apply to the broker's topics again. A short retention will delete records."
	}
	return f
}

// replaceSnapshotValuesFix returns the advice for values that remain only in a snapshot.
func replaceSnapshotValuesFix(n *node, source config.Source) string {
	return fmt.Sprintf("Before you start broker %d, set any dynamic config, which makes the broker reload its dynamic "+
		"configs and drop the old values from its snapshot. %s: %s --add-config %s",
		n.NodeID, harmlessKeyNote, alterThroughController(n, source), harmlessSetting(n))
}
