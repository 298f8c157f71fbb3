package tree

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file defines the fields that each kind of leaf shows in the tree of [Root].
// Their names and order are part of the stable output.

func provenanceFields(img *image.Image) []Field {
	p := img.Provenance
	return []Field{
		{Name: "offset", Value: p.Offset},
		{Name: "epoch", Value: int64(p.Epoch)},
		{Name: "time", Value: text.FormatTime(p.Timestamp)},
	}
}

func quorumFields(img *image.Image) []Field {
	return []Field{
		{Name: "leader", Value: int64(img.Leader.ID)},
		{Name: "epoch", Value: int64(img.Leader.Epoch)},
		{Name: "since", Value: img.Leader.Offset},
		{Name: "kraftVersion", Value: int64(img.KRaftVersion)},
	}
}

// migrationFields returns the ZooKeeper migration state, or "" if none was recorded.
func migrationFields(img *image.Image) []Field {
	if img.Migration == nil {
		return []Field{{Value: ""}}
	}
	return []Field{{Value: image.EnumName(image.MigrationStates, *img.Migration)}}
}

// producerFields returns the next producer ID, or -1 if no block of IDs was allocated.
func producerFields(img *image.Image) []Field {
	if img.ProducerIDs == nil {
		return []Field{{Name: "next", Value: int64(-1)}}
	}
	return []Field{{Name: "next", Value: *img.ProducerIDs}}
}

func voterFields(v *image.Voter) []Field {
	return []Field{
		{Name: "id", Value: int64(v.ID)},
		{Name: "directory", Value: v.Directory.String()},
		{Name: "endpoints", Value: text.Strings(v.Endpoints)},
		{Name: "kraftVersions", Value: v.Versions.String()},
	}
}

// BrokerFields returns the fields of a broker's registration.
func BrokerFields(b *image.Broker) []Field {
	fields := []Field{
		{Name: "id", Value: int64(b.ID)},
		{Name: "epoch", Value: b.Epoch},
		{Name: "incarnation", Value: b.Incarnation.String()},
		{Name: "state", Value: b.State()},
		{Name: "fenced", Value: b.Fenced},
		{Name: "inControlledShutdown", Value: b.InControlledShutdown},
		{Name: "rack", Value: nullable(b.Rack)},
		{Name: "listeners", Value: text.Strings(b.Endpoints)},
		{Name: "features", Value: formatFeatures(b.Features)},
		{Name: "directories", Value: formatIDs(b.Directories)},
	}
	if len(b.Cordoned) > 0 {
		fields = append(fields, Field{Name: "cordoned", Value: formatIDs(b.Cordoned)})
	}
	if b.MigratingZK {
		fields = append(fields, Field{Name: "migratingZk", Value: true})
	}
	return fields
}

func controllerFields(c *image.Controller) []Field {
	return []Field{
		{Name: "id", Value: int64(c.ID)},
		{Name: "incarnation", Value: c.Incarnation.String()},
		{Name: "listeners", Value: text.Strings(c.Endpoints)},
		{Name: "features", Value: formatFeatures(c.Features)},
		{Name: "migrationReady", Value: c.MigrationReady},
	}
}

// PartitionFields returns the fields of a partition. They must match those of partitionEncoder
// in package inspection, which writes the same fields without allocating.
func PartitionFields(p *image.Partition) []Field {
	fields := make([]Field, 0, 7) // six fixed fields, and usually the directories
	fields = append(fields,
		Field{Name: "leader", Value: int64(p.Leader)},
		Field{Name: "leaderEpoch", Value: int64(p.LeaderEpoch)},
		Field{Name: "partitionEpoch", Value: int64(p.Epoch)},
		Field{Name: "replicas", Value: p.Replicas},
		Field{Name: "isr", Value: p.ISR},
		Field{Name: "recovery", Value: image.EnumName(image.RecoveryStates, p.Recovery)},
	)

	fields = appendIfNotEmpty(fields, "adding", p.Adding)
	fields = appendIfNotEmpty(fields, "removing", p.Removing)
	fields = appendIfNotEmpty(fields, "elr", p.ELR)
	fields = appendIfNotEmpty(fields, "lastKnownElr", p.LastKnownELR)
	if p.HasDirectories() {
		fields = append(fields, Field{Name: "directories", Value: formatIDs(p.Directories)})
	}
	return fields
}

func appendIfNotEmpty(fields []Field, name string, brokers []int32) []Field {
	if len(brokers) == 0 {
		return fields
	}
	return append(fields, Field{Name: name, Value: brokers})
}

func aclFields(a *image.ACL) []Field {
	return []Field{
		{Name: "principal", Value: a.Principal},
		{Name: "permission", Value: a.Permission},
		{Name: "operation", Value: a.Operation},
		{Name: "resourceType", Value: a.ResourceType},
		{Name: "resourceName", Value: a.ResourceName},
		{Name: "patternType", Value: a.PatternType},
		{Name: "host", Value: a.Host},
	}
}

func credentialFields(c *image.Credential) []Field {
	return []Field{
		{Name: "iterations", Value: int64(c.Iterations)},
		{Name: "salt", Value: c.Salt, Secret: true},
		{Name: "storedKey", Value: c.StoredKey, Secret: true},
		{Name: "serverKey", Value: c.ServerKey, Secret: true},
	}
}

func tokenFields(t *image.Token) []Field {
	return []Field{
		{Name: "id", Value: t.ID},
		{Name: "owner", Value: t.Owner},
		{Name: "requester", Value: t.Requester},
		{Name: "renewers", Value: t.Renewers},
		{Name: "issued", Value: t.Issued.String()},
		{Name: "expires", Value: t.Expires.String()},
		{Name: "max", Value: t.Max.String()},
	}
}

// nullable returns the string in s, or nil if s is null.
func nullable(s metadata.NullString) any {
	if !s.Valid {
		return nil
	}
	return s.String
}

// formatFeatures formats each feature as "name min-max", sorted by name.
func formatFeatures(ranges map[string]image.Range) []string {
	return sliceutil.Map(sliceutil.SortedKeys(ranges), func(name string) string {
		return name + " " + ranges[name].String()
	})
}

// formatIDs formats each ID in base64url, as Kafka does.
func formatIDs(ids []metadata.UUID) []string { return sliceutil.Map(ids, metadata.UUID.String) }
