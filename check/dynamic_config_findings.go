// This file has the helpers with which several checks describe dynamic broker configs.

package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// attributeToDynamicConfig returns f unchanged unless a dynamic config sets key. In that
// case editing the file would have no effect, so the result points to the dynamic config
// and shows how to set it to value. value is empty if the operator has to choose one.
func (p *pass) attributeToDynamicConfig(n *node, f finding.Finding, key, value string) finding.Finding {
	setting, isDynamic := n.effective.Applied[key]
	if !isDynamic {
		return f
	}

	origin := fmt.Sprintf("a dynamic config of broker %d", n.NodeID)
	if setting.Source.IsClusterWide() {
		origin = "a cluster-wide dynamic config"
	}
	f = f.WithEvidence(fmt.Sprintf("%s overrides the configuration file with %s=%s",
		origin, key, shownValue(key, setting.Value)))

	// No line of the file is at fault.
	f.Place = n.Place()
	f.Edit = nil

	alter := alterThroughController(n, setting.Source)
	if n.facts.Ready {
		alter = alterThroughBroker(p.metadata, n.NodeID, setting.Source)
	}
	f.Fix = fmt.Sprintf("%s Run: %s --add-config %s", f.Fix, alter, addConfigArgument(key, value))
	return f
}

// scopeOf returns the adjective for the dynamic configs of a source.
func scopeOf(source config.Source) string {
	if source.IsClusterWide() {
		return "cluster-wide"
	}
	return "per-broker"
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
	return cmp.Or(
		sliceutil.CompareTrueFirst(isTopicDefault(version, a), isTopicDefault(version, b)),
		strings.Compare(a, b),
	)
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

// maxShownValue is the length at which keys and values are truncated in findings.
const maxShownValue = 80

// shownValue returns the value of a key in a form that is safe to print.
func shownValue(key, value string) string {
	if release.Sensitive(key) {
		return release.Redacted
	}
	return text.Truncate(release.HideSecrets(value), maxShownValue)
}
