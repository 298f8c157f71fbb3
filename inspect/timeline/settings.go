package timeline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file derives the events for configurations, quotas, features, security settings
// and the ZooKeeper migration.

// reportConfig reports a change of a dynamic configuration.
func (o *observer) reportConfig(r *metadata.ConfigRecord) {
	if o.joinTopicSetup(r) {
		return
	}

	if !o.wants(ConfigChanged) {
		return // the description is expensive
	}

	// Kafka writes a record for a broker setting even if the value stays the same. For one broker,
	// that is the way to reload a key store. For a cluster-wide default, it is no event.
	if r.ResourceName == "" && o.keepsConfig(r) {
		return
	}

	e := o.startEvent(ConfigChanged)
	e.Text = o.describeConfigChange(r)

	switch {
	case r.ResourceName == "":
		// The cluster-wide defaults belong to no particular topic or node.
	case r.ResourceType == image.TopicConfig:
		e.Topics = append(e.Topics, strings.Clone(r.ResourceName)) // the record's buffer will be reused
	case r.ResourceType == image.BrokerConfig:
		// The resource name of a broker is its node ID.
		if nodeID, err := strconv.ParseInt(r.ResourceName, 10, 32); err == nil {
			e.Nodes = append(e.Nodes, int32(nodeID))
		}
	}
}

// keepsConfig reports whether r is known to leave a setting as it is.
func (o *observer) keepsConfig(r *metadata.ConfigRecord) bool {
	oldValue, wasSet := o.state().Configs[image.Resource{Type: r.ResourceType, Name: r.ResourceName}][r.Name]
	if !wasSet {
		return !r.Value.Valid && !o.older.IsPreviousUnknown
	}
	return r.Value.Valid && r.Value.String == oldValue
}

// describeConfigChange describes how r is about to change the state. Secrets are masked
// unless [Options.ShowSecrets] is set.
func (o *observer) describeConfigChange(r *metadata.ConfigRecord) string {
	resource := image.Resource{Type: r.ResourceType, Name: r.ResourceName}
	oldValue, wasSet := o.state().Configs[resource][r.Name]
	isSecret := release.SensitiveValue(r.Name, oldValue) || release.SensitiveValue(r.Name, r.Value.String)
	isMasked := isSecret && !o.opts.ShowSecrets
	before := formatConfigValue(oldValue, wasSet, isMasked)
	after := formatConfigValue(r.Value.String, r.Value.Valid, isMasked)
	switch {
	case wasSet:
	case o.older.IsPreviousUnknown:
		before = unknownValue
	case !r.Value.Valid:
		after = "default (was already unset)"
	}

	resourceName := r.ResourceName
	if resourceName == "" {
		resourceName = "defaults (cluster-wide)"
	}
	resourceType := tree.NameOrNumber(tree.ConfigTypes, r.ResourceType)
	setting := resourceType + " " + resourceName + ": " + r.Name
	if wasSet && o.keepsConfig(r) {
		return setting + " was set again to " + after
	}
	return setting + " changed from " + before + " to " + after
}

// formatConfigValue returns the quoted value, or a placeholder if it is unset or masked.
func formatConfigValue(value string, isSet, isMasked bool) string {
	switch {
	case !isSet:
		return "default"
	case isMasked:
		return release.Redacted
	default:
		return strconv.Quote(value)
	}
}

// reportQuota reports a client quota that is set, changed or removed.
func (o *observer) reportQuota(r *metadata.ClientQuotaRecord) {
	before := "none"
	if o.older.IsPreviousUnknown {
		before = unknownValue
	}
	if quota := o.state().Quotas[image.QuotaEntityName(r)]; quota != nil {
		if value, ok := quota.Values[r.Key]; ok {
			before = formatQuota(value)
		}
	}
	after := "none"
	if !r.Remove {
		after = formatQuota(r.Value)
	}

	o.emit(QuotaChanged, nil, "quota %s for %s changed from %s to %s", r.Key, describeEntity(r), before, after)
}

