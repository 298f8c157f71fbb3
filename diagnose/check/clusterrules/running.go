// This file has the rules that the health checks report.

package clusterrules

import (
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// NodeDown is the rule for a node that is not running, whatever its roles.
var NodeDown = finding.Register(finding.Rule{
	Slug:     "node-down",
	Severity: finding.Warning,
	Impact:   finding.Outage,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			StaleLeader, MetadataLost, quorum.TwoLeaders, BrokersLockedOut,
		},
		OnNode:   []*finding.Rule{NodeStopped, ServerLogError, NotReady, AdvertisedAddress},
		AnyError: finding.OfSameNode,
	},
	What: "A node that is both a broker and a voter is down: the broker is fenced or unreachable, and the quorum " +
		"leader no longer hears from the voter. The finding is an error if clients are affected.",
	Why: "The node's replicas are unavailable, and the quorum tolerates fewer failures.",
	Fix: "Start the node.\n" + LostBrokerFix,
})

// BrokerDown is the rule for a broker that is fenced or cannot be reached.
var BrokerDown = finding.Register(finding.Rule{
	Slug:     "broker-down",
	Severity: finding.Warning,
	Impact:   finding.Outage,
	// A broker that cannot reach the quorum leader is fenced, although it is running.
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			StaleLeader, MetadataLost, quorum.TwoLeaders, BrokersLockedOut,
			ControllerAddressUnusable,
		},
		OnNode:   []*finding.Rule{NodeStopped, ServerLogError, NotReady, AdvertisedAddress},
		AnyError: finding.OfSameNode,
	},
	What: "A broker is down, starting, shutting down or fenced, so its replicas are unavailable.",
	Why: "Partitions without a leader are unavailable, and partitions below min.insync.replicas reject writes " +
		"with acks=all.",
	Fix: "If the broker is down, start it.\n" + LostBrokerFix,
})

// LostBrokerFix is the general form of [nodes.adviceForLostBroker].
const LostBrokerFix = "If the broker is permanently lost, run 'kraftctl doctor' on the running cluster, which " +
	"prints the next step."

// NotReady is the rule for a node that does not serve requests.
var NotReady = finding.Register(finding.Rule{
	Slug:      "node-not-ready",
	Severity:  finding.Error,
	Impact:    finding.Degraded,
	IsSymptom: true,
	// The usual fix for a node that is down is a start, which would destroy a last copy of the metadata.
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			ControllersUnavailable, StaleLeader, NoVoters, NoLeader, MetadataLost,
			quorum.TwoLeaders, BrokersLockedOut, ControllerAddressUnusable,
		},
		OnNode:   []*finding.Rule{NodeStopped, ServerLogError},
		AnyError: finding.OfSameNode,
	},
	Effects: finding.Effects{OnNode: quorum.VoterRules},
	What:    "A node is unreachable, or is running but not ready to serve requests.",
	Why:     "The node cannot serve clients or other nodes until it is ready.",
	Fix: "If the node is stopped, start it. Otherwise, look for errors in its server log.\nRun " +
		"'kraftctl ready' to check again.",
})

// ReplicasNotInSync is the rule for a running broker that is missing from some ISRs.
var ReplicasNotInSync = finding.Register(finding.Rule{
	Slug:      "replicas-not-in-sync",
	Severity:  finding.Warning,
	Impact:    finding.Degraded,
	IsSymptom: true,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			quorum.TwoLeaders, BrokersLockedOut, BrokerLoginRefused, ConnectionRejected,
			LeaderUnreachable, &rules.AdvertisedCollision.Rule, &rules.SecurityProtocolDiffers.Rule,
			&rules.InterBrokerListenerDiffers.Rule, &rules.AdvertisedLocalhost.Rule,
		},
		OnNode:   []*finding.Rule{NodeStopped, ServerLogError, NotReady, RepeatedFencing, RepeatedISRChanges},
		AnyError: finding.OfSameNode,
	},
	What: "A broker is running, but some of its replicas are not catching up with their leaders. If brokers are " +
		"missing from each other's ISRs, the finding names the broker that is part of every such pair.",
	Why: "The partitions are under-replicated. If another broker stops, the partitions may reject writes.",
	Fix: "Unless the broker has just started, check its server log for disk and authentication errors, and its " +
		"connections to the other brokers.",
})

// PartitionUnavailable is the rule for partitions that are offline or reject writes.
var PartitionUnavailable = finding.Register(finding.Rule{
	Slug:      "partition-unavailable",
	Severity:  finding.Error,
	Impact:    finding.Outage,
	IsSymptom: true,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			NodeDown, BrokerDown, NotReady, StaleLeader, quorum.TwoLeaders, BrokersLockedOut,
			ControllerAddressUnusable,
		},
	},
	What: "A partition has no leader, or has fewer in-sync replicas than min.insync.replicas.",
	Why:  BrokerDown.Why,
	Fix:  "Start or repair the brokers that have the partition's other replicas.",
})

