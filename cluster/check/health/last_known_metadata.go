package health

import (
	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// lastKnownMetadata returns the observed metadata, or else the most up-to-date copy on a
// node's disk. It is nil if there is neither.
func lastKnownMetadata(p *check.Pass) (*image.Image, finding.Place) {
	if metadata, place := p.ObservedMetadata(); metadata != nil {
		return metadata, place
	}
	if n := p.Cluster.NodeWithNewestLog(); n != nil {
		return n.MetadataLog.Value.State.Image, finding.Place{File: n.Settings().MetadataLogDir}
	}
	return nil, finding.Place{}
}
