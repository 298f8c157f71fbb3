package image

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file replays the records for cluster settings: dynamic configurations, client
// quotas, feature levels and the ZooKeeper migration state.

// replayConfig sets a dynamic configuration, or deletes it if the value is null.
func (b *Builder) replayConfig(r *metadata.ConfigRecord) {
	resource := Resource{Type: r.ResourceType, Name: r.ResourceName}
	values := b.img.Configs[resource]
	if !r.Value.Valid {
		delete(values, r.Name)
		if len(values) == 0 {
			delete(b.img.Configs, resource)
		}
		return
	}

	if values == nil {
		values = map[string]string{}
		resource.Name = strings.Clone(resource.Name) // decoded strings alias the read buffer
		b.img.Configs[resource] = values
	}
	values[b.intern(r.Name)] = b.intern(r.Value.String)
}

// replayQuota sets or removes one quota. An entity is deleted with its last quota.
func (b *Builder) replayQuota(r *metadata.ClientQuotaRecord) {
	entityName := QuotaEntityName(r)
	quota := b.img.Quotas[entityName]
	if r.Remove {
		if quota == nil {
			return
		}
		delete(quota.Values, r.Key)
		if len(quota.Values) == 0 {
			delete(b.img.Quotas, entityName)
		}
		return
	}

	if quota == nil {
		quota = &Quota{Entity: entityOf(r), Values: map[string]float64{}}
		b.img.Quotas[entityName] = quota
	}
	quota.Values[b.intern(r.Key)] = r.Value
}

// entityOf returns the entity of a quota record, with its components sorted by type.
func entityOf(r *metadata.ClientQuotaRecord) []QuotaEntity {
	entity := make([]QuotaEntity, len(r.Entity))
	for i, e := range r.Entity {
		entity[i] = QuotaEntity{Type: strings.Clone(e.EntityType), Default: !e.EntityName.Valid}
		if e.EntityName.Valid {
			entity[i].Name = new(strings.Clone(e.EntityName.String))
		}
	}
	slices.SortStableFunc(entity, func(x, y QuotaEntity) int { return strings.Compare(x.Type, y.Type) })
	return entity
}

// QuotaEntityName returns the name that the entity of r has in paths and in Image.Quotas, such as
// "client-id(app)_user(<default>)".
func QuotaEntityName(r *metadata.ClientQuotaRecord) string {
	components := sliceutil.Map(entityOf(r), func(e QuotaEntity) string {
		if e.Default {
			return e.Type + "(<default>)"
		}
		return e.Type + "(" + entityEscapes.Replace(*e.Name) + ")"
	})
	return strings.Join(components, "_")
}

// entityEscapes escapes the characters that would make an entity name ambiguous in a
// path. A slash becomes \s, because paths are split at every slash.
var entityEscapes = strings.NewReplacer(`\`, `\\`, `(`, `\(`, `)`, `\)`, `<`, `\<`, `/`, `\s`)

// replayFeatureLevel sets the level of a feature. Level 0 removes the feature.
func (b *Builder) replayFeatureLevel(r *metadata.FeatureLevelRecord) {
	// A problem of an earlier partition change must be reported before an unsupported level.
	b.applyPendingChanges()

	name := b.intern(r.Name)

	// A node of b.opts.Release would fail on an unsupported level. The level is applied
	// anyway, because it is part of the state of the cluster.
	b.checkLevel(name, r.FeatureLevel)
	if r.FeatureLevel == 0 {
		delete(b.img.Features, name)
		return
	}
	b.img.Features[name] = r.FeatureLevel
}

// supportsLevel reports whether a Kafka release supports a level of the named feature,
// even if only as an unstable level.
func supportsLevel(kafka release.Release, name string, level int16) bool {
	if name == MetadataVersionFeature {
		_, ok := kafka.MetadataVersionAt(level)
		return ok
	}
	if level == 0 { // removing a feature is always supported
		return true
	}

	feature, _ := kafka.Feature(name) // an unknown feature has no levels
	_, ok := feature.Level(kafka, level)
	return ok
}

// replayMigrationState sets the state of the migration from ZooKeeper.
func (b *Builder) replayMigrationState(r *metadata.ZkMigrationStateRecord) {
	if r.ZkMigrationState < 0 || int(r.ZkMigrationState) >= len(MigrationStates) {
		b.reportSkipped(BadMigrationState, "/migration", "unknown ZooKeeper migration state %d", r.ZkMigrationState)
		return
	}
	b.img.Migration = new(r.ZkMigrationState)
}
