package health

import (
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// testBroker is the ID of the broker that the changes in these tests concern.
const testBroker = 3

// brokerConfigChange returns a change of a cluster-wide broker config. second is both its
// time and its offset. A nil value means that the key is not set.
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

// TestFindSuspect checks which changes are blamed when a broker leaves an ISR or is fenced.
func TestFindSuspect(t *testing.T) {
	const (
		key         = "max.connections.per.ip"
		throttleKey = "leader.replication.throttled.rate"

		// Times in seconds.
		degradedAt    = 1000
		longBefore    = degradedAt - 900 // more than maxSymptomDelay
		shortlyBefore = degradedAt - 40
		afterward     = degradedAt + 10
	)
	limit := brokerConfigChange(shortlyBefore, key, nil, new("1"))
	tests := []struct {
		name        string
		changes     []timeline.Change
		degradation timeline.Kind
		want        bool // whether a change is blamed
	}{
		{name: "directly before", changes: []timeline.Change{limit}, degradation: timeline.ISRShrunk, want: true},
		{
			name:        "long before",
			changes:     []timeline.Change{brokerConfigChange(longBefore, key, nil, new("1"))},
			degradation: timeline.ISRShrunk,
		},
		{
			name:        "afterward",
			changes:     []timeline.Change{brokerConfigChange(afterward, key, nil, new("1"))},
			degradation: timeline.ISRShrunk,
		},
		{
			name:        "reverted",
			changes:     []timeline.Change{limit, brokerConfigChange(shortlyBefore+10, key, new("1"), nil)},
			degradation: timeline.ISRShrunk,
		},
		{
			name:        "raised",
			changes:     []timeline.Change{brokerConfigChange(shortlyBefore, key, new("1"), new("99"))},
			degradation: timeline.ISRShrunk,
		},
		{name: "the broker died", changes: []timeline.Change{limit}, degradation: timeline.BrokerFenced},
		{
			name:        "a throttle",
			changes:     []timeline.Change{brokerConfigChange(shortlyBefore, throttleKey, nil, new("1"))},
			degradation: timeline.ISRShrunk,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			degradations := []timeline.Change{{
				Time:   image.Timestamp(degradedAt * time.Second.Milliseconds()),
				Offset: degradedAt,
				Kind:   test.degradation,
				Nodes:  []int32{testBroker},
			}}
			changes := assessChanges(test.changes, disks.Cluster{Metadata: image.New()})
			found := findSuspect(testBroker, changes, degradations)
			if got := found != nil; got != test.want {
				t.Errorf("findSuspect() = %+v, want a suspect: %t", found, test.want)
			}
		})
	}
}

func TestRevertCommand(t *testing.T) {
	const prefix = "kafka-configs.sh CONNECTION --alter --entity-type brokers --entity-default "
	tests := []struct {
		name     string
		key      string
		before   *string
		isSecret bool
		want     string
	}{
		{
			name:   "plain value",
			key:    "message.max.bytes",
			before: new("1000"),
			want:   prefix + "--add-config message.max.bytes=1000",
		},
		{name: "list", key: "a", before: new("compact,delete"), want: prefix + "--add-config 'a=[compact,delete]'"},
		{name: "shell syntax", key: "a", before: new("$(id)'"), want: prefix + `--add-config 'a=$(id)'\'''`},
		{
			name:     "new secret",
			key:      "ssl.key.password",
			isSecret: true,
			want:     prefix + "--delete-config ssl.key.password",
		},

		// No command can be printed safely for these changes.
		{name: "escape sequence", key: "a", before: new("\x1b[2J")},
		{name: "newline", key: "a", before: new("x\ny")},
		{name: "comma in the key", key: "a,b"},
		{name: "replaced secret", key: "ssl.key.password", before: new(""), isSecret: true},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			change := brokerConfigChange(1, test.key, test.before, new("new"))
			change.Edit.IsSecret = test.isSecret
			cluster := disks.Cluster{Metadata: image.New()}
			if got := revertCommand(change, cluster, []string{"CONNECTION"}).String(); got != test.want {
				t.Errorf("revertCommand() for key %q = %q, want %q", test.key, got, test.want)
			}
		})
	}
}

// aclChange returns the addition or removal of an ACL for a consumer group.
func aclChange(second int64, kind timeline.Kind, permission string) timeline.Change {
	acl := &image.ACL{ResourceType: "GROUP", ResourceName: "billing", Permission: permission}
	return timeline.Change{
		Time: image.Timestamp(second * time.Second.Milliseconds()),
		Kind: kind,
		Edit: timeline.Edit{Subject: permission, ACL: acl},
	}
}

