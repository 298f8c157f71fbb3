package facts

import "github.com/kraftctl/kraftctl/internal/finding"

// LogComparison summarizes a [copies.Assessment] of the metadata logs of several nodes.
type LogComparison struct {
	// Paths are the paths of the compared logs. The most up-to-date log comes first.
	Paths []string `json:"paths"`

	// Voters are the node IDs of the voters, according to the best log that lists any.
	Voters []int32 `json:"voters"`
	// DynamicQuorum is true if the log defines the voters (kraft.version 1).
	DynamicQuorum bool `json:"dynamicQuorum,omitempty"`

	// SafeVoters are the voters that can elect a leader without losing a committed
	// record. The list is empty if there are too few of them to form a majority.
	SafeVoters []int32 `json:"safeVoters,omitempty"`
	// DependsOnUnread is true if SafeVoters is empty only because some logs were not read.
	DependsOnUnread bool `json:"dependsOnUnread,omitempty"`
	// UnsafeVoters are the voters that must not start before a leader has been elected.
	UnsafeVoters []int32 `json:"unsafeVoters,omitempty"`
	// HasIncompleteVoter is true if one of UnsafeVoters has lost records that it had
	// acknowledged, so that its vote could elect a leader that lacks them.
	HasIncompleteVoter bool `json:"hasIncompleteVoter,omitempty"`
	// Advice names the voters that are safe to start.
	Advice finding.Fix `json:"advice,omitzero"`

	// Diverged is true if more than one of the logs may contain committed records that
	// the others lack. DivergenceEvidence explains why.
	Diverged           bool     `json:"diverged,omitempty"`
	DivergenceEvidence []string `json:"divergenceEvidence,omitempty"`
}
