// This file describes a controlled shutdown in the findings about a stopped broker. Without a record
// of one, they claim neither a shutdown nor a crash, because Kafka does not record every shutdown.

package nodes

import (
	"fmt"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// afterShutdown continues a headline such as "broker 1 is down".
const afterShutdown = " after a controlled shutdown"

// wasShutDown reports whether the process with a registration, which may be nil, has begun a
// controlled shutdown. The flag is in snapshots too, and is cleared when a new process registers.
func wasShutDown(broker *image.Broker) bool { return broker != nil && broker.InControlledShutdown }

// withShutdownEvidence puts the controlled shutdown of a broker, if any, first in the evidence of f.
func withShutdownEvidence(p *check.Pass, f finding.Finding, broker *image.Broker) finding.Finding {
	if wasShutDown(broker) {
		f.Evidence = append([]string{describeShutdown(p, broker)}, f.Evidence...)
	}
	return f
}

// describeShutdown returns a line of evidence about a broker for which wasShutDown is true. The check
// must declare [facts.KindRecentChanges].
func describeShutdown(p *check.Pass, broker *image.Broker) string {
	event := fmt.Sprintf("broker %d was shut down", broker.ID)
	if !broker.Fenced {
		event = fmt.Sprintf("broker %d began a controlled shutdown", broker.ID)
	}

	if recent := p.Cluster.Recent; recent.Known() {
		switch shutdown, isFound := recent.Value.ShutdownOf(broker); {
		case isFound && shutdown.IsUpperBound:
			return fmt.Sprintf("%s before %s, according to a metadata snapshot", event, shutdown.Time)
		case isFound:
			return fmt.Sprintf("%s at %s (metadata offset %d)", event, shutdown.Time, shutdown.Offset)
		}
	}
	return event + "; 'kraftctl inspect timeline' shows when, if the metadata log still has the record"
}

// describeNodeShutdown returns a line of evidence that a stopped node was shut down, or "" if there
// is none. The metadata has no record of the shutdown of a controller, or of a broker that leads nothing.
func describeNodeShutdown(p *check.Pass, n *check.Node) string {
	if metadata, _ := infer.LastKnownMetadata(p); metadata != nil && wasShutDown(metadata.Brokers[n.NodeID]) {
		return describeShutdown(p, metadata.Brokers[n.NodeID])
	}
	if log := n.Facts.ServerLog; log != nil && log.ShutDownAt != "" {
		return fmt.Sprintf("%s was shut down at %s, according to %s", n.Title(), log.ShutDownAt, log.Path)
	}
	return ""
}

// unplannedShutdownAdvice follows the start of a node that was shut down. It names no node, so that
// several nodes can share it.
func unplannedShutdownAdvice() finding.Fix {
	return finding.Casef("If the shutdown was not planned").
		Thenf("Find out what requested it, in the server log and in the events of the service or pod.")
}
