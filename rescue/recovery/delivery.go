package recovery

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
)

// A delivery carries a plan to a node as a tar stream. The stream for the node that will
// lead also has the seed, which is the recovered metadata log. The node's next
// "kraftctl ensure" finds the files and carries out the plan:
//
//	recovery-HASH/...           the seed
//	recovery-HASH.report.txt
//	recovery-HASH.report.json   the plan; it comes last, because it puts the delivery into effect

// DeliveryPrefix starts the name of every file and directory of a delivery.
const DeliveryPrefix = "recovery-"

// Delivery holds the files that the nodes receive. It is safe for concurrent use.
type Delivery struct {
	seedNodes []int32    // the nodes that receive work.Files
	work      stage.Work // the files of the seed, and the reports
}

// Delivery returns the files of the plan, with the seed for the given nodes. The logs that the
// plan was created from must stay open while the result is used.
func (p *Plan) Delivery(seedNodes ...int32) *Delivery {
	return &Delivery{seedNodes: seedNodes, work: p.Work(p.DeliveryName(), p.DeliveryName())}
}

// DeliveryName returns the name of the seed's directory in a delivery. It includes the hash, so
// that a second recovery overwrites nothing.
func (p *Plan) DeliveryName() string {
	return fmt.Sprintf("%s%.12s", DeliveryPrefix, p.Hash)
}

// Write writes the stream for a node to w.
func (d *Delivery) Write(w io.Writer, nodeID int32) error {
	archive := tar.NewWriter(w)
	if slices.Contains(d.seedNodes, nodeID) {
		for _, file := range d.work.Files {
			if err := addToArchive(archive, path.Join(d.work.Dir, file.Path), file); err != nil {
				return err
			}
		}
	}
	for _, report := range d.work.Reports {
		if err := addToArchive(archive, report.Path, report); err != nil {
			return err
		}
	}
	return archive.Close()
}

// addToArchive writes file to archive under the given name.
func addToArchive(archive *tar.Writer, name string, file stage.File) error {
	if err := archive.WriteHeader(&tar.Header{Name: name, Size: file.Size, Mode: int64(stage.Secret)}); err != nil {
		return err
	}
	_, _, err := stage.Copy(archive, file.Open)
	return err
}

// Receive stores a delivery in dir. Each file appears atomically. A file that already exists
// is kept, so that an interrupted delivery can be repeated; [Plan.InstallSeed] verifies the seed
// before it is used.
func Receive(ctx context.Context, disk fsx.FS, dir string, r io.Reader) error {
	archive := tar.NewReader(r)
	endsWithPlan := false // the plan is the last file of a complete delivery
	for {
		header, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF) && endsWithPlan:
			return nil
		case errors.Is(err, io.EOF):
			return errors.New("the upload to the pod ended early, so the recovery plan was not stored; " +
				"it is safe to run the command again")
		case err != nil:
			return fmt.Errorf("cannot receive the recovery files: %w", err)
		}

		if !isDeliveryFile(header) {
			return fmt.Errorf("refusing to store %q, which is not a recovery file", header.Name)
		}
		if err := storeOnce(ctx, disk, fsx.Join(dir, header.Name), archive); err != nil {
			return err
		}
		endsWithPlan = strings.HasSuffix(header.Name, stage.JSONReportSuffix)
	}
}

// isDeliveryFile reports whether a tar entry is a regular file that belongs to a delivery
// and cannot escape the target directory.
func isDeliveryFile(header *tar.Header) bool {
	// fs.ValidPath accepts backslashes, which are path separators on Windows.
	isLocal := fs.ValidPath(header.Name) && !strings.Contains(header.Name, `\`)
	return isLocal && header.Typeflag == tar.TypeReg && strings.HasPrefix(header.Name, DeliveryPrefix)
}

// storeOnce writes content to the named file and creates its parent directories. It does
// nothing if the file exists.
func storeOnce(ctx context.Context, disk fsx.FS, name string, content io.Reader) error {
	if _, err := disk.Lstat(name); err == nil {
		return nil
	}

	created, err := fsx.MkdirAll(disk, fsx.Parent(name), 0o700)
	if err != nil {
		return err
	}
	for _, dir := range created {
		if err := disk.SyncDir(fsx.Parent(dir)); err != nil {
			return err
		}
	}

	write := func(w io.Writer) error {
		_, err := io.Copy(w, content)
		return err
	}
	return stage.NewFile(ctx, disk, stage.Result{Path: name, Mode: stage.Secret, Write: write})
}
