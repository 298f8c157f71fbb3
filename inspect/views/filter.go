package views

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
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

	resourceType string // in the list of configurations; empty for all types

	namedPartitions []metadata.TopicPartition // the names of the form TOPIC-PARTITION

	namedRows []rowTest // for each name, the result of [View.rowsApplyingTo]

	userCells []int // the indexes of the cells that have users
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
	return f.Broker >= 0 || f.Partition != nil || slices.Contains(f.Required[:], true)
}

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

// resolveNames replaces topic IDs in f.Topic and the names with topic names, and
// sets f.namedPartitions, f.namedRows and f.userCells.
func (f *Filter) resolveNames(img *image.Image, v *View) {
	f.Topic = resolveTopicID(img, f.Topic)
	for i, name := range f.Names {
		name = resolveTopicID(img, name)
		f.Names[i] = name
		if v.rowsApplyingTo != nil {
			f.namedRows = append(f.namedRows, v.rowsApplyingTo(img, f, name))
		}

		// A name such as orders-0 means a partition only if no topic has that name.
		topic, partition, ok := selector.SplitTopicPartition(name)
		if ok && v.ListsPartitions && img.Topics.ByName(name) == nil {
			f.namedPartitions = append(f.namedPartitions, metadata.TopicPartition{Topic: topic, Partition: partition})
		}
	}
	for i, column := range v.Columns {
		if column.hasUsers {
			f.userCells = append(f.userCells, i)
		}
	}
}

// UnmatchedNames returns the names that select no row. It ignores the other filters,
// because the name of a healthy topic is not a mistake in a search for offline partitions.
func (s *Selection) UnmatchedNames() []string {
	var pending []*Filter
	for _, name := range s.filter.Names {
		single := &Filter{Names: []string{name}, resourceType: s.filter.resourceType}
		single.resolveNames(s.img, s.view)
		pending = append(pending, single)
	}

	unfiltered := NewFilter()
	unfiltered.RevealsSecrets = s.filter.RevealsSecrets
	unfiltered.IsUnderMinISR = s.filter.IsUnderMinISR
	s.view.Rows(s.img, &unfiltered, func(row ...any) {
		pending = slices.DeleteFunc(pending, func(single *Filter) bool { return single.matchesRow(row) })
	})
	return sliceutil.Map(pending, func(single *Filter) string { return single.Names[0] })
}

// A rowTest reports whether a row is selected.
type rowTest func(row []any) bool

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
		isDefault := row[0] == "broker" && row[1] == defaultName
		return isDefault && (isTopic || isBroker || selector.MatchName("log."+name, fmt.Sprint(row[2])))
	}
}

// quotasApplyingTo selects the default quotas for the types of entity that name can be.
func quotasApplyingTo(img *image.Image, _ *Filter, name string) rowTest {
	types := selector.QuotaDefaultsFor(img, name)
	cells := map[string]int{"user": 0, "client-id": 1, "ip": 2}
	return func(row []any) bool {
		return slices.ContainsFunc(types, func(entityType string) bool { return row[cells[entityType]] == defaultName })
	}
}

// matchesRow reports whether there are no names, or row has one of them or applies to one of them.
func (f *Filter) matchesRow(row []any) bool {
	if len(f.Names) == 0 || slices.ContainsFunc(f.namedRows, func(applies rowTest) bool { return applies(row) }) {
		return true
	}
	if f.resourceType != "" && row[0] != f.resourceType {
		return false
	}

	// There are named partitions only if the rows start with a topic and a partition number.
	const topicCell, partitionCell = 0, 1
	for _, named := range f.namedPartitions {
		if row[topicCell] == named.Topic && row[partitionCell] == named.Partition {
			return true
		}
	}

	return slices.ContainsFunc(f.Names, func(name string) bool {
		return rowHasName(row, name) || f.rowHasUser(row, name)
	})
}

// rowHasUser reports whether row has a user that matches pattern, as a name or as a principal.
func (f *Filter) rowHasUser(row []any, pattern string) bool {
	matches := func(user string) bool { return selector.MatchUser(pattern, user) }
	return slices.ContainsFunc(f.userCells, func(i int) bool {
		switch cell := row[i].(type) {
		case string:
			return matches(cell)
		case []string:
			return slices.ContainsFunc(cell, matches)
		}
		return false
	})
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
	if topic := topicWithID(img, s); topic != nil {
		return topic.Name
	}
	return s
}

// topicWithID returns the topic whose ID is s, or nil.
func topicWithID(img *image.Image, s string) *image.Topic {
	id, err := clusterid.Parse(s)
	if err != nil {
		return nil
	}
	return img.Topics.ByID(id)
}
