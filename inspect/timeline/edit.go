package timeline

import (
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Edit describes the configuration, quota or ACL that an event changes.
type Edit struct {
	Resource image.Resource      `json:"resource,omitzero"` // of a configuration
	Entity   []image.QuotaEntity `json:"entity,omitempty"`  // of a quota
	ACL      *image.ACL          `json:"acl,omitempty"`

	// Key is the name of the configuration or quota.
	Key string `json:"key,omitempty"`

	// Before and After are nil if the value is not set. They point to "" if the value is
	// secret, and IsSecret is then true.
	Before   *string `json:"before,omitempty"`
	After    *string `json:"after,omitempty"`
	IsSecret bool    `json:"secret,omitempty"`
}

// editOf describes how a record is about to change a value in state. It returns the zero
// Edit for any other record. The result shares no memory with the
// record, whose buffer will be reused.
func editOf(record metadata.Record, state *image.Image) Edit {
	switch r := record.(type) {
	case *metadata.ConfigRecord:
		return configEdit(r, state)
	case *metadata.ClientQuotaRecord:
		return quotaEdit(r, state)
	case *metadata.RemoveAccessControlEntryRecord:
		return aclEdit(state.ACLs[r.Id])
	default:
		return Edit{}
	}
}

// configEdit describes a change of a dynamic configuration, without any secret value.
func configEdit(r *metadata.ConfigRecord, state *image.Image) Edit {
	previous := state.Configs[image.Resource{Type: r.ResourceType, Name: r.ResourceName}][r.Name]
	edit := Edit{
		Resource: image.Resource{Type: r.ResourceType, Name: strings.Clone(r.ResourceName)},
		Key:      strings.Clone(r.Name),
		IsSecret: release.SensitiveValue(r.Name, previous) || release.SensitiveValue(r.Name, r.Value.String),
	}
	cloneOrRedact := func(value string) *string {
		if edit.IsSecret {
			return new("")
		}
		return new(strings.Clone(value))
	}

	if before, isSet := state.Configs[edit.Resource][r.Name]; isSet {
		edit.Before = cloneOrRedact(before)
	}
	if r.Value.Valid {
		edit.After = cloneOrRedact(r.Value.String)
	}
	return edit
}

// quotaEdit describes a client quota that is set or removed.
func quotaEdit(r *metadata.ClientQuotaRecord, state *image.Image) Edit {
	name := image.QuotaEntityName(r)
	edit := Edit{Key: strings.Clone(r.Key)}
	for _, part := range r.Entity {
		entity := image.QuotaEntity{Type: strings.Clone(part.EntityType), Default: !part.EntityName.Valid}
		if part.EntityName.Valid {
			entity.Name = new(strings.Clone(part.EntityName.String))
		}
		edit.Entity = append(edit.Entity, entity)
	}

	if quota := state.Quotas[name]; quota != nil {
		if before, isSet := quota.Values[r.Key]; isSet {
			edit.Before = new(formatQuota(before))
		}
	}
	if !r.Remove {
		edit.After = new(formatQuota(r.Value))
	}
	return edit
}

// aclEdit describes the addition or removal of acl, which may be nil.
func aclEdit(acl *image.ACL) Edit {
	if acl == nil {
		return Edit{}
	}
	return Edit{ACL: new(*acl)}
}
