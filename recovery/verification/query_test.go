package verification

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/recovery"
)

// directConnector connects with the given options, and supports nothing else.
type directConnector struct{ online.Connector }

func (directConnector) Connect(options kafka.Options) (*kafka.Cluster, error) {
	return kafka.Connect(options)
}

// TestVerifyWaitsForPortForward checks that --wait outlasts a slow port-forward, but not a forbidden one.
func TestVerifyWaitsForPortForward(t *testing.T) {
	tests := []struct {
		reason error
		want   CheckVerdict
	}{
		{reason: fault.New(fault.Failure, "", "did not start in time"), want: CheckPending},
		{reason: fault.New(fault.Usage, "", "permission denied"), want: CheckSkipped},
	}
	for _, test := range tests {
		controllers := kafka.Options{
			Servers: []string{"127.0.0.1:9093"},
			Timeout: time.Minute,
			Dial: func(context.Context, string) (net.Conn, error) {
				return nil, &kafka.TunnelError{Reason: test.reason}
			},
		}
		plan := &recovery.Plan{}
		_, cause, err := queryLeader(t.Context(), plan, directConnector{}, controllers)
		if got := Verify(plan, &Observation{Failure: facts.ReasonOf(cause, err)}).Verdict; got != test.want {
			t.Errorf("after %q, the verdict is %v, want %v", err, got, test.want)
		}
	}
}
