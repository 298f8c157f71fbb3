package validate

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// A fragment has only some settings of a template that a start script completes. It belongs to
// no cluster, and each of its lines is checked by itself.

// checkFragment reports the values that Kafka rejects whatever the other settings are.
func (n *node) checkFragment() {
	n.verdict.Problems = sliceutil.Filter(n.verdict.Problems, func(problem *config.Problem) bool {
		return problem.Single && n.IsSet(problem.Key)
	})
	n.reportRefusals()
}

// isIncomplete reports whether the node lacks a configuration that could be compared with others.
func (n *node) isIncomplete() bool {
	return n.src.Container.ExitsBeforeKafka || n.src.Container.IsFragment
}
