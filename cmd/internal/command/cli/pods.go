package cli

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source/transport"
)

// This file accesses the volumes of pods. That can require a helper: an ephemeral container or
// a temporary pod that runs kraftctl. Helpers change the Kubernetes cluster, so they need the
// user's consent.

// registerHelpers adds the flags for reading the volumes of pods.
func (app *App) registerHelpers(flags *pflag.FlagSet) {
	flags.StringVar(&app.kubernetes.image, "image", "",
		"container `image` that runs kraftctl to access pod volumes (default: the pod's kraftctl image)")
	flags.BoolVar(&app.kubernetes.allowHelpers, strings.TrimPrefix(kube.ConsentFlag, "--"), false,
		"do not ask before adding an ephemeral container or a temporary pod to access a pod's volumes")
}

// LimitHelperStart sets how long to wait for a helper container, for a command that is still
// useful without the volumes.
func (app *App) LimitHelperStart(timeout time.Duration) {
	app.kubernetes.startTimeout = timeout
}

// RunOnVolumes runs tasks on the volumes of pods, and sets their results. If that requires
// helper containers, it first announces them and obtains the user's consent.
func (app *App) RunOnVolumes(tasks []*kube.Task) error {
	ctx, stop := Interruptible()
	defer stop()

	// Closing the terminal must not leave temporary pods behind either.
	if !signal.Ignored(syscall.SIGHUP) {
		var stopOnHangup context.CancelFunc
		ctx, stopOnHangup = signal.NotifyContext(ctx, syscall.SIGHUP)
		defer stopOnHangup()
	}

	session := &kube.Session{
		StartTimeout: cmp.Or(app.kubernetes.startTimeout, kube.DefaultStartTimeout),
		Client:       &app.kubernetes.client,
		Image:        app.kubernetes.image,
		Timeout:      cmp.Or(app.hosts.timeout, transport.DefaultTimeout),
		Rand:         app.Rand,
		Confirm:      func(changes []string) bool { return app.confirmHelpers(ctx.Done(), changes) },
	}
	if err := session.Run(ctx, tasks); err != nil {
		// Errors of the tasks are in Task.Err. Run fails only if it cannot delete a temporary pod.
		app.Warn(err, "The temporary pod will exit by itself, but Kubernetes will list it until you delete it.")
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure,
			"run the command again. kraftctl has deleted its temporary pods, unless a warning above says otherwise",
			"interrupted while accessing the volumes of the pods")
	}
	return nil
}

// confirmHelpers lists the changes to the Kubernetes cluster, and reports whether the user
// allows them, either with a flag or at a prompt. Consent lasts for the rest of the command.
func (app *App) confirmHelpers(interrupted <-chan struct{}, changes []string) bool {
	state := app.kubernetes
	if !state.allowHelpers && !app.isInteractive() {
		return false
	}

	fmt.Fprintln(app.Err, "kraftctl: note: to access the pods' volumes, kraftctl will make these Kubernetes changes:")
	for _, change := range changes {
		fmt.Fprintf(app.Err, "  - %s\n", text.Escape(change))
	}
	if !state.allowHelpers {
		state.allowHelpers = app.promptForHelpers(interrupted)
	}
	return state.allowHelpers
}

// promptForHelpers asks on the terminal whether to start helpers. It returns false if
// interrupted is closed before the user answers.
func (app *App) promptForHelpers(interrupted <-chan struct{}) bool {
	resume := app.Progress.Pause()
	defer resume()

	// The prompt has no line break, so it must bypass the writer that wraps complete lines.
	fmt.Fprint(app.rawErr, "kraftctl deletes its temporary pods afterward.\n"+
		"An ephemeral container exits by itself, but stays listed until its pod is deleted.\nContinue? [y/N] ")
	answers := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(app.In).ReadString('\n') // the end of the input means no
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()

	select {
	case answer := <-answers:
		return answer == "y" || answer == "yes"
	case <-interrupted:
		return false
	}
}

// fetchPods runs "kraftctl collect" on the volumes of the pods with the given addresses, and
// stores each pod's archive or error in app.archives.
func (app *App) fetchPods(addresses []string) error {
	if len(addresses) == 0 {
		return nil
	}

	tasks := make([]*kube.Task, len(addresses))
	spools := make([]*inputfs.Spool, len(addresses))
	for i, address := range addresses {
		member, err := app.findMember(address)
		if err != nil {
			return err
		}
		spools[i] = inputfs.NewSpool("")
		app.closeWithScope(spools[i])
		tasks[i] = kube.CollectTask(member, spools[i])
	}
	if err := app.RunOnVolumes(tasks); err != nil {
		return err
	}

	for i, address := range addresses {
		app.archives[address] = app.unpackTask(tasks[i], spools[i], address)
	}
	return nil
}

// unpackTask opens the collection that a finished task has written to spool. If the task has
// failed, the result holds an error that names the pod.
func (app *App) unpackTask(task *kube.Task, spool *inputfs.Spool, address string) *openedArchive {
	machine := "pod " + task.Member.Name()
	if task.Err == nil {
		return app.unpackCollection(spool, address, machine)
	}

	// Name the pod, unless the error already does.
	err := task.Err
	if !strings.Contains(err.Error(), task.Member.Name()) {
		err = fmt.Errorf("cannot read the volumes of %s: %w", machine, err)
	}
	return &openedArchive{err: err}
}
