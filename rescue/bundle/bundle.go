// Package bundle makes an archive of what several nodes keep of the metadata, to be handed to somebody else: without the
// secrets in it, and with proof of that.
//
//	logs, snapshots ──► batches ──► records ──► secrets replaced ──► batches with right lengths and CRCs ─┐
//	configurations  ──► lines ────────────────► secrets replaced ─────────────────────────────────────────┴─► scan ─► archive
//
// Reports are made of the files that are in the bundle, so that no secret gets into them.
//
// # What stays
//
// Offsets, leader epochs, timestamps, batch boundaries and the number of records stay as they are. A batch without a secret is taken
// byte for byte, unless it is compressed. A secret becomes the text [Marker]; because its length is another one, what lies behind it
// moves, so that index files, which hold positions, are left out: Kafka makes them again when it starts.
//
// # What cannot be proven clean
//
// A record of a type or version that is not known, a tagged field that no schema knows, a batch whose CRC does not fit, and
// bytes that are no batch may hold anything. They are overwritten with [Marker] over and over. Comments of configurations are left out.
//
// # Two steps
//
// First everything is read, cleaned and kept in a temporary file, while every secret is collected. Then it is written, and every
// byte that is written is searched for every secret in every form it is likely to take. Memory does not grow with the logs: it holds one
// batch, and the secrets.
package bundle

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// Options say what goes into a bundle.
type Options struct {
	Logs    []*metalog.Log // the nodes' copies of the metadata
	Configs []Config
	// KeepUnknownConfigs leaves the values of configurations that no release knows as they are, unless they look like secrets.
	KeepUnknownConfigs bool
	AcceptHits         bool
	Tool               string
	Created            time.Time
	TempDir            string // where the records are kept until they are written; "" is the system's default
}

// Bundle is a bundle to be written: everything was read, and the secrets in it replaced.
type Bundle struct {
	cleaner
	opts     Options
	entries  []entry
	patterns *patterns
	summary  Summary
	names    map[string]bool
	temp     *source.TempFile // has the files of records, one behind the other
}

type entry struct {
	name     string
	modified time.Time
	data     *io.SectionReader
}

// New reads everything that goes into a bundle, and collects the secrets in it. The caller closes the bundle.
func New(opts Options) (*Bundle, error) {
	b := &Bundle{opts: opts, names: map[string]bool{"reports": true, "config": true}, cleaner: cleaner{keepUnknown: opts.KeepUnknownConfigs}}
	b.summary = Summary{
		Version: 1, Tool: opts.Tool, Created: opts.Created.UTC().Format(time.RFC3339),
		Nodes: []NodeReport{}, Files: []*FileReport{}, LeftOut: []LeftOut{},
	}
	var err error
	if b.temp, err = source.Temp(opts.TempDir); err != nil {
		return nil, err
	}
	if err := b.collect(); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// Close removes what New kept.
func (b *Bundle) Close() error { return b.temp.Close() }

func (b *Bundle) collect() error {
	for _, log := range b.opts.Logs {
		if err := b.node(log); err != nil {
			return err
		}
	}
	for _, c := range b.opts.Configs {
		if err := b.config(c); err != nil {
			return err
		}
	}
	b.patterns = b.secrets.compile()
	b.summary.Scan = ScanReport{
		Secrets: len(b.secrets.places), Forms: b.patterns.count, MinLength: minScan,
		TooShort: append([]string{}, b.patterns.short...), TooCommon: append([]string{}, b.patterns.common...), Hits: []*Hit{},
	}
	b.add(readmeName, b.opts.Created, b.readme(), nil)
	last := len(b.entries) - 1 // it comes first
	b.entries = slices.Insert(b.entries[:last:last], 0, b.entries[last])
	return nil
}

// add adds a small file, with a report on what was replaced in it if it comes from a node.
func (b *Bundle) add(name string, modified time.Time, data []byte, r *FileReport) {
	b.entries = append(b.entries, entry{name, modified, io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))})
	if r != nil {
		r.File, r.CutAt = name, -1
		b.summary.Files = append(b.summary.Files, r)
	}
}

