package command

import _ "embed"

var (
	// ansibleHelp is a playbook whose comments explain it, so that users can redirect it to a file.
	//
	//go:embed help_ansible.yml
	ansibleHelp string

	//go:embed help_terraform.txt
	terraformHelp string
)

// helpTopics has the topics of "kraftctl help TOPIC" that are not in package docs. usage.tmpl
// lists them in the top-level help.
var helpTopics = map[string]string{
	"exit-codes":  exitCodesHelp,
	"environment": environmentHelp,
	"ssh":         sshHelp,
	"kubernetes":  kubernetesHelp,
	"ansible":     ansibleHelp,
	"terraform":   terraformHelp,
}

const rootHelp = `kraftctl formats, validates, inspects and recovers the storage of Apache Kafka nodes that run in
KRaft mode. It is a single binary that does not need a JVM.

Run 'kraftctl COMMAND --help' for a command's flags and examples, or 'kraftctl help COMMAND' for its
full description.`

// rootExamples has one example for each of the four main jobs.
const rootExamples = `  kraftctl random-uuid                        # generate a cluster ID
  kraftctl format -c server.properties -t ID  # format a new node
  kraftctl validate configs/                  # find mistakes in configurations
  kraftctl inspect timeline /var/lib/kafka    # show what happened in a cluster`

const exitCodesHelp = `kraftctl commands use these exit codes:

  0  Success. A command that checks something has done so, and has found no harm.
     'kraftctl ready' also exits with code 0 if a broker's state is "unknown".
  1  The command ran and found problems, or the node or cluster is not ready yet.
  2  The arguments or the files that they name are invalid, or the evidence for an answer is missing.
  3  The request conflicts with the current state, such as the data on disk. Nothing was changed.
  4  The command could not finish, for example because of an I/O error or an interrupt.

'kraftctl ensure' exits with code 0 even if it warns that Kafka will fail to start. With --strict, a
warning causes exit code 3; 'kraftctl help ensure' lists the exceptions.

Run 'kraftctl help COMMAND' for details about one command.

When kraftctl is run under the name of a Kafka tool, such as kafka-storage, it uses that tool's exit codes.
`

const environmentHelp = `kraftctl reads these environment variables.

Default cluster:
  KRAFTCTL_ADDRESS        Address of a running cluster: kafka://HOST:PORT, HOST:PORT, k8s://NAMESPACE/NAME or @NAME.
                          'kraftctl status', 'doctor', 'inspect', 'export', 'preflight', 'migration',
                          'quorum status' and 'restart-order' (without --next) use it if you pass no address,
                          file or directory, and then print a note. All other commands ignore it.
  KRAFTCTL_COMMAND_CONFIG Client properties file for that cluster, unless it is a saved one. If the file has
                          bootstrap.servers, KRAFTCTL_ADDRESS is optional. --command-config overrides it.
  XDG_CONFIG_HOME         Directory that contains kraftctl/clusters.properties (see 'kraftctl help connect').

Kafka installation:
  KRAFTCTL_KAFKA_VERSION  Kafka version that runs the nodes. The --kafka-version flag overrides it.
  KAFKA_HOME              Kafka installation directory. Used to find Kafka's scripts and a local node's version.
  PATH                    Searched for kafka-server-start.sh if KAFKA_HOME does not identify an installation.
  KAFKA_OPTS              JVM options of the node. Used to find the node's JAAS file
                          (-Djava.security.auth.login.config) and krb5.conf (-Djava.security.krb5.conf).
  KRB5_CONFIG             Kerberos configuration, unless KAFKA_OPTS names one. The default is /etc/krb5.conf.
  KRB5CCNAME              Kerberos ticket cache, unless the login module sets ticketCache.

Starting a node:
  KRAFTCTL_ALLOW          Comma-separated override tokens, in addition to those in --allow. When
                          'kraftctl ensure' refuses to start a node, it prints the token that
                          overrides the refusal, if there is one.

Other hosts:
  KRAFTCTL_REMOTE_COMMAND Command that starts kraftctl on ssh:// hosts. --remote-command overrides it.

Output:
  NO_COLOR                Set to any non-empty value to disable color. Overrides CLICOLOR_FORCE.
  CLICOLOR_FORCE          Set to 1 to use color even when the output is not a terminal.
  CLICOLOR                Set to 0 to disable color.
  TERM                    The value "dumb" disables color.
  COLUMNS                 Width at which to wrap text on a terminal (default: the terminal width).
                          doctor also wraps its report in a pipe or a file (default: 100).

Temporary files:
  TMPDIR                  Directory for unpacked archives and other data that is too large for memory.

kraftctl also reads the variables that your files refer to, such as ${env:NAME} in a Kafka configuration file,
and ${NAME} and COMPOSE_PROFILES for a Docker Compose file. 'kraftctl validate' reads those
variables only if you pass --resolve-references.
`

