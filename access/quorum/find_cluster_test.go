package quorum_test

import (
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// A silentController never reports its cluster ID, as before metadata.version 3.7.
type silentController struct {
	clusterID   string
	leaderID    int32
	hasMetadata bool
	fetchError  int16
}

func (c silentController) serve(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })

	go simulate.Server{int16(kmsg.ApiVersions): c.apiVersions, int16(kmsg.Fetch): c.fetch}.Serve(listener)
	return listener.Addr().String()
}

func (c silentController) apiVersions(kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.Fetch), MaxVersion: 13}}
	if c.hasMetadata {
		resp.FinalizedFeaturesEpoch = 100
	}
	return resp
}

func (c silentController) fetch(req kmsg.Request) kmsg.Response {
	if c.fetchError != 0 {
		return &kmsg.FetchResponse{ErrorCode: c.fetchError}
	}
	if id := req.(*kmsg.FetchRequest).ClusterID; id != nil && *id != c.clusterID {
		return &kmsg.FetchResponse{ErrorCode: kerr.InconsistentClusterID.Code}
	}

	partition := kmsg.NewFetchResponseTopicPartition()
	partition.CurrentLeader.LeaderID = c.leaderID
	topic := kmsg.FetchResponseTopic{Partitions: []kmsg.FetchResponseTopicPartition{partition}}
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{topic}}
}

func TestFindCluster(t *testing.T) {
	const id = "q1Sh-9_ISia_zwGINzRvyQ"
	var (
		fresh      = silentController{clusterID: id, leaderID: -1}
		follower   = silentController{clusterID: id, leaderID: 1}
		leaderless = silentController{clusterID: id, leaderID: -1, hasMetadata: true}
		foreign    = silentController{clusterID: "other", leaderID: 1, hasMetadata: true}
		denying    = silentController{fetchError: kerr.ClusterAuthorizationFailed.Code}
		failing    = silentController{fetchError: kerr.UnknownServerError.Code, hasMetadata: true}
	)
	tests := map[string]struct {
		controllers []silentController
		wantFound   bool
		wantErr     bool
	}{
		"new cluster":               {controllers: []silentController{fresh}},
		"another cluster":           {controllers: []silentController{foreign, fresh}},
		"a leader":                  {controllers: []silentController{fresh, follower}, wantFound: true},
		"a lost leader":             {controllers: []silentController{foreign, leaderless}, wantFound: true},
		"no permission":             {controllers: []silentController{fresh, denying}, wantErr: true},
		"an unidentified cluster":   {controllers: []silentController{failing}, wantErr: true},
		"an answer despite a fault": {controllers: []silentController{denying, follower}, wantFound: true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			options := kafka.Options{Timeout: 10 * time.Second}
			for _, controller := range test.controllers {
				options.Servers = append(options.Servers, controller.serve(t))
			}
			cluster, err := kafka.Connect(options)
			if err != nil {
				t.Fatal(err)
			}
			defer cluster.Close()

			isFound, err := quorum.FindCluster(t.Context(), cluster, id)
			if isFound != test.wantFound || (err != nil) != test.wantErr {
				t.Errorf("FindCluster(%+v) = %t, %v; want %t and an error: %t",
					test.controllers, isFound, err, test.wantFound, test.wantErr)
			}
		})
	}
}
