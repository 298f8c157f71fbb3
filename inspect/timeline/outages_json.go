package timeline

// This file has the JSON forms of the outages and their totals.

import (
	"io"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// outageJSON is the JSON form of an [outage.Outage].
type outageJSON struct {
	Kind         outage.Kind     `json:"kind"`
	StartTime    image.Timestamp `json:"startTime,omitzero"`
	EndTime      image.Timestamp `json:"endTime,omitzero"` // only if a record has ended the outage
	DurationMs   int64           `json:"durationMs"`
	BeganEarlier bool            `json:"beganEarlier"`
	IsUpperBound bool            `json:"estimated,omitempty"`
	Outcome      outage.Outcome  `json:"outcome"`
	Cause        outage.Cause    `json:"cause,omitempty"`
	FirstOffset  int64           `json:"firstOffset"`
	EndOffset    int64           `json:"endOffset"`
	Text         string          `json:"text"`

	Broker     *int32           `json:"nodeId,omitempty"`
	Directory  metadata.UUID    `json:"directoryId,omitzero"`
	MinISR     int              `json:"minIsr,omitempty"`
	Topics     []string         `json:"topics,omitempty"`
	Partitions []TopicPartition `json:"partitions,omitempty"`
}

// WriteOutageLines writes each outage as a JSON object on its own line.
func WriteOutageLines(w io.Writer, outages []*outage.Outage) error {
	return encode.Lines(w, func(add func(any)) {
		for _, o := range outages {
			add(newOutageJSON(o))
		}
	})
}

func newOutageJSON(o *outage.Outage) *outageJSON {
	form := &outageJSON{
		Kind:         o.Kind,
		StartTime:    image.Timestamp(o.Start),
		DurationMs:   o.Duration().Milliseconds(),
		BeganEarlier: o.BeganEarlier(),
		IsUpperBound: o.IsUpperBound(),
		Outcome:      o.Outcome,
		Cause:        o.Cause(),
		FirstOffset:  o.Offset,
		EndOffset:    o.EndOffset,
		Text:         describeOutage(o),
		Directory:    o.Directory,
		MinISR:       o.MinISR,
		Topics:       o.Topics(),
		Partitions:   make([]TopicPartition, 0, o.PartitionCount()),
	}
	for topic, id := range o.Partitions() {
		form.Partitions = append(form.Partitions, TopicPartition{Topic: topic, Partition: id})
	}
	if o.Outcome.HasEnd() {
		form.EndTime = image.Timestamp(o.End)
	}
	if o.Broker != unknownNode {
		form.Broker = &o.Broker
	}
	return form
}

// incidentJSON is the JSON form of an [outage.Incident].
type incidentJSON struct {
	StartTime    image.Timestamp `json:"startTime,omitzero"`
	EndTime      image.Timestamp `json:"endTime,omitzero"` // only if a record has ended the incident
	UpToMs       int64           `json:"upToMs"`
	RecordedMs   int64           `json:"recordedMs"`
	BeganEarlier bool            `json:"beganEarlier,omitempty"` // the start is outside the selected range
	Outcome      outage.Outcome  `json:"outcome"`
	Text         string          `json:"text"`
	Topics       []string        `json:"topics"`
}

// WriteIncidentLines writes each incident as a JSON object on its own line.
func WriteIncidentLines(w io.Writer, incidents []*outage.Incident) error {
	return encode.Lines(w, func(add func(any)) {
		for _, incident := range incidents {
			form := &incidentJSON{
				StartTime:    image.Timestamp(incident.Start()),
				UpToMs:       incident.UpTo().Milliseconds(),
				RecordedMs:   incident.Recorded.Milliseconds(),
				BeganEarlier: incident.IsClipped,
				Outcome:      incident.Outcome,
				Text:         describeIncident(incident),
				Topics:       incident.Topics(),
			}
			if incident.Outcome.HasEnd() {
				form.EndTime = image.Timestamp(incident.End())
			}
			add(form)
		}
	})
}

// topicTotalJSON is the JSON form of an [outage.TopicTotal].
type topicTotalJSON struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitionCount"`
	UpToMs     int64  `json:"upToMs"`
	RecordedMs int64  `json:"recordedMs"`
}

// WriteTopicTotalLines writes each total as a JSON object on its own line.
func WriteTopicTotalLines(w io.Writer, totals []outage.TopicTotal) error {
	return encode.Lines(w, func(add func(any)) {
		for _, total := range totals {
			add(&topicTotalJSON{
				Topic:      total.Topic,
				Partitions: total.Partitions,
				UpToMs:     total.UpTo.Milliseconds(),
				RecordedMs: total.Recorded.Milliseconds(),
			})
		}
	})
}

// Totals is the JSON form of the headline and the limits of a [Summary].
type Totals struct {
	UpToMs        int64 `json:"upToMs"`
	RecordedMs    int64 `json:"recordedMs"`
	IncidentCount int   `json:"incidentCount"`

	SessionTimeoutMs     int64  `json:"sessionTimeoutMs"`
	ReplicaLagTimeMaxMs  int64  `json:"replicaLagTimeMaxMs"`
	HasUnreadableRecords bool   `json:"unreadableRecords"`
	Limits               string `json:"text"`
}

func newTotals(report *outage.Report, s scope) *Totals {
	timeouts := s.timeouts.OrDefaults()
	return &Totals{
		UpToMs:               report.UpTo.Milliseconds(),
		RecordedMs:           report.Recorded.Milliseconds(),
		IncidentCount:        report.IncidentCount,
		SessionTimeoutMs:     timeouts.Session.Milliseconds(),
		ReplicaLagTimeMaxMs:  timeouts.Lag.Milliseconds(),
		HasUnreadableRecords: s.hasUnreadableRecords,
		Limits:               describeLimits(s),
	}
}
