// Package seeded runs a property test on the same random cases every time.
//
// A test that requires its generator to reach every outcome needs this. With a new seed for each
// run, a rare outcome is sometimes missed, and the test fails although nothing has changed.
package seeded

import (
	"flag"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

// seedsPerRound separates the rounds, because rapid increments the seed for each case.
const seedsPerRound = 1 << 32

// Check calls [rapid.Check] once for each round. To try other cases, or to repeat a failure, pass
// -rapid.seed. The seed is global to the process, so the test must not be parallel.
func Check(t *testing.T, rounds int, property func(*rapid.T)) {
	t.Helper()
	seedFlag := flag.Lookup("rapid.seed").Value
	setSeed := func(seed uint64) {
		if err := seedFlag.Set(strconv.FormatUint(seed, 10)); err != nil {
			t.Fatal(err)
		}
	}
	requested, err := strconv.ParseUint(seedFlag.String(), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	defer setSeed(requested)

	first := max(requested, 1) // 0 selects a random seed
	for round := range uint64(rounds) {
		setSeed(first + round*seedsPerRound)
		rapid.Check(t, property)
	}
}

// CheckOutcomes runs property for the given number of rounds. It then fails the test unless
// property has returned each of the wanted outcomes at least once.
func CheckOutcomes[O comparable](t *testing.T, rounds int, property func(*rapid.T) []O, wanted ...O) {
	t.Helper()
	counts := map[O]int{}
	Check(t, rounds, func(rt *rapid.T) {
		for _, got := range property(rt) {
			counts[got]++
		}
	})

	t.Log(counts)
	for _, want := range wanted {
		if counts[want] == 0 {
			t.Errorf("no generated input had the outcome \"%v\"", want)
		}
	}
}
