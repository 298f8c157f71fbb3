package format

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/metaprops"
)

// WasCreatedByZooKeeperBroker reports whether the meta.properties of dir is one that a broker writes in
// ZooKeeper mode. A migration does not change that file.
func WasCreatedByZooKeeperBroker(dir metaprops.Directory) bool {
	// Kafka also assumes version 0 for a blank file, and for one whose version it cannot read.
	stored := dir.Properties
	return dir.State == metaprops.Formatted && stored.IsFromZooKeeper() && !stored.NoNodeID &&
		stored.EncodingFault == ""
}

// CheckMigrated returns a conflict if a KRaft node has a disk from ZooKeeper mode, and none of its
// directories shows a migration. Only the controllers can tell such a node from a migrated broker that
// has lost its metadata log.
func CheckMigrated(node *config.Node) error {
	if node.IsZooKeeperBroker() {
		return nil
	}
	paths := sortedDirectories(node)
	dir, found := sliceutil.Find(LoadDirectories(node.Disk, paths), WasCreatedByZooKeeperBroker)
	if !found {
		return nil
	}

	// The migration state is no evidence, because Kafka 4 omits it from snapshots.
	for _, path := range paths {
		local, err := loadLocalMetadata(node.Disk, path, skipPartitions)
		if err != nil {
			return nil //nolint:nilerr // the unreadable log may have the topics
		}
		if local.Topics.Len() > 0 {
			return nil
		}
	}

	return &fault.Error{
		Code: fault.Conflict,
		Err:  fmt.Errorf("log directory %s is from ZooKeeper mode, but no migration to KRaft was found", dir.Path),
		Details: []string{
			"Its meta.properties has version=0, and the node has no KRaft topics on disk.",
			"Without a migration, Kafka will mark the replicas as stray or delete them.",
		},
		Hint: "if the cluster has never been migrated, restore the broker's ZooKeeper configuration, " +
			"and see 'kraftctl help migrate'",
	}
}
