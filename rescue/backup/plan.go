package backup

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// Options say what to take.
type Options struct {
	Whole       bool // takes all of the log and all valid snapshots the node keeps, not only what makes up the present state
	UntilDamage bool // takes what is before a damaged place, instead of nothing
	Pause       func(attempt int)
}

// Plan is a backup that was decided on, of files that are open.
type Plan struct {
	Details Details
	Files   archive.Files // what it will hold, in order

	opts       Options
	fsys       fs.FS // has the log in the directory dir; messages call its root shown
	dir, shown string
	log        *metalog.Log
	closers    []io.Closer

	properties          []byte // meta.properties as it was read
	snapshots, segments archive.Files
	copy                *copies.Copy // what those two are together
}

func (p *Plan) decide() error {
	for _, step := range []func() error{p.identify, p.besides, p.openSnapshots, p.openSegments, p.cut, p.list} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// inLog begins the names of the files of a backup that lie in the directory of the log.
const inLog = metalog.PartitionDir + "/"

// origin returns where the node has a file of the backup. The log directory is the one around the log's, or the same.
func (p *Plan) origin(as string) string {
	base, ok := strings.CutPrefix(as, inLog)
	if !ok {
		base = p.log.LogDir().FileName(as)
	}
	return path.Join(p.dir, base)
}

func (p *Plan) identify() error {
	var err error
	p.log, err = metalog.OpenLog(p.fsys, p.dir, p.path(p.dir))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return changed(p.path(p.dir) + " was deleted")
	case err != nil:
		return err
	case len(p.log.Segments)+len(p.log.Snapshots) == 0:
		if missing := verify.FindMissingSegments(p.log, 0); missing != nil {
			return damaged(missing, -1)
		}
		return unusable(p.log.Path(""), "pass the directory in metadata.log.dir (default: the first entry of "+
			"log.dirs); if the node has never started, there is nothing to back up",
			errors.New("no metadata log or snapshot found; the node has never started or stores its metadata in "+
				"another directory"))
	}
	f, data, err := p.small(metaprops.Name)
	if err != nil {
		return err
	}
	if data == nil {
		return unusable(p.path(p.dir), "pass a node's log directory, as set in metadata.log.dir or log.dirs",
			errors.New("cannot identify the node because meta.properties is missing"))
	}
	properties, err := metaprops.Parse(data)
	if err == nil && (properties.NoNodeID || properties.NoClusterID) {
		err = errors.New("cannot identify the node because the file has no node ID or no cluster ID")
	}
	if err != nil {
		return unusable(p.path(p.origin(metaprops.Name)), "run 'kraftctl inspect verify' for details", err)
	}
	p.Details.NodeID, p.Details.ClusterID, p.Details.DirectoryID = properties.NodeID, properties.ClusterID, properties.Directory()
	if properties.ClusterID == "" { // a running cluster may not say it
		p.warn("the cluster ID is unknown; pass --cluster-id to 'kraftctl restore' when you restore this backup")
	}
	p.Files, p.properties = append(p.Files, f), data
	return nil
}

// besides takes the small files that are not changed while a node runs.
func (p *Plan) besides() error {
	for _, name := range []string{metalog.BootstrapName, inLog + "partition.metadata"} {
		// Kafka does not start with a damaged one, and does without it.
		f, valid, err := p.verified(name, "skipped %s because it is corrupt: %s")
		if valid {
			p.Files = append(p.Files, f)
		} else if _, gone := errors.AsType[changed](err); err != nil && !gone {
			return err
		}
	}
	return nil
}

// openSegments opens the segments that are needed after the newest of the snapshots, or all.
func (p *Plan) openSegments() error {
	all := p.log.Segments
	for len(p.snapshots) > 0 && !p.opts.Whole && len(all) > 1 && all[1].Offset <= metalog.ParseName(p.Details.Snapshot).Offset {
		all = all[1:]
	}
	for _, n := range all {
		f, err := p.open(inLog + n.Base)
		if err != nil {
			return err
		}
		p.segments = append(p.segments, f)
	}
	return nil
}

const epochsName = inLog + "leader-epoch-checkpoint"

