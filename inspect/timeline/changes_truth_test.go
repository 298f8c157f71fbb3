package timeline_test

// This file checks the old and new values of events against the states of the complete log.

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/clusterlog"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// A claim is what an event states about one field. The values have the types that JSON decodes to.
type claim struct {
	first, last int64 // the offsets of the event
	path        string
	operation   tree.Operation
	tree.FieldChange
}

func (c claim) String() string {
	return fmt.Sprintf("offsets %d to %d: %s %s %+v", c.first, c.last, c.operation, c.path, c.FieldChange)
}

func (c claim) covers(offset int64) bool { return c.first <= offset && offset <= c.last }

// isTrue reports whether c describes the step from one state to the next.
func (c claim) isTrue(before, after *image.Image) bool {
	oldNode := tree.Root(before).Find(c.path)
	newNode := tree.Root(after).Find(c.path)
	switch {
	case c.operation == tree.Added && oldNode != nil, c.operation == tree.Removed && newNode != nil:
		return false
	case c.IsOldUnknown:
		return hasValue(newNode, c.Name, c.New)
	default:
		return hasValue(oldNode, c.Name, c.Old) && hasValue(newNode, c.Name, c.New)
	}
}

// hasValue reports whether a field of node, which may be nil, has the JSON form want.
func hasValue(node *tree.Node, name string, want any) bool {
	field, _ := sliceutil.Find(node.Fields(), func(f tree.Field) bool { return f.Name == name })
	const showSecrets = true
	encoded, err := json.Marshal(field.DisplayValue(showSecrets))

	var got any
	return err == nil && json.Unmarshal(encoded, &got) == nil && reflect.DeepEqual(got, want)
}

// readClaims returns the claims in the JSON output for log. A removal without fields claims that the old
// value is unknown.
func readClaims(t *testing.T, log *metalog.Log, opts timeline.Options) []claim {
	t.Helper()
	opts.Range = metalog.Whole()
	opts.ListsChanges = true
	opts.ShowSecrets = true
	events, err := timeline.Read([]*metalog.Log{log}, opts)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := timeline.WriteJSONLines(&out, events); err != nil {
		t.Fatal(err)
	}

	var claims []claim
	for line := range strings.Lines(out.String()) {
		var e timeline.Event
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatal(err)
		}
		for _, change := range e.Changes {
			if len(change.Fields) == 0 && change.Operation == tree.Removed {
				change.Fields = []tree.FieldChange{{IsOldUnknown: true}}
			}
			for _, path := range expandPartitions(change.Path) {
				for _, field := range change.Fields {
					claims = append(claims, claim{e.Offset, e.LastOffset, path, change.Operation, field})
				}
			}
		}
	}
	return claims
}

// expandPartitions returns a path for each partition in a path such as /topics/byName/orders/0-2,5.
func expandPartitions(path string) []string {
	slash := strings.LastIndexByte(path, '/')
	const slashesInPartitionPath = 4
	if !tree.IsAtOrBelow(path, "/topics") || strings.Count(path, "/") != slashesInPartitionPath {
		return []string{path}
	}

	var paths []string
	for part := range strings.SplitSeq(path[slash+1:], ",") {
		var first, last int
		if count, _ := fmt.Sscanf(part, "%d-%d", &first, &last); count < 2 {
			paths = append(paths, path[:slash+1]+part)
			continue
		}
		for number := first; number <= last; number++ {
			paths = append(paths, path[:slash+1]+strconv.Itoa(number))
		}
	}
	return paths
}

// forEachTransition calls visit with the states before and after each record of a complete log.
func forEachTransition(t *testing.T, log *metalog.Log, visit func(offset int64, before, after *image.Image)) {
	t.Helper()
	before := image.NewBuilder(image.Options{})
	after := image.NewBuilder(image.Options{})
	for step, err := range log.Replay(metalog.Since(0), metalog.AllNoOps()) {
		if err != nil {
			t.Fatal(err)
		}
		after.Step(step)
		if !step.InSnapshot() {
			visit(step.Offset, before.Image(), after.Image())
		}
		before.Step(step)
	}
}

// checkClaims checks that each claim is true for one of the records of its event.
func checkClaims(t *testing.T, complete *metalog.Log, claims []claim) {
	t.Helper()
	if len(claims) == 0 {
		t.Error("no event has changes")
	}
	unproven := slices.Clone(claims)
	forEachTransition(t, complete, func(offset int64, before, after *image.Image) {
		isProven := func(c claim) bool { return c.covers(offset) && c.isTrue(before, after) }
		unproven = slices.DeleteFunc(unproven, isProven)
	})
	for _, c := range unproven {
		t.Errorf("the complete log contradicts %v", c)
	}
}

// checkNothingIsOmitted checks that the events of a complete log list the required fields that their
// records change.
func checkNothingIsOmitted(
	t *testing.T, complete *metalog.Log, claims []claim, isRequired func(change tree.Change, field string) bool,
) {
	t.Helper()
	forEachTransition(t, complete, func(offset int64, before, after *image.Image) {
		listed := sliceutil.Filter(claims, func(c claim) bool { return c.covers(offset) })
		for _, change := range tree.Diff(before, after) {
			for _, field := range change.Fields {
				isListed := slices.ContainsFunc(listed, func(c claim) bool {
					return c.path == change.Path && c.Name == field.Name
				})
				if !isListed && isRequired(change, field.Name) {
					t.Errorf("offset %d: no event lists %s %+v", offset, change.Path, field)
				}
			}
		}
	})
}

func TestChangesAreTrue(t *testing.T) {
	for seed := range uint64(sampling.Repetitions(24)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			history := clusterlog.New(seed)
			complete := history.Complete(t)
			for _, opts := range []timeline.Options{{}, timeline.DefaultOptions()} {
				claims := readClaims(t, complete, opts)
				checkClaims(t, complete, claims)
				checkNothingIsOmitted(t, complete, claims, func(_ tree.Change, field string) bool {
					return field != "leaderEpoch" && field != "partitionEpoch"
				})
				for range 3 {
					checkClaims(t, complete, readClaims(t, history.Retained(t), opts))
				}
			}
		})
	}
}

func TestChangesOfARealClusterAreTrue(t *testing.T) {
	log := quorumLog(t)
	checkClaims(t, log, readClaims(t, log, timeline.DefaultOptions()))
}

// The timeline of a partition lists every change of that partition, including its leader epoch.
func TestChangesOfAPartitionAreComplete(t *testing.T) {
	opts := timeline.Options{}
	opts.Partition = new(int32(0))
	check := func(t *testing.T, log *metalog.Log) {
		claims := readClaims(t, log, opts)
		checkClaims(t, log, claims)
		checkNothingIsOmitted(t, log, claims, func(change tree.Change, field string) bool {
			isSelected := tree.IsAtOrBelow(change.Path, "/topics/byName") && strings.HasSuffix(change.Path, "/0")
			isOmitted := field == "partitionEpoch" || field == "directories" && change.Operation == tree.Added
			return isSelected && !isOmitted
		})
	}

	check(t, quorumLog(t))
	for seed := range uint64(sampling.Repetitions(24)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			history := clusterlog.New(seed)
			complete := history.Complete(t)
			check(t, complete)

			// The retained records may not concern the partition, and checkClaims requires a claim.
			if claims := readClaims(t, history.Retained(t), opts); len(claims) > 0 {
				checkClaims(t, complete, claims)
			}
		})
	}
}
