package views

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A Filter selects the rows of a view. Create it with [NewFilter]. A view ignores the fields that do not
// apply to its rows.
type Filter struct {
	Topic     string                         // a name, an ID or a glob; empty for all topics
	Partition *int32                         // nil for all partitions
	User      string                         // a name, a principal or a glob; empty for all users
	Broker    int32                          // negative for all brokers
	Required  [len(PartitionConditions)]bool // whether a partition must have each condition

	// IsUnderMinISR reports whether a partition with a leader has too few in-sync replicas. The caller
	// supplies it, because min.insync.replicas may not be in the metadata. If it is nil, no partition has.
	IsUnderMinISR func(topic string, p *image.Partition) bool

	// Names are globs, one of which must match a cell of the row. If there are none, every row passes.
	Names []string

	RevealsSecrets bool // the cells have secrets instead of masks

	resourceType string   // in the list of configurations; empty for all types
	directories  []string // the Names that are IDs of log directories, in the list of partitions
}

// NewFilter returns the filter that selects all rows.
func NewFilter() Filter { return Filter{Broker: -1} }

// TakeResourceType interprets names such as "topic orders" in the list of configurations. As an ordinary
// name, the type would select all topics.
func (f *Filter) TakeResourceType() {
	isType := func(name string) bool { return name == "topic" || name == "broker" }
	if len(f.Names) > 1 && isType(f.Names[0]) && !isType(f.Names[1]) {
		f.resourceType = f.Names[0]
		f.Names = f.Names[1:]
	}
}

// A PartitionCondition is an abnormal state of a partition.
type PartitionCondition struct {
	Name    string                      // in the STATE column, and as the name of the filter flag
	applies func(*image.Partition) bool // nil if [Filter.IsUnderMinISR] decides

	// selectsOffline makes the flag also select the partitions without a leader.
	selectsOffline bool

	// FilterHelp completes the flag's help "show only partitions ...". If it is empty, the
	// condition has no flag.
	FilterHelp string
}

// The names of the conditions that commands refer to.
const (
	Reassigning = "reassigning"
	UnderMinISR = "under-min-isr"
)

// PartitionConditions lists the conditions in the order of the STATE column.
var PartitionConditions = [...]PartitionCondition{
	{
		Name:       "offline",
		FilterHelp: "without a leader",
		applies:    (*image.Partition).Offline,
	},
	{
		Name:           UnderMinISR,
		FilterHelp:     "that are below min.insync.replicas or offline",
		selectsOffline: true, // as kafka-topics.sh --under-min-isr-partitions does
	},
	{
		Name:       "under-replicated",
		FilterHelp: "with an out-of-sync replica",
		applies:    (*image.Partition).UnderReplicated,
	},
	{
		Name:       Reassigning,
		FilterHelp: "that are being reassigned",
		applies:    (*image.Partition).Reassigning,
	},
	{
		Name:    "recovering",
		applies: isRecovering,
	},
}

// hasCondition reports whether the partition p of topic has the condition c.
func (f *Filter) hasCondition(c *PartitionCondition, topic string, p *image.Partition) bool {
	if c.applies != nil {
		return c.applies(p)
	}
	return f.IsUnderMinISR != nil && f.IsUnderMinISR(topic, p)
}

// isRecovering reports whether p's leader is recovering from an unclean election.
func isRecovering(p *image.Partition) bool { return p.Recovery == image.Recovering }

// HasPartitionFilter reports whether f has a broker, a partition or a condition.
func (f *Filter) HasPartitionFilter() bool {
	return f.Broker >= 0 || f.Partition != nil || f.RequiresCondition()
}

// RequiresCondition reports whether f requires one of [PartitionConditions].
func (f *Filter) RequiresCondition() bool { return slices.Contains(f.Required[:], true) }

// Requires reports whether a partition must have the condition with the given name.
func (f *Filter) Requires(name string) bool {
	i := slices.IndexFunc(PartitionConditions[:], func(c PartitionCondition) bool { return c.Name == name })
	return f.Required[i]
}

