package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// This file names the kraftctl command for words that kraftctl does not accept: the commands and
// flags of Kafka's tools, kraftctl's former spellings, and natural guesses. None of them is an
// alias, so each command has only one spelling in scripts.

// An equivalent is the hint for an unknown subcommand or flag.
type equivalent struct {
	// words are the subcommands and flags that the hint is for, separated by spaces. The names
	// of Kafka's tools have no "kafka-" prefix and no ".sh" suffix.
	words string

	// with limits the hint to command lines that also have one of these arguments.
	with string

	// hint must be right for every plausible meaning of the words. If kraftctl cannot do what
	// the user wants, the hint begins with that fact.
	hint string
}

// changeFlags are the flags with which Kafka's tools change topics and other resources.
const changeFlags = "--create --alter --delete --add --remove --add-config --delete-config --execute --cancel " +
	"--renew --expire"

// The hints that several commands share.
const (
	resourceHint = "pass the resource as an argument, as in "
	changeHint   = "kraftctl only reads topics, configurations, ACLs and users; to change them, use Kafka's " +
		"tools, such as kafka-topics.sh, kafka-configs.sh, kafka-acls.sh or kafka-reassign-partitions.sh"
	quorumStatusHint = "run 'kraftctl quorum status kafka://HOST:PORT' to show the leader, the voters and their lag"
	addHint          = "to add a voter, run 'kraftctl quorum add-controller -c FILE' on the controller's machine"
	removeHint       = "to remove a voter, run 'kraftctl quorum remove-controller kafka://HOST:PORT --node ID'"
	restartHint      = "kraftctl does not restart nodes; run 'kraftctl restart-order kafka://HOST:PORT' to print " +
		"the order for a rolling restart, and add --next to print only the next node"
	dumpHint = "run 'kraftctl inspect dump PATH...' to print the records of a metadata log or an internal topic; " +
		"the decoder is selected automatically"
	verifyHint  = "run 'kraftctl inspect verify DIR' to check a metadata log and its indexes for corruption"
	restoreHint = "run 'kraftctl recover plan BACKUP' to plan the restore of a backup; it changes nothing"
	impactHint  = "run 'kraftctl inspect impact DIR --down ID' to predict what happens if nodes stop"
	shareHint   = "run 'kraftctl doctor DIR --html FILE' to create a report without secrets"
	shellHint   = "run 'kraftctl inspect shell DIR', where DIR is a log directory or a snapshot file"
)

