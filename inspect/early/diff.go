package early

// This file lists the fields that a record changes if some previous values are unknown.

import (
	"reflect"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A namedField has the name under which package tree lists a field of a partition or broker.
type namedField struct {
	name  string
	field Fields
}

var namedFields = []namedField{
	{name: "leader", field: Leader},
	{name: "leaderEpoch", field: LeaderEpoch},
	{name: "replicas", field: Replicas},
	{name: "isr", field: ISR},
	{name: "recovery", field: Recovery},
	{name: "adding", field: Adding},
	{name: "removing", field: Removing},
	{name: "elr", field: ELR},
	{name: "lastKnownElr", field: LastKnownELR},
	{name: "epoch", field: BrokerEpoch},
	{name: "fenced", field: Fenced},
	{name: "inControlledShutdown", field: InControlledShutdown},
	{name: "directories", field: Directories},
	{name: "cordoned", field: Cordoned},
}

// DiffFields compares the fields of a partition or broker that are in set. Only the known fields of
// before are valid. The result omits the fields that certainly keep their values.
func DiffFields(before, after []tree.Field, known, set Fields) []tree.FieldChange {
	var changes []tree.FieldChange
	for _, f := range namedFields {
		if !set.Has(f.field) {
			continue
		}
		change := tree.FieldChange{Name: f.name, New: fieldValue(after, f.name), IsOldUnknown: !known.Has(f.field)}
		if !change.IsOldUnknown {
			change.Old = fieldValue(before, f.name)
		}
		changes = append(changes, change)
	}
	return slices.DeleteFunc(changes, keepsValue)
}

// Diff returns the changes that record makes at path, given those that the image shows. The image lacks
// the older entries, so it shows a replaced entry as added, and a removed entry not at all.
func (c *Change) Diff(record metadata.Record, path string, shown []tree.Change) []tree.Change {
	switch {
	case c.Broker != nil:
		before := tree.BrokerFields(&c.Broker.Before.Broker)
		after := tree.BrokerFields(&c.Broker.After.Broker)
		fields := DiffFields(before, after, c.Broker.Before.Known, c.Broker.Set)
		return []tree.Change{{Path: path, Operation: tree.Changed, Fields: fields}}
	case c.DeletedTopic != nil, c.IsPreviousUnknown && isRemoval(record):
		return []tree.Change{{Path: path, Operation: tree.Removed}}
	case c.IsPreviousUnknown:
		return sliceutil.Map(shown, c.withUnknownValues)
	default:
		return shown
	}
}

// withUnknownValues marks the old values of change as unknown, except for those of c.ReplacedBroker.
func (c *Change) withUnknownValues(change tree.Change) tree.Change {
	broker := c.ReplacedBroker
	fields := []tree.FieldChange{}
	for _, field := range change.Fields {
		field.Old = nil
		field.IsOldUnknown = broker == nil || broker.Known&fieldNamed(field.Name) == 0
		if !field.IsOldUnknown {
			field.Old = fieldValue(tree.BrokerFields(&broker.Broker), field.Name)
		}
		fields = append(fields, field)
	}
	return tree.Change{Path: change.Path, Operation: tree.Changed, Fields: slices.DeleteFunc(fields, keepsValue)}
}

// fieldNamed returns the field that package tree lists under name, or 0 if a record cannot set it alone.
func fieldNamed(name string) Fields {
	named, _ := sliceutil.Find(namedFields, func(f namedField) bool { return f.name == name })
	return named.field
}

// fieldValue returns the value of the named field, or nil if the field is absent.
func fieldValue(fields []tree.Field, name string) any {
	field, _ := sliceutil.Find(fields, func(f tree.Field) bool { return f.Name == name })
	return field.Value
}

func keepsValue(f tree.FieldChange) bool { return !f.IsOldUnknown && reflect.DeepEqual(f.Old, f.New) }

// isRemoval reports whether record removes an entry other than a topic.
func isRemoval(record metadata.Record) bool {
	switch r := record.(type) {
	case *metadata.ConfigRecord:
		return !r.Value.Valid
	case *metadata.ClientQuotaRecord:
		return r.Remove
	case *metadata.FeatureLevelRecord:
		return r.FeatureLevel == 0
	case *metadata.UnregisterBrokerRecord, *metadata.UnregisterControllerRecord,
		*metadata.RemoveAccessControlEntryRecord, *metadata.RemoveUserScramCredentialRecord,
		*metadata.RemoveDelegationTokenRecord:
		return true
	default:
		return false
	}
}