// registration returns a registration of testBroker, with its previous and new endpoints.
func registration(second int64, before, after string) timeline.Change {
	return timeline.Change{
		Time:  image.Timestamp(second * time.Second.Milliseconds()),
		Kind:  timeline.BrokerRegistered,
		Nodes: []int32{testBroker},
		Edit:  timeline.Edit{Subject: "broker 3", Before: &before, After: &after},
	}
}

// quotaChange returns a change of a producer quota, in bytes per second.
func quotaChange(second int64, before, after *string) timeline.Change {
	change := brokerConfigChange(second, "producer_byte_rate", before, after)
	change.Kind = timeline.QuotaChanged
	return change
}

// passwordChange returns the replacement of a user's SCRAM credential.
func passwordChange(second int64) timeline.Change {
	return timeline.Change{
		Time: image.Timestamp(second * time.Second.Milliseconds()),
		Kind: timeline.UserChanged,
		Edit: timeline.Edit{Subject: "user app", Before: new(""), After: new(""), IsSecret: true},
	}
}

func TestRepairHasNoRevertCommand(t *testing.T) {
	type changes = []timeline.Change
	const (
		size      = "message.max.bytes"
		retention = "log.retention.ms"
	)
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
		{name: "a new limit", changes: changes{brokerConfigChange(1, size, nil, new("5000"))}, wantRevert: true},
		{name: "a lifted limit", changes: changes{brokerConfigChange(1, size, new("5000"), nil)}, wantRevert: false},
		{
			name:       "a raised limit",
			changes:    changes{brokerConfigChange(1, size, new("5000"), new("900000"))},
			wantRevert: false,
		},
		{
			name:       "a longer retention",
			changes:    changes{brokerConfigChange(1, retention, new("600000"), new("900000"))},
			wantRevert: false,
		},
		{
			name:       "a shorter retention",
			changes:    changes{brokerConfigChange(1, retention, new("900000"), new("600000"))},
			wantRevert: true,
		},
		{
			name:       "a retention that was unlimited",
			changes:    changes{brokerConfigChange(1, retention, new("-1"), new("600000"))},
			wantRevert: true,
		},
		{name: "a retention whose default is unknown", changes: changes{shortened}, wantRevert: false},
		{
			name:       "a tiny retention",
			changes:    changes{brokerConfigChange(1, retention, nil, new("1"))},
			wantRevert: true,
		},
		{
			name:       "unclean elections were disabled",
			changes:    changes{brokerConfigChange(1, "unclean.leader.election.enable", new("true"), new("false"))},
			wantRevert: false,
		},
		{
			name:       "a restored value",
			changes:    changes{shortened, brokerConfigChange(2, retention, new("600000"), nil)},
			wantRevert: false,
		},
		{name: "an added DENY", changes: changes{acl(timeline.ACLAdded, "DENY")}, wantRevert: true},
		{name: "a removed DENY", changes: changes{acl(timeline.ACLRemoved, "DENY")}, wantRevert: false},
		{name: "a removed ALLOW", changes: changes{acl(timeline.ACLRemoved, "ALLOW")}, wantRevert: true},
		{
			name:       "a withdrawn ALLOW",
			changes:    changes{acl(timeline.ACLAdded, "ALLOW"), acl(timeline.ACLRemoved, "ALLOW")},
			wantRevert: false,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			for _, change := range assessChanges(test.changes, disks.Cluster{Metadata: image.New()}) {
				if change.summary.Superseded {
					continue
				}
				got := change.summary.Revert
				if hasRevert := got != ""; hasRevert != test.wantRevert {
					t.Errorf("Revert = %q, want a command: %t", got, test.wantRevert)
				}
			}
		})
	}
}

