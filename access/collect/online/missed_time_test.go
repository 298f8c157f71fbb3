package online

import (
	"slices"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestMissedTime(t *testing.T) {
	const broker, epoch = 4, 7
	segment := &metalog.File{Name: metalog.ParseName(metalog.SegmentName(0))}
	snapshot := &metalog.File{Name: metalog.ParseName(metalog.SnapshotName(900, epoch))}
	at := func(second int64, record metadata.Record) []*metalog.Record {
		return []*metalog.Record{{File: segment, Epoch: epoch, Timestamp: second * 1000, Record: record}}
	}
	idle := func(from, to int64) (records []*metalog.Record) {
		for second := from; second <= to; second++ {
			records = append(records, at(second, &metadata.NoOpRecord{})...)
		}
		return records
	}
	inLaterEpoch := func(records []*metalog.Record) []*metalog.Record {
		for _, r := range records {
			r.Epoch++
		}
		return records
	}
	inSnapshot := func(record metadata.Record) []*metalog.Record {
		return []*metalog.Record{{File: snapshot, Epoch: epoch, Timestamp: 100_000, Record: record}}
	}
	fence := &metadata.BrokerRegistrationChangeRecord{BrokerId: broker, Fenced: 1}
	unfence := &metadata.BrokerRegistrationChangeRecord{BrokerId: broker, Fenced: -1}
	shutDown := &metadata.BrokerRegistrationChangeRecord{BrokerId: broker, InControlledShutdown: 1}
	fenceOther := &metadata.FenceBrokerRecord{Id: broker + 1}

	type records = [][]*metalog.Record
	tests := []struct {
		name     string
		isFenced bool // at the end of the broker's own log
		later    records
		want     time.Duration
	}{
		{"crash", false, records{idle(100, 108), at(109, fence), idle(110, 900)}, 9 * time.Second},
		{"old snapshot", false, records{idle(100, 699), at(700, fence), idle(701, 900)}, 10 * time.Minute},
		{"not fenced yet", false, records{idle(100, 700)}, 10 * time.Minute},
		{"other changes", false, records{at(100, shutDown), at(101, fenceOther), idle(102, 160)}, time.Minute},
		{"fenced all the time", true, records{idle(100, 700)}, 0},
		{"unfenced later", true, records{idle(100, 639), at(640, unfence), idle(641, 700)}, time.Minute},
		{"controller restarted", false, records{idle(100, 103), inLaterEpoch(idle(104, 900))}, 3 * time.Second},
		{"clock set forward", false, records{idle(100, 101), idle(4000, 4001)}, 4 * time.Second},
		{"clock set back", false, records{idle(4000, 4001), idle(100, 101)}, 2 * time.Second},
		{
			"unfenced in the leader's snapshot", true,
			records{inSnapshot(&metadata.RegisterBrokerRecord{BrokerId: broker}), idle(101, 160)},
			time.Minute,
		},
		{
			"fenced in the leader's snapshot", false,
			records{inSnapshot(&metadata.RegisterBrokerRecord{BrokerId: broker, Fenced: true}), idle(101, 160)},
			0,
		},
		{"missing from the leader's snapshot", false, records{inSnapshot(&metadata.TopicRecord{}), idle(101, 160)}, 0},
	}
	for _, test := range tests {
		state := image.New()
		state.Brokers[broker] = &image.Broker{ID: broker, Fenced: test.isFenced}
		timer := newMissedTimer(broker, &facts.MetadataLog{EndEpoch: epoch, State: &facts.Metadata{Image: state}})
		for _, r := range slices.Concat(test.later...) {
			timer.apply(r)
		}
		if timer.total != test.want {
			t.Errorf("%s: the missed time is %s, want %s", test.name, timer.total, test.want)
		}
	}
}
