package election

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// LeaderExistsCheck reports why no leader can be elected, and predicts that the nodes that
// do not exit will never become ready.
var LeaderExistsCheck = &check.Check{
	Subject: "the election",
	Rules:   []*finding.Rule{clusterrules.NoVoters},
	Needs:   facts.KindVoters,
	Wants:   facts.KindConfig | facts.KindDirectories | facts.KindMetadataLog,
	Cluster: checkLeaderExists,
}

func checkLeaderExists(p *check.Pass) {
	// With only some of the nodes known, the others may still elect a leader.
	lacksVoters := func(n *check.Node) bool { return isLoneControllerWithoutVoters(p, n) }
	mayHaveRemoteLeader := p.IsPartial && !slices.ContainsFunc(p.Nodes, lacksVoters) && !leavesOnlyObservers(p)
	if p.Election.Leader != nil || mayHaveRemoteLeader {
		return
	}

	// A problem with the disks is a more precise cause than those below.
	if reportReplacedDisks(p) {
		return
	}
	if reportMissingDisks(p) {
		return
	}
	if f, isLost := advice.FindLostVoters(p); isLost {
		for _, n := range p.Nodes {
			p.NeverReady(n, f)
		}
		return
	}

	// The other members of a new dynamic quorum have no voters until a leader tells them.
	withVoters, isDynamic := sliceutil.Find(p.Controllers(), (*check.Node).HasDynamicQuorum)
	for _, n := range p.Nodes {
		if n.Outcome != check.Starts {
			continue
		}
		voters := n.EffectiveVoterIDs()
		switch {
		case len(voters) == 0 && !n.Facts.Config.Known():
			// The voters may be in the settings that are unknown.
		case len(voters) == 0 && waitsForOtherController(p, n):
			f := clusterrules.NoLeader.At(n.QuorumPlace(),
				"%s will wait for a leader: no bootstrap server is reachable",
				n.Title())
			f.Fix = finding.Advice("Start the controllers in controller.quorum.bootstrap.servers first.").
				Does(finding.StartOthers(n.NodeID))
			p.NeverReady(n, f)
		case len(voters) == 0 && !n.HasMetadataRecords() && infer.EvidenceOfExistingCluster(p) != "":
			p.NeverReady(n, awaitVotersFinding(p, n))
		case len(voters) == 0 && !isDynamic:
			p.NeverReady(n, noVotersFinding(p, n))
		case p.Election.FirstFailure != nil:
			p.NeverReady(n, failedConnectionFinding(p))
		default:
			if len(voters) == 0 {
				voters = withVoters.EffectiveVoterIDs()
			}
			f := clusterrules.NoLeader.At(n.QuorumPlace(),
				"no leader can be elected: a majority of the voters is not available")
			f.Fix = f.Fix.Does(finding.Start(voters...))
			f = f.WithEvidence(describeAvailableVoters(p.Nodes, voters))
			if replaced, _ := replacedVoters(p.Nodes); len(replaced) > 0 {
				ids := sliceutil.Map(replaced, func(n *check.Node) int32 { return n.NodeID })
				f = f.WithEvidence(text.Nodes("controller", ids) +
					" cannot vote: the directory ID is missing or wrong")
			}
			p.NeverReady(n, f)
		}
	}
}

// failedConnectionFinding is the same for all nodes, because one failed connection keeps them all waiting.
func failedConnectionFinding(p *check.Pass) finding.Finding {
	first, _ := sliceutil.Find(p.Nodes, func(n *check.Node) bool { return !n.Exits() })
	failure := p.Election.FirstFailure
	f := failure.Finding(clusterrules.NoLeader, first.QuorumPlace(), "no leader can be elected")
	f.IsSymptom = failure.IsOtherCluster && p.Predicts(&rules.ClusterIDDiffers.Rule)
	return f
}

// waitsForOtherController reports whether a node that has never known any voters will ask a
// controller that is not among the nodes, as a new member of a dynamic quorum does.
func waitsForOtherController(p *check.Pass, n *check.Node) bool {
	hasNeverRun := !n.HasMetadataRecords() && len(n.Facts.RecordedVoters()) == 0
	return hasNeverRun && infer.ListsOtherController(p.Nodes, n)
}

