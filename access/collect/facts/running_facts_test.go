package facts

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestRunningConfigOfPrefersAnAnswerToAFailure(t *testing.T) {
	answer := Observe(map[string]kafka.BrokerConfig{})
	failure := NotKnown[map[string]kafka.BrokerConfig](Reason{Cause: NoAnswer})
	file := ParseConfig([]byte("process.roles=broker\nnode.id=2"), config.Options{Release: release.Newest()})

	for _, test := range []struct {
		local, remote Fact[map[string]kafka.BrokerConfig]
	}{
		{local: answer, remote: failure},
		{local: failure, remote: answer},
	} {
		c := &Cluster{Nodes: []*Node{{Config: Observe(file), NodeRuntime: NodeRuntime{RunningConfig: test.local}}}}
		c.RemoteConfigs = BrokerConfigs{2: test.remote}
		if got := c.RunningConfigOf(2); !got.Known() {
			t.Errorf("%+v: RunningConfigOf(2) = %+v, want the answer", test, got)
		}
	}
}
