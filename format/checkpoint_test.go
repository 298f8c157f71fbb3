package format_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// TestCheckpointsAreValid verifies that every planned checkpoint file holds the bootstrap
// records between a header and a footer.
func TestCheckpointsAreValid(t *testing.T) {
	for _, r := range release.All() {
		plan := mustPlan(t, newRequest(t, r, staticConfig, t.TempDir()+"/d"))
		for _, file := range plan.Directories[0].Files {
			if file.Path == metaprops.Name {
				continue
			}
			t.Run(r.String()+"/"+file.Path, func(t *testing.T) {
				got := parseCheckpoint(t, contentOf(t, file))
				checkHeaderAndFooter(t, got.controlTypes)
				if len(got.records) != len(plan.Records) {
					t.Errorf("number of records = %d, want %d", len(got.records), len(plan.Records))
				}
			})
		}
	}
}

// checkpoint is the content of a checkpoint file.
type checkpoint struct {
	controlTypes []int16 // the type of each control record, in order
	records      []metadata.Record
}

// parseCheckpoint decodes a checkpoint file. It stops the test unless the batches have
// valid checksums and consecutive offsets.
func parseCheckpoint(t *testing.T, data []byte) checkpoint {
	t.Helper()
	var parsed checkpoint
	var nextOffset int64
	for position := 0; position < len(data); {
		batch, batchData, err := record.Parse(data[position:])
		if err != nil {
			t.Fatalf("parsing the batch at offset %d: %v", nextOffset, err)
		}
		if batch.BaseOffset != nextOffset {
			t.Fatalf("base offset = %d, want %d", batch.BaseOffset, nextOffset)
		}
		if err := record.CheckCRC(batchData); err != nil {
			t.Fatalf("batch at offset %d: %v", nextOffset, err)
		}

		parsed.addBatch(t, &batch, batchData)
		nextOffset = batch.NextOffset()
		position += batch.Size()
	}
	return parsed
}

// addBatch decodes the records of a batch, whose encoding is data, and appends them to c.
func (c *checkpoint) addBatch(t *testing.T, batch *record.Batch, data []byte) {
	t.Helper()
	var iterator record.Iterator
	iterator.Start(batch, data)
	for iterator.Next() {
		encoded := iterator.Record()
		if batch.Control() {
			c.controlTypes = append(c.controlTypes, encoded.ControlType())
			continue
		}

		decoded, _, err := metadata.Decode(encoded.Value)
		if err != nil {
			t.Fatalf("decoding a record in the batch at offset %d: %v", batch.BaseOffset, err)
		}
		c.records = append(c.records, decoded)
	}
	if err := iterator.Err(); err != nil {
		t.Fatalf("reading the batch at offset %d: %v", batch.BaseOffset, err)
	}
}

// checkHeaderAndFooter verifies that the first control record is a snapshot header and that
// the last one is a snapshot footer.
func checkHeaderAndFooter(t *testing.T, controlTypes []int16) {
	t.Helper()

	// The types of SnapshotHeaderRecord and SnapshotFooterRecord in Kafka's file format.
	const (
		headerType = 3
		footerType = 4
	)
	if len(controlTypes) < 2 {
		t.Fatalf("control record types = %d, want at least a header and a footer", controlTypes)
	}
	if first := controlTypes[0]; first != headerType {
		t.Errorf("type of the first control record = %d, want %d (header)", first, headerType)
	}
	if last := controlTypes[len(controlTypes)-1]; last != footerType {
		t.Errorf("type of the last control record = %d, want %d (footer)", last, footerType)
	}
}
