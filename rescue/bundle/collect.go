package bundle

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file selects the files of a node's log directory and adds them to a bundle.

// addNode adds the metadata files of one node in a new folder.
func (b *Bundle) addNode(log *metalog.Log) error {
	logDir := log.LogDir()
	report := NodeReport{Source: log.Path(""), StartOffset: -1, EndOffset: -1, LastEpoch: -1}

	// Without a valid meta.properties, the folder is named after the log directory.
	metaProperties, _ := logDir.ReadFile(metaprops.Name)
	properties, err := metaprops.Parse(metaProperties)
	if err == nil && metaProperties != nil {
		report.ClusterID = properties.ClusterID
		report.DirectoryID = properties.Directory()
		if !properties.NoNodeID {
			report.NodeID = &properties.NodeID
		}
	}
	report.Folder = b.reserveName(folderName(&report), "")

	c := &nodeCollector{bundle: b, log: log, report: &report, partitionFolder: report.Folder}
	if logDir.Nested || len(log.Segments)+len(log.Snapshots) > 0 {
		c.partitionFolder = path.Join(report.Folder, metalog.PartitionDir)
	}
	if metaProperties != nil {
		name := path.Join(report.Folder, metaprops.Name)
		c.addSmallFile(name, logDir.FileName(metaprops.Name), metaProperties, metalog.MetaProperties)
	}
	if err := c.addRecordFiles(); err != nil {
		return err
	}
	if err := c.addOtherFiles(); err != nil {
		return err
	}

	b.Summary.Nodes = append(b.Summary.Nodes, report)
	return nil
}

// folderName returns "node-ID", or a portable form of the directory's name if the node's
// ID is unknown.
func folderName(n *NodeReport) string {
	if n.NodeID != nil {
		return fmt.Sprintf("node-%d", *n.NodeID)
	}
	name := path.Base(strings.TrimSuffix(n.Source, "/"+metalog.PartitionDir))
	name = strings.Trim(strings.Map(toPortableRune, name), ".")
	return cmp.Or(name, "node")
}

// toPortableRune replaces characters that are unsafe in file names with an underscore.
func toPortableRune(r rune) rune {
	if r > ' ' && r <= '~' && !strings.ContainsRune(`\/:*?"<>|`, r) {
		return r
	}
	return '_'
}

// nodeCollector adds the files of one node to a bundle.
type nodeCollector struct {
	bundle          *Bundle
	log             *metalog.Log
	report          *NodeReport
	partitionFolder string // folder in the bundle for the files of __cluster_metadata-0
}

// addRecordFiles adds the bootstrap checkpoint, the snapshots and the segments.
func (c *nodeCollector) addRecordFiles() error {
	if bootstrap := c.log.Bootstrap; bootstrap.Kind == metalog.Bootstrap {
		if err := c.addRecordFile(path.Join(c.report.Folder, bootstrap.Base), bootstrap); err != nil {
			return err
		}
	}
	for _, file := range slices.Concat(c.log.Snapshots, c.log.Segments) {
		if err := c.addRecordFile(path.Join(c.partitionFolder, file.Base), file); err != nil {
			return err
		}
	}
	return nil
}

// addRecordFile redacts a file of record batches and adds it to the bundle as name.
func (c *nodeCollector) addRecordFile(name string, file metalog.Name) error {
	f, err := c.log.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		c.omit(file, "the node deleted them while the bundle was being created")
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()

	spool := c.bundle.spool
	start := spool.Size()
	s := &stream{redactor: &c.bundle.redactor, report: c.bundle.newFileReport(name, f.Path, "record")}
	if err := s.copy(f, spool); err != nil {
		return err
	}
	size := spool.Size() - start

	sourceName := file.Base
	switch file.Kind {
	case metalog.Segment:
		if s.firstOffset >= 0 {
			if c.report.StartOffset < 0 {
				c.report.StartOffset = s.firstOffset
			}
			c.report.EndOffset = s.nextOffset
			c.report.LastEpoch = s.lastEpoch
		}
	case metalog.Snapshot:
		c.report.Snapshots = append(c.report.Snapshots, file.Base)
	case metalog.Bootstrap:
		sourceName = c.log.LogDir().FileName(file.Base)
	}

	c.bundle.addFile(name, source.Content{
		R:        io.NewSectionReader(spool, start, size),
		Size:     size,
		Modified: c.modTime(sourceName),
	})
	return nil
}

