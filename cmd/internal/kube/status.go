package kube

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/collect"
)

// A restarted container counts as crashing until it has run for one of these durations.
const (
	// Without a readiness probe, a container is "ready" during each attempt to start.
	crashWindowIfReady = 30 * time.Second
	// A broker that cannot register gives up only after a minute.
	crashWindow = 5 * time.Minute
)

// Describe returns the state of a member's pod. If the pod is not ready, the result includes
// the end of the log of the container that is holding it up.
func (w *Workload) Describe(ctx context.Context, member *Member, now time.Time) *collect.Pod {
	facts := member.summarizeStatus(now)
	facts.Workload = w.Address.String()
	facts.ClusterFlags = w.ClusterFlags()
	namespace := member.Address.Namespace

	isAbsent := facts.State == collect.PodAbsent
	if isAbsent {
		setName, _, _ := splitPodName(member.Name()) // an absent pod always belongs to a StatefulSet
		facts.DescribeCommand = w.client.ShellCommand(namespace, "describe", "statefulset", setName)
	} else {
		facts.DescribeCommand = w.client.ShellCommand(namespace, "describe", "pod", member.Name())
	}

	awaitsSandbox := facts.State == collect.PodStarting && member.lacksSandbox()
	if isAbsent || awaitsSandbox {
		w.addBlockingEvent(ctx, member, facts, now)
	}

	w.addLog(ctx, member, facts)
	return facts
}

// addLog adds the end of the log of facts.Container, if that container has exited or is
// running but not ready.
func (w *Workload) addLog(ctx context.Context, member *Member, facts *collect.Pod) {
	isRunning := member.pod.statusOf(facts.Container).State.Running != nil
	hasExited := facts.State == collect.PodExited
	isStarting := facts.State == collect.PodStarting && isRunning
	if !hasExited && !isStarting {
		return
	}

	// The log of a container that has just been restarted does not have the error yet.
	args := []string{"logs", member.Name(), "--container=" + facts.Container}
	if hasExited && isRunning {
		args = append(args, "--previous")
	}
	namespace := member.Address.Namespace
	facts.LogCommand = w.client.ShellCommand(namespace, args...)

	output, err := w.client.request(ctx, namespace, nil, append(args, "--tail=2000")...)
	if err != nil {
		facts.Errors = collect.NotKnown[[]collect.LogError](collect.ReasonOf(collect.NotAvailable, err))
		return
	}

	// The kubelet may have restarted the container since its status was read, or removed
	// the log. With FallbackToLogsOnError, the status has a copy of the last lines.
	log := string(output)
	if strings.TrimSpace(log) == "" || strings.HasPrefix(log, "unable to retrieve container logs") {
		log = facts.Message
	}
	if hasExited {
		facts.Message = "" // the message may contain secrets, and only the log is redacted
	}
	facts.SetLog(log, member.settings())
}

// blockingReasons are the events that explain why a pod or its sandbox has not been created.
var blockingReasons = []string{"FailedCreate", "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox"}

// addBlockingEvent looks for a recent event that keeps a pod from starting. The status of the
// pod does not show these failures.
func (w *Workload) addBlockingEvent(ctx context.Context, member *Member, facts *collect.Pod, now time.Time) {
	// The controllers retry, and so renew the event, at least this often.
	const maxAge = 20 * time.Minute

	// If the pod could not be created, the event is attached to its StatefulSet.
	subject := member.pod.Metadata.UID
	if !member.HasPod {
		if w.set == nil || w.set.Spec.Replicas == 0 {
			return
		}
		subject = w.set.Metadata.UID
	}
	events, err := getAll[event](ctx, w.client, member.Address.Namespace,
		"events", "--field-selector=type=Warning,involvedObject.uid="+subject)
	if err != nil {
		facts.Errors = collect.NotKnown[[]collect.LogError](collect.ReasonOf(collect.NotAvailable, err))
		return
	}

	// The newest matching event is applied last, and so takes precedence.
	slices.SortStableFunc(events, func(a, b *event) int { return a.LastTimestamp.Compare(b.LastTimestamp) })
	for _, e := range events {
		isAboutPod := member.HasPod || strings.Contains(e.Message, member.Name()+" ")
		isRecent := now.Sub(e.LastTimestamp) < maxAge
		if isAboutPod && isRecent && slices.Contains(blockingReasons, e.Reason) {
			facts.State = collect.PodBlocked
			facts.Container = ""
			facts.Reason = e.Reason
			facts.Message = e.Message
		}
	}
}

// summarizeStatus returns the facts that follow from the pod object alone.
func (m *Member) summarizeStatus(now time.Time) *collect.Pod {
	facts := &collect.Pod{
		Name:       m.Name(),
		Address:    m.Address.String(),
		HasFSGroup: m.pod.Spec.SecurityContext.FSGroup != nil,
	}
	if m.Config.Known() {
		facts.NodeID = &m.Config.Value.Node.NodeID
	}
	for _, mount := range m.kafka.VolumeMounts {
		if m.pod.isClaim(mount) {
			facts.ClaimMounts = append(facts.ClaimMounts, mount.MountPath)
		}
	}

	scheduled := m.pod.condition("PodScheduled")
	switch {
	case !m.HasPod:
		facts.State = collect.PodAbsent
	case m.IsTerminating():
		facts.State = collect.PodTerminating
	case scheduled.Status == "False":
		facts.State = collect.PodUnscheduled
		facts.Reason = scheduled.Reason
		facts.Message = scheduled.Message
	default:
		m.addContainerStatus(facts, now)
	}
	return facts
}

// addContainerStatus adds the state of the container that a scheduled pod has reached.
func (m *Member) addContainerStatus(facts *collect.Pod, now time.Time) {
	current := m.currentContainer()
	facts.Container = current.Name
	facts.IsInit = current.Name != m.kafka.Name
	facts.RunsEnsure = current.runsEnsure()
	initRunsEnsure := slices.ContainsFunc(m.pod.Spec.InitContainers, func(c container) bool { return c.runsEnsure() })
	facts.PassedCheck = initRunsEnsure && !facts.IsInit

	state, details := classifyContainer(m.pod.statusOf(current.Name), now)
	if state == collect.PodReady && facts.IsInit {
		state = collect.PodStarting
	}
	facts.State = state
	facts.Reason = details.Reason
	facts.Message = details.Message
	facts.ExitCode = details.ExitCode
}

// currentContainer returns the first init container that has not finished, or else Kafka's.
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
func classifyContainer(status containerStatus, now time.Time) (collect.PodState, stateDetails) {
	running := status.State.Running
	lastExit := status.LastState.Terminated
	window := crashWindow
	if status.Ready {
		window = crashWindowIfReady
	}
	isStable := running != nil && now.Sub(running.StartedAt) >= window

	switch {
	case status.State.Terminated != nil:
		return collect.PodExited, *status.State.Terminated
	case status.State.cannotPullImage() || status.State.cannotStart():
		return collect.PodBlocked, *status.State.Waiting
	case lastExit != nil && !isStable:
		return collect.PodExited, *lastExit
	case running != nil && status.Ready:
		return collect.PodReady, stateDetails{}
	default:
		return collect.PodStarting, stateDetails{}
	}
}
