package timeline

import (
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file tracks partition health and broker fencing for the chart on the HTML page.

// maxHealthSamples limits the number of samples, to keep the page responsive.
const maxHealthSamples = 20_000

// maxChartedPartitions is the [outage.Options.SizeLimit] for the chart. A list can omit its shortest
// outages, but a chart without them shows a topic as healthy, so it is worth more memory.
const maxChartedPartitions = 5_000_000

// A Fence is a period in which a broker was fenced.
type Fence struct {
	Broker int32 `json:"id"`

	// From and To are in milliseconds since the Unix epoch. To is 0 if the broker is
	// still fenced.
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// Health counts the unhealthy partitions at one point in time.
type Health struct {
	Time            int64 `json:"time"`            // in milliseconds since the Unix epoch
	UnderReplicated int   `json:"underReplicated"` // partitions with a replica outside the ISR
	Offline         int   `json:"offline"`         // partitions without a leader
}

// A healthTracker updates the counts incrementally as records are applied.
type healthTracker struct {
	current     Health   // the counts after the last record
	samples     []Health // the earlier counts, oldest first
	bucketWidth int64    // for the next downsampling, in milliseconds

	fences     []*Fence
	openFences map[int32]*Fence // by broker ID
}

// trackFencing records whether a broker is fenced after the current record.
func (o *observer) trackFencing(broker int32, isFenced bool) {
	if !o.tracksHealth || !o.samplesCurrentRecord() {
		return
	}

	fence := o.health.openFences[broker]
	switch {
	case isFenced && fence == nil:
		fence = &Fence{Broker: broker, From: o.step.Timestamp}
		o.health.openFences[broker] = fence
		o.health.fences = append(o.health.fences, fence)
	case !isFenced && fence != nil:
		fence.To = o.step.Timestamp
		delete(o.health.openFences, broker)
	}
}

// sampleHealth records the partition counts after the current record.
func (o *observer) sampleHealth() {
	if o.samplesCurrentRecord() {
		o.health.sample(o.step.Timestamp)
	}
}

// samplesCurrentRecord reports whether the current record belongs on the chart. A history
// can be read in two parts, from different copies of the log. The second part begins by
// replaying records that the first part has already sampled.
func (o *observer) samplesCurrentRecord() bool {
	return o.isFirstPart || o.isSelected
}

// add includes a partition in the counts.
func (h *healthTracker) add(p *image.Partition) { h.adjust(p, 1) }

// remove excludes a partition from the counts.
func (h *healthTracker) remove(p *image.Partition) { h.adjust(p, -1) }

// adjust adds delta to each count that applies to p.
func (h *healthTracker) adjust(p *image.Partition, delta int) {
	if p.UnderReplicated() {
		h.current.UnderReplicated += delta
	}
	if p.Offline() {
		h.current.Offline += delta
	}
}

// sample stores the current counts if they have changed. It replaces an earlier sample
// with the same timestamp.
func (h *healthTracker) sample(timestamp int64) {
	h.current.Time = timestamp
	if n := len(h.samples); n > 0 {
		last := &h.samples[n-1]
		if last.Time == timestamp {
			*last = h.current
			return
		}
		if last.UnderReplicated == h.current.UnderReplicated && last.Offline == h.current.Offline {
			return
		}
	}
	h.samples = append(h.samples, h.current)

	// Widen the buckets until the samples fit.
	h.bucketWidth = max(h.bucketWidth, 1)
	for len(h.samples) > maxHealthSamples {
		h.samples = downsample(h.samples, h.bucketWidth)
		h.bucketWidth *= 2
	}
}

// downsample reduces samples in place to the peak and the last counts of each bucket of
// time, so that short outages stay visible. bucketWidth is in milliseconds.
func downsample(samples []Health, bucketWidth int64) []Health {
	kept := samples[:0]
	for remaining := samples; len(remaining) > 0; {
		bucket := firstBucket(remaining, bucketWidth)
		remaining = remaining[len(bucket):]

		// The peak is dated at the first sample of the bucket.
		peak := bucket[0]
		for _, sample := range bucket {
			peak.UnderReplicated = max(peak.UnderReplicated, sample.UnderReplicated)
			peak.Offline = max(peak.Offline, sample.Offline)
		}
		last := bucket[len(bucket)-1]

		kept = append(kept, peak)
		if last.Time != peak.Time {
			kept = append(kept, last)
		}
	}
	return kept
}

// firstBucket returns the leading samples that are in the same bucket of time as samples[0].
func firstBucket(samples []Health, bucketWidth int64) []Health {
	bucket := samples[0].Time / bucketWidth
	for i, sample := range samples {
		if sample.Time/bucketWidth != bucket {
			return samples[:i]
		}
	}
	return samples
}
