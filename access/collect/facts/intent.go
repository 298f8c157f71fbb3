// This file has what the operator has stated about a cluster, and what follows from it.

package facts

import (
	"cmp"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Intent is what the operator has stated about the cluster on the command line of ensure.
type Intent struct {
	// ClusterID is the cluster that the nodes must belong to. It is empty if any will do.
	ClusterID string `json:"clusterId,omitempty"`

	// FirstDeploymentUntil is the time after which the cluster is assumed to exist, so that
	// unreachable controllers mean an outage. It is zero for every command but ensure.
	FirstDeploymentUntil time.Time `json:"firstDeploymentUntil,omitzero"`

	// InitialVoters are the voters of the dynamic quorum that formatting will bootstrap.
	InitialVoters []int32 `json:"initialVoters,omitempty"`

	// HasVersion is true if the Kafka version was passed to ensure or detected by it. Even then,
	// ensure treats the version as an assumption.
	HasVersion bool `json:"hasVersion,omitempty"`
}

// IsDeployed reports whether ensure must assume that the cluster exists by now.
func (c *Cluster) IsDeployed() bool {
	deadline := c.Intent.FirstDeploymentUntil
	return !deadline.IsZero() && !c.Time.Before(deadline)
}

// AssumeFormatted changes the facts about a node to those that will hold once a plan has
// been applied. This lets checks examine the result of formatting before anything is written.
func (c *Cluster) AssumeFormatted(node *Node, plan *format.Plan) {
	c.Intent.ClusterID = plan.ClusterID
	for _, dir := range node.Directories {
		properties, isPlanned := plan.PropertiesOf(dir.Path)
		if !isPlanned {
			continue
		}
		dir.Meta = Observe(MetaOf(properties))
		dir.WillBeFormatted = true

		if dir.Path == node.Settings().MetadataLogDir {
			for _, voter := range plan.Voters {
				c.Intent.InitialVoters = append(c.Intent.InitialVoters, voter.ID)
			}
		}
	}
}

// ExpectedClusterID returns the cluster ID that the user or the image expects in the directories of n,
// in the spelling that is stored there. It returns "" if no particular ID is expected.
func (c *Cluster) ExpectedClusterID(n *Node) string {
	given := cmp.Or(c.Intent.ClusterID, n.ImageClusterID)

	// An image runs kafka-storage at every start, which rejects another spelling since Kafka 3.7.
	isVersionStated := c.Version.Certainty == Observed || c.Intent.HasVersion
	comparesText := isVersionStated && !release.FormatsByName.Contains(c.Version.Value)
	if n.ImageClusterID != "" && comparesText {
		return given
	}

	var stored []string
	for _, dir := range n.Directories {
		stored = append(stored, dir.Meta.Value.ClusterID)
	}
	return clusterid.StoredSpelling(given, stored...)
}
