package collect

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

func isManagedByStrimzi(pod *kube.Description) bool { return pod.Status.Strimzi != nil }

// isStrimziPod reports whether address is that of a pod that Strimzi manages.
func (c *collector) isStrimziPod(address string) bool {
	return slices.ContainsFunc(c.set.Pods, func(pod *kube.Description) bool {
		return pod.Status.Address == address && isManagedByStrimzi(pod)
	})
}

// addPods records the pods in the cluster that has the metadata on their volumes, or else as
// unattributed. disks are those of all nodes.
func (c *collector) addPods(disks []*ondisk.Disks) {
	if len(c.set.Pods) == 0 {
		return
	}

	// A volume with the wrong cluster ID forms a cluster of its own, so the largest one counts.
	owner := c.unattributed
	mostVolumes := 0
	for _, cluster := range c.clusters {
		volumes := sliceutil.Filter(cluster.Disks, func(d *ondisk.Disks) bool { return source.IsPod(d.Name) })
		if len(volumes) > mostVolumes {
			owner = cluster.Facts
			mostVolumes = len(volumes)
		}
	}
	for _, sameKind := range sliceutil.GroupBy(c.set.Pods, isManagedByStrimzi) {
		reason := ondisk.NotReadFromPods(isManagedByStrimzi(sameKind[0]))
		c.unattributed.AddUnusable(reason.Subject, reason)
	}

	pods := make([]*facts.Pod, len(c.set.Pods))
	ondisk.ReadInPool(len(pods), ondisk.MaxReaders, func(i int) { pods[i] = c.newPod(c.set.Pods[i]) })
	for _, pod := range pods {
		isEmptyVolume := func(d *ondisk.Disks) bool { return d.Name == pod.Address && d.IsEmptyVolume() }
		pod.HasEmptyVolume = pod.HasEmptyVolume || slices.ContainsFunc(disks, isEmptyVolume)

		// In a pod, the image or an init container formats an empty volume. The node is not
		// among the cluster's nodes, but may start with them.
		owner.Partial = owner.Partial || pod.HasEmptyVolume
		owner.Pods = append(owner.Pods, pod)
	}
}

// newPod returns the facts about a pod.
func (c *collector) newPod(description *kube.Description) *facts.Pod {
	pod := &facts.Pod{Status: description.Status, ContainerLog: c.newContainerLog(description.Log, description.Err)}
	if log := description.Log; log != nil {
		if stray, found := explain.ReadStrayReplica(log.Text); found {
			pod.StrayReplica = new(newLogError(stray, c.allSettings()))
		}
		if pod.State != podstatus.Ready {
			pod.LastOutput = lastOutput(log.Text, c.allSettings())
		}
	}

	if log := description.OperatorLog; log != nil || description.OperatorErr != nil {
		pod.Operator = new(c.newContainerLog(log, description.OperatorErr))
		if log != nil {
			pod.Operator.LastOutput = lastOutput(log.Text, c.allSettings())
		}
	}
	return pod
}

// newContainerLog examines the output of a container as a server log. log and err may be nil.
func (c *collector) newContainerLog(log *kube.Log, err error) facts.ContainerLog {
	var collected facts.ContainerLog
	if err != nil {
		collected.Failure = new(facts.ReasonOf(facts.NotAvailable, err))
	}
	if log != nil {
		content := source.NewServerLog(log.Address, log.Text)
		collected.Log = c.newServerLog(content, log.Idle)
		collected.Log.IsCut = log.IsCut
		collected.Log.Errors = c.findErrors(content)
	}
	return collected
}

// lastOutput returns the last lines of a log that are not blank, without the secrets of nodes.
func lastOutput(log string, nodes []*config.Node) []string {
	const (
		maxLines     = 12
		maxLineBytes = 400
	)

	// The log is redacted before it is cut, because a secret can span lines.
	var lines []string
	for line := range strings.Lines(redact(log, nodes)) {
		if trimmed := strings.TrimSpace(line); trimmed != "" {
			lines = append(lines, strings.ToValidUTF8(trimmed[:min(len(trimmed), maxLineBytes)], ""))
		}
	}
	return slices.Clone(lines[max(0, len(lines)-maxLines):])
}
