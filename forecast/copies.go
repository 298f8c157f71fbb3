package forecast

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// copies finds controllers that can lead without records that were committed, by all copies of the metadata log that are here.
func (s *situation) copies() {
	var logs []*metalog.Log
	used := false
	for _, n := range s.nodes {
		if n.log != nil {
			logs, used = append(logs, n.log), used || n.logEnd.Offset > 0
		}
	}
	if !used || len(logs) < 2 {
		return
	}
	answer, err := copies.AssessLogs(logs)
	if err != nil {
		s.skip("whether the controllers have all committed metadata records", err.Error())
	} else if f := Unsafe(answer); f != nil {
		s.find(*f)
	}
}

// forgotten finds topics that the metadata log of another node has, and that of a controller that may lead has not and never had at that offset:
// others it may have deleted since.
func (s *situation) forgotten() {
	if slices.ContainsFunc(s.findings, func(f finding.Finding) bool { return f.Rule == OldLeader.Slug && f.Severity == finding.Error }) {
		return
	}
	for _, c := range s.candidates {
		for _, other := range s.nodes {
			if other.state == nil || other == c.node {
				continue
			}
			lacks := slices.DeleteFunc(slices.Collect(other.state.Topics.IDs()), func(id metadata.UUID) bool { return c.state.Topics.ByID(id) != nil })
			if len(lacks) > 0 && c.logEnd.Offset > other.logEnd.Offset && c.logEnd.Epoch >= other.logEnd.Epoch {
				then, err := image.Load(c.log, other.logEnd.Offset, nil)
				lacks = slices.DeleteFunc(lacks, func(id metadata.UUID) bool { return err != nil || then.Topics.ByID(id) != nil })
			}
			var topics []string
			for _, id := range lacks {
				topics = append(topics, other.state.Topics.ByID(id).Name)
			}
			if slices.Sort(topics); len(topics) > 0 {
				f := OldLeader.At(finding.Place{File: c.MetadataLogDir}, "%s could be elected leader with a metadata log that is missing %s",
					c.Title(), text.Count(len(topics), "topic"))
				s.find(f.WithEvidence(
					fmt.Sprintf("the metadata log of %s ends at offset %d", c.Title(), c.logEnd.Offset),
					fmt.Sprintf("missing topics that %s has: %s", other.Title(), text.Some(topics))))
				break
			}
		}
	}
}

// Unsafe returns why controllers are not safe to start, by copies of the metadata log; nil when they are.
func Unsafe(a *copies.Assessment) *finding.Finding {
	held := slices.ContainsFunc(a.Ranked, func(c *copies.Copy) bool {
		return slices.Contains(a.Hold, c.NodeID) && slices.ContainsFunc(c.Findings, func(f finding.Finding) bool {
			return f.Rule != copies.Truncated.Slug && f.Rule != copies.Unconfirmed.Slug // a node does not vote with what it had not flushed
		})
	})
	if a.Conflict == nil && (!held || a.Even()) {
		return nil
	}
	names := ""
	for _, c := range a.Ranked {
		names += " " + text.ShellQuote(c.Name)
	}
	f := OldLeader.At(finding.Place{File: a.Best().Name}, "a controller could be elected leader without all committed metadata records")
	f = f.WithEvidence(a.SayStart())
	if a.Conflict != nil {
		f = f.WithEvidence(a.Conflict.Proofs...)
	}
	f.Fix = "Before you start any node, compare the metadata logs: kraftctl inspect compare" + names
	switch {
	case a.Conflict != nil:
	case len(a.Start) > 0:
		f.Severity = finding.Warning
	case len(a.Surviving)-len(a.Hold) < a.Majority:
		f.Fix = "Recover the quorum. " + recoverWith(names, a.Hold, a.Hold[0], len(a.Hold) == len(a.Voters), a.InLog)
	}
	return &f
}

// disksLost reports whether the controllers that start cannot lead because the disks of too many are gone. To format new ones would found an empty
// cluster, when another node still has the metadata of the old one.
func (s *situation) disksLost() bool {
	var voters, lost []int32
	names, inLog := "", false
	for _, n := range s.nodes {
		if n.log != nil && n.logEnd.Offset > 0 {
			names += " " + text.ShellQuote(n.MetadataLogDir)
			voters, inLog = n.voters()
		}
	}
	gone := func(n *node) bool {
		_, err := n.Disk.Stat(filepath.Join(n.MetadataLogDir, metalog.PartitionDir))
		return n.unformatted && err != nil && slices.Contains(voters, n.NodeID)
	}
	for _, n := range s.nodes {
		if gone(n) {
			lost = append(lost, n.NodeID)
		}
	}
	if len(lost) == 0 || len(voters)-len(lost) > len(voters)/2 {
		return false
	}
	f := noLeader.At(finding.Place{}, "no leader can be elected: the metadata log is missing on %s", text.Nodes("controller", lost))
	f.Fix = "Mount the controllers' original disks. Do not format new disks, because that would bootstrap an " +
		"empty cluster. If the original disks are permanently lost, recover the quorum. " + recoverWith(names, lost, lost[0], len(lost) == len(voters), inLog)
	for _, n := range s.nodes {
		if f.File = n.MetadataLogDir; !gone(n) {
			n.waits(f)
			continue
		}
		for i := range s.findings {
			if one := &s.findings[i]; one.Rule == notFormatted.Slug && one.File == f.File {
				one.Fix = f.Fix
			}
		}
	}
	return true
}

// recoverWith returns the command that shows the way on when voters are lost. node gets the seed when no voter is left.
func recoverWith(copies string, dead []int32, node int32, all, inLog bool) string {
	command := fmt.Sprintf("Follow the plan printed by: kraftctl recover%s --dead %s", copies, strings.Join(text.Strings(dead), ","))
	if all {
		command += fmt.Sprintf(" --as-node %d", node)
	}
	if inLog {
		command += " --force-standalone"
	}
	return command
}

// OldLeader is the rule for controllers that can lead without all of the metadata.
var OldLeader = finding.Register(finding.Rule{
	Slug: "leader-lacks-metadata", Severity: finding.Error,
	What: "A controller with an empty, corrupt or stale metadata log could be elected leader. This can happen " +
		"after you restore a VM snapshot.",
	Why: "The cluster would lose the missing metadata records, and brokers would mark the replicas of the " +
		"missing topics as stray.",
	Fix: "Do not start the controller. Run 'kraftctl inspect compare' to see which nodes are safe to start. " +
		"If those nodes are not a majority of the voters, use 'kraftctl recover'.",
})
