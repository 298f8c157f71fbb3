//go:build linux

package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// An operation is a request, a connection or an access to a file. Operations run concurrently, so
// they have no global order.
type operation struct {
	target     string // a server or a path
	kind       string // an API key, "connect", "open" or "stat"
	occurrence int    // counts the operations with this target and kind, from 1
	isOnFile   bool
}

func (o operation) String() string { return fmt.Sprintf("%s %s #%d", o.kind, o.target, o.occurrence) }

// An extent selects the operations that fail after the first one.
type extent string

const (
	once        extent = "once"
	sameTarget  extent = "and then everything on that target"
	sameKind    extent = "and then every operation of that kind"
	allRequests extent = "and then every request"
)

// A failure makes an operation fail. Requests have a fate, and files an error.
type failure struct {
	first  operation
	extent extent
	fate   simulate.Fate
	err    error
}

func (f failure) String() string {
	how := fmt.Sprint(f.err)
	switch f.fate {
	case simulate.TimesOut:
		how = "timeout"
	case simulate.Breaks:
		how = "broken connection"
	}
	return fmt.Sprintf("%s fails (%s) %s", f.first, how, f.extent)
}

// failuresOf returns the ways in which the operations can fail. The basic ones make each operation
// fail once, and each kind of request permanently. Their requests time out or break in turn.
func failuresOf(operations []operation) (basic, others []failure) {
	fates := []simulate.Fate{simulate.TimesOut, simulate.Breaks}
	seenKinds := map[string]bool{}
	for i, op := range operations {
		if op.isOnFile {
			basic = append(basic, failure{first: op, extent: once, err: syscall.EIO})
			others = append(others, failure{first: op, extent: sameTarget, err: syscall.EIO})
			if op.occurrence == 1 {
				others = append(others, failure{first: op, extent: sameTarget, err: syscall.EACCES})
			}
			continue
		}

		for _, extent := range []extent{once, sameTarget, sameKind, allRequests} {
			f := failure{first: op, extent: extent, fate: fates[i%2]}
			if extent == once || extent == sameKind && !seenKinds[op.kind] {
				basic = append(basic, f)
			} else {
				others = append(others, f)
			}
			others = append(others, failure{first: op, extent: extent, fate: fates[(i+1)%2]})
		}
		seenKinds[op.kind] = true
	}
	return basic, others
}

// spreadsTo reports whether a later operation fails too.
func (f failure) spreadsTo(later operation) bool {
	switch f.extent {
	case sameTarget:
		return later.target == f.first.target
	case sameKind:
		return later.kind == f.first.kind
	case allRequests:
		return !later.isOnFile
	default:
		return false
	}
}

// A saboteur records the operations of one run of a command, and applies a failure to them.
type saboteur struct {
	failure failure // nothing fails if it is zero

	mu        sync.Mutex
	counts    map[operation]int // the keys have no occurrence
	hasFailed bool
}

// fails records an operation, and reports whether it must fail.
func (s *saboteur) fails(op operation) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counts == nil {
		s.counts = map[operation]int{}
	}
	s.counts[op]++
	op.occurrence = s.counts[op]

	if op == s.failure.first {
		s.hasFailed = true
		return true
	}
	return s.hasFailed && s.failure.spreadsTo(op)
}

func (s *saboteur) fateOfRequest(id int32, key kmsg.Key) simulate.Fate {
	kind := key.Name()
	if key == simulate.Connect {
		kind = "connect"
	}
	if s.fails(operation{target: fmt.Sprint("node ", id), kind: kind}) {
		return s.failure.fate
	}
	return simulate.Answered
}

func (s *saboteur) errorOfFile(kind, path string) error {
	if s.fails(operation{target: path, kind: kind, isOnFile: true}) {
		return s.failure.err
	}
	return nil
}

// operations returns the recorded operations in a fixed order. Of a request that is repeated while a
// command polls, it returns only the first and the last occurrences.
func (s *saboteur) operations() []operation {
	const firstCount, lastCount = 4, 2

	s.mu.Lock()
	defer s.mu.Unlock()
	var operations []operation
	for op, count := range s.counts {
		for op.occurrence = 1; op.occurrence <= count; op.occurrence++ {
			if op.isOnFile || op.occurrence <= firstCount || op.occurrence > count-lastCount {
				operations = append(operations, op)
			}
		}
	}
	slices.SortFunc(operations, func(a, b operation) int {
		return cmp.Or(strings.Compare(a.target, b.target), strings.Compare(a.kind, b.kind), a.occurrence-b.occurrence)
	})
	return operations
}
