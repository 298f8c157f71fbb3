// Package views lists the resources in the cluster metadata, such as topics, brokers and ACLs.
//
// A [View] defines the columns of a list and derives its rows from an image. [View.Select] applies a
// [Filter]. The rows are never stored, because there can be millions: [View.WriteTable] and
// [View.Objects] read them from a [RowSource].
package views

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A View is a list of cluster resources. Its rows can be written as a table or as JSON objects.
type View struct {
	Name string // a plural noun that identifies the view
	Noun string // the plural noun that messages use for the rows

	Columns []Column

	// Rows calls add for each row, without regard to [Filter.Names]. The cells are valid only during the call.
	Rows func(img *image.Image, f *Filter, add func(row ...any))

	// rowsApplyingTo selects the rows that apply to a name without having it in a cell, such as defaults
	// and wildcards. It can be nil.
	rowsApplyingTo func(img *image.Image, f *Filter, name string) rowTest

	NeedsPartitions bool // the rows depend on the partitions of topics
	ListsPartitions bool // each row starts with a topic name and a partition number
	ListsACLs       bool // [Filter.Topic] and [Filter.User] select the ACLs that apply to them

	HasTopicFilter      bool // [Filter.Topic] selects the rows of existing topics
	HasPartitionFilters bool // [Filter.Broker] and [Filter.Required] select rows by their partitions
}

// A Column is one of the values in each row of a view.
type Column struct {
	Heading string // in a table
	Key     string // in a JSON object

	hasUsers bool // the cells have user names or principals

	// hasDirectories is true if the cells point to lists of directory IDs. Their text is built only when it
	// is needed. The column is shown in spite of wideOnly if [TableOptions.ShowsDirectories] is set.
	hasDirectories bool

	// fromBroker is the answer of a broker that has the values. By default, only the metadata log has
	// them, and the cells are empty if the state comes from a broker.
	fromBroker BrokerAnswers

	// These fields apply if the table is too wide for the terminal; see [table.Column].
	HideOrder int
	IsElastic bool

	// wideOnly hides the column unless [TableOptions.IsWide] is set, so that the default table fits
	// in 120 columns.
	wideOnly bool

	// describesReassignment hides the column unless [TableOptions.ShowsReassignments] is set.
	// Its cells are empty for a partition that is not being reassigned.
	describesReassignment bool
}

// BrokerAnswers is a set of the answers from which a state is built if only a broker can be queried.
type BrokerAnswers int

// The answers of a broker. Each but the first can fail by itself.
const (
	BasicState BrokerAnswers = 1 << iota // the nodes, the features, and the leaders and replicas
	Reassignments
	EligibleLeaders
	TopicConfigs
)

// A RowSource calls visit for each selected row of a view. It can be called repeatedly.
type RowSource func(visit func(row []any))

// A Selection is the rows of a view that pass a filter.
type Selection struct {
	view    *View
	img     *image.Image
	filter  *Filter
	named   []rowTest // one for each of filter.Names
	hasRows bool
}

// Select returns the rows of v that pass f. It replaces the topic IDs in f with topic names.
func (v *View) Select(img *image.Image, f *Filter) *Selection {
	s := &Selection{view: v, img: img, filter: f}
	f.Topic = resolveTopicID(img, f.Topic)
	for i, name := range f.Names {
		f.Names[i] = resolveTopicID(img, name)
		if v.ListsPartitions && isDirectoryIn(img, f.Names[i]) {
			f.directories = append(f.directories, f.Names[i])
		}
		s.named = append(s.named, v.rowsNamed(img, f, f.Names[i]))
	}
	return s
}

// Rows is a [RowSource].
func (s *Selection) Rows(visit func(row []any)) {
	s.view.Rows(s.img, s.filter, func(row ...any) {
		if len(s.named) == 0 || slices.ContainsFunc(s.named, func(matches rowTest) bool { return matches(row) }) {
			s.hasRows = true
			visit(row)
		}
	})
}

// HasRows reports whether an earlier call of [Selection.Rows] has found a row.
func (s *Selection) HasRows() bool { return s.hasRows }

// UnmatchedNames returns the names that select no row. It ignores the other filters,
// because the name of a healthy topic is not a mistake in a search for offline partitions.
func (s *Selection) UnmatchedNames() []string {
	unfiltered := NewFilter()
	unfiltered.RevealsSecrets = s.filter.RevealsSecrets
	unfiltered.IsUnderMinISR = s.filter.IsUnderMinISR

	isMatched := map[string]bool{}
	for _, name := range s.filter.directories {
		isMatched[name] = true // an empty directory is not a mistake either
	}
	s.view.Rows(s.img, &unfiltered, func(row ...any) {
		for i, name := range s.filter.Names {
			if !isMatched[name] && s.named[i](row) {
				isMatched[name] = true
			}
		}
	})
	return sliceutil.Reject(s.filter.Names, func(name string) bool { return isMatched[name] })
}

// HasUserFilter reports whether [Filter.User] applies to v.
func (v *View) HasUserFilter() bool {
	return v.ListsACLs || slices.ContainsFunc(v.Columns, func(c Column) bool { return c.hasUsers })
}

// BrokerCanSupply reports whether the rows can come from a broker instead of the metadata log.
func (v *View) BrokerCanSupply() bool {
	return slices.ContainsFunc(v.Columns, func(c Column) bool { return c.fromBroker != 0 })
}

// LimitedTo returns a copy of v whose rows have values only in the columns that the answers supply.
func (v *View) LimitedTo(answers BrokerAnswers) *View {
	partial := *v
	partial.Rows = func(img *image.Image, f *Filter, add func(row ...any)) {
		v.Rows(img, f, func(row ...any) {
			for i, column := range v.Columns {
				if column.fromBroker&answers == 0 {
					row[i] = nil
				}
			}
			add(row...)
		})
	}
	return &partial
}

// TopicSelectors returns the arguments that can only mean a topic.
func (v *View) TopicSelectors(f *Filter) []string {
	switch {
	case !v.HasTopicFilter:
		return nil
	case v.NeedsPartitions:
		return append([]string{f.Topic}, sliceutil.Reject(f.Names, f.IsDirectory)...)
	default: // in the list of configurations, a name is usually a key
		return []string{f.Topic}
	}
}

// Objects returns the rows as JSON objects with sorted keys. Empty cells are omitted.
func (v *View) Objects(rows RowSource) encode.Items {
	keys := v.Keys()
	var sortedColumns []int // the indexes of the columns, in the order of their keys
	for _, key := range slices.Sorted(slices.Values(keys)) {
		sortedColumns = append(sortedColumns, slices.Index(keys, key))
	}

	var directories directoryFormatter
	return func(addItem func(any)) {
		rows(func(row []any) {
			addItem(encode.Members(func(addMember func(string, any)) {
				for _, i := range sortedColumns {
					if row[i] != nil {
						addMember(keys[i], directories.format(row[i]))
					}
				}
			}))
		})
	}
}

// Keys returns the JSON key of each column.
func (v *View) Keys() []string {
	return sliceutil.Map(v.Columns, func(c Column) string { return c.Key })
}
