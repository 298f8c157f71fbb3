package kube

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxParallelMembers keeps a large cluster from exhausting this machine's processes.
const maxParallelMembers = 16

// deleteAttempts is the number of attempts to delete temporary pods.
const deleteAttempts = 4

// ConsentFlag is the flag that allows helpers without a confirmation prompt.
const ConsentFlag = "--allow-helper-containers"

// Session runs the agent ("kraftctl agent") on the volumes of members. If no running
// container of a member has kraftctl, it starts a helper, which is an ephemeral container
// or a temporary pod.
type Session struct {
	Client *Client

	// Image is the kraftctl image for helpers. If it is empty, a helper uses the kraftctl
	// image of the member's pod.
	Image string
	// StartTimeout bounds the start of a helper.
	StartTimeout time.Duration
	// Timeout bounds one run of the agent.
	Timeout time.Duration
	// Rand supplies the random part of the names of helpers.
	Rand io.Reader
	// Now is the clock for StartTimeout.
	Now func() time.Time

	// Confirm is called at most once for each [Session.Run], before the cluster is changed.
	// It receives one line for each change, and returns whether the user allows them.
	Confirm func(changes []string) bool

	mu            sync.Mutex // guards Rand and temporaryPods while tasks run
	temporaryPods []Address
}

// errNeedsHelper is the interim result of a task that no existing container could run.
var errNeedsHelper = errors.New("no running container has kraftctl")

// Run runs tasks in parallel, and sets their Err. It deletes its temporary pods before it
// returns, even if ctx has ended, and returns an error only if that cleanup fails.
func (s *Session) Run(ctx context.Context, tasks []*Task) error {
	forEachTask(tasks, func(task *Task) error { return s.runInExistingContainer(ctx, task) })

	// The remaining tasks need helpers. Collect them first, so that the user is asked only once.
	var helperTasks []*Task
	for _, task := range tasks {
		if !errors.Is(task.Err, errNeedsHelper) {
			continue
		}
		if err := s.checkHelper(task); err != nil {
			task.Err = err
			continue
		}
		helperTasks = append(helperTasks, task)
	}
	if len(helperTasks) == 0 {
		return nil
	}

	// Without --image, the pod's specification chooses the image, so the user must see it.
	changes := sliceutil.Map(helperTasks, func(task *Task) string {
		return task.Member.DescribeHelper() + " (image " + s.imageFor(task.Member) + ")"
	})
	if !s.Confirm(changes) {
		for i, task := range helperTasks {
			task.Err = fault.New(fault.Usage, "to allow this change to the Kubernetes cluster, pass "+ConsentFlag,
				"cannot access %s without your consent to %s", task.Member.Name(), changes[i])
		}
		return nil
	}

	forEachTask(helperTasks, func(task *Task) error { return s.runInHelper(ctx, task) })
	return s.deleteTemporaryPods(context.WithoutCancel(ctx))
}

// forEachTask calls run for up to maxParallelMembers tasks at once, and stores each result
// in the task's Err.
func forEachTask(tasks []*Task, run func(*Task) error) {
	sliceutil.ForEachConcurrently(tasks, maxParallelMembers, func(_ int, task *Task) { task.Err = run(task) })
}

// runInExistingContainer tries each running container that may have kraftctl. It returns
// errNeedsHelper if none of them can run the task.
func (s *Session) runInExistingContainer(ctx context.Context, task *Task) error {
	for _, candidate := range task.Member.existingSites() {
		err := s.runAt(ctx, candidate, task)
		if errors.Is(err, errUnsuitable) || isUnusableSite(err) {
			continue
		}
		return err
	}
	return errNeedsHelper
}

// isUnusableSite reports whether an attempt failed because of its container, which may lack
// kraftctl, have an older version of it, or have exited in the meantime.
func isUnusableSite(err error) bool {
	failure, isReported := errors.AsType[*commandError](err)
	if !isReported || isDenied(err) {
		return false
	}
	return !failure.isFromAgent() || failure.isAgentTooOld()
}

// runAt runs the agent for a task in one container with kubectl exec.
func (s *Session) runAt(ctx context.Context, at site, task *Task) error {
	call, err := task.prepare(at.container)
	if err != nil {
		return err
	}
	if closer, ok := call.stdin.(io.Closer); ok {
		defer closer.Close()
	}

	execCtx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	args := []string{"exec", at.pod, "--container=" + at.container.Name, "--stdin", "--", at.executable, AgentCommand}
	args = append(args, call.args...)
	err = s.Client.stream(execCtx, task.Member.Address.Namespace, args, call.stdin, call.stdout)
	if err != nil && errors.Is(execCtx.Err(), context.DeadlineExceeded) {
		return fault.New(fault.Failure,
			"check whether a volume of the pod is unresponsive, or increase --remote-timeout",
			"kraftctl did not finish in pod %s within %s", at.pod, s.Timeout)
	}
	return err
}

// imageFor returns the image for a member's helper, or "" if there is none.
func (s *Session) imageFor(member *Member) string {
	return cmp.Or(s.Image, member.KraftctlImage())
}

