// This file collects [facts.Node.LaterRecords] and [facts.Node.KeptTopicConfigs].

package online

import (
	"context"
	"errors"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/revival"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// ReadLaterRecords sets [facts.Node.LaterRecords] for the brokers that are about to start. Call it after
// the comparison of the histories. It sends no request unless the leader has just answered, so a start
// without a leader does not wait a second time. After a failure, an earlier result stands.
func ReadLaterRecords(c *facts.Cluster, connector Connector, options kafka.Options) {
	for _, n := range c.Nodes {
		if !needsLaterRecords(c, n) {
			continue
		}
		later, err := readLaterRecords(connector, options, n)
		if err == nil {
			n.LaterRecords = facts.Observe(later)
		} else if !n.LaterRecords.Known() {
			n.LaterRecords = facts.NotKnown[facts.LaterRecords](QueryErrorReason(err))
		}
	}
}

// needsLaterRecords reports whether n is a stopped broker whose log a leader can continue.
func needsLaterRecords(c *facts.Cluster, n *facts.Node) bool {
	settings := n.Settings()
	if n.IsAlreadyUp() || !settings.IsBroker() || settings.IsOnlyController() || !n.MetadataLog.Known() {
		return false
	}

	comparison := n.LeaderComparison
	if comparison.Known() {
		return comparison.Value.Coverage != copies.OtherHistory && comparison.Value.SnapshotDivergesAt == nil
	}
	isConfirmed := n.HasMetadataRecords() && !comparison.WasRequested()
	return isConfirmed || c.LiveMetadata.Known()
}

// readLaterRecords fetches what the node itself will: all records after the end of its log, or the leader's
// snapshot and the records after that. A snapshot cannot stand in for records that the node will replay,
// because a topic that was both created and deleted in between leaves no trace in it.
func readLaterRecords(connector Connector, options kafka.Options, n *facts.Node) (facts.LaterRecords, error) {
	own := n.MetadataLog.Value
	s := laterScanner{
		broker:        n.Settings().NodeID,
		own:           own,
		topicNames:    map[metadata.UUID]string{},
		configs:       revival.NewTracker(),
		deletedTopics: map[metadata.UUID]bool{},
		missed:        newMissedTimer(n.Settings().NodeID, own),
	}

	err := kafka.ErrSendsSnapshot
	if n.HasMetadataRecords() {
		s.configs = own.Survey.TopicConfigs.Clone()
		err = s.readRecords(connector, options)
	}
	if errors.Is(err, kafka.ErrSendsSnapshot) {
		s.configs = revival.NewTracker() // the broker discards its own records too
		err = connector.ReadClusterLog(options, s.readState)
	}
	return facts.LaterRecords{
		RevivedTopicConfigs: s.configs.Revived(),
		DeletedTopics:       s.deletedTopics,
		UnfencedEpoch:       s.unfencedEpoch,
		MissedTime:          s.missed.total,
	}, err
}

// A laterScanner derives [facts.LaterRecords] from the leader's records.
type laterScanner struct {
	broker int32
	own    *facts.MetadataLog

	// topicNames has the topics of the leader's records so far, by ID.
	topicNames map[metadata.UUID]string

	configs       *revival.Tracker
	deletedTopics map[metadata.UUID]bool
	unfencedEpoch int64
	missed        missedTimer
}

// readRecords reads the records after the end of the broker's log.
func (s *laterScanner) readRecords(connector Connector, options kafka.Options) error {
	cluster, err := connector.Connect(options)
	if err != nil {
		return err
	}
	defer cluster.Close()

	return cluster.ReadRecordsFrom(context.Background(), s.own.EndOffset, promptTimeout, s.apply)
}

// readState reads the newest snapshot of the leader's log, and the records after it.
func (s *laterScanner) readState(log *metalog.Log) error {
	snapshot, _ := log.SnapshotBefore(metalog.End)
	span := metalog.Since(snapshot.Offset)
	span.Skip = metadata.IsValidPartitionRecord
	for r, err := range log.Records(span, metalog.AllNoOps()) {
		_, isUndecodable := errors.AsType[*metalog.Damage](err) // the batches were validated when they were fetched
		_, isUnknown := errors.AsType[*metalog.UnknownError](err)
		switch {
		case err == nil:
			s.apply(r)
		case !isUndecodable && !isUnknown:
			return err
		}
	}
	return nil
}

func (s *laterScanner) apply(r *metalog.Record) {
	s.configs.Apply(r)
	s.followTopics(r.Record)
	s.missed.apply(r)

	if change, found := fencingOf(r.Record); found && change.broker == s.broker && !change.isFenced {
		s.unfencedEpoch = max(s.unfencedEpoch, change.epoch)
	}

	// A start that fails after the registration usually still fetches that record.
	registration, isRegistration := r.Record.(*metadata.RegisterBrokerRecord)
	if isRegistration && r.InSnapshot() && registration.BrokerId == s.broker {
		isMissing := s.own.EndOffset > 0 && s.own.EndOffset <= registration.BrokerEpoch
		if isMissing || registration.InControlledShutdown {
			s.unfencedEpoch = max(s.unfencedEpoch, registration.BrokerEpoch)
		}
	}
}

// followTopics notes the deletions of topics. The record of a deletion has only the topic's ID.
func (s *laterScanner) followTopics(record metadata.Record) {
	switch record := record.(type) {
	case *metadata.TopicRecord:
		s.topicNames[record.TopicId] = strings.Clone(record.Name)
	case *metadata.RemoveTopicRecord:
		if topic := s.own.State.Topics.ByID(record.TopicId); topic != nil {
			s.deletedTopics[record.TopicId] = true
			s.configs.NoteDeletion(topic.Name)
		} else if name, isKnown := s.topicNames[record.TopicId]; isKnown {
			s.configs.NoteDeletion(name)
		}
	}
}

// readKeptTopicConfigs sets [facts.Node.KeptTopicConfigs] for the running brokers whose files are available.
// c.LiveMetadata must be known. logs has the logs that are already open.
func readKeptTopicConfigs(c *facts.Cluster, logs map[*facts.Node]*metalog.Log) {
	for _, n := range c.Nodes {
		registration := c.LiveMetadata.Value.Brokers[n.Settings().NodeID]
		if !n.IsAlreadyUp() || registration == nil || logs[n] == nil && !n.Config.Known() {
			continue
		}
		n.KeptTopicConfigs = facts.Gather(func() (revival.Configs, error) {
			log := logs[n]
			if log == nil {
				var err error
				if log, err = ondisk.OpenMetadataLog(n); log == nil {
					return nil, err
				}
			}
			return revival.InRunningBroker(log, registration.Epoch)
		})
	}
}