// equivalents maps the path of a command to the hints that apply to it. The first match is used.
var equivalents = map[string][]equivalent{
	"kraftctl": slices.Concat(kafkaTools, formerCommands, guesses),
	"kraftctl quorum": {
		{words: "describe list ls show info check health voters leader lag", hint: quorumStatusHint},
		{words: "--status --replication", hint: quorumStatusHint},
		{words: "join add add-voter", hint: addHint},
		{words: "leave remove rm delete remove-voter", hint: removeHint},
		{
			words: "upgrade dynamic migrate",
			hint: "run 'kraftctl quorum make-dynamic' to convert a static quorum permanently, or " +
				"'kraftctl preflight DIR --kafka-version VERSION' to check an upgrade of Kafka",
		},
	},
	"kraftctl quorum status": {
		{words: "--status --replication --human-readable", hint: "remove the flag; " + quorumStatusHint},
	},
	"kraftctl quorum add-controller": {
		{words: "--bootstrap-server --bootstrap-controller", hint: addHint + "; FILE has the quorum's address"},
	},
	"kraftctl quorum remove-controller": {
		{
			words: "--controller-id -i --controller-directory-id -d",
			hint:  removeHint + "; kraftctl looks up the directory ID",
		},
		{
			words: "--unregister",
			hint:  "kraftctl only removes the voter; to also unregister the controller, use kafka-metadata-quorum.sh",
		},
	},
	"kraftctl restart-order": {
		{words: "--rack", hint: "pass --parallel to restart the brokers of a rack together"},
		{words: "--rolling", hint: "remove --rolling; the command always plans a rolling restart"},
		{words: "--down --stop --without --broker --brokers --node --nodes", hint: impactHint},
	},
	"kraftctl backup": {
		{words: "restore", hint: restoreHint},
		{words: "create save", hint: "run 'kraftctl backup DIR --out FILE' to create a backup"},
		{words: "list", hint: "run 'kraftctl backup ls FILE' to list the contents of a backup"},
		{words: "check", hint: "run 'kraftctl backup verify FILE' to check a backup"},
		{
			words: "--redact --redacted --no-secrets --without-secrets --sanitize --mask",
			hint:  "a backup must contain the secrets so that it can be restored; " + shareHint,
		},
	},
	"kraftctl preflight": {
		{words: "--down --stop --without", hint: impactHint},
	},
	"kraftctl recover": {
		{
			words: "--from-backup --backup --restore --from",
			hint: "pass the backup as an argument and list the lost nodes, as in " +
				"'kraftctl recover plan BACKUP --dead 1,2,3'",
		},
	},
	"kraftctl random-uuid": {
		{words: "--output -o --format --json", hint: "remove the flag; the command prints only the IDs, one per line"},
	},
	"kraftctl init": {
		{
			words: "--nodes --node-count --size -n",
			hint: "pass --controllers and --brokers, and the output directory as an argument; for 3 nodes with " +
				"both roles, run 'kraftctl init --controllers 3 --brokers 3 --combined DIR'",
		},
		{
			words: "--output-dir --out-dir --output --out --dir --directory -o -d",
			hint:  "pass the output directory as an argument, as in 'kraftctl init DIR'",
		},
	},
	"kraftctl validate": {
		{words: "--disk", hint: "run 'kraftctl preflight FILE' to check a node's configuration against its disks"},
	},
	"kraftctl inspect": {
		{words: changeFlags, hint: changeHint},
		{words: "--list --describe", hint: "remove the flag; the command lists its results by default"},
		{words: "check", hint: verifyHint},
		{words: "segments files", hint: "run 'kraftctl inspect ls DIR' to list the segments and snapshots"},
		{words: "quorum", hint: quorumStatusHint + ", or 'kraftctl inspect voters DIR' to read a log directory"},
		{words: "disks", hint: "run 'kraftctl preflight DIR' before a start, or 'kraftctl doctor DIR' after a failure"},
	},
	"kraftctl inspect history": {
		{words: "--topic", hint: resourceHint + "'kraftctl inspect history DIR topic/NAME'"},
		{words: "--partition", hint: resourceHint + "'kraftctl inspect history DIR partition/TOPIC-PARTITION'"},
		{words: "--broker --broker-id", hint: resourceHint + "'kraftctl inspect history DIR broker/ID'"},
		{words: "--controller", hint: resourceHint + "'kraftctl inspect history DIR controller/ID'"},
		{words: "--node --node-id", hint: resourceHint + "broker/ID or controller/ID"},
		{words: "--user", hint: resourceHint + "'kraftctl inspect history DIR user/NAME'"},
		{words: "--feature", hint: resourceHint + "'kraftctl inspect history DIR feature/NAME'"},
	},
	"kraftctl inspect impact": {
		{words: "--rolling --parallel", hint: "run 'kraftctl restart-order DIR' to plan a rolling restart"},
	},
	"kraftctl inspect dump": {
		{
			words: "--files --cluster-metadata-decoder --offsets-decoder --transaction-log-decoder " +
				"--remote-log-metadata-decoder --share-group-state-decoder --print-data-log --deep-iteration",
			hint: "remove the flag; " + dumpHint,
		},
		{words: "--skip-record-metadata", hint: "pass --output compact to print one short line for each record"},
		{words: "--index-sanity-check --verify-index-only", hint: verifyHint},
	},
	"kraftctl inspect shell": {
		{words: "--snapshot -s --directory", hint: "remove the flag; " + shellHint},
	},
	"kraftctl inspect topics":     partitionFilters,
	"kraftctl inspect partitions": partitionFilters,
	"kraftctl inspect configs": {
		{
			words: "--entity-type --entity-name --entity-default",
			hint: "pass the type or the name as an argument, as in 'kraftctl inspect configs DIR broker'; " +
				"for users and clients, run 'kraftctl inspect quotas DIR'",
		},
	},
}

// partitionFilters has the hints for the filters of kafka-topics.sh.
var partitionFilters = []equivalent{
	{words: "--under-replicated-partitions", hint: underReplicatedHint},
	{words: "--unavailable-partitions", hint: offlineHint},
	{words: "--under-min-isr-partitions", hint: minISRHint},
	{words: "--describe", hint: describeTopicHint},
}

