// Package podstatus describes the state of a Kafka pod as plain values. Package kube determines
// them, and the checks read them without depending on kubectl.
package podstatus

import (
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// Status is what Kubernetes reports about the pod of one node. It contains no secrets.
type Status struct {
	Name    string `json:"name"`
	Address string `json:"address"` // k8s://NAMESPACE/pod/NAME
	State   State  `json:"state"`
	NodeID  *int32 `json:"nodeId,omitempty"` // nil if the configuration is unknown

	// Workload is the address that the user passed, and ClusterFlags are the flags that reach
	// its pods and volumes. A command that kraftctl suggests needs both.
	Workload     string   `json:"workload"`
	ClusterFlags []string `json:"clusterFlags,omitempty"`

	// Strimzi is the cluster to which the pod belongs. It is nil unless the operator manages the pod.
	Strimzi *Strimzi `json:"strimzi,omitempty"`
	// Pool is the KafkaNodePool of a pod that Strimzi manages.
	Pool string `json:"pool,omitempty"`
	// VoterClaim is the claim for the metadata log of a Strimzi controller. It is nil for other
	// nodes, and if the claims are unknown.
	VoterClaim *Claim `json:"voterClaim,omitempty"`

	// Container is the one to which State applies: Kafka's, or an init container.
	Container   string `json:"container,omitempty"`
	IsInit      bool   `json:"isInit,omitempty"`      // Container is an init container
	RunsEnsure  bool   `json:"runsEnsure,omitempty"`  // the container runs kraftctl ensure
	PassedCheck bool   `json:"passedCheck,omitempty"` // ensure has succeeded in an init container

	// Reason is Kubernetes' keyword for the state, such as OOMKilled or ImagePullBackOff, and
	// Message is its explanation.
	Reason   string `json:"reason,omitempty"`
	Message  string `json:"message,omitempty"`
	ExitCode int    `json:"exitCode,omitempty"` // set in the state [Exited]

	// MissingService is the Service that would give the pods their DNS names, if it does not exist.
	MissingService string `json:"missingService,omitempty"`

	// HasFSGroup is true if the pod's security context sets fsGroup.
	HasFSGroup bool `json:"hasFsGroup,omitempty"`
	// ClaimMounts are the persistent volume claims of Kafka's container.
	ClaimMounts []ClaimMount `json:"claimMounts,omitempty"`
	// HasEmptyVolume is true if the node's log directories were read, and none is formatted.
	HasEmptyVolume bool `json:"hasEmptyVolume,omitempty"`

	// LogCommand prints the container's log, and DescribeCommand the events of the pod or, if
	// it does not exist, of its StatefulSet or Kafka resource.
	LogCommand      finding.Command `json:"logCommand,omitzero"`
	DescribeCommand finding.Command `json:"describeCommand,omitzero"`

	// Kubectl is the start of a kubectl command for the pod's namespace.
	Kubectl finding.Command `json:"kubectl,omitzero"`
}

// ClaimMount is a PersistentVolumeClaim and the path at which a container mounts it.
type ClaimMount struct {
	Claim string `json:"claim"`
	Path  string `json:"path"`
}

// PauseAnnotation keeps the Strimzi operator from reconciling a resource.
const PauseAnnotation = "strimzi.io/pause-reconciliation"

// Claim is the state of a PersistentVolumeClaim.
type Claim struct {
	Name      string    `json:"name"`
	IsMissing bool      `json:"isMissing,omitempty"` // if true, the other fields are zero
	Created   time.Time `json:"created,omitzero"`
	IsBound   bool      `json:"isBound,omitempty"`

	// HasDataSource is true if the volume was filled from a snapshot or from another claim.
	HasDataSource bool `json:"hasDataSource,omitempty"`
}

// Strimzi is the state of the resources that define a Strimzi cluster.
type Strimzi struct {
	Name string `json:"name"` // of the Kafka resource

	// Kubectl is the start of a kubectl command for the cluster's namespace.
	Kubectl finding.Command `json:"kubectl"`

	// IsPartial is true if only some of the cluster's pods were examined.
	IsPartial bool `json:"isPartial,omitempty"`

	// UnusedControllerClaims are the claims of the cluster that no node uses, and that may hold a
	// controller's metadata log. They are unknown if AreClaimsUnknown is true.
	UnusedControllerClaims []string `json:"unusedControllerClaims,omitempty"`
	AreClaimsUnknown       bool     `json:"areClaimsUnknown,omitempty"`

	// Conditions are those of the Kafka resource. Unknown is why that resource or its pools could
	// not be read, or "".
	Conditions []Condition `json:"conditions,omitempty"`
	Unknown    string      `json:"unknown,omitempty"`
}

// Condition is an entry of status.conditions of a Strimzi resource.
type Condition struct {
	Kind string `json:"kind"` // of the resource
	Name string `json:"name"` // of the resource

	Type    string `json:"type"`   // such as Ready, NotReady, Warning or ReconciliationPaused
	Status  string `json:"status"` // "True", "False" or "Unknown"
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`

	// IsStale is true if the resource has changed since the operator wrote its status.
	IsStale bool `json:"isStale,omitempty"`
}

// State summarizes the status of a pod and its containers.
type State string

// The states of a pod.
const (
	Absent      State = "absent"      // the StatefulSet or Strimzi has not created the pod
	Unscheduled State = "unscheduled" // no Kubernetes node can run the pod
	Blocked     State = "blocked"     // the pod or a container cannot be created
	Exited      State = "exited"      // a container has failed, and may be restarting
	Starting    State = "starting"    // nothing has failed, but Kafka is not ready
	Terminating State = "terminating"
	Ready       State = "ready"
)
