package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Sentences is a list of items for one section of the plan.
type Sentences []string

// Addf appends a formatted item.
func (s *Sentences) Addf(format string, args ...any) {
	*s = append(*s, fmt.Sprintf(format, args...))
}

// listWarnings returns the risks that the operator should know before applying plan.
func listWarnings(e *evidence, plan *Plan, existing nodeFiles) []string {
	warnings := Sentences{}
	if existing.propertiesError != nil {
		warnings.Addf("The meta.properties file of %s is unusable (%v), so the recovery generates a new file.",
			existing.propertiesOwner, existing.propertiesError)
	}

	warnings = append(warnings, slices.Concat(
		resetWarnings(plan),
		strayWarnings(plan),
		splitBrainWarnings(plan),
		seedNodeWarnings(e, &plan.Seed),
		restoreWarnings(e),
		endpointWarnings(e.opts.Endpoints, plan.Mode, e.state),
		plan.Advance.Warnings(),
		replicaWarnings(plan, e.opts.rebuild != nil),
		tieredStorageWarnings(&plan.TopicData, e.opts.Configs),
	)...)
	if e.openTransaction >= 0 {
		warnings.Addf("The metadata transaction that begins at offset %d is incomplete, so the recovery aborts it. "+
			"Repeat the interrupted operation (for example, creating a topic with many partitions) after the recovery.",
			e.openTransaction)
	}
	return warnings
}

// splitBrainWarnings describes how the old quorum could continue next to the new one.
func splitBrainWarnings(plan *Plan) Sentences {
	var warnings Sentences
	for _, log := range plan.Copies {
		// A node that runs on a replacement disk has an empty log, and its old disk is indeed lost.
		if log.InUse != "" && log.Dead && log.EndOffset > 0 {
			warnings.Addf("Node %d is listed in --dead, but its log directory %s is in use %s. "+
				"If that is its original disk, remove the node from --dead.", *log.NodeID, log.Name, log.InUse)
		}
	}

	others := plan.SelectNodes(func(node *Node) bool { return plan.wasVoter(node.ID) && node.ID != plan.Seed.NodeID })
	switch {
	case plan.Mode == Endpoints:
		warnings.Addf("Stop all voters before you copy their logs, and keep them stopped until the node with the " +
			"recovered metadata log starts. Otherwise the recovered log will lack any records committed in the " +
			"meantime, and the other voters will delete those records.")
	case len(others) == 1 && plan.Quorum.Majority == 1:
		warnings.Addf("Never start node %d with its old metadata log. The node could elect itself, and the "+
			"two clusters could not be merged (split brain).", others[0])
	case len(others) >= plan.Quorum.Majority:
		warnings.Addf("Never start %s with their old metadata logs. They could elect their own leader, and the "+
			"two clusters could not be merged (split brain).", text.Nodes("node", others))
	}
	return warnings
}

// seedNodeWarnings returns the warnings about the identity of the node that receives the
// seed (the recovered metadata log).
func seedNodeWarnings(e *evidence, seed *Seed) Sentences {
	var warnings Sentences
	id := seed.NodeID
	oldVoter := e.state.Voters[id]

	// A log that was rebuilt without metadata has no directory ID; see initialControlRecords.
	hasOldID := oldVoter != nil && oldVoter.Directory != clusterid.Zero
	isDiskReplaced := hasOldID && seed.DirectoryID != "" && oldVoter.Directory.String() != seed.DirectoryID

	switch {
	case seed.NewDirectoryID:
		file := "a new file"
		if seed.DirectoryID != "" {
			file += " with directory ID " + seed.DirectoryID
		}
		warnings.Addf("None of the given paths contains the meta.properties file of node %d, so the recovery "+
			"generates %s. Never start node %d with its old metadata log again.", id, file, id)
	case isDiskReplaced:
		warnings.Addf("The disk of node %d was replaced: the voter set lists directory ID %s, but meta.properties "+
			"contains %s. The recovery uses the ID from meta.properties.", id, oldVoter.Directory, seed.DirectoryID)
	}

	if e.state.Brokers[id] != nil && !e.isVoter(id) {
		warnings.Addf("Node %d is registered as a broker, so it can become a controller only in combined mode "+
			"(process.roles=broker,controller). A dedicated controller needs a different node ID.", id)
	}
	return warnings
}

// endpointWarnings returns the warnings about the addresses that were passed with
// --set-endpoint.
func endpointWarnings(endpoints []Endpoint, mode Mode, state *image.Image) Sentences {
	var warnings Sentences
	if mode == Static && len(endpoints) > 0 {
		warnings.Addf("--set-endpoint has no effect on a static quorum. Set the new addresses in %s on every node.",
			config.VotersKey)
		return warnings
	}

	for _, endpoint := range endpoints {
		previous := recordedEndpoints(state, endpoint.Voter)
		isKnown := slices.ContainsFunc(previous, func(old Endpoint) bool { return old.Listener == endpoint.Listener })
		if len(previous) > 0 && !isKnown {
			warnings.Addf("--set-endpoint gives node %d the new listener name %s (previous endpoint: %s). "+
				"Other nodes can reach that listener only if it is in controller.listener.names on every node.",
				endpoint.Voter, endpoint.Listener, previous[0])
		}
	}
	return warnings
}

// replicaWarnings returns the warnings about lost and unexamined replicas. isRebuild is true
// if the plan is made from a generated log; see [Rebuild].
func replicaWarnings(plan *Plan, isRebuild bool) Sentences {
	var warnings Sentences
	if entities := plan.Replicas.Unclean; len(entities) > 0 {
		names := sliceutil.Map(entities, func(flag string) string { return strings.TrimPrefix(flag, "--") })
		warnings.Addf("The recovery disables unclean leader election for %s, so that no empty replica is "+
			"elected. 'recover verify' shows how to enable it again.", text.JoinFirstTen(names))
	}

	for _, node := range plan.Nodes {
		if len(node.Unseen) > 0 {
			warnings.Addf("Broker %d has log directories that were not passed (IDs: %s). "+
				"If any of these directories is lost, add its ID to --dead. "+
				"Otherwise an empty replica could be elected leader and erase its partition.",
				node.ID, text.And(node.Unseen))
		}
	}

	for _, broker := range plan.Brokers {
		// A generated log registers no broker. That is harmless, because all replicas are adopted.
		broker.Registered = broker.Registered || isRebuild
		warnings = append(warnings, broker.Warnings()...)
	}
	return warnings
}
