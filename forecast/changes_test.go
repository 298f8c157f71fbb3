package forecast

import (
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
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

func aclChange(second int64, kind timeline.Kind, permission string) timeline.Change {
	acl := &image.ACL{ResourceType: "GROUP", ResourceName: "billing", Permission: permission}
	return timeline.Change{
		Time: image.Timestamp(second * time.Second.Milliseconds()),
		Kind: kind,
		Edit: timeline.Edit{Subject: permission, ACL: acl},
	}
}

func registration(second int64, before, after string) timeline.Change {
	return timeline.Change{
		Time:  image.Timestamp(second * time.Second.Milliseconds()),
		Kind:  timeline.BrokerRegistered,
		Nodes: []int32{3},
		Edit:  timeline.Edit{Subject: "broker 3", Before: &before, After: &after},
	}
}

func quotaChange(second int64, before, after *string) timeline.Change {
	change := brokerConfigChange(second, "producer_byte_rate", before, after)
	change.Kind = timeline.QuotaChanged
	return change
}

func password(second int64) timeline.Change {
	return timeline.Change{
		Time: image.Timestamp(second * time.Second.Milliseconds()),
		Kind: timeline.UserChanged,
		Edit: timeline.Edit{Subject: "user app", Before: new(""), After: new(""), IsSecret: true},
	}
}

func TestRepairHasNoRevertCommand(t *testing.T) {
	type changes = []timeline.Change
	const size, retention = "message.max.bytes", "log.retention.ms"
	acl := func(kind timeline.Kind, permission string) timeline.Change {
		change := aclChange(1, kind, permission)
		change.Edit.ACL.PatternType = "LITERAL"
		change.Edit.ACL.Principal = "User:app"
		change.Edit.ACL.Host = "*"
		change.Edit.ACL.Operation = "READ"
		return change
	}
	shortened := brokerConfigChange(1, retention, nil, new("600000"))

	tests := []struct {
		name       string
		changes    changes
		wantRevert bool // for the last change
	}{
		{"a new limit", changes{brokerConfigChange(1, size, nil, new("5000"))}, true},
		{"a lifted limit", changes{brokerConfigChange(1, size, new("5000"), nil)}, false},
		{"a raised limit", changes{brokerConfigChange(1, size, new("5000"), new("900000"))}, false},
		{"a longer retention", changes{brokerConfigChange(1, retention, new("600000"), new("900000"))}, true},
		{"a restored value", changes{shortened, brokerConfigChange(2, retention, new("600000"), nil)}, false},
		{"an added DENY", changes{acl(timeline.ACLAdded, "DENY")}, true},
		{"a removed DENY", changes{acl(timeline.ACLRemoved, "DENY")}, false},
		{"a removed ALLOW", changes{acl(timeline.ACLRemoved, "ALLOW")}, true},
		{"a withdrawn ALLOW", changes{acl(timeline.ACLAdded, "ALLOW"), acl(timeline.ACLRemoved, "ALLOW")}, false},
	}
	for _, test := range tests {
		for _, change := range assessChanges(test.changes, image.New()) {
			if got := change.summary.Revert; !change.summary.Superseded && (got != "") != test.wantRevert {
				t.Errorf("%s: got the command %q, want a command: %v", test.name, got, test.wantRevert)
			}
		}
	}
}

func TestChangesThatCanFailClients(t *testing.T) {
	type changes = []timeline.Change
	const old, moved = "A://a:1,B://b:2", "A://a:1,B://c:2"
	set := func(key, value string) timeline.Change { return brokerConfigChange(1, key, nil, &value) }
	compact := set("log.cleanup.policy", "compact")
	setup := compact
	setup.IsTopicSetup = true
	allow := aclChange(1, timeline.ACLAdded, "ALLOW")
	deny := aclChange(1, timeline.ACLAdded, "DENY")
	deletedUser := timeline.Change{Kind: timeline.UserChanged, Edit: timeline.Edit{Before: new(""), IsSecret: true}}

	tests := []struct {
		name    string
		changes changes
		want    string // in the effect of the first change that can fail clients; "" if there is none
	}{
		{"compaction", changes{compact}, "without a key"},
		{"a new compacted topic", changes{setup}, ""},
		{"compaction, undone", changes{compact, brokerConfigChange(2, compact.Edit.Key, new("compact"), nil)}, ""},
		{"smaller messages", changes{set("message.max.bytes", "5000")}, "MESSAGE_TOO_LARGE"},
		{"larger messages", changes{set("message.max.bytes", "5000000")}, ""},
		{"a renewed certificate", changes{set("listener.name.a.ssl.keystore.location", "/a")}, ""},
		{"another trust store", changes{set("listener.name.a.ssl.truststore.location", "/a")}, "authenticate"},
		{"a deleted credential", changes{deletedUser}, "as this user"},
		{"a new password", changes{password(1)}, "previous password"},
		{"a corrected password", changes{password(1), password(2)}, ""},
		{"a third password", changes{password(1), password(2), password(3)}, "previous password"},
		{"another password much later", changes{password(1), password(9000)}, "previous password"},
		{"a low quota", changes{quotaChange(1, nil, new("10240"))}, "throttle"},
		{"a generous quota", changes{quotaChange(1, nil, new("50000000"))}, ""},
		{"a lowered quota", changes{quotaChange(1, new("50000000"), new("5000000"))}, "throttle"},
		{"a raised quota", changes{quotaChange(1, new("10240"), new("20480"))}, ""},
		{"ALLOW", changes{allow}, ""},
		{"DENY", changes{deny, allow}, "DENY"},
		{"DENY, undone", changes{deny, aclChange(2, timeline.ACLRemoved, "DENY")}, ""},
		{"ALLOW, withdrawn", changes{allow, aclChange(2, timeline.ACLRemoved, "ALLOW")}, ""},
		{"ALLOW, removed much later", changes{allow, aclChange(9000, timeline.ACLRemoved, "ALLOW")}, "loses access"},
		{"a moved listener", changes{registration(1, old, moved), registration(2, moved, moved)}, "advertises"},
		{"an added listener", changes{registration(1, old, old+",C://c:3")}, ""},
		{
			"a moved listener, undone",
			changes{registration(1, old, moved), registration(2, moved, moved), registration(3, moved, old)},
			"",
		},
	}
	for _, test := range tests {
		got := ""
		for _, change := range assessChanges(test.changes, image.New()) {
			if change.canFailClients && got == "" {
				got = change.summary.Risk
			}
		}
		if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: got the effect %q, want %q", test.name, got, test.want)
		}
	}
}

