package kafka_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// These responses grow with the cluster, whatever the request selects.
func TestListsOfALargeBroker(t *testing.T) {
	const count = 50_000
	groups := kmsg.NewPtrListGroupsResponse()
	var topics []kmsg.DescribeLogDirsResponseDirTopic
	for i := range count {
		name := fmt.Sprintf("a-name-of-the-usual-length-%d", i)
		groups.Groups = append(groups.Groups, kmsg.ListGroupsResponseGroup{Group: name, ProtocolType: "consumer"})
		topics = append(topics, kmsg.DescribeLogDirsResponseDirTopic{Topic: name})
	}
	dirs := &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{{Dir: "/data", Topics: topics}}}
	server := serve(t, simulate.Server{
		int16(kmsg.ListGroups):      func(kmsg.Request) kmsg.Response { return groups },
		int16(kmsg.DescribeLogDirs): func(kmsg.Request) kmsg.Response { return dirs },
	}.Serve)

	// A connection keeps the highest limit that it has needed, so each request gets its own.
	connect := func() *kafka.Cluster {
		cluster, err := kafka.Connect(kafka.Options{Servers: []string{server}})
		must(t, err)
		t.Cleanup(func() { cluster.Close() })
		return cluster
	}
	if got, err := connect().ConsumerGroups(t.Context(), server); err != nil || len(got) != count {
		t.Errorf("ConsumerGroups returned %d groups and %v, want %d", len(got), err, count)
	}
	if got, err := connect().LogDirs(t.Context(), server, nil); err != nil || len(got) != 1 {
		t.Errorf("LogDirs returned %d directories and %v, want 1", len(got), err)
	}
}
