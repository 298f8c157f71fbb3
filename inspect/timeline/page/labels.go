package page

// This file gives the copies of a log short names for the HTML page.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// label returns a phrase such as "nodes 2, 3" for the named copies. A copy without a node ID is
// represented by its shortened path.
func label(t *timeline.Timeline, names []string) string {
	var ids []int32
	var labels []string
	for _, name := range names {
		if id, ok := t.NodeIDs[name]; ok {
			ids = append(ids, id)
		} else {
			labels = append(labels, newPathShortener(t.Copies).Replace(name))
		}
	}

	slices.Sort(ids)
	labels = append(sliceutil.Map(ids, func(id int32) string { return fmt.Sprint(id) }), labels...)
	list := strings.Join(labels, ", ")
	switch len(ids) {
	case 0:
		return list
	case 1:
		return "node " + list
	}
	return "nodes " + list
}

// newPathShortener returns a replacer that abbreviates the common parent directory of the named
// copies. Addresses remain complete.
func newPathShortener(names []string) *strings.Replacer {
	const minParentLength = 16 // a path such as /var/lib/kafka is short enough

	paths := sliceutil.Reject(names, func(name string) bool { return strings.Contains(name, ":") })
	var parent string
	for i, path := range paths {
		if i == 0 {
			parent = path
		}
		for parent != "" && !strings.HasPrefix(path, parent+"/") {
			parent = parent[:max(0, strings.LastIndex(parent, "/"))]
		}
	}

	var pairs []string
	if len(parent) >= minParentLength {
		for _, path := range paths {
			pairs = append(pairs, path, "…"+strings.TrimPrefix(path, parent))
		}
	}
	return strings.NewReplacer(pairs...)
}