func TestChangesThatCanFailClients(t *testing.T) {
	type changes = []timeline.Change
	const (
		muchLater = 9000 // seconds; more than maxClientChangeAge

		old   = "A://a:1,B://b:2"
		moved = "A://a:1,B://c:2"
	)
	set := func(key, value string) timeline.Change { return brokerConfigChange(1, key, nil, &value) }
	compact := set("log.cleanup.policy", "compact")
	allow := aclChange(1, timeline.ACLAdded, "ALLOW")
	deny := aclChange(1, timeline.ACLAdded, "DENY")
	deletedUser := timeline.Change{Kind: timeline.UserChanged, Edit: timeline.Edit{Before: new(""), IsSecret: true}}

	tests := []struct {
		name    string
		changes changes
		want    string // part of the risk of the newest change that can fail clients; "" if there is none
	}{
		{name: "compaction", changes: changes{compact}, want: "without a key"},
		{
			name:    "compaction, undone",
			changes: changes{compact, brokerConfigChange(2, compact.Edit.Key, new("compact"), nil)},
			want:    "",
		},
		{name: "smaller messages", changes: changes{set("message.max.bytes", "5000")}, want: "MESSAGE_TOO_LARGE"},
		{name: "larger messages", changes: changes{set("message.max.bytes", "5000000")}, want: ""},
		{
			name:    "a renewed certificate",
			changes: changes{set("listener.name.a.ssl.keystore.location", "/a")},
			want:    "",
		},
		{
			name:    "another trust store",
			changes: changes{set("listener.name.a.ssl.truststore.location", "/a")},
			want:    "authenticate",
		},
		{name: "a deleted credential", changes: changes{deletedUser}, want: "as this user"},
		{name: "a new password", changes: changes{passwordChange(1)}, want: "previous password"},
		{name: "a corrected password", changes: changes{passwordChange(1), passwordChange(2)}, want: ""},
		{
			name:    "a third password",
			changes: changes{passwordChange(1), passwordChange(2), passwordChange(3)},
			want:    "previous password",
		},
		{
			name:    "another password much later",
			changes: changes{passwordChange(1), passwordChange(muchLater)},
			want:    "previous password",
		},
		{name: "a low quota", changes: changes{quotaChange(1, nil, new("10240"))}, want: "throttle"},
		{name: "a generous quota", changes: changes{quotaChange(1, nil, new("50000000"))}, want: ""},
		{
			name:    "a lowered quota",
			changes: changes{quotaChange(1, new("50000000"), new("5000000"))},
			want:    "throttle",
		},
		{name: "a raised quota", changes: changes{quotaChange(1, new("10240"), new("20480"))}, want: ""},
		{name: "ALLOW", changes: changes{allow}, want: ""},
		{name: "DENY", changes: changes{deny, allow}, want: "DENY"},
		{name: "DENY, undone", changes: changes{deny, aclChange(2, timeline.ACLRemoved, "DENY")}, want: ""},
		{name: "ALLOW, withdrawn", changes: changes{allow, aclChange(2, timeline.ACLRemoved, "ALLOW")}, want: ""},
		{
			name:    "ALLOW, removed much later",
			changes: changes{allow, aclChange(muchLater, timeline.ACLRemoved, "ALLOW")},
			want:    "loses access",
		},
		{
			name:    "a moved listener",
			changes: changes{registration(1, old, moved), registration(2, moved, moved)},
			want:    "advertises",
		},
		{name: "an added listener", changes: changes{registration(1, old, old+",C://c:3")}, want: ""},
		{
			name:    "a moved listener, undone",
			changes: changes{registration(1, old, moved), registration(2, moved, moved), registration(3, moved, old)},
			want:    "",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := ""
			for _, change := range assessChanges(test.changes, disks.Cluster{Metadata: image.New()}) {
				if change.canFailClients {
					got = change.summary.Risk
					break
				}
			}

			if test.want == "" && got != "" {
				t.Errorf("Risk = %q, want no change that can fail clients", got)
			}
			if !strings.Contains(got, test.want) {
				t.Errorf("Risk = %q, want it to contain %q", got, test.want)
			}
		})
	}
}

func TestHarmfulChangeComesFirst(t *testing.T) {
	changes := []timeline.Change{aclChange(1, timeline.ACLAdded, "DENY"), aclChange(1, timeline.ACLAdded, "ALLOW")}
	if got := assessChanges(changes, disks.Cluster{Metadata: image.New()})[0].Edit.ACL.Permission; got != "DENY" {
		t.Errorf("the first of two simultaneous ACLs is %s, want DENY", got)
	}
}

func TestEndpointChangeNamesOneListener(t *testing.T) {
	const want = "broker 3: listener B changed from b:2 to c:2"
	if got := summarizeChange(registration(1, "A://a:1,B://b:2", "B://c:2,A://a:1")).Text; got != want {
		t.Errorf("summarizeChange().Text = %q, want %q", got, want)
	}
}

