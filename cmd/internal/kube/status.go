package kube

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/collect"
)

// These are the times for which a restarted container must run before its last failure no
// longer counts.
const (
	// Without a readiness probe, a container is "ready" during each attempt to start.
	crashWindowIfReady = 30 * time.Second
	// A broker that cannot register gives up only after a minute.
	crashWindow = 5 * time.Minute
)

// Describe returns the facts about a member's pod. If the pod is not ready, they include the
// end of the log of the container that is holding it up.
func (w *Workload) Describe(ctx context.Context, member *Member, now time.Time) *collect.Pod {
	facts := member.summarizeStatus(now)
	facts.Workload = w.Address.String()
	facts.ClusterFlags = w.ClusterFlags()
	namespace := member.Address.Namespace

	facts.DescribeCommand = w.client.ShellCommand(namespace, "describe", "pod", member.Name())
	if facts.State == collect.PodAbsent {
		setName := member.Name()[:strings.LastIndexByte(member.Name(), '-')]
		facts.DescribeCommand = w.client.ShellCommand(namespace, "describe", "statefulset", setName)
	}

	if facts.State == collect.PodAbsent || facts.State == collect.PodStarting && member.lacksSandbox() {
		w.addBlockingEvent(ctx, member, facts, now)
	}

	status := member.pod.statusOf(facts.Container)
	isRunning := status.State.Running != nil
	hasLog := facts.State == collect.PodExited || facts.State == collect.PodStarting && isRunning
	if !hasLog {
		return facts
	}

	// The log of a container that has just been restarted does not have the error yet.
	args := []string{"logs", member.Name(), "--container=" + facts.Container}
	if facts.State == collect.PodExited && isRunning {
		args = append(args, "--previous")
	}
	facts.LogCommand = w.client.ShellCommand(namespace, args...)

	log, err := w.client.request(ctx, namespace, nil, append(args, "--tail=2000")...)
	if err != nil {
		facts.Errors = collect.NotKnown[[]collect.LogError](collect.ReasonOf(collect.NotAvailable, err))
		return facts
	}

	// The kubelet may have restarted the container since its status was read, or removed
	// the log. With FallbackToLogsOnError, the status has a copy of the last lines.
	text := string(log)
	if strings.TrimSpace(text) == "" || strings.HasPrefix(text, "unable to retrieve container logs") {
		text = facts.Message
	}
	if facts.State == collect.PodExited {
		facts.Message = "" // unlike the log, it has not been redacted
	}

	facts.SetLog(text, member.settings())
	return facts
}

// blockingReasons are the events that explain why a pod or its sandbox has not been created.
var blockingReasons = []string{"FailedCreate", "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox"}

// addBlockingEvent looks for a recent event that keeps a pod from starting. The status of the
// pod does not show these failures.
func (w *Workload) addBlockingEvent(ctx context.Context, member *Member, facts *collect.Pod, now time.Time) {
	// The controllers retry, and so renew the event, at least this often.
	const maxAge = 20 * time.Minute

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

	slices.SortStableFunc(events, func(a, b *event) int { return a.LastTimestamp.Compare(b.LastTimestamp) })
	for _, e := range events {
		isAboutPod := member.HasPod || strings.Contains(e.Message, member.Name()+" ")
		if isAboutPod && slices.Contains(blockingReasons, e.Reason) && now.Sub(e.LastTimestamp) < maxAge {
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

	switch scheduled := m.pod.condition("PodScheduled"); {
	case !m.HasPod:
		facts.State = collect.PodAbsent
		return facts
	case m.IsTerminating():
		facts.State = collect.PodTerminating
		return facts
	case scheduled.Status == "False":
		facts.State = collect.PodUnscheduled
		facts.Reason = scheduled.Reason
		facts.Message = scheduled.Message
		return facts
	}

	current := m.currentContainer()
	facts.Container = current.Name
	facts.IsInit = current.Name != m.kafka.Name
	facts.RunsEnsure = current.runsEnsure()
	facts.PassedCheck = !facts.IsInit && slices.ContainsFunc(m.pod.Spec.InitContainers,
		func(c container) bool { return c.runsEnsure() })

	state, details := classifyContainer(m.pod.statusOf(current.Name), now)
	if state == collect.PodReady && facts.IsInit {
		state = collect.PodStarting
	}
	facts.State = state
	facts.Reason = details.Reason
	facts.Message = details.Message
	facts.ExitCode = details.ExitCode
	return facts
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
	waiting := status.State.Waiting
	running := status.State.Running
	lastExit := status.LastState.Terminated
	window := crashWindow
	if status.Ready {
		window = crashWindowIfReady
	}

	switch {
	case status.State.Terminated != nil:
		return collect.PodExited, *status.State.Terminated
	case waiting != nil && (strings.Contains(waiting.Reason, "Image") || strings.HasSuffix(waiting.Reason, "Error")):
		return collect.PodBlocked, *waiting
	case lastExit != nil && (running == nil || now.Sub(running.StartedAt) < window):
		return collect.PodExited, *lastExit
	case running != nil && status.Ready:
		return collect.PodReady, stateDetails{}
	default:
		return collect.PodStarting, stateDetails{}
	}
}
