package status

import (
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// addConflicts adds a problem for the addresses that lead to different quorums, and reports
// whether there are any. The rest of the summary describes only one of those quorums.
func (s *Summary) addConflicts(clusters []*collect.Cluster) bool {
	for _, cluster := range clusters {
		query := cluster.LeaderQuery()
		if query == nil {
			continue
		}
		for _, conflict := range quorum.Conflicts(query.Status.Value, query.Probes, finding.Place{}) {
			if len(s.Problems) == 0 { // only the first problem can have evidence
				s.Evidence = conflict.Evidence
			}
			s.Problems = append(s.Problems, conflict.Message)
		}
	}
	return len(s.Problems) > 0
}
