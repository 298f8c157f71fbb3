// This file has the rules that the simulated start reports.

package clusterrules

import (
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// NoLeader is the rule for controllers that cannot elect a leader.
var NoLeader = finding.Register(finding.Rule{
	Slug:     "quorum-cannot-elect-leader",
	Severity: finding.Error,
	Impact:   finding.Outage,
	What:     "The controllers that are being started cannot elect a leader.",
	Why:      "Without an active controller, brokers cannot start and cluster metadata cannot change.",
	Fix:      "Start a majority of the voters and make sure that they can connect to each other.",
})

// NoVoters is the rule for a quorum whose voters are not defined anywhere.
var NoVoters = finding.Register(finding.Rule{
	Slug:     "quorum-without-voters",
	Severity: finding.Error,
	Impact:   finding.Outage,
	What: "A quorum has no voters, because controller.quorum.voters is not set and no controller was formatted " +
		"with initial voters. " +
		"controller.quorum.bootstrap.servers only lists addresses to contact; it does not define voters.",
	Why: "No leader will be elected and brokers will not open their ports, but Kafka will not log an error.",
	Fix: "For a static quorum, set controller.quorum.voters on every node.\nFor a new dynamic quorum, run " +
		"'kraftctl preflight' with the controllers' configuration files, which prints how to create the first voter.",
})

// StaleLeader is the rule for a controller that can be elected without all of the metadata.
var StaleLeader = finding.Register(finding.Rule{
	Slug:     "leader-lacks-metadata",
	Severity: finding.Error,
	Impact:   finding.Danger,
	Causes:   finding.Causes{InCluster: []*finding.Rule{loadrules.VotersChanged}},
	What: "A controller with an empty, corrupt or stale metadata log could be elected leader. This can happen " +
		"after you restore a VM snapshot. The rule also reports a single node that has replicas but has lost its " +
		"metadata log; see 'kraftctl help lost-metadata-log'.",
	Why: "The cluster would lose the missing metadata records, and brokers would mark the replicas of the " +
		"missing topics as stray.",
	Fix: "Do not start the controller.\nRun 'kraftctl doctor' with the log directories of all nodes to see which " +
		"nodes can start.",
})

// MetadataLost is the rule for a running quorum that lacks metadata which the cluster once had.
var MetadataLost = finding.Register(finding.Rule{
	Slug:     "metadata-lost",
	Severity: finding.Error,
	Impact:   finding.MetadataLoss,
	Causes:   finding.Causes{InCluster: []*finding.Rule{loadrules.VotersChanged}},
	Effects: finding.Effects{
		InCluster: append([]*finding.Rule{
			&rules.ConsumerGroupsCannotWork.Rule, &rules.ReplicationFactorExceedsBrokers.Rule,
		}, quorum.VoterRules...),
	},
	What: "The controllers have started a new metadata history, or have lost topics that a node still has. This " +
		"happens if a majority of the voters starts with empty disks or is restored from an old backup, and if " +
		"a disk returns to a cluster that was rebuilt with the same ID. " +
		"For Strimzi, the finding is a warning if only the ages of the claims suggest the loss.",
	Why: "A node that follows the controllers discards its own metadata log, which may be the only copy. A broker " +
		"then marks the replicas of the missing topics as stray.",
	Fix: "Do not start or restart any node, and do not recreate the topics.\nRun 'kraftctl doctor' on each node to " +
		"find a metadata log that still has the topics.\nIf the loss was an accident, pass that log or a backup to " +
		"'kraftctl recover plan'.",
})

// SnapshotDiverged is the rule for a snapshot with records that the cluster has replaced.
var SnapshotDiverged = finding.Register(finding.Rule{
	Slug:     "snapshot-diverged",
	Severity: finding.Error,
	Impact:   finding.Danger,
	What: "A node's metadata snapshot contains records that its own log or the quorum leader does not have. This " +
		"happens if a node returns after the quorum was recovered or restored from an older copy. The rule also " +
		"reports a log that has other records than the leader at the same offsets and epochs.",
	Why: "Kafka truncates the log, but keeps the snapshot and loads it. The node then has other partition leaders " +
		"and ISRs than the cluster, and logs no error. If it becomes the quorum leader, writes can fail.",
	Fix: "Keep the node stopped.\nRun 'kraftctl doctor' with the node's configuration file, while the quorum has " +
		"a leader, to get the steps for this node.",
})

// NodeReplaced is the rule for a machine whose node ID now belongs to another machine.
var NodeReplaced = finding.Register(finding.Rule{
	Slug:     "node-replaced",
	Severity: finding.Error,
	Impact:   finding.Danger,
	What: "Another process uses the node's ID, or has taken it over with other disks or another address after a " +
		"recovery. The finding is a warning if the metadata only suggests a replacement, or if the old machine " +
		"has registered again and its replacement is not running.",
	Why: "The old disks lack everything that the replacement has acknowledged. If the node is a controller, both " +
		"machines can also vote, so a network partition can produce two leaders.",
	Fix:       "Keep Kafka stopped on the old machine, and disable its service.",
	HelpTopic: "returned-nodes",
})

// EmptyDisk is the rule for a node that may have lost its disk.
var EmptyDisk = finding.Register(finding.Rule{
	Slug:     "empty-disk",
	Severity: finding.Error,
	What: "A node has an empty disk that may replace a lost one, or a controller has lost its metadata log. No " +
		"active controller is available to confirm that the node can safely start without its data.",
	Why: "A broker with an empty disk can become a partition's leader, and the other replicas then delete their " +
		"records. A controller with an empty disk can help to elect a leader that lacks committed metadata.",
	Fix: "Start the nodes that still have their data, then run 'kraftctl ensure' again.\n" +
		"If at least half of the controllers have lost their metadata logs, see 'kraftctl recover --help'.",
	HelpTopic: "lost-quorum",
})

// LogDirectoryOffline is the rule for a log directory that Kafka treats as a failed disk.
var LogDirectoryOffline = finding.Register(finding.Rule{
	Slug:     "log-directory-offline",
	Severity: finding.Error,
	What:     "A broker cannot read a required file in a log directory, so it takes the whole directory offline.",
	Why: "The replicas in the directory go offline. The broker shuts down if the directory is its only log " +
		"directory or contains the metadata log.",
	Fix: "Repair the file with the command that 'kraftctl preflight' prints.\nNever just rename or delete the " +
		"leader-epoch-checkpoint of a tiered partition, because Kafka then deletes its records in remote storage.",
})

// Certificate is the rule for a certificate that a node cannot load, or that others reject.
var Certificate = finding.Register(finding.Rule{
	Slug:     "certificate-invalid",
	Severity: finding.Error,
	What: "A listener's TLS certificate is missing, unreadable, expired or about to expire, does not match the " +
		"host name, or is not trusted by other nodes.",
	Why: "A node that cannot load its certificate fails to start. Connections that reject a certificate fail " +
		"with \"SSL handshake failed\".",
	Fix: "Correct the keystore or its settings, renew the certificate, or add the signing CA to the truststore.",
})

// BrokerLoginRefused is the rule for a broker that other brokers do not accept.
var BrokerLoginRefused = finding.Register(finding.Rule{
	Slug:     "broker-authentication-failed",
	Severity: finding.Error,
	What:     "A broker cannot authenticate to other brokers on the inter-broker listener.",
	Why:      "The broker serves clients, but its replicas fall behind and the partitions become under-replicated.",
	Fix: "Configure the same credentials for the inter-broker listener on all brokers, then restart the " +
		"brokers that you changed.",
})
