package election

import (
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// voterDirectoryIDDiffers is the rule for a controller that does not have the disk in the voter set.
var voterDirectoryIDDiffers = finding.Register(finding.Rule{
	Slug:     "voter-directory-id-differs",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	What: "The directory.id of a controller's metadata log directory is missing, or is not the one in the voter " +
		"set. This happens after the disk was replaced, __cluster_metadata-0 was moved to another directory, or " +
		"meta.properties was written by hand.",
	Why: "The controller cannot vote. A leader can be elected only while the other running voters are a majority.",
	Fix: "Run 'kraftctl doctor' with the controller's configuration file to get the steps for the cause.",
})

// VoterDirectoryIDCheck compares the ID of a controller's metadata log directory with the voter set.
// The other voters may still be a majority. If they are not, checkLeaderExists reports an error.
var VoterDirectoryIDCheck = &check.Check{
	Subject: "the directory ID",
	Needs:   facts.KindDirectories | facts.KindMetadataLog,
	Wants:   facts.KindVoters,
	Rules:   []*finding.Rule{voterDirectoryIDDiffers},
	// The log may have been moved to a directory that is not formatted.
	IncludeFailed: true,
	IncludeReady:  true,
	EachNode:      checkVoterDirectoryID,
}

func checkVoterDirectoryID(p *check.Pass, n *check.Node) {
	// The node's own log may end before its disk was replaced, or before the replacement was completed.
	state, _ := infer.NewestState(p, n)
	voter := state.Voters[n.NodeID]

	if !n.IsController() || voter == nil {
		return
	}
	if n.Version < release.V3_9 {
		return // only dynamic quorums identify a voter by its directory (KIP-853)
	}
	if n.Facts.IsObserver {
		return // the leader's view of the quorum already has a finding about an observer
	}
	if infer.IsReplaced(p, n) {
		return // the fixes would make the old disks a voter again
	}

	dir := n.MetadataDirectory()
	original := originalVoterDirectory(n)

	// If all nodes start together, the checks of the election cover a disk that is still empty.
	hasRunningPeers := p.Cluster.LiveMetadata.Known() ||
		p.IsPartial && slices.ContainsFunc(p.AllNodes, (*check.Node).HasMetadataRecords)

	f := voterDirectoryIDDiffers.At(finding.Place{File: dir.Path},
		"%s cannot vote because its metadata log directory has the wrong directory ID", n.Title())
	f = f.WithEvidence("the voter set has directory ID " + voter.Directory.String())
	switch {
	case original != nil && n.HasMetadataRecords():
		f = f.WithEvidence("log directory " + original.Path + " has the voter's directory ID")
		f.Severity = finding.Error
		f.Fix = moveLogBackFix(n, original)
		if n.IsUnformatted {
			f.Fix = finding.Forbidf(finding.Format(n.NodeID), "Do not format %s.", dir.Path).Then(f.Fix)
		}
	case n.IsFaulty(facts.KindDirectories) || n.HasDirectoryOf(voter):
		return
	case n.LacksDirectoryID():
		f = voterDirectoryIDDiffers.At(finding.Place{File: metaprops.FileIn(dir.Path)},
			"%s will not be able to vote because its meta.properties has no directory.id", n.Title())
		f.Fix = addDirectoryIDFix(p.Nodes, n, voter)
	case n.HasMetadataRecords() || hasRunningPeers && !dir.WillBeFormatted:
		f = f.WithEvidence("the disk has directory ID " + dir.Meta.Value.DirectoryID.String())
		f.Fix = replaceVoterFix(n)
	default:
		return
	}

	// The vote that a running controller cannot cast is then the likely reason.
	if p.Census.IsQueried && p.Census.LacksLeader && n.Facts.Readiness.Value.Listening {
		f.Severity = finding.Error
	}
	if f.Severity == finding.Error {
		f.Impact = finding.Latent // the node needs a repair before the quorum can work
	}
	p.Report(f)
}

// replaceVoterFix returns the steps that complete the replacement of a voter's disk.
func replaceVoterFix(n *check.Node) finding.Fix {
	return finding.Casef("If the metadata log was moved").Thenf("Return it to its original directory.").
		Casef("If the disk was replaced").
		Thenf("Start the voters that still have their original disks.").Does(finding.StartOthers(n.NodeID)).
		Thenf("Once they have a leader, make sure that %s is running.", n.Title()).Does(finding.Start(n.NodeID)).
		Thenf("Get the command that updates the voter set.").
		Run(n.DoctorCommand()).
		Casef("If a majority of the original disks is lost").Thenf("Recover the quorum.").See("lost-quorum")
}

// originalVoterDirectory returns the directory that has a voter's directory ID, if the metadata log
// was moved out of it. Otherwise, it returns nil.
func originalVoterDirectory(n *check.Node) *facts.Directory {
	voter := n.Log.State.Voters[n.NodeID]
	if voter == nil {
		return nil
	}
	if id := n.MetadataDirectory().Meta.Value.DirectoryID; id != nil && *id == voter.Directory {
		return nil
	}
	if dir := n.Facts.DirectoryWithID(voter.Directory); dir != nil && !dir.HasMetadataLog {
		return dir
	}
	return nil
}

// moveLogBackFix returns advice to reunite a voter's metadata log with its directory ID.
func moveLogBackFix(n *check.Node, original *facts.Directory) finding.Fix {
	move := finding.NewCommand("mv", filepath.Join(n.MetadataLogDir, metalog.PartitionDir), original.Path+"/")
	return finding.Fixf("While %s is stopped, set metadata.log.dir=%s.", n.Title(), original.Path).
		Thenf("Move the metadata log back.").Run(move).
		Risky(risky.MoveMetadataLogBack, risky.Observed{risky.VoterHasOriginalLog: n.HasMetadataRecords()})
}

// addDirectoryIDFix returns advice to restore the directory ID with which a voter was recorded.
// nodes are all known nodes, including n.
func addDirectoryIDFix(nodes []*check.Node, n *check.Node, voter *image.Voter) finding.Fix {
	// With the recorded ID, a disk without the records could help to elect a leader that lacks them.
	hasOriginalLog := n.HasMetadataRecords() || isUnusedCluster(nodes, n)
	return finding.Fixf("Before you start %s, add the line directory.id=%s to %s.",
		n.Title(), voter.Directory, metaprops.FileIn(n.MetadataLogDir)).
		Risky(risky.RestoreDirectoryID, risky.Observed{risky.VoterHasOriginalLog: hasOriginalLog})
}
