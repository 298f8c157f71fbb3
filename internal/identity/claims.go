package identity

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Authority ranks the sources of an ID. A source outweighs any number of lower ones.
type Authority int

// The sources, from the least to the most credible.
const (
	UnusedSource      Authority = iota // a setting, or a disk that has only been formatted
	UsedDisk                           // a disk with which a node has run in a cluster
	UsedController                     // such a disk of a controller
	RunningController                  // the answer of a controller
)

// A Claim is the value of an ID according to one source.
type Claim[T comparable] struct {
	Value     T
	Origin    string // such as "node 2" or the path of a log directory
	Authority Authority
}

// Claims are all statements about one ID.
type Claims[T comparable] []Claim[T]

// byValue groups the claims that agree. The most credible group is first: the one with the highest
// authority, then the largest, then the earliest.
func (c Claims[T]) byValue() [][]Claim[T] {
	highest := func(group []Claim[T]) Authority {
		return slices.Max(sliceutil.Map(group, func(one Claim[T]) Authority { return one.Authority }))
	}
	groups := sliceutil.GroupBy([]Claim[T](c), func(one Claim[T]) T { return one.Value })
	slices.SortStableFunc(groups, func(a, b []Claim[T]) int {
		return cmp.Or(cmp.Compare(highest(b), highest(a)), cmp.Compare(len(b), len(a)))
	})
	return groups
}

// Disagree reports whether the claims have more than one value.
func (c Claims[T]) Disagree() bool { return len(c.byValue()) > 1 }

// Prevailing returns the most credible value. c must not be empty.
func (c Claims[T]) Prevailing() T { return c.byValue()[0][0].Value }

// Evidence returns a line such as "node ID 1: /a and /b" for each value, with the odd one out last.
func (c Claims[T]) Evidence(label string) []string {
	var lines []string
	for _, group := range c.byValue() {
		origins := sliceutil.Map(group, func(one Claim[T]) string { return one.Origin })
		lines = append(lines, fmt.Sprintf("%s %v: %s", label, group[0].Value, text.And(origins)))
	}
	return lines
}
