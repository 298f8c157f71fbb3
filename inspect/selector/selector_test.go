package selector_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestCoversTopic(t *testing.T) {
	tests := []struct {
		resourceType, patternType, resource string
		pattern                             string
		want                                bool
	}{
		{"TOPIC", "LITERAL", "payments", "payments", true},
		{"TOPIC", "LITERAL", "payments", "pay*", true},
		{"TOPIC", "LITERAL", "pay", "payments", false},
		{"TOPIC", "LITERAL", "*", "payments", true},
		{"GROUP", "LITERAL", "*", "payments", false},
		{"TOPIC", "PREFIXED", "*", "payments", false},
		{"TOPIC", "PREFIXED", "pay", "payments", true},
		{"TOPIC", "PREFIXED", "payments", "pay", false},
		{"TOPIC", "PREFIXED", "pay", "payments-*", true},
		{"TOPIC", "PREFIXED", "payments", "p*-eu", true},
		{"TOPIC", "PREFIXED", "pay", "orders-*", false},
	}
	for _, test := range tests {
		acl := &image.ACL{ResourceType: test.resourceType, PatternType: test.patternType, ResourceName: test.resource}
		if got := selector.CoversTopic(acl, test.pattern); got != test.want {
			t.Errorf("CoversTopic(%+v, %q) = %t, want %t", acl, test.pattern, got, test.want)
		}
	}
}

func TestTopicIDSelectsTheACLsOfItsName(t *testing.T) {
	const topicResource, prefixed = 2, 4
	id := metadata.UUID{1, 2, 3}
	topic := selector.NewTopic(id.String())
	topic.Learn("payments", id)

	for prefix, want := range map[string]bool{"pay": true, id.String()[:1]: false} {
		acl := &metadata.AccessControlEntryRecord{
			ResourceType: topicResource, PatternType: prefixed, ResourceName: prefix,
		}
		if got := topic.MatchesRecord(acl, selector.Position{}); got != want {
			t.Errorf("MatchesRecord(ACL with prefix %q) = %t, want %t", prefix, got, want)
		}
	}
}

func TestRemovalConcernsTheUserOfWhatItRemoves(t *testing.T) {
	var removals selector.Removals
	for _, rec := range []metadata.Record{
		&metadata.AccessControlEntryRecord{Id: metadata.UUID{1}, Principal: "User:alice"},
		&metadata.AccessControlEntryRecord{Id: metadata.UUID{2}, Principal: "User:bob"},
		&metadata.AccessControlEntryRecord{Id: metadata.UUID{3}, Principal: "User:*"},
		&metadata.DelegationTokenRecord{TokenId: "a", Renewers: []string{"User:alice"}},
	} {
		removals.Add(selector.CloneRemovable(rec))
	}

	for rec, want := range map[metadata.Record]bool{
		&metadata.RemoveAccessControlEntryRecord{Id: metadata.UUID{1}}: true,
		&metadata.RemoveAccessControlEntryRecord{Id: metadata.UUID{2}}: false,
		&metadata.RemoveAccessControlEntryRecord{Id: metadata.UUID{3}}: true,
		&metadata.RemoveDelegationTokenRecord{TokenId: "a"}:            true,
		&metadata.RemoveDelegationTokenRecord{TokenId: "unknown"}:      false,
	} {
		if got := selector.ConcernsUser(removals.Subject(rec), "alice"); got != want {
			t.Errorf("%+v concerns alice = %t, want %t", rec, got, want)
		}
	}
}

func TestSelectionIncludesTheDefaultsOfItsKind(t *testing.T) {
	config := func(resourceType int8, name string) metadata.Record {
		return &metadata.ConfigRecord{ResourceType: resourceType, ResourceName: name}
	}
	quota := func(entityType, name string) metadata.Record {
		entity := metadata.QuotaEntity{EntityType: entityType}
		entity.EntityName.String = name
		entity.EntityName.Valid = name != ""
		return &metadata.ClientQuotaRecord{Entity: []metadata.QuotaEntity{entity}}
	}

	type matches struct{ topic, broker, user bool }
	for rec, want := range map[metadata.Record]matches{
		config(image.BrokerConfig, ""):      {topic: true, broker: true},
		config(image.BrokerConfig, "1"):     {broker: true},
		config(image.BrokerConfig, "2"):     {},
		config(image.TopicConfig, "orders"): {topic: true},
		config(image.TopicConfig, "1"):      {},
		config(image.GroupConfig, ""):       {},
		quota("user", ""):                   {user: true},
		quota("user", "alice"):              {user: true},
		quota("user", "bob"):                {},
		quota("ip", ""):                     {},
	} {
		got := matches{
			topic:  selector.NewTopic("orders").MatchesRecord(rec, selector.Position{}),
			broker: selector.NewBroker(1).MatchesRecord(rec, 0),
			user:   selector.ConcernsUser(rec, "alice"),
		}
		if got != want {
			t.Errorf("%+v matches %+v, want %+v", rec, got, want)
		}
	}
}
