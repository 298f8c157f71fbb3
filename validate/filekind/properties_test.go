package filekind_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate/filekind"
)

// TestIsNodeConfig checks that a Kafka node's configuration is distinguished
// from the properties files of other programs that use some of the same keys.
func TestIsNodeConfig(t *testing.T) {
	tests := []struct {
		name     string
		settings string // separated by spaces
		want     bool
	}{
		{
			name:     "KRaft",
			settings: "process.roles=broker a=1 b=2",
			want:     true,
		},
		{
			name:     "KRaft without roles",
			settings: "node.id=1 controller.quorum.voters=1@a:9093",
			want:     true,
		},
		{
			name:     "ZooKeeper broker",
			settings: "broker.id=1 zookeeper.connect=zk:2181",
			want:     true,
		},
		{
			name:     "broker with a plugin",
			settings: "broker.id=1 log.dirs=/d zookeeper.connect=zk bootstrap.servers=a a=1 b=2 c=3",
			want:     true,
		},
		{
			name:     "Trino",
			settings: "node.environment=test node.id=a node.data-dir=/d",
			want:     false,
		},
		{
			name:     "only a non-numeric node.id",
			settings: "node.id=a",
			want:     false,
		},
		{
			name:     "Cruise Control",
			settings: "bootstrap.servers=a:9092 zookeeper.connect=zk num.partitions=1",
			want:     false,
		},
		{
			name:     "Schema Registry",
			settings: "listeners=https://:8081 ssl.keystore.location=/k ssl.client.auth=true",
			want:     false,
		},
		{
			name:     "Connect",
			settings: "listeners=HTTP://:8083 group.id=connect connections.max.idle.ms=1",
			want:     false,
		},
		{
			name:     "old consumer",
			settings: "zookeeper.connect=zk zookeeper.connection.timeout.ms=1",
			want:     false,
		},
		{
			name:     "application",
			settings: "node.id=1 log.dir=/l server.port=80 db.url=x",
			want:     false,
		},
		{
			name:     "logging",
			settings: "log.dir=/l log4j.rootLogger=INFO",
			want:     false,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := strings.ReplaceAll(test.settings, " ", "\n")
			if got := filekind.IsNodeConfig([]byte(text)); got != test.want {
				t.Errorf("IsNodeConfig(%q) = %t, want %t", text, got, test.want)
			}
		})
	}
}
