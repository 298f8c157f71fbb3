package forecast

import "github.com/kraftctl/kraftctl/collect"

// The rules of these checks are in package preflight, which simulates how each Kafka
// version loads a metadata log.
func init() {
	register(check{
		subject:  "the metadata log",
		stage:    stageMetadataLog,
		needs:    collect.KindMetadataLog | collect.KindVersion,
		eachNode: checkMetadataLogIsSupported,
	})
	register(check{
		subject: "the metadata log",
		stage:   stageMetadataLog,
		needs:   collect.KindMetadataLog,
		// The checks for hazards compare the disks with this log.
		findsHazards: true,
		eachNode:     checkMetadataLogIsIntact,
	})
}

func checkMetadataLogIsSupported(p *pass, n *node) {
	for _, failure := range n.log.Failures {
		if !failure.Corrupt {
			p.exit(n, failure.Finding, failure.KafkaMessage)
			return
		}
	}
}

func checkMetadataLogIsIntact(p *pass, n *node) {
	for _, path := range n.log.ForeignFiles {
		exitOnForeignFile(p, n, path)
	}
	for _, f := range n.log.Corruption {
		p.report(f)
	}
	for _, failure := range n.log.Failures {
		if failure.Corrupt {
			p.exit(n, failure.Finding, failure.KafkaMessage)
			return
		}
	}
}