// cut shortens the segments to what a node could start from, as package copies finds it, and as recover uses it.
func (p *Plan) cut() error {
	// A log with this file is one that a node works in, so that its last segment may end within a batch.
	alive := archive.Files{{Name: epochsName, Content: source.Bytes(nil, time.Time{})}}
	log, err := metalog.OpenLog(slices.Concat(p.snapshots, p.segments, alive).FS(), metalog.PartitionDir, p.log.Path(""))
	if err != nil {
		return err
	}
	all, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		return err
	}
	c := all[0]
	p.copy = c
	damage, end := c.Damage, int64(-1)
	if c.Prefix != nil {
		end = c.End
	}
	if n := len(log.Segments); damage == nil && n > 0 && log.Segments[0].Offset > max(end, 0) {
		damage = &metalog.Damage{
			File: log.Path(log.Segments[0].Base), Kind: metalog.Gap, FirstOffset: max(end, 0), LastOffset: log.Segments[0].Offset - 1,
			Err: fmt.Errorf("the log starts at offset %d, but no valid snapshot covers the earlier records",
				log.Segments[0].Offset),
		}
	}
	if damage != nil && (end < 0 || !p.opts.UntilDamage) {
		return damaged(damage, end)
	}
	if damage == nil && (c.Prefix == nil || !c.Prefix.Truncated) {
		if err := p.checkMissingSegments(c.End); err != nil {
			return err
		}
	}

	segments := p.segments
	p.segments = nil
	if c.Prefix == nil {
		return nil
	}
	for _, piece := range c.Pieces {
		i := slices.IndexFunc(segments, func(f archive.File) bool { return path.Base(f.Name) == piece.Segment.Base })
		one := segments[i]
		one.Name, one.Size = inLog+metalog.SegmentName(piece.Base), piece.To-piece.From
		one.R = io.NewSectionReader(one.R, piece.From, one.Size)
		p.segments = append(p.segments, one)
	}
	if len(p.segments) == 0 && len(segments) > 0 {
		p.warn("only the snapshot is included, because the log (%d bytes) does not continue from the end of the "+
			"snapshot at offset %d", c.Prefix.Cut, c.End)
	} else if c.Prefix.Cut > 0 {
		p.Details.Cut = &Cut{Reason: Unfinished, Bytes: c.Prefix.Cut, Message: "the last batch was still being written"}
		if damage != nil {
			p.Details.Cut = &Cut{Reason: Damaged, Bytes: c.Prefix.Cut, Message: describeDamage(damage)}
		}
	}
	return nil
}

// checkMissingSegments rejects a log that ends at end only because its newest segments were
// deleted. The remaining files are valid, so their backup would pass for a current one.
func (p *Plan) checkMissingSegments(end int64) error {
	missing := verify.FindMissingSegments(p.log, end)
	switch {
	case missing == nil:
		return nil
	case end == 0:
		return damaged(missing, -1)
	case !p.opts.UntilDamage:
		return damaged(missing, end)
	}
	p.warn("the backup ends at offset %d because the log is corrupt; %s", end-1, describeDamage(missing))
	return nil
}

func (p *Plan) list() error {
	img, err := replay(p.copy)
	if err != nil {
		return err
	}
	if what := img.Redacted(); what != "" {
		return unusable(p.path(p.dir), "pass a node's log directory or a backup archive instead",
			fmt.Errorf("cannot back up an incident bundle (from 'kraftctl inspect bundle') because its secrets were "+
				"removed (%s)", what))
	}
	c, d, modified, epochs := p.copy, &p.Details, p.Files[0].Modified, []metalog.EpochStart(nil)
	d.FirstOffset, d.EndOffset, d.LastEpoch = c.Start, c.End, c.LastEpoch
	if n := len(p.segments); n > 0 {
		d.LastTime, modified, epochs = image.Time(c.LastTime), p.segments[n-1].Modified, c.EpochStarts()
	}
	p.Files = append(p.Files, archive.File{Name: epochsName, Mode: 0o644, Content: source.Bytes(metalog.MarshalEpochs(epochs), modified)})
	// It is read after the log, so that it does not know less.
	f, data, err := p.small(inLog + "quorum-state")
	if err != nil {
		return err
	}
	var quorum metalog.Quorum
	if data == nil {
		p.warn("the quorum-state file is missing")
	} else if quorum, err = metalog.ParseQuorum(data); err != nil {
		p.warn("skipped quorum-state because it is corrupt: %v", err)
	} else {
		p.Files = append(p.Files, f)
	}
	if c.End == 0 {
		p.warn("the backup contains no metadata because the log is empty and there is no snapshot")
	}
	p.Files = slices.Concat(p.Files, p.snapshots, p.segments)
	d.state(img, quorum.Voters)
	return nil
}

