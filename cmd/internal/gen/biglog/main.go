// Command biglog writes a large, realistic and valid metadata log, for benchmarks and
// memory usage tests:
//
//	go run ./cmd/internal/gen/biglog --size 1GiB --seed 1 OUT
//	go run ./cmd/internal/gen/biglog --partitions 1000000 OUT
//	go run ./cmd/internal/gen/biglog --partitions 1000 --hours 324 OUT
//	go run ./cmd/internal/gen/biglog --size 16MiB --topics 200000 --acls 100000 OUT
//	go run ./cmd/internal/gen/biglog --size 16MiB --topics 200000 --brokers 300 OUT
//
// OUT becomes a node's log directory, with segments, indexes and state files. If OUT ends
// in .log, it becomes a single segment with its indexes. The same flags always produce the
// same bytes.
//
// With --hours N, the cluster has been nearly idle for that long, and Kafka's default
// retention has deleted the oldest files.
//
// With --backups DIR, it also writes the archive that 'kraftctl backup' would
// create on each broker.
//
// With --broker-segments N, OUT instead becomes broker 0 of that cluster, with a server.properties
// file and a replica of N segments for each of its partitions. The cluster ID is printed.
package main

import (
	"flag"
	"fmt"
	"log"
	"time"

	"github.com/docker/go-units"

	"github.com/kraftctl/kraftctl/testkit/backups"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const segmentSize = 1 << 30

func main() {
	size := flag.String("size", "64MiB", "size of the log, such as 64MiB or 1GiB")
	partitions := flag.Int("partitions", 0,
		"partitions that the cluster has from the start; the log begins with a snapshot of them")
	brokers := flag.Int("brokers", 0, "number of brokers (default 12, or 60 with --partitions or --topics)")
	hours := flag.Int("hours", 0, "age of a nearly idle cluster; replaces --size, and requires --partitions")
	seed := flag.Uint64("seed", 1, "seed of the random generator")

	var tenants simulate.Tenants
	flag.IntVar(&tenants.Topics, "topics", 0, "number of small topics with configurations; replaces --partitions")
	flag.IntVar(&tenants.ACLs, "acls", 0, "number of ACLs for those topics")

	archives := backups.Options{Time: time.Now()}
	flag.StringVar(&archives.Dir, "backups", "", "directory for a 'kraftctl backup' archive of each broker")
	flag.IntVar(&archives.LogCount, "backed-up-logs", 2, "number of those archives that include the metadata log")
	flag.IntVar(&archives.EpochsAhead, "epochs-ahead", 0, "leader epochs by which the replicas are ahead of the log")

	var broker simulate.BrokerOptions
	flag.IntVar(&broker.Segments, "broker-segments", 0, "write a broker whose replicas have this number of segments")
	flag.BoolVar(&broker.Crashed, "broker-crashed", false, "write that broker as it is after an unclean shutdown")

	flag.Parse()

	sizeBytes, err := units.RAMInBytes(*size)
	if err != nil {
		log.Fatal("biglog: ", err)
	}
	logOptions := simulate.Options{
		Size:        sizeBytes,
		SegmentSize: segmentSize,
		Seed:        *seed,
		Partitions:  *partitions,
		Brokers:     *brokers,
		Tenants:     tenants,
	}

	out := flag.Arg(0)
	switch {
	case *hours > 0:
		err = simulate.WriteAged(out, simulate.AgedOptions{Partitions: *partitions, Hours: *hours, Seed: *seed})
	case broker.Segments > 0:
		broker.Log = logOptions
		err = writeBroker(out, broker)
	default:
		err = writeLog(out, logOptions, archives)
	}
	if err != nil {
		log.Fatal("biglog: ", err)
	}
}

// writeBroker writes the files of broker 0 to out, and prints the cluster ID.
func writeBroker(out string, opts simulate.BrokerOptions) error {
	broker, err := simulate.WriteBroker(out, opts)
	if err != nil {
		return err
	}
	fmt.Println(broker.ClusterID)
	return nil
}

// writeLog writes the metadata log to out, and then the brokers' archives if requested.
func writeLog(out string, opts simulate.Options, archives backups.Options) error {
	if err := simulate.Write(out, opts); err != nil {
		return err
	}
	if archives.Dir == "" {
		return nil
	}
	return backups.Write(out, archives)
}
