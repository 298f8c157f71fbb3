package podstatus

// Intent is what Kubernetes or the Strimzi operator means to do with the pod of a node.
type Intent string

// The intents. A pod whose replacement has failed or is overdue is Wanted, and so is a fault.
const (
	Wanted    Intent = "wanted"         // the pod should be ready
	Replacing Intent = "being-replaced" // a rolling update is restarting the pod, and no other pod is down
	Removed   Intent = "removed"        // a scale-down has deleted the pod, or is about to
)

// UnknownNodeID is the [NodePod.NodeID] of a pod that could not be matched with a node.
const UnknownNodeID = -1

// NodePod is the pod of a node in the table of node states.
type NodePod struct {
	NodeID int32  `json:"nodeId"`
	Name   string `json:"name"`
	State  State  `json:"state"`
	Intent Intent `json:"intent"`
}