const sshHelp = `'kraftctl recover', 'doctor', 'status', 'preflight' and 'inspect' can read the disks of nodes on other
hosts. Pass an address in place of a log directory:

  ssh://[USER@]HOST[:PORT]/PATH

PATH is the absolute path of the node's server.properties, or of one log directory. Prefer the
configuration file, because it covers all of the node's log directories.

kraftctl runs 'kraftctl backup PATH' on all hosts in parallel through your ssh program, so your keys,
jump hosts and other settings in ~/.ssh/config apply. kraftctl must be installed on each host. ssh
prompts for passwords and new host keys only if you run kraftctl on a terminal, one host at a time.
You have 2 minutes for each host. To be prompted only once, add your key to the SSH agent.

Of the hosts behind one jump host, kraftctl tries one first. If the jump host denies that login, the
other hosts are skipped, because sshd blocks a client after several failures.

Flags:
  --remote-command  Command that starts kraftctl on the hosts, such as 'sudo -u kafka kraftctl'.
                    The default is $KRAFTCTL_REMOTE_COMMAND, or else kraftctl.
  --remote-timeout  Maximum time to collect one host (default 5m).
  --timeout         Maximum time to establish a connection.
  --trace           Show the ssh commands.

If a host is unreachable, denies access or does not have kraftctl:
  doctor            lists the host as not checked
  recover           prints a warning, and plans without the host's disks
  other commands    fail with exit code 4

Example:
  kraftctl doctor ssh://kafka{1,2,3}/etc/kafka/server.properties --remote-command 'sudo -u kafka kraftctl'
`

const kubernetesHelp = `kraftctl can read Kafka nodes that run on Kubernetes, even if their pods fail to start. Pass an
address in place of a log directory or a cluster address:

  k8s://NAMESPACE/NAME       a StatefulSet, a pod, or a Strimzi cluster
  k8s://NAMESPACE/pod/NAME   the volumes of one pod
  k8s://NAMESPACE            the only Kafka cluster in the namespace

To run kraftctl as 'kubectl kraft', create a link to it named kubectl-kraft in your PATH.

kraftctl accesses Kubernetes by running your kubectl. What it reads depends on the command:
  - 'doctor' reads the specification, state, logs and volumes of each pod. If Kafka is running in any
    pod, 'doctor' also queries the running cluster.
  - 'recover' and 'preflight' read the volumes of all pods. So do the 'inspect' subcommands compare,
    verify and ls.
  - All other commands query the running cluster, as they do for kafka://HOST:PORT.

To query the running cluster, kraftctl opens a port-forward to each pod that it needs. Port-forwards
are reopened when a pod is replaced, and closed on exit. If the controller listener requires TLS or
SASL, pass --command-config. A port-forward cannot reach a listener that is bound only to the pod's IP
address or host name.

For a Strimzi cluster, kraftctl can instead read the cluster's CA certificate and the operator's
identity from two Secrets. That identity is a super user, so kraftctl asks for confirmation. It keeps
the private key only in memory.

To read a pod's volume, kraftctl must run in a container that mounts the volume:
  - If a running container of the pod has the kraftctl binary, kraftctl uses that container.
  - Otherwise, kraftctl adds an ephemeral container to the pod. The container exits after a few
    minutes, but Kubernetes lists it until the pod is deleted.
  - If the PersistentVolumeClaim is not in use, kraftctl creates a temporary pod instead, and deletes
    that pod afterward.

kraftctl asks for confirmation before it adds a container or a pod. Volumes are mounted read-only,
except by 'kraftctl recover apply'.

Flags:
  -n, --namespace            Same as the argument k8s://NAMESPACE.
  --context, --kubeconfig    Select the Kubernetes cluster, as in kubectl.
  --allow-helper-containers  Add ephemeral containers and temporary pods without asking. This flag is
                             required if kraftctl does not run on a terminal.
  --allow-operator-identity  Connect to a Strimzi cluster as its operator without asking. This flag or
                             --command-config is required if kraftctl does not run on a terminal.
  --image                    kraftctl image for helper containers. The default is the kraftctl image
                             that the pod already uses, for example in an init container.
  --remote-timeout           Maximum time to read the volumes of one pod (default 5m).
  --trace                    Show the kubectl commands.

Required permissions in the namespace:
  get             configmaps, services, pods/log
  get, list       pods, statefulsets
  list            persistentvolumeclaims, events
  get, create     pods/exec, pods/portforward
  get, list       kafkas, kafkanodepools (only for Strimzi)
  list            strimzipodsets (only for Strimzi)
  get             secrets NAME-cluster-ca-cert and NAME-cluster-operator-certs (only for Strimzi)
  patch           pods/ephemeralcontainers (only for ephemeral containers)
  create, delete  pods (only for temporary pods)

kraftctl reads no other Secrets through the Kubernetes API.

Examples:
  kraftctl status -n prod
  kraftctl doctor k8s://prod/kafka
  kraftctl quorum status k8s://prod/kafka
  kraftctl backup k8s://prod/kafka --out kafka.tar.zst
  kraftctl inspect compare k8s://prod/kafka
  kraftctl recover plan k8s://prod/kafka --dead 1,2
`
