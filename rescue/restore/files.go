package restore

// This file lists the files of the restored directory and prepares them for writing.

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// File describes a file of the restored directory.
type File struct {
	Path   string `json:"path"`   // relative to the log directory
	Size   int64  `json:"size"`   // in bytes; 0 for meta.properties until it is generated
	Origin string `json:"origin"` // "backup", or "new" for a generated file
}

// Values of File.Origin.
const (
	originBackup    = "backup"
	originGenerated = "new"
)

const (
	generatedFileMode fs.FileMode = 0o666 // before the umask is applied
	ownerReadable     fs.FileMode = 0o400
)

// kraftPropertiesVersion is the version of meta.properties in KRaft mode.
const kraftPropertiesVersion = 1

// listFiles returns the files of the directory that is restored from the backup a, and the
// content of each of them except meta.properties, which is listed last.
//
// newQuorumState, if not nil, replaces the quorum-state of the backup. The files in
// generated are added, and replace files with the same path. Error messages refer to the
// archive as archiveName.
func listFiles(
	a *archive.Archive, archiveName string, newQuorumState []byte, generated []stage.File,
) (files []File, contents []stage.File, err error) {
	add := func(file stage.File, origin string) {
		files = append(files, File{Path: file.Path, Size: file.Size, Origin: origin})
		contents = append(contents, file)
	}

	for _, entry := range a.Manifest.Files {
		isReplaced := slices.ContainsFunc(generated, func(file stage.File) bool { return file.Path == entry.Name })
		if entry.Name == metaprops.Name || isReplaced {
			continue
		}

		isMetadataFile := entry.Name == metalog.BootstrapName || path.Dir(entry.Name) == metalog.PartitionDir
		switch {
		case !isMetadataFile:
			return nil, nil, usageError("pass an archive created by 'kraftctl backup'",
				"%s contains the unexpected file %q", archiveName, entry.Name)
		case entry.Name == quorumStateName && newQuorumState != nil:
			add(stage.Bytes(entry.Name, generatedFileMode, newQuorumState), originGenerated)
		default:
			add(stageEntry(a, entry), originBackup)
		}
	}

	for _, file := range generated {
		add(file, originGenerated)
	}
	files = append(files, File{Path: metaprops.Name, Origin: originGenerated})
	return files, contents, nil
}

// stageEntry returns a file that copies an entry of the archive a. The file keeps its
// permissions, except that its owner can always read it.
func stageEntry(a *archive.Archive, entry archive.Entry) stage.File {
	// A missing or malformed mode is treated as 0.
	mode, _ := strconv.ParseUint(entry.Mode, 8, 32)
	return stage.File{
		Path:   entry.Name,
		Size:   entry.Size,
		SHA256: entry.SHA256,
		Mode:   fs.FileMode(mode).Perm() | ownerReadable,
		Open:   func() (io.ReadCloser, error) { return a.FS.Open(entry.Name) },
	}
}

// Work returns the files and reports to write, and a copy of the plan that describes the
// completed restore. It generates the directory ID if the plan calls for a new one, and
// fails only if Options.Rand does.
func (p *Plan) Work() (stage.Work, *Plan, error) {
	report := *p
	report.Restored = true
	report.Files = slices.Clone(p.Files)

	properties := metaprops.Properties{Version: kraftPropertiesVersion, ClusterID: p.ClusterID, NodeID: p.NodeID}
	if p.DirectoryChoice != choiceNone {
		id, err := p.resolveDirectoryID()
		if err != nil {
			return stage.Work{}, nil, fmt.Errorf("cannot generate a directory ID: %w", err)
		}
		properties.DirectoryID = &id
		report.DirectoryID = id.String()
	}

	// meta.properties is written last, because it marks the directory as formatted.
	propertiesFile := stage.Bytes(metaprops.Name, generatedFileMode, properties.Marshal(p.opts.Release, p.opts.Now))
	report.Files[len(report.Files)-1].Size = propertiesFile.Size

	reportPrefix := cmp.Or(p.opts.Report, filepath.Clean(p.Directory))
	work := stage.Work{
		Dir:          p.Directory,
		RequireEmpty: true,
		Files:        append(slices.Clone(p.staged), propertiesFile),
		Reports:      stage.Reports(reportPrefix, report.Text(), &report),
	}
	return work, &report, nil
}

// resolveDirectoryID returns the directory ID of the plan, or generates a new one.
func (p *Plan) resolveDirectoryID() (clusterid.ID, error) {
	if p.DirectoryChoice == choiceNew {
		return clusterid.NewDirectory(p.opts.Rand)
	}
	return clusterid.Parse(p.DirectoryID)
}
