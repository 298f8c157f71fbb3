// This file leads from a quorum without a leader to "kraftctl recover plan". The simulated start
// covers the clusters of which all voters were passed. Usually, the lost ones cannot be passed.

package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/check/loading"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// The check amends the findings of checkControllersRespond, which is registered earlier.
var majoritySurvivesCheck = &check.Check{
	Subject: "the voters",
	Needs:   collect.KindDirectories,
	Wants: collect.KindConfig | collect.KindVoters | collect.KindMetadataLog | collect.KindReadiness |
		collect.KindLeader,
	Optional: collect.KindQuorum | collect.KindLiveMetadata | collect.KindPods,
	Cluster:  checkMajoritySurvives,
}

const lostQuorumTopic = "lost-quorum"

// voterCensus sorts the voters of a cluster that has run by what is known about their disks.
type voterCensus struct {
	voters  []int32
	running []int32 // were running with their metadata logs
	unread  []int32 // have answered, but their disks were not passed
	empty   []int32 // were passed, and have no metadata records
	unseen  []int32 // were not passed, and have not answered
}

// suspects returns the voters that may have lost their disks.
func (c voterCensus) suspects() []int32 {
	return slices.Sorted(slices.Values(slices.Concat(c.empty, c.unseen)))
}

// spare returns how many voters can be lost without losing the majority.
func (c voterCensus) spare() int {
	return len(c.voters) - majority.Of(len(c.voters))
}

// checkMajoritySurvives reports that a majority of the voters may be lost, and withholds the advice
// to format a controller while there is no leader.
func checkMajoritySurvives(p *check.Pass) {
	cluster := p.Cluster
	isLeaderless := func(query *collect.QuorumQuery) bool { return query.Status.Reason.Cause == collect.NoLeader }
	isQueried := len(cluster.Quorums) > 0
	hasLeader := cluster.LeaderQuery() != nil || cluster.LiveMetadata.Known()
	if hasLeader || isQueried && !slices.ContainsFunc(cluster.Quorums, isLeaderless) {
		return
	}

	census, hasRun := countVoters(p)
	if hasRun && !isQueried && majority.Reached(len(census.running), len(census.voters)) {
		return // the running voters probably have a leader
	}
	withholdFormatting(p, hasRun)

	// The pods of a workload are all known, so checkLostVolumes covers them.
	mayBeLost := len(census.unseen) > 0 && len(census.suspects()) > census.spare()
	if !mayBeLost || len(cluster.Pods) > 0 || slices.ContainsFunc(p.Findings, plansRecovery) {
		return
	}

	// A recovery from the disk of another cluster would replace the metadata of working voters.
	hasTheVoters := func(other *collect.Cluster) bool { return mayBeQuorumOf(other, cluster.Nodes, census.unseen) }
	if !slices.ContainsFunc(cluster.Premises.OtherClusters, hasTheVoters) {
		reportSuspectedLoss(p, census)
	}
}

// mayBeQuorumOf reports whether cluster has a leader, and may be where the nodes belong although their
// disks have another cluster ID. It must have one of their unseen voters, and none of their node IDs on
// other disks, because unrelated clusters often use the same IDs.
func mayBeQuorumOf(cluster *collect.Cluster, nodes []*collect.Node, unseenVoters []int32) bool {
	p := check.NewPass(cluster)
	for _, stranger := range nodes {
		if slices.ContainsFunc(p.AllNodes, func(n *check.Node) bool { return n.NodeID == stranger.Settings().NodeID }) {
			return false
		}
	}
	return slices.ContainsFunc(votersWithLeader(p), func(id int32) bool { return slices.Contains(unseenVoters, id) })
}

