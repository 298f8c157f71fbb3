package kafka_test

import (
	"context"
	"fmt"
	"net"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

func ExampleConnect() {
	// This simulated server stands in for a real broker.
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	defer listener.Close()
	const gib = 1 << 30
	go simulate.Server{
		int16(kmsg.DescribeLogDirs): func(kmsg.Request) kmsg.Response {
			dir := kmsg.DescribeLogDirsResponseDir{Dir: "/var/lib/kafka", TotalBytes: 100 * gib, UsableBytes: 40 * gib}
			return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{dir}}
		},
	}.Serve(listener)
	broker := listener.Addr().String()

	cluster, err := kafka.Connect(kafka.Options{
		Servers:  []string{broker},
		Settings: kafka.Settings{Properties: map[string]string{"security.protocol": "PLAINTEXT"}},
	})
	if err != nil {
		panic(err)
	}
	defer cluster.Close()

	dirs, err := cluster.LogDirs(context.Background(), broker, nil)
	if err != nil {
		panic(err)
	}
	for _, dir := range dirs {
		fmt.Printf("%s has %d GiB free\n", dir.Path, dir.FreeBytes/gib)
	}
	// Output: /var/lib/kafka has 40 GiB free
}

func ExampleParseAddress() {
	servers, err := kafka.ParseAddress("kafka://controller1:9093,controller2:9093")
	fmt.Println(servers, err)
	// Output: [controller1:9093 controller2:9093] <nil>
}
