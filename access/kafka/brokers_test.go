package kafka_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// A refused query must return an error, because an empty result would look like a healthy broker.
func TestBrokerQueriesReportRefusals(t *testing.T) {
	// This broker denies two kinds of request and does not support any other.
	broker := simulate.Server{
		int16(kmsg.DescribeLogDirs): func(kmsg.Request) kmsg.Response {
			return &kmsg.DescribeLogDirsResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
		},
		int16(kmsg.ListOffsets): func(kmsg.Request) kmsg.Response {
			denied := []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: kerr.TopicAuthorizationFailed.Code}}
			return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Topic: "a", Partitions: denied}}}
		},
	}
	server := serve(t, broker.Serve)
	cluster, err := kafka.Connect(kafka.Options{Servers: []string{server}})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	partitions := []metadata.TopicPartition{{Topic: "a"}}

	t.Run("LogDirs", func(t *testing.T) {
		_, err := cluster.LogDirs(t.Context(), server, nil)
		checkError(t, err, "lacks the Describe permission on the cluster")
	})
	t.Run("UnstableOffsets", func(t *testing.T) {
		_, err := cluster.UnstableOffsets(t.Context(), server, partitions)
		checkError(t, err, "denied the Describe permission on topic a")
	})
	t.Run("OpenTransactions", func(t *testing.T) {
		_, err := cluster.OpenTransactions(t.Context(), server, partitions)
		checkError(t, err, "does not support DescribeProducers")
	})
}
