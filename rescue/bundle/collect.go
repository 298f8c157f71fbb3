package bundle

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

type collector struct {
	*Bundle
	log    *metalog.Log
	report *NodeReport
	dir    string // where in the bundle the files of the log's directory go
}

func (c *collector) collect(props []byte) error {
	if props != nil {
		c.small(path.Join(c.report.Folder, metaprops.Name), c.log.LogDir().FileName(metaprops.Name), props, metalog.MetaProperties)
	}
	if c.log.Bootstrap.Kind == metalog.Bootstrap {
		if err := c.records(path.Join(c.report.Folder, c.log.Bootstrap.Base), c.log.Bootstrap); err != nil {
			return err
		}
	}
	for _, n := range slices.Concat(c.log.Snapshots, c.log.Segments) {
		if err := c.records(path.Join(c.dir, n.Base), n); err != nil {
			return err
		}
	}
	for _, n := range c.log.Files {
		if why := leftOut(n); why != "" {
			c.leaveOut(n, why)
		} else if readable[n.Kind] != nil {
			data, err := c.log.ReadFile(n.Base)
			switch {
			case errors.Is(err, fs.ErrNotExist): // the node removed it meanwhile
			case err != nil:
				return err
			default:
				c.small(path.Join(c.dir, n.Base), n.Base, data, n.Kind)
			}
		}
	}
	return nil
}

func (c *collector) leaveOut(n metalog.Name, why string) {
	c.Summary.LeftOut = append(c.Summary.LeftOut, LeftOut{File: c.log.Path(n.Base), Why: why})
}

// leftOut returns why a file is not taken, "" when it is.
func leftOut(n metalog.Name) string {
	switch {
	case n.Deleted:
		return "they are marked for deletion"
	case n.Partial:
		return "they are incomplete"
	case n.Kind == metalog.OffsetIndex, n.Kind == metalog.TimeIndex:
		return "redaction invalidates indexes (Kafka rebuilds them)"
	case n.Kind == metalog.Other:
		return "they are not part of the metadata"
	}
	return ""
}

// readable check whether small files can be read. They have no place for a secret; what cannot be read may have.
var readable = map[metalog.Kind]func([]byte) error{
	metalog.EpochCheckpoint:   func(data []byte) error { _, err := metalog.ParseEpochs(data); return err },
	metalog.QuorumState:       readableQuorum,
	metalog.PartitionMetadata: func(data []byte) error { _, err := metalog.ParsePartitionMetadata(data); return err },
	metalog.ProducerState:     func(data []byte) error { _, err := metalog.ParseProducerState(data); return err },
}

// readableQuorum reports whether a quorum-state is as Kafka writes it, with the fields that are known and no others.
func readableQuorum(data []byte) error {
	q, err := metalog.ParseQuorum(data)
	if err == nil && !bytes.Equal(q.Marshal(), data) {
		err = errors.New("the file contains unrecognized data")
	}
	return err
}

// small takes a small file. What of it cannot be read is overwritten.
func (c *collector) small(name, base string, data []byte, kind metalog.Kind) {
	report := c.fileReport(name, c.log.Path(base), "line")
	clean := bytes.Clone(data)
	hide := func(text []byte, position int) {
		if fill(text) > 0 {
			report.overwritten("unreadable", int64(position), int64(len(text)))
		}
	}
	if kind == metalog.MetaProperties {
		position := 0
		for _, l := range java.Lines(clean) {
			if !identity().Match(l.Text) {
				hide(l.Text, position)
			}
			position += len(l.Text) + len(l.End)
		}
	} else if readable[kind](data) != nil {
		hide(clean, 0)
	}
	c.add(name, source.Bytes(clean, c.modified(base)))
}

// identity is a line of meta.properties as Kafka writes it: nothing, a comment with no text or with the time, or what the node is.
var identity = text.LazyRegexp(`^(?:#?|#[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d [\d:]{8} \S{1,9} \d{4}|\s*(?:version|cluster\.id|node\.id|broker\.id|directory\.id)\s*[=:].{0,64})$`)

func (c *collector) modified(base string) time.Time {
	if info, err := c.log.Stat(base); err == nil {
		return info.ModTime()
	}
	return c.opts.Created
}