// awaitVotersFinding describes a node without a metadata log in a cluster that has run. Only a leader
// can tell that node the voters.
func awaitVotersFinding(p *check.Pass, n *check.Node) finding.Finding {
	f := clusterrules.NoLeader.At(n.QuorumPlace(), "%s has no metadata log and will wait for a leader", n.Title())
	f.Fix = finding.Casef("If a majority of the voters still have their metadata logs").
		Thenf("Make sure that the node's configuration lists those voters, and start them first.").
		Does(finding.StartOthers(n.NodeID)).
		Casef("Otherwise").Thenf("Recover the quorum as described in 'kraftctl recover --help'.").
		See(clusterrules.EmptyDisk.HelpTopic)
	return f.WithEvidence(infer.EvidenceOfExistingCluster(p))
}

// isLoneControllerWithoutVoters reports whether a node is the cluster's only controller,
// but finds no voters in its configuration or its metadata log. The node then cannot elect
// itself, and no other machine can provide a leader.
func isLoneControllerWithoutVoters(p *check.Pass, n *check.Node) bool {
	isStartingController := n.IsController() && !n.Exits()
	isKnown := n.Facts.HasStorageSettings() && n.Facts.MetadataLog.Known()
	if !isStartingController || !isKnown || len(n.EffectiveVoterIDs()) > 0 {
		return false
	}
	return n.IsOnlyVoter() && len(p.Cluster.Intent.InitialVoters) == 0
}

// leavesOnlyObservers reports whether the voters are all stopped and have lost their metadata logs, so
// that the controllers outside the simulation are observers, which cannot provide a leader.
func leavesOnlyObservers(p *check.Pass) bool {
	if _, isLost := advice.FindLostVoters(p); !isLost {
		return false
	}
	observers := infer.ObserversOf(p)
	for _, n := range p.Controllers() {
		if !slices.Contains(p.Nodes, n) && !slices.Contains(observers, n) {
			return false // this controller is outside the simulation, and may be elected
		}
	}
	return len(observers) > 0
}

const ifDisksAreLost = "If the original disks are permanently lost, recover the quorum"

// reportReplacedDisks records a finding and returns true if a dynamic quorum has lost its
// majority because voters have disks with other directory IDs.
func reportReplacedDisks(p *check.Pass) bool {
	replaced, reference := replacedVoters(p.Nodes)
	if reference == nil {
		return false
	}

	voters := reference.Log.State.Voters
	if majority.Reached(len(voters)-len(replaced), len(voters)) {
		return false
	}

	f := replacedDisksFinding(p, replaced, reference)
	for _, n := range p.Nodes {
		p.NeverReady(n, f)
	}
	return true
}

// replacedVoters returns the voters of a dynamic quorum whose directory IDs differ from those in the
// most recent metadata log, and the node that has that log. Without such a quorum, both are nil.
func replacedVoters(nodes []*check.Node) (replaced []*check.Node, reference *check.Node) {
	reference = infer.MostUpToDate(nodes, (*check.Node).HasDynamicQuorum)
	if reference == nil {
		return nil, nil
	}
	replaced = sliceutil.Filter(nodes, func(n *check.Node) bool {
		voter, isVoter := reference.Log.State.Voters[n.NodeID]
		return isVoter && n.IsController() && !n.HasDirectoryOf(voter)
	})
	return replaced, reference
}

// replacedDisksFinding explains why the directory IDs of the replaced controllers differ
// from those in the metadata log of reference.
func replacedDisksFinding(p *check.Pass, replaced []*check.Node, reference *check.Node) finding.Finding {
	var ids []int32
	var missingIDFixes []finding.Fix
	var place finding.Place
	for _, n := range replaced {
		ids = append(ids, n.NodeID)
		place.File = n.MetadataLogDir
		if n.LacksDirectoryID() && n.HasDynamicQuorum() {
			voter := reference.Log.State.Voters[n.NodeID]
			missingIDFixes = append(missingIDFixes, addDirectoryIDFix(p.Nodes, n, voter))
		} else if original := originalVoterDirectory(n); original != nil {
			missingIDFixes = append(missingIDFixes, moveLogBackFix(n, original))
		}
	}

	controllers := text.Nodes("controller", ids)
	var f finding.Finding
	switch {
	case len(missingIDFixes) > 0:
		f = clusterrules.NoLeader.At(place, "no leader can be elected: the directory ID is missing or wrong on %s",
			controllers)
		f.Fix = finding.Fix{}
		for _, fix := range slices.CompactFunc(missingIDFixes, finding.Fix.Equal) {
			f.Fix = f.Fix.Then(fix)
		}
	case reference.HasMetadataRecords():
		f = clusterrules.NoLeader.At(place, "no leader can be elected: the disk was replaced on %s", controllers)
		f = f.WithEvidence("a controller can vote only with the directory ID that is recorded in the metadata log")
		f.Impact = finding.MetadataLoss
		recovery := advice.NewQuorumRecovery(p.Cluster, reference.EffectiveVoterIDs(), ids)
		f.Fix = finding.Casef(ifDisksAreLost).Then(recovery.Advice())
	default:
		f = clusterrules.NoLeader.At(place, "no leader can be elected: directory ID mismatch on %s", controllers)
		f = f.WithEvidence(fmt.Sprintf("the --initial-controllers list that was used to format %s has a different "+
			"directory ID for %s", reference.Title(), controllers))
		f.Fix = finding.Advice("The cluster has never had a leader, so move the contents of the controllers' log "+
			"directories elsewhere.").
			Thenf("Format them all with the same --initial-controllers list, including the directory IDs.").
			Does(finding.Format(reference.EffectiveVoterIDs()...)).
			Risky(risky.FormatAgain, risky.Observed{risky.NodeIsUnused: isUnusedCluster(p.Nodes, reference)})
	}
	return f
}

