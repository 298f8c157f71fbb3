//go:build linux

package evidence

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/testkit/simulate"
	"github.com/kraftctl/kraftctl/testkit/simulate/live"
)

// The log lacks a minimum ISR that only the brokers' files set, but the running brokers report it.
func TestTimelineQueriesTheMinISR(t *testing.T) {
	const (
		outage  = "partition orders-1 was below min.insync.replicas=2"
		unknown = "the log does not show min.insync.replicas for topic orders"
	)
	tests := []struct {
		name        string
		minISR      string
		isr         []int32
		refusing    []int32
		wantOutage  bool
		wantUnknown bool
		wantQuery   bool
	}{
		{name: "below the minimum", minISR: "2", isr: []int32{5}, wantOutage: true, wantQuery: true},
		{name: "at the minimum", minISR: "2", isr: []int32{5, 6}, wantQuery: true},
		{name: "Kafka's default", isr: []int32{5}, wantQuery: true},
		{name: "leader is down", minISR: "2", isr: []int32{5}, refusing: []int32{5}, wantOutage: true, wantQuery: true},
		{name: "no broker responds", minISR: "2", isr: []int32{5}, refusing: live.Brokers, wantUnknown: true},
		{name: "all replicas are in sync", minISR: "2", isr: live.Brokers},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var hasQueried atomic.Bool
			v := view{command: "inspect timeline $address1", refusing: test.refusing}
			v.editNetwork = func(network *simulate.Network) {
				for _, id := range live.Brokers {
					server := network.Servers[live.Address(id)]
					respond := server[int16(kmsg.DescribeConfigs)]
					server[int16(kmsg.DescribeConfigs)] = func(req kmsg.Request) kmsg.Response {
						hasQueried.Store(true)
						return respond(req)
					}
				}
			}
			inject := func(c *live.Cluster) {
				if test.minISR != "" {
					c.Settings["min.insync.replicas"] = test.minISR
				}
				c.SetISR(test.isr...)
			}

			got := newWorld(t, v, fault{inject: inject}).run(failure{})
			if got.code != 0 {
				t.Fatalf("the exit code is %d, want 0:\n%s", got.code, got.output)
			}
			for phrase, want := range map[string]bool{outage: test.wantOutage, unknown: test.wantUnknown} {
				if strings.Contains(got.output, phrase) != want {
					t.Errorf("the output has %q: got %t, want %t:\n%s", phrase, !want, want, got.output)
				}
			}
			if hasQueried.Load() != test.wantQuery {
				t.Errorf("a broker was queried: got %t, want %t", hasQueried.Load(), test.wantQuery)
			}
		})
	}
}
