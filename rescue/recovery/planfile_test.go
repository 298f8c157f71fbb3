package recovery

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// encodePlan returns the JSON encoding of a plan or of its generic representation.
func encodePlan(tb testing.TB, plan any) []byte {
	tb.Helper()
	data, err := json.Marshal(plan)
	if err != nil {
		tb.Fatal(err)
	}
	return data
}

// storedPlan returns a plan that an earlier build wrote. See testdata/plans/README.md.
func storedPlan(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("..", "..", "testdata", "plans", name+".report.json"))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestStoredPlansStillVerify(t *testing.T) {
	names := []string{"legacy-static", "legacy-dynamic", "hash-version-1"}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			if _, err := ParsePlan(storedPlan(t, name)); err != nil {
				t.Errorf("ParsePlan() = %v, want no error; if you added a field to the plan, tag it omitzero", err)
			}
		})
	}
}

// changeEachValue changes one number, string or boolean below value at a time, and calls
// visit with its path while the change is in place. set replaces value in its parent.
// Paths omit array indexes.
func changeEachValue(path string, value any, set func(any), visit func(path string)) {
	switch value := value.(type) {
	case map[string]any:
		for key, member := range value {
			changeEachValue(path+"/"+key, member, func(changed any) { value[key] = changed }, visit)
		}
		return
	case []any:
		for i, element := range value {
			changeEachValue(path, element, func(changed any) { value[i] = changed }, visit)
		}
		return
	case float64:
		set(value + 1)
	case string:
		set(value + "x")
	case bool:
		set(!value)
	default:
		return
	}
	visit(path)
	set(value)
}

func TestParsePlanRejectsEveryChangedValue(t *testing.T) {
	// displayOnly matches the paths that no hash covers, such as /out and /steps/title.
	const displayOnly = `^/(out$|warnings$|steps/|brokers/|copies/inUse$|nodes/running$)`
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
	fresh := mustPlan(t, opts, dynamicQuorumOfThree()...)

	tests := []struct {
		name      string
		data      []byte
		uncovered string // matches the paths that the hash does not cover
	}{
		{name: "new", data: encodePlan(t, fresh), uncovered: displayOnly},
		{name: "hash version 1", data: storedPlan(t, "hash-version-1"), uncovered: displayOnly},
		{name: "legacy", data: storedPlan(t, "legacy-dynamic"), uncovered: displayOnly + `|^/(nodes|isrBefore)/`},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var document map[string]any
			if err := json.Unmarshal(test.data, &document); err != nil {
				t.Fatal(err)
			}
			if _, err := ParsePlan(encodePlan(t, document)); err != nil {
				t.Fatalf("ParsePlan(plan with sorted keys) = %v, want no error", err)
			}

			uncovered := regexp.MustCompile(test.uncovered)
			changeEachValue("", document, nil, func(path string) {
				if _, err := ParsePlan(encodePlan(t, document)); err == nil && !uncovered.MatchString(path) {
					t.Errorf("ParsePlan accepted a plan in which %s was changed", path)
				}
			})
		})
	}
}

func TestParsePlanErrors(t *testing.T) {
	valid := string(storedPlan(t, "hash-version-1"))
	replace := func(from, to string) string { return strings.Replace(valid, from, to, 1) }

	tests := []struct {
		name string
		data string
		want error
	}{
		{
			name: "newer plan version",
			data: replace(`"version": 3`, `"version": `+strconv.Itoa(planVersion+1)),
			want: ErrUnsupportedPlan,
		},
		{
			name: "newer plan with other types",
			data: `{"version": 4, "hash": {}, "nodes": 3}`,
			want: ErrUnsupportedPlan,
		},
		{
			name: "newer hash version",
			data: replace(`"hashVersion": 1`, `"hashVersion": 4`),
			want: ErrUnsupportedPlan,
		},
		{
			name: "withdrawn hash version",
			data: replace(`"hashVersion": 1`, `"hashVersion": 2`),
			want: ErrUnsupportedPlan,
		},
		{
			name: "hash version removed",
			data: replace(`"hashVersion": 1,`, ""),
			want: ErrModifiedPlan,
		},
		{
			name: "hash removed",
			data: replace(`"hash":`, `"other":`),
			want: ErrModifiedPlan,
		},
		{
			name: "another report",
			data: `{"version": 1, "restored": true}`,
			want: ErrNotPlan,
		},
		{
			name: "another program's report",
			data: `[1, 2]`,
			want: ErrNotPlan,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if _, err := ParsePlan([]byte(test.data)); !errors.Is(err, test.want) {
				t.Errorf("ParsePlan() = %v, want %v", err, test.want)
			}
		})
	}
}