// matchesPartition reports whether p passes f.Broker, f.Partition and f.Required.
func (f *Filter) matchesPartition(topic string, p *image.Partition) bool {
	if f.Partition != nil && p.ID != *f.Partition {
		return false
	}
	if f.Broker >= 0 && !slices.Contains(p.Replicas, f.Broker) {
		return false
	}

	for i, isRequired := range f.Required {
		if !isRequired {
			continue
		}
		condition := &PartitionConditions[i]
		isSelected := f.hasCondition(condition, topic, p) || condition.selectsOffline && p.Offline()
		if !isSelected {
			return false
		}
	}
	return true
}

// A rowTest reports whether a row is selected.
type rowTest func(row []any) bool

// rowsNamed selects the rows of v that have name in a cell, or that apply to name.
func (v *View) rowsNamed(img *image.Image, f *Filter, name string) rowTest {
	var applies rowTest
	if v.rowsApplyingTo != nil {
		applies = v.rowsApplyingTo(img, f, name)
	}

	// A name such as orders-0 means a partition only if no topic has that name.
	topic, partition, isPartition := selector.SplitTopicPartition(name)
	isPartition = isPartition && v.ListsPartitions && img.Topics.ByName(name) == nil

	return func(row []any) bool {
		switch {
		case applies != nil && applies(row):
			return true
		case f.resourceType != "" && row[0] != f.resourceType:
			return false
		case isPartition && row[0] == topic && row[1] == partition:
			return true
		default:
			return rowHasName(row, name) || v.rowHasUser(row, name)
		}
	}
}

// aclsApplyingTo selects the ACLs that apply to name, including prefixes and wildcards.
func aclsApplyingTo(img *image.Image, _ *Filter, name string) rowTest {
	applies := selector.ACLsFor(img, name)
	ids := map[any]bool{}
	for id, acl := range img.ACLs {
		if applies(acl) {
			ids[id.String()] = true
		}
	}
	return func(row []any) bool { return ids[row[len(row)-1]] } // the row of an ACL ends with its ID
}

// configsApplyingTo selects the cluster-wide defaults if name is an existing topic or broker. Any other
// name is a key, a value or a mistake. A topic's key also selects its default, which has a prefix: the default
// of retention.ms is log.retention.ms.
func configsApplyingTo(img *image.Image, f *Filter, name string) rowTest {
	isTopic := f.resourceType != "broker" && len(selector.NewTopic(name).In(img)) > 0
	isBroker := f.resourceType != "topic" && selector.IsKnownBroker(img, name)
	return func(row []any) bool {
		isDefault := row[0] == "broker" && row[1] == tree.DefaultName
		return isDefault && (isTopic || isBroker || selector.MatchName("log."+name, fmt.Sprint(row[2])))
	}
}

// quotasApplyingTo selects the default quotas for the types of entity that name can be.
func quotasApplyingTo(img *image.Image, _ *Filter, name string) rowTest {
	types := selector.QuotaDefaultsFor(img, name)
	cells := map[string]int{"user": 0, "client-id": 1, "ip": 2}
	return func(row []any) bool {
		isDefault := func(entityType string) bool { return row[cells[entityType]] == tree.DefaultName }
		return slices.ContainsFunc(types, isDefault)
	}
}

// rowHasUser reports whether row has a user that matches pattern, as a name or as a principal.
func (v *View) rowHasUser(row []any, pattern string) bool {
	matches := func(user string) bool { return selector.MatchUser(pattern, user) }
	for i := range v.Columns {
		if !v.Columns[i].hasUsers {
			continue
		}
		user, isSingle := row[i].(string)
		users, _ := row[i].([]string)
		if (isSingle && matches(user)) || slices.ContainsFunc(users, matches) {
			return true
		}
	}
	return false
}

// rowHasName reports whether the glob pattern matches the first cell or any string cell of
// row. A malformed pattern is compared literally with the string cells.
func rowHasName(row []any, pattern string) bool {
	// The first cell can be a number, such as a node ID.
	if _, isString := row[0].(string); !isString && selector.MatchName(pattern, fmt.Sprint(row[0])) {
		return true
	}

	return slices.ContainsFunc(row, func(cell any) bool {
		value, isString := cell.(string)
		return isString && selector.MatchName(pattern, value)
	})
}

// resolveTopicID returns the name of the topic whose ID is s, or s if there is no such topic.
func resolveTopicID(img *image.Image, s string) string {
	if id, err := clusterid.Parse(s); err == nil && img.Topics.ByID(id) != nil {
		return img.Topics.ByID(id).Name
	}
	return s
}
