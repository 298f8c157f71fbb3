package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// quorumRecovery holds what the arguments of "kraftctl recover" depend on.
type quorumRecovery struct {
	sources           []string // the log directories or workloads to read the metadata from
	lostVoters        []int32
	hasSurvivingVoter bool // if false, the first lost voter is recreated
	isDynamic         bool
}

// advice returns a sentence with the command that plans the recovery.
func (r quorumRecovery) advice() string {
	args := slices.Concat([]string{"kraftctl", "recover"}, text.FormatEach(r.sources, text.ShellQuote))
	args = append(args, "--dead", strings.Join(text.Strings(r.lostVoters), ","))
	if !r.hasSurvivingVoter {
		args = append(args, "--as-node", fmt.Sprint(r.lostVoters[0]))
	}
	if r.isDynamic {
		args = append(args, "--force-standalone")
	}
	return "Follow the plan printed by: " + strings.Join(args, " ")
}

// recoveryOf returns the recovery of a quorum from the logs of the nodes that are not lost.
// reference is the node whose log shows whether the quorum is dynamic.
func recoveryOf(nodes []*node, lost []int32, reference *node) quorumRecovery {
	recovery := quorumRecovery{lostVoters: lost, isDynamic: reference.hasDynamicQuorum()}
	for _, n := range nodes {
		if !n.hasUsableLog() || slices.Contains(lost, n.NodeID) {
			continue
		}
		recovery.sources = append(recovery.sources, n.MetadataLogDir)
		if slices.Contains(n.effectiveVoterIDs(), n.NodeID) {
			recovery.hasSurvivingVoter = true
		}
	}
	return recovery
}