// votersWithLeader returns the voters of a quorum that has a leader, or probably has one because a
// majority is running. Otherwise, it returns nil.
func votersWithLeader(p *check.Pass) []int32 {
	if leader := p.Cluster.LeaderQuery(); leader != nil {
		var ids []int32
		for _, voter := range leader.Status.Value.Voters {
			ids = append(ids, voter.ID)
		}
		return ids
	}

	census, _ := countVoters(p)
	isRunning := len(p.Cluster.Quorums) == 0 && majority.Reached(len(census.running), len(census.voters))
	if isRunning || p.Cluster.LiveMetadata.Known() {
		return census.voters
	}
	return nil
}

func plansRecovery(f finding.Finding) bool {
	return slices.ContainsFunc(f.Commands(), func(c finding.Command) bool { return slices.Contains(c.Args, "recover") })
}

// moveLostMajorityFirst puts the finding that leads to a recovery before one about empty replicas, which
// the same lost disks cause. The fix of that finding cannot work without a leader.
func moveLostMajorityFirst(findings []finding.Finding) {
	i := slices.IndexFunc(findings, func(f finding.Finding) bool {
		return f.Severity == finding.Error && check.HasRule(f, start.NoLeader) && plansRecovery(f)
	})
	if i > 0 && check.HasRule(findings[0], disks.LastReplica) {
		moveToFront(findings, i)
	}
}

// countVoters returns the census of the voters in the newest metadata log. hasRun is false if no
// node has metadata records.
func countVoters(p *check.Pass) (census voterCensus, hasRun bool) {
	newest := p.Cluster.NodeWithNewestLog()
	reference, hasRun := sliceutil.Find(p.AllNodes, func(n *check.Node) bool { return n.Facts == newest })
	if !hasRun {
		return census, false
	}

	census.voters = reference.EffectiveVoterIDs()
	for _, id := range census.voters {
		n, isPassed := sliceutil.Find(p.AllNodes, func(n *check.Node) bool { return n.NodeID == id })
		switch {
		case !isPassed && hasAnswered(p, reference, id):
			census.unread = append(census.unread, id)
		case !isPassed:
			census.unseen = append(census.unseen, id)
		case n.Facts.MetadataLog.Known() && !n.HasMetadataRecords() && !n.Facts.HasMisplacedLog():
			census.empty = append(census.empty, id)
		case n.Facts.Running:
			census.running = append(census.running, id)
		}
	}
	return census, true
}

// hasAnswered reports whether a query has reached a voter at the address that reference has for it.
func hasAnswered(p *check.Pass, reference *check.Node, id int32) bool {
	address, isKnown := reference.RecordedAddress(id)
	if !isKnown {
		address, _ = sliceutil.Find(reference.Voters, func(voter config.Voter) bool { return voter.ID == id })
	}
	server := address.HostPort.String()

	return slices.ContainsFunc(p.Cluster.Quorums, func(query *collect.QuorumQuery) bool {
		client := nodeOfQuery(p, query)
		isQueried := client != nil && slices.Contains(quorum.ControllerOptions(client.Node).Servers, server)
		return isQueried && !slices.Contains(query.SilentServers, server)
	})
}