// The hints for the flags of kafka-topics.sh.
const (
	underReplicatedHint = "run 'kraftctl inspect partitions DIR --under-replicated'"
	offlineHint         = "run 'kraftctl inspect partitions DIR --offline'"
	minISRHint          = "run 'kraftctl doctor kafka://HOST:PORT' to find partitions below min.insync.replicas"
	describeTopicHint   = "run 'kraftctl inspect partitions DIR --topic TOPIC' to show the leaders, replicas and ISRs"
)

// kafkaTools has the hints for the names, subcommands and flags of Kafka's tools.
var kafkaTools = []equivalent{
	{
		words: "storage",
		hint: "omit the tool's name, as in 'kraftctl format', 'kraftctl info', 'kraftctl random-uuid', " +
			"'kraftctl version-mapping' or 'kraftctl feature-dependencies'",
	},

	{words: "metadata-quorum", with: "add-controller", hint: addHint},
	{words: "metadata-quorum", with: "remove-controller", hint: removeHint},
	{words: "metadata-quorum leader", hint: quorumStatusHint},
	{words: "describe", with: "--status --replication quorum", hint: quorumStatusHint},
	{words: "add-controller add-voter join", hint: addHint},
	{words: "remove-controller remove-voter leave", hint: removeHint},

	{words: "dump-log", with: "--index-sanity-check --verify-index-only", hint: verifyHint},
	{words: "dump-log --files --cluster-metadata-decoder records", hint: dumpHint},
	{words: "metadata-shell --snapshot", hint: shellHint},

	{
		words: "features feature",
		with:  "upgrade downgrade disable",
		hint: "kraftctl does not change these feature levels, so use kafka-features.sh; " +
			"run 'kraftctl inspect features DIR' to list the current levels",
	},
	{words: "features feature", with: "version-mapping", hint: "run 'kraftctl version-mapping'"},
	{words: "features feature", with: "feature-dependencies", hint: "run 'kraftctl feature-dependencies'"},
	{words: "features feature", with: "describe", hint: "run 'kraftctl inspect features kafka://HOST:PORT'"},

	{words: "cluster", with: "unregister", hint: unregisterHint},
	{words: "unregister", hint: unregisterHint},
	{words: "cluster", with: "list-endpoints", hint: endpointsHint},
	{words: "list-endpoints nodes", hint: endpointsHint},
	{words: "cluster", with: "cluster-id", hint: clusterIDHint},
	{words: "cluster-id", hint: clusterIDHint},
	{words: "cluster", hint: "run 'kraftctl status kafka://HOST:PORT' for an overview of the cluster"},

	{
		words: "topics topic configs config acls acl users user quotas quota reassign-partitions delegation-tokens",
		with:  changeFlags + " create alter delete add remove",
		hint:  changeHint,
	},
	{words: "topics topic", with: "--under-replicated-partitions", hint: underReplicatedHint},
	{words: "topics topic", with: "--unavailable-partitions", hint: offlineHint},
	{words: "topics topic", with: "--under-min-isr-partitions", hint: minISRHint},
	{words: "topics topic", with: "--describe describe", hint: describeTopicHint},
	{
		words: "reassign-partitions reassign reassignment reassignments",
		hint: "run 'kraftctl inspect partitions DIR --reassigning' to list the running reassignments; " +
			"to move replicas, use kafka-reassign-partitions.sh",
	},
	{words: "delegation-tokens", hint: "run 'kraftctl inspect tokens DIR' to list delegation tokens"},
	{
		words: "consumer-groups groups group",
		hint: "kraftctl does not query consumer groups, so use kafka-consumer-groups.sh; " +
			"'kraftctl inspect dump DIR --group GROUP' prints a group's records from a broker's disk",
	},
	{
		words: "console-consumer console-producer consume produce get-offsets delete-records leader-election log-dirs",
		hint:  "kraftctl has no equivalent command; use Kafka's own tool",
	},
}

// The hints for the subcommands of kafka-cluster.sh.
const (
	unregisterHint = "kraftctl does not unregister nodes; use 'kafka-cluster.sh unregister'"
	endpointsHint  = "run 'kraftctl inspect brokers DIR' or 'kraftctl inspect controllers DIR'"
	clusterIDHint  = "run 'kraftctl quorum status kafka://HOST:PORT' or 'kraftctl info DIR' to show the cluster ID, " +
		"or 'kraftctl random-uuid' to generate a new one"
)

