package collect

import (
	"errors"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestParseMigrationConfigRejectsOtherFiles(t *testing.T) {
	textByName := map[string]string{
		"empty file":    "",
		"ZooKeeper":     "dataDir=/zk\nclientPort=2181",
		"Kafka Connect": "bootstrap.servers=a:1\ngroup.id=x",
	}
	for name, text := range textByName {
		t.Run(name, func(t *testing.T) {
			_, err := parseMigrationConfig([]byte(text), config.Options{File: "x.properties", Release: release.V3_9})
			if !errors.Is(err, errNotNodeConfig) {
				t.Errorf("parseMigrationConfig(%q) error = %v, want %v", text, err, errNotNodeConfig)
			}
		})
	}
}

func TestParseMigrationConfigAcceptsZooKeeperBrokerWithoutID(t *testing.T) {
	const text = "zookeeper.connect=zk:2181"
	if _, err := parseMigrationConfig([]byte(text), config.Options{Release: release.V3_9}); err != nil {
		t.Errorf("parseMigrationConfig(%q) error = %v, want none", text, err)
	}
}
