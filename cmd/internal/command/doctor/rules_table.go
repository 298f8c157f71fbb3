package doctor

import "github.com/kraftctl/kraftctl/internal/finding"

var (
	damagedLeader = finding.Register(finding.Rule{
		Slug: "damaged-leader", Severity: finding.Error,
		What: "The active controller returns metadata records that cannot be decoded.",
		Why:  "The controller may fail to restart, and a controller with a new disk may be unable to catch up.",
		Fix: "Run 'kraftctl inspect verify' on the log directory of each controller. Replace the corrupt disk " +
			"only after you have found an intact metadata log on another node or in a backup.",
	})
	nodeStopped = finding.Register(finding.Rule{
		Slug: "node-stopped", Severity: finding.Error,
		What: "A node is not running, and its server log ends with an error.",
		Why:  "The last errors in the server log usually show why the node stopped.",
		Fix:  "Pass the error message to 'kraftctl explain' to see its cause and fix.",
	})
	controllers = finding.Register(finding.Rule{
		Slug: "controllers", Severity: finding.Error,
		What: "The controller quorum has no leader, or some controllers are unreachable or lagging.",
		Why:  "Without an active controller, cluster metadata cannot change and brokers cannot start.",
		Fix:  "Start the controllers that are down. Run 'kraftctl quorum status' to see the state of each controller.",
	})
	nodeLog = finding.Register(finding.Rule{
		Slug: "node-log", Severity: finding.Error,
		What: "A server log contains an error. 'kraftctl doctor' reads the logs that you pass to it, and the " +
			"logs of running nodes that are not ready or not in sync.",
		Why: "The error usually shows why the node is not working.",
		Fix: "Pass the error message to 'kraftctl explain' to see its cause and fix.",
	})
	notReady = finding.Register(finding.Rule{
		Slug: "not-ready", Severity: finding.Error,
		What: "A node is unreachable, or is running but not ready to serve requests.",
		Why:  "The node cannot serve clients or other nodes until it is ready.",
		Fix: "If the node is stopped, start it. Otherwise, look for errors in its server log. Then run " +
			"'kraftctl ready' to check again.",
	})
	advertised = finding.Register(finding.Rule{
		Slug: "advertised-address", Severity: finding.Error,
		What: "A broker is unreachable at the address in its advertised.listeners.",
		Why: "After bootstrapping, clients connect to the address in advertised.listeners. Clients that cannot " +
			"reach that address cannot use the broker.",
		Fix: "Correct advertised.listeners on the broker, or fix name resolution on the machine that cannot reach it.",
	})
	brokerDown = finding.Register(finding.Rule{
		Slug: "broker-down", Severity: finding.Warning,
		What: "A broker is unreachable, fenced or not registered, so its replicas are unavailable.",
		Why: "Partitions without a leader are unavailable, and partitions below min.insync.replicas reject writes " +
			"with acks=all.",
		Fix: "Start the broker, or reassign its partitions to other brokers.",
	})
	edited = finding.Register(finding.Rule{
		Slug: "edited-configuration", Severity: finding.Warning,
		What: "A broker's configuration file was changed after the broker started.",
		Why:  "Kafka reads the file only at startup, so the change will not take effect until the next restart.",
		Fix:  "Restart the broker to apply the change, or revert the file.",
	})
	overridden = finding.Register(finding.Rule{
		Slug: "overridden-configuration", Severity: finding.Warning,
		What: "A dynamic broker config overrides a value in the broker's configuration file.",
		Why:  "Dynamic configs take precedence, so the value in the file has no effect.",
		Fix: "Run 'kafka-configs.sh --describe --all' to see both values, then delete the dynamic config or " +
			"update the file.",
	})
	controllersAddress = finding.Register(finding.Rule{
		Slug: "broker-for-controller", Severity: finding.Error,
		What: "A controller address in a node's configuration file points to a broker listener.",
		Why:  "A node cannot join the cluster through a broker listener, so it will never become ready.",
		Fix: "Set controller.quorum.bootstrap.servers to the addresses of the controllers. They usually listen on " +
			"port 9093.",
	})
	replicasBehind = finding.Register(finding.Rule{
		Slug: "replicas-not-in-sync", Severity: finding.Warning,
		What: "A broker is running, but some of its replicas are not catching up with their leaders.",
		Why:  "The partitions are under-replicated. If another broker stops, the partitions may reject writes.",
		Fix:  "If the broker has just started, wait. Otherwise, check its server log for disk and authentication errors.",
	})
	tooFewBrokers = finding.Register(finding.Rule{
		Slug: "internal-topic-needs-brokers", Severity: finding.Error,
		What: "The replication factor for __consumer_offsets or __transaction_state is higher than the number of " +
			"brokers, so Kafka cannot create the topic.",
		Why: "Clients that use consumer groups or transactions wait indefinitely.",
		Fix: "Lower offsets.topic.replication.factor and transaction.state.log.replication.factor, or add more " +
			"brokers.",
	})
	replicas = finding.Register(finding.Rule{
		Slug: "replicas", Severity: finding.Warning,
		What: "The replicas in a broker's log directories do not match the assignments in the cluster metadata.",
		Why:  "A broker serves only the replicas that the cluster metadata assigns to it.",
		Fix:  "Run 'kraftctl inspect disks' on the log directory to list the affected replicas.",
	})
)
