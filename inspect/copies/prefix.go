package copies

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Prefix describes a run of batches that a node can start from: it begins with the log, or continues a snapshot.
type Prefix struct {
	Snapshots []metalog.Name // the valid snapshots that belong to it: the newest at or before its end, and the one at offset 0
	Cut       int64          // how many bytes of the segments are left out because they are damaged, unfinished, or not joined to the rest
	// Truncated is set when something follows the last batch that is not joined to it: a batch that was being written when the node
	// died, or one that was whole once.
	Truncated bool
}

// Valid returns the valid part of the copy as a log of its own, without what is damaged. It is read from the files of the copy.
func (c *Copy) Valid() (*metalog.Log, error) {
	files := map[string]source.Content{}
	add := func(name string, p Piece) {
		files[path.Join(metalog.PartitionDir, name)] = source.Content{R: contentOf{c.Log, p}, Size: p.To - p.From}
	}
	for _, s := range c.Prefix.Snapshots {
		info, err := c.Log.Stat(s.Base)
		if err != nil {
			return nil, err
		}
		add(s.Base, Piece{Segment: s, To: info.Size()})
	}
	for _, p := range c.Pieces {
		add(metalog.SegmentName(p.Base), p)
	}
	return metalog.OpenLog(source.Files(files), metalog.PartitionDir, c.Log.Path(""))
}

// contentOf reads a piece of a log, whose file is only open meanwhile.
type contentOf struct {
	log *metalog.Log
	Piece
}

func (c contentOf) ReadAt(b []byte, at int64) (int, error) {
	f, err := c.log.Open(c.Segment)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.ReadAt(b, c.From+at)
}

// start finds the run from which a node can start that goes furthest; the prefix is nil when there is none, and the run then the last
// one. A snapshot is a run without batches.
func (s *scan) start(valid []metalog.Name) (*Run, *Prefix) {
	best, prefix := &Run{LastEpoch: -1, LastTime: -1}, (*Prefix)(nil)
	runs := slices.Clone(s.runs)
	for _, n := range valid {
		if n.Offset > 0 {
			epochs := []Epoch{{Epoch: n.Epoch, Leader: -1, Start: n.Offset}}
			runs = append(runs, Run{Start: n.Offset, End: n.Offset, LastEpoch: n.Epoch, LastTime: -1, Epochs: epochs})
		}
	}
	for i := range runs {
		r := &runs[i]
		snapshots, ok := r.continues(valid)
		if ok && (prefix == nil || r.logEnd().Compare(best.logEnd()) > 0) {
			best, prefix = r, &Prefix{Snapshots: snapshots}
		}
	}
	switch n := len(s.runs); {
	case prefix == nil && n > 0:
		best = &s.runs[n-1]
	case prefix != nil:
		prefix.Cut = s.total
		for _, p := range best.Pieces {
			prefix.Cut -= p.To - p.From
		}
		prefix.Truncated = s.partialTail || s.more(best)
	}
	return best, prefix
}

// more reports whether a part of the log follows a run.
func (s *scan) more(r *Run) bool {
	if n := len(s.runs); n > 0 && len(r.Pieces) > 0 {
		return !s.runs[n-1].is(r)
	}
	return slices.ContainsFunc(s.runs, func(other Run) bool { return other.End > r.End })
}

// continues finds the snapshots that a run continues; false when what was before the run is not there.
func (r *Run) continues(valid []metalog.Name) (snapshots []metalog.Name, ok bool) {
	for _, s := range slices.Backward(valid) {
		if s.Offset >= r.Start && s.Offset <= r.End {
			snapshots = append(snapshots, s)
			break
		}
	}
	if len(valid) > 0 && valid[0].Offset == 0 && r.Start == 0 && (len(snapshots) == 0 || snapshots[0].Offset > 0) {
		snapshots = append(snapshots, valid[0])
	}
	return snapshots, r.Start == 0 || len(snapshots) > 0
}

