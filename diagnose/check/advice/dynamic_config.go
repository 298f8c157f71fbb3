// This file has the helpers with which several checks describe dynamic broker configs.

package advice

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// AttributeToDynamicConfig returns f unchanged unless a dynamic config sets key. In that
// case editing the file would have no effect, so the result points to the dynamic config.
func AttributeToDynamicConfig(n *check.Node, f finding.Finding, key string) finding.Finding {
	setting, isDynamic := n.Effective.Applied[key]
	if !isDynamic {
		return f
	}

	origin := fmt.Sprintf("a dynamic config of broker %d", n.NodeID)
	if setting.Source.IsClusterWide() {
		origin = "a cluster-wide dynamic config"
	}
	f = f.WithEvidence(fmt.Sprintf("%s overrides the configuration file with %s=%s",
		origin, key, ShownValue(key, setting.Value)))

	// No line of the file is at fault.
	f.Place = n.Place()
	return f
}

// ChangeDynamicConfigFix returns the step that sets the dynamic config of key, which must apply to
// n. value is empty if the operator has to choose one.
func ChangeDynamicConfigFix(p *check.Pass, n *check.Node, key, value string) finding.Fix {
	source := n.Effective.Applied[key].Source
	alter := AlterThroughController(n, source)
	if n.Facts.Ready {
		alter = AlterThroughBroker(p.Metadata, n.NodeID, source)
	}
	change := kafkatool.AddConfig(kafkatool.Setting(key, cmp.Or(value, "VALUE")))
	return finding.Fixf("Change the dynamic config.").Run(alter.With(change...))
}

// ScopeOf returns the adjective for the dynamic configs of a source.
func ScopeOf(source config.Source) string {
	if source.IsClusterWide() {
		return "cluster-wide"
	}
	return "per-broker"
}

// SeverityOfSettings returns an error only if a wrong value can affect the records of topics.
func SeverityOfSettings(version release.Release, settings []config.Setting) finding.Severity {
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

// TopicDefaultsFirst orders keys so that a shortened list keeps the most important ones.
func TopicDefaultsFirst(version release.Release, a, b string) int {
	return cmp.Or(
		sliceutil.CompareTrueFirst(isTopicDefault(version, a), isTopicDefault(version, b)),
		strings.Compare(a, b),
	)
}

// DescribeSettings returns a shortened list of KEY=VALUE pairs without secrets.
func DescribeSettings(version release.Release, settings []config.Setting) string {
	sorted := slices.SortedFunc(slices.Values(settings), func(a, b config.Setting) int {
		return TopicDefaultsFirst(version, a.Key, b.Key)
	})
	return text.JoinFirstTen(sliceutil.Map(sorted, func(s config.Setting) string {
		return text.Truncate(s.Key, MaxShownValue) + "=" + ShownValue(s.Key, s.Value)
	}))
}

// MaxShownValue is the length at which keys and values are truncated in findings.
const MaxShownValue = 80

// ShownValue returns the value of a key in a form that is safe to print.
func ShownValue(key, value string) string {
	return text.Truncate(release.HideValue(key, value), MaxShownValue)
}
