package quorum_test

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

func ExampleDescribe() {
	// This simulated leader stands in for a real controller.
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	defer listener.Close()
	go simulate.Server{int16(kmsg.DescribeQuorum): describeThreeVoters}.Serve(listener)

	cluster, err := kafka.Connect(kafka.Options{Servers: []string{listener.Addr().String()}})
	if err != nil {
		panic(err)
	}
	defer cluster.Close()

	status, err := quorum.Describe(context.Background(), cluster, cluster.Servers()...)
	if err != nil {
		panic(err)
	}
	fmt.Println("leader:", status.LeaderID)
	for _, voter := range status.Voters {
		fmt.Printf("voter %d: lag %d, caught up: %t\n", voter.ID, voter.Lag, voter.IsCaughtUp())
	}
	fmt.Println("tolerated failures:", status.SpareVoters())
	// Output:
	// leader: 1
	// voter 1: lag 0, caught up: true
	// voter 2: lag 0, caught up: true
	// voter 3: lag 120, caught up: false
	// tolerated failures: 0
}

// describeThreeVoters responds as the leader of a quorum whose third voter stopped a minute ago.
func describeThreeVoters(kmsg.Request) kmsg.Response {
	now := time.Now().UnixMilli()
	stopped := now - time.Minute.Milliseconds()
	partition := kmsg.DescribeQuorumResponseTopicPartition{
		LeaderID: 1,
		CurrentVoters: []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			{ReplicaID: 1, LogEndOffset: 500, LastFetchTimestamp: now, LastCaughtUpTimestamp: now},
			{ReplicaID: 2, LogEndOffset: 500, LastFetchTimestamp: now, LastCaughtUpTimestamp: now},
			{ReplicaID: 3, LogEndOffset: 380, LastFetchTimestamp: stopped, LastCaughtUpTimestamp: stopped},
		},
	}
	topic := kmsg.DescribeQuorumResponseTopic{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{partition}}
	return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{topic}}
}
