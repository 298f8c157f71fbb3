package collect

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// slowConnector takes some time to open each connection.
type slowConnector struct {
	Connector
	delay time.Duration
}

func (c slowConnector) Connect(options remote.Options) (*remote.Cluster, error) {
	options.Dial = func(ctx context.Context, _ string) (net.Conn, error) {
		if !sleep(ctx, c.delay) {
			return nil, errors.New("the packets were dropped")
		}
		conn, _ := net.Pipe()
		return conn, nil
	}
	return remote.Connect(options)
}

func TestSkipSilentControllers(t *testing.T) {
	tests := []struct {
		name          string
		delay         time.Duration
		brokerTime    time.Duration
		wantSkipped   bool
		wantReachable bool // after all, although the controller was skipped
	}{
		{name: "name lookup and handshake at 300 ms", delay: 600 * time.Millisecond},
		{name: "as slow as the broker", delay: 2 * time.Second, brokerTime: 3 * time.Second},
		{name: "slower than the broker", delay: 2 * time.Second, wantSkipped: true, wantReachable: true},
		{name: "firewall", delay: time.Hour, wantSkipped: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				leader := quorum.Replica{ID: 1, Endpoints: []string{"CONTROLLER://127.0.0.1:9093"}}
				status := &quorum.Status{LeaderID: 1, Voters: []quorum.Replica{leader}, Answered: "127.0.0.1:9092"}
				r := &route{QuorumQuery: &QuorumQuery{Address: "kafka://127.0.0.1:9092", Status: Observe(status)}}
				r.broker = status.Answered

				r.skipSilentControllers(slowConnector{delay: tt.delay}, tt.brokerTime)
				result := &Result{collector: &collector{clusters: []*clusterInputs{{routes: []*route{r}}}}}
				isSkipped := len(r.options.Skipped) > 0
				isReachable := result.HasSkippedReachableControllers()
				if isSkipped != tt.wantSkipped || isReachable != tt.wantReachable {
					t.Errorf("got skipped %t and reachable %t, want %t and %t",
						isSkipped, isReachable, tt.wantSkipped, tt.wantReachable)
				}
			})
		})
	}
}
