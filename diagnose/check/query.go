// This file derives [Report.NeedsControllers] from the declarations of the checks.

package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// mayQueryControllers reports whether a query could give the current check better metadata.
func (p *Pass) mayQueryControllers() bool {
	live := p.Cluster.LiveMetadata
	wasQueried := live.Known() || live.Reason.Cause != facts.NotCollected
	return !wasQueried && p.MetadataSource != FromElectedLeader && !p.reportsOnly
}

// lacksMetadata reports whether a check for hazards needs the cluster metadata, and only the
// controllers can provide it.
func (p *Pass) lacksMetadata(s scope) bool {
	if !s.check.FindsHazards || s.check.Metadata == NoMetadata || p.Metadata != nil {
		return false
	}
	n := s.node
	if n == nil {
		return true
	}

	// If kraftctl cannot interpret the node's log, the restart may still be a routine one.
	return n.Facts.MetadataLog.Known() && n.StartsOnceFormatted() && !n.IsOnlyController()
}

// dependsOnLeader reports whether the active controller could change the result of a check that
// has just reported the given findings and hazards.
func (p *Pass) dependsOnLeader(s scope, findings []finding.Finding, hazards []Hazard) bool {
	c := s.check
	if c.IgnoresLeader {
		return false
	}

	isProvisional := func(f finding.Finding) bool { return HasRule(f, c.Provisional...) }
	needsLeader := c.NeedsLeaderIf != nil && c.NeedsLeaderIf(p, s.node)
	return len(hazards) > 0 || slices.ContainsFunc(findings, isProvisional) || needsLeader
}
