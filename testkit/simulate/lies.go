package simulate

import (
	"bytes"
	"encoding/binary"
	"maps"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// A Lie modifies a response before it is sent. It imitates a controller that is malicious
// or has a corrupt disk. Requests and responses have at most one partition, which is that
// of the metadata log.
type Lie func(req kmsg.Request, resp kmsg.Response)

// Lies returns every kind of faulty response, by name. Some of them corrupt one record
// batch, which is the batch that contains offset.
func Lies(offset int64) map[string]Lie {
	lies := map[string]Lie{
		"FetchSnapshot fails":        failFetchSnapshot,
		"response without topics":    omitTopics,
		"redirect to unknown leader": redirectToUnknownLeader,
	}
	maps.Copy(lies, logLies())
	maps.Copy(lies, batchLies(offset))
	maps.Copy(lies, snapshotLies())
	return lies
}

// logLies returns the lies about the state of the log.
func logLies() map[string]Lie {
	return map[string]Lie{
		"storage error": onFetch(func(p *kmsg.FetchResponseTopicPartition) {
			p.ErrorCode = kerr.KafkaStorageError.Code
			p.RecordBatches = nil
		}),
		"unknown high watermark": onFetch(func(p *kmsg.FetchResponseTopicPartition) {
			p.HighWatermark = unknownOffset
		}),
		"no records": onFetch(func(p *kmsg.FetchResponseTopicPartition) {
			p.RecordBatches = nil
		}),
		"endless log": onFetch(func(p *kmsg.FetchResponseTopicPartition) {
			p.HighWatermark = math.MaxInt64
		}),
		"snapshot at the highest offset": onFetch(func(p *kmsg.FetchResponseTopicPartition) {
			p.SnapshotID.EndOffset = math.MaxInt64
			p.SnapshotID.Epoch = 1
		}),
		"divergence at offset 0": onFetch(func(p *kmsg.FetchResponseTopicPartition) {
			p.DivergingEpoch.EndOffset = 0
			p.DivergingEpoch.Epoch = 0
		}),
	}
}

// batchLies returns the lies that corrupt the batch that contains offset.
func batchLies(offset int64) map[string]Lie {
	// A batch starts with an 8-byte base offset and a 4-byte length of the remainder.
	const (
		lengthPosition = 8
		prefixSize     = 12
		signBit        = 0x80
	)

	return map[string]Lie{
		"512 bytes are zero": onBatch(offset, func(batch []byte) {
			const sectorSize = 512
			clear(batch[:min(sectorSize, len(batch))])
		}),
		"negative batch length": onBatch(offset, func(batch []byte) {
			batch[lengthPosition] ^= signBit
		}),
		"batch of size zero": onBatch(offset, func(batch []byte) {
			// The size of a batch is prefixSize plus its length.
			length := int32(-prefixSize)
			binary.BigEndian.PutUint32(batch[lengthPosition:], uint32(length))
		}),
		"huge batch length": onBatch(offset, func(batch []byte) {
			binary.BigEndian.PutUint32(batch[lengthPosition:], math.MaxInt32)
		}),
		"flipped bit in a record": onBatch(offset, func(batch []byte) {
			batch[len(batch)-1] ^= 1
		}),
		"offsets jump back": onBatch(offset, func(batch []byte) {
			const baseOffset = 1 // near the start of the log
			binary.BigEndian.PutUint64(batch, baseOffset)
		}),
	}
}

// snapshotLies returns the lies about the size and the contents of a snapshot.
func snapshotLies() map[string]Lie {
	return map[string]Lie{
		"snapshot without bytes": onFetchSnapshot(func(p *kmsg.FetchSnapshotResponseTopicPartition) {
			p.Bytes = nil
		}),
		"endless snapshot": onFetchSnapshot(func(p *kmsg.FetchSnapshotResponseTopicPartition) {
			p.Size = math.MaxInt64
			const chunkSize = 8 << 20
			p.Bytes = make([]byte, chunkSize)
		}),
		"growing snapshot": onFetchSnapshot(func(p *kmsg.FetchSnapshotResponseTopicPartition) {
			// Each chunk reports a larger size than the one before, and none the true size.
			p.Size += p.Position + 1
		}),
		"snapshot of zeros": onFetchSnapshot(func(p *kmsg.FetchSnapshotResponseTopicPartition) {
			p.Bytes = make([]byte, len(p.Bytes))
		}),
	}
}

func failFetchSnapshot(_ kmsg.Request, resp kmsg.Response) {
	if snapshotResp, ok := resp.(*kmsg.FetchSnapshotResponse); ok {
		snapshotResp.ErrorCode = kerr.UnknownServerError.Code
		snapshotResp.Topics = nil
	}
}

func omitTopics(_ kmsg.Request, resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.FetchResponse:
		resp.Topics = nil
	case *kmsg.DescribeQuorumResponse:
		resp.Topics = nil
	}
}

func redirectToUnknownLeader(_ kmsg.Request, resp kmsg.Response) {
	const unknownNodeID = 99

	if fetchResp, ok := resp.(*kmsg.FetchResponse); ok && len(fetchResp.Topics) > 0 {
		partition := &fetchResp.Topics[0].Partitions[0]
		partition.ErrorCode = kerr.NotLeaderForPartition.Code
		partition.CurrentLeader.LeaderID = unknownNodeID
	}
}

// onFetch returns a Lie that modifies the responses to requests for records.
func onFetch(modify func(*kmsg.FetchResponseTopicPartition)) Lie {
	return func(req kmsg.Request, resp kmsg.Response) {
		fetchResp, ok := resp.(*kmsg.FetchResponse)
		if !ok {
			return
		}

		// A fetch at the highest possible offset only queries the state of the log.
		fetchOffset := req.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset
		if fetchOffset != math.MaxInt64 {
			modify(&fetchResp.Topics[0].Partitions[0])
		}
	}
}

// onBatch returns a Lie that modifies the batch that contains offset whenever it is sent.
func onBatch(offset int64, modify func(batch []byte)) Lie {
	return onFetch(func(p *kmsg.FetchResponseTopicPartition) {
		// The response shares its memory with the quorum's log, which must stay intact.
		p.RecordBatches = bytes.Clone(p.RecordBatches)

		remaining := p.RecordBatches
		for {
			header, batch, err := record.Parse(remaining)
			if err != nil {
				return // no complete batch is left
			}
			if header.BaseOffset <= offset && offset < header.NextOffset() {
				modify(batch)
				return
			}
			remaining = remaining[len(batch):]
		}
	})
}

// onFetchSnapshot returns a Lie that modifies successful FetchSnapshot responses.
func onFetchSnapshot(modify func(*kmsg.FetchSnapshotResponseTopicPartition)) Lie {
	return func(_ kmsg.Request, resp kmsg.Response) {
		if snapshotResp, ok := resp.(*kmsg.FetchSnapshotResponse); ok && len(snapshotResp.Topics) > 0 {
			modify(&snapshotResp.Topics[0].Partitions[0])
		}
	}
}