// reportSuspectedLoss reports a census with too many suspects, as strongly as the evidence allows.
func reportSuspectedLoss(p *check.Pass, census voterCensus) {
	suspects := census.suspects()
	controllers := text.Nodes("controller", suspects)
	claim := fmt.Sprintf("%s (%d of %d voters) may be lost", controllers, len(suspects), len(census.voters))
	keepEmpty := finding.Forbidf(finding.Format(suspects...),
		"Do not format new disks for %s, because the cluster could lose its metadata.", controllers)
	recovery := suspectedLossFix(p.Cluster, census)

	switch {
	case len(census.empty) > 0 || p.Cluster.Access.UnreachableHosts > census.spare():
		f := start.NoLeader.At(finding.Place{}, "%s, which would leave no majority", claim)
		if len(census.empty) > 0 {
			f = f.WithEvidence("the metadata log is missing on " + text.Nodes("controller", census.empty))
		} else {
			f = f.WithEvidence(text.CountWithVerb("host", p.Cluster.Access.UnreachableHosts) + " unreachable over SSH")
		}
		f = f.WithEvidence("the disks of " + text.Nodes("controller", census.unseen) + " were not examined")
		f.File = p.Cluster.NodeWithNewestLog().MetadataLogPath()
		f.Fix = keepEmpty.Thenf("Start the controllers that still have their disks.").
			Does(finding.StartOthers(census.empty...)).Then(recovery)
		p.Report(f)

	case len(p.Cluster.Quorums) > 0:
		for i, f := range p.Findings {
			// A finding with a key has a more likely cause.
			if check.HasRule(f, controllersUnavailable) && f.Key == "" {
				p.Findings[i].Message += ", and " + claim
				p.Findings[i].Fix = keepEmpty.Then(f.Fix).Then(recovery)
			}
		}

	case len(suspects) < len(census.voters):
		// The disks of a healthy cluster look the same.
		p.SkipWithFix("whether the quorum has a majority", controllers+" were not examined", recovery)
	}
}

// suspectedLossFix returns the option that plans a recovery without the suspects of a census.
func suspectedLossFix(cluster *collect.Cluster, census voterCensus) finding.Fix {
	suspects := census.suspects()
	controllers := text.Nodes("controller", suspects)

	fix := finding.Casef("If the disks of %s are permanently lost", controllers)
	if fewest := census.spare() + 1; len(suspects) > fewest {
		fix = finding.Casef("If the disks of at least %d of %s are permanently lost", fewest, controllers).
			Thenf("In the next command, remove each surviving controller from --dead, and add its " +
				"configuration file as ssh://HOST/PATH.")
	}
	if len(census.unread) > 0 {
		fix = fix.Thenf("Add the configuration file of %s to the next command, as ssh://HOST/PATH.",
			text.Nodes("controller", census.unread))
	}
	return fix.Then(start.NewQuorumRecovery(cluster, census.voters, suspects).Advice()).See(lostQuorumTopic)
}

// withholdFormatting changes the advice for the empty disks of controllers in a quorum without a
// leader. Once formatted, such controllers can elect a leader that has no metadata.
func withholdFormatting(p *check.Pass, hasRun bool) {
	formats := func(option finding.Option) bool {
		return slices.ContainsFunc(option.Steps, func(step finding.Step) bool {
			return step.Action.Verb == finding.VerbFormat
		})
	}

	for i, f := range p.Findings {
		n, isEmptyController := sliceutil.Find(p.AllNodes, func(n *check.Node) bool {
			isOwnDisk := f.File == n.MetadataLogDir && f.MayBeSameNode(finding.Subject{NodeID: &n.NodeID})
			return isOwnDisk && n.IsController() && !n.MetadataDirectory().HasData
		})
		if !isEmptyController || !slices.ContainsFunc(f.Options, formats) || !check.HasRule(f, loading.NotFormatted) {
			continue
		}

		fix := f.Fix
		fix.Options = sliceutil.Reject(f.Options, formats)
		switch {
		case hasRun:
			fix.Procedures = nil
			fix = finding.Forbidf(finding.Format(n.NodeID), "Do not format the disk while the quorum has no leader.").
				Then(fix).Casef("If the disk is new").Thenf("Run this command again when the quorum has a leader.")
		case n.IsOnlyVoter():
			continue
		default:
			isForNewCluster := func(option finding.Option) bool {
				return strings.HasPrefix(option.If, start.IfClusterIsNew)
			}
			fix.Options = append(fix.Options, sliceutil.Filter(f.Options, isForNewCluster)...)
			fix = fix.Casef("If the cluster has run before").
				Thenf("Leave the disk empty until the quorum has a leader. To find out whether the quorum needs a " +
					"recovery, run 'kraftctl doctor' on a node that still has its data.")
		}
		p.Findings[i].Fix = fix
	}
}
