package export_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/rescue/export"
)

// Each kind of client entity is selected with its flags, the user before the client ID.
func TestClientQuotaEntities(t *testing.T) {
	tests := []struct {
		name      string
		entity    []string // alternating types and names; an empty name is the default
		wantFlags string
	}{
		{
			name:      "user",
			entity:    []string{"user", "u"},
			wantFlags: "--entity-type users --entity-name u",
		},
		{
			name:      "default user",
			entity:    []string{"user", ""},
			wantFlags: "--entity-type users --entity-default",
		},
		{
			name:      "client",
			entity:    []string{"client-id", "c"},
			wantFlags: "--entity-type clients --entity-name c",
		},
		{
			name:      "default client",
			entity:    []string{"client-id", ""},
			wantFlags: "--entity-type clients --entity-default",
		},
		{
			name:      "user and client",
			entity:    []string{"client-id", "c", "user", "u"},
			wantFlags: "--entity-type users --entity-name u --entity-type clients --entity-name c",
		},
		{
			name:      "user and default client",
			entity:    []string{"client-id", "", "user", "u"},
			wantFlags: "--entity-type users --entity-name u --entity-type clients --entity-default",
		},
		{
			name:      "default user and client",
			entity:    []string{"client-id", "c", "user", ""},
			wantFlags: "--entity-type users --entity-default --entity-type clients --entity-name c",
		},
		{
			name:      "default user and default client",
			entity:    []string{"client-id", "", "user", ""},
			wantFlags: "--entity-type users --entity-default --entity-type clients --entity-default",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s := newState()
			s.quota("request_percentage", 12.5, test.entity...)
			s.quota("producer_byte_rate", 1e6, test.entity...)
			s.quota("consumer_byte_rate", 0.1, test.entity...)
			s.quota("controller_mutation_rate", 3, test.entity...)
			s.quota("connection_creation_rate", 3, test.entity...)

			script, result := exportScript(t, s, export.Options{})
			const quotas = "consumer_byte_rate=0.1,controller_mutation_rate=3," +
				"producer_byte_rate=1000000,request_percentage=12.5"
			checkContents(
				t,
				script,
				"--alter "+test.wantFlags+" --add-config "+quotas+"\n",
				`cannot be recreated: quota "connection_creation_rate" of `,
			)
			checkCommandCount(t, result, 1)
			if len(result.Losses) != 1 {
				t.Fatalf("losses = %v, want one", result.Losses)
			}
			if got := result.Losses[0].Count; got != 1 {
				t.Errorf("got %d lost quotas, want 1", got)
			}
		})
	}
}

func TestIPQuotaEntities(t *testing.T) {
	addressByFlags := map[string]string{
		"--entity-type ips --entity-name 10.0.0.1": "10.0.0.1",
		"--entity-type ips --entity-default":       "",
	}
	for flags, address := range addressByFlags {
		s := newState()
		s.quota("connection_creation_rate", 20, "ip", address)
		script, _ := exportScript(t, s, export.Options{})
		checkContents(t, script, "--alter "+flags+" --add-config connection_creation_rate=20\n", "!cannot be recreated")
	}
}

// Codes that Kafka does not define, or that are valid only in an ACL filter.
const (
	undefinedResourceType = 99
	undefinedMechanism    = 9
	filterAny             = 1 // ANY, as a resource type or a permission
	filterMatch           = 2 // the pattern type MATCH
)

