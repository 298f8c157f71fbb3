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
// First everything is read, cleaned and kept in a temporary file, while every secret is collected. Then every
// byte is searched for every secret in every form it is likely to take, and written. Memory does not grow with the logs: it holds one
// batch, and the secrets.
package bundle

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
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
	Files   archive.Files // what is in it so far
	Summary Summary       // after New without what the scan found, after Write with it

	cleaner
	opts     Options
	patterns *patterns
	names    map[string]bool
	temp     *source.Spool // has the files of records, one behind the other
}

// New reads everything that goes into a bundle, and collects the secrets in it. The caller closes the bundle.
func New(opts Options) (*Bundle, error) {
	b := &Bundle{opts: opts, names: map[string]bool{"reports": true, "config": true}, cleaner: cleaner{keepUnknown: opts.KeepUnknownConfigs}}
	b.Summary = Summary{
		Version: 1, Tool: opts.Tool, Created: opts.Created.UTC().Format(time.RFC3339),
		Nodes: []NodeReport{}, Files: []*FileReport{}, LeftOut: []LeftOut{},
	}
	b.temp = source.NewSpool(opts.TempDir)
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
	b.Summary.Scan = ScanReport{
		Secrets: len(b.secrets.places), Forms: b.patterns.count, MinLength: minScan,
		TooShort: append([]string{}, b.patterns.short...), TooCommon: append([]string{}, b.patterns.common...), Hits: []*Hit{},
	}
	b.Files = slices.Insert(b.Files, 0, archive.File{Name: readmeName, Mode: 0o644, Content: source.Bytes(b.readme(), b.opts.Created)})
	return nil
}

func (b *Bundle) add(name string, content source.Content) {
	b.Files = append(b.Files, archive.File{Name: name, Mode: 0o644, Content: content})
}

// fileReport begins the report on what is replaced in a file that comes from a node. unit is what the file consists of.
func (b *Bundle) fileReport(name, from, unit string) *FileReport {
	r := &FileReport{File: name, Source: from, CutAt: -1, unit: unit}
	b.Summary.Files = append(b.Summary.Files, r)
	return r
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
		report.DirectoryID = p.Directory()
	}
	report.Folder = b.unused(folderName(&report), "")
	c := &collector{Bundle: b, log: log, report: &report, dir: report.Folder}
	if dir.Nested || len(log.Segments)+len(log.Snapshots) > 0 {
		c.dir = path.Join(report.Folder, metalog.PartitionDir)
	}
	if err := c.collect(props); err != nil {
		return err
	}
	b.Summary.Nodes = append(b.Summary.Nodes, report)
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

// AddReport adds a report on the files in the bundle, under reports/.
func (b *Bundle) AddReport(name string, data []byte) {
	b.add(path.Join("reports", name), source.Bytes(data, b.opts.Created))
}

const maxHits = 100

// Write writes the bundle as an archive. First every byte of every file, its name, and what the manifest has is searched for the secrets; the
// first that is found ends the work with a *[Hit], unless hits are accepted.
func (b *Bundle) Write(w io.Writer) (none archive.Manifest, err error) {
	for _, f := range b.Files {
		if err := cmp.Or(b.scan(f.Name, f.Reader()), b.scan("the name of a file", strings.NewReader(f.Name))); err != nil {
			return none, err
		}
	}
	b.Summary.Scan.Done = true
	details, _ := json.Marshal(&b.Summary) // texts and numbers can always be encoded
	if err := b.scan(archive.ManifestName, bytes.NewReader(details)); err != nil {
		return none, err
	}
	return archive.Write(w, archive.Bundle, b.opts.Tool, b.opts.Created, b.Files, &b.Summary)
}

// scan searches a file for the secrets. The error is the first hit, unless hits are accepted, or one of reading.
func (b *Bundle) scan(file string, r io.Reader) error {
	report := &b.Summary.Scan
	size, err := b.patterns.search(r, func(position int64, where string) {
		if report.HitCount++; len(report.Hits) < maxHits {
			report.Hits = append(report.Hits, &Hit{File: file, Position: position, Secret: where})
		}
	})
	report.Bytes += size
	if len(report.Hits) > 0 && !b.opts.AcceptHits {
		return fault.New(fault.Failure,
			"if the match is a coincidence and does not reveal the secret, pass --accept-hits to write the bundle "+
				"and list all matches in its report", "%w", report.Hits[0])
	}
	return err
}
