package recovery

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Kept returns the path under which a node's old metadata log is kept.
func (p *Plan) Kept(machine *Machine) string {
	return filepath.Join(machine.Node.MetadataLogDir, p.swap(machine).Before)
}

// InstallSeed atomically replaces a node's metadata log with the seed (the recovered
// metadata log) in the directory seedDir.
func (p *Plan) InstallSeed(ctx context.Context, machine *Machine, seedDir string) error {
	var allFiles, logFiles, propertiesFiles []stage.File
	for _, file := range p.Files {
		if len(file.SHA256) != hex.EncodedLen(sha256.Size) {
			return fmt.Errorf("the recovery plan is corrupt: %s has the invalid SHA-256 checksum %q",
				file.Path, file.SHA256)
		}

		source := filepath.Join(seedDir, filepath.FromSlash(file.Path))
		file.Mode = stage.Secret
		file.Open = func() (io.ReadCloser, error) { return fsx.OS{}.Open(source) }
		allFiles = append(allFiles, file)

		if name, isInLog := strings.CutPrefix(file.Path, metadataFolder); isInLog {
			file.Path = name
			logFiles = append(logFiles, file)
		} else if file.Path == metaprops.Name {
			propertiesFiles = append(propertiesFiles, file)
		}
	}

	dir := machine.Node.MetadataLogDir
	switch machine.Disk {
	case Blank:
		// There is no log to replace.
		return stage.Make(ctx, machine.FS, stage.Work{Dir: dir, Files: allFiles})
	case Unformatted:
		// The swap below needs a meta.properties file.
		if err := stage.Make(ctx, machine.FS, stage.Work{Dir: dir, Files: propertiesFiles}); err != nil {
			return err
		}
	}

	swap := p.swap(machine)
	swap.Files = logFiles
	return swap.Run(ctx, machine.FS)
}

// SetAsideLog renames a node's metadata log, so that the node fetches the leader's log.
func (p *Plan) SetAsideLog(machine *Machine) error {
	return p.swap(machine).MoveOldAside(machine.FS)
}

// swap describes the replacement of a node's metadata log. The new log is prepared in a
// -future directory, and the old log is kept in a -stray directory. Kafka treats both as
// inactive replicas, and skips inactive replicas of the metadata log
// (kafka.log.LogManager.loadLogs; observed on 3.6.2 to 4.4.0).
func (p *Plan) swap(machine *Machine) *stage.Swap {
	return &stage.Swap{
		Dir:    machine.Node.MetadataLogDir,
		Name:   metalog.PartitionDir,
		Guard:  metaprops.Name,
		Held:   metaprops.Name + metaprops.RecoveringSuffix,
		Next:   fmt.Sprintf("%s.%.8s-future", metalog.PartitionDir, p.Hash),
		Before: fmt.Sprintf("%s.%.8s-stray", metalog.PartitionDir, p.Hash),
	}
}
