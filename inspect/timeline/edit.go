package timeline

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Edit describes an event that replaces one value, in enough detail to revert the event.
type Edit struct {
	// Subject identifies the value among the events of all kinds. It is empty if the event
	// does not replace a value.
	Subject string `json:"subject,omitempty"`

	Resource image.Resource      `json:"resource,omitzero"` // of a configuration
	Entity   []image.QuotaEntity `json:"entity,omitempty"`  // of a quota
	ACL      *image.ACL          `json:"acl,omitempty"`

	// Key is the name of the configuration, quota or feature.
	Key string `json:"key,omitempty"`

	// Before and After are nil if the value is not set. They point to "" if the value is
	// secret, and IsSecret is then true.
	//
	// For a broker registration, they are comma-separated endpoints. For cordoned log
	// directories, After holds the comma-separated IDs of the newly cordoned directories.
	Before   *string `json:"before,omitempty"`
	After    *string `json:"after,omitempty"`
	IsSecret bool    `json:"secret,omitempty"`
}

// editOf describes how a record is about to change a value in state. It returns the zero
// Edit for a record that does not replace a value. The result shares no memory with the
// record, whose buffer will be reused.
func editOf(record metadata.Record, state *image.Image) Edit {
	switch r := record.(type) {
	case *metadata.ConfigRecord:
		return configEdit(r, state)
	case *metadata.ClientQuotaRecord:
		return quotaEdit(r, state)
	case *metadata.FeatureLevelRecord:
		return Edit{
			Subject: "feature " + r.Name,
			Key:     strings.Clone(r.Name),
			Before:  new(strconv.Itoa(int(state.Features[r.Name]))),
			After:   new(strconv.Itoa(int(r.FeatureLevel))),
		}
	case *metadata.RemoveAccessControlEntryRecord:
		return aclEdit(state.ACLs[r.Id])
	case *metadata.UserScramCredentialRecord:
		edit := credentialEdit(image.User{Name: r.Name, Mechanism: r.Mechanism}, state)
		edit.After = new("") // set, but secret
		return edit
	case *metadata.RemoveUserScramCredentialRecord:
		return credentialEdit(image.User{Name: r.Name, Mechanism: r.Mechanism}, state)
	case *metadata.UnregisterBrokerRecord:
		return registrationEdit(r.BrokerId, state.Brokers[r.BrokerId], nil)
	default:
		return Edit{}
	}
}

// configEdit describes a change of a dynamic configuration, without any secret value.
func configEdit(r *metadata.ConfigRecord, state *image.Image) Edit {
	previous := state.Configs[image.Resource{Type: r.ResourceType, Name: r.ResourceName}][r.Name]
	edit := Edit{
		Subject:  fmt.Sprintf("config %d %q %q", r.ResourceType, r.ResourceName, r.Name),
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
	edit := Edit{Subject: fmt.Sprintf("quota %q %q", name, r.Key), Key: strings.Clone(r.Key)}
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

// aclEdit describes the addition or removal of acl. The subject omits the ID, because an
// ACL that is added again gets a new ID.
func aclEdit(acl *image.ACL) Edit {
	if acl == nil {
		return Edit{}
	}
	copied := *acl
	copied.ID = metadata.UUID{}
	return Edit{Subject: fmt.Sprintf("acl %q", copied), ACL: &copied}
}

// credentialEdit describes the current state of a SCRAM credential, without its value. It
// leaves After nil, which stands for a removal.
func credentialEdit(user image.User, state *image.Image) Edit {
	edit := Edit{Subject: fmt.Sprintf("user %q %d", user.Name, user.Mechanism), IsSecret: true}
	if state.Users[user] != nil {
		edit.Before = new("") // set, but secret
	}
	return edit
}

// registrationEdit describes a change of a broker's endpoints. before or after is nil if
// the broker is not registered at that time.
func registrationEdit(id int32, before, after *image.Broker) Edit {
	endpoints := func(broker *image.Broker) *string {
		if broker == nil {
			return nil
		}
		return new(strings.Join(text.Strings(broker.Endpoints), ","))
	}
	return Edit{Subject: fmt.Sprintf("broker %d", id), Before: endpoints(before), After: endpoints(after)}
}

// Endpoints returns the address of each listener before and after a broker's registration. Both are
// nil unless the broker was registered at both times.
func (e Edit) Endpoints() (before, after map[string]string) {
	if e.Before == nil || e.After == nil {
		return nil, nil
	}
	return endpointsByListener(*e.Before), endpointsByListener(*e.After)
}

// DescribeEndpointChanges returns a clause for each listener that a broker's registration changes.
func (e Edit) DescribeEndpointChanges() []string {
	before, after := e.Endpoints()

	var clauses []string
	for _, name := range sliceutil.SortedKeys(before) {
		if address, exists := after[name]; !exists {
			clauses = append(clauses, fmt.Sprintf("listener %s at %s was removed", name, before[name]))
		} else if address != before[name] {
			clauses = append(clauses, fmt.Sprintf("listener %s changed from %s to %s", name, before[name], address))
		}
	}
	for _, name := range sliceutil.SortedKeys(after) {
		if _, existed := before[name]; !existed {
			clauses = append(clauses, fmt.Sprintf("listener %s was added at %s", name, after[name]))
		}
	}
	return clauses
}

// endpointsByListener parses a list such as "INTERNAL://a:9092,EXTERNAL://b:9094".
func endpointsByListener(list string) map[string]string {
	endpoints := map[string]string{}
	for endpoint := range strings.SplitSeq(list, ",") {
		if listener, address, isValid := strings.Cut(endpoint, "://"); isValid {
			endpoints[listener] = address
		}
	}
	return endpoints
}
