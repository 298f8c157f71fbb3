package forecast

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var dynamicConfigRejected = finding.Register(finding.Rule{
	Slug:     "dynamic-config-rejected",
	Severity: finding.Error,
	What: "A broker rejects one of its dynamic configs, and therefore discards the others too. Typical causes are a " +
		"thread count of more than twice the value in the configuration file, a cordoned directory that is no " +
		"longer in log.dirs, and a keystore that no longer exists.",
	Why: "The broker keeps serving clients with its previous values, usually those in its configuration file. If " +
		"the retention was set dynamically, the broker may delete records that it should keep.",
	Fix: "Correct the rejected value. For a thread count, write the count into the broker's configuration file.",
})

var deletedConfigReturns = finding.Register(finding.Rule{
	Slug:     "deleted-config-returns",
	Severity: finding.Error,
	What: "A broker uses a dynamic config that was deleted. Since Kafka 4.1, a broker loads the dynamic configs in " +
		"its own metadata snapshot at startup. If the only remaining per-broker or cluster-wide config was deleted " +
		"after that snapshot, nothing replaces the loaded values.",
	Why: "The deleted value is in effect again, and Kafka logs no warning. A short retention deletes records.",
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

const (
	// ownCopyIsCurrent is the assumption behind findings that rest on a node's own metadata log.
	ownCopyIsCurrent = "the node's own copy of the cluster metadata is up to date"

	// harmlessKey can be set dynamically in every version. Setting it to its present value
	// makes Kafka apply a set of configs that is otherwise empty.
	harmlessKey     = "log.cleaner.backoff.ms"
	harmlessDefault = "15000"

	// maxShownValue is the length at which keys and values are truncated in findings.
	maxShownValue = 80
)

// replacedStores returns the stores that a broker uses instead of those in its configuration
// file, by listener.
func replacedStores(cluster *collect.Cluster, broker *collect.Node) map[string]collect.Fact[collect.Stores] {
	if len(broker.DynamicStores) == 0 {
		return nil
	}
	metadata := cluster.NewestMetadata()
	if metadata == nil {
		return nil
	}

	// A running broker may have accepted, step by step, what it would reject at startup.
	if broker.Ready {
		return broker.DynamicStores
	}

	replaced := map[string]collect.Fact[collect.Stores]{}
	for key := range broker.EffectiveConfig(metadata).Applied {
		listener := config.TLSListenerOf(key)
		if stores, ok := broker.DynamicStores[listener]; ok {
			replaced[listener] = stores
		}
	}
	return replaced
}

// checkDynamicConfigs predicts which dynamic configs a broker will discard at startup, and
// which deleted ones it will load from its snapshot.
func checkDynamicConfigs(p *pass, n *node) {
	if p.metadata == nil {
		return
	}

	// The broker's own copy may lack later changes of the configs. The assumption downgrades
	// the errors below to warnings.
	mayBeStale := p.metadataSource == fromOwnCopy
	if mayBeStale && p.command != VersionChange {
		p.assume(ownCopyIsCurrent)
	}

	effective := n.facts.EffectiveConfig(p.metadata)
	if effective.Rejection != nil {
		p.report(predictRejection(p, n, effective))
	}
	if len(effective.Returned) > 0 {
		p.report(predictDeletedConfigs(n, effective.Returned))
	}
	checkDynamicListeners(p, n, effective)
}

// checkDynamicListeners detects a port that was changed only in the file. The broker then
// advertises the file's port, because advertised.listeners cannot be set dynamically.
func checkDynamicListeners(p *pass, n *node, effective *config.Effective) {
	if _, isDynamic := effective.Applied["listeners"]; !isDynamic {
		return
	}
	for _, inFile := range n.Listeners {
		for _, listener := range effective.Node.Listeners {
			if listener.Name != inFile.Name || listener.Port == inFile.Port {
				continue
			}
			f := overriddenConfiguration.At(n.Place("listeners"),
				"a dynamic config moves listener %s of broker %d from port %d to port %d",
				listener.Name, n.NodeID, inFile.Port, listener.Port)
			f.Why = "Clients cannot connect if the broker advertises a port on which it does not listen."
			f.Fix = "Use the same port in the configuration file and in the dynamic config listeners."
			p.report(f)
		}
	}
}

// attributeToDynamicConfig changes a finding about a key if a dynamic config sets that key,
// because editing the file would have no effect. value fixes the finding, or is empty if
// the operator has to choose one.
func (p *pass) attributeToDynamicConfig(n *node, f finding.Finding, key, value string) finding.Finding {
	setting, isDynamic := n.effective.Applied[key]
	if !isDynamic {
		return f
	}

	origin := fmt.Sprintf("a dynamic config of broker %d", n.NodeID)
	if setting.Source.IsClusterWide() {
		origin = "a cluster-wide dynamic config"
	}
	f = f.WithEvidence(fmt.Sprintf("%s=%s comes from %s, which overrides the file",
		key, shownValue(key, setting.Value), origin))
	f.Place = n.Place()
	f.Edit = nil

	alter := alterThroughController(n, setting.Source)
	if n.facts.Ready {
		alter = alterThroughBroker(p.metadata, n.NodeID, setting.Source)
	}
	if value == "" {
		value = "VALUE"
	} else if strings.Contains(value, ",") {
		// kafka-configs.sh splits its argument at commas outside of brackets.
		value = "[" + value + "]"
	}
	f.Fix = fmt.Sprintf("%s To change %s, edit the dynamic config instead of the file: %s --add-config %s",
		f.Fix, key, alter, text.ShellQuote(key+"="+value))
	return f
}

// assumeCurrentConfigs downgrades the check's remaining errors to warnings if a key may be
// set differently in metadata that kraftctl has not seen.
func (p *pass) assumeCurrentConfigs(n *node, key string) {
	_, isDynamic := n.effective.Applied[key]
	mayHaveNewerMetadata := p.isPartial && !p.cluster.LiveMetadata.Known()
	if isDynamic && mayHaveNewerMetadata {
		p.assume(ownCopyIsCurrent)
	}
}

// predictRejection describes the dynamic config that a broker will reject at startup, and
// the values that are discarded with it.
func predictRejection(p *pass, n *node, effective *config.Effective) finding.Finding {
	rejection := effective.Rejection
	f := dynamicConfigRejected.At(n.Place(rejection.Key),
		"broker %d will discard its dynamic configs because of %s", n.NodeID, rejection.Key)
	f.Severity = severityOfSettings(p.version, effective.Lost)
	f.Why = "The broker will start without these values, and will ignore later changes of its dynamic configs."
	if f.Severity == finding.Error {
		f.Why = "The broker will serve topics with other settings than intended, and may delete records or accept " +
			"writes with too few replicas."
	}

	f = f.WithEvidence(rejection.Reason)
	if len(effective.Lost) > 0 {
		f = f.WithEvidence("not applied: " + describeSettings(p.version, effective.Lost))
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
	isSetInSnapshot := effective.Applied[rejection.Key].Source.IsSnapshot()

	switch {
	case rejection.Source.IsSnapshot():
		return replaceSnapshotValuesFix(n, rejection.Source)
	case rejection.Kind == config.ThreadCountJump && !isSetInSnapshot:
		line := fmt.Sprintf("%s=%d", rejection.Key, rejection.Wanted)
		return fmt.Sprintf(`Set %s in the configuration file before you start broker %d: printf '\n%s\n' >> %s`,
			line, n.NodeID, line, text.ShellQuote(n.File))
	case rejection.Kind == config.ThreadCountJump:
		// The count in the snapshot takes precedence over the file.
		return fmt.Sprintf("Set a count that broker %d accepts before you start it: %s --add-config %s=%d",
			n.NodeID, alterThroughController(n, config.FromBroker), rejection.Key, rejection.Nearest)
	case rejection.Kind == config.UnknownCordon:
		// Deleting the broker's last config would bring the cordon back from the snapshot.
		return fmt.Sprintf("Remove the cordon before you start broker %d: %s --delete-config %s --add-config %s",
			n.NodeID, alterThroughController(n, rejection.Source), rejection.Key, harmlessSetting(n))
	case rejection.Kind == config.UnusableStore:
		return fmt.Sprintf("Restore the file, or correct the dynamic config %s of broker %d.", rejection.Key, n.NodeID)
	default:
		return fmt.Sprintf("Change the configuration file of broker %d so that it is valid together with the "+
			"dynamic configs, or delete the conflicting dynamic config.", n.NodeID)
	}
}

// predictDeletedConfigs describes the deleted dynamic configs that a broker will load
// from its snapshot. returned must not be empty.
func predictDeletedConfigs(n *node, returned []config.Setting) finding.Finding {
	f := deletedConfigReturns.At(n.Place(), "broker %d will start with the deleted dynamic config %s",
		n.NodeID, returned[0].Key)
	f = f.WithEvidence("still in the broker's newest metadata snapshot: " + describeSettings(n.version, returned))
	f.Severity = severityOfSettings(n.version, returned)
	f.Why = "The deleted values will be in effect again."
	if f.Severity == finding.Error {
		f.Why = "The deleted values will apply to the broker's topics again. A short retention will delete records."
	}
	f.Fix = replaceSnapshotValuesFix(n, returned[0].Source)
	return f
}

// replaceSnapshotValuesFix returns the advice for values that remain only in a snapshot.
func replaceSnapshotValuesFix(n *node, source config.Source) string {
	return fmt.Sprintf("Before you start broker %d, set a harmless config so that Kafka replaces the values from "+
		"the snapshot: %s --add-config %s", n.NodeID, alterThroughController(n, source), harmlessSetting(n))
}

// harmlessSetting returns a KEY=VALUE pair that does not change the broker's behavior.
func harmlessSetting(n *node) string {
	if value, ok := n.Int(harmlessKey); ok {
		return fmt.Sprintf("%s=%d", harmlessKey, value)
	}
	return harmlessKey + "=" + harmlessDefault
}

// alterThroughController returns the start of a command that changes the dynamic configs of a
// stopped broker. With --bootstrap-server, the tool would wait for that broker.
func alterThroughController(n *node, source config.Source) string {
	const placeholder = "CONTROLLER:9093"
	address := placeholder
	if len(n.Voters) > 0 {
		address = config.AddressOrPlaceholder(n.Voters[0].HostPort.String(), placeholder)
	} else if len(n.BootstrapServers) > 0 {
		address = config.AddressOrPlaceholder(n.BootstrapServers[0], placeholder)
	}

	connection := "--bootstrap-controller " + address
	protocol := n.ProtocolMap[strings.ToUpper(n.ControllerListenerName())]
	if protocol != "PLAINTEXT" {
		connection += " --command-config client.properties"
	}
	return alterBrokerConfigs(connection, n.NodeID, source)
}

// alterThroughBroker returns the start of a command that changes the dynamic configs of a
// running broker. metadata may be nil.
func alterThroughBroker(metadata *image.Image, brokerID int32, source config.Source) string {
	if metadata == nil {
		metadata = image.New()
	}
	server := disks.BootstrapServer(metadata, "--command-config")
	return alterBrokerConfigs("--bootstrap-server "+server, brokerID, source)
}

// alterBrokerConfigs returns the start of a kafka-configs.sh command for either one broker
// or all brokers, depending on source.
func alterBrokerConfigs(connection string, brokerID int32, source config.Source) string {
	entity := fmt.Sprintf("--entity-name %d", brokerID)
	if source.IsClusterWide() {
		entity = "--entity-default"
	}
	return fmt.Sprintf("kafka-configs.sh %s --alter --entity-type brokers %s", connection, entity)
}

// severityOfSettings returns an error only if a wrong value can affect the records of topics.
func severityOfSettings(version release.Release, settings []config.Setting) finding.Severity {
	if slices.ContainsFunc(settings, func(s config.Setting) bool { return isTopicDefault(version, s.Key) }) {
		return finding.Error
	}
	return finding.Warning
}

// isTopicDefault reports whether a broker setting is the default of a topic config.
func isTopicDefault(version release.Release, key string) bool {
	definition := config.Definition(version, key)
	return definition != nil && definition.Topic != ""
}

// topicDefaultsFirst orders keys so that a shortened list keeps the most important ones.
func topicDefaultsFirst(version release.Release, a, b string) int {
	aIsDefault := isTopicDefault(version, a)
	bIsDefault := isTopicDefault(version, b)
	switch {
	case aIsDefault == bIsDefault:
		return strings.Compare(a, b)
	case aIsDefault:
		return -1
	default:
		return 1
	}
}

// describeSettings returns a shortened list of KEY=VALUE pairs without secrets.
func describeSettings(version release.Release, settings []config.Setting) string {
	sorted := slices.SortedFunc(slices.Values(settings), func(a, b config.Setting) int {
		return topicDefaultsFirst(version, a.Key, b.Key)
	})
	return text.JoinFirstTen(text.FormatEach(sorted, func(s config.Setting) string {
		return text.Truncate(s.Key, maxShownValue) + "=" + shownValue(s.Key, s.Value)
	}))
}

// shownValue returns the value of a key in a form that is safe to print.
func shownValue(key, value string) string {
	if release.Sensitive(key) {
		return release.Redacted
	}
	return text.Truncate(release.HideSecrets(value), maxShownValue)
}
