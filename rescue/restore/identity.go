package restore

// This file chooses the cluster ID and the directory ID of the restored node.

import (
	"fmt"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

// Special values of [Options.DirectoryID].
const (
	KeepDirectoryID = "keep" // use the directory ID of the backup
	NewDirectoryID  = "new"  // generate a directory ID
)

// Values of Plan.DirectoryChoice.
const (
	choiceKept  = "kept"  // the ID of the backup
	choiceNew   = "new"   // an ID that Plan.Work generates
	choiceGiven = "given" // the ID in Options.DirectoryID
	choiceNone  = "none"  // meta.properties has no directory ID
)

// chooseClusterID returns the cluster ID of the backup, or opts.ClusterID if the backup
// has none.
func chooseClusterID(details *backup.Details, opts Options) (string, error) {
	if details.ClusterID != "" {
		return details.ClusterID, nil
	}
	if opts.ClusterID != "" {
		return opts.ClusterID, nil
	}
	return "", usageError(
		"pass the cluster ID with --cluster-id; you can find it in any node's meta.properties or "+
			"at the start of a broker's server.log",
		"%s has no cluster ID because it was taken over the network from a cluster that did not report one",
		opts.File)
}

// chosenDirectoryID is the directory ID of the restored node and its origin.
type chosenDirectoryID struct {
	id     string // empty for choiceNew and choiceNone
	choice string // a value of Plan.DirectoryChoice
}

// chooseDirectoryID returns the directory ID for restoring a backup as the node nodeID.
func chooseDirectoryID(details *backup.Details, nodeID int32, opts Options) (chosenDirectoryID, error) {
	requested := opts.DirectoryID
	if requested == "" {
		requested = defaultDirectoryID(details, nodeID)
	}

	// Before Kafka 3.7, meta.properties has no directory ID. The ID of the backup is dropped,
	// but a request for any other ID cannot be met.
	if !release.DirectoryIDs.Contains(opts.Release) {
		if requested != KeepDirectoryID {
			return chosenDirectoryID{}, usageError("remove --directory-id, or pass --kafka-version 3.7 or later",
				"Kafka %s does not support directory IDs in meta.properties", opts.Release)
		}
		return chosenDirectoryID{choice: choiceNone}, nil
	}

	switch requested {
	case NewDirectoryID:
		return chosenDirectoryID{choice: choiceNew}, nil
	case KeepDirectoryID:
		return reuseDirectoryID(details, nodeID)
	}

	if err := validateDirectoryID(requested, details, nodeID); err != nil {
		return chosenDirectoryID{}, err
	}
	if requested == details.DirectoryID {
		return chosenDirectoryID{id: requested, choice: choiceKept}, nil
	}
	return chosenDirectoryID{id: requested, choice: choiceGiven}, nil
}

// reuseDirectoryID returns the directory ID of the backup, if it has one. Only the node that
// was backed up can keep that ID.
func reuseDirectoryID(details *backup.Details, nodeID int32) (chosenDirectoryID, error) {
	if details.DirectoryID == "" {
		return chosenDirectoryID{choice: choiceNone}, nil
	}
	if nodeID != details.NodeID {
		return chosenDirectoryID{}, duplicateDirectoryIDError(details, nodeID)
	}
	return chosenDirectoryID{id: details.DirectoryID, choice: choiceKept}, nil
}

// defaultDirectoryID returns the default of Options.DirectoryID for restoring a backup as
// the node nodeID.
func defaultDirectoryID(details *backup.Details, nodeID int32) string {
	if details.DirectoryID != "" && nodeID != details.NodeID {
		return NewDirectoryID // two nodes must not share a directory ID
	}
	return KeepDirectoryID
}

// validateDirectoryID checks that id is a directory ID in canonical form, that Kafka does
// not reserve it, and that the backup does not assign it to a node other than nodeID.
func validateDirectoryID(id string, details *backup.Details, nodeID int32) error {
	parsed, err := clusterid.Parse(id)
	if err != nil || parsed.String() != id {
		return usageError("generate a directory ID with 'kraftctl random-uuid'",
			"invalid value %q for --directory-id: must be \"new\", \"keep\" or a 22-character ID", id)
	}
	if parsed.ReservedDirectory() {
		return usageError("generate another directory ID with 'kraftctl random-uuid'",
			"directory ID %s is reserved by Kafka", id)
	}

	if id == details.DirectoryID && nodeID != details.NodeID {
		return duplicateDirectoryIDError(details, nodeID)
	}
	for _, voter := range details.Voters {
		if voter.DirectoryID == id && voter.ID != nodeID {
			return usageError("generate another directory ID with 'kraftctl random-uuid'",
				"directory ID %s already belongs to voter %d; directory IDs must be unique", id, voter.ID)
		}
	}
	return nil
}

// duplicateDirectoryIDError returns the error for assigning the directory ID of the node
// that was backed up to the different node nodeID.
func duplicateDirectoryIDError(details *backup.Details, nodeID int32) error {
	hint := fmt.Sprintf("remove --directory-id to generate a new directory ID for node %d", nodeID)
	return usageError(hint, "directory ID %s already belongs to node %d; directory IDs must be unique",
		details.DirectoryID, details.NodeID)
}
