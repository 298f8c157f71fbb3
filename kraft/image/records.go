package image

import (
	"bytes"
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file is the inverse of a replay: it converts an image to records.

// RecordsWithoutPartitions yields the metadata records that recreate img, except for its partitions
// and the state of the Raft layer. Equal images yield the same sequence.
//
// Each record comes with the oldest version that holds its values. The cluster has already written
// those values, so its metadata.version supports that version.
func (img *Image) RecordsWithoutPartitions() iter.Seq2[metadata.Record, int16] {
	return func(yield func(metadata.Record, int16) bool) {
		// The functions below cannot stop early, so emit discards the remaining records.
		stopped := false
		emit := func(r metadata.Record) {
			stopped = stopped || !yield(r, oldestVersion(r))
		}

		img.emitFeatures(emit)
		for _, id := range sliceutil.SortedKeys(img.Brokers) {
			emit(img.Brokers[id].record())
		}
		for _, id := range sliceutil.SortedKeys(img.Controllers) {
			emit(img.Controllers[id].record())
		}
		for _, topic := range img.Topics.inOrder() {
			emit(&metadata.TopicRecord{Name: topic.Name, TopicId: topic.ID})
		}
		img.emitConfigs(emit)
		img.emitQuotas(emit)
		if img.ProducerIDs != nil {
			emit(&metadata.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: *img.ProducerIDs})
		}
		img.emitACLs(emit)
		img.emitCredentials(emit)
	}
}

// oldestVersion returns the first version of r that has all of the fields that r uses. Among the
// records of [Image.RecordsWithoutPartitions], only RegisterBrokerRecord has several versions.
func oldestVersion(r metadata.Record) int16 {
	broker, isBroker := r.(*metadata.RegisterBrokerRecord)
	switch {
	case !isBroker:
		return 0
	case broker.CordonedLogDirs != nil:
		return 4
	case len(broker.LogDirs) > 0:
		return 3
	case broker.IsMigratingZkBroker:
		return 2
	case broker.InControlledShutdown:
		return 1
	default:
		return 0
	}
}

func (img *Image) emitFeatures(emit func(metadata.Record)) {
	// Kafka needs metadata.version before it can apply any other record.
	if level, isSet := img.Features[MetadataVersionFeature]; isSet {
		emit(&metadata.FeatureLevelRecord{Name: MetadataVersionFeature, FeatureLevel: level})
	}
	for _, name := range sliceutil.SortedKeys(img.Features) {
		if name != MetadataVersionFeature {
			emit(&metadata.FeatureLevelRecord{Name: name, FeatureLevel: img.Features[name]})
		}
	}
	if img.Migration != nil {
		emit(&metadata.ZkMigrationStateRecord{ZkMigrationState: *img.Migration})
	}
}

func (b *Broker) record() *metadata.RegisterBrokerRecord {
	r := &metadata.RegisterBrokerRecord{
		BrokerId:             b.ID,
		BrokerEpoch:          b.Epoch,
		IncarnationId:        b.Incarnation,
		Rack:                 b.Rack,
		Fenced:               b.Fenced,
		InControlledShutdown: b.InControlledShutdown,
		IsMigratingZkBroker:  b.MigratingZK,
		LogDirs:              b.Directories,
		CordonedLogDirs:      b.Cordoned,
	}
	for _, e := range b.Endpoints {
		r.EndPoints = append(r.EndPoints,
			metadata.BrokerEndpoint{Name: e.Name, Host: e.Host, Port: e.Port, SecurityProtocol: e.Protocol})
	}
	for _, name := range sliceutil.SortedKeys(b.Features) {
		levels := b.Features[name]
		r.Features = append(r.Features,
			metadata.BrokerFeature{Name: name, MinSupportedVersion: levels.Min, MaxSupportedVersion: levels.Max})
	}
	return r
}

func (c *Controller) record() *metadata.RegisterControllerRecord {
	r := &metadata.RegisterControllerRecord{
		ControllerId:     c.ID,
		IncarnationId:    c.Incarnation,
		ZkMigrationReady: c.MigrationReady,
	}
	for _, e := range c.Endpoints {
		r.EndPoints = append(r.EndPoints,
			metadata.ControllerEndpoint{Name: e.Name, Host: e.Host, Port: e.Port, SecurityProtocol: e.Protocol})
	}
	for _, name := range sliceutil.SortedKeys(c.Features) {
		levels := c.Features[name]
		r.Features = append(r.Features,
			metadata.ControllerFeature{Name: name, MinSupportedVersion: levels.Min, MaxSupportedVersion: levels.Max})
	}
	return r
}