// TestDamagedPlanIsStillAPlan checks that a damaged plan is not mistaken for another kind of
// file, which callers would skip.
func TestDamagedPlanIsStillAPlan(t *testing.T) {
	valid := string(storedPlan(t, "hash-version-1"))
	tests := map[string]string{
		"empty":                      "",
		"truncated in the first key": valid[:10],
		"truncated later":            valid[:1000],
		"version of the wrong type":  strings.Replace(valid, `"version": 3`, `"version": "3"`, 1),
	}
	for name, data := range tests {
		t.Run(name, func(t *testing.T) {
			if _, err := ParsePlan([]byte(data)); err == nil || errors.Is(err, ErrNotPlan) {
				t.Errorf("ParsePlan(%.40q) = %v, want an error other than ErrNotPlan", data, err)
			}
		})
	}
}

func TestLegacyPlanMustListEveryVoter(t *testing.T) {
	plan, err := ParsePlan(storedPlan(t, "legacy-static"))
	if err != nil {
		t.Fatal(err)
	}
	plan.Nodes = plan.Nodes[1:]

	_, err = ParsePlan(encodePlan(t, plan))
	checkErrorContains(t, "ParsePlan", err, "controller 1 is missing from the node list")
}

// TestPlanWithUnusualPathVerifies uses paths in which JSON encoding replaces or escapes a
// character.
func TestPlanWithUnusualPathVerifies(t *testing.T) {
	paths := map[string]string{
		"invalid UTF-8":         "latin1-\xe9",
		"replacement character": "replaced-\ufffd",
		"HTML characters":       "<a&b>",
	}
	for name, path := range paths {
		t.Run(name, func(t *testing.T) {
			sources := copiesOf(t, staticQuorumOfThree()[0])
			sources[0].Name = path
			plan := mustPlanCopies(t, sources, Options{Dead: []int32{2, 3}, Node: defaultSeedNode})

			if _, err := ParsePlan(readJSONReport(t, plan)); err != nil {
				t.Errorf("ParsePlan(plan with path %q) = %v, want no error", path, err)
			}
		})
	}
}

// readJSONReport returns the plan file that applying plan would write.
func readJSONReport(t *testing.T, plan *Plan) []byte {
	t.Helper()
	reports := plan.Work("seed", "seed").Reports
	report, err := reports[len(reports)-1].Open() // the JSON report comes last
	if err != nil {
		t.Fatal(err)
	}
	defer report.Close()

	data, err := io.ReadAll(report)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestHashIgnoresRunningNodes(t *testing.T) {
	sources := copiesOf(t, dynamicQuorumOfThree()[0])
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
	p := mustPlanCopies(t, sources, opts)

	sources[0].InUse = "by process 7"
	again := mustPlanCopies(t, sources, opts)
	if again.Hash != p.Hash {
		t.Errorf("hash with a running node = %s, want %s", again.Hash, p.Hash)
	}
}

func TestRemovedFlagsOfOlderPlansAreNotRepeated(t *testing.T) {
	arguments := []string{"node1", "--broker-dir", "broker4", "--dead", "2,3", "--force-standalone"}
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Arguments: arguments}
	data, err := json.Marshal(mustPlan(t, opts, dynamicQuorumOfThree()[0]))
	if err != nil {
		t.Fatal(err)
	}

	plan, err := ParsePlan(data)
	if err != nil {
		t.Fatalf("ParsePlan() failed: %v", err)
	}
	if want := []string{"node1", "broker4", "--dead", "2,3"}; !slices.Equal(plan.Arguments, want) {
		t.Errorf("ParsePlan() of a plan with the arguments %q returned %q, want %q", arguments, plan.Arguments, want)
	}
}

// The hash encodes these values without package json, and must still match their JSON form.
func TestHashedTopicsMatchTheirJSON(t *testing.T) {
	isrs := [][]int32{{1, -2}, nil, {}, {300}}
	list := newISRList(isrs)
	if got, err := list.MarshalJSON(); err != nil || string(got) != "[[1,-2],null,[],[300]]" {
		t.Errorf("MarshalJSON() of %v = %s, %v", isrs, got, err)
	}
	for partition, want := range append(isrs, nil) {
		if got := list.Of(int32(partition)); !slices.Equal(got, want) {
			t.Errorf("Of(%d) = %v, want %v", partition, got, want)
		}
	}

	for _, want := range []string{`null`, `[]`, `["0:5:1:1,2","1:6:-1::4"]`} {
		var ends []reconcile.PartitionEnd
		if err := json.Unmarshal([]byte(want), &ends); err != nil {
			t.Fatal(err)
		}
		if got, err := marshalEnds(ends); err != nil || string(got) != want {
			t.Errorf("marshalEnds() = %s, %v, want %s", got, err, want)
		}
	}
}
