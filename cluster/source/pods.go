package source

import (
	"cmp"
	"context"
	"fmt"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/kraftctl/kraftctl/cluster/source/kube"
	"github.com/kraftctl/kraftctl/cluster/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file accesses the volumes of pods. That can require a helper: an ephemeral container or
// a temporary pod that runs kraftctl. Helpers change the Kubernetes cluster, so they need the
// user's consent.

// RunOnVolumes runs tasks on the volumes of pods, and sets their results. If that requires
// helper containers, it first announces them and obtains the user's consent.
func (o *Opener) RunOnVolumes(ctx context.Context, tasks []*kube.Task) error {
	ctx, stop := o.env.Interruptible(ctx)
	defer stop()

	// Closing the terminal must not leave temporary pods behind either.
	if !signal.Ignored(syscall.SIGHUP) {
		var stopOnHangup context.CancelFunc
		ctx, stopOnHangup = signal.NotifyContext(ctx, syscall.SIGHUP)
		defer stopOnHangup()
	}

	endStep := o.env.Console.BeginStep("Accessing the volumes of the pods")
	defer endStep()

	session := &kube.Session{
		StartTimeout: cmp.Or(o.Kubernetes.StartTimeout, kube.DefaultStartTimeout),
		Client:       &o.Kubernetes.Client,
		Image:        o.Kubernetes.Image,
		Timeout:      cmp.Or(o.Hosts.Timeout, transport.DefaultTimeout),
		Rand:         o.env.Rand,
		Now:          o.env.Now,
		Confirm:      func(changes []string) bool { return o.confirmHelpers(ctx, changes) },
	}
	if err := session.Run(ctx, tasks); err != nil {
		// Errors of the tasks are in Task.Err. Run fails only if it cannot delete a temporary pod.
		o.env.Console.WarnAbout(err,
			"The temporary pod will exit by itself, but Kubernetes will list it until you delete it.")
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure,
			"run the command again. kraftctl has deleted its temporary pods, unless a warning above says otherwise",
			"interrupted while accessing the volumes of the pods")
	}
	return nil
}

// confirmHelpers reports whether the user allows the changes. A command can visit a volume several
// times, but announces its helper only once.
func (o *Opener) confirmHelpers(ctx context.Context, changes []string) bool {
	state := o.Kubernetes
	changes = sliceutil.Reject(changes, func(change string) bool { return slices.Contains(state.confirmed, change) })
	if len(changes) > 0 && !o.env.Console.ConfirmHelpers(ctx.Done(), changes) {
		return false
	}
	state.confirmed = append(state.confirmed, changes...)
	return true
}

// fetchPods runs "kraftctl backup" on the volumes of the pods with the given addresses, and
// stores each pod's archive or error in o.archives.
func (o *Opener) fetchPods(ctx context.Context, addresses []string) error {
	if len(addresses) == 0 {
		return nil
	}

	tasks := make([]*kube.Task, len(addresses))
	spools := make([]*inputfs.Spool, len(addresses))
	for i, address := range addresses {
		member, err := o.findMember(address)
		if err != nil {
			return err
		}
		spools[i] = inputfs.NewSpool("")
		o.CloseWithScope(spools[i])
		tasks[i] = kube.CollectTask(member, spools[i])
	}
	if err := o.RunOnVolumes(ctx, tasks); err != nil {
		return err
	}

	for i, address := range addresses {
		o.archives[address] = o.unpackTask(tasks[i], spools[i], address)
	}
	return nil
}

// unpackTask opens the collection that a finished task has written to spool. If the task has
// failed, the result holds an error that names the pod.
func (o *Opener) unpackTask(task *kube.Task, spool *inputfs.Spool, address string) *openedArchive {
	machine := "pod " + task.Member.Name()
	if task.Err == nil {
		return o.unpackCollection(spool, address, machine)
	}

	// Name the pod, unless the error already does.
	err := task.Err
	if !strings.Contains(err.Error(), task.Member.Name()) {
		err = fmt.Errorf("cannot read the volumes of %s: %w", machine, err)
	}
	return &openedArchive{err: err}
}