// describeEntity returns a phrase such as "client-id(app)_user(<default>)". Unlike
// [image.QuotaEntityName], which is part of a path, it spells the names as Kafka does.
func describeEntity(r *metadata.ClientQuotaRecord) string {
	components := sliceutil.Map(r.Entity, func(e metadata.QuotaEntity) string {
		if !e.EntityName.Valid {
			return e.EntityType + "(" + tree.DefaultName + ")"
		}
		return e.EntityType + "(" + e.EntityName.String + ")"
	})
	slices.Sort(components)
	return strings.Join(components, "_")
}

// formatQuota formats a quota value without an exponent.
func formatQuota(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// reportFeatureLevel reports a feature level that is new or differs from the current level.
func (o *observer) reportFeatureLevel(r *metadata.FeatureLevelRecord) {
	old, wasSet := o.state().Features[r.Name]
	switch {
	case !wasSet:
		o.emit(FeatureChanged, nil, "%s was set to %s", r.Name, formatFeatureLevel(r.Name, r.FeatureLevel))
	case old > r.FeatureLevel:
		o.emit(FeatureChanged, nil, "%s was downgraded from %s to %s",
			r.Name, formatFeatureLevel(r.Name, old), formatFeatureLevel(r.Name, r.FeatureLevel))
	case old < r.FeatureLevel:
		o.emit(FeatureChanged, nil, "%s was upgraded from %s to %s",
			r.Name, formatFeatureLevel(r.Name, old), formatFeatureLevel(r.Name, r.FeatureLevel))
	}
}

// formatFeatureLevel formats a level. A metadata.version includes its name: "21 (3.9-IV0)".
func formatFeatureLevel(feature string, level int16) string {
	if feature == image.MetadataVersionFeature {
		if version, ok := release.Newest().MetadataVersionAt(level); ok {
			return fmt.Sprintf("%d (%s)", level, version.Name)
		}
	}
	return strconv.Itoa(int(level))
}

// reportACL reports an ACL that the state has, if the log shows it.
func (o *observer) reportACL(kind Kind, prefix string, id metadata.UUID) {
	if !o.wants(kind) {
		return
	}
	e := o.startEvent(kind)
	e.Text = prefix + o.describeACL(id)

	acl := o.state().ACLs[id]
	if acl != nil && acl.ResourceType == "TOPIC" && acl.PatternType == "LITERAL" && acl.ResourceName != "*" {
		e.Topics = append(e.Topics, acl.ResourceName)
	}
}

// describeACL returns a description such as "User:alice ALLOW READ on TOPIC orders
// (PREFIXED) from *", or the ID if the state has no such ACL.
func (o *observer) describeACL(id metadata.UUID) string {
	acl := o.state().ACLs[id]
	if acl == nil {
		return id.String()
	}
	return fmt.Sprintf("%s %s %s on %s %s (%s) from %s",
		acl.Principal, acl.Permission, acl.Operation, acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Host)
}

// reportCredential reports a new or changed SCRAM credential, without its value.
func (o *observer) reportCredential(r *metadata.UserScramCredentialRecord) {
	action := "set"
	if o.state().Users[image.User{Name: r.Name, Mechanism: r.Mechanism}] != nil {
		action = "changed"
	}
	o.emit(UserChanged, nil, "the %s credential of user %s was %s",
		tree.NameOrNumber(image.Mechanisms, r.Mechanism), r.Name, action)
}

// reportToken reports a delegation token that is issued or renewed.
func (o *observer) reportToken(r *metadata.DelegationTokenRecord) {
	action := "issued"
	if o.state().Tokens[r.TokenId] != nil {
		action = "renewed"
	} else if o.older.IsPreviousUnknown {
		action = "issued or renewed"
	}
	o.emit(TokenChanged, nil, "delegation token %s for %s was %s (expires %s)",
		r.TokenId, r.Owner, action, text.FormatTime(r.ExpirationTimestamp))
}

// observeMigration applies a ZkMigrationStateRecord and reports a change of the state.
func (o *observer) observeMigration() {
	before := o.state().Migration
	o.apply()
	after := o.state().Migration

	switch {
	case after == nil:
		// The record has not set a state.
	case before == nil:
		o.emit(Migration, nil, "ZooKeeper migration state was set to %s", image.EnumName(image.MigrationStates, *after))
	case *before != *after:
		o.emit(Migration, nil, "ZooKeeper migration state changed from %s to %s",
			image.EnumName(image.MigrationStates, *before), image.EnumName(image.MigrationStates, *after))
	}
}
