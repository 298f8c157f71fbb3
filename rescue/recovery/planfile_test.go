package recovery

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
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
	for _, name := range []string{"legacy-static", "legacy-dynamic", "hash-version-1"} {
		if _, err := ParsePlan(storedPlan(t, name)); err != nil {
			t.Errorf("ParsePlan(%s) = %v, want no error; if you added a field to the plan, tag it omitzero", name, err)
		}
	}
}

// changeEachValue changes one number, string or boolean below value at a time, and calls
// visit with its path while the change is in place. Paths omit array indexes.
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
	const displayOnly = `^/(out$|warnings$|steps/|brokers/|copies/inUse$|nodes/running$)`
	opts := Options{Dead: []int32{2, 3}, Standalone: true, Node: defaultSeedNode}
	fresh := mustPlan(t, opts, dynamicQuorumOfThree()...)

	tests := []struct {
		name      string
		data      []byte
		uncovered string // matches the paths that the hash does not cover
	}{
		{"new", encodePlan(t, fresh), displayOnly},
		{"hash version 1", storedPlan(t, "hash-version-1"), displayOnly},
		{"legacy", storedPlan(t, "legacy-dynamic"), displayOnly + `|^/(nodes|isrBefore)/`},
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
	current := string(storedPlan(t, "hash-version-1"))
	replace := func(from, to string) string { return strings.Replace(current, from, to, 1) }

	tests := []struct {
		name string
		data string
		want error
	}{
		{"newer plan version", replace(`"version": 3`, `"version": `+strconv.Itoa(planVersion+1)), ErrUnsupportedPlan},
		{"newer plan with other types", `{"version": 4, "hash": {}, "nodes": 3}`, ErrUnsupportedPlan},
		{"newer hash version", replace(`"hashVersion": 1`, `"hashVersion": 4`), ErrUnsupportedPlan},
		{"withdrawn hash version", replace(`"hashVersion": 1`, `"hashVersion": 2`), ErrUnsupportedPlan},
		{"hash version removed", replace(`"hashVersion": 1,`, ""), ErrModifiedPlan},
		{"hash removed", replace(`"hash":`, `"other":`), ErrModifiedPlan},
		{"another report", `{"version": 1, "restored": true}`, ErrNotPlan},
		{"another program's report", `[1, 2]`, ErrNotPlan},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if _, err := ParsePlan([]byte(test.data)); !errors.Is(err, test.want) {
				t.Errorf("ParsePlan() = %v, want %v", err, test.want)
			}
		})
	}

	// Callers skip a file that is not a plan, so a damaged plan must not look like one.
	damaged := []string{"", current[:10], current[:1000], replace(`"version": 3`, `"version": "3"`)}
	for _, data := range damaged {
		if _, err := ParsePlan([]byte(data)); err == nil || errors.Is(err, ErrNotPlan) {
			t.Errorf("ParsePlan(%.40q) = %v, want an error other than ErrNotPlan", data, err)
		}
	}
}

func TestLegacyPlanMustListEveryVoter(t *testing.T) {
	plan, err := ParsePlan(storedPlan(t, "legacy-static"))
	if err != nil {
		t.Fatal(err)
	}
	plan.Nodes = plan.Nodes[1:]

	const want = "controller 1 is missing from the node list"
	if _, err := ParsePlan(encodePlan(t, plan)); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("ParsePlan() = %v, want %q", err, want)
	}
}

func TestPlanWithUnusualPathVerifies(t *testing.T) {
	for _, name := range []string{"latin1-\xe9", "replaced-\ufffd", "<a&b>"} {
		sources := copiesOf(t, staticQuorumOfThree()[0])
		sources[0].Name = name
		plan, err := NewPlan(sources, Options{Dead: []int32{2, 3}, Node: defaultSeedNode})
		if err != nil {
			t.Fatal(err)
		}

		var file bytes.Buffer
		reports := plan.Work("seed", "seed").Reports
		report, err := reports[len(reports)-1].Open()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.ReadFrom(report); err != nil {
			t.Fatal(err)
		}
		if _, err := ParsePlan(file.Bytes()); err != nil {
			t.Errorf("copy %q: ParsePlan() = %v, want no error", name, err)
		}
	}
}
