package forecast_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/collect"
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
		parsed := collect.ParseConfig([]byte(c.config), config.Options{File: "broker.properties", Release: release.Newest()})
		cluster := &collect.Cluster{
			Version:      collect.Observe(release.Newest()),
			Nodes:        []*collect.Node{{Config: collect.Observe(parsed), Ready: true}},
			LiveMetadata: collect.Observe(&collect.Metadata{Image: b.Image()}),
		}
		if found := forecast.Run(cluster, forecast.Doctor).Findings; len(found) != c.found {
			t.Errorf("%s, topic %s: %+v", c.config, c.topic, found)
		}
	}
}