func (b *Bundle) node(log *metalog.Log) error {
	dir := log.LogDir()
	props, _ := dir.ReadFile(metaprops.Name) // without it the directory's name has to do
	report := NodeReport{Source: log.Path(""), StartOffset: -1, EndOffset: -1, LastEpoch: -1}
	if p, err := metaprops.Parse(props); err == nil && props != nil {
		report.ClusterID = p.ClusterID
		if !p.NoNodeID {
			report.NodeID = &p.NodeID
		}
		if p.DirectoryID != nil {
			report.DirectoryID = p.DirectoryID.String()
		}
	}
	report.Folder = b.unused(folderName(&report), "")
	c := &collector{Bundle: b, log: log, report: &report, dir: report.Folder}
	if dir.Nested || len(log.Segments)+len(log.Snapshots) > 0 {
		c.dir = path.Join(report.Folder, metalog.PartitionDir)
	}
	if err := c.collect(props); err != nil {
		return err
	}
	b.summary.Nodes = append(b.summary.Nodes, report)
	return nil
}

// folderName returns the ID of a node, or else the name of its directory.
func folderName(n *NodeReport) string {
	if n.NodeID != nil {
		return fmt.Sprintf("node-%d", *n.NodeID)
	}
	name := path.Base(strings.TrimSuffix(n.Source, "/"+metalog.PartitionDir))
	name = strings.Map(func(c rune) rune {
		if c > ' ' && c < 0x7f && !strings.ContainsRune(`\/:*?"<>|`, c) {
			return c
		}
		return '_'
	}, name)
	return cmp.Or(strings.Trim(name, "."), "node")
}

// FS has the files that are in the bundle so far.
func (b *Bundle) FS() fs.FS {
	files := map[string]source.Content{}
	for _, e := range b.entries {
		files[e.name] = source.Content{R: e.data, Size: e.data.Size()}
	}
	return source.Files(files)
}

// AddReport adds a report on the files in the bundle, under reports/.
func (b *Bundle) AddReport(name string, data []byte) {
	b.add(path.Join("reports", name), b.opts.Created, data, nil)
}

// Files returns the names and sizes of the files of the bundle.
func (b *Bundle) Files() (files []archive.Entry) {
	for _, e := range b.entries {
		files = append(files, archive.Entry{Name: e.name, Size: e.data.Size()})
	}
	return files
}

// Summary returns what is known of the bundle: after New without what the scan found, after Write with it.
func (b *Bundle) Summary() *Summary { return &b.summary }

const maxHits = 100

// Write writes the bundle as an archive. Every byte of every file, its name, and what the manifest has is searched for the secrets; the
// first that is found ends the work with a *[Hit], unless hits are accepted.
func (b *Bundle) Write(w io.Writer) error {
	out := archive.NewWriter(w, archive.Manifest{Kind: archive.Bundle, Tool: b.opts.Tool, Created: b.summary.Created})
	b.summary.Scan.Hits, b.summary.Scan.HitCount, b.summary.Scan.Bytes = []*Hit{}, 0, 0
	for _, e := range b.entries {
		s := b.scanner(e.name)
		data := io.NewSectionReader(e.data, 0, e.data.Size())
		if err := out.Add(e.name, 0o644, e.modified, data.Size(), io.TeeReader(data, s)); err != nil {
			return err
		}
		s.flush()
		b.summary.Scan.Bytes += e.data.Size()
		b.scan("the name of a file", []byte(e.name))
		if err := b.refusal(); err != nil {
			return err
		}
	}
	b.summary.Scan.Done = true
	details, err := json.Marshal(&b.summary)
	if err != nil {
		return err
	}
	b.scan(archive.ManifestName, details)
	if err := b.refusal(); err != nil {
		return err
	}
	_, err = out.Close(&b.summary)
	return err
}

// refusal returns the first hit, unless hits are accepted.
func (b *Bundle) refusal() error {
	if hits := b.summary.Scan.Hits; len(hits) > 0 && !b.opts.AcceptHits {
		return hits[0]
	}
	return nil
}

func (b *Bundle) scan(file string, data []byte) {
	s := b.scanner(file)
	_, _ = s.Write(data) // it cannot fail
	s.flush()
	b.summary.Scan.Bytes += int64(len(data))
}

func (b *Bundle) scanner(file string) *scanner {
	report := &b.summary.Scan
	return &scanner{patterns: b.patterns, file: file, hits: func(h *Hit) {
		report.HitCount++
		if len(report.Hits) < maxHits {
			report.Hits = append(report.Hits, h)
		}
	}}
}
