// This file lists the findings about several nodes under one of them.

package advice

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// WithOtherNodes lists the findings about other nodes under f, which takes over their topics and prohibitions.
func WithOtherNodes(f finding.Finding, others []finding.Finding) finding.Finding {
	// AddTopics sorts the whole list, so it is called once. The nodes share most of their topics.
	topics := map[string]bool{}
	for _, other := range others {
		f.Related = slices.Concat(f.Related, []finding.Related{AsRelated(other)}, other.Related)
		f.Fix = f.Fix.Then(finding.Fix{Forbids: other.Forbids})
		for _, topic := range other.Topics {
			topics[topic] = true
		}
	}
	f.AddTopics(slices.Collect(maps.Keys(topics))...)
	return f
}

// MaxSeparateFixes is the number of different fixes that are printed for one symptom.
const MaxSeparateFixes = 3

// AsRelated returns the line that lists f under another finding.
func AsRelated(f finding.Finding) finding.Related {
	return finding.Related{Place: f.Place, Rule: f.Rule, Message: f.MessageWithEvidence()}
}
