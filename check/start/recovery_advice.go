package start

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/internal/text"
)

// QuorumRecovery holds what the arguments of "kraftctl recover" depend on.
type QuorumRecovery struct {
	Sources           []string // the log directories or workloads to read the metadata from
	LostVoters        []int32
	HasSurvivingVoter bool // if false, the first lost voter is recreated
	isDynamic         bool
}

// Advice returns a sentence with the command that plans the recovery.
func (r QuorumRecovery) Advice() string {
	args := slices.Concat([]string{"kraftctl", "recover"}, text.FormatEach(r.Sources, text.ShellQuote))
	args = append(args, "--dead", strings.Join(text.Strings(r.LostVoters), ","))
	if !r.HasSurvivingVoter {
		args = append(args, "--as-node", fmt.Sprint(r.LostVoters[0]))
	}
	if r.isDynamic {
		args = append(args, "--force-standalone")
	}
	return "Follow the plan printed by: " + strings.Join(args, " ")
}

// recoveryOf returns the recovery of a quorum from the logs of the nodes that are not lost.
// reference is the node whose log shows whether the quorum is dynamic.
func recoveryOf(nodes []*check.Node, lost []int32, reference *check.Node) QuorumRecovery {
	recovery := QuorumRecovery{LostVoters: lost, isDynamic: reference.HasDynamicQuorum()}
	for _, n := range nodes {
		if !hasUsableLog(n) || slices.Contains(lost, n.NodeID) {
			continue
		}
		recovery.Sources = append(recovery.Sources, n.MetadataLogDir)
		if slices.Contains(n.EffectiveVoterIDs(), n.NodeID) {
			recovery.HasSurvivingVoter = true
		}
	}
	return recovery
}
