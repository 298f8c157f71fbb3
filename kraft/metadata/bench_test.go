package metadata_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// corpusValues returns the encoded metadata records of a real log, and their total size.
func corpusValues(tb testing.TB) (values [][]byte, size int) {
	tb.Helper()
	const segment = "quorum-3c2b/4.3.1/controller1/__cluster_metadata-0/00000000000000000000.log"
	log := corpus.Load(tb, "../../testdata/corpus", "quorum-3c2b")[segment].Data
	var it record.Iterator
	for len(log) > 0 {
		batch, data, err := record.Parse(log)
		if err != nil {
			tb.Fatalf("parsing %s: %v", segment, err)
		}
		log = log[len(data):]
		if batch.Control() {
			continue
		}

		it.Start(&batch, data)
		for it.Next() {
			value := it.Record().Value
			values = append(values, value)
			size += len(value)
		}
		if err := it.Err(); err != nil {
			tb.Fatalf("reading the batch at offset %d of %s: %v", batch.BaseOffset, segment, err)
		}
	}
	return values, size
}

// TestNoAllocations checks that a warmed-up decoder decodes, prints and encodes records
// without allocating.
func TestNoAllocations(t *testing.T) {
	values, _ := corpusValues(t)

	// Add a random record of every type and version, because a real log has only some.
	filler := newRandomFiller(3, 4) // arbitrary fixed seeds
	for _, typ := range metadata.Types() {
		if typ.Name == "ClientQuotaRecord" {
			continue // formatting extreme doubles allocates
		}
		for version := range typ.Highest() + 1 {
			values = append(values, metadata.AppendFramed(nil, filler.record(&typ), version))
		}
	}

	var d metadata.Decoder
	var buf []byte
	run := func() {
		for _, value := range values {
			rec, version, err := d.Decode(value)
			if err != nil {
				t.Fatalf("Decode(%x): %v", value, err)
			}
			buf = metadata.AppendDump(buf[:0], rec, version)
			buf = metadata.AppendFramed(buf[:0], rec, version)
		}
	}
	run() // let the decoder and the buffer grow
	if n := testing.AllocsPerRun(10, run); n != 0 {
		t.Errorf("got %v allocations for %d records, want 0", n, len(values))
	}
}

func TestNoAllocationsControl(t *testing.T) {
	var d metadata.Decoder
	voters := &metadata.VotersRecord{Voters: []metadata.Voter{
		{VoterId: 1, Endpoints: []metadata.VoterEndpoint{{Name: "C", Host: "h", Port: 1}}},
		{VoterId: 2},
	}}
	value := voters.Append(nil, metadata.ControlVersion)
	var buf []byte
	run := func() {
		body, err := d.DecodeControl(voters.ControlType(), value)
		if err != nil {
			t.Fatalf("DecodeControl(%x): %v", value, err)
		}
		buf = body.AppendJSON(buf[:0], metadata.ControlVersion)
	}
	run() // let the decoder and the buffer grow
	if n := testing.AllocsPerRun(10, run); n != 0 {
		t.Errorf("got %v allocations for a VotersRecord, want 0", n)
	}
}

func BenchmarkDecode(b *testing.B) {
	values, size := corpusValues(b)
	b.SetBytes(int64(size))
	var d metadata.Decoder
	for b.Loop() {
		for _, value := range values {
			if _, _, err := d.Decode(value); err != nil {
				b.Fatal(err)
			}
		}
	}
	b.ReportMetric(float64(len(values)), "records/op")
}

func BenchmarkDecodeJSON(b *testing.B) {
	values, size := corpusValues(b)
	b.SetBytes(int64(size))
	var d metadata.Decoder
	var buf []byte
	for b.Loop() {
		for _, value := range values {
			rec, version, err := d.Decode(value)
			if err != nil {
				b.Fatal(err)
			}
			buf = metadata.AppendDump(buf[:0], rec, version)
		}
	}
	b.ReportMetric(float64(len(values)), "records/op")
}
