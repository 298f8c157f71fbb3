package tree_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func settingOf(resourceType int8, resource, key string) *metadata.ConfigRecord {
	record := &metadata.ConfigRecord{ResourceType: resourceType, ResourceName: resource, Name: key}
	record.Value.String = "1"
	record.Value.Valid = true
	return record
}

func TestBetweenIncludesConfiguration(t *testing.T) {
	first := metadata.UUID{0: 1}
	second := metadata.UUID{0: 2}
	from := replay(&metadata.TopicRecord{Name: "orders", TopicId: first}, settingOf(image.TopicConfig, "orders", "a"))
	to := replay(&metadata.TopicRecord{Name: "orders", TopicId: second}, settingOf(image.TopicConfig, "orders", "b"),
		settingOf(image.BrokerConfig, "1", "c"), settingOf(image.BrokerConfig, "12", "d"))

	for path, want := range map[string][]string{
		"topic/orders":                    {"removed /configs/topic/orders/a", "added /configs/topic/orders/b"},
		"/topics/byId/" + first.String():  {"removed /configs/topic/orders/a"},
		"/topics/byId/" + second.String(): {"added /configs/topic/orders/b"},
		"broker/1":                        {"added /configs/broker/1/c"},
		"topic/orders/0":                  nil,
	} {
		var got []string
		for change := range tree.Between(from, to, tree.ExpandPath(path)) {
			if tree.IsAtOrBelow(change.Path, "/configs") {
				got = append(got, describeChange(change))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("Between(%q) = %q, want %q", path, got, want)
		}
	}
}

func TestBetweenIncludesWhatApplies(t *testing.T) {
	const topicResource, literal, scramSHA256 = 2, 3, 1
	acl := func(id byte, topic, principal string) metadata.Record {
		return &metadata.AccessControlEntryRecord{
			Id: uuid(id), ResourceType: topicResource, PatternType: literal, ResourceName: topic, Principal: principal,
		}
	}
	quota := func(user metadata.NullString) metadata.Record {
		entity := []metadata.QuotaEntity{{EntityType: "user", EntityName: user}}
		return &metadata.ClientQuotaRecord{Entity: entity, Key: "rate", Value: 1}
	}
	orders := &metadata.TopicRecord{Name: "orders", TopicId: uuid(9)}
	from := replay(orders, acl(1, "orders", "User:bob"))
	to := replay(orders, acl(2, "payments", "User:alice"), settingOf(image.BrokerConfig, "", "log.retention.ms"),
		quota(metadata.Str("alice")), quota(metadata.NullString{}),
		&metadata.UserScramCredentialRecord{Name: "alice", Mechanism: scramSHA256},
		&metadata.DelegationTokenRecord{TokenId: "t", Owner: "User:carol", Renewers: []string{"User:alice"}})

	const defaults = "added /configs/broker/<default>/log.retention.ms"
	const defaultQuota = "added /quotas/user(<default>)/rate"
	removedACL := "removed /acls/" + uuid(1).String()
	for path, want := range map[string][]string{
		"topic/orders":                     {removedACL, defaults},
		"/topics/byId/" + uuid(9).String(): {removedACL, defaults},
		"broker/1":                         {defaults},
		"user/bob":                         {removedACL, defaultQuota},
		"user/User:alice": {
			"added /acls/" + uuid(2).String(), defaultQuota, "added /quotas/user(alice)/rate",
			"added /tokens/t", "added /users/alice/SCRAM-SHA-256",
		},
		"/users": {"added /users/alice/SCRAM-SHA-256"},
	} {
		var got []string
		for change := range tree.Between(from, to, tree.ExpandPath(path)) {
			got = append(got, describeChange(change))
		}
		if !slices.Equal(got, want) {
			t.Errorf("Between(%q) = %q, want %q", path, got, want)
		}
	}
}

func describeChange(change tree.Change) string {
	return fmt.Sprintf("%s %s", change.Operation, change.Path)
}
