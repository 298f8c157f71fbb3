package recovery

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// OldLogPath returns the path under which a node's old metadata log is kept after it has
// been replaced or set aside.
func (p *Plan) OldLogPath(machine *Machine) string {
	return filepath.Join(machine.Node.MetadataLogDir, p.swap(machine).Before)
}

// InstallSeed atomically replaces a node's metadata log with the seed (the recovered
// metadata log) in the directory seedDir.
func (p *Plan) InstallSeed(ctx context.Context, machine *Machine, seedDir string) error {
	files, err := p.filesIn(seedDir)
	if err != nil {
		return err
	}
	return p.installFiles(ctx, machine, files)
}

// installFiles is [Plan.InstallSeed] for the files of a seed. An existing meta.properties is kept.
func (p *Plan) installFiles(ctx context.Context, machine *Machine, files []stage.File) error {
	dir := machine.Node.MetadataLogDir
	switch machine.Disk {
	case UnformattedEmpty:
		// There is no log to replace.
		return stage.Make(ctx, machine.FS, stage.Work{Dir: dir, Files: files})
	case Unformatted:
		// The swap below needs a meta.properties file.
		isOtherFile := func(file stage.File) bool { return file.Path != metaprops.Name }
		properties := slices.DeleteFunc(slices.Clone(files), isOtherFile)
		if err := stage.Make(ctx, machine.FS, stage.Work{Dir: dir, Files: properties}); err != nil {
			return err
		}
	}

	// The swap replaces only __cluster_metadata-0, and takes paths within that directory.
	swap := p.swap(machine)
	for _, file := range files {
		if name, isInLog := strings.CutPrefix(file.Path, metadataFolder); isInLog {
			file.Path = name
			swap.Files = append(swap.Files, file)
		}
	}
	return swap.Run(ctx, machine.FS)
}

// filesIn returns the files that the plan lists, set up to be read from seedDir. It returns
// an error if a file has no valid checksum to be verified against.
func (p *Plan) filesIn(seedDir string) ([]stage.File, error) {
	var files []stage.File
	for _, file := range p.Files {
		if len(file.SHA256) != hex.EncodedLen(sha256.Size) {
			return nil, fmt.Errorf("the recovery plan is corrupt: %s has the invalid SHA-256 checksum %q",
				file.Path, file.SHA256)
		}

		source := filepath.Join(seedDir, filepath.FromSlash(file.Path))
		file.Mode = stage.Secret
		file.Open = func() (io.ReadCloser, error) { return fsx.OS{}.Open(source) }
		files = append(files, file)
	}
	return files, nil
}

// SetAsideLog renames a node's metadata log, so that the node fetches the leader's log.
func (p *Plan) SetAsideLog(machine *Machine) error {
	return p.swap(machine).MoveOldAside(machine.FS)
}

// swap describes the replacement of a node's metadata log. The new log is prepared in a
// -future directory, which Kafka skips as it does the old log; see [metalog.OldLogName].
func (p *Plan) swap(machine *Machine) *stage.Swap {
	return &stage.Swap{
		Dir:    machine.Node.MetadataLogDir,
		Name:   metalog.PartitionDir,
		Guard:  metaprops.Name,
		Held:   metaprops.Name + metaprops.RecoveringSuffix,
		Next:   fmt.Sprintf("%s.%.8s-future", metalog.PartitionDir, p.Hash),
		Before: metalog.OldLogName(fmt.Sprintf("%.8s", p.Hash), p.metadataVersion()),
	}
}
