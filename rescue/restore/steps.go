package restore

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Step is an action that the operator must take after the restore.
type Step struct {
	Text string `json:"text"` // the instruction
	// Commands are the shell commands for the step. DIR and server.properties are
	// placeholders that the operator must replace.
	Commands []string `json:"commands"`
}

// newStep returns a step whose Commands is not nil, so that it is a JSON array.
func newStep(instruction string, commands ...string) Step {
	return Step{Text: instruction, Commands: append([]string{}, commands...)}
}

// buildSteps returns the steps that put the restored directory into service.
func (p *Plan) buildSteps() []Step {
	configure := fmt.Sprintf("Configure node %[2]d to use the restored directory %[1]q: set node.id=%[3]d, and set "+
		"metadata.log.dir (or the first entry of log.dirs) to that directory. "+
		"Make sure that the user who runs Kafka owns the directory.",
		p.Directory, p.NodeID, p.NodeID)

	return []Step{
		newStep(configure),
		newStep("If the node has other log directories, format those that are not formatted yet:",
			"kraftctl ensure -c server.properties -t "+text.ShellQuote(p.ClusterID)),
		p.buildStartStep(),
	}
}

// buildStartStep returns the step that starts the node, which depends on the node's role.
func (p *Plan) buildStartStep() Step {
	details := p.Backup.Details
	hasOneVoter := len(details.Voters) == 1

	switch {
	case p.Role == DynamicVoter && hasOneVoter,
		p.Role == StaticVoter && len(p.otherVoterIDs()) == 0:
		return newStep(fmt.Sprintf("Start node %d. It is the only voter and will become the leader.", p.NodeID))

	case p.isVoter():
		instruction := fmt.Sprintf("Restore the other voters from this same backup, then start all voters. "+
			"A leader is elected once a majority of the %d voters is running.", len(details.Voters))
		return newStep(instruction, p.otherVoterCommands()...)

	case p.Role == FormerVoter && hasOneVoter:
		// The only voter no longer exists, so no leader could add this node to the quorum.
		return newStep("Make this node the only voter of the quorum:",
			"kraftctl recover "+text.ShellQuote(p.Directory)+" --force-standalone")

	case p.Role == Observer && hasDynamicQuorum(details):
		instruction := fmt.Sprintf(
			"Start node %d. It will join as an observer. If it is a controller, add it as a voter:", p.NodeID)
		return newStep(instruction, "kraftctl quorum join -c server.properties")

	default:
		return newStep(fmt.Sprintf("Start node %d.", p.NodeID))
	}
}

// otherVoterCommands returns the commands that restore the other voters from the same backup.
func (p *Plan) otherVoterCommands() []string {
	details := p.Backup.Details

	var commands []string
	for _, voter := range details.Voters {
		if voter.ID == p.NodeID {
			continue
		}

		command := fmt.Sprintf("kraftctl restore %s DIR", text.ShellQuote(p.opts.File))
		if voter.ID != details.NodeID {
			command += fmt.Sprintf(" --as-node %d", voter.ID)
			if hasDynamicQuorum(details) {
				// A dynamic quorum recognizes a voter only by its registered directory ID.
				command += " --directory-id " + voter.DirectoryID
			}
		}
		commands = append(commands, command)
	}
	return commands
}
