package storage

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// DiskFull is the rule for a log directory without free space.
var DiskFull = finding.Register(finding.Rule{
	Slug:     "disk-full",
	Severity: finding.Error,
	What: "The disk that holds a log directory is almost full. For a running broker, this means that the broker " +
		"reports at least 95% of the disk as used (a warning), or at least 97% (an error). When kraftctl reads " +
		"the disk directly, it means that less than 1% and less than 1 GiB is free.",
	Why:       "Kafka takes a log directory offline when a write fails, and shuts down if no log directory is left.",
	Fix:       "Enlarge the disk, or remove unrelated files from it.\nIf the node has stopped, start it.",
	HelpTopic: "full-disk",
})

// FileOwner is the rule for a file that Kafka's user cannot access.
var FileOwner = finding.Register(finding.Rule{
	Slug:     "file-owner-differs",
	Severity: finding.Error,
	What: "A file in a log directory has a different owner than the other files, " +
		"and Kafka cannot read or write it.",
	Why: "The node will exit when it accesses the file. This usually happens after a command was run as root.",
	Fix: "Change the owner of the files to the user that runs Kafka.",
})

// DiskAccessCheck finds log directories that Kafka cannot use.
//
// This check does not need facts.KindDirectories, because a wrong owner is a common
// reason why meta.properties cannot be read.
var DiskAccessCheck = &check.Check{
	Subject:  "the disks",
	Needs:    facts.KindDisks,
	EachNode: checkDiskAccess,
}

// checkDiskAccess marks the log directories that Kafka cannot use as offline. The node
// exits if its metadata log directory is one of them.
func checkDiskAccess(p *check.Pass, n *check.Node) {
	for _, dir := range n.Facts.Directories {
		// Kafka does not notice a full disk until it has to write.
		if f, isFull := FullDiskFinding(dir); isFull {
			f.Severity = finding.Warning
			p.Report(f)
		}

		f, isUnusable := UnusableDirectoryFinding(dir)
		if !isUnusable {
			continue
		}
		n.Offline[dir.Path] = f
		if dir.Path == n.MetadataLogDir {
			p.Exit(n, f, "Could not read file "+f.File)
			n.MarkFaulty(check.DiskFacts)
		}
	}
}

// FullDiskFinding returns a finding and true if the disk of a directory is full.
func FullDiskFinding(dir *facts.Directory) (finding.Finding, bool) {
	const mebibyte = 1 << 20
	if !dir.IsFull() {
		return finding.Finding{}, false
	}

	f := DiskFull.At(finding.Place{File: dir.Path}, "the disk is full (%d MiB free of %d MiB)",
		dir.FreeBytes/mebibyte, dir.TotalBytes/mebibyte)
	f.Fix = f.Fix.Does(finding.Start())
	return WithLargestTopics(f, dir.TopicBytes, int64(dir.TotalBytes)), true
}

// WithLargestTopics returns f, a finding about a full disk of diskBytes, with the topics that
// fill it. topicBytes has the size of each topic in one log directory.
func WithLargestTopics(f finding.Finding, topicBytes map[string]int64, diskBytes int64) finding.Finding {
	const maxListed = 3
	if len(topicBytes) == 0 {
		return f
	}
	describeSize := func(bytes int64) string {
		return fmt.Sprintf("%s, %.0f%% of the disk", text.ByteSize(bytes), 100*float64(bytes)/float64(diskBytes))
	}

	topics := slices.SortedFunc(maps.Keys(topicBytes), func(a, b string) int {
		return cmp.Or(cmp.Compare(topicBytes[b], topicBytes[a]), cmp.Compare(a, b))
	})
	var listed []string
	var total int64
	for _, topic := range topics {
		total += topicBytes[topic]
		if len(listed) < maxListed {
			listed = append(listed, fmt.Sprintf("%s (%s)", topic, text.ByteSize(topicBytes[topic])))
		}
	}

	// The total shows whether Kafka's data fills the disk at all.
	return f.WithEvidence("largest topics: "+strings.Join(listed, ", "),
		"all topics in this directory: "+describeSize(total))
}

// UnusableDirectoryFinding returns a finding and true if a directory is read-only or has a
// file that Kafka's user cannot access.
func UnusableDirectoryFinding(dir *facts.Directory) (finding.Finding, bool) {
	if dir.ReadOnly {
		return advice.OfflineFinding(dir.Path, "the file system is read-only, possibly because of disk errors",
			finding.Advice("Check dmesg for disk errors, repair the file system, and remount it read-write.")), true
	}

	file := dir.InaccessibleFile
	if file == nil {
		return finding.Finding{}, false
	}

	target := dir.Path
	if file.SharedDirectory {
		// Other programs use the log directory too, so only Kafka's file changes its owner.
		target = file.Path
	}

	f := FileOwner.At(finding.Place{File: file.Path}, "%s is not accessible to user %s, who owns the other Kafka files",
		filepath.Base(file.Path), file.KafkaUser)
	f.Fix = finding.Fixf("Change the owner to the user that runs Kafka.").
		Run(finding.NewCommand("chown", "-R", file.KafkaUser, target))
	return f, true
}
