package command

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/kube"
)

// readEveryVolume lists the commands for which k8s://NAMESPACE/NAME stands for the volumes of
// all of its pods. doctor and recover expand the address themselves.
var readEveryVolume = []string{
	"kraftctl inspect bundle",
	"kraftctl inspect compare",
	"kraftctl inspect disks",
	"kraftctl inspect ls",
	"kraftctl inspect verify",
	"kraftctl preflight",
}

// acceptKubernetesAddresses replaces k8s://NAMESPACE/NAME with the addresses of pods wherever
// a command reads volumes.
func acceptKubernetesAddresses(app *cli.App, cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		acceptKubernetesAddresses(app, sub)
	}

	isInspect := cmd.Name() == "inspect" || (cmd.HasParent() && cmd.Parent().Name() == "inspect")
	var resolve func(args []string) ([]string, error)
	switch {
	case slices.Contains(readEveryVolume, cmd.CommandPath()):
		resolve = app.ExpandWorkloads
	case isInspect:
		resolve = func(args []string) ([]string, error) { return resolveSinglePods(app, args) }
	default:
		return
	}

	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		args, err := resolve(args)
		if err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// resolveSinglePods rewrites each k8s://NAMESPACE/NAME that names a pod to the explicit form,
// which means the pod's volumes.
func resolveSinglePods(app *cli.App, args []string) ([]string, error) {
	args = slices.Clone(args)
	for i, arg := range args {
		if !kube.IsAddress(arg) || kube.IsPodAddress(arg) {
			continue
		}
		address, point := cli.SplitPoint(arg)
		workload, err := app.FindWorkload(address)
		if err != nil {
			return nil, err
		}
		if workload.Kind != kube.SinglePod {
			continue
		}

		args[i] = workload.Members[0].Address.String()
		if point != "" {
			args[i] += "@" + point
		}
	}
	return args, nil
}