// checkHelper returns why no helper can be started for a task, or nil.
func (s *Session) checkHelper(task *Task) error {
	member := task.Member
	if err := member.checkHelperCanStart(task.mayProvision); err != nil {
		return err
	}

	// There is no default image, because whoever controlled its name could read the volumes.
	if s.imageFor(member) == "" {
		owner := member.Name()
		if claims := member.claimNames(); len(claims) > 0 {
			owner += " (claim " + text.And(claims) + ")"
		}
		return fault.New(fault.Usage, "pass --image with a kraftctl image that the cluster can pull",
			"cannot access the volumes of %s without a container image of kraftctl", owner)
	}
	return nil
}

// runInHelper starts a temporary pod or an ephemeral container, and runs the task in it.
func (s *Session) runInHelper(ctx context.Context, task *Task) error {
	member := task.Member
	name, err := s.newHelperName()
	if err != nil {
		return err
	}
	if task.access == writeAccess && member.needsTemporaryPod() {
		if err := s.awaitUnmount(ctx, member); err != nil {
			return err
		}
	}
	lifetime := s.StartTimeout + s.Timeout
	h := member.newHelper(name, s.imageFor(member), task.access, lifetime)

	target := member.Address
	if member.needsTemporaryPod() {
		target.Name = name
		err = s.createTemporaryPod(ctx, target, member.temporaryPod(name, h))
	} else {
		err = s.Client.addEphemeralContainer(ctx, target, h)
	}
	if err != nil {
		return err
	}

	if err := s.awaitHelper(ctx, target, h); err != nil {
		return err
	}

	err = s.runAt(ctx, site{pod: target.Name, container: &h.container, executable: imageExecutable}, task)
	if failure, ok := errors.AsType[*commandError](err); ok && failure.isAgentTooOld() {
		return fault.New(fault.Usage, "use --image to select the version that is installed on this machine",
			"kraftctl in image %s is too old to access the volumes of pod %s", s.imageFor(member), member.Name())
	}
	return err
}

// awaitUnmount waits until no deleted temporary pod mounts a claim of the member, but at most for
// StartTimeout. The kubelet applies fsGroup to a local volume only if no other pod has mounted it, so
// a new volume would stay unwritable (observed on Kubernetes 1.34).
func (s *Session) awaitUnmount(ctx context.Context, member *Member) error {
	isMembersClaim := func(v volume) bool {
		return v.PersistentVolumeClaim != nil && slices.Contains(member.claimNames(), v.PersistentVolumeClaim.ClaimName)
	}
	isUnmounting := func(p *pod) bool {
		return p.Metadata.DeletionTimestamp != nil && slices.ContainsFunc(p.Spec.Volumes, isMembersClaim)
	}

	for started := s.Now(); s.Now().Sub(started) < s.StartTimeout; {
		const selector = "--selector=" + managedByLabel + "=kraftctl"
		pods, err := getAll[pod](ctx, s.Client, member.Address.Namespace, "pods", selector)
		if err != nil || !slices.ContainsFunc(pods, isUnmounting) {
			return err
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
	}
	return nil
}

// newHelperName returns a random name such as kraftctl-1a2b3c4d.
func (s *Session) newHelperName() (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var random [4]byte
	if _, err := io.ReadFull(s.Rand, random[:]); err != nil {
		return "", err
	}
	return "kraftctl-" + hex.EncodeToString(random[:]), nil
}

// createTemporaryPod creates a pod, and records it for deleteTemporaryPods.
func (s *Session) createTemporaryPod(ctx context.Context, target Address, manifest map[string]any) error {
	data, err := json.Marshal(manifest)
	if err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}

	// An interrupt must not cancel the request, because the pod could then appear after the
	// cleanup has run. A failed request may also have created the pod, unless it was denied.
	_, err = s.Client.request(context.WithoutCancel(ctx), target.Namespace, data, "create", "--filename=-")
	if !isDenied(err) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.temporaryPods = append(s.temporaryPods, target)
	}
	return err
}

// deleteTemporaryPods deletes the pods that the session has created, without waiting for
// them to stop.
func (s *Session) deleteTemporaryPods(ctx context.Context) error {
	byNamespace := map[string][]string{}
	for _, p := range s.temporaryPods {
		byNamespace[p.Namespace] = append(byNamespace[p.Namespace], p.Name)
	}
	s.temporaryPods = nil

	var failures []error
	for namespace, names := range byNamespace {
		if err := s.Client.deletePods(ctx, namespace, names); err != nil {
			failures = append(failures, err)
		}
	}
	return errors.Join(failures...)
}

// deletePods deletes temporary pods of one namespace. It retries after a failure, because a
// repeated Ctrl-C also interrupts kubectl.
func (c *Client) deletePods(ctx context.Context, namespace string, names []string) error {
	deleteArgs := slices.Concat([]string{"delete", "pods"}, names)

	// A kuberc can make kubectl ask first. Without an answer, kubectl deletes nothing and exits with
	// 0. An explicit flag overrides only that preference, and every supported kubectl has it.
	noWaitArgs := slices.Concat(deleteArgs, []string{"--ignore-not-found", "--wait=false", "--interactive=false"})

	var err error
	for range deleteAttempts {
		_, err = c.request(ctx, namespace, nil, noWaitArgs...)
		if err == nil {
			return nil
		}
		if isDenied(err) {
			break
		}
	}
	return fault.New(fault.Failure, "run '"+c.ShellCommand(namespace, deleteArgs...).String()+"'",
		"cannot delete the temporary pod %s: %s", text.And(names), err.Error())
}