// isUnusedCluster reports whether nodes include all voters of reference, and none of the nodes
// shows that the cluster has had a leader.
func isUnusedCluster(nodes []*check.Node, reference *check.Node) bool {
	for _, id := range reference.EffectiveVoterIDs() {
		if !slices.ContainsFunc(nodes, func(n *check.Node) bool { return n.NodeID == id }) {
			return false
		}
	}
	for _, n := range nodes {
		if !n.Facts.MetadataLog.Known() {
			return false // the log that could not be read may have records
		}
		if n.HasMetadataRecords() {
			return false
		}
		if n.ReplicaCount() > 0 {
			return false // only a leader assigns replicas
		}
		if infer.EvidenceOfEarlierLeader(n) != "" {
			return false // the log was lost, but other files remember a leader
		}
	}
	return true
}

// reportMissingDisks records a finding and returns true if too many voters have unformatted
// disks, while another node still has the metadata. Formatting those disks would bootstrap
// an empty cluster, so the finding prohibits that.
func reportMissingDisks(p *check.Pass) bool {
	reference := infer.MostUpToDate(p.Nodes, hasUsableLog)
	if reference == nil {
		return false
	}

	voters := reference.EffectiveVoterIDs()
	var missing []int32
	for _, n := range p.Nodes {
		hasEmptyDisk := n.IsUnformatted && !n.MetadataDirectory().HasMetadataLog
		if hasEmptyDisk && slices.Contains(voters, n.NodeID) {
			missing = append(missing, n.NodeID)
		}
	}
	if len(missing) == 0 || majority.Reached(len(voters)-len(missing), len(voters)) {
		return false
	}

	f := clusterrules.NoLeader.At(finding.Place{}, "no leader can be elected: the metadata log is missing on %s",
		text.Nodes("controller", missing))
	f.Impact = finding.MetadataLoss
	f.Fix = finding.Forbidf(finding.Format(missing...),
		"Do not format new disks, because that would bootstrap an empty cluster.").
		Thenf("Mount the controllers' original disks.").
		Casef(ifDisksAreLost).Then(advice.NewQuorumRecovery(p.Cluster, voters, missing).Advice())

	for _, n := range p.Nodes {
		if slices.Contains(missing, n.NodeID) {
			continue
		}
		f.File = n.MetadataLogDir
		p.NeverReady(n, f)
	}
	return true
}

// describeAvailableVoters returns the evidence for a missing majority.
func describeAvailableVoters(nodes []*check.Node, voters []int32) string {
	var available []int32
	for _, n := range nodes {
		if !n.Exits() && slices.Contains(voters, n.NodeID) {
			available = append(available, n.NodeID)
		}
	}
	if len(available) == 0 {
		return fmt.Sprintf("none of the voters %s is reachable or about to start", text.IDList(voters))
	}
	return fmt.Sprintf("an election needs %d of the voters %s, but only %s will start and no other voter is reachable",
		majority.Of(len(voters)), text.IDList(voters), text.Nodes("node", available))
}

