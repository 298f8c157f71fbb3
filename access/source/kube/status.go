package kube

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	// crashWindow is how long a restarted container must run before it no longer counts as
	// crashing. It is long because a broker that cannot register exits only after a minute.
	crashWindow = 5 * time.Minute

	// crashWindowIfReady replaces crashWindow for a container that is ready. It is not zero,
	// because a container without a readiness probe is "ready" during each attempt to start.
	crashWindowIfReady = 30 * time.Second

	// maxEventAge is the age at which a warning event no longer applies. Kubernetes retries a
	// failed operation, and so renews its event, at least this often.
	maxEventAge = 20 * time.Minute
)

// Description is the state of a pod, together with the log that may explain it.
type Description struct {
	podstatus.Status

	// Log is the log of the container, or nil. It may contain the secrets in Settings, which is
	// the node's configuration or nil.
	Log      *Log
	Settings *config.Node

	// Err is why the log or the events of the pod could not be read.
	Err error

	// OperatorLog and OperatorErr are the results of [Workload.ReadOperatorLog]. They are set only
	// for the first pod of a workload.
	OperatorLog *Log
	OperatorErr error
}

// Describe returns the state of a member's pod, with the log of Kafka or of the init container
// that is holding the pod up.
func (w *Workload) Describe(ctx context.Context, member *Member, now time.Time) *Description {
	summary := member.summarizeStatus(now)
	summary.Workload = w.Address.String()
	summary.Strimzi = w.describeStrimzi()
	summary.Settings = member.Config
	namespace := member.Address.Namespace
	summary.Kubectl = w.client.ShellCommand(namespace)

	isAbsent := summary.State == podstatus.Absent
	switch {
	case !isAbsent:
		summary.DescribeCommand = w.client.ShellCommand(namespace, "describe", "pod", member.Name())
	case w.Strimzi != nil:
		summary.DescribeCommand = w.client.ShellCommand(namespace, "describe", kafkaResources, w.Strimzi.Name)
	default:
		setName, _, _ := splitPodName(member.Name())
		summary.DescribeCommand = w.client.ShellCommand(namespace, "describe", "statefulset", setName)
	}

	awaitsSandbox := summary.State == podstatus.Starting && member.lacksSandbox()
	if isAbsent || awaitsSandbox {
		w.addBlockingEvent(ctx, member, summary, now)
	}

	w.addLog(ctx, member, summary, now)
	return summary
}

// PodStates returns the states of all pods, as far as they are known without a further request.
func (w *Workload) PodStates(now time.Time) []podstatus.Status {
	strimzi := w.describeStrimzi()
	states := make([]podstatus.Status, len(w.Members))
	for i, member := range w.Members {
		states[i] = member.summarizeStatus(now).Status
		states[i].Workload = w.Address.String()
		states[i].Kubectl = w.kubectl()
		states[i].Strimzi = strimzi
		states[i].Message = "" // may be the end of a log, with secrets
	}
	return states
}

// blockingReasons are the events that explain why a pod or its sandbox has not been created.
var blockingReasons = []string{"FailedCreate", "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox"}

// addBlockingEvent marks the pod as blocked if a recent event shows why it cannot start. The
// status of the pod does not show these failures.
func (w *Workload) addBlockingEvent(ctx context.Context, member *Member, summary *Description, now time.Time) {
	// If the pod could not be created, the event is attached to its StatefulSet.
	objectUID := member.pod.Metadata.UID
	if !member.HasPod {
		if w.set == nil || w.set.Spec.Replicas == 0 {
			return // nothing is trying to create the pod
		}
		objectUID = w.set.Metadata.UID
	}
	events, err := w.client.listWarnings(ctx, member.Address.Namespace, objectUID)
	if err != nil {
		summary.Err = err
		return
	}

	if blocking := member.newestBlockingEvent(events, now); blocking != nil {
		summary.State = podstatus.Blocked
		summary.Container = ""
		summary.Reason = blocking.Reason
		summary.Message = blocking.Message
	}
}

// listWarnings returns the warning events of an object.
func (c *Client) listWarnings(ctx context.Context, namespace, objectUID string) ([]*event, error) {
	return getAll[event](ctx, c, namespace, "events", "--field-selector=type=Warning,involvedObject.uid="+objectUID)
}

// newestBlockingEvent returns the newest of the recent events that keep the member's pod from
// starting, or nil if there is none.
func (m *Member) newestBlockingEvent(events []*event, now time.Time) *event {
	var newest *event
	for _, e := range events {
		isRecent := now.Sub(e.LastTimestamp) < maxEventAge
		if !isRecent || !slices.Contains(blockingReasons, e.Reason) {
			continue
		}
		// An event of the StatefulSet may be about any of its pods.
		if !m.HasPod && !strings.Contains(e.Message, m.Name()+" ") {
			continue
		}
		if newest == nil || !e.LastTimestamp.Before(newest.LastTimestamp) {
			newest = e
		}
	}
	return newest
}

