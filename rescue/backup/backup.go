// Package backup takes the metadata of a node into an archive, beside the running node and without a lock.
//
// What is taken is the newest valid snapshot, the log from the segment that has its end on, up to the last complete batch, and the
// small files beside them. What of a damaged log is valid is the answer of package copies, as for recover.
//
//	meta.properties                                     as it is
//	bootstrap.checkpoint                                as it is
//	__cluster_metadata-0/partition.metadata             as it is
//	__cluster_metadata-0/leader-epoch-checkpoint        made from the batches that are taken
//	__cluster_metadata-0/quorum-state                   as it is
//	__cluster_metadata-0/…2110-0000000001.checkpoint    as it is
//	__cluster_metadata-0/…1987.log                      the last segment up to its last complete batch
//
// Indexes and producer states are left out: Kafka makes them again, as it recovers the whole metadata log at every start.
//
// # A node that goes on
//
// All files are opened before any is read, so that one the node removes stays readable. What was written is unpacked and verified like
// any other log before it gets its name: a log that a new leader truncated while it was read shows in that. If any of this fails because the
// node was at work, all is done again, a bounded number of times: see [Take].
package backup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"time"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// attempts is how often a node's files are looked at before giving up: a node rolls segments and writes snapshots within
// milliseconds, and has minutes of rest between.
const attempts = 10

// Take plans a backup of the log in the directory dir of fsys, whose root messages call shown, and hands the plan to use, which
// may call [Plan.Write] and [Fits]. When anything of this fails because the node has changed its files, all of it is done again, use
// included. Damage is believed when it is seen twice in the same place: the first time it may be a log that is being truncated.
// Errors are findings around a *metalog.Damage, others with a hint, those of the file system, and those of use.
func Take(fsys fs.FS, dir, shown string, o Options, use func(*Plan) error) error {
	last := ""
	for attempt := 1; ; attempt++ {
		if attempt > 1 && o.Pause != nil {
			o.Pause(attempt)
		}
		err := once(fsys, dir, shown, o, use)
		switch what, moved := errors.AsType[changed](err); {
		case attempt < attempts && (moved || fault.KindOf(err) == fault.Findings && err.Error() != last):
			last = err.Error()
		case moved:
			return fault.New(fault.Failure, "retry the backup; to check the metadata log, run 'kraftctl inspect verify'",
				"the node's files changed during each of %d backup attempts: %s", attempts, what)
		default:
			return err
		}
	}
}

func once(fsys fs.FS, dir, shown string, o Options, use func(*Plan) error) (err error) {
	p := &Plan{opts: o, dir: dir, fsys: fsys, shown: shown, Details: Details{Whole: o.Whole, LastEpoch: -1, Warnings: []string{}}}
	defer func() {
		for _, c := range p.closers {
			err = cmp.Or(err, c.Close())
		}
	}()
	if err := p.decide(); err != nil {
		return err
	}
	return use(p)
}

// Write writes the backup, which a tool makes at a time. It fails when the files are no longer what the plan was made of.
func (p *Plan) Write(w io.Writer, tool string, now time.Time) (archive.Manifest, error) {
	m, err := archive.Write(w, archive.Backup, tool, now, p.Files, p.Details)
	if at, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, io.ErrUnexpectedEOF) {
		err = changed(p.log.Path(path.Base(at.Path)) + " was truncated")
	}
	if err != nil {
		return m, err
	}
	// Is the directory still that of the same node?
	if _, data, err := p.small(metaprops.Name); err != nil || !bytes.Equal(data, p.properties) {
		return m, cmp.Or(err, error(changed(p.path(p.origin(metaprops.Name))+" was replaced")))
	}
	return m, nil
}

// Fits checks the log in what [Plan.Write] wrote. The error is a finding where it is not valid.
func Fits(a *archive.Archive) error {
	findings, err := Check(a)
	if err == nil && len(findings.Problems) > 0 {
		return fault.New(fault.Findings, "run 'kraftctl inspect verify' for details, or back up another node",
			"the backup failed verification: %s", findings.Problems[0])
	}
	return err
}

// changed is the error for a file that the node changed while it was read.
type changed string

func (c changed) Error() string { return string(c) }

