package collect

import (
	"strings"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// Pod holds the facts about the Kubernetes pod of one node.
type Pod struct {
	Name    string   `json:"name"`
	Address string   `json:"address"` // k8s://NAMESPACE/pod/NAME
	State   PodState `json:"state"`
	NodeID  *int32   `json:"nodeId,omitempty"` // nil if the configuration is unknown

	// Workload is the address that the user passed, and ClusterFlags are the flags that select
	// its Kubernetes cluster. A command that kraftctl suggests needs both.
	Workload     string   `json:"workload"`
	ClusterFlags []string `json:"clusterFlags,omitempty"`

	// Container is the one to which State applies: Kafka's, or an init container.
	Container   string `json:"container,omitempty"`
	IsInit      bool   `json:"isInit,omitempty"`      // Container is an init container
	RunsEnsure  bool   `json:"runsEnsure,omitempty"`  // the container runs kraftctl ensure
	PassedCheck bool   `json:"passedCheck,omitempty"` // ensure has succeeded in an init container

	// Reason is Kubernetes' keyword for the state, such as OOMKilled or ImagePullBackOff, and
	// Message is its explanation.
	Reason   string `json:"reason,omitempty"`
	Message  string `json:"message,omitempty"`
	ExitCode int    `json:"exitCode,omitempty"` // set in the state [PodExited]

	// LastOutput has the last lines that the container printed, and Errors has those of its
	// messages that are in the format of a server log. Secrets are redacted.
	LastOutput []string         `json:"lastOutput,omitempty"`
	Errors     Fact[[]LogError] `json:"errors,omitzero"`

	// MissingService is the Service that would give the pods their DNS names, if it does not exist.
	MissingService string `json:"missingService,omitempty"`

	// HasFSGroup is true if the pod's security context sets fsGroup.
	HasFSGroup bool `json:"hasFsGroup,omitempty"`
	// ClaimMounts are the paths at which Kafka's container mounts persistent volume claims.
	ClaimMounts []string `json:"claimMounts,omitempty"`
	// HasEmptyVolume is true if the node's log directories were read, and none is formatted.
	HasEmptyVolume bool `json:"hasEmptyVolume,omitempty"`

	// LogCommand prints the container's log, and DescribeCommand the events of the pod or, if
	// it does not exist, of its StatefulSet.
	LogCommand      string `json:"logCommand,omitempty"`
	DescribeCommand string `json:"describeCommand,omitempty"`
}

// PodState summarizes the status of a pod and its containers.
type PodState string

// The states of a pod.
const (
	PodAbsent      PodState = "absent"      // the StatefulSet has not created the pod
	PodUnscheduled PodState = "unscheduled" // no Kubernetes node can run the pod
	PodBlocked     PodState = "blocked"     // the pod or a container cannot be created
	PodExited      PodState = "exited"      // a container has failed, and may be restarting
	PodStarting    PodState = "starting"    // nothing has failed, but Kafka is not ready
	PodTerminating PodState = "terminating"
	PodReady       PodState = "ready"
)

// SetLog sets LastOutput and Errors from the end of the container's log. The secrets in
// settings, which may be nil, are redacted.
func (p *Pod) SetLog(log string, settings *config.Node) {
	const (
		maxLines     = 12
		maxLineBytes = 400
	)

	var nodes []*config.Node
	if settings != nil {
		nodes = append(nodes, settings)
	}
	p.Errors = gather(func() ([]LogError, error) { return findLogErrors(log, nodes), nil })

	// The log is redacted before it is cut, because a secret can span lines.
	for _, line := range lastNonBlankLines(redact(log, nodes), maxLines) {
		shortened := line[:min(len(line), maxLineBytes)]
		p.LastOutput = append(p.LastOutput, strings.ToValidUTF8(shortened, ""))
	}
}

// lastNonBlankLines returns up to count lines from the end of log, without surrounding space.
func lastNonBlankLines(log string, count int) []string {
	var lines []string
	for line := range strings.Lines(log) {
		if trimmed := strings.TrimSpace(line); trimmed != "" {
			lines = append(lines, trimmed)
		}
	}
	return lines[max(0, len(lines)-count):]
}
