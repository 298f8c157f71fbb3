package source

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// GroupPartitions replaces each log directory in paths with its partitions of the topics that store
// consumer and share groups. It returns a usage error for a path that has only a metadata log.
func GroupPartitions(paths []string) ([]string, error) {
	var expanded []string
	for _, dir := range paths {
		partitions, hasMetadata := findGroupPartitions(dir)
		switch {
		case len(partitions) > 0:
			expanded = append(expanded, partitions...)
		case hasMetadata:
			return nil, fault.AsUsage(
				fmt.Errorf("cannot use --group: %s contains no __consumer_offsets partition", dir),
				"pass a broker's log directory, or a partition directory such as __consumer_offsets-7")
		default:
			expanded = append(expanded, dir)
		}
	}
	return expanded, nil
}

// findGroupPartitions returns the partition directories in dir that store consumer and share
// groups, and reports whether dir is or contains a metadata log.
func findGroupPartitions(dir string) (partitions []string, hasMetadata bool) {
	hasMetadata = IsCluster(dir) || filepath.Base(dir) == metalog.PartitionDir

	// dir may be a file or an archive. Any real error is reported when dir is opened.
	entries, _ := fsx.OS{}.ReadDir(dir)
	for _, entry := range entries {
		topic, _, _ := strings.Cut(entry.Name(), "-")
		if topic == "__consumer_offsets" || topic == "__share_group_state" {
			partitions = append(partitions, filepath.Join(dir, entry.Name()))
		}
		if entry.Name() == metalog.PartitionDir {
			hasMetadata = true
		}
	}
	return partitions, hasMetadata
}
