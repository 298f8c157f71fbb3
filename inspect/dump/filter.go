package dump

import (
	"regexp"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Filter selects the records that meet all its conditions. A nil or empty field sets no
// condition, so the zero value selects every record.
type Filter struct {
	Range *metalog.Range // offsets and times
	Epoch *int32         // the leader epoch of the batch
	Types *TypeSet

	// These fields select records by the entity that they refer to.
	Topic     *Topic
	Partition *int32
	Broker    *int32
	Group     string // a consumer, share or streams group in a coordinator's topic
	User      string

	Grep  *regexp.Regexp // must match the printed line
	Query *Query         // runs on the record's JSON object
}

// selectsRecords reports whether f can select some records of a batch and reject others.
func (f *Filter) selectsRecords() bool {
	return f.Range != nil || f.needsContent() || f.Types != nil
}

// needsContent reports whether f depends on a record's fields or printed form.
func (f *Filter) needsContent() bool {
	return f.needsFields() || f.Grep != nil || f.Query != nil
}

// needsFields reports whether f depends on the decoded fields of a record.
func (f *Filter) needsFields() bool {
	selectsPartitions := f.Topic != nil || f.Partition != nil
	selectsClients := f.User != "" || f.Group != ""
	return selectsPartitions || selectsClients || f.Broker != nil
}

// matchesBatch reports whether the batch header allows any of its records to match.
func (f *Filter) matchesBatch(b *metalog.Batch) bool {
	if f.Epoch != nil && b.LeaderEpoch != *f.Epoch {
		return false
	}
	if f.Range == nil {
		return true
	}
	isBeforeRange := b.LastOffset() < f.Range.From || b.MaxTimestamp < f.Range.FromTime
	return !isBeforeRange && !f.isAfterRange(b)
}

// matchesHeader checks the conditions that do not require decoding the record.
func (f *Filter) matchesHeader(r *recordView) bool {
	if !f.Range.Contains(r.batch.Offset(r.rec), r.batch.Timestamp(r.rec)) {
		return false
	}
	if r.stateDecoder != nil {
		return true // the type of a coordinator's record is known only after decoding
	}
	return f.Types == nil || slices.Contains(f.Types.records, r.typ)
}

// matchesFields checks the conditions on the fields of a decoded record.
func (f *Filter) matchesFields(r *recordView) bool {
	if r.stateDecoder != nil {
		return f.matchesCoordinatorRecord(r.state)
	}
	if !f.needsFields() {
		return true
	}

	rec := r.value.Record
	if rec == nil {
		return false // a control record, or one that cannot be decoded
	}
	if f.Group != "" {
		return false // no metadata record refers to a group
	}
	if f.Topic != nil && !f.Topic.matchesRecord(rec) {
		return false
	}
	if f.Partition != nil && !refersToPartition(rec, *f.Partition) {
		return false
	}
	if f.Broker != nil && !refersToBroker(rec, *f.Broker) {
		return false
	}
	return f.User == "" || refersToUser(rec, f.User)
}

// matchesCoordinatorRecord checks a record of a coordinator's topic, such as
// __consumer_offsets. rec is nil for a control record.
func (f *Filter) matchesCoordinatorRecord(rec *coordinator.Record) bool {
	if rec == nil {
		return f.Types == nil && !f.needsFields()
	}
	if f.Types != nil && !slices.Contains(f.Types.states, rec.Type) {
		return false
	}
	// The broker and user conditions match only metadata records.
	if f.Broker != nil || f.User != "" {
		return false
	}

	if f.Topic != nil && !f.Topic.matchesAny(rec.Topics, rec.TopicIDs) {
		return false
	}
	if f.Group != "" && !slices.Contains(rec.Groups, f.Group) {
		return false
	}
	return f.Partition == nil || slices.Contains(rec.Partitions, *f.Partition)
}

// refersToPartition reports whether rec creates or changes a partition with the given number.
func refersToPartition(rec metadata.Record, partition int32) bool {
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		return r.PartitionId == partition
	case *metadata.PartitionChangeRecord:
		return r.PartitionId == partition
	}
	return false
}

// refersToBroker reports whether rec is about broker id, or names it as a leader or replica.
func refersToBroker(rec metadata.Record, id int32) bool {
	isInAny := func(lists ...[]int32) bool {
		return slices.ContainsFunc(lists, func(list []int32) bool { return slices.Contains(list, id) })
	}

	switch r := rec.(type) {
	case *metadata.RegisterBrokerRecord:
		return r.BrokerId == id
	case *metadata.UnregisterBrokerRecord:
		return r.BrokerId == id
	case *metadata.FenceBrokerRecord:
		return r.Id == id
	case *metadata.UnfenceBrokerRecord:
		return r.Id == id
	case *metadata.BrokerRegistrationChangeRecord:
		return r.BrokerId == id
	case *metadata.ProducerIdsRecord:
		return r.BrokerId == id
	case *metadata.ConfigRecord:
		return r.ResourceType == configBroker && r.ResourceName == strconv.Itoa(int(id))
	case *metadata.PartitionRecord:
		return r.Leader == id ||
			isInAny(r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	case *metadata.PartitionChangeRecord:
		return r.Leader == id ||
			isInAny(r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	}
	return false
}

// refersToUser reports whether rec is a credential, token, ACL or quota that names user.
func refersToUser(rec metadata.Record, user string) bool {
	principal := "User:" + user
	switch r := rec.(type) {
	case *metadata.UserScramCredentialRecord:
		return r.Name == user
	case *metadata.RemoveUserScramCredentialRecord:
		return r.Name == user
	case *metadata.DelegationTokenRecord:
		return r.Owner == principal || r.Requester == principal || slices.Contains(r.Renewers, principal)
	case *metadata.AccessControlEntryRecord:
		return r.Principal == principal
	case *metadata.AccessControlRecord:
		return r.Principal == principal
	case *metadata.ClientQuotaRecord:
		return slices.ContainsFunc(r.Entity, func(e metadata.QuotaEntity) bool {
			return e.EntityType == "user" && e.EntityName.Valid && e.EntityName.String == user
		})
	}
	return false
}