func (img *Image) emitConfigs(emit func(metadata.Record)) {
	byTypeAndName := func(a, b Resource) int { return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name)) }
	for _, resource := range slices.SortedFunc(maps.Keys(img.Configs), byTypeAndName) {
		values := img.Configs[resource]
		for _, key := range sliceutil.SortedKeys(values) {
			emit(&metadata.ConfigRecord{
				ResourceType: resource.Type,
				ResourceName: resource.Name,
				Name:         key,
				Value:        metadata.Str(values[key]),
			})
		}
	}
}

func (img *Image) emitQuotas(emit func(metadata.Record)) {
	for _, name := range sliceutil.SortedKeys(img.Quotas) {
		quota := img.Quotas[name]
		entity := sliceutil.Map(quota.Entity, func(e QuotaEntity) metadata.QuotaEntity {
			if e.Default {
				return metadata.QuotaEntity{EntityType: e.Type}
			}
			return metadata.QuotaEntity{EntityType: e.Type, EntityName: metadata.Str(*e.Name)}
		})
		for _, key := range sliceutil.SortedKeys(quota.Values) {
			emit(&metadata.ClientQuotaRecord{Entity: entity, Key: key, Value: quota.Values[key]})
		}
	}
}

func (img *Image) emitACLs(emit func(metadata.Record)) {
	number := func(names []string, name string) int8 {
		return int8(slices.Index(names, name)) //nolint:gosec // the enumerations are short
	}
	byBytes := func(a, b metadata.UUID) int { return bytes.Compare(a[:], b[:]) }
	for _, id := range slices.SortedFunc(maps.Keys(img.ACLs), byBytes) {
		acl := img.ACLs[id]
		emit(&metadata.AccessControlEntryRecord{
			Id:             id,
			ResourceType:   number(ResourceTypes, acl.ResourceType),
			ResourceName:   acl.ResourceName,
			PatternType:    number(PatternTypes, acl.PatternType),
			Principal:      acl.Principal,
			Host:           acl.Host,
			Operation:      number(Operations, acl.Operation),
			PermissionType: number(Permissions, acl.Permission),
		})
	}
}

// emitCredentials emits the SCRAM credentials and the delegation tokens.
func (img *Image) emitCredentials(emit func(metadata.Record)) {
	byName := func(a, b User) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Mechanism, b.Mechanism)) }
	for _, user := range slices.SortedFunc(maps.Keys(img.Users), byName) {
		credential := img.Users[user]
		emit(&metadata.UserScramCredentialRecord{
			Name:       user.Name,
			Mechanism:  user.Mechanism,
			Salt:       credential.Salt,
			StoredKey:  credential.StoredKey,
			ServerKey:  credential.ServerKey,
			Iterations: credential.Iterations,
		})
	}

	for _, id := range sliceutil.SortedKeys(img.Tokens) {
		token := img.Tokens[id]
		emit(&metadata.DelegationTokenRecord{
			TokenId:             id,
			Owner:               token.Owner,
			Requester:           token.Requester,
			Renewers:            token.Renewers,
			IssueTimestamp:      int64(token.Issued),
			MaxTimestamp:        int64(token.Max),
			ExpirationTimestamp: int64(token.Expires),
		})
	}
}

// The versions of PartitionRecord that added fields.
const (
	partitionVersionWithDirectories = 1
	partitionVersionWithELR         = 2 // eligible leader replicas
)

// Record returns the record that recreates p in the topic with the given ID. It shares the slices of p.
//
// The version is the oldest that holds the state. The cluster has already written the
// fields of that version, so its metadata.version supports them.
func (p *Partition) Record(topic metadata.UUID) (r metadata.PartitionRecord, version int16) {
	r = metadata.PartitionRecord{
		TopicId:             topic,
		PartitionId:         p.ID,
		Replicas:            p.Replicas,
		Isr:                 p.ISR,
		RemovingReplicas:    p.Removing,
		AddingReplicas:      p.Adding,
		Leader:              p.Leader,
		LeaderRecoveryState: p.Recovery,
		LeaderEpoch:         p.LeaderEpoch,
		PartitionEpoch:      p.Epoch,
	}

	// Kafka rejects a record unless it has no directories or one for each replica. It reads
	// a record without directories as if all of them were zero.
	if p.HasDirectories() && len(p.Directories) == len(p.Replicas) {
		r.Directories = p.Directories
		version = partitionVersionWithDirectories
	}
	if len(p.ELR) > 0 {
		r.EligibleLeaderReplicas = p.ELR
		version = partitionVersionWithELR
	}
	if len(p.LastKnownELR) > 0 {
		r.LastKnownElr = p.LastKnownELR
		version = partitionVersionWithELR
	}
	return r, version
}
