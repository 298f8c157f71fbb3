package page

import (
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
)

func TestFindIncident(t *testing.T) {
	minute := time.Minute.Milliseconds()
	// at returns an event whose offset is its time in minutes.
	at := func(minutes int64, kind timeline.Kind) *tableRow {
		ms := minutes * minute
		return &tableRow{offset: minutes, time: ms, lastTime: ms, kind: kind, level: kind.Level()}
	}
	twoIncidents := []*tableRow{
		at(0, timeline.ControllerElected), at(2, timeline.TopicCreated),
		at(10, timeline.BrokerFenced), at(11, timeline.BrokerUnfenced),
		at(50, timeline.ConfigChanged), at(60, timeline.ISRShrunk), at(63, timeline.ControllerElected),
		at(66, timeline.PartitionOffline),
		at(70, timeline.ISRExpanded),
	}

	tests := []struct {
		name       string
		events     []*tableRow
		health     []timeline.Health
		wantOffset int64
	}{
		{name: "nothing is alarming", events: twoIncidents[:2], wantOffset: 2},
		{name: "last run of alarming events", events: twoIncidents, wantOffset: 60},
		{
			name:       "partitions are still unhealthy",
			events:     twoIncidents,
			health:     []timeline.Health{{Time: 10 * minute, UnderReplicated: 1}, {Time: 66 * minute, Offline: 1}},
			wantOffset: 10,
		},
		{
			name:       "partitions have recovered",
			events:     twoIncidents,
			health:     []timeline.Health{{Time: 10 * minute, UnderReplicated: 1}, {Time: 70 * minute}},
			wantOffset: 60,
		},
		{
			name:       "partitions were unhealthy before the first event",
			events:     twoIncidents[2:],
			health:     []timeline.Health{{Time: minute, UnderReplicated: 1}},
			wantOffset: 60,
		},
		{
			name: "a recovery ends an incident",
			events: []*tableRow{
				at(10, timeline.BrokerFenced), at(11, timeline.ISRExpanded), at(12, timeline.ISRShrunk),
				at(13, timeline.BrokerFenced), at(14, timeline.ISRExpanded),
			},
			health: []timeline.Health{
				{Time: 10 * minute, UnderReplicated: 1},
				{Time: 11 * minute},
				{Time: 12 * minute, UnderReplicated: 1},
				{Time: 14 * minute},
			},
			wantOffset: 12,
		},
		{
			name: "a partial recovery does not",
			events: []*tableRow{
				at(10, timeline.BrokerFenced), at(11, timeline.ISRExpanded),
				at(12, timeline.ISRShrunk), at(14, timeline.ISRExpanded),
			},
			health:     []timeline.Health{{Time: 10 * minute, UnderReplicated: 1}, {Time: 14 * minute}},
			wantOffset: 10,
		},
		{
			name: "elections while the cluster starts",
			events: []*tableRow{
				at(0, timeline.ControllerElected), at(2, timeline.ControllerElected), at(3, timeline.BrokerUnfenced),
				at(4, timeline.TopicCreated),
			},
			wantOffset: 4,
		},
		{
			name:       "diverged logs",
			events:     []*tableRow{at(5, timeline.HistoryDiverged), at(60, timeline.ISRShrunk)},
			wantOffset: 5,
		},
	}
	for _, test := range tests {
		index := findIncident(test.events, test.health)
		if got := test.events[index].offset; got != test.wantOffset {
			t.Errorf("%s: got the event at offset %d, want offset %d", test.name, got, test.wantOffset)
		}
	}

	if got := findIncident(nil, nil); got != -1 {
		t.Errorf("without events: got index %d, want -1", got)
	}
}

func TestFindStart(t *testing.T) {
	row := func(kind timeline.Kind, count int) *tableRow {
		return &tableRow{offset: 10, kind: kind, level: kind.Level(), count: count}
	}
	harmlessDivergence := &tableRow{kind: timeline.HistoryDiverged, level: timeline.Warn}

	tests := []struct {
		name string
		rows []*tableRow
		want int
	}{
		{
			"lost records outrank an outage",
			[]*tableRow{row(timeline.PartitionOffline, 9), row(timeline.LeaderUnclean, 1)},
			1,
		},
		{
			"an outage outranks a failed disk",
			[]*tableRow{row(timeline.PartitionOffline, 1), row(timeline.DirectoryFailed, 2)},
			0,
		},
		{
			"most partitions",
			[]*tableRow{row(timeline.LeaderUnclean, 1), row(timeline.LeaderUnclean, 9), row(timeline.LeaderUnclean, 2)},
			1,
		},
		{
			"latest of equals",
			[]*tableRow{row(timeline.LeaderUnclean, 1), row(timeline.LeaderUnclean, 1), row(timeline.ISRShrunk, 5)},
			1,
		},
		{
			"split brain",
			[]*tableRow{row(timeline.LeaderUnclean, 9), row(timeline.TwoLeaders, 1), row(timeline.Damage, 1)},
			1,
		},
		{"harmless divergence", []*tableRow{harmlessDivergence, row(timeline.PartitionOffline, 1)}, 1},
		{
			"only warnings",
			[]*tableRow{row(timeline.TopicCreated, 1), row(timeline.BrokerFenced, 1), row(timeline.ISRShrunk, 5)},
			1,
		},
		{"no events", nil, -1},
	}
	for _, test := range tests {
		page := &Page{timeline: &timeline.Timeline{}, rows: test.rows}
		if got := page.findStart(); got != test.want {
			t.Errorf("%s: got row %d, want row %d", test.name, got, test.want)
		}
	}
}