// lossCases lists the reasons why an object cannot be recreated.
var lossCases = []struct {
	name        string
	addLost     func(s *state) // adds an object that cannot be recreated
	addSimilar  func(s *state) // adds a similar object that can be; optional
	hideSecrets bool           // exports without Options.ShowSecrets
	wantComment string         // a part of the comment in the script
	wantLoss    string         // the start of the summary of losses
}{
	{
		name:        "a hole in the partitions",
		addLost:     func(s *state) { s.partitions("t", 0, 2) },
		addSimilar:  func(s *state) { s.partitions("t", 0, 1, 2) },
		wantComment: `topic "t", because the partition numbers have gaps`,
		wantLoss:    "1 topic, because the partition numbers",
	},
	{
		name:        "partitions that do not begin with 0",
		addLost:     func(s *state) { s.partitions("t", 1) },
		addSimilar:  func(s *state) { s.partitions("t", 0) },
		wantComment: `topic "t", because the partition numbers have gaps`,
		wantLoss:    "1 topic, because the partition numbers",
	},
	{
		name:        "no replicas",
		addLost:     func(s *state) { s.topic("t", [][]int32{{1}, {}}) },
		addSimilar:  func(s *state) { s.topic("t", [][]int32{{1}, {2}}) },
		wantComment: `topic "t", because a partition has no replicas`,
		wantLoss:    "1 topic, because a partition",
	},
	{
		name:        "a secret",
		hideSecrets: true,
		addLost:     func(s *state) { s.config(image.BrokerConfig, "1", "ssl.keystore.password", "x") },
		addSimilar:  func(s *state) { s.config(image.BrokerConfig, "1", "ssl.keystore.location", "/x") },
		wantComment: `broker "1", ssl.keystore.password, because the value is secret`,
		wantLoss:    "1 configuration, because the value is secret",
	},
	{
		name:        "an invalid key",
		addLost:     func(s *state) { s.config(image.BrokerConfig, "1", "a b", "x") },
		addSimilar:  func(s *state) { s.config(image.BrokerConfig, "1", "aZ09._-", "x") },
		wantComment: "accepts only letters, digits and ._- in a key",
		wantLoss:    "1 configuration, because kafka-configs.sh",
	},
	{
		name:        "an unregistered broker",
		addLost:     func(s *state) { s.config(image.BrokerConfig, "3", "num.io.threads", "9") },
		addSimilar:  func(s *state) { s.config(image.BrokerConfig, "2", "num.io.threads", "9") },
		wantComment: "the broker is not registered",
		wantLoss:    "1 resource configuration, because ",
	},
	{
		name:        "a non-numeric broker ID",
		addLost:     func(s *state) { s.config(image.BrokerConfig, "one", "num.io.threads", "9") },
		addSimilar:  func(s *state) { s.config(image.BrokerConfig, "", "num.io.threads", "9") },
		wantComment: "the broker is not registered",
		wantLoss:    "1 resource configuration, because ",
	},
	{
		name:        "a missing topic",
		addLost:     func(s *state) { s.config(image.TopicConfig, "t", "retention.ms", "9") },
		addSimilar:  func(s *state) { s.topic("t", [][]int32{{1}}, "retention.ms", "9") },
		wantComment: "the topic does not exist",
		wantLoss:    "1 resource configuration, because ",
	},
	{
		name:        "an unsupported default",
		addLost:     func(s *state) { s.config(image.ClientMetricsConfig, "", "metrics", "x") },
		addSimilar:  func(s *state) { s.config(image.ClientMetricsConfig, "m", "metrics", "x") },
		wantComment: "has no default for client-metrics",
		wantLoss:    "1 resource configuration, because ",
	},
	{
		name:        "an unknown resource type",
		addLost:     func(s *state) { s.config(undefinedResourceType, "m", "metrics", "x") },
		addSimilar:  func(s *state) { s.config(image.BrokerLoggerConfig, "1", "metrics", "x") },
		wantComment: "does not support the resource type",
		wantLoss:    "1 resource configuration, because ",
	},
	{
		name:        "a name with a NUL",
		addLost:     func(s *state) { s.config(image.GroupConfig, "g\x00", "consumer.session.timeout.ms", "1") },
		addSimilar:  func(s *state) { s.config(image.GroupConfig, "g\x01", "consumer.session.timeout.ms", "1") },
		wantComment: "the name cannot be passed on a command line",
		wantLoss:    "1 resource configuration, because ",
	},
	{
		name:        "a quota with a NUL",
		addLost:     func(s *state) { s.quota("producer_byte_rate", 1, "user", "u\x00") },
		addSimilar:  func(s *state) { s.quota("producer_byte_rate", 1, "user", "u\n") },
		wantComment: "the name cannot be passed on a command line",
		wantLoss:    "1 quota, because ",
	},
	{
		name:        "an address and a user",
		addLost:     func(s *state) { s.quota("connection_creation_rate", 1, "ip", "10.0.0.1", "user", "u") },
		addSimilar:  func(s *state) { s.quota("connection_creation_rate", 1, "ip", "10.0.0.1") },
		wantComment: "an IP address cannot be combined with another entity",
		wantLoss:    "1 quota, because ",
	},
	{
		name:        "a quota of another entity",
		addLost:     func(s *state) { s.quota("producer_byte_rate", 1, "ip", "10.0.0.1") },
		addSimilar:  func(s *state) { s.quota("producer_byte_rate", 1, "user", "10.0.0.1") },
		wantComment: "does not support this quota for the entity type",
		wantLoss:    "1 quota, because ",
	},
	{
		name:        "an unknown entity type",
		addLost:     func(s *state) { s.quota("producer_byte_rate", 1, "group", "g") },
		addSimilar:  func(s *state) { s.quota("producer_byte_rate", 1, "client-id", "g") },
		wantComment: "does not support the entity type",
		wantLoss:    "1 quota, because ",
	},
	{
		name:        "a SCRAM user",
		addLost:     func(s *state) { s.user("u", image.ScramSHA256) },
		wantComment: `user "u", SCRAM-SHA-256, because kafka-configs.sh requires the password`,
		wantLoss:    "1 SCRAM credential, because ",
	},
	{
		name:        "an unknown mechanism",
		addLost:     func(s *state) { s.user("u", undefinedMechanism) },
		wantComment: `user "u", 9, because kafka-configs.sh requires the password`,
		wantLoss:    "1 SCRAM credential, because ",
	},
	{
		name:        "a delegation token",
		addLost:     func(s *state) { s.token("t") },
		wantComment: `delegation token "t" of User:a`,
		wantLoss:    "1 delegation token, because ",
	},
	{
		name:        "an invalid permission",
		addLost:     func(s *state) { s.acl(topicResource, literal, "t", "User:a", "*", opRead, filterAny) },
		addSimilar:  func(s *state) { s.acl(topicResource, literal, "t", "User:a", "*", opRead, deny) },
		wantComment: "neither ALLOW nor DENY",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name:        "an invalid ACL resource type",
		addLost:     func(s *state) { s.acl(filterAny, literal, "t", "User:a", "*", opRead, allow) },
		addSimilar:  func(s *state) { s.acl(groupResource, literal, "t", "User:a", "*", opRead, allow) },
		wantComment: "does not support the resource type",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name:        "an invalid pattern type",
		addLost:     func(s *state) { s.acl(topicResource, filterMatch, "t", "User:a", "*", opRead, allow) },
		addSimilar:  func(s *state) { s.acl(topicResource, prefixed, "t", "User:a", "*", opRead, allow) },
		wantComment: "cannot add ACLs with this pattern type",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name:    "a cluster of another name",
		addLost: func(s *state) { s.acl(clusterResource, literal, "cluster", "User:a", "*", opCreate, allow) },
		addSimilar: func(s *state) {
			s.acl(clusterResource, literal, "kafka-cluster", "User:a", "*", opCreate, allow)
		},
		wantComment: "requires the literal name kafka-cluster",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name: "a prefix of a cluster",
		addLost: func(s *state) {
			s.acl(clusterResource, prefixed, "kafka-cluster", "User:a", "*", opCreate, allow)
		},
		addSimilar: func(s *state) {
			s.acl(clusterResource, literal, "kafka-cluster", "User:a", "*", opCreate, allow)
		},
		wantComment: "requires the literal name kafka-cluster",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name:        "an invalid operation",
		addLost:     func(s *state) { s.acl(groupResource, literal, "g", "User:a", "*", opWrite, allow) },
		addSimilar:  func(s *state) { s.acl(groupResource, literal, "g", "User:a", "*", opAll, allow) },
		wantComment: "does not support this operation for resource type GROUP",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name:        "an invalid principal",
		addLost:     func(s *state) { s.acl(topicResource, literal, "t", "a", "*", opRead, allow) },
		addSimilar:  func(s *state) { s.acl(topicResource, literal, "t", ":", "*", opRead, allow) },
		wantComment: "requires a principal in the form type:name",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name:        "trailing whitespace",
		addLost:     func(s *state) { s.acl(topicResource, literal, "t ", "User:a", "*", opRead, allow) },
		addSimilar:  func(s *state) { s.acl(topicResource, literal, "t t", "User:a", "*", opRead, allow) },
		wantComment: "leading and trailing spaces",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name:    "leading whitespace",
		addLost: func(s *state) { s.acl(topicResource, literal, "t", "\tUser:a", "*", opRead, allow) },
		addSimilar: func(s *state) {
			s.acl(transactionalIDResource, literal, " x ", "User:a", "*", opWrite, allow)
		},
		wantComment: "leading and trailing spaces",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
	{
		name:        "no host",
		addLost:     func(s *state) { s.acl(topicResource, literal, "t", "User:a", "", opRead, allow) },
		addSimilar:  func(s *state) { s.acl(topicResource, literal, "t", "User:a", "h", opRead, allow) },
		wantComment: "does not support empty values",
		wantLoss:    "1 ACL, because kafka-acls.sh",
	},
}

func TestObjectsThatCannotBeRecreated(t *testing.T) {
	for _, test := range lossCases {
		t.Run(test.name, func(t *testing.T) {
			s := newState()
			test.addLost(s)
			script, result := exportScript(t, s, export.Options{ShowSecrets: !test.hideSecrets})
			checkContents(t, script, "# cannot be recreated: ", test.wantComment)
			if len(result.Losses) == 0 {
				t.Fatalf("got no losses, want one that starts with %q", test.wantLoss)
			}
			if got := result.Losses[0].String(); !strings.HasPrefix(got, test.wantLoss) {
				t.Errorf("first loss = %q, want it to start with %q", got, test.wantLoss)
			}
			if result.Commands == 0 {
				checkContents(t, script, "!\nkafka-")
			}
			if test.addSimilar == nil {
				return
			}

			s = newState()
			test.addSimilar(s)
			script, result = exportScript(t, s, export.Options{ShowSecrets: true})
			checkContents(t, script, "!"+test.wantComment)
			if result.Commands == 0 {
				t.Errorf("no command creates the similar object:\n%s", script)
			}
		})
	}
}

// partitions adds a topic whose partitions have the given IDs.
func (s *state) partitions(name string, ids ...int32) {
	id := metadata.UUID{9}
	s.apply(&metadata.TopicRecord{Name: name, TopicId: id})
	for _, p := range ids {
		s.partition(id, p, []int32{1}, nil, nil)
	}
}

// Objects are created before the objects that depend on them.
func TestOrderOfSections(t *testing.T) {
	script, _ := exportScript(t, richState(), export.Options{})
	previous := -1
	for _, heading := range []string{"Topics", "Configurations", "Quotas", "SCRAM users", "Delegation tokens", "ACLs"} {
		position := strings.Index(script, "\n# "+heading+"\n")
		if position <= previous {
			t.Errorf("section %q is at byte %d, want it after byte %d", heading, position, previous)
		}
		previous = position
	}
}

func TestNumericNamesAreSortedByValue(t *testing.T) {
	s := newState()
	for _, name := range []string{"b", "10", "a", "9", "1"} {
		s.config(image.GroupConfig, name, "consumer.session.timeout.ms", "50000")
	}

	var got []string
	for _, doc := range asYAML(t, s.Image, export.Options{Kinds: allKinds})[1:] {
		got = append(got, field(doc, "metadata", "name").(string))
	}
	if want := []string{"1", "9", "10", "a", "b"}; !slices.Equal(got, want) {
		t.Errorf("names = %q, want %q", got, want)
	}
}

// Documents and FactorOnly use the most common replication factor. Otherwise the topic is
// created with the smallest factor and then reassigned.
func TestMixedReplicationFactors(t *testing.T) {
	s := newState()
	s.topic("t", [][]int32{{1, 2}, {1}, {2, 1}, {9, 10, 1}})
	topic := asYAML(t, s.Image, export.Options{Kinds: allKinds})[1]
	if got := field(topic, "spec", "replicationFactor"); got != 2 {
		t.Errorf("replicationFactor = %v, want 2", got)
	}

	script, _ := exportScript(t, s, export.Options{FactorOnly: true})
	checkContents(t, script, "--partitions 4 --replication-factor 2\n", "!kafka-reassign-partitions.sh")
	script, _ = exportScript(t, s, export.Options{})
	checkContents(t, script, "--partitions 4 --replication-factor 1\n", "kafka-reassign-partitions.sh")
}

// The script sets a UTF-8 locale once, before the first name that is not ASCII.
func TestLocaleIsSetBeforeNonASCIINames(t *testing.T) {
	s := newState()
	s.config(image.GroupConfig, "plain", "consumer.session.timeout.ms", "50000")
	script, _ := exportScript(t, s, export.Options{})
	checkContents(t, script, "!LC_ALL")

	for _, name := range []string{"é", "日本"} {
		s.config(image.GroupConfig, name, "consumer.session.timeout.ms", "50000")
	}
	script, _ = exportScript(t, s, export.Options{})
	if count := strings.Count(script, "\nexport LC_ALL=C.UTF-8\n"); count != 1 {
		t.Errorf("the locale is set %d times, want once:\n%s", count, script)
	}
	if strings.Index(script, "LC_ALL") > strings.Index(script, "é") {
		t.Errorf("the locale is set after the first non-ASCII name, want it before:\n%s", script)
	}
}
