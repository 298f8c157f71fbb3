// This file looks up the present state of the cluster: node states, metadata and times.

package infer

import (
	"time"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// NodeStates returns the table of node states.
func NodeStates(p *check.Pass) nodestate.Table {
	return check.Cached(p, func() nodestate.Table { return nodestate.Of(p.Cluster) })
}

// LatestMetadata returns [check.Pass.ObservedMetadata], or the metadata of the second look if there was one.
func LatestMetadata(p *check.Pass) *image.Image {
	metadata, _ := p.ObservedMetadata()
	if metadata == nil || p.Cluster.SecondLook == nil {
		return metadata
	}
	return p.SettledMetadata(metadata)
}

// LastKnownMetadata returns the observed metadata, that of the running cluster, or else the most
// up-to-date copy on a node's disk. It is nil if there is none.
func LastKnownMetadata(p *check.Pass) (*image.Image, finding.Place) {
	if metadata, place := p.ObservedMetadata(); metadata != nil {
		return metadata, place
	}
	if live := p.Cluster.LiveMetadata; live.Known() {
		// Before a start, the controllers are queried for the metadata alone, through a node's file.
		var place finding.Place
		if len(p.GivenNodes) > 0 {
			place.File = p.GivenNodes[0].File
		}
		return live.Value.Image, place
	}
	if n := p.Cluster.NodeWithNewestLog(); n != nil {
		return n.MetadataLog.Value.State.Image, finding.Place{File: n.Settings().MetadataLogDir}
	}
	return nil, finding.Place{}
}

// ClusterTime returns the current time by the active controller's clock. It returns this machine's
// time if no active controller has answered.
func ClusterTime(p *check.Pass) time.Time {
	leader := p.Cluster.LeaderQuery()
	if leader == nil {
		return p.Cluster.Time
	}
	return p.Cluster.Time.Add(time.Duration(leader.ClockOffsetMillis) * time.Millisecond)
}

// PresentTime returns the time from which the ages of recent events are measured. Files may be a
// copy from long ago. In a running cluster, the log ends long ago if metadata.max.idle.interval.ms
// disables the no-op records.
func PresentTime(p *check.Pass) image.Timestamp {
	if p.Cluster.LiveMetadata.Known() {
		return image.Timestamp(ClusterTime(p).UnixMilli())
	}
	return p.Cluster.Recent.Value.End
}

// TimeBetween returns the time from one timestamp to a later one.
func TimeBetween(earlier, later image.Timestamp) time.Duration {
	return time.Duration(later-earlier) * time.Millisecond
}