// addOtherFiles adds the small files next to the log, and records the omitted files.
func (c *nodeCollector) addOtherFiles() error {
	for _, file := range c.log.Files {
		if reason := omissionReason(file); reason != "" {
			c.omit(file, reason)
			continue
		}
		if validators[file.Kind] == nil {
			continue
		}

		data, err := c.log.ReadFile(file.Base)
		if errors.Is(err, fs.ErrNotExist) {
			continue // The node deleted the file after the directory was listed.
		}
		if err != nil {
			return err
		}
		c.addSmallFile(path.Join(c.partitionFolder, file.Base), file.Base, data, file.Kind)
	}
	return nil
}

func (c *nodeCollector) omit(file metalog.Name, reason string) {
	summary := &c.bundle.Summary
	summary.LeftOut = append(summary.LeftOut, LeftOut{File: c.log.Path(file.Base), Why: reason})
}

// omissionReason completes "files omitted because", or returns "" if the file is included.
func omissionReason(n metalog.Name) string {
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

// validators check the formats of small files. These formats have no field for a secret,
// but a file that does not conform could contain anything.
var validators = map[metalog.Kind]func([]byte) error{
	metalog.QuorumState: validateQuorumState,
	metalog.EpochCheckpoint: func(data []byte) error {
		_, err := metalog.ParseEpochs(data)
		return err
	},
	metalog.PartitionMetadata: func(data []byte) error {
		_, err := metalog.ParsePartitionMetadata(data)
		return err
	},
	metalog.ProducerState: func(data []byte) error {
		_, err := metalog.ParseProducerState(data)
		return err
	},
}

// validateQuorumState returns an error unless data is a quorum-state file exactly as Kafka
// writes it, without unknown fields.
func validateQuorumState(data []byte) error {
	state, err := metalog.ParseQuorum(data)
	if err != nil {
		return err
	}
	if !bytes.Equal(state.Marshal(), data) {
		return errors.New("the file contains unrecognized data")
	}
	return nil
}

// metaPropertiesLine matches the lines that Kafka writes to meta.properties.
var metaPropertiesLine = text.LazyRegexp(`^(?:#?` + // an empty line or comment
	`|#[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d [\d:]{8} \S{1,9} \d{4}` + // the timestamp comment
	`|\s*(?:version|cluster\.id|node\.id|broker\.id|directory\.id)\s*[=:].{0,64})$`)

// addSmallFile adds data to the bundle as name, and overwrites unrecognized content.
// sourceName is the file's path relative to the metadata log.
func (c *nodeCollector) addSmallFile(name, sourceName string, data []byte, kind metalog.Kind) {
	report := c.bundle.newFileReport(name, c.log.Path(sourceName), "line")
	redacted := bytes.Clone(data)
	overwrite := func(region []byte, position int) {
		if fillWithMarker(region) > 0 {
			report.addOverwritten("unreadable", int64(position), int64(len(region)))
		}
	}

	if kind == metalog.MetaProperties {
		position := 0
		for _, line := range java.Lines(redacted) {
			if !metaPropertiesLine().Match(line.Text) {
				overwrite(line.Text, position)
			}
			position += len(line.Text) + len(line.End)
		}
	} else if validators[kind](data) != nil {
		overwrite(redacted, 0)
	}
	c.bundle.addFile(name, source.Bytes(redacted, c.modTime(sourceName)))
}

// modTime returns a file's modification time, or the bundle's creation time if it is unknown.
func (c *nodeCollector) modTime(sourceName string) time.Time {
	if info, err := c.log.Stat(sourceName); err == nil {
		return info.ModTime()
	}
	return c.bundle.opts.Created
}
