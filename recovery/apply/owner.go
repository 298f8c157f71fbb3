package apply

import (
	"io/fs"
	"os"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// rootUID is the user ID of root.
const rootUID = 0

// diskForNewFiles returns the file system on which to change logDir, a directory of node.
//
// If the command runs as root, new files must still belong to the user who runs Kafka, and
// owner is that user's ID. The user is taken to be the owner of logDir
// or, if root owns that directory as on a Kubernetes volume, the owner of the metadata log.
// owner is empty if the command does not run as root, or if the user cannot be determined.
func diskForNewFiles(node *config.Node, logDir string) (disk fsx.FS, owner string, err error) {
	// The zero fsx.OS acts with the permissions of this process.
	accessesAsRoot := os.Geteuid() == rootUID && node.Disk == (fsx.OS{})
	if !accessesAsRoot {
		return node.Disk, "", nil
	}

	// The directory of a new disk may not exist yet.
	dir, info, err := statNearestAccessible(logDir)
	if err != nil {
		return nil, "", err
	}
	if uid, _ := fsx.OwnerOf(info); uid != rootUID {
		asOwner, err := fsx.As(fsx.UserWithID(uid).WithReason("owns directory " + dir))
		if err != nil {
			return nil, "", err
		}
		return asOwner, strconv.Itoa(uid), nil
	}

	if uid, found := ownerOfContents(node.MetadataLogDir); found {
		const unchangedGID = -1
		return fsx.Owned{UID: uid, GID: unchangedGID}, strconv.Itoa(uid), nil
	}
	return node.Disk, "", nil
}

// statNearestAccessible returns path, or its nearest ancestor for which os.Stat succeeds,
// with its file info.
func statNearestAccessible(path string) (string, fs.FileInfo, error) {
	info, err := os.Stat(path)
	for err != nil && path != fsx.Parent(path) {
		path = fsx.Parent(path)
		info, err = os.Stat(path)
	}
	return path, info, err
}

// ownerOfContents returns the owner of the metadata log or the meta.properties in logDir.
// found is false if logDir has neither.
func ownerOfContents(logDir string) (uid int, found bool) {
	names := []string{metalog.PartitionDir, metaprops.Name, metaprops.Name + metaprops.RecoveringSuffix}
	for _, name := range names {
		if info, err := os.Lstat(fsx.Join(logDir, name)); err == nil {
			uid, _ = fsx.OwnerOf(info)
			return uid, true
		}
	}
	return 0, false
}