// formerCommands has the hints for commands and aliases of earlier builds.
var formerCommands = []equivalent{
	{words: "collect", hint: "run 'kraftctl backup' to save a node's metadata log and list of replicas"},
	{words: "restart rolling-restart roll rollout", hint: restartHint},
	{
		words: "migrate zookeeper zk",
		hint: "kraftctl does not migrate a cluster; " +
			"run 'kraftctl migration DIR' to show the progress and next steps of a migration from ZooKeeper",
	},
	{words: "lint", hint: "run 'kraftctl validate FILE...' to check configuration files"},
	{words: "uuid", hint: "run 'kraftctl random-uuid' to generate a cluster ID or directory ID"},
	{words: "fsck", hint: verifyHint},
	{words: "tree cat", hint: "run 'kraftctl inspect state DIR [PATH]' to show the cluster metadata"},
	{
		words: "log logs",
		hint: "run 'kraftctl inspect dump DIR' to print the metadata log, or " +
			"'kraftctl explain FILE' to explain the errors in a server log",
	},
	{
		words: "get show describe list",
		hint: "run 'kraftctl status' for an overview of a cluster, or " +
			"'kraftctl inspect --help' for the resources that you can list",
	},
}

// guesses has the hints for words that users try before they read the help.
var guesses = []equivalent{
	{
		words: "health healthcheck healthy ping probe",
		hint: "run 'kraftctl status kafka://HOST:PORT' to check a cluster, or " +
			"'kraftctl ready -c FILE' to check one node",
	},
	{
		words: "check test",
		hint: "run 'kraftctl validate' to check configuration files, 'kraftctl preflight' before a start or an " +
			"upgrade, or 'kraftctl status' to check a running cluster",
	},
	{
		words: "verify",
		hint:  verifyHint + ", or 'kraftctl backup verify FILE' to check a backup",
	},
	{
		words: "config",
		hint: "run 'kraftctl validate FILE' to check a configuration file, or " +
			"'kraftctl inspect configs DIR' to list dynamic configurations",
	},
	{words: "diagnose debug troubleshoot why", hint: "run 'kraftctl doctor' to find out why a cluster is not working"},
	{
		words: "fix repair",
		hint: "run 'kraftctl doctor' to find a fault and its fix, or " +
			"'kraftctl validate FILE' to check a configuration file",
	},
	{words: "restore", hint: restoreHint},
	{
		words: "what-if whatif simulate",
		hint:  "run 'kraftctl inspect impact DIR --down ID' to predict what happens if a node stops",
	},
	{
		words: "snapshot snapshots save",
		hint: "run 'kraftctl backup' to save a node's metadata log, or " +
			"'kraftctl inspect ls DIR' to list its segments and snapshots",
	},
	{
		words: "upgrade downgrade",
		hint: "kraftctl does not install Kafka; run 'kraftctl preflight DIR --kafka-version VERSION' " +
			"to check whether the cluster can run that version",
	},
	{
		words: "start stop",
		hint: "kraftctl does not start or stop nodes; run 'kraftctl preflight FILE' before a start, or " +
			"'kraftctl inspect impact DIR --down ID' before a stop",
	},
	{words: "create alter delete", with: "topic topics acl acls user users", hint: changeHint},
	{
		words: "generate new setup bootstrap",
		hint: "run 'kraftctl init' to generate configuration files for a new cluster, or " +
			"'kraftctl random-uuid' to generate a cluster ID",
	},
	{words: "events", hint: "run 'kraftctl inspect timeline DIR' to show elections, ISR changes and other events"},
	{words: "metadata", hint: "run 'kraftctl inspect --help' for the commands that read the cluster metadata"},
	{words: "support-bundle", hint: shareHint},
}

// findEquivalent returns the hint for an unknown subcommand or flag of cmd, or "" if there is
// none. args are the other arguments. The hints of cmd's parents also apply, except that the
// flags of the root command do not concern its subcommands.
func findEquivalent(cmd *cobra.Command, word string, args []string) string {
	isFlag := strings.HasPrefix(word, "-")
	for scope := cmd; scope != nil; scope = scope.Parent() {
		if isFlag && scope != cmd && !scope.HasParent() {
			break
		}
		for _, e := range equivalents[scope.CommandPath()] {
			if e.matches(word, args) {
				return e.hint
			}
		}
	}
	return ""
}

// matches reports whether e applies to word in a command line that has args.
func (e equivalent) matches(word string, args []string) bool {
	if !slices.Contains(strings.Fields(e.words), word) {
		return false
	}
	isPassed := func(arg string) bool { return slices.Contains(args, arg) }
	return e.with == "" || slices.ContainsFunc(strings.Fields(e.with), isPassed)
}
