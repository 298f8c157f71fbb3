package command

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// HasConnectionFlags reports whether cmd has any of the flags that [ConnectionHelp] describes.
func HasConnectionFlags(cmd *cobra.Command) bool {
	return slices.ContainsFunc(cli.ConnectionFlags, func(name string) bool { return cmd.Flag(name) != nil })
}

// hideConnectionFlags removes the connection flags from the help of cmd and its subcommands. It
// is called only to print help, because the shell does not complete hidden flags.
func hideConnectionFlags(cmd *cobra.Command) {
	for _, name := range cli.ConnectionFlags {
		if flag := cmd.Flag(name); flag != nil {
			flag.Hidden = true
		}
	}
	for _, sub := range cmd.Commands() {
		hideConnectionFlags(sub)
	}
}

// ConnectionHelp is the text of "kraftctl help connection".
const ConnectionHelp = `Many commands can read a running cluster or the disks of other machines.
Pass an address in place of a log directory:

  kafka://HOST:PORT[,HOST:PORT]   the controllers or brokers of a running cluster
  ssh://[USER@]HOST[:PORT]/PATH   a node's disks on another host (see 'kraftctl help ssh')
  k8s://NAMESPACE/NAME            nodes on Kubernetes (see 'kraftctl help kubernetes')
  @NAME                           a saved cluster (see below)

The following flags have the same meaning in every command. A command accepts only the flags for the
kinds of addresses that it reads.

Running cluster:
  --bootstrap-controller HOST:PORT  Connect through this controller. Same as the argument kafka://HOST:PORT.
  --bootstrap-server HOST:PORT      Connect through this broker (-b). Same as the argument kafka://HOST:PORT.
  --command-config FILE             Client properties file with TLS and SASL settings, as in Kafka's tools.
  --broker-command-config FILE      Override --command-config for broker listeners.
  --controller-command-config FILE  Override --command-config for controller listeners. 'ensure' and
                                    'recover' do not have these two overrides.
  --resolve HOST:PORT=ADDRESS:PORT  Map an advertised address to a reachable one (repeatable).
  --timeout DURATION                Maximum time to wait for a connection or a response (default 5s).
                                    'status' and 'doctor' wait at most 24 times as long in total.

Other hosts:
  --remote-command COMMAND          Command that starts kraftctl on ssh:// hosts (default: kraftctl).
  --remote-timeout DURATION         Maximum time to read the disks of one host or pod (default 5m).

Kubernetes:
  --namespace NAMESPACE             Use the cluster in this namespace (-n). Same as k8s://NAMESPACE.
  --context NAME                    Context in the kubeconfig file, as in kubectl.
  --kubeconfig FILE                 Path of the kubeconfig file, as in kubectl.
  --image IMAGE                     kraftctl image for helper containers (default: the pod's kraftctl image).
  --allow-helper-containers         Add ephemeral containers and temporary pods without asking.
  --allow-operator-identity         Connect to a Strimzi cluster as its operator, which is a super user,
                                    without asking.

Saved clusters:
  Write NAME.KEY=VALUE lines in ~/.config/kraftctl/clusters.properties, and pass @NAME as the address.
  On macOS, use ~/Library/Application Support instead of ~/.config, and on Windows, %AppData%.

    prod.address=kafka://broker1:9092,broker2:9092
    prod.command-config=${HOME}/kafka/prod.properties
    staging.address=k8s://kafka/shop

  The other keys are kafka-version and the flags above, except for those that stand for an address.
  A flag overrides its key. 'recover' and the commands that change the quorum ignore the allow- keys.

If you pass no address, file or directory, a command that only reads uses the first of these:
  1. bootstrap.servers in the file of --command-config
  2. the default cluster (see 'kraftctl help environment')
  3. the Kafka process on this machine
'backup' uses only the first. 'ready' and 'restart-order --next' use none.

Examples:
  kraftctl status @prod
  kraftctl status kafka://controller1:9093 --command-config client.properties
  kraftctl inspect topics --bootstrap-controller controller1:9093
  kraftctl quorum status kafka://controller1:9093 --resolve controller1:9093=localhost:19093
`