// readSnapshots reads all finished snapshots, and returns those that can be read from header to footer, by offset, with the voters
// that each names.
func (c *Copy) readSnapshots() (valid []metalog.Name, sets map[metalog.Name][]voterSet, err error) {
	sets = map[metalog.Name][]voterSet{}
	for _, s := range c.Log.Snapshots {
		set, whole, err := c.readSnapshot(s)
		if err != nil {
			return nil, nil, err
		}
		c.broken = metalog.Name{}
		if !whole {
			c.broken = s
			c.Damages++
			c.Notes = append(c.Notes, "snapshot "+c.Log.Path(s.Base)+" is incomplete or corrupt and was ignored")
			continue
		}
		valid, sets[s] = append(valid, s), set
	}
	return valid, sets, nil
}

// readSnapshot returns the last set of voters in a snapshot, if there is one, as if it stood at the last offset that the snapshot covers.
func (c *Copy) readSnapshot(n metalog.Name) (set []voterSet, whole bool, err error) {
	f, err := c.Log.Open(n)
	if err != nil {
		return nil, false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	var reader controls
	for b, err := range f.Batches(0) {
		if err != nil {
			return nil, false, notDamage(err)
		}
		if _, sets := reader.read(&b); len(sets) > 0 {
			set = sets[len(sets)-1:]
			set[0].offset = n.Offset - 1
		}
	}
	unfinished, err := f.Unfinished()
	return set, unfinished == nil, err
}

// A Tail describes the records that are still legible after the valid part of a copy. It proves that the node had more than a node that starts
// from the valid part.
type Tail struct {
	Until   int64 // the offset after the last record that can be read
	Records int   // how many records of metadata can be read there
	// Created are the names of the topics created there; Topics those of all that a record there is about.
	Created, Topics []string
}

// readTail reads what follows the valid part. Damaged copies only are read a second time.
func (c *Copy) readTail() error {
	if c.Prefix.Cut == 0 {
		return nil
	}
	names := map[metadata.UUID]string{}
	before := metalog.Until(c.End)
	before.Skip = func(value []byte) bool { // only names are wanted
		_, _, ok := metadata.PartitionOf(value)
		return ok
	}
	for r, err := range c.Log.Records(before) {
		if plain := notDamage(err); plain != nil {
			return plain
		}
		if t, ok := r.Record.(*metadata.TopicRecord); ok && err == nil {
			names[t.TopicId] = strings.Clone(t.Name)
		}
	}
	found, topics := &Tail{}, map[string]bool{}
	for i, n := range c.Log.Segments {
		if i+1 < len(c.Log.Segments) && c.Log.Segments[i+1].Offset <= c.End {
			continue
		}
		if err := found.read(c, n, names, topics); err != nil {
			return err
		}
	}
	if found.Until > c.End {
		found.Topics = slices.Sorted(maps.Keys(topics))
		c.Tail = found
	}
	return nil
}

func (f *Tail) read(c *Copy, n metalog.Name, names map[metadata.UUID]string, topics map[string]bool) (err error) {
	file, err := c.Log.Open(n)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	for r, err := range file.Records(0) {
		if plain := notDamage(err); plain != nil {
			return plain
		}
		// No checksum covers offsets, but every record takes a byte.
		if err != nil || r.Offset < c.End || r.Offset >= c.End+c.Prefix.Cut || r.Record == nil && r.Control == nil {
			continue
		}
		f.Until = max(f.Until, r.Offset+1)
		if r.Record == nil {
			continue
		}
		f.Records++
		if t, ok := r.Record.(*metadata.TopicRecord); ok {
			names[t.TopicId] = strings.Clone(t.Name)
			f.Created = append(f.Created, names[t.TopicId])
		}
		if name := topicOf(r.Record, names); name != "" {
			topics[name] = true
		}
	}
	return nil
}

// topicOf returns the name of the topic that a record is about, empty when it is about none.
func topicOf(rec metadata.Record, names map[metadata.UUID]string) string {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return names[r.TopicId]
	case *metadata.PartitionRecord:
		return names[r.TopicId]
	case *metadata.PartitionChangeRecord:
		return names[r.TopicId]
	case *metadata.RemoveTopicRecord:
		return names[r.TopicId]
	}
	return ""
}

// notDamage returns an error of reading, nil for damage, and for a state that is not known.
func notDamage(err error) error {
	if errors.As(err, new(*metalog.Damage)) || errors.As(err, new(*metalog.UnknownError)) {
		return nil
	}
	return err
}
