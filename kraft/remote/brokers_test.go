package remote_test

import (
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// An empty result without an error would look like a healthy broker.
func TestBrokerQueriesReportRefusals(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close() //nolint:errcheck // the test has ended
	go simulate.Server{
		int16(kmsg.DescribeLogDirs): func(kmsg.Request) kmsg.Response {
			return &kmsg.DescribeLogDirsResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
		},
		int16(kmsg.ListOffsets): func(kmsg.Request) kmsg.Response {
			denied := []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: kerr.TopicAuthorizationFailed.Code}}
			return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Topic: "a", Partitions: denied}}}
		},
	}.Serve(listener)

	server := listener.Addr().String()
	conn, err := remote.Connect(remote.Options{Servers: []string{server}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	partitions := []remote.TopicPartition{{Topic: "a"}}
	_, dirsErr := conn.LogDirs(t.Context(), server, nil)
	_, offsetsErr := conn.UnstableOffsets(t.Context(), server, partitions)
	_, producersErr := conn.OpenTransactions(t.Context(), server, partitions)
	for want, err := range map[string]error{
		"lacks the Describe permission on the cluster": dirsErr,
		"denied the Describe permission on topic a":    offsetsErr,
		"does not support DescribeProducers":           producersErr,
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
}
