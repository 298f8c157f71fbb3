package timeline_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// brokerSetting returns a record for log.cleaner.threads. An empty value deletes the setting.
func brokerSetting(broker, value string) *metadata.ConfigRecord {
	r := &metadata.ConfigRecord{ResourceType: image.BrokerConfig, ResourceName: broker, Name: "log.cleaner.threads"}
	if value != "" {
		r.Value = metadata.Str(value)
	}
	return r
}

func TestRepeatedDefaultIsNoEvent(t *testing.T) {
	node := newSingleVoter()
	for _, value := range []string{"", "2", "2", "3", "3", "", ""} {
		node.Append(epoch1, brokerSetting("", value))
	}

	events := readEvents(t, timeline.DefaultOptions(), node.Log(t))
	checkContains(t, events.String(), `from default to "2"`, `from "2" to "3"`, `from "3" to default`)
	checkCount(t, events, timeline.ConfigChanged, 3)
}

func TestRemovalOfUnknownDefaultIsAnEvent(t *testing.T) {
	node := lab.NewNode(1).StartAt(10).Append(epoch1, brokerSetting("", "")).Snapshot(11, epoch1)
	checkContains(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)).String(), "from an unknown value to default")
}

func TestRepeatedSettingOfOneBrokerIsAnEvent(t *testing.T) {
	node := newSingleVoter().Append(epoch1, brokerSetting("1", "2")).Append(epoch1, brokerSetting("1", "2"))
	checkContains(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)).String(),
		`broker 1: log.cleaner.threads was set again to "2"`)
}