func TestHarmfulChangeComesFirst(t *testing.T) {
	changes := []timeline.Change{aclChange(1, timeline.ACLAdded, "DENY"), aclChange(1, timeline.ACLAdded, "ALLOW")}
	if got := assessChanges(changes, image.New())[0].Edit.ACL.Permission; got != "DENY" {
		t.Errorf("the first of two simultaneous ACLs is %s, want DENY", got)
	}
}

func TestEndpointChangeNamesOneListener(t *testing.T) {
	const want = "broker 3: listener B changed from b:2 to c:2"
	if got := summarizeChange(registration(1, "A://a:1,B://b:2", "B://c:2,A://a:1")).Text; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUndoneCordonHasNoEffect(t *testing.T) {
	directory, other := metadata.UUID{1}, metadata.UUID{2}
	cordon := timeline.Change{
		Kind:  timeline.DirectoryCordoned,
		Nodes: []int32{3},
		Edit:  timeline.Edit{After: new(directory.String())},
	}
	for _, cordoned := range []metadata.UUID{directory, other} {
		state := image.New()
		state.Brokers[3] = &image.Broker{Cordoned: []metadata.UUID{cordoned}}
		got := assessChanges([]timeline.Change{cordon}, state)[0].summary
		if isUndone := cordoned != directory; got.Superseded != isUndone || (got.Risk == "") != isUndone {
			t.Errorf("directory %s is cordoned: got %+v, want undone: %v", cordoned, got, isUndone)
		}
	}
}

func TestCanCause(t *testing.T) {
	lag := replicasNotInSync.At(finding.Place{}, "broker 3 lags").WithEvidence("partitions: new-orders-1")
	skew := clockSkew.At(finding.Place{}, "the clock is wrong")
	connections := brokerConfigChange(1, "max.connections", nil, new("9"))
	reassignment := func(topic string) timeline.Change {
		return timeline.Change{Kind: timeline.ReassignmentBegun, Topics: []string{topic}}
	}
	tests := []struct {
		name    string
		change  timeline.Change
		finding finding.Finding
		want    bool
	}{
		{"a cordon", timeline.Change{Kind: timeline.DirectoryCordoned, Nodes: []int32{3}}, lag, false},
		{"retention", brokerConfigChange(1, "log.retention.ms", nil, new("99999")), lag, false},
		{"a connection limit", connections, lag, true},
		{"a connection limit", connections, skew, false},
		{"a moved listener", registration(1, "A://a:1", "A://b:1"), advertisedHostUnknown.At(lag.Place, "b"), true},
		{"a reassignment of the topic", reassignment("new-orders"), lag, true},
		{"a reassignment of another topic", reassignment("orders"), lag, false},
	}
	for _, test := range tests {
		changes := assessChanges([]timeline.Change{test.change}, image.New())
		if got := len(relevantChanges(test.finding, new(int32(3)), changes)) > 0; got != test.want {
			t.Errorf("%s is attached to %s: %v, want %v", test.name, test.finding.Rule, got, test.want)
		}
	}
}
