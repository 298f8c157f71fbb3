package cli

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/cmd/internal/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
)

// kubernetesState holds the flags for k8s:// arguments, and what a command has found with
// them. All scopes of an [App] share it.
type kubernetesState struct {
	client       kube.Client
	image        string
	allowHelpers bool
	startTimeout time.Duration // zero for the default

	workloads map[kube.Address]*kube.Workload

	forwarder    *kube.Forwarder // nil until a running cluster is queried
	stopWatching func()          // stops closing the forwarder on a signal
	prepared     []kube.Address  // the workloads whose first port-forwards have been opened
}

// RegisterKubernetes adds the flags that select a Kubernetes cluster.
func (app *App) RegisterKubernetes(flags *pflag.FlagSet) {
	client := &app.kubernetes.client
	flags.StringVar(&client.Context, "context", "", "kubeconfig `context` for k8s:// addresses")
	flags.StringVar(&client.Kubeconfig, "kubeconfig", "", "kubeconfig `file` for k8s:// addresses")
}

// registerHelpers adds the flags for reading the volumes of pods.
func (app *App) registerHelpers(flags *pflag.FlagSet) {
	flags.StringVar(&app.kubernetes.image, "image", "",
		"kraftctl `image` with which to access the volumes of pods (default: the pod's kraftctl image)")
	flags.BoolVar(&app.kubernetes.allowHelpers, strings.TrimPrefix(kube.ConsentFlag, "--"), false,
		"add ephemeral containers and temporary pods to access volumes, without asking")
}

// FindWorkload returns what a k8s:// address refers to. Later calls return the same state.
func (app *App) FindWorkload(argument string) (*kube.Workload, error) {
	address, err := kube.ParseAddress(argument)
	if err != nil {
		return nil, err
	}
	if known := app.kubernetes.workloads[address]; known != nil {
		return known, nil
	}
	return app.RefreshWorkload(address)
}

// RefreshWorkload reads the current state of a workload.
func (app *App) RefreshWorkload(address kube.Address) (*kube.Workload, error) {
	ctx, stop := Interruptible()
	defer stop()

	state := app.kubernetes
	if state.workloads == nil {
		state.workloads = map[kube.Address]*kube.Workload{}
		state.client.OnRun = app.logCommand
	}
	workload, err := state.client.Find(ctx, address)
	if err != nil {
		return nil, err
	}
	state.workloads[address] = workload
	return workload, nil
}

// logCommand logs the command line of a child process for --verbose.
func (app *App) logCommand(words []string) {
	app.verbose.printf("running %s", strings.Join(text.FormatEach(words, text.ShellQuote), " "))
}

// findMember returns the node of a pod's address. It prefers the workloads that have already
// been read, so that the pods of a StatefulSet do not cost further requests.
func (app *App) findMember(podAddress string) (*kube.Member, error) {
	for _, workload := range app.kubernetes.workloads {
		for _, member := range workload.Members {
			if member.Address.String() == podAddress {
				return member, nil
			}
		}
	}
	workload, err := app.FindWorkload(podAddress)
	if err != nil {
		return nil, err
	}
	return workload.Members[0], nil
}

// PodAddresses returns the address of each member of a workload.
func PodAddresses(workload *kube.Workload) []string {
	return text.FormatEach(workload.Members, func(member *kube.Member) string { return member.Address.String() })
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
	if hangup := os.Signal(syscall.SIGHUP); !signal.Ignored(hangup) {
		ctx, stop = signal.NotifyContext(ctx, hangup)
		defer stop()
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
		app.Warn(err, "The pod will exit by itself, but remain listed until you delete it.")
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure, "", "interrupted while accessing the volumes of the pods")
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

	fmt.Fprintln(app.Err, "kraftctl: note: to access the volumes, kraftctl will change the Kubernetes cluster:")
	for _, change := range changes {
		fmt.Fprintf(app.Err, "  - %s\n", text.Escape(change))
	}
	if state.allowHelpers {
		return true
	}

	// The prompt has no line break, so it must bypass the writer that wraps complete lines.
	defer app.Progress.Pause()()
	fmt.Fprint(app.rawErr, "Temporary pods are deleted afterward. An ephemeral container exits by itself, "+
		"but stays listed in its pod.\nContinue? [y/N] ")
	answers := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(app.In).ReadString('\n') // the end of the input means no
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()

	select {
	case answer := <-answers:
		state.allowHelpers = answer == "y" || answer == "yes"
	case <-interrupted:
	}
	return state.allowHelpers
}

// fetchPods is [App.FetchHosts] for the addresses of pods.
func (app *App) fetchPods(addresses []string) error {
	var tasks []*kube.Task
	var spools []*source.Spool
	for _, address := range addresses {
		member, err := app.findMember(address)
		if err != nil {
			return err
		}
		spool := source.NewSpool("")
		app.closeWithScope(spool)
		spools = append(spools, spool)
		tasks = append(tasks, kube.CollectTask(member, spool))
	}
	if err := app.RunOnVolumes(tasks); err != nil {
		return err
	}

	for i, task := range tasks {
		name := "pod " + task.Member.Name()
		err := task.Err
		if err != nil && !strings.Contains(err.Error(), task.Member.Name()) {
			err = fmt.Errorf("cannot read the volumes of %s: %w", name, err)
		}
		result := &download{address: addresses[i], machine: name, spool: spools[i], err: err}
		app.archives[addresses[i]] = app.unpack(result)
	}
	return nil
}

// ExpandWorkloads replaces each k8s://NAMESPACE/NAME in args with the addresses of its pods,
// and reads their volumes. It leaves out the pods without data, with a warning.
func (app *App) ExpandWorkloads(args []string) ([]string, error) {
	var expanded, implied []string
	for _, arg := range args {
		if !kube.IsAddress(arg) || kube.IsPodAddress(arg) {
			expanded = append(expanded, arg)
			continue
		}
		workload, err := app.FindWorkload(arg)
		if err != nil {
			return nil, err
		}
		expanded = append(expanded, PodAddresses(workload)...)
		implied = append(implied, PodAddresses(workload)...)
	}
	if len(implied) == 0 {
		return args, nil
	}
	if err := app.FetchHosts(expanded); err != nil {
		return nil, err
	}

	expanded = slices.DeleteFunc(expanded, func(address string) bool {
		isEmpty := slices.Contains(implied, address) && app.IsEmptyPod(address)
		if isEmpty {
			app.Warn(errors.New(address+" has no formatted volume"), "Continuing without this node.")
		}
		return isEmpty
	})
	if len(expanded) == 0 {
		return nil, UsageError(errors.New("none of the pods has a formatted volume"),
			"run 'kraftctl doctor' with the same address to find out why")
	}
	return expanded, nil
}

// IsEmptyPod reports whether a pod that has been fetched is known to have no Kafka data.
func (app *App) IsEmptyPod(address string) bool {
	if opened := app.archives[address]; opened != nil && opened.err == nil {
		return opened.collection.Node.IsUnformatted()
	}
	if errors.Is(app.HostError(address), kube.ErrEmptyVolume) {
		return true
	}
	member, err := app.findMember(address)
	return err == nil && member.HasNoVolume()
}
