package quorum

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
)

// The rules about the health of a quorum. Their texts appear in findings and in the rule
// documentation.
var (
	// OtherDisk is the rule for a running controller whose disk is not the one in the voter set.
	OtherDisk = finding.Register(finding.Rule{
		Slug:     "voter-rejoined-with-new-disk",
		Severity: finding.Warning,
		Impact:   finding.Degraded,
		Causes:   finding.Causes{AnyError: finding.OfController},
		What: "In a dynamic quorum, a controller is running with a different directory ID than the one that the " +
			"quorum has recorded for that voter. This happens when the controller's disk is replaced or " +
			"reformatted.",
		Why:   "The controller replicates the metadata log but cannot vote, so the quorum tolerates fewer failures.",
		Fix:   "Run 'kraftctl quorum add-controller -c FILE' on the controller, with its configuration file.",
		Risky: risky.AddVoter,
	})

	ruleNeverVotes = finding.Register(finding.Rule{
		Slug:     "controller-is-observer",
		Severity: finding.Warning,
		Causes:   finding.Causes{AnyError: finding.OfController},
		What: "In a dynamic quorum, a controller is running but has not been added as a voter. It only replicates " +
			"the metadata log, as an observer.",
		Why: "An observer adds no fault tolerance. If the quorum has a single voter and its disk is lost, no " +
			"leader can be elected.",
		Fix: "Unless you are decommissioning the controller, run 'kraftctl quorum add-controller -c FILE' on it, " +
			"with its configuration file.",
		Risky: risky.AddVoter,
	})

	// VoterBehind is the rule for a voter that is down or has not caught up.
	VoterBehind = finding.Register(finding.Rule{
		Slug:      "voter-behind",
		Severity:  finding.Warning,
		Impact:    finding.Degraded,
		IsSymptom: true,
		Causes: finding.Causes{
			OnNode:   []*finding.Rule{OtherDisk},
			AnyError: finding.OfController,
		},
		What: "A controller that is a voter has fallen behind the quorum leader in replicating the metadata log, " +
			"or has not contacted the current leader at all.",
		Why: "A lagging voter cannot take over as leader and does not count toward the majority that commits " +
			"metadata records.",
		Fix: "If the controller is down, start it.\nIf it is running, look for connection or disk errors in its " +
			"server log.",
	})

	ruleLoading = finding.Register(finding.Rule{
		Slug:     "leader-loading",
		Severity: finding.Warning,
		Impact:   finding.Degraded,
		Causes:   finding.Causes{AnyError: finding.OfController},
		What: "A controller has been elected quorum leader, but is still loading the metadata log and does not " +
			"serve requests yet.",
		Why: "Brokers cannot register and metadata cannot change until loading finishes. Loading a million " +
			"partitions takes about a minute.",
		Fix: "Wait for the leader to finish loading, and do not stop any other node in the meantime.",
	})

	ruleStalled = finding.Register(finding.Rule{
		Slug:      "quorum-stalled",
		Severity:  finding.Error,
		Impact:    finding.Outage,
		IsSymptom: true,
		Causes:    finding.Causes{AnyError: finding.OfController},
		What: "The quorum leader answers, but does not commit records. Either a majority of the voters has just " +
			"stopped following the leader, or the active controller hangs.",
		Why: "Metadata cannot change, so brokers cannot start and partitions cannot get new leaders.",
		Fix: "Start the controllers that are down.\nIf all controllers are running, look for errors in the server " +
			"log of the quorum leader.",
	})

	ruleNoSpare = finding.Register(finding.Rule{
		Slug:      "no-spare-voter",
		Severity:  finding.Warning,
		Impact:    finding.Degraded,
		IsSymptom: true,
		Causes: finding.Causes{
			InCluster: []*finding.Rule{OtherDisk, VoterBehind},
			AnyError:  finding.OfController,
		},
		What: "So many voters are down or lagging that the remaining voters are only just a majority of the " +
			"controller quorum, for example 2 of 3.",
		Why: "If one more voter fails, the quorum will lose its majority and become unavailable.",
		Fix: "Start the voters that are down, and do not stop another controller until they have caught up.",
	})

	ruleUnreachable = finding.Register(finding.Rule{
		Slug:      "controller-unreachable",
		Severity:  finding.Warning,
		Impact:    finding.Degraded,
		IsSymptom: true,
		Causes: finding.Causes{
			InCluster: []*finding.Rule{OtherDisk, VoterBehind},
			AnyError:  finding.OfController,
		},
		What: "kraftctl cannot connect to a controller at the address that the other nodes use for that " +
			"controller.",
		Why: "Other nodes use the same address, so they cannot reach the controller either.",
		Fix: "If the controller is down, start it.\nOtherwise, make sure that its controller listener uses the " +
			"reported host and port.",
	})

	// SecondCluster is the rule for controllers that belong to, or would form, another cluster.
	SecondCluster = finding.Register(finding.Rule{
		Slug:     "second-cluster",
		Severity: finding.Warning,
		What: "One of the cluster's controller addresses leads to a controller that belongs to a separate quorum " +
			"with its own leader. It is an error if the addresses that you pass, or those in a node's " +
			"configuration, lead to different clusters.",
		Why: "Nodes that bootstrap from that address will join the wrong cluster or fail to join.",
		Fix: "Correct the controller addresses in the configuration files.",
	})

	// TwoLeaders is the rule for a cluster in which two quorums are running.
	TwoLeaders = finding.Register(finding.Rule{
		Slug:     "two-leaders",
		Severity: finding.Error,
		Impact:   finding.MetadataLoss,
		// Correcting the voters on one side without this rule's advice could lose the wrong side's metadata.
		Effects: finding.Effects{
			InCluster: []*finding.Rule{SecondCluster},
			Keys:      []string{"controller.quorum.voters"},
		},
		What: "Two controllers of one cluster are both quorum leaders, each with its own voters (split brain). " +
			"This can happen after you change controller.quorum.voters or format a controller with --standalone. " +
			"The rule also reports addresses of two deployments that have the same cluster ID and node IDs.",
		Why: "Each leader accepts metadata changes that the other leader does not see. The changes on one side " +
			"will be lost, including the topics that were created there.",
		Fix: "Stop creating topics and changing configurations, and do not restart any node yet.\nRun 'kraftctl " +
			"doctor' with the addresses of both leaders. It compares their metadata logs and prints the next step.",
	})
)

// Rules lists the rules whose findings [Assess] returns.
var Rules = append([]*finding.Rule{SecondCluster, TwoLeaders}, VoterRules...)

// VoterRules are the rules about the members of one quorum. A second quorum never follows from them,
// or from what explains them.
var VoterRules = []*finding.Rule{
	OtherDisk, ruleNeverVotes, VoterBehind, ruleLoading, ruleStalled, ruleNoSpare, ruleUnreachable,
}

// FollowsFromStoppedVoter reports whether f is to be expected while any voter is stopped.
func FollowsFromStoppedVoter(f finding.Finding) bool {
	return f.Rule == ruleNoSpare.Slug || f.Rule == ruleUnreachable.Slug
}