// ControllersUnavailable is the rule for a quorum in which no leader answers.
var ControllersUnavailable = finding.Register(finding.Rule{
	Slug:      "quorum-unavailable",
	Severity:  finding.Error,
	Impact:    finding.Outage,
	IsSymptom: true,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{MetadataLost, StrimziClusterID, ControllerAddressUnusable},
		AnyError:  finding.OfController,
	},
	// The file of a finding is that of the node whose settings were used for the query.
	Effects: finding.Effects{InCluster: quorum.VoterRules, NotOfItsNode: true},
	What:    "The controller quorum has no leader, or some controllers are unreachable or lagging.",
	Why:     "Without a leader, metadata cannot change and brokers cannot start.",
	Fix:     "Start the controllers that are down.\nRun 'kraftctl quorum status' to see the state of each controller.",
})

// BrokersLockedOut is the rule for ACLs that deny the requests of brokers.
var BrokersLockedOut = finding.Register(finding.Rule{
	Slug:     "acl-locks-out-brokers",
	Severity: finding.Error,
	Impact:   finding.Outage,
	Effects:  finding.Effects{InCluster: []*finding.Rule{&rules.NotAuthorized.Rule}},
	What:     "The ACLs of a running cluster deny ClusterAction to the principal that the brokers use.",
	Why:      "Brokers without ClusterAction cannot replicate partitions or send heartbeats to the controllers.",
	Fix:      rules.AddSuperUsersFix + "\nRestart the nodes, unless you revert the ACL change instead.",
})

// AdvertisedAddress is the rule for an advertised address that does not lead to its broker.
var AdvertisedAddress = finding.Register(finding.Rule{
	Slug:     "advertised-address-unreachable",
	Severity: finding.Error,
	Impact:   finding.Outage,
	Causes: finding.Causes{
		OnNode:   []*finding.Rule{NodeStopped, ServerLogError, NotReady, &rules.SecurityProtocolDiffers.Rule},
		AnyError: finding.OfSameNode,
	},
	What: "A broker is unreachable at the address in its advertised.listeners.",
	Why: "After bootstrapping, clients connect to the address in advertised.listeners. Clients that cannot " +
		"reach that address cannot use the broker.",
	Fix: "Correct advertised.listeners on the broker, or fix name resolution on the machine that cannot reach it.",
})

// ControllerAddressUnusable is the rule for a controller's registered address that other nodes cannot
// use.
var ControllerAddressUnusable = finding.Register(finding.Rule{
	Slug:     "controller-address-unusable",
	Severity: finding.Error,
	What: "The voter set lists a controller at another node's address, or at a loopback address although the " +
		"cluster runs on several machines.",
	Why: "Other nodes cannot reach such a controller when it becomes the leader. Running brokers are then fenced, " +
		"and elections can fail.",
	Fix: "Correct the controller listener in advertised.listeners, and restart the controller.",
})

// ConnectionRejected is the rule for a handshake that fails with settings that should work.
var ConnectionRejected = finding.Register(finding.Rule{
	Slug:     "connection-rejected",
	Severity: finding.Error,
	// The files of both sides give a more precise finding.
	Causes: finding.Causes{InCluster: []*finding.Rule{Certificate}},
	What: "A TLS handshake with a controller or broker fails, although kraftctl uses the keystore, truststore and " +
		"security protocol in a node's own configuration, or client settings that other brokers accept.",
	Why: "The node's own connections to that server fail in the same way. Existing connections keep working " +
		"until they are closed, so the fault may appear only after a restart.",
	Fix: "Correct the certificate, the truststore or listener.security.protocol.map, and restart the node that " +
		"you changed.",
})

// RepeatedFencing is the rule for a broker that keeps being fenced.
var RepeatedFencing = finding.Register(finding.Rule{
	Slug:      "repeated-fencing",
	Severity:  finding.Warning,
	Impact:    finding.Degraded,
	IsSymptom: true,
	What: "A broker was fenced at least 3 times in the last hour without a controlled shutdown, most recently in " +
		"the last 15 minutes. Crashes count, and so do pauses. Kafka does not record the controlled shutdown of a " +
		"broker that leads no partitions, so such a restart counts only if it follows a crash or is too quick for " +
		"a clean restart. For files, the times are measured from the end of the metadata log.",
	Why: "The controller fences a broker whose heartbeats stop for broker.session.timeout.ms. Each time, the " +
		"broker's partitions change their leaders or go offline.",
	Fix: "Check the broker for crashes, long garbage collection pauses and CPU throttling, and check its " +
		"connection to the controllers.",
})

