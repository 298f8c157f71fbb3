package selector

import (
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// userPrefix turns the name of a user into a principal.
const userPrefix = "User:"

// ConcernsPartition reports whether rec creates or changes a partition with the given number.
func ConcernsPartition(rec metadata.Record, partition int32) bool {
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		return r.PartitionId == partition
	case *metadata.PartitionChangeRecord:
		return r.PartitionId == partition
	}
	return false
}

// ConcernsBroker reports whether rec is about broker id, or names it as a leader or replica.
func ConcernsBroker(rec metadata.Record, id int32) bool {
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
		return r.ResourceType == image.BrokerConfig && r.ResourceName == strconv.Itoa(int(id))
	case *metadata.PartitionRecord:
		return r.Leader == id ||
			isInAny(r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	case *metadata.PartitionChangeRecord:
		return r.Leader == id ||
			isInAny(r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	}
	return false
}

// ConcernsUser reports whether rec is a credential, token, ACL or quota of user.
func ConcernsUser(rec metadata.Record, user string) bool {
	principal := userPrefix + user
	switch r := rec.(type) {
	case *metadata.UserScramCredentialRecord:
		return r.Name == user
	case *metadata.RemoveUserScramCredentialRecord:
		return r.Name == user
	case *metadata.DelegationTokenRecord:
		return r.Owner == principal || r.Requester == principal || slices.Contains(r.Renewers, principal)
	case *metadata.AccessControlEntryRecord:
		return CoversPrincipal(r.Principal, principal)
	case *metadata.AccessControlRecord:
		return CoversPrincipal(r.Principal, principal)
	case *metadata.ClientQuotaRecord:
		return slices.ContainsFunc(r.Entity, func(e metadata.QuotaEntity) bool {
			return e.EntityType == "user" && e.EntityName.Valid && e.EntityName.String == user
		})
	}
	return false
}
