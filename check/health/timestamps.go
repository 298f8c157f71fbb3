package health

import (
	"fmt"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var wrongTimestamps = finding.Register(finding.Rule{
	Slug:     "record-timestamps-invalid",
	Severity: finding.Warning,
	What: "The largest record timestamp of a topic is in seconds instead of milliseconds, or is more than a day " +
		"in the future. kraftctl queries one partition of each topic on each broker.",
	Why: "Retention uses the producer's timestamps. It deletes records with old timestamps within minutes, and " +
		"stops at a segment with a future timestamp.",
	Fix: "Make the producer send the current time in milliseconds, or set message.timestamp.type=LogAppendTime " +
		"on the topic.",
})

var timestampsCheck = &check.Check{
	Subject:  "the record timestamps",
	Rules:    []*finding.Rule{wrongTimestamps},
	Needs:    collect.KindBrokerProbes | collect.KindLiveMetadata,
	Optional: collect.KindStoredMetadata | collect.KindLeader,
	Cluster:  checkTimestamps,
}

const (
	// These are the years 2001 and 2286 in seconds, and dates in early 1970 in milliseconds.
	minTimestampInSeconds = 1e9
	maxTimestampInSeconds = 1e10

	// maxTimestampLead tolerates a producer that mistakes its local time for UTC.
	maxTimestampLead = 24 * time.Hour
)

// checkTimestamps reports the topics whose timestamps make retention delete too much or nothing.
func checkTimestamps(p *check.Pass) {
	if view := p.Cluster.BrokerView; view != nil && view.TopicConfigsFailure != nil {
		p.Skip("the record timestamps", view.TopicConfigsFailure.String())
		return
	}

	metadata := p.Cluster.LiveMetadata.Value.Image
	_, source := p.ObservedMetadata()

	incomplete := brokerSkips{}
	inSeconds := map[string]image.Timestamp{}
	inFuture := map[string]image.Timestamp{}
	for _, probe := range p.Cluster.BrokerProbes {
		if probe.TimestampsFailure != nil {
			incomplete[probe.NodeID] = probe.TimestampsFailure
		}
		for topic, timestamp := range probe.MaxTimestamps {
			switch {
			case !expiresByTime(metadata, topic):
			case minTimestampInSeconds <= timestamp && timestamp < maxTimestampInSeconds:
				inSeconds[topic] = timestamp
			case int64(timestamp) > clusterTime(p).Add(maxTimestampLead).UnixMilli():
				inFuture[topic] = timestamp
			}
		}
	}
	incomplete.record(p, "the record timestamps")

	if len(inSeconds) > 0 {
		f := timestampsFinding(source, inSeconds, "in seconds instead of milliseconds")
		f.Why = "Kafka dates the records to 1970, so retention deletes them within minutes."
		p.Report(f)
	}
	if len(inFuture) > 0 {
		f := timestampsFinding(source, inFuture, "in the future")
		f.Why = "Retention by time stops at the first segment with a future timestamp, so the topic keeps growing."
		p.Report(f)
	}
}

// expiresByTime reports whether a topic's own configuration allows retention by time.
func expiresByTime(metadata *image.Image, topic string) bool {
	configs := metadata.Configs[image.Resource{Type: image.TopicConfig, Name: topic}]
	policy, hasPolicy := configs["cleanup.policy"]
	return configs["retention.ms"] != "-1" && (!hasPolicy || strings.Contains(policy, "delete"))
}

// timestampsFinding reports topics by their largest timestamps. fault completes "timestamps are".
func timestampsFinding(source finding.Place, largest map[string]image.Timestamp, fault string) finding.Finding {
	topics := sliceutil.SortedKeys(largest)
	first := topics[0]

	f := wrongTimestamps.At(source, "the record timestamps of topic %s are %s", first, fault)
	f = f.WithEvidence(fmt.Sprintf("the largest timestamp is %d (%s)", int64(largest[first]), largest[first]))
	return withOtherTopics(f, topics)
}
