package recovery

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// refuseSurvivingMajority explains what to do instead of a recovery when enough voters survive
// to elect a leader. Starting them is not always safe.
func refuseSurvivingMajority(logs *copies.Assessment, isStatic bool, opts *Options) error {
	survived := fmt.Sprintf("%d of %d voters (%s) survived",
		len(logs.Surviving), len(logs.Voters), text.Nodes("node", logs.Surviving))
	doNotStart := fmt.Sprintf("do not start %s (%d of %d voters)",
		text.Nodes("node", logs.Surviving), len(logs.Surviving), len(logs.Voters))

	// logs.Start are the voters that can start safely, and logs.Hold are those that must wait
	// because their metadata logs are incomplete.
	canStartAny := len(logs.Start) > 0
	switch {
	case logs.Conflict != nil:
		cause := "their metadata logs have diverged"
		if len(logs.Surviving) == 1 {
			cause = "its metadata log has diverged from another log"
		}
		return withDetails(
			conflictError(selectLogHint(logs, opts), "%s, because %s", doNotStart, cause),
			"More than one of the diverged logs may contain committed records.", logs.Conflict.Proofs[0])
	case logs.StartDependsOnUnread() && len(logs.Dead) > 0:
		return withDetails(
			conflictError("run the command again with the log directories of all surviving voters",
				"cannot tell whether a recovery is needed: %s, which is a majority", survived),
			logs.StartAdvice().Text)
	case logs.StartDependsOnUnread():
		return refuseUnneededRecovery(logs, isStatic, survived, opts)
	case !canStartAny && len(logs.Hold) == 0:
		return conflictError(selectLogHint(logs, opts), "%s. %s", survived, logs.StartAdvice().Text)
	case !canStartAny:
		hint := fmt.Sprintf("run the command again with --dead %s, and pass the log directories of all controllers "+
			"and brokers", joinIDs(union(logs.Dead, logs.Hold)))
		details := []string{
			"The elected leader could lack committed records, and the followers would then delete those records.",
		}
		for _, voter := range logs.Hold {
			details = append(details,
				fmt.Sprintf("The metadata log of node %d is incomplete: %s", voter, explainIncompleteLog(logs, voter)))
		}
		details = append(details, fmt.Sprintf("Add %s to the nodes that you list in --dead. "+
			"The recovery still uses the valid records in every log that you pass.", text.Nodes("node", logs.Hold)))
		return withDetails(conflictError(hint, "%s, because committed records could be lost", doNotStart), details...)
	}
	return refuseUnneededRecovery(logs, isStatic, survived, opts)
}

// selectLogHint explains how to recover from one log although a majority of the voters has its disks.
func selectLogHint(logs *copies.Assessment, opts *Options) string {
	selected, err := findSelectedLog(logs.Ranked, opts.From)
	if opts.From == "" || err != nil {
		names := sliceutil.Map(logs.Ranked, func(log *copies.Copy) string { return log.Name })
		return "keep all nodes stopped, and compare their metadata logs. Then run this command again with " +
			"--copy NODE, where NODE is the node whose log you want to keep. To compare the logs, run: " +
			compareCommand(names, opts).String()
	}

	others := sliceutil.Reject(logs.Surviving, func(id int32) bool { return id == selected.NodeID })
	if len(others) == 0 {
		others = logs.Surviving // the only voter must be replaced too
	}
	command := planCommandWithDead(opts, others)
	if len(others) == len(logs.Surviving) && opts.Node < 0 {
		command = command.With("--as-node", fmt.Sprint(others[0]))
	}
	return fmt.Sprintf("keep all nodes stopped. To keep the log of %s, list %s in --dead, even if healthy: %s",
		selected.Title(), text.Nodes("voter", others), command)
}

// refuseUnneededRecovery tells the operator to start the surviving voters, which is safe.
// survived is the phrase that counts and lists them.
func refuseUnneededRecovery(logs *copies.Assessment, isStatic bool, survived string, opts *Options) error {
	if len(logs.Dead) == 0 {
		const hint = "list the permanently lost voters in --dead. If no voter is lost, start all voters " +
			"instead. If only the voters' addresses changed, pass --set-endpoint (dynamic quorum) or update " +
			"controller.quorum.voters on every node (static quorum)"
		refusal := conflictError(withStartCaveats(hint, logs),
			"cannot plan a recovery: --dead does not list any of the voters %s", text.IDList(logs.Voters))
		if read := len(logs.Voters) - len(logs.Unread); read > 0 && read < logs.Majority {
			return withDetails(refusal, fmt.Sprintf("If the disks of %s are permanently lost, run: %s",
				text.Nodes("node", logs.Unread), planCommandWithDead(opts, logs.Unread)))
		}
		return refusal
	}

	howToReplace := "format the new disk with 'kraftctl format --no-initial-controllers', start the node, and run " +
		"'kraftctl quorum add-controller' on it"
	if isStatic {
		howToReplace = "keep the node ID and start the node with an empty, formatted log directory (static quorum)"
	}
	hint := fmt.Sprintf("start %s. Then, to replace %s, %s",
		text.Nodes("node", logs.Start), text.Nodes("node", logs.Dead), howToReplace)
	return withDetails(
		conflictError(withStartCaveats(hint, logs), "recovery is not needed: %s, which is a majority", survived),
		"The surviving voters can elect a leader. They have every committed record, unless a disk was rolled "+
			"back to an older state.",
		"A recovery would create a second quorum and cause a split brain.")
}

// withStartCaveats returns hint, followed by what the operator must know before starting
// voters that have a corrupt snapshot, an incomplete log, or a log that was not read.
func withStartCaveats(hint string, logs *copies.Assessment) string {
	parts := []string{hint}
	for _, fix := range logs.CorruptSnapshotAdvice() {
		parts = append(parts, strings.TrimSuffix(fix.Text, "."))
	}
	if len(logs.Hold) > 0 {
		parts = append(parts, fmt.Sprintf(
			"Start %s only after a leader is elected. The metadata log of node %d is incomplete: %s",
			text.Nodes("node", logs.Hold), logs.Hold[0], explainIncompleteLog(logs, logs.Hold[0])))
	}
	if len(logs.Unread) > 0 {
		parts = append(parts, strings.TrimSuffix(logs.UnreadAdvice().Text, "."))
	}
	return strings.Join(parts, ". ")
}

// explainIncompleteLog returns the reason why the log of voter is incomplete.
func explainIncompleteLog(logs *copies.Assessment, voter int32) string {
	for _, log := range logs.Ranked {
		if log.NodeID == voter && !log.IsComplete() {
			return log.Findings[0].MessageWithEvidence()
		}
	}
	return "Kafka will truncate the log at the first corrupt batch on startup"
}
