package facts

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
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

// AllPods returns the pods of c, and those of the clusters that are examined with it. The pods of one
// workload are recorded only once, although their volumes can belong to several clusters, or to none.
func (c *Cluster) AllPods() []*Pod {
	pods := slices.Clone(c.Pods)
	for _, other := range c.Premises.OtherClusters {
		pods = append(pods, other.Pods...)
	}
	return pods
}

// Strimzi returns the Strimzi cluster to which all of [Cluster.AllPods] belong, or nil.
func (c *Cluster) Strimzi() *podstatus.Strimzi {
	pods := c.AllPods()
	isOfOtherCluster := func(pod *Pod) bool { return pod.Strimzi == nil || pod.Workload != pods[0].Workload }
	if len(pods) == 0 || slices.ContainsFunc(pods, isOfOtherCluster) {
		return nil
	}
	return pods[0].Strimzi
}
