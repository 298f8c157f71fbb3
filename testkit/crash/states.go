package crash

import (
	"bytes"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
)

// States returns the states in which a power failure at this moment could leave the disk.
// Each is a separate Disk on which all data is durable.
//
// If there are more than limit states, the result is a sample of that size. It has the
// state that loses all unsynced changes, the state that keeps them all, and random states
// that depend on seed.
func (d *Disk) States(limit int, seed uint64) iter.Seq[*Disk] {
	if d.estimateStates(limit+1) <= limit {
		return slices.Values(d.allStates())
	}

	states := []*Disk{d.crash(loseChange), d.crash(keepChange)}
	random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // the sample must be reproducible
	for len(states) < limit {
		states = append(states, d.crash(random.IntN))
	}
	return slices.Values(states)
}

// estimateStates returns an estimate of the number of states, but at most ceiling, which
// prevents overflow. It multiplies the options of all choices that arise when every change
// is kept.
func (d *Disk) estimateStates(ceiling int) int {
	count := 1
	d.crash(func(options int) int {
		count = min(count*options, ceiling)
		return keepChange(options)
	})
	return count
}

// allStates returns the state for every sequence of choices.
func (d *Disk) allStates() []*Disk {
	var choices odometer
	states := []*Disk{d.crash(choices.choose)}
	for choices.advance() {
		states = append(states, d.crash(choices.choose))
	}
	return states
}

// A chooser decides how much of one unsynced change survives. It returns a number below
// options, where 0 loses the whole change and the highest number keeps it.
type chooser func(options int) int

// loseChange and keepChange are the choosers that always pick one of the extremes.
func loseChange(int) int         { return 0 }
func keepChange(options int) int { return options - 1 }

// crash returns the state after a power failure in which choose decides what survives.
func (d *Disk) crash(choose chooser) *Disk {
	state := New()
	state.root = d.root.crash(choose, map[*node]*node{})
	return state
}

// crash returns what survives of n. A lost rename can leave a node with two names, so
// survivors remembers the result for each node that has been visited.
func (n *node) crash(choose chooser, survivors map[*node]*node) *node {
	if survivor := survivors[n]; survivor != nil {
		return survivor
	}

	if !n.isDir {
		data := n.survivingData(choose)
		survivors[n] = &node{perm: n.perm, data: data, syncedData: data}
		return survivors[n]
	}

	survivor := newDir(n.perm)
	survivors[n] = survivor

	// An update is atomic, so it is either lost or kept.
	const updateOptions = 2
	entries := maps.Clone(n.syncedEntries)
	for _, update := range n.pending {
		if choose(updateOptions) == keepChange(updateOptions) {
			update.applyTo(entries)
		}
	}

	// The names are sorted because the odometer needs the choices in a fixed order.
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		survivor.entries[name] = entries[name].crash(choose, survivors)
	}
	survivor.syncedEntries = maps.Clone(survivor.entries)
	return survivor
}

// survivingData returns the contents of a file after a power failure. A file with unsynced
// changes has its old contents, is empty, or has half or all of its new contents.
func (n *node) survivingData(choose chooser) []byte {
	if bytes.Equal(n.data, n.syncedData) {
		return n.data
	}
	options := [][]byte{n.syncedData, nil, n.data[:len(n.data)/2], n.data}
	return options[choose(len(options))]
}

// odometer enumerates all sequences of choices, where earlier choices may determine which
// later ones arise. The zero value is at the first sequence.
type odometer struct {
	digits []digit
	next   int // index of the digit that choose returns next
}

// digit is one choice in a sequence.
type digit struct {
	value   int // the current choice
	options int // the number of possible values
}

// choose is a [chooser] that returns the next choice of the current sequence.
func (o *odometer) choose(options int) int {
	if o.next == len(o.digits) {
		o.digits = append(o.digits, digit{options: options})
	}
	value := o.digits[o.next].value
	o.next++
	return value
}

// advance moves to the next sequence, and reports whether there is one.
func (o *odometer) advance() bool {
	o.next = 0

	// Increment the last digit that has options left. The digits after it are dropped,
	// because the new value may lead to different choices.
	for i := len(o.digits) - 1; i >= 0; i-- {
		o.digits[i].value++
		if o.digits[i].value < o.digits[i].options {
			return true
		}
		o.digits = o.digits[:i]
	}
	return false
}