func TestUndoneCordonHasNoEffect(t *testing.T) {
	directory := metadata.UUID{1}
	other := metadata.UUID{2}
	cordon := timeline.Change{
		Kind:  timeline.DirectoryCordoned,
		Nodes: []int32{testBroker},
		Edit:  timeline.Edit{After: new(directory.String())},
	}

	tests := []struct {
		name       string
		cordoned   metadata.UUID // in the current metadata
		wantUndone bool
	}{
		{name: "still cordoned", cordoned: directory, wantUndone: false},
		{name: "only another directory is cordoned", cordoned: other, wantUndone: true},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			state := image.New()
			state.Brokers[testBroker] = &image.Broker{Cordoned: []metadata.UUID{test.cordoned}}

			got := assessChanges([]timeline.Change{cordon}, disks.Cluster{Metadata: state})[0].summary
			if got.Superseded != test.wantUndone {
				t.Errorf("Superseded = %t, want %t", got.Superseded, test.wantUndone)
			}
			if isHarmless := got.Risk == ""; isHarmless != test.wantUndone {
				t.Errorf("Risk = %q, want it to be empty: %t", got.Risk, test.wantUndone)
			}
		})
	}
}

func TestOnlyPossibleCausesAreRelevantToFinding(t *testing.T) {
	lag := ReplicasNotInSync.At(finding.Place{}, "broker 3 lags").WithEvidence("partitions: orders-1")
	lag.AddTopics("new-orders") // only the subject counts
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
		{
			name:    "a cordon",
			change:  timeline.Change{Kind: timeline.DirectoryCordoned, Nodes: []int32{testBroker}},
			finding: lag,
			want:    false,
		},
		{
			name:    "retention",
			change:  brokerConfigChange(1, "log.retention.ms", nil, new("99999")),
			finding: lag,
			want:    false,
		},
		{name: "a connection limit", change: connections, finding: lag, want: true},
		{name: "a connection limit and clock skew", change: connections, finding: skew, want: false},
		{
			name:    "a moved listener",
			change:  registration(1, "A://a:1", "A://b:1"),
			finding: advertisedHostUnknown.At(lag.Place, "b"),
			want:    true,
		},
		{name: "a reassignment of the topic", change: reassignment("new-orders"), finding: lag, want: true},
		{name: "a reassignment of another topic", change: reassignment("orders"), finding: lag, want: false},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			changes := assessChanges([]timeline.Change{test.change}, clusterWithTopics("orders", "new-orders"))
			if got := len(relevantChanges(test.finding, new(int32(testBroker)), changes)) > 0; got != test.want {
				t.Errorf("the change is relevant to %s: %t, want %t", test.finding.Rule, got, test.want)
			}
		})
	}
}

// clusterWithTopics returns a cluster that has only the named topics, without partitions.
func clusterWithTopics(names ...string) disks.Cluster {
	state := image.New()
	for i, name := range names {
		state.Topics.Put(metadata.UUID{0: byte(i + 1)}, name, nil)
	}
	return disks.Cluster{Metadata: state}
}

func TestChangesOfDeletedTopicDoNotApplyToItsSuccessor(t *testing.T) {
	ofTopic := func(second int64, kind timeline.Kind) timeline.Change {
		return timeline.Change{Time: image.Timestamp(second), Offset: second, Kind: kind, Topics: []string{"orders"}}
	}
	setRetention := func(second int64, before, after string) timeline.Change {
		change := ofTopic(second, timeline.ConfigChanged)
		change.Edit = brokerConfigChange(second, "retention.ms", &before, &after).Edit
		change.Edit.Resource = image.Resource{Type: image.TopicConfig, Name: "orders"}
		return change
	}

	const deletion = 5
	changes := []timeline.Change{
		setRetention(1, "600000", "900000"),
		ofTopic(2, timeline.PartitionsAdded),
		ofTopic(3, timeline.ReassignmentBegun),
		ofTopic(4, timeline.LeaderUnclean),
		ofTopic(deletion, timeline.TopicDeleted),
		setRetention(6, "800000", "600000"), // does not restore a value of the new topic
	}
	for _, change := range assessChanges(changes, clusterWithTopics("orders")) {
		if want := change.Offset < deletion; change.summary.Superseded != want {
			t.Errorf("offset %d: Superseded = %t, want %t", change.Offset, change.summary.Superseded, want)
		}
		if want := change.Offset > deletion; (change.summary.Revert != "") != want {
			t.Errorf("offset %d: Revert = %q, want a command: %t", change.Offset, change.summary.Revert, want)
		}
	}
}