func (p *Plan) warn(format string, args ...any) {
	p.Details.Warnings = append(p.Details.Warnings, fmt.Sprintf(format, args...))
}

func replay(c *copies.Copy) (*image.Image, error) {
	log := c.Log
	if c.Prefix != nil { // a node that was only formatted has nothing that could be damaged
		var err error
		if log, err = c.Valid(); err != nil {
			return nil, err
		}
	}
	var first *metalog.Damage
	img, err := image.Load(log, image.End, func(d *metalog.Damage) { first = cmp.Or(first, d) })
	switch {
	case first == nil:
		return img, err
	case first.Kind == metalog.Undecodable:
		return nil, damaged(first, -1)
	}
	return nil, changed(describeDamage(first))
}

func (p *Plan) path(name string) string { return path.Join(p.shown, name) }

// open opens a file under the name it gets in the backup, and keeps it open. Files must be io.ReaderAt, as those of package source
// are. One that is gone since its directory was read has changed.
func (p *Plan) open(as string) (archive.File, error) {
	name := p.origin(as)
	info, err := fs.Stat(p.fsys, name)
	if err == nil && !info.Mode().IsRegular() {
		return archive.File{}, unusable(p.path(name), "", errors.New("not a regular file"))
	}
	var f fs.File
	if err == nil {
		f, err = p.fsys.Open(name)
	}
	if err == nil {
		p.closers = append(p.closers, f)
		info, err = f.Stat()
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return archive.File{}, changed(p.path(name) + " was deleted")
	case errors.Is(err, fs.ErrPermission):
		return archive.File{}, unusable(p.path(name), fsx.PermissionHint, fs.ErrPermission)
	case err != nil:
		return archive.File{}, fmt.Errorf("%s: %w", p.path(name), err)
	}
	mode := cmp.Or(info.Mode().Perm(), 0o644) // an archive may not say it
	return archive.File{Name: as, Mode: mode, Content: source.Content{R: f.(io.ReaderAt), Size: info.Size(), Modified: info.ModTime()}}, nil
}

// small reads a file into memory. Its data are nil when it is not there.
func (p *Plan) small(as string) (f archive.File, data []byte, err error) {
	name := p.origin(as)
	if !fs.ValidPath(name) {
		return f, nil, nil
	}
	f, err = p.open(as)
	if _, gone := errors.AsType[changed](err); gone {
		return f, nil, nil
	}
	if err != nil {
		return f, nil, err
	}
	data, err = io.ReadAll(io.NewSectionReader(f.R, 0, maxSmall+1))
	switch {
	case err != nil:
		err = fmt.Errorf("%s: %w", p.path(name), err)
	case len(data) > maxSmall:
		err = unusable(p.path(name), "", errors.New("the file is too large to be valid"))
	}
	f.Content = source.Bytes(data, f.Modified)
	return f, data, err
}

// maxSmall bounds the small files that are kept in memory, in bytes.
const maxSmall = 4 << 20

// tolerable are problems of a file, as package verify names them, with which it is still worth as much as Kafka made it: records of a
// later Kafka, names that are no text, and what is odd about elections.
var tolerable = map[metalog.DamageKind]bool{"unknown-record": true, "invalid-text": true, "no-leader-change": true, "quorum-epoch": true}

// openSnapshots opens the valid snapshots to take, oldest first: the newest, or all when the whole log is asked for.
func (p *Plan) openSnapshots() error {
	for _, n := range slices.Backward(p.log.Snapshots) {
		f, valid, err := p.verified(inLog+n.Base, "skipped snapshot %s because it is corrupt: %s")
		if err != nil {
			return err
		}
		if !valid {
			continue
		}
		p.snapshots, p.Details.Snapshot = slices.Insert(p.snapshots, 0, f), cmp.Or(p.Details.Snapshot, n.Base)
		if !p.opts.Whole {
			break
		}
	}
	return nil
}

// verified opens a file, and reports whether it is valid. If not, it gives a warning with its name and its first problem.
func (p *Plan) verified(as, warning string) (f archive.File, valid bool, err error) {
	if f, err = p.open(as); err != nil {
		return f, false, err
	}
	report, err := verify.One(archive.Files{f}.FS(), as, p.log.Path(path.Base(as)))
	if err != nil {
		return f, false, err
	}
	for _, file := range report.Files {
		for _, problem := range file.Problems {
			if !tolerable[problem.Kind] {
				p.warn(warning, path.Base(as), problem.Message)
				return f, false, nil
			}
		}
	}
	return f, true, nil
}
