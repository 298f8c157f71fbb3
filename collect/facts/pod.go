package facts

import "github.com/kraftctl/kraftctl/source/podstatus"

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