// noVotersFinding describes a node that finds the voters of its quorum nowhere.
func noVotersFinding(p *check.Pass, n *check.Node) finding.Finding {
	f := clusterrules.NoVoters.At(n.QuorumPlace(),
		"no leader can be elected: neither the configuration file nor the metadata log lists any voters")
	f.Key = config.VotersKey

	controllers := p.Controllers()
	switch {
	case slices.ContainsFunc(controllers, (*check.Node).HasMetadataRecords):
		f.Fix = finding.Advice(setVotersFix(p.Nodes))
	case !isNewDynamicQuorum(p):
		f.Fix = advice.OnlyIfClusterIsNew(finding.Advice(setVotersFix(p.Nodes)))
	default:
		// All nodes get the same finding, because its steps must be followed only once.
		first := chooseFirstVoter(controllers)
		f.Place = first.QuorumPlace()
		f.Fix = advice.FormatAgainFix(p, first)
		if len(controllers) > 1 {
			f.Fix = f.Fix.Thenf("Start all controllers, and add each one except %s as a voter with "+
				"'kraftctl quorum add-controller -c FILE'.", first.Title()).
				Does(finding.Start(infer.SortedNodeIDs(controllers)...)).
				Risky(risky.AddVoter, risky.Observed{risky.QuorumIsDynamic: true})
		}
	}
	return f
}

// isNewDynamicQuorum reports whether there is a controller, no node sets controller.quorum.voters, and no
// disk shows an earlier run. The quorum then only lacks a controller that is formatted as a voter.
func isNewDynamicQuorum(p *check.Pass) bool {
	for _, n := range p.AllNodes {
		if len(n.Voters) > 0 || !n.Facts.HasStorageSettings() || !infer.ClusterMayBeNew(p, n) {
			return false
		}
		if n.IsController() && !infer.HasUnformattedLog(n) && !infer.HasEmptyLog(n) {
			return false // a log that cannot be read may have the voters
		}
	}
	return len(p.Controllers()) > 0
}

// chooseFirstVoter returns the controller that should bootstrap a new dynamic quorum. There must be a
// controller.
func chooseFirstVoter(controllers []*check.Node) *check.Node {
	byID := slices.SortedFunc(slices.Values(controllers), func(a, b *check.Node) int {
		return cmp.Compare(a.NodeID, b.NodeID)
	})

	// storage.formatNewClusterFix gives --standalone to this controller, and two first voters would form two clusters.
	if n, found := sliceutil.Find(byID, infer.HasUnformattedLog); found {
		return n
	}

	// The other controllers look for the leader only at their bootstrap servers. Any host name may be an
	// alias of any controller, so one that is listed with its own name comes first.
	if n, found := findListedByAll(byID, advertises); found {
		return n
	}
	if n, found := findListedByAll(byID, (*check.Node).MayListenAt); found {
		return n
	}
	return byID[0]
}

// findListedByAll returns the first controller for which every other one has an address that matches.
func findListedByAll(controllers []*check.Node, matches func(*check.Node, config.Voter) bool) (*check.Node, bool) {
	for _, n := range controllers {
		leadsToNode := func(address config.Voter) bool { return matches(n, address) }
		omitsNode := func(other *check.Node) bool {
			return other != n && !slices.ContainsFunc(other.ControllerAddresses(), leadsToNode)
		}
		if !slices.ContainsFunc(controllers, omitsNode) {
			return n, true
		}
	}
	return nil, false
}

// advertises reports whether address is the one that the controller's own configuration names.
func advertises(n *check.Node, address config.Voter) bool {
	own, found := voterAddress(n)
	return found && strings.EqualFold(own.Host, address.Host) && own.Port == address.Port
}

// setVotersFix returns advice to make the controllers among nodes a static quorum.
func setVotersFix(nodes []*check.Node) string {
	var voters []string
	for _, n := range nodes {
		if address, ok := voterAddress(n); ok {
			voters = append(voters, fmt.Sprintf("%d@%s", n.NodeID, address))
		}
	}
	return "Set controller.quorum.voters=" + strings.Join(voters, ",") +
		" on every node. A static quorum does not get its voters from controller.quorum.bootstrap.servers."
}

// voterAddress returns the address at which other nodes reach n, if n is a controller. If its
// configuration names no host, the address has a placeholder.
func voterAddress(n *check.Node) (config.HostPort, bool) {
	listener, found := sliceutil.Find(slices.Concat(n.Advertised, n.Listeners), func(e config.Endpoint) bool {
		return strings.EqualFold(e.Name, n.ControllerListenerName())
	})

	address := listener.HostPort
	if config.IsWildcard(address.Host) {
		address.Host = "HOST"
	}
	return address, found && n.IsController()
}
