package forecast

import (
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
)

func brokerConfigChange(second int64, key string, before, after *string) timeline.Change {
	return timeline.Change{
		Time:   image.Timestamp(second * time.Second.Milliseconds()),
		Offset: second,
		Kind:   timeline.ConfigChanged,
		Edit: timeline.Edit{
			Subject:  key,
			Resource: image.Resource{Type: image.BrokerConfig},
			Key:      key,
			Before:   before,
			After:    after,
		},
	}
}

func TestFindSuspect(t *testing.T) {
	const key = "max.connections.per.ip"
	limit := brokerConfigChange(960, key, nil, new("1"))
	tests := []struct {
		name        string
		changes     []timeline.Change
		degradation timeline.Kind
		want        bool
	}{
		{"directly before", []timeline.Change{limit}, timeline.ISRShrunk, true},
		{"long before", []timeline.Change{brokerConfigChange(100, key, nil, new("1"))}, timeline.ISRShrunk, false},
		{"afterward", []timeline.Change{brokerConfigChange(1010, key, nil, new("1"))}, timeline.ISRShrunk, false},
		{"reverted", []timeline.Change{limit, brokerConfigChange(970, key, new("1"), nil)}, timeline.ISRShrunk, false},
		{"raised", []timeline.Change{brokerConfigChange(960, key, new("1"), new("99"))}, timeline.ISRShrunk, false},
		{"the broker died", []timeline.Change{limit}, timeline.BrokerFenced, false},
		{
			"a throttle",
			[]timeline.Change{brokerConfigChange(960, "leader.replication.throttled.rate", nil, new("1"))},
			timeline.ISRShrunk, false,
		},
	}
	for _, test := range tests {
		degradations := []timeline.Change{{Time: 1_000_000, Offset: 1000, Kind: test.degradation, Nodes: []int32{3}}}
		found := findSuspect(3, assessChanges(test.changes, image.New()), degradations)
		if got := found != nil; got != test.want {
			t.Errorf("%s: found a suspect: %v, want %v", test.name, got, test.want)
		}
	}
}

func TestRevertCommand(t *testing.T) {
	const prefix = "kafka-configs.sh CONNECTION --alter --entity-type brokers --entity-default "
	tests := []struct {
		key      string
		before   *string
		isSecret bool
		want     string
	}{
		{"log.retention.ms", new("1000"), false, prefix + "--add-config log.retention.ms=1000"},
		{"a", new("compact,delete"), false, prefix + "--add-config 'a=[compact,delete]'"},
		{"a", new("$(id)'"), false, prefix + `--add-config 'a=$(id)'\'''`},
		{"a", new("\x1b[2J"), false, ""},
		{"a", new("x\ny"), false, ""},
		{"a,b", nil, false, ""},
		{"ssl.key.password", nil, true, prefix + "--delete-config ssl.key.password"},
		{"ssl.key.password", new(""), true, ""},
	}
	for _, test := range tests {
		change := brokerConfigChange(1, test.key, test.before, new("new"))
		change.Edit.IsSecret = test.isSecret
		if got := revertCommand(change, image.New(), "CONNECTION"); got != test.want {
			t.Errorf("key %q: got %q, want %q", test.key, got, test.want)
		}
	}
}
