package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// This file names the kraftctl command for the commands and flags of Kafka's tools, and for a few tasks
// that have no command of the same name. An exact synonym needs no hint: make it an alias of the command,
// or add it to flagBySynonym.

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
	changeHint = "kraftctl only reads topics, configurations, ACLs and users; to change them, use Kafka's " +
		"tools, such as kafka-topics.sh, kafka-configs.sh, kafka-acls.sh or kafka-reassign-partitions.sh"
	quorumStatusHint = "run 'kraftctl quorum status kafka://HOST:PORT' to show the leader, the voters and their lag"
	addHint          = "to add a voter, run 'kraftctl quorum add-controller -c FILE' on the controller's machine"
	removeHint       = "to remove a voter, run 'kraftctl quorum remove-controller kafka://HOST:PORT --node ID'"
	dumpHint         = "run 'kraftctl inspect dump PATH...' to print the records of a metadata log or an " +
		"internal topic; the decoder is selected automatically"
	verifyHint  = "run 'kraftctl inspect verify DIR' to check a metadata log and its indexes for corruption"
	restoreHint = "run 'kraftctl recover plan BACKUP' to plan the restore of a backup; it changes nothing"
	shellHint   = "run 'kraftctl inspect shell DIR', where DIR is a log directory or a snapshot file"
)

// metadataVersionFlag is for the commands that select a metadata.version with --release-version.
var metadataVersionFlag = equivalent{
	words: "--metadata-version --metadata.version",
	hint:  "use --release-version, which accepts a Kafka version (3.9) or a metadata.version (3.9-IV0)",
}

// equivalents maps the path of a command to the hints that apply to it. The first match is used.
var equivalents = map[string][]equivalent{
	"kraftctl": slices.Concat(kafkaTools, tasks),
	"kraftctl format": {
		{words: "--log-dir --log-dirs", hint: "use --set log.dirs=DIR"},
		metadataVersionFlag,
	},
	"kraftctl ensure":               {metadataVersionFlag},
	"kraftctl version-mapping":      {metadataVersionFlag},
	"kafka-storage format":          {metadataVersionFlag},
	"kafka-storage version-mapping": {metadataVersionFlag},
	"kraftctl quorum": {
		{words: "--status --replication", hint: quorumStatusHint},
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
	"kraftctl init": {
		{words: "--output -o", hint: "remove the flag, and pass the directory as an argument"},
	},
	"kraftctl backup": {
		{words: "restore", hint: restoreHint},
	},
	"kraftctl inspect": {
		{words: changeFlags, hint: changeHint},
		{words: "--list --describe", hint: "remove the flag; the command lists its results by default"},
	},
	"kraftctl inspect dump": {
		{
			words: "--files --cluster-metadata-decoder --offsets-decoder --transaction-log-decoder " +
				"--remote-log-metadata-decoder --share-group-state-decoder --print-data-log --deep-iteration",
			hint: "remove the flag; " + dumpHint,
		},
		{words: "--skip-record-metadata", hint: "pass --no-data to omit the record payloads"},
		{words: "--index-sanity-check --verify-index-only", hint: verifyHint},
	},
	"kraftctl inspect shell": {
		{words: "--snapshot -s --directory", hint: "remove the flag; " + shellHint},
	},
	"kraftctl inspect topics":     {{words: "--describe", hint: describeTopicHint}},
	"kraftctl inspect partitions": {{words: "--describe", hint: describeTopicHint}},
	"kraftctl inspect configs": {
		{
			words: "--entity-type --entity-name --entity-default",
			hint: "pass the type or the name as an argument, as in 'kraftctl inspect configs DIR broker'; " +
				"for users and clients, run 'kraftctl inspect quotas DIR'",
		},
	},
}

// The hints for the flags of kafka-topics.sh.
const (
	underReplicatedHint = "run 'kraftctl inspect partitions DIR --under-replicated'"
	offlineHint         = "run 'kraftctl inspect partitions DIR --offline'"
	minISRHint          = "run 'kraftctl inspect partitions DIR --under-min-isr'"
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
	{words: "metadata-quorum", hint: quorumStatusHint},
	{words: "describe", with: "--status --replication quorum", hint: quorumStatusHint},
	{words: "add-controller", hint: addHint},
	{words: "remove-controller", hint: removeHint},

	{words: "dump-log", with: "--index-sanity-check --verify-index-only", hint: verifyHint},
	{words: "dump-log --files --cluster-metadata-decoder", hint: dumpHint},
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
	{words: "list-endpoints", hint: endpointsHint},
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

// tasks has the hints for tasks in which the choice of the wrong command is costly.
var tasks = []equivalent{
	{words: "restore", hint: restoreHint},
	{
		words: "upgrade downgrade",
		hint: "kraftctl does not install Kafka; run 'kraftctl preflight DIR --kafka-version VERSION' " +
			"to check whether the cluster can run that version",
	},
	{
		words: "check",
		hint: "run 'kraftctl validate' to check configuration files, 'kraftctl preflight' before a start or an " +
			"upgrade, or 'kraftctl status' to check a running cluster",
	},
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

// EquivalentFlagHint returns the hint for the first flag in args that has an equivalent in cmd,
// or "" if there is none. It is for the drop-ins, which do not use cobra's parser.
func EquivalentFlagHint(cmd *cobra.Command, args []string) string {
	for _, arg := range args {
		name, _, _ := strings.Cut(arg, "=")
		if hint := findEquivalent(cmd, name, nil); hint != "" {
			return hint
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
