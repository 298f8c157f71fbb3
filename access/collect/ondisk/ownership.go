package ondisk

import (
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// rootUID is the ID of the superuser, who can access every file.
const rootUID = 0

// ownershipScan looks for an [facts.InaccessibleFile] in a log directory.
type ownershipScan struct {
	disk    fsx.FS
	path    string        // the log directory
	entries []fs.DirEntry // the entries of the log directory
	user    fsx.User      // Kafka's user

	examined map[string]bool         // the subdirectories whose files have been examined
	found    *facts.InaccessibleFile // nil until such a file is found
}

// newOwnershipScan determines Kafka's user, and examines the entries of the log directory
// and the files of the metadata log.
func newOwnershipScan(disk fsx.FS, path string, entries []fs.DirEntry) *ownershipScan {
	// A broker may have no metadata log in this directory.
	metadataFiles, _ := disk.ReadDir(filepath.Join(path, metalog.PartitionDir))
	kafkaEntries := sliceutil.Filter(entries, isCreatedByKafka)

	scan := &ownershipScan{
		disk:     disk,
		path:     path,
		entries:  entries,
		user:     mostCommonOwner(slices.Concat(kafkaEntries, metadataFiles)),
		examined: map[string]bool{},
	}
	scan.examine("", sliceutil.Reject(entries, isForeignDirectory))
	scan.examine(metalog.PartitionDir, metadataFiles)
	return scan
}

// isDone reports whether examining further files cannot change the result.
func (s *ownershipScan) isDone() bool {
	return s.found != nil || s.user.UID == rootUID
}

// examine checks the entries of a subdirectory, or of the log directory itself if
// subdirectory is empty.
func (s *ownershipScan) examine(subdirectory string, entries []fs.DirEntry) {
	s.examined[subdirectory] = true
	for _, entry := range entries {
		if s.isDone() {
			return
		}

		info, err := entry.Info()
		if err != nil || entry.Name() == lostAndFound {
			continue
		}
		if s.kafkaCanUse(info) {
			continue
		}
		s.found = &facts.InaccessibleFile{
			Path:            filepath.Join(s.path, subdirectory, entry.Name()),
			KafkaUser:       strings.TrimPrefix(s.user.String(), "user "),
			SharedDirectory: slices.ContainsFunc(s.entries, isForeignDirectory),
		}
	}
}

// kafkaCanUse reports whether Kafka's user owns a file, or has the access that Kafka needs.
func (s *ownershipScan) kafkaCanUse(info fs.FileInfo) bool {
	if owner, ok := fsx.OwnerOf(info); ok && owner == s.user.UID {
		return true
	}
	if isWrittenInPlace(info) {
		return s.user.CanModify(info)
	}
	return s.user.CanRead(info)
}

// skip keeps finish from listing a subdirectory.
func (s *ownershipScan) skip(subdirectory string) {
	s.examined[subdirectory] = true
}

// finish examines the partitions that have not been passed to examine or skip, and returns the result.
func (s *ownershipScan) finish() *facts.InaccessibleFile {
	for _, entry := range s.entries {
		if s.isDone() {
			break
		}
		if entry.IsDir() && isCreatedByKafka(entry) && !s.examined[entry.Name()] {
			// If the directory cannot be listed, its own permissions have been examined already.
			files, _ := s.disk.ReadDir(filepath.Join(s.path, entry.Name()))
			s.examine(entry.Name(), files)
		}
	}
	return s.found
}

// mostCommonOwner returns the user who owns most of the entries. A tie goes to the lower
// user ID, and the result is root if there are no entries.
//
// A container often has no account database, so the groups of the user's files are added
// to the user's groups.
func mostCommonOwner(entries []fs.DirEntry) fsx.User {
	fileGroups := map[int][]int{} // for each user ID, the group of each file
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			continue
		}
		if uid, ok := fsx.OwnerOf(info); ok {
			fileGroups[uid] = append(fileGroups[uid], fsx.GroupOf(info))
		}
	}

	owner := rootUID
	for _, uid := range slices.Sorted(maps.Keys(fileGroups)) {
		if len(fileGroups[uid]) > len(fileGroups[owner]) {
			owner = uid
		}
	}

	user := fsx.UserWithID(owner)
	distinctGroups := slices.Compact(slices.Sorted(slices.Values(fileGroups[owner])))
	user.Groups = append(user.Groups, distinctGroups...)
	return user
}

// isCreatedByKafka reports whether an entry of a log directory is a partition, the metadata
// log or meta.properties.
func isCreatedByKafka(entry fs.DirEntry) bool {
	if entry.Name() == metaprops.Name {
		return true
	}
	_, isPartition := datadir.ParsePartitionDirectory(entry.Name())
	return isPartition && entry.IsDir()
}

// isForeignDirectory reports whether an entry of a log directory is a subdirectory that
// neither Kafka nor mkfs created.
func isForeignDirectory(entry fs.DirEntry) bool {
	name := entry.Name()
	return entry.IsDir() && !isCreatedByKafka(entry) && name != remoteIndexCache && name != lostAndFound
}

// isWrittenInPlace reports whether Kafka writes to an existing file or directory. Kafka
// replaces all other files, which requires only read permission (seen on 4.3.1).
func isWrittenInPlace(info fs.FileInfo) bool {
	switch filepath.Ext(info.Name()) {
	case ".log", ".index", ".timeindex", ".txnindex":
		return true
	}
	return info.IsDir() || info.Name() == fsx.NodeLockName
}
