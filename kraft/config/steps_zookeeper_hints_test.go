package config_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The first option of a hint must not cost a ZooKeeper broker its topics or its identity.
func TestHintsForZooKeeperBrokerStartWithTheSafeOption(t *testing.T) {
	for settings, want := range map[string]string{
		"broker.id=1\ncontroller.listener.names=CONTROLLER": "set zookeeper.metadata.migration.enable=true",
		"broker.id=1001": "set broker.id.generation.enable=false",
	} {
		verdict := config.Check([]byte("zookeeper.connect=zk:2181\n"+settings), config.Options{Release: release.V3_9})
		if verdict.Refusal == nil || !strings.HasPrefix(verdict.Refusal.Hint, want) {
			t.Errorf("%q: got refusal %+v, want a hint that starts with %q", settings, verdict.Refusal, want)
		}
	}
}
