//go:build linux

package evidence

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/testkit/simulate/live"
)

// TestSimilarSituations has pairs of situations that only a further request can tell apart.
func TestSimilarSituations(t *testing.T) {
	electFor := func(duration time.Duration) func(*live.Cluster) {
		return func(c *live.Cluster) { c.ElectionEnds = startTime.Add(duration) }
	}
	createReplicas := func(c *live.Cluster) {
		brokerFrozen.inject(c)
		c.CreatesReplicas = true
	}

	tests := []struct {
		name   string
		inject func(*live.Cluster)
		want   verdict.Verdict
		phrase string
	}{
		{"short election", electFor(time.Second), verdict.Healthy, ""},
		{"long election", electFor(time.Minute), verdict.Unhealthy, "no active controller"},
		{"busy broker", createReplicas, verdict.Healthy, ""},
		{"stalled broker", brokerFrozen.inject, verdict.Degraded, "node 5 is stalled"},
		{"failed empty disk", directoryOffline.inject, verdict.Healthy, ""},
	}
	for _, test := range tests {
		for _, command := range []string{"status", "doctor"} {
			t.Run(test.name+"/"+command, func(t *testing.T) {
				v := view{command: command + " $address1 --output json"}
				output := newWorld(t, v, fault{inject: test.inject}).run(failure{}).output

				var got verdict.Assessment
				err := json.NewDecoder(strings.NewReader(output)).Decode(&got)
				if err != nil || got.Verdict != test.want || !strings.Contains(output, test.phrase) {
					t.Errorf("%s = %q, %v; want %q with %q:\n%s",
						v.command, got.Verdict, err, test.want, test.phrase, output)
				}
			})
		}
	}
}

// The passed follower names a leader that kraftctl cannot reach.
func TestOnlyOneFollowerAnswers(t *testing.T) {
	lostMajority := fault{inject: func(c *live.Cluster) {
		c.Stop(1)
		c.Stop(2)
	}}
	v := view{command: "status $address3", refusing: []int32{1, 2}}
	for want, f := range map[string]fault{"The cluster is unhealthy": lostMajority, "Cannot tell": {}} {
		if got := newWorld(t, v, f).run(failure{}); !strings.Contains(got.output, want) {
			t.Errorf("%s exited with %d, want %q:\n%s", v.command, got.code, want, got.output)
		}
	}
}

func TestBrokerStartsBetweenTwoLooks(t *testing.T) {
	restart := fault{inject: func(c *live.Cluster) {
		c.Stop(5)
		c.SetISR(4) // a follower that may be catching up causes a second look
		c.BrokersReturn = startTime.Add(facts.SettlingTime)
	}}
	for _, v := range []view{{command: "doctor $address1"}, {command: "doctor $address4", hasFirewall: true}} {
		if got := newWorld(t, v, restart).run(failure{}); !strings.Contains(got.output, "No problems found") {
			t.Errorf("%s exited with %d, want no problems:\n%s", v.command, got.code, got.output)
		}
	}
}
