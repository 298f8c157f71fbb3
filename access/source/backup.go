package source

import (
	"io/fs"

	"github.com/kraftctl/kraftctl/access/source/transport"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// This file opens the backups that have the facts about the disks of a node, in addition to the
// metadata log. Package ondisk decodes those facts.

// maxRemoteFiles is the number of files that an archive from another machine may contain. It
// bounds the memory for the list of those files.
const maxRemoteFiles = 100_000

// openedArchive is the result of opening a local archive, or of fetching one from another
// machine. It is cached until the end of the [Opener.Scope], so that a command sees a single
// state of each node.
type openedArchive struct {
	src    *inputfs.Source
	backup *archive.Archive // nil if the archive has no facts about disks
	err    error            // if not nil, the other fields must not be used
}

// unpackBackup opens and verifies the backup in a finished download.
func (o *Opener) unpackBackup(d *download) *openedArchive {
	if d.err != nil {
		return &openedArchive{err: d.err}
	}
	limits := inputfs.Options{MaxUnpacked: transport.MaxOutput, MaxEntries: maxRemoteFiles}
	src, err := inputfs.ReadSpool(d.spool, d.address, limits)
	if err != nil {
		return &openedArchive{err: err}
	}
	o.CloseWithScope(src)

	backup, err := verifyArchive(src)
	if err != nil {
		return &openedArchive{err: err}
	}
	if backup == nil {
		const hint = "make sure that the remote user's shell startup files, such as .bashrc, do not print anything"
		err := fault.New(fault.Failure, hint, "the output of %s is not an archive of a node's disks", d.machine)
		return &openedArchive{err: err}
	}
	return &openedArchive{src: src, backup: backup}
}

// verifyArchive checks src against its manifest, if it is an archive that has one. It returns
// the backup in src, or nil if src has no facts about disks.
func verifyArchive(src *inputfs.Source) (*archive.Archive, error) {
	if !hasManifest(src) {
		return nil, nil
	}
	manifest, err := archive.Verify(src.Root, src.DisplayPath)
	if err != nil {
		return nil, err
	}
	if !manifest.HasFacts() {
		return nil, nil
	}

	return &archive.Archive{Manifest: *manifest, Source: src}, nil
}

// hasManifest reports whether src is an archive with a manifest, as kraftctl writes them.
func hasManifest(src *inputfs.Source) bool {
	if src.Root == nil { // not an archive
		return false
	}
	_, err := fs.Stat(src.Root, archive.ManifestName)
	return err == nil
}

// OpenBackup opens argument if it is a backup, or a path on another machine. For any
// other argument, including a path that does not exist, it returns nil and no error.
func (o *Opener) OpenBackup(argument string) (*Target, error) {
	path, _ := SplitPoint(argument)
	if !mayBeBackup(path) {
		return nil, nil
	}

	target, err := o.OpenTarget(argument, pathHint)
	if err != nil || target.BackupArchive == nil {
		return nil, err
	}
	return &target, nil
}

// mayBeBackup reports whether path is on another machine, is standard input, or is a
// file that may be an archive.
func mayBeBackup(path string) bool {
	if IsHost(path) || path == inputfs.Stdin {
		return true
	}
	kind := ClassifyPath(path)
	return kind == Binary || kind == Stream
}
