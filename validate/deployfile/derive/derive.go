package derive

import (
	"cmp"

	"github.com/kraftctl/kraftctl/validate/deployfile/container"
	"github.com/kraftctl/kraftctl/validate/deployfile/limits"
	"github.com/kraftctl/kraftctl/validate/deployfile/script"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
)

// AddContainers adds the Kafka nodes among the containers of sets to r.
func AddContainers(w *workspace.Workspace, r *workspace.Draft, sets ...container.ReplicaSet) container.Outcome {
	nodesBefore := len(r.Nodes)
	leftOutBefore := len(r.LeftOut)
	for _, set := range sets {
		addReplicas(w, r, set)
	}
	return container.Outcome{HasNodes: len(r.Nodes) > nodesBefore, HasLeftOut: len(r.LeftOut) > leftOutBefore}
}

// addReplicas calls [addContainer] for each replica.
func addReplicas(w *workspace.Workspace, r *workspace.Draft, set container.ReplicaSet) {
	// A script can give the first pods of a StatefulSet other tasks than the rest. If none of this
	// many replicas runs Kafka, the container is another program, which may have any number of them.
	const sampleSize = 100

	countBefore := containerCount(r)
	for i := 0; i < set.Count && r.Err == nil; i++ {
		switch {
		case i == sampleSize && containerCount(r) == countBefore:
			return
		case i == limits.MaxNodes:
			r.Err = limits.ErrTooManyNodes
		default:
			addContainer(w, r, set.Replica(i))
		}
	}
}

// addContainer puts a container in the result if it is a Kafka node. A node that cannot be
// checked is reported with the reason; it is never dropped.
func addContainer(w *workspace.Workspace, r *workspace.Draft, c *container.Container) {
	// A container that runs "kraftctl ensure --from-env" has Kafka's variables, but is not a node.
	if onlyEnsuresFromEnv(c) {
		return
	}

	// readContainer appends to r, so the growth of r shows what became of the container.
	countBefore := containerCount(r)
	leftOutBefore := len(r.LeftOut)
	mountedBefore := len(r.Mounted)
	readContainer(w, r, c)
	wasIgnored := r.Err == nil && containerCount(r) == countBefore

	if wasIgnored && looksLikeNode(c) && (c.Pod == nil || !c.Pod.MountsNodeConfigMap()) {
		if hostConfig := c.HostConfigSource(); hostConfig != "" {
			addMounted(r, c.Name, hostConfig, whyMountMayChange(c))
		} else {
			r.LeaveOutBecause(c.Name, whyUnchecked(c))
		}
	}

	mayChangeMount := len(r.Mounted) > mountedBefore && r.Mounted[mountedBefore].Doubt != ""
	if len(r.LeftOut) > leftOutBefore || mayChangeMount {
		doubtHostFiles(r, c)
	}

	for i := leftOutBefore; i < len(r.LeftOut); i++ {
		node := &r.LeftOut[i]
		node.File = cmp.Or(c.ListedUnder, node.File)
		if node.Because == c.WhyEnvIncomplete {
			node.ReadErr = c.EnvFileErr
		}
		switch {
		case node.HasAdvice:
		case c.Pod != nil:
			node.Fix = adviseUncheckedPod(c)
			node.IsCurable = c.LacksConfigMap
			node.HasAdvice = true
		case !c.EnvFix.IsEmpty() && lacksEssentialVariable(c):
			node.Fix = c.EnvFix
			node.IsCurable = true
			node.HasAdvice = true
		}
	}

	if selectsZooKeeper(c) {
		for i := leftOutBefore; i < len(r.LeftOut); i++ {
			r.LeftOut[i].IsOutOfScope = true
		}
		for i := mountedBefore; i < len(r.Mounted); i++ {
			r.Mounted[i].UsesZooKeeper = true
		}
	}
}

// onlyEnsuresFromEnv reports whether the container's whole command is "kraftctl ensure --from-env".
func onlyEnsuresFromEnv(c *container.Container) bool {
	words := c.Words()
	return script.FlagValue(words, "--from-env") != "" && script.IsEnsure(words)
}
