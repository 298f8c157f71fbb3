package collect

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/explain"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/kube"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

// Pod holds the facts about the Kubernetes pod of one node.
type Pod struct {
	podstatus.Status
	ContainerLog

	// StrayReplica is the first message about a replica that the broker has marked as stray. On a
	// host, the log directories show such replicas instead.
	StrayReplica *LogError `json:"strayReplica,omitempty"`

	// Operator has the messages of the Strimzi operator about the pod's cluster. It is set only for
	// the first pod of a cluster.
	Operator *ContainerLog `json:"operator,omitempty"`
}

// ContainerLog holds the facts from the output of a container. Secrets are redacted.
type ContainerLog struct {
	// Log is nil if the container has not run, or if Failure is set.
	Log     *ServerLog `json:"log,omitempty"`
	Failure *Reason    `json:"failure,omitempty"`

	// LastOutput has the last lines, which need not be in the format of a server log. It is not
	// collected for a ready pod.
	LastOutput []string `json:"lastOutput,omitempty"`
}

func isManagedByStrimzi(pod *kube.Description) bool { return pod.Status.Strimzi != nil }

// isStrimziPod reports whether address is that of a pod that Strimzi manages.
func (c *collector) isStrimziPod(address string) bool {
	return slices.ContainsFunc(c.set.Pods, func(pod *kube.Description) bool {
		return pod.Status.Address == address && isManagedByStrimzi(pod)
	})
}

// addPods records the pods in the cluster that has the metadata on their volumes, or else as
// unattributed. disks are those of all nodes.
func (c *collector) addPods(disks []*nodeDisks) {
	if len(c.set.Pods) == 0 {
		return
	}

	// A volume with the wrong cluster ID forms a cluster of its own, so the largest one counts.
	owner := c.unattributed
	mostVolumes := 0
	for _, cluster := range c.clusters {
		volumes := sliceutil.Filter(cluster.disks, func(d *nodeDisks) bool { return source.IsPod(d.name) })
		if len(volumes) > mostVolumes {
			owner = cluster.facts
			mostVolumes = len(volumes)
		}
	}
	for _, sameKind := range sliceutil.GroupBy(c.set.Pods, isManagedByStrimzi) {
		reason := notReadFromPods(isManagedByStrimzi(sameKind[0]))
		c.unattributed.addUnusable(reason.Subject, reason)
	}

	pods := make([]*Pod, len(c.set.Pods))
	readInPool(len(pods), min(len(pods), maxReaders), func(i int) { pods[i] = c.newPod(c.set.Pods[i]) })
	for _, pod := range pods {
		if slices.ContainsFunc(disks, func(d *nodeDisks) bool { return d.name == pod.Address && d.isEmptyVolume() }) {
			pod.HasEmptyVolume = true
		}

		// In a pod, the image or an init container formats an empty volume. The node is not
		// among the cluster's nodes, but may start with them.
		owner.Partial = owner.Partial || pod.HasEmptyVolume
		owner.Pods = append(owner.Pods, pod)
	}
}

// newPod returns the facts about a pod.
func (c *collector) newPod(description *kube.Description) *Pod {
	pod := &Pod{Status: description.Status, ContainerLog: c.newContainerLog(description.Log, description.Err)}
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
func (c *collector) newContainerLog(log *kube.Log, err error) ContainerLog {
	var facts ContainerLog
	if err != nil {
		facts.Failure = new(ReasonOf(NotAvailable, err))
	}
	if log != nil {
		content := source.NewServerLog(log.Address, log.Text)
		facts.Log = c.newServerLog(content, log.Idle)
		facts.Log.Errors = c.findErrors(content)
	}
	return facts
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
