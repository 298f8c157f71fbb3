// This file has the steps that obtain an answer from the quorum leader.

package advice

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// LeaderTitle names the leader in comparison.
func LeaderTitle(comparison facts.LeaderComparison) string {
	return fmt.Sprintf("node %d", comparison.Leader.LeaderID)
}

// LeaderAddress returns the address at which the leader has answered, or else a placeholder.
func LeaderAddress(p *check.Pass, comparison facts.LeaderComparison) string {
	server := comparison.Leader.Answered
	if query := p.Cluster.LeaderQuery(); query != nil {
		server = cmp.Or(server, query.Status.Value.Answered)
	}
	return kafka.Scheme + cmp.Or(server, "LEADER:PORT")
}

// LeaderHasMetadataSubject names the comparison with the leader in the list of what was not checked.
func LeaderHasMetadataSubject(n *check.Node) string {
	return "whether the quorum leader has the metadata of " + n.Title()
}

// ElectLeaderFix returns the steps for a node whose repair depends on a leader that has not answered.
func ElectLeaderFix(p *check.Pass, n *check.Node) finding.Fix {
	switch comparison := p.Cluster.LogComparison.Value; {
	case comparison == nil || comparison.DependsOnUnread:
		return AskLeaderFix(p, n).Casef("If the controllers cannot elect a leader").
			Thenf("Run 'kraftctl doctor' with the log directories of all nodes.")
	case len(comparison.SafeVoters) > 0 && !slices.Contains(comparison.SafeVoters, n.NodeID):
		voters := text.Nodes("controller", comparison.SafeVoters)
		return finding.Fixf("Start %s, unless the quorum has a leader.", voters).
			Does(finding.Start(comparison.SafeVoters...)).Then(AskLeaderFix(p, n))
	default:
		return AskLeaderFix(p, n) // election.ElectedLogCheck reports an election that would lose records
	}
}

// AskLeaderFix returns the step that has doctor compare the node's metadata log with the leader's.
func AskLeaderFix(p *check.Pass, n *check.Node) finding.Fix {
	fix := finding.Fixf("When the quorum has a leader, get the next step for %s.", n.Title())
	if n.Pod != nil {
		return fix.Run(n.DoctorCommand())
	}

	arguments := n.Facts.PresentArguments()
	command := finding.NewCommand("kraftctl", "doctor").With(arguments...)

	// The configuration of a node that has bootstrapped the quorum may name no other controller.
	findsControllers := n.Facts.HasConfigFile() && slices.Contains(arguments, n.File) && !infer.LosesOnlyCopy(n)
	if !findsControllers {
		return fix.Run(command.With("kafka://CONTROLLER:PORT").With(p.Cluster.Access.ControllerFlags()...))
	}
	return fix.Run(command.With(p.Cluster.Access.Flags...))
}

// ClientSettingsFix returns the advice for security settings with which kraftctl cannot
// connect. reason describes the connection error.
func ClientSettingsFix(reason facts.Reason) finding.Fix {
	switch {
	case reason.Hint == "":
		return WithClientSettingsOption(finding.Advice("Correct the security settings that kraftctl uses to connect."))
	case reason.HintFlag == kafka.ClientFileFlag:
		return HintFix(reason)
	default:
		return WithClientSettingsOption(HintFix(reason))
	}
}

// WithClientSettingsOption adds the option that gives kraftctl other security settings.
func WithClientSettingsOption(fix finding.Fix) finding.Fix {
	return fix.Casef("To connect with other client settings").Thenf("Pass --command-config FILE.")
}

// HintFix returns the hint of reason, which must not be empty, as a step.
func HintFix(reason facts.Reason) finding.Fix {
	sentence := text.Sentence(reason.Hint)
	command := finding.Command{Args: reason.HintCommand}
	introduction, endsWithCommand := strings.CutSuffix(sentence, command.String()+".")
	if command.IsZero() || !endsWithCommand {
		return finding.Advice(sentence)
	}
	return finding.Advice(strings.TrimSpace(introduction)).Run(command)
}
