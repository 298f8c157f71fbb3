package inspection

import (
	"github.com/kraftctl/kraftctl/inspect/views"
)

// viewCommands defines the commands that list cluster resources, in the order of the help.
var viewCommands = []viewCommand{
	{
		View:     views.Topics,
		short:    "List topics",
		example:  " --under-replicated",
		nameHelp: "a topic name or topic ID",
	},
	{
		View:     views.Partitions,
		short:    "List partitions",
		example:  " --topic orders --offline",
		nameHelp: "a topic name, a topic ID, or the ID of a log directory that has a replica",
	},
	{
		View:        views.Brokers,
		short:       "List brokers",
		brokerUsage: "show only the broker with this `ID`",
		nameHelp:    "a broker ID, a rack, or a state such as fenced",
	},
	{
		View:  views.Controllers,
		short: "List controllers",
		nameHelp: "a controller's node ID, or a state (active, standby, not-a-voter or unknown).\n" +
			"A controller that was removed from the quorum stays registered, and is listed as not-a-voter",
	},
	{
		View:     views.Voters,
		short:    "List the voters of the controller quorum",
		nameHelp: "a voter's node ID or directory ID.\nThe LEADER column has no value if the leader is unknown",
	},
	{
		View:             views.Configs,
		short:            "List dynamic configurations",
		example:          " --topic 'orders-*'",
		brokerUsage:      "show only the configurations of the broker with this `ID`, and the defaults for all brokers",
		hasEffectiveFlag: true,
		nameHelp: "a resource type (such as topic), a resource name, a configuration key or a value.\n" +
			"A leading topic or broker limits the other names to that type, as in 'topic orders'.\n" +
			"A topic or a broker also selects the cluster-wide defaults",
	},
	{
		View:  views.Quotas,
		short: "List client quotas",
		nameHelp: "a user name, a client ID, an IP address, or a quota such as producer_byte_rate.\n" +
			"A user, a client ID or an IP address also selects the default quotas of its type",
	},
	{
		View:     views.Users,
		short:    "List SCRAM credentials",
		example:  " --show-secrets",
		nameHelp: "a user name, or a mechanism such as SCRAM-SHA-512",
	},
	{
		View:  views.ACLs,
		short: "List ACLs",
		nameHelp: "a user (alice or User:alice), permission, operation, resource type or name, host or ACL ID.\n" +
			"A topic or a user also selects the prefixed and wildcard ACLs that apply to it",
	},
	{
		View:     views.Features,
		short:    "List finalized and supported feature levels",
		nameHelp: "a feature name, such as metadata.version",
	},
	{
		View:     views.Tokens,
		short:    "List delegation tokens",
		nameHelp: "a token ID, or an owner, requester or renewer (alice or User:alice)",
	},
}
