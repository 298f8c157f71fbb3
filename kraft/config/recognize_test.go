package config_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
)

func TestOfNodeTellsProgramsApart(t *testing.T) {
	for _, test := range []struct {
		name, keys string
		want       bool
	}{
		{"KRaft", "process.roles=broker a=1 b=2", true},
		{"KRaft without roles", "node.id=1 controller.quorum.voters=1@a:9093", true},
		{"ZooKeeper broker", "broker.id=1 zookeeper.connect=zk:2181", true},
		{"broker with a plugin", "broker.id=1 log.dirs=/d zookeeper.connect=zk bootstrap.servers=a a=1 b=2 c=3", true},
		{"Trino", "node.environment=test node.id=a node.data-dir=/d", false},
		{"only an ID", "node.id=a", false},
		{"Cruise Control", "bootstrap.servers=a:9092 zookeeper.connect=zk num.partitions=1", false},
		{"Schema Registry", "listeners=https://:8081 ssl.keystore.location=/k ssl.client.auth=true", false},
		{"Connect", "listeners=HTTP://:8083 group.id=connect connections.max.idle.ms=1", false},
		{"old consumer", "zookeeper.connect=zk zookeeper.connection.timeout.ms=1", false},
		{"application", "node.id=1 log.dir=/l server.port=80 db.url=x", false},
		{"logging", "log.dir=/l log4j.rootLogger=INFO", false},
	} {
		text := strings.ReplaceAll(test.keys, " ", "\n")
		if got := config.OfNode([]byte(text)); got != test.want {
			t.Errorf("%s: OfNode(%q) = %t, want %t", test.name, text, got, test.want)
		}
	}
}
