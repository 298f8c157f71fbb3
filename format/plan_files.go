package format

import (
	"io"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file plans the files and the directory ID of each unformatted log directory.

// addDirectories plans the files of each directory in dirs. The directory IDs that it
// assigns are added to usedIDs.
func (p *Plan) addDirectories(dirs []string, usedIDs map[clusterid.ID]bool) error {
	// The metadata directory is formatted first. Even after an interruption, a missing
	// metadata directory next to formatted ones then always means a replaced disk.
	for _, dir := range moveToFront(dirs, p.Node.MetadataLogDir) {
		// A second path to a planned directory must not format that directory again.
		isAlias := slices.ContainsFunc(p.Directories, func(work stage.Work) bool {
			return p.isSameDir(work.Dir, dir)
		})
		if isAlias {
			p.Aliases = append(p.Aliases, dir)
			continue
		}

		if err := p.checkOutsideLogDirs(dir); err != nil {
			return err
		}
		if err := p.addDirectory(dir, usedIDs); err != nil {
			return err
		}
	}
	return nil
}

// moveToFront returns dirs with first at the front, if dirs contains it. It does not modify
// dirs.
func moveToFront(dirs []string, first string) []string {
	i := slices.Index(dirs, first)
	if i < 0 {
		return dirs
	}
	return slices.Concat([]string{first}, dirs[:i], dirs[i+1:])
}

// addDirectory plans the files of one unformatted directory. See chooseDirectoryID for
// usedIDs.
func (p *Plan) addDirectory(dir string, usedIDs map[clusterid.ID]bool) error {
	previous, err := p.recoverIdentity(dir, usedIDs)
	if err != nil {
		return err
	}

	// A directory that already holds data needs only its meta.properties.
	var files []stage.File
	if previous.hasData {
		// The printed repair has this placeholder, and Kafka would accept it as an ID.
		if p.ClusterID == "CLUSTER_ID" {
			return conflictErrorf("replace CLUSTER_ID with the cluster's ID, and run only the kraftctl command again",
				"cannot recreate meta.properties in %s with a placeholder as the cluster ID", dir)
		}
		p.warnLostProperties(dir, previous.id)
		p.repaired = append(p.repaired, dir)
	} else {
		files = p.checkpointFiles(dir)
	}

	properties := metaprops.Properties{Version: metaprops.VersionKRaft, ClusterID: p.ClusterID, NodeID: p.Node.NodeID}
	if p.hasBehavior(release.DirectoryIDs) {
		properties.DirectoryID, err = p.chooseDirectoryID(dir, previous.id, usedIDs)
		if err != nil {
			return err
		}
	}
	p.properties[dir] = properties

	// meta.properties marks the directory as formatted, so it must be the last file.
	files = append(files, replacingFile(metaprops.Name, regularFileMode, properties.Marshal(p.Release, p.Now)))
	p.Directories = append(p.Directories, stage.Work{Dir: dir, TempSuffix: ".tmp", Files: files})
	return nil
}

// chooseDirectoryID returns the directory.id for dir. In order of preference, this is the
// previous ID, the ID from the list of initial voters, or a random ID.
//
// usedIDs holds the IDs of the node's other directories. A previous or random ID must not be
// in usedIDs, and is added to it.
func (p *Plan) chooseDirectoryID(
	dir string, previous *clusterid.ID, usedIDs map[clusterid.ID]bool,
) (*clusterid.ID, error) {
	if previous != nil {
		usedIDs[*previous] = true
		return previous, nil
	}

	voter, isVoter := findVoter(p.Voters, p.Node.NodeID)
	if isVoter && dir == p.Node.MetadataLogDir {
		return &voter.Directory, nil
	}

	id, err := newDirectoryID(p.Rand, usedIDs)
	if err != nil {
		return nil, err
	}
	usedIDs[id] = true
	return &id, nil
}

// newDirectoryID returns a random directory ID that is not in usedIDs.
func newDirectoryID(random io.Reader, usedIDs map[clusterid.ID]bool) (clusterid.ID, error) {
	for {
		id, err := clusterid.NewDirectory(random)
		if err != nil {
			return clusterid.ID{}, err
		}
		if !usedIDs[id] {
			return id, nil
		}
	}
}

// replacingFile returns a file that overwrites any leftover of an interrupted run.
func replacingFile(name string, mode fs.FileMode, data []byte) stage.File {
	file := stage.Bytes(name, mode, data)
	file.Replace = true
	return file
}
