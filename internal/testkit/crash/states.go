package crash

import (
	"bytes"
	"io/fs"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
)

// States gives the states a power cut now may leave, each a file system of its own that has settled. Where there are more
// than limit of them, the one that loses everything, the one that keeps everything, and a sample of the others drawn with
// seed are given.
func (c *Disk) States(limit int, seed uint64) iter.Seq[*Disk] {
	total := 1
	kept := c.after(func(ways int) int {
		total = min(total*ways, limit+1)
		return ways - 1
	})
	if total <= limit {
		var all []*Disk
		for o := (odometer{}); len(all) == 0 || o.turn(); {
			all = append(all, c.after(o.choose))
		}
		return slices.Values(all)
	}
	random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // the same sample in every run
	states := []*Disk{c.after(func(int) int { return 0 }), kept}
	for len(states) < limit {
		states = append(states, c.after(random.IntN))
	}
	return slices.Values(states)
}

// odometer goes through all combinations of choices.
type odometer struct {
	chosen, ways []int
	at           int
}

// choose returns the next choice of this combination, out of so many ways.
func (o *odometer) choose(ways int) int {
	if o.at == len(o.chosen) {
		o.chosen, o.ways = append(o.chosen, 0), append(o.ways, ways)
	}
	o.at++
	return o.chosen[o.at-1]
}

// turn goes on to the next combination; false after the last one.
func (o *odometer) turn() bool {
	o.at = 0
	for last := len(o.chosen) - 1; last >= 0; last-- {
		if o.chosen[last]++; o.chosen[last] < o.ways[last] {
			return true
		}
		o.chosen, o.ways = o.chosen[:last], o.ways[:last]
	}
	return false
}

// after returns the state that a power cut leaves. Of everything that is not durable, choose decides what becomes of it: its last way keeps
// all of it, and 0 loses all.
func (c *Disk) after(choose func(ways int) int) *Disk {
	state := New()
	state.root = c.root.after(choose, map[*node]*node{})
	return state
}

// after returns what is left of a node. One that has two names, because a rename was lost, is still one.
func (n *node) after(choose func(ways int) int, done map[*node]*node) *node {
	if done[n] != nil {
		return done[n]
	}
	left := newDir(n.perm)
	done[n] = left
	if !n.dir {
		left.dir, left.data = false, n.data
		if !bytes.Equal(n.data, n.durable) {
			left.data = [][]byte{n.durable, nil, n.data[:len(n.data)/2], n.data}[choose(4)]
		}
		left.durable = left.data
		return left
	}
	entries := maps.Clone(n.settled)
	for _, pending := range n.pending {
		if choose(2) == 1 {
			applyChange(entries, pending)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		left.entries[name] = entries[name].after(choose, done)
	}
	left.settled = maps.Clone(left.entries)
	return left
}

// Operation is one thing asked of a file system.
type Operation struct {
	Name string // the operation, such as "rename"
	Path string // what it was asked of; of a rename, the old path
}

// Fault makes one operation of a [Disk] fail, or several.
type Fault struct {
	Errno error // the error
	At    int   // the number of the operation that fails, from 1; 0 fails none
	// Stuck fails every operation from At on as well, as a disk does that is gone; otherwise the fault passes.
	Stuck bool
	Alike bool        // keeps a stuck fault to operations of the name of the first that failed
	Trace []Operation // what was asked for so far, the failed operation included
}

// fail notes an operation and returns its error when it is one to fail.
func (f *Fault) fail(name, path string) error {
	if f == nil {
		return nil
	}
	f.Trace = append(f.Trace, Operation{name, path})
	switch {
	case f.At == 0, len(f.Trace) < f.At:
		return nil
	case len(f.Trace) > f.At && (!f.Stuck || f.Alike && name != f.Trace[f.At-1].Name):
		return nil
	}
	return &fs.PathError{Op: name, Path: path, Err: f.Errno}
}

// Failed returns the operation that failed, and whether the run came that far.
func (f *Fault) Failed() (Operation, bool) {
	if f.At == 0 || f.At > len(f.Trace) {
		return Operation{}, false
	}
	return f.Trace[f.At-1], true
}
