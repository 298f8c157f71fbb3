package ensure

import (
	"slices"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/collect/online"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// CheckNewClusterID returns a usage error if formatting node would introduce a cluster ID with
// white space or invisible characters. Kafka 3.7 and later accept any text, and the ID cannot be
// changed afterward. An ID that is already in use is accepted, so that its cluster can still get
// new disks and nodes. The controllers are queried only if the ID would otherwise be refused.
func CheckNewClusterID(connector online.Connector, node *config.Node, id string) error {
	character, isSuspicious := format.FindInvisibleCharacter(id)
	if !isSuspicious {
		return nil
	}

	// The plan compares the ID with those of the formatted directories.
	if _, isEmpty := format.ReadClusterID(node); !isEmpty {
		return nil
	}

	reported := online.QueryClusterIDs(connector, node)
	hasID := func(other facts.ReportedClusterID) bool { return identity.SameCluster(other.ClusterID, id) }
	if slices.ContainsFunc(reported.Value, hasID) {
		return nil
	}

	const hint = "remove the character, which often comes from the file or variable that holds the ID; " +
		"if an existing cluster has exactly this ID, start its controllers first"
	return fault.New(fault.Usage, hint,
		"invalid cluster ID %q: must not contain white space or control characters (found %U); nothing was formatted",
		id, character)
}
