//go:build linux

package evidence

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/testkit/simulate"
	"github.com/kraftctl/kraftctl/testkit/simulate/live"
)

// editResponses passes the responses of a type that the controllers send through edit.
func editResponses[R kmsg.Response](network *simulate.Network, key kmsg.Key, edit func(R)) {
	for _, id := range live.Controllers {
		server := network.Servers[live.Address(id)]
		respond := server[int16(key)]
		server[int16(key)] = func(req kmsg.Request) kmsg.Response {
			resp := respond(req)
			edit(resp.(R))
			return resp
		}
	}
}

// useMetadataVersion36 makes the controllers answer as Kafka 3.9.2 does before they can register.
func useMetadataVersion36(network *simulate.Network) {
	editResponses(network, kmsg.DescribeCluster, func(resp *kmsg.DescribeClusterResponse) {
		*resp = kmsg.DescribeClusterResponse{ErrorCode: kerr.UnsupportedVersion.Code}
	})
}

// A controller that is not the leader shows an outage only together with the other voters.
func TestControllerThatIsNotTheLeader(t *testing.T) {
	const healthy, unhealthy, unknown = `"healthy"`, `"unhealthy"`, `"unknown"`

	omitAddress := func(network *simulate.Network) { // as before Kafka 3.9
		useMetadataVersion36(network)
		editResponses(network, kmsg.Fetch, func(resp *kmsg.FetchResponse) { resp.Brokers = nil })
	}
	denyFetch := func(network *simulate.Network) {
		useMetadataVersion36(network)
		editResponses(network, kmsg.Fetch, func(resp *kmsg.FetchResponse) {
			*resp = kmsg.FetchResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
		})
	}
	listNoControllers := func(network *simulate.Network) {
		editResponses(network, kmsg.DescribeCluster, func(resp *kmsg.DescribeClusterResponse) { resp.Brokers = nil })
	}
	restartWithoutLeader := func(network *simulate.Network) {
		editResponses(network, kmsg.ApiVersions, func(resp *kmsg.ApiVersionsResponse) {
			resp.FinalizedFeaturesEpoch = -1
		})
		editResponses(network, kmsg.Fetch, func(resp *kmsg.FetchResponse) {
			resp.Topics[0].Partitions[0].CurrentLeader.LeaderID = -1
			resp.Brokers = nil
		})
	}
	loseMajority := func(c *live.Cluster) {
		c.Stop(1)
		c.Stop(3)
	}
	electNoLeader := func(c *live.Cluster) { c.ElectionEnds = startTime.Add(time.Hour) }

	one := "$address2"
	two := one + "," + live.Address(3)
	all := two + "," + live.Address(1)
	tests := []struct {
		name        string
		addresses   string
		editNetwork func(*simulate.Network)
		inject      func(*live.Cluster)
		want        string
	}{
		{"metadata.version 3.6", one, useMetadataVersion36, nil, healthy},
		{"no controller has registered", one, listNoControllers, nil, healthy},
		{"the leader has no address", one, omitAddress, nil, unknown},
		{"two standbys", two, omitAddress, nil, unknown},
		{"two standbys and a read-only user", two, denyFetch, nil, unknown},
		{"one of two standbys is down", two, denyFetch, controllerStopped.inject, unknown},
		{"only one voter is known to lack a leader", one, restartWithoutLeader, nil, unknown},
		{"all voters lack a leader", all, restartWithoutLeader, electNoLeader, unhealthy},
		{"lost majority", all, useMetadataVersion36, loseMajority, unhealthy},
		{"lost majority and a read-only user", all, denyFetch, loseMajority, unhealthy},
	}
	for _, test := range tests {
		for _, command := range []string{"status", "doctor"} {
			t.Run(test.name+"/"+command, func(t *testing.T) {
				v := view{command: command + " " + test.addresses + " --output json", editNetwork: test.editNetwork}
				output := newWorld(t, v, fault{inject: test.inject}).run(failure{}).output

				if !strings.Contains(output, `"verdict": `+test.want) {
					t.Errorf("%s: want the verdict %s:\n%s", v.command, test.want, output)
				}
				if test.want != unhealthy && strings.Contains(output, "recover") {
					t.Errorf("%s mentions a recovery, although the quorum has a leader:\n%s", v.command, output)
				}
			})
		}
	}
}
