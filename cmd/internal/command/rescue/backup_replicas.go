// This file implements 'backup ls --replicas'.

package rescue

import (
	"fmt"
	"io"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspect"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/source/archive"
)

// listedReplica is the report of a [collect.Replica].
type listedReplica struct {
	Directory string       `json:"directory"`
	Name      string       `json:"topicPartition"`
	TopicID   clusterid.ID `json:"topicId,omitzero"`

	FirstSegmentOffset int64                `json:"firstSegmentOffset"`
	EndOffset          int64                `json:"endOffset"`
	LastEpoch          *int32               `json:"lastEpoch,omitempty"` // nil without records
	Epochs             []metalog.EpochStart `json:"epochs,omitempty"`
	RecoveryPoint      int64                `json:"recoveryPoint"`
	HighWatermark      int64                `json:"highWatermark"`

	Bytes      int64     `json:"size,omitempty"`
	OldestTime time.Time `json:"oldestTime,omitzero"`
	Notes      []string  `json:"notes,omitempty"`
}

// listReplicas returns the replicas in an archive, by log directory and name.
func listReplicas(opened *archive.Archive) ([]listedReplica, error) {
	replicas := []listedReplica{}
	if !opened.Manifest.HasFacts() {
		return replicas, nil
	}
	collection, err := collect.ReadCollection(opened.FS, &opened.Manifest, opened.DisplayPath)
	if err != nil {
		return nil, err
	}

	for _, dir := range collection.Node.Directories {
		if !dir.Contents.Known() {
			continue
		}
		for replica := range dir.Contents.Value.Replicas.All() {
			replicas = append(replicas, newListedReplica(dir.Path, &replica))
		}
	}
	return replicas, nil
}

func newListedReplica(directory string, replica *collect.Replica) listedReplica {
	listed := listedReplica{
		Directory:          directory,
		Name:               replica.Name,
		TopicID:            replica.TopicID,
		FirstSegmentOffset: replica.FirstSegmentOffset,
		EndOffset:          replica.EndOffset,
		Epochs:             replica.Epochs,
		RecoveryPoint:      replica.RecoveryPoint,
		HighWatermark:      replica.HighWatermark,
		Bytes:              replica.Bytes,
		Notes:              describeDefects(replica),
	}
	if replica.HasRecords {
		listed.LastEpoch = new(replica.LastBatchEpoch)
	}

	// A producer can set any timestamp, but RFC 3339 has only four digits for the year.
	const maxYear = 9999
	if oldest := time.UnixMilli(replica.OldestTime).UTC(); replica.OldestTime > 0 && oldest.Year() <= maxYear {
		listed.OldestTime = oldest
	}
	return listed
}

// describeDefects returns what is unusual about the files of a replica.
func describeDefects(replica *collect.Replica) []string {
	var notes []string
	noteIf := func(condition bool, note string) {
		if condition {
			notes = append(notes, note)
		}
	}
	noteIf(replica.HasNoSegment, "no segment")
	noteIf(replica.HasNoIndex, "no offset index")
	noteIf(replica.LacksEpochFile, "no "+collect.LeaderEpochFile)
	noteIf(replica.HasEmptyEpochFile, "empty "+collect.LeaderEpochFile)
	noteIf(replica.UntrimmedSegment != "", "untrimmed time index in segment "+replica.UntrimmedSegment)
	if replica.TrailingGap != 0 {
		notes = append(notes, fmt.Sprintf("the records end at offset %d", replica.EndOffset-replica.TrailingGap))
	}
	return notes
}

// writeReplicas writes a table of replicas, with tabs between the columns.
func writeReplicas(out io.Writer, replicas []listedReplica) {
	fmt.Fprintf(out, "\nDIRECTORY\tPARTITION\tTOPIC ID\tEND OFFSET\tHIGH WATERMARK\tSIZE\n")
	for _, r := range replicas {
		fmt.Fprintf(out, "%s\t%s\t%s\t%d\t%d\t%s\n", text.Escape(r.Directory), text.Escape(r.Name), r.TopicID,
			r.EndOffset, r.HighWatermark, inspect.ByteSize(r.Bytes))
	}
}