func (c *collector) records(name string, n metalog.Name) error {
	f, err := c.log.Open(n)
	if errors.Is(err, fs.ErrNotExist) {
		c.leaveOut(n, "the node deleted them while the bundle was being created")
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	s := &stream{cleaner: &c.cleaner, report: c.fileReport(name, f.Path, "record")}
	from := c.temp.Size()
	if err := s.copy(f, c.temp); err != nil {
		return err
	}
	to := c.temp.Size()
	base := n.Base
	switch n.Kind {
	case metalog.Segment:
		if s.first >= 0 {
			if c.report.StartOffset < 0 {
				c.report.StartOffset = s.first
			}
			c.report.EndOffset, c.report.LastEpoch = s.next, s.epoch
		}
	case metalog.Snapshot:
		c.report.Snapshots = append(c.report.Snapshots, n.Base)
	case metalog.Bootstrap:
		base = c.log.LogDir().FileName(n.Base)
	}
	c.add(name, source.Content{R: io.NewSectionReader(c.temp, from, to-from), Size: to - from, Modified: c.modified(base)})
	return nil
}

// Config is a configuration file of a node.
type Config struct {
	Source string // the path it was read from
	Data   []byte
}

func (b *Bundle) config(c Config) error {
	folder, err := folderOf(c.Data)
	if err != nil {
		return fault.New(fault.Usage,
			"pass the node's server.properties, or its environment variables (docker exec NODE env > node.env)",
			"%s: %w", c.Source, err)
	}
	name := path.Join(folder, path.Base(strings.ReplaceAll(c.Source, `\`, "/")))
	name = b.unused(strings.TrimSuffix(name, path.Ext(name)), path.Ext(name))
	masked, lines, err := b.maskProperties(c.Data, name)
	if err != nil {
		return err
	}
	b.fileReport(name, c.Source, "line").Secrets = lines
	b.add(name, source.Bytes(masked, b.opts.Created))
	return nil
}

// yamlLines are what YAML has and properties do not: a document's beginning, an item of a list, a block below its name.
var yamlLines = text.LazyRegexp(`(?m)^---\s*$|^[ \t]*- |^[ \t]*[\w.\-]+:[ \t]*[|>]?[+\-]?\r?\n[ \t]+[^\s#!]`)

// folderOf returns where a configuration goes: below its node's folder, or into config when it names no node. The error says why a
// file is not a configuration.
func folderOf(data []byte) (string, error) {
	if bytes.IndexByte(data, 0) >= 0 || bytes.HasPrefix(bytes.TrimSpace(data), []byte("-----BEGIN")) {
		return "", errors.New("not a properties file; keys and keystores cannot be included in a bundle")
	}
	if yamlLines().Match(data) {
		return "", errors.New("YAML files cannot be included because kraftctl cannot identify the secrets in them")
	}
	entries, err := java.ScanProperties(data)
	if err != nil {
		return "", err
	}
	folder, known := "config", false
	for _, e := range entries {
		setting := settingOf(e.Key)
		_, ours := release.ConfigKeyReleases(setting)
		known = known || ours
		if setting == "node.id" || setting == "broker.id" && folder == "config" {
			if id, err := strconv.ParseInt(strings.TrimSpace(e.Value), 10, 32); err == nil && id >= 0 {
				folder = fmt.Sprintf("node-%d/config", id)
			}
		}
	}
	if !known {
		return "", errors.New("the file contains no Kafka settings, so kraftctl cannot identify the secrets in it")
	}
	return folder, nil
}

// unused returns a name that no file or folder of the bundle has yet, and takes it: server.properties, server-2.properties, …
func (b *Bundle) unused(stem, ext string) string {
	name := stem + ext
	for i := 2; b.names[name]; i++ {
		name = fmt.Sprintf("%s-%d%s", stem, i, ext)
	}
	b.names[name] = true
	return name
}

// Positions in the header of a batch, in bytes; see package record.
const (
	lengthAt = 8
	epochAt  = 12
	magicAt  = 16
	crcAt    = 17
)

type stream struct {
	*cleaner
	report *FileReport
	// first is the first offset and next the one after the last, both -1 before the first batch; epoch is the last leader epoch.
	first, next int64
	epoch       int32
}

// copy copies the file. The end of one that is being written to is left out. The error is one of reading or writing.
func (s *stream) copy(f *metalog.File, out io.Writer) error {
	s.first, s.next = -1, -1
	if f.Name.Kind == metalog.Segment {
		s.next = f.Name.Offset
	}
	for b, err := range f.Batches(0) {
		var d *metalog.Damage
		if err != nil && !errors.As(err, &d) {
			return err
		}
		switch {
		case b.Data != nil:
			_, err = out.Write(s.clean(&b, d != nil && d.Kind == metalog.BadCRC))
		case d == nil || d.Kind == metalog.ZeroTail:
			err = nil // zeros of a file that was made larger than it is
		case d.Tail:
			s.report.CutAt = d.Position
			return nil
		default:
			s.report.overwritten(d.Kind.String(), d.Position, d.Length)
			_, err = io.CopyN(out, marks{}, d.Length)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

type marks struct{}

func (marks) Read(p []byte) (int, error) {
	fill(p)
	return len(p), nil
}

func (s *stream) clean(b *metalog.Batch, badCRC bool) []byte {
	if badCRC {
		s.report.overwritten(metalog.BadCRC.String(), b.Position, int64(len(b.Data)))
		return s.spoiled(b)
	}
	data := s.batch(b)
	if b.BaseOffset < 0 || b.BaseOffset >= maxOffset {
		// The CRC does not cover the offset, in the place of which another piece of the file may have come.
		data = bytes.Clone(data)
		binary.BigEndian.PutUint64(data, maxOffset)
		return data
	}
	if h, err := record.ParseHeader(data); err == nil {
		if s.first < 0 {
			s.first = h.BaseOffset
		}
		s.next, s.epoch = h.NextOffset(), h.LeaderEpoch
	}
	return data
}

// maxOffset is more than any metadata log has come to.
const maxOffset = 1 << 40

// spoiled returns a batch with a bad CRC whose records are overwritten, and whose CRC is still bad. Its header stays as far as it shows where the
// batch is; one with an offset that is not the next may be a piece of a record, and is overwritten as well.
func (s *stream) spoiled(b *metalog.Batch) []byte {
	out := make([]byte, len(b.Data))
	fill(out)
	if b.BaseOffset != s.next {
		return out
	}
	head := record.NewBatch(b.BaseOffset, s.epoch, 0)
	copy(out, record.AppendBatch(nil, head, nil))
	copy(out[lengthAt:epochAt], b.Data[lengthAt:epochAt])
	return out
}

// batch returns a batch with its records replaced, and its own bytes when there is nothing to replace. Offsets, epoch and times stay. It is no
// longer compressed, so that the search for secrets sees all of it.
func (s *stream) batch(b *metalog.Batch) []byte {
	var records []record.Record
	changed := b.Compression() != record.Uncompressed
	for s.it.Start(&b.Batch, b.Data); s.it.Next(); {
		rec := *s.it.Record()
		switch secret, unknown := s.record(&rec, b.Control(), b.Offset(&rec)); {
		case unknown:
			s.report.Unknown++
			changed = true
		case secret:
			s.report.Secrets++
			changed = true
		}
		records = append(records, rec)
	}
	if s.it.Err() != nil {
		s.report.overwritten(metalog.Undecodable.String(), b.Position, int64(len(b.Data)))
		out := bytes.Clone(b.Data)
		fill(out[record.HeaderSize:])
		binary.BigEndian.PutUint32(out[crcAt:], record.Checksum(out))
		return out
	}
	if !changed {
		return b.Data
	}
	head := b.Batch
	head.Attributes &^= compressionBits
	out := record.AppendBatch(nil, head, records)
	out[magicAt] = b.Data[magicAt] // it may be damaged
	return out
}

const compressionBits = 7

// record replaces what is secret in a record, and overwrites what is unknown in it: a type or version that is not known, what cannot be
// decoded, and what no schema has.
func (s *stream) record(rec *record.Record, control bool, offset int64) (secret, unknown bool) {
	keep := 0
	if control {
		keep = 4 // the version and the type
		unknown = s.control(rec)
	} else {
		secret, unknown = s.metadata(rec, offset)
	}
	if len(rec.Key) > keep || len(rec.Headers) > 0 { // no record of a metadata log has them
		rec.Key, rec.Headers, unknown = rec.Key[:min(keep, len(rec.Key))], nil, true
	}
	return secret, unknown
}

func (s *stream) metadata(rec *record.Record, offset int64) (secret, unknown bool) {
	body, version, err := s.dec.Decode(rec.Value)
	if err != nil {
		return false, overwrite(rec, 0)
	}
	if u, ok := body.(*metadata.Unknown); ok {
		return false, overwrite(rec, len(rec.Value)-len(u.Raw))
	}
	for _, name := range s.fields(body) {
		if old := replace(body, name); old != "" {
			secret = true
			what, isSecret := fmt.Sprintf("%s of %s at offset %d in %s",
				name, metadata.DumpName(body.APIKey()), offset, s.report.File), true
			switch b := body.(type) {
			case *metadata.UserScramCredentialRecord:
				what += fmt.Sprintf(" (%q)", b.Name)
			case *metadata.ConfigRecord:
				what, isSecret = what+fmt.Sprintf(" (%q)", b.Name), certain(b.Name, old)
			}
			s.note(isSecret, old, what)
		}
	}
	unknown = unknownTags(body) > 0
	if secret || unknown {
		rec.Value = metadata.AppendFramed(nil, body, version)
	}
	return secret, unknown
}

// control takes away what a control record has beyond the fields that are known: Kafka ignores what follows them.
func (s *stream) control(rec *record.Record) (unknown bool) {
	body, err := s.dec.DecodeControl(rec.ControlType(), rec.Value)
	if _, other := body.(*metadata.UnknownControl); other || err != nil {
		return overwrite(rec, 0)
	}
	unknownTags(body)
	clean := body.Append(nil, metadata.ControlVersion)
	unknown = !bytes.Equal(clean, rec.Value)
	rec.Value = clean
	return unknown
}

// overwrite fills the value of a record from a position on, and reports whether that changed it.
func overwrite(rec *record.Record, from int) bool {
	rec.Value = bytes.Clone(rec.Value)
	return fill(rec.Value[from:]) > 0
}
