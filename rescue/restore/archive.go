package restore

import (
	"errors"
	"io/fs"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/source/archive"
)

// This file checks that an archive is a backup that can be restored.

// readDetails returns the details of a backup, after checking that the backup can be
// restored. archiveName is used in error messages.
func readDetails(a *archive.Archive, archiveName string) (*backup.Details, error) {
	if a.Manifest.Kind == archive.Bundle {
		return nil, usageError(
			"pass an archive created by 'kraftctl backup'; incident bundles can only be read with 'kraftctl inspect'",
			"cannot restore incident bundle %s: its SCRAM credentials and secret configuration values were replaced "+
				"with %s", archiveName, release.Redacted)
	}
	details, err := backup.ParseDetails(&a.Manifest)
	if err != nil {
		return nil, usageError("pass an archive created by 'kraftctl backup'", "%s: %v", archiveName, err)
	}

	if err := checkMetaProperties(a, details, archiveName); err != nil {
		return nil, err
	}
	return details, nil
}

// checkMetaProperties checks that the archive has the meta.properties of a KRaft node, with
// the same node ID and cluster ID as details.
func checkMetaProperties(a *archive.Archive, details *backup.Details, archiveName string) error {
	data, err := fs.ReadFile(a.FS, metaprops.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return usageError("back up the node's entire log directory, not only "+metalog.PartitionDir,
			"%s does not contain %s", archiveName, metaprops.Name)
	}
	if err != nil {
		return err
	}
	properties, err := metaprops.Parse(data)
	if err != nil {
		return usageError("create a new backup of the node's log directory",
			"%s contains an invalid meta.properties file: %v", archiveName, err)
	}

	if properties.Version != kraftPropertiesVersion {
		return usageError(
			"restore a controller's backup instead; for a broker, run 'kraftctl format' and let it fetch "+
				"the metadata from the controllers",
			"cannot restore %s because it is from a broker that was created in ZooKeeper mode (meta.properties "+
				"version %d)", archiveName, properties.Version)
	}
	if details.NodeID != properties.NodeID || details.ClusterID != properties.ClusterID {
		return usageError("use another copy of the backup",
			"the manifest of %s lists node %d of cluster %s, but its meta.properties has node %d of cluster %s",
			archiveName, details.NodeID, details.ClusterID, properties.NodeID, properties.ClusterID)
	}
	return nil
}
