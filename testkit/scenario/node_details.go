package scenario

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// nodeDetails holds the keys of a node in facts.yaml that the JSON form of [facts.Node] does not have.
type nodeDetails struct {
	ImageClusterID  string            `json:"imageClusterId"`
	EncodingFaults  map[string]string `json:"encodingFaults"` // by the path of the log directory
	OnlyDirectories bool              `json:"onlyDirectories"`
}

// takeNodeDetails removes the keys of [nodeDetails] from a node, and returns their values.
func takeNodeDetails(t testing.TB, node object) nodeDetails {
	t.Helper()
	given := object{}
	for _, key := range []string{"imageClusterId", "encodingFaults", "onlyDirectories"} {
		given[key] = take(node, key)
	}

	var details nodeDetails
	convert(t, given, &details)
	return details
}

// applyTo adds the details to a node. The caller must then call [facts.Cluster.InferRoles].
func (d nodeDetails) applyTo(node *facts.Node, version release.Release) {
	node.ImageClusterID = d.ImageClusterID
	for _, dir := range node.Directories {
		dir.Meta.Value.EncodingFault = d.EncodingFaults[dir.Path]
	}

	if d.OnlyDirectories {
		bare := facts.NodeOfDirectories(node.Directories, version, nil)
		bare.MetadataLog = node.MetadataLog
		bare.LogPath = bare.Settings().MetadataLogDir
		bare.LeaderComparison = node.LeaderComparison
		bare.Running = node.Running
		*node = *bare
	}
}
