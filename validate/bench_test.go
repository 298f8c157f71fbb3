package validate_test

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
)

// Templates for the nodes of generateFleet.
const (
	fleetCommon = `node.id=%d
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka
ssl.keystore.location=/etc/kafka/keystore.p12
ssl.keystore.password=secret
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:CN=kafka
`
	fleetController = `process.roles=controller
listeners=CONTROLLER://c%d.example.net:9093
listener.security.protocol.map=CONTROLLER:SSL
`
	fleetBroker = `process.roles=broker
listeners=INTERNAL://:9092,EXTERNAL://:9094
advertised.listeners=INTERNAL://b%[1]d.example.net:9092,EXTERNAL://b%[1]d.example.net:9094
listener.security.protocol.map=CONTROLLER:SSL,INTERNAL:SSL,EXTERNAL:SSL
inter.broker.listener.name=INTERNAL
auto.create.topics.enable=false
min.insync.replicas=2
log.retention.hours=72
num.network.threads=8
num.io.threads=16
broker.rack=r%[2]d
`
)

// generateFleet returns a cluster of n nodes, of which the first 3 are controllers. Every
// hundredth node has mistakes that several cluster rules detect.
func generateFleet(n int) []find.Source {
	const (
		voters          = "1@c1.example.net:9093,2@c2.example.net:9093,3@c3.example.net:9093"
		controllers     = 3
		racks           = 3
		mistakeInterval = 100
	)

	sources := make([]find.Source, 0, n)
	for id := 1; id <= n; id++ {
		var text []byte
		if id <= controllers {
			text = fmt.Appendf(text, fleetController, id)
		} else {
			text = fmt.Appendf(text, fleetBroker, id, id%racks)
		}
		text = fmt.Appendf(text, fleetCommon, id)

		if id%mistakeInterval == 0 {
			text = fmt.Appendf(text, "controller.quorum.voters=1@old%d:9093\nmessage.max.bytes=%d\n", id, id)
		} else {
			text = fmt.Appendf(text, "controller.quorum.voters=%s\n", voters)
		}
		sources = append(sources, find.Source{Path: fmt.Sprintf("fleet/%06d.properties", id), Text: text})
	}
	return sources
}

// BenchmarkCheck reports the time per node, which should not depend on the size of the cluster.
func BenchmarkCheck(b *testing.B) {
	for _, n := range []int{100, 1000, 10000} {
		sources := generateFleet(n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				validate.Check(sources, validate.Options{Release: release.Newest(), Profile: model.Production})
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N)/float64(n), "µs/node")
		})
	}
}