// summarizeStatus returns the part of the description that needs no further request.
func (m *Member) summarizeStatus(now time.Time) *Description {
	summary := &Description{Status: podstatus.Status{
		Name:       m.Name(),
		Address:    m.Address.String(),
		HasFSGroup: m.pod.Spec.SecurityContext.FSGroup != nil,
		Pool:       m.pod.Metadata.Labels[strimziPoolLabel],
		VoterClaim: m.describeVoterClaim(),
	}}
	if m.Config != nil {
		summary.NodeID = &m.Config.NodeID
	} else if m.IsStrimzi() && m.Ordinal != noOrdinal {
		summary.NodeID = new(int32(m.Ordinal)) //nolint:gosec // the name of the pod ends with the node ID
	}
	for _, mount := range m.kafka.VolumeMounts {
		if source := m.pod.volume(mount.Name).PersistentVolumeClaim; source != nil {
			claimMount := podstatus.ClaimMount{Claim: source.ClaimName, Path: mount.MountPath}
			summary.ClaimMounts = append(summary.ClaimMounts, claimMount)
		}
	}

	scheduled := m.pod.condition("PodScheduled")
	switch {
	case !m.HasPod:
		summary.State = podstatus.Absent
	case m.IsTerminating():
		summary.State = podstatus.Terminating
	case scheduled.Status == "False":
		summary.State = podstatus.Unscheduled
		summary.Reason = scheduled.Reason
		summary.Message = scheduled.Message
		if strings.Contains(scheduled.Message, "unbound") {
			summary.Message += m.describePendingClaims()
		}
	default:
		m.addContainerStatus(summary, now)
	}
	return summary
}

// addContainerStatus adds the state of a scheduled pod's current container to summary.
func (m *Member) addContainerStatus(summary *Description, now time.Time) {
	current := m.currentContainer()
	summary.Container = current.Name
	summary.IsInit = current.Name != m.kafka.Name
	summary.RunsEnsure = current.runsEnsure()

	// Kafka's container starts only after all init containers have succeeded.
	initRunsEnsure := slices.ContainsFunc(m.pod.Spec.InitContainers, func(c container) bool { return c.runsEnsure() })
	summary.PassedCheck = initRunsEnsure && !summary.IsInit

	state, details := classifyContainer(m.pod.statusOf(current.Name), now)
	if state == podstatus.Ready && summary.IsInit {
		state = podstatus.Starting // the pod is ready only when Kafka's container is
	}
	summary.State = state
	summary.Reason = details.Reason
	summary.Message = release.HideSecrets(details.Message) // it may be a copy of the log
	summary.ExitCode = details.ExitCode
}

// currentContainer returns the init container that the pod is waiting for, or else Kafka's
// container.
func (m *Member) currentContainer() *container {
	if m.HasStartedKafka() {
		return m.kafka
	}
	for _, c := range m.pod.Spec.InitContainers {
		status := m.pod.statusOf(c.Name)
		hasFinished := status.State.Terminated != nil && status.State.Terminated.ExitCode == 0
		isReadySidecar := status.State.Running != nil && status.Ready
		if !hasFinished && !isReadySidecar {
			return &c
		}
	}
	return m.kafka
}

// classifyContainer returns the state of a container, and the status fields that explain it.
func classifyContainer(status containerStatus, now time.Time) (podstatus.State, stateDetails) {
	running := status.State.Running
	lastExit := status.LastState.Terminated
	window := crashWindow
	if status.Ready {
		window = crashWindowIfReady
	}
	isStable := running != nil && now.Sub(running.StartedAt) >= window

	switch {
	case status.State.Terminated != nil:
		return podstatus.Exited, *status.State.Terminated
	case status.State.cannotPullImage() || status.State.cannotStart():
		return podstatus.Blocked, *status.State.Waiting
	case lastExit != nil && !isStable:
		return podstatus.Exited, *lastExit
	case running != nil && status.Ready:
		return podstatus.Ready, stateDetails{}
	default:
		return podstatus.Starting, stateDetails{}
	}
}

// describePendingClaims names the claims that the scheduler's message refers to only in general.
func (m *Member) describePendingClaims() string {
	var description strings.Builder
	for _, name := range m.claimNames() {
		if c := m.claims[name]; c != nil && c.Status.Phase == "Pending" {
			class := cmp.Or(c.Spec.StorageClassName, "none")
			fmt.Fprintf(&description, " Claim %s has no volume (storage class: %s).", name, class)
		}
	}
	return description.String()
}
