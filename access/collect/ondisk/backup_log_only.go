// This file decides what remains of a backup whose facts cannot be decoded, as when another
// version of kraftctl wrote them. The archive may be the last copy of the cluster's metadata.

package ondisk

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A LogOnlyError reports that the facts in a saved backup cannot be decoded, although the archive matches
// its checksums and has a metadata log. The archive then counts as a backup of only that log, which
// shows neither the node's replicas nor that the log is complete.
type LogOnlyError struct {
	Archive string // the name of the archive in messages
	Entry   string // the entry that cannot be decoded
	Err     error
}

func (e *LogOnlyError) Error() string { return e.Archive + ": " + e.Reason().Message }

// Reason returns why the replicas in the backup are unknown.
func (e *LogOnlyError) Reason() facts.Reason {
	message := fmt.Sprintf("this version of kraftctl cannot read %s: %v", e.Entry, e.Err)
	if errors.Is(e.Err, fs.ErrNotExist) {
		message = "this version of kraftctl expects the entry " + e.Entry + ", which the archive does not have"
	}
	return facts.Reason{
		Cause:   facts.NotProvided,
		Subject: "the replicas in " + e.Archive,
		Message: message,
		Hint:    otherVersionHint,
	}
}

// AsLogOnly returns the [LogOnlyError] in err, if there is one.
func AsLogOnly(err error) (logOnly *LogOnlyError, isLogOnly bool) {
	return errors.AsType[*LogOnlyError](err)
}

const otherVersionHint = "use the kraftctl version that created the archive, or back up the node again"

// explainInvalidEntry returns the error for an entry of a backup that cannot be decoded.
func explainInvalidEntry(manifest *archive.Manifest, displayName, entry string, err error) error {
	const format = "%s: the archive has an invalid %s: %w"
	switch {
	case source.IsHost(displayName):
		// The disks still exist, so nothing is gained by working with less than all of their facts.
		return fault.New(fault.Usage, "install the same kraftctl version there as on this machine",
			format, displayName, entry, err)
	case !slices.ContainsFunc(manifest.Files, hasMetadataRecords):
		return fault.New(fault.Usage, "omit the archive, which has no metadata log. Otherwise, "+otherVersionHint,
			format, displayName, entry, err)
	default:
		return fault.AsUsage(&LogOnlyError{Archive: displayName, Entry: entry, Err: err}, otherVersionHint)
	}
}

// hasMetadataRecords reports whether a file is a segment or a snapshot of a metadata log.
func hasMetadataRecords(file archive.Entry) bool {
	kind := metalog.ParseName(path.Base(file.Name)).Kind
	isInLog := path.Base(path.Dir(file.Name)) == metalog.PartitionDir
	return isInLog && (kind == metalog.Segment || kind == metalog.Snapshot)
}
