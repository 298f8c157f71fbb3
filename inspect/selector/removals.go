package selector

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Removals finds the ACL or delegation token that a record removes. Such a record has only an ID,
// and concerns the same topics and users as what it removes. The zero value is ready to use.
type Removals struct {
	acls   map[metadata.UUID]metadata.Record
	tokens map[string]metadata.Record
}

// IsRemovable reports whether [Removals] needs the records with the given API key.
func IsRemovable(apiKey int16) bool {
	return apiKey == (*metadata.AccessControlEntryRecord)(nil).APIKey() ||
		apiKey == (*metadata.DelegationTokenRecord)(nil).APIKey()
}

// CloneRemovable returns a copy of an ACL or delegation token record that shares no memory with its
// decoder, and has only the fields that a selection needs. It returns nil for other records.
func CloneRemovable(rec metadata.Record) metadata.Record {
	switch r := rec.(type) {
	case *metadata.AccessControlEntryRecord:
		return &metadata.AccessControlEntryRecord{
			Id:           r.Id,
			ResourceType: r.ResourceType,
			ResourceName: strings.Clone(r.ResourceName),
			PatternType:  r.PatternType,
			Principal:    strings.Clone(r.Principal),
		}
	case *metadata.DelegationTokenRecord:
		return &metadata.DelegationTokenRecord{
			TokenId:   strings.Clone(r.TokenId),
			Owner:     strings.Clone(r.Owner),
			Requester: strings.Clone(r.Requester),
			Renewers:  sliceutil.Map(r.Renewers, strings.Clone),
		}
	}
	return nil
}

// Add keeps rec if it is an ACL or a delegation token. rec must stay valid; see [CloneRemovable].
func (m *Removals) Add(rec metadata.Record) {
	if m.acls == nil {
		m.acls = map[metadata.UUID]metadata.Record{}
		m.tokens = map[string]metadata.Record{}
	}
	switch r := rec.(type) {
	case *metadata.AccessControlEntryRecord:
		m.acls[r.Id] = r
	case *metadata.DelegationTokenRecord:
		m.tokens[r.TokenId] = r
	}
}

// Subject returns the record that rec removes, if that record was added. Otherwise it returns rec.
func (m *Removals) Subject(rec metadata.Record) metadata.Record {
	var removed metadata.Record
	switch r := rec.(type) {
	case *metadata.RemoveAccessControlEntryRecord:
		removed = m.acls[r.Id]
	case *metadata.RemoveDelegationTokenRecord:
		removed = m.tokens[r.TokenId]
	}
	if removed == nil {
		return rec
	}
	return removed
}