// damaged returns the error for damage before the end of the log. end is the offset up to which a backup can be taken, -1 when none can.
func damaged(d *metalog.Damage, end int64) error {
	headline := fmt.Sprintf("the metadata log is corrupt after offset %d", end-1)
	hint := "back up another node, or pass --until-damage to back up only the valid records"
	if end < 0 {
		headline = "cannot create a backup because the metadata log is corrupt"
		hint = "back up another node; to list the problems in this node's metadata log, " +
			"run 'kraftctl inspect verify' on its log directory"
	}
	return &fault.Error{Code: fault.Findings, Err: corruptionError{headline, d}, Details: []string{describeDamage(d)}, Hint: hint}
}

// describeDamage returns a clause that locates the damage. A missing segment has no corrupt
// bytes, so no byte position is given for it.
func describeDamage(d *metalog.Damage) string {
	if d.Position == 0 && d.Length == 0 {
		return fmt.Sprintf("%s: %v", d.File, d.Err)
	}
	return d.Describe()
}

// corruptionError wraps the damage without repeating it in the message.
type corruptionError struct {
	headline string
	damage   *metalog.Damage
}

func (e corruptionError) Error() string { return e.headline }
func (e corruptionError) Unwrap() error { return e.damage }

// unusable returns the error for what no backup can be taken of. The hint says what to give instead.
func unusable(path, hint string, err error) error {
	return fault.New(fault.Usage, hint, "%s: %w", path, err)
}

// Findings are what was found out about the logs in an archive.
type Findings struct {
	Logs     int      `json:"logCount,omitempty"` // how many metadata logs there are in it
	Problems []string `json:"problems"`
	Notes    []string `json:"notes"` // worth knowing, and not wrong
}

func (f *Findings) problem(format string, args ...any) {
	f.Problems = append(f.Problems, fmt.Sprintf(format, args...))
}

// Check looks at the logs in an archive that was verified: whether each is valid and without a gap from its snapshot to its end,
// and, of a backup, whether it is the log that the manifest reports. The error is one of reading.
func Check(a *archive.Archive) (*Findings, error) {
	f := &Findings{Problems: []string{}, Notes: []string{}}
	dirs, err := metalog.Find(a.FS, ".", a.Shown)
	if err != nil {
		return f, err
	}
	f.Logs = len(dirs)
	end := int64(-1)
	for _, dir := range dirs {
		if end, err = f.log(dir.Log); err != nil {
			return f, err
		}
	}
	if a.Manifest.Kind == archive.Backup {
		f.agree(a, dirs, end)
	}
	return f, nil
}

// log verifies and replays a log, and returns the offset after its last record, -1 when there is none.
func (f *Findings) log(log *metalog.Log) (int64, error) {
	end := int64(-1)
	report := verify.Log(log)
	for _, file := range report.Files {
		for _, p := range file.Problems {
			message := fmt.Sprintf("%s: %s", file.Path, p.Message)
			if tolerable[p.Kind] {
				f.Notes = append(f.Notes, message)
			} else {
				f.Problems = append(f.Problems, message)
			}
		}
		if s := file.Summary; s != nil && file.Kind == metalog.Segment {
			end = max(end, s.NextOffset)
		}
		if file.Verdict == verify.Unfinished {
			f.problem("%s ends in the middle of a record batch", file.Path)
		}
	}
	if len(f.Problems) > 0 {
		return end, nil
	}
	_, err := image.Load(log, image.End, func(d *metalog.Damage) { f.problem("%s", describeDamage(d)) })
	return end, err
}

func (f *Findings) agree(a *archive.Archive, dirs []metalog.LogDir, end int64) {
	d, err := ParseDetails(&a.Manifest)
	if err != nil {
		f.problem("%v", err)
		return
	}
	if len(dirs) != 1 || dirs[0].Log.Dir != metalog.PartitionDir {
		f.problem("expected exactly one metadata log, in %s", metalog.PartitionDir)
		return
	}
	switch stored, err := dirs[0].Properties(); {
	case err != nil:
		f.problem("%v", err)
	case stored.NodeID != d.NodeID || stored.ClusterID != d.ClusterID || stored.Directory() != d.DirectoryID:
		f.problem("meta.properties belongs to node %d of cluster %s, but the manifest lists node %d of cluster %s",
			stored.NodeID, stored.ClusterID, d.NodeID, d.ClusterID)
	}
	end = max(end, metalog.ParseName(d.Snapshot).Offset)
	if end != d.EndOffset {
		f.problem("the log ends at offset %d, but the manifest lists offset %d", end, d.EndOffset)
	}
}
