package views

// This file selects partitions by the log directories of their replicas (KIP-858), and formats those directories.

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// IsDirectory reports whether name, one of f.Names, is the ID of a log directory. Call it after [View.Select].
func (f *Filter) IsDirectory(name string) bool { return slices.Contains(f.directories, name) }

// isDirectoryIn reports whether name is the ID of a broker's log directory. A failed directory is no longer
// registered, but its replicas are still assigned to it.
func isDirectoryIn(img *image.Image, name string) bool {
	id, err := clusterid.Parse(name)
	if err != nil {
		return false
	}

	for _, broker := range img.Brokers {
		if slices.Contains(broker.Directories, id) {
			return true
		}
	}
	for range img.Topics.WithPlacement(func(p *image.Partition) bool { return slices.Contains(p.Directories, id) }) {
		return true
	}
	return false
}

// partitionsInDirectory selects the partitions that have a replica in the log directory whose ID is name.
func partitionsInDirectory(_ *image.Image, f *Filter, name string) rowTest {
	id, err := clusterid.Parse(name)
	if err != nil || !f.IsDirectory(name) {
		return nil
	}
	return func(row []any) bool {
		directories, _ := row[len(row)-1].(*[]metadata.UUID) // the row of a partition ends with its directories
		return directories != nil && slices.Contains(*directories, id)
	}
}

// A directoryFormatter formats the few directory IDs of millions of rows without allocating for each row.
type directoryFormatter struct {
	texts map[metadata.UUID]string
	list  []string
}

// format returns cell, or its text if it is a list of directories. The result is valid until the next call.
func (f *directoryFormatter) format(cell any) any {
	ids, isDirectories := cell.(*[]metadata.UUID)
	if !isDirectories {
		return cell
	}

	if f.texts == nil {
		f.texts = map[metadata.UUID]string{}
	}
	f.list = f.list[:0]
	for _, id := range *ids {
		if f.texts[id] == "" {
			f.texts[id] = id.String()
		}
		f.list = append(f.list, f.texts[id])
	}
	return &f.list
}
