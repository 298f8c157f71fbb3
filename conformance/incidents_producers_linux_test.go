//go:build conformance && linux

package conformance

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/testkit/incident"
)

// This file has the producers of an incident. They send their own requests, because a client
// library retries and backs off, which would add its delays to those of the cluster.

const (
	writeInterval   = 600 * time.Millisecond
	writeTimeout    = time.Second
	metadataTimeout = 400 * time.Millisecond
)

// An incidentProducer writes to one partition.
type incidentProducer struct {
	name    partitionName
	brokers []*node

	leader      *node // nil until a broker has named one
	leaderEpoch int32
	conn        net.Conn // to leader, or nil

	mutex sync.Mutex
	acks  []incident.Ack
}

func (p *incidentProducer) run(ctx context.Context) {
	for value := 0; ctx.Err() == nil; value++ {
		offset, err := p.write(value)
		if err == nil {
			p.mutex.Lock()
			p.acks = append(p.acks, incident.Ack{Value: value, Offset: offset, Time: time.Now().UnixMilli()})
			p.mutex.Unlock()
			time.Sleep(writeInterval)
			continue
		}

		p.disconnect()
		time.Sleep(writeInterval / 3)
		p.findLeader(p.brokers[value%len(p.brokers)])
	}
	p.disconnect()
}

func (p *incidentProducer) disconnect() {
	if p.conn != nil {
		_ = p.conn.Close()
		p.conn = nil
	}
}

func (p *incidentProducer) hasSucceededSince(since time.Time) bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return len(p.acks) > 0 && p.acks[len(p.acks)-1].Time > since.UnixMilli()
}

// findLeader adopts the leader that broker names, unless the broker's metadata is stale.
func (p *incidentProducer) findLeader(broker *node) {
	conn, err := net.DialTimeout("tcp", broker.address(), metadataTimeout)
	if err != nil {
		return
	}
	defer func() { _ = conn.Close() }()

	request := &kmsg.MetadataRequest{Version: 7, Topics: []kmsg.MetadataRequestTopic{{Topic: &p.name.topic}}}
	response := &kmsg.MetadataResponse{Version: request.Version}
	if exchangeOn(conn, metadataTimeout, request, response) != nil || len(response.Topics) == 0 {
		return
	}
	for _, partition := range response.Topics[0].Partitions {
		if partition.Partition != p.name.index || partition.LeaderEpoch < p.leaderEpoch {
			continue
		}
		for _, n := range p.brokers {
			if int32(n.id) == partition.Leader {
				p.leader = n
				p.leaderEpoch = partition.LeaderEpoch
			}
		}
	}
}

// write sends one record with acks=all, and returns its offset.
func (p *incidentProducer) write(value int) (offset int64, err error) {
	if p.leader == nil {
		return 0, kerr.LeaderNotAvailable
	}
	if p.conn == nil {
		if p.conn, err = net.DialTimeout("tcp", p.leader.address(), writeTimeout); err != nil {
			return 0, err
		}
	}

	request := &kmsg.ProduceRequest{
		Version:       7,
		Acks:          -1,
		TimeoutMillis: int32(writeTimeout.Milliseconds()),
		Topics: []kmsg.ProduceRequestTopic{{
			Topic: p.name.topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{
				Partition: p.name.index,
				Records:   batchWithValue(fmt.Sprintf("%v:%d;", p.name, value)),
			}},
		}},
	}
	response := &kmsg.ProduceResponse{Version: request.Version}
	if err := exchangeOn(p.conn, writeTimeout, request, response); err != nil {
		return 0, err
	}
	result := response.Topics[0].Partitions[0]
	return result.BaseOffset, kerr.ErrorForCode(result.ErrorCode)
}

// exchangeOn sends a request of a version without tagged fields, and reads the response.
func exchangeOn(conn net.Conn, timeout time.Duration, request kmsg.Request, response kmsg.Response) error {
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 0)); err != nil {
		return err
	}

	var size uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return err
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(conn, frame); err != nil {
		return err
	}
	const correlationIDSize = 4
	return response.ReadFrom(frame[correlationIDSize:])
}

// batchWithValue encodes a batch with one short record.
func batchWithValue(value string) []byte {
	record := kmsg.Record{Value: []byte(value)}
	record.Length = int32(len(record.AppendTo(nil)) - 1) // without the byte of the length
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		Magic:          2,
		FirstTimestamp: now,
		MaxTimestamp:   now,
		ProducerID:     -1,
		ProducerEpoch:  -1,
		FirstSequence:  -1,
		NumRecords:     1,
		Records:        record.AppendTo(nil),
	}

	// The length and the checksum each cover the bytes after them.
	const lengthEnd, checksumEnd = 12, 21
	data := batch.AppendTo(nil)
	batch.Length = int32(len(data) - lengthEnd)
	batch.CRC = int32(crc32.Checksum(data[checksumEnd:], crc32.MakeTable(crc32.Castagnoli)))
	return batch.AppendTo(nil)
}