// RepeatedISRChanges is the rule for a broker that keeps leaving the ISR.
var RepeatedISRChanges = finding.Register(finding.Rule{
	Slug:      "repeated-isr-changes",
	Severity:  finding.Warning,
	Impact:    finding.Degraded,
	IsSymptom: true,
	Causes:    finding.Causes{OnNode: []*finding.Rule{RepeatedFencing}},
	What: "A running broker left and rejoined the ISR at least 3 times in the last hour, most recently in the last " +
		"15 minutes. Restarts, fencing and reassignments do not count. For files, the times are measured from the " +
		"end of the metadata log.",
	Why: "A leader removes a follower that has not caught up for replica.lag.time.max.ms. Writes with acks=all " +
		"stall until then, and fail while the ISR is smaller than min.insync.replicas.",
	Fix: "Check the disks, the garbage collection pauses and the network of the follower and of the partitions' " +
		"leaders.",
})

// StrimziClusterID is the rule for a Strimzi cluster whose ID differs from that on its disks.
var StrimziClusterID = finding.Register(finding.Rule{
	Slug:     "strimzi-cluster-id-differs",
	Severity: finding.Error,
	Effects:  finding.Effects{Keys: []string{ClusterIDKey}},
	What: "The volume of a Strimzi node has a different cluster ID than the operator expects. This happens when the " +
		"Kafka resource and its pools are created again over their old claims, because the operator generates a " +
		"new cluster ID without reading the volumes.",
	Why: "Kafka does not start with another ID, and does not change the volume.",
	Fix: "Run 'kraftctl doctor' on the cluster. If all volumes have the same ID, and the pools include all the " +
		"old controllers, it prints the commands that restore that ID.",
})

// NodeStopped is the rule for a stopped node whose server log ends with an error.
var NodeStopped = finding.Register(finding.Rule{
	Slug:     "node-stopped",
	Severity: finding.Error,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{MetadataLost},
		AnyError:  finding.OfSameNode,
	},
	What: "A node is not running, and its server log ends with an error.",
	Why:  "The last errors in the server log usually show why the node stopped.",
	Fix:  "Pass the error message to 'kraftctl explain' to see its cause and fix.",
})

// ServerLogError is the rule for an error in a server log.
var ServerLogError = finding.Register(finding.Rule{
	Slug:     "server-log-error",
	Severity: finding.Error,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			ControllersUnavailable, StaleLeader, NoVoters, NoLeader, MetadataLost,
			quorum.TwoLeaders, BrokersLockedOut,
		},
		OnNode:   []*finding.Rule{NodeStopped},
		AnyError: finding.OfSameNode,
	},
	What: "A server log contains an error. 'kraftctl doctor' reads the logs that you pass to it, and the " +
		"logs of running nodes that are not ready or not in sync.",
	Why: "The error usually shows why the node is not working.",
	Fix: "Pass the error message to 'kraftctl explain' to see its cause and fix.",
})

// LeaderUnreachable is the rule for a partition leader from which its followers cannot fetch.
var LeaderUnreachable = finding.Register(finding.Rule{
	Slug:     "partition-leader-unreachable",
	Severity: finding.Error,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			&rules.SecurityProtocolDiffers.Rule, &rules.InterBrokerListenerDiffers.Rule,
			&rules.AdvertisedLocalhost.Rule,
		},
	},
	What: "All partitions with out-of-sync replicas are led by the same broker. That broker's inter-broker " +
		"listener may be unreachable.",
	Why: "Followers fetch from the leader's inter-broker listener. If they cannot connect, they fall out of sync. " +
		"Kafka does not replace the leader, because the leader can still reach the controllers.",
	Fix: "Check that the other brokers can resolve and connect to the advertised address of the leader's " +
		"inter-broker listener.\nIf they cannot, correct the firewall or advertised.listeners.",
})

// ClusterIDKey is the key of a finding about a pod that has exited because of its cluster ID.
const ClusterIDKey = "cluster.id"

// AdvertisingRules concern only clients, so they never explain why a node is not running.
var AdvertisingRules = []*finding.Rule{
	&rules.AdvertisedCollision.Rule,
	&rules.AdvertisedLocalhost.Rule,
	&rules.AdvertisedMissing.Rule,
	&rules.AdvertisedUnroutable.Rule,
}

// TooFewBrokersRules report a replication factor that exceeds the number of brokers. The linter
// counts the brokers in the files, and coordinators.InternalTopicsCheck counts the registered ones.
var TooFewBrokersRules = []*finding.Rule{
	&rules.ConsumerGroupsCannotWork.Rule,
	&rules.ReplicationFactorExceedsBrokers.Rule,
}
