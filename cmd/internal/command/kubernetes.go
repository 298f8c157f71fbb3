package command

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/source"
)

// multiVolumeCommands lists the commands for which k8s://NAMESPACE/NAME stands for the
// volumes of all pods of the workload, such as a StatefulSet. doctor and recover are not
// listed, because they expand the address themselves.
var multiVolumeCommands = []string{
	"kraftctl inspect bundle",
	"kraftctl inspect compare",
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

	switch {
	case slices.Contains(multiVolumeCommands, cmd.CommandPath()):
		resolveBeforeRun(cmd, app.ExpandWorkloads)
	case isInspectCommand(cmd):
		resolveBeforeRun(cmd, func(args []string) ([]string, error) {
			return resolveSinglePods(app, args)
		})
	}
}

// isInspectCommand reports whether cmd is inspect or one of its subcommands.
func isInspectCommand(cmd *cobra.Command) bool {
	if cmd.Name() == "inspect" {
		return true
	}
	return cmd.HasParent() && cmd.Parent().Name() == "inspect"
}

// resolveBeforeRun makes cmd run with the arguments that resolve returns.
func resolveBeforeRun(cmd *cobra.Command, resolve func(args []string) ([]string, error)) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		resolved, err := resolve(args)
		if err != nil {
			return err
		}
		return run(cmd, resolved)
	}
}

// resolveSinglePods returns a copy of args in which each k8s://NAMESPACE/NAME that names a
// pod is replaced with k8s://NAMESPACE/pod/NAME, the address of the pod's volumes. A suffix
// @POINT, which selects a point in the log, is kept.
func resolveSinglePods(app *cli.App, args []string) ([]string, error) {
	resolved := slices.Clone(args)
	for i, arg := range args {
		if !source.IsWorkload(arg) {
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

		pod := workload.Members[0]
		resolved[i] = pod.Address.String()
		if point != "" {
			resolved[i] += "@" + point
		}
	}
	return resolved, nil
}
