package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/access/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file accesses the volumes of pods. That can require a helper: an ephemeral container or
// a temporary pod that runs kraftctl. Helpers change the Kubernetes cluster, so they need the
// user's consent.

// RunOnVolumes runs tasks on the volumes of pods, and sets their results. If that requires
// helper containers, it first announces them and obtains the user's consent.
func (k *Kubernetes) RunOnVolumes(ctx context.Context, tasks []*kube.Task) error {
	ctx, stop := k.env.Interruptible(ctx)
	defer stop()

	endStep := k.env.Console.BeginStep("Accessing the volumes of the pods")
	defer endStep()

	session := &kube.Session{
		StartTimeout: cmp.Or(k.StartTimeout, kube.DefaultStartTimeout),
		Client:       &k.Client,
		Image:        k.Image,
		Timeout:      cmp.Or(k.timeouts.Remote, transport.DefaultTimeout),
		Rand:         k.env.Rand,
		Now:          k.env.Now,
		Confirm:      func(changes []string) bool { return k.confirmHelpers(ctx, changes) },
	}
	if err := session.Run(ctx, tasks); err != nil {
		// Errors of the tasks are in Task.Err. Run fails only if it cannot delete a temporary pod.
		k.env.Console.WarnAbout(err,
			"The temporary pod will exit by itself, but Kubernetes will list it until you delete it.")
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure,
			"run the command again. kraftctl has deleted its temporary pods, unless a warning above says otherwise",
			"interrupted while accessing the volumes of the pods")
	}
	return nil
}

// confirmHelpers lists the changes, and reports whether the user allows them, either with a flag or at
// a prompt. Consent lasts for the rest of the command. A command can visit a volume several times,
// but announces its helper only once.
func (k *Kubernetes) confirmHelpers(ctx context.Context, changes []string) bool {
	changes = sliceutil.Reject(changes, func(change string) bool { return slices.Contains(k.confirmed, change) })
	if len(changes) == 0 {
		return true
	}
	if !k.AllowsHelpers && !k.env.Console.IsInteractive() {
		return false
	}

	items := sliceutil.Map(changes, func(change string) string { return "- " + change })
	k.env.Console.Note("to access the pods' volumes, kraftctl will make these Kubernetes changes:", items...)
	const explanation = "kraftctl deletes its temporary pods afterward.\n" +
		"An ephemeral container exits by itself, but stays listed until its pod is deleted."
	if !k.AllowsHelpers && !k.env.Console.Confirm(ctx.Done(), explanation) {
		return false
	}
	k.AllowsHelpers = true
	k.confirmed = append(k.confirmed, changes...)
	return true
}

// fetch runs "kraftctl backup" on the volumes of the pods of downloads, and sets their results.
func (k *Kubernetes) fetch(ctx context.Context, downloads []*download) error {
	if len(downloads) == 0 {
		return nil
	}

	tasks := make([]*kube.Task, len(downloads))
	for i, d := range downloads {
		member, err := k.findMember(d.address)
		if err != nil {
			return err
		}
		tasks[i] = kube.CollectTask(member, d.spool)
	}
	if err := k.RunOnVolumes(ctx, tasks); err != nil {
		return err
	}

	for i, d := range downloads {
		name := tasks[i].Member.Name()
		d.machine = "pod " + name
		d.err = tasks[i].Err

		// Name the pod, unless the error already does.
		if d.err != nil && !strings.Contains(d.err.Error(), name) {
			d.err = fmt.Errorf("cannot read the volumes of %s: %w", d.machine, d.err)
		}
	}
	return nil
}
