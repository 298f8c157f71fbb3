package timeline

import (
	"testing"
	"time"
)

func TestFindIncident(t *testing.T) {
	minute := time.Minute.Milliseconds()
	// at returns an event whose offset is its time in minutes.
	at := func(minutes int64, kind Kind) *pageRow {
		ms := minutes * minute
		return &pageRow{offset: minutes, time: ms, lastTime: ms, kind: kind, level: levels[kind]}
	}
	twoIncidents := []*pageRow{
		at(0, ControllerElected), at(2, TopicCreated),
		at(10, BrokerFenced), at(11, BrokerUnfenced),
		at(50, ConfigChanged), at(60, ISRShrunk), at(63, ControllerElected), at(66, PartitionOffline),
		at(70, ISRExpanded),
	}

	tests := []struct {
		name       string
		events     []*pageRow
		health     []Health
		wantOffset int64
	}{
		{name: "nothing is alarming", events: twoIncidents[:2], wantOffset: 2},
		{name: "last run of alarming events", events: twoIncidents, wantOffset: 60},
		{
			name:       "partitions are still unhealthy",
			events:     twoIncidents,
			health:     []Health{{Time: 10 * minute, UnderReplicated: 1}, {Time: 66 * minute, Offline: 1}},
			wantOffset: 10,
		},
		{
			name:       "partitions have recovered",
			events:     twoIncidents,
			health:     []Health{{Time: 10 * minute, UnderReplicated: 1}, {Time: 70 * minute}},
			wantOffset: 60,
		},
		{
			name:       "partitions were unhealthy before the first event",
			events:     twoIncidents[2:],
			health:     []Health{{Time: minute, UnderReplicated: 1}},
			wantOffset: 60,
		},
		{
			name: "a recovery ends an incident",
			events: []*pageRow{
				at(10, BrokerFenced), at(11, ISRExpanded), at(12, ISRShrunk), at(13, BrokerFenced), at(14, ISRExpanded),
			},
			health: []Health{
				{Time: 10 * minute, UnderReplicated: 1},
				{Time: 11 * minute},
				{Time: 12 * minute, UnderReplicated: 1},
				{Time: 14 * minute},
			},
			wantOffset: 12,
		},
		{
			name:       "a partial recovery does not",
			events:     []*pageRow{at(10, BrokerFenced), at(11, ISRExpanded), at(12, ISRShrunk), at(14, ISRExpanded)},
			health:     []Health{{Time: 10 * minute, UnderReplicated: 1}, {Time: 14 * minute}},
			wantOffset: 10,
		},
		{
			name: "elections while the cluster starts",
			events: []*pageRow{
				at(0, ControllerElected), at(2, ControllerElected), at(3, BrokerUnfenced), at(4, TopicCreated),
			},
			wantOffset: 4,
		},
		{name: "diverged logs", events: []*pageRow{at(5, HistoryDiverged), at(60, ISRShrunk)}, wantOffset: 5},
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
	row := func(kind Kind, count int) *pageRow {
		return &pageRow{offset: 10, kind: kind, level: levels[kind], count: count}
	}
	harmlessDivergence := &pageRow{kind: HistoryDiverged, level: Warn}

	tests := []struct {
		name string
		rows []*pageRow
		want int
	}{
		{"lost records outrank an outage", []*pageRow{row(PartitionOffline, 9), row(LeaderUnclean, 1)}, 1},
		{"an outage outranks a failed disk", []*pageRow{row(PartitionOffline, 1), row(DirectoryFailed, 2)}, 0},
		{"most partitions", []*pageRow{row(LeaderUnclean, 1), row(LeaderUnclean, 9), row(LeaderUnclean, 2)}, 1},
		{"latest of equals", []*pageRow{row(LeaderUnclean, 1), row(LeaderUnclean, 1), row(ISRShrunk, 5)}, 1},
		{"split brain", []*pageRow{row(LeaderUnclean, 9), row(TwoLeaders, 1), row(Damage, 1)}, 1},
		{"harmless divergence", []*pageRow{harmlessDivergence, row(PartitionOffline, 1)}, 1},
		{"only warnings", []*pageRow{row(TopicCreated, 1), row(BrokerFenced, 1), row(ISRShrunk, 5)}, 1},
		{"no events", nil, -1},
	}
	for _, test := range tests {
		page := &Page{timeline: &Timeline{}, rows: test.rows}
		if got := page.findStart(); got != test.want {
			t.Errorf("%s: got row %d, want row %d", test.name, got, test.want)
		}
	}
}
