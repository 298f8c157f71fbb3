// Command biglog writes a large, realistic and valid metadata log, for benchmarks and tests of memory:
//
//	go run ./cmd/internal/gen/biglog --size 1GiB --seed 1 OUT
//	go run ./cmd/internal/gen/biglog --partitions 1000000 OUT
//	go run ./cmd/internal/gen/biglog --size 16MiB --topics 200000 --acls 100000 OUT
//	go run ./cmd/internal/gen/biglog --size 16MiB --topics 200000 --brokers 300 OUT
//
// OUT becomes a node's log directory, with segments, indexes and state files. If OUT ends
// in .log, it becomes a single segment with its indexes. The same flags always produce the
// same bytes.
//
// With --collections DIR, it also writes the archive that 'kraftctl collect' would
// create on each broker.
//
// With --broker-segments N, OUT instead becomes broker 0 of that cluster, with a server.properties
// file and a replica of N segments for each of its partitions. The cluster ID is printed.
package main

import (
	"flag"
	"fmt"
	"log"

	"github.com/docker/go-units"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
)

func main() {
	size := flag.String("size", "64MiB", "size of the log, such as 64MiB or 1GiB")
	partitions := flag.Int("partitions", 0,
		"partitions that the cluster has from the start; the log begins with a snapshot of them")
	brokers := flag.Int("brokers", 0, "number of brokers (default 12, or 60 with --partitions or --topics)")
	seed := flag.Uint64("seed", 1, "seed of the random generator")

	var tenants simulate.Tenants
	flag.IntVar(&tenants.Topics, "topics", 0, "number of small topics with configurations; replaces --partitions")
	flag.IntVar(&tenants.ACLs, "acls", 0, "number of ACLs for those topics")

	var collections collectionOptions
	flag.StringVar(&collections.dir, "collections", "", "directory for a 'kraftctl collect' archive of each broker")
	flag.IntVar(&collections.logCount, "collected-logs", 2, "number of those archives that include the metadata log")
	flag.IntVar(&collections.epochsAhead, "epochs-ahead", 0, "leader epochs by which the replicas are ahead of the log")

	var broker simulate.BrokerOptions
	flag.IntVar(&broker.Segments, "broker-segments", 0, "write a broker whose replicas have this number of segments")
	flag.BoolVar(&broker.Crashed, "broker-crashed", false, "write that broker as it is after an unclean shutdown")
	flag.Parse()
	out := flag.Arg(0)

	sizeBytes, err := units.RAMInBytes(*size)
	if err != nil {
		log.Fatal("biglog: ", err)
	}
	options := simulate.Options{
		Size:        sizeBytes,
		SegmentSize: 1 << 30,
		Seed:        *seed,
		Partitions:  *partitions,
		Brokers:     *brokers,
		Tenants:     tenants,
	}

	if broker.Segments > 0 {
		broker.Log = options
		written, err := simulate.WriteBroker(out, broker)
		if err != nil {
			log.Fatal("biglog: ", err)
		}
		fmt.Println(written.ClusterID)
		return
	}

	if err := simulate.Write(out, options); err != nil {
		log.Fatal("biglog: ", err)
	}
	if collections.dir != "" {
		if err := writeCollections(out, collections); err != nil {
			log.Fatal("biglog: ", err)
		}
	}
}
