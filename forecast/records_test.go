package forecast_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestUntiered: what becomes of the records is shown in findings/kafka-broker-without-tiering-deletes-tiered-records.sh.
func TestUntiered(t *testing.T) {
	const broker = "process.roles=broker\nnode.id=11\nlisteners=PLAINTEXT://:9092\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@c1:9093\n"
	for _, c := range []struct {
		config, topic string
		found         int
	}{
		{broker, "true", 1},
		{broker, "false", 0},
		{broker + "remote.log.storage.system.enable=true\n", "true", 0},
	} {
		b := image.NewBuilder(image.Options{})
		b.Apply(&metalog.Record{Record: &metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "orders", Name: "remote.storage.enable", Value: metadata.Str(c.topic)}})
		start := forecast.Start{Verdict: config.Check([]byte(c.config), config.Options{File: "broker.properties", Release: release.Newest()})}
		if found := forecast.Untiered([]forecast.Start{start}, b.Image()); len(found) != c.found {
			t.Errorf("%s, topic %s: %+v", c.config, c.topic, found)
		}
	}
}
