package copies_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/testkit/raft"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestSharedPrints compares copies whose batches share prints, as in a large log, and gets what it gets from each batch.
func TestSharedPrints(t *testing.T) {
	diverged := 0
	rapid.Check(t, func(rt *rapid.T) {
		q := raft.New(3, 1, false)
		q.Run(rt, 60)
		var logs []*metalog.Log
		for _, d := range q.Disks(rt, t, true) {
			logs = append(logs, d.Log)
		}
		each, shared := agreements(rt, logs, 1<<14), agreements(rt, logs, rapid.IntRange(1, 4).Draw(rt, "prints"))
		for i := range each {
			if each[i] != shared[i] {
				rt.Fatalf("pair %d: batch by batch %+v, with shared prints %+v", i, each[i], shared[i])
			}
			if each[i].Diverged {
				diverged++
			}
		}
	})
	if diverged == 0 {
		t.Error("no copies diverged: the test shows nothing")
	}
}

func agreements(rt *rapid.T, logs []*metalog.Log, few int) []copies.Agreement {
	defer copies.SetFewPrints(few)()
	all, err := copies.Read(logs)
	if err != nil {
		rt.Fatal(err)
	}
	var list []copies.Agreement
	for _, a := range all {
		for _, b := range all {
			list = append(list, copies.Agree(a, b))
		}
	}
	return list
}
