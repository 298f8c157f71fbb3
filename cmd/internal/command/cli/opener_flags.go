package cli

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/access/source/transport"
)

// This file adds the flags that configure [App.Opener].

// RegisterRemote adds the flags that [source.Kafka.Connect] uses to reach a running cluster.
func (app *App) RegisterRemote(flags *pflag.FlagSet) {
	f := app.Opener.Kafka
	flags.StringVar(&f.ClientFile, "command-config", "",
		"client properties `file` with the TLS and SASL settings, as in Kafka's tools")
	flags.StringArrayVar(&f.Resolve, "resolve", nil,
		"map an advertised HOST:PORT to a reachable ADDRESS:PORT, written as `HOST:PORT=ADDRESS:PORT` (repeatable)")
	flags.DurationVar(&app.Opener.Timeouts.Connect, "timeout", kafka.DefaultTimeout,
		"maximum time to wait for a connection or a response")
}

// RegisterRoleConfigs adds the flags of a command that connects to both brokers and controllers.
func (app *App) RegisterRoleConfigs(flags *pflag.FlagSet) {
	flags.StringVar(&app.Opener.Kafka.BrokerClientFile, "broker-command-config", "",
		"client properties `file` for broker listeners only (overrides --command-config)")
	flags.StringVar(&app.Opener.Kafka.ControllerClientFile, "controller-command-config", "",
		"client properties `file` for controller listeners only (overrides --command-config)")
}

// RegisterHosts adds the flags for reading the disks of other hosts and the volumes of pods.
func (app *App) RegisterHosts(flags *pflag.FlagSet) {
	app.RegisterKubernetes(flags)
	app.registerHelpers(flags)
	flags.StringVar(&app.Opener.SSH.Command, "remote-command", "",
		"`command` that starts kraftctl on ssh:// hosts, such as 'sudo -u kafka kraftctl' (default: kraftctl)")
	flags.DurationVar(&app.Opener.Timeouts.Remote, "remote-timeout", transport.DefaultTimeout,
		"maximum time to read the disks of one host or pod")
}

// RegisterKubernetes adds the flags that select a Kubernetes cluster and connect to Kafka in it.
func (app *App) RegisterKubernetes(flags *pflag.FlagSet) {
	client := &app.Opener.Kubernetes.Client
	flags.StringVar(&client.Context, "context", "", "kubeconfig `context` for k8s:// addresses")
	flags.StringVar(&client.Kubeconfig, "kubeconfig", "", "kubeconfig `file` for k8s:// addresses")
	flags.BoolVar(&app.Opener.Kubernetes.AllowsIdentity, strings.TrimPrefix(kube.IdentityFlag, "--"), false,
		"do not ask before connecting to a Strimzi cluster as its operator, which is a super user")
}

// registerHelpers adds the flags for reading the volumes of pods.
func (app *App) registerHelpers(flags *pflag.FlagSet) {
	flags.StringVar(&app.Opener.Kubernetes.Image, "image", "",
		"container `image` that runs kraftctl to access pod volumes (default: the pod's kraftctl image)")
	flags.BoolVar(&app.Opener.Kubernetes.AllowsHelpers, strings.TrimPrefix(kube.ConsentFlag, "--"), false,
		"do not ask before adding an ephemeral container or a temporary pod to access a pod's volumes")
}

// ConnectionFlags lists the flags that 'kraftctl help connect' describes. Most commands have them, so
// the help of a command refers to that topic instead of listing them.
var ConnectionFlags = []string{
	"bootstrap-controller", "bootstrap-server", "command-config", "broker-command-config",
	"controller-command-config", "resolve", "timeout", "remote-command", "remote-timeout", "context", "kubeconfig",
	"namespace", "image", "allow-helper-containers", "allow-operator-identity",
}
