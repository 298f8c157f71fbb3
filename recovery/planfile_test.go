package recovery

import (
	"encoding"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/recovery/reconcile"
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

// storedPlan returns a valid plan file.
func storedPlan(t *testing.T) []byte {
	t.Helper()
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
	return readJSONReport(t, mustPlan(t, opts, dynamicQuorumOfThree()...))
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
	var document map[string]any
	if err := json.Unmarshal(storedPlan(t), &document); err != nil {
		t.Fatal(err)
	}
	if _, err := ParsePlan(encodePlan(t, document)); err != nil {
		t.Fatalf("ParsePlan(plan with sorted keys) = %v, want no error", err)
	}

	uncovered := regexp.MustCompile(`^/(out$|warnings$|nextSteps/|copies/inUse$|nodes/running$)`)
	changeEachValue("", document, nil, func(path string) {
		if _, err := ParsePlan(encodePlan(t, document)); err == nil && !uncovered.MatchString(path) {
			t.Errorf("ParsePlan accepted a plan in which %s was changed", path)
		}
	})
}

// TestHashCoversEveryField changes every field of a Plan, including those that a typical plan omits. A new
// field that the hash misses must be added to the list, and must not permit a change to a node.
func TestHashCoversEveryField(t *testing.T) {
	uncovered := []string{
		// These fields are only displayed.
		".Hash", ".Out", ".Arguments", ".NextSteps", ".Warnings", ".Brokers.Expiring", ".Copies.InUse",
		".Nodes.Running", ".TopicData.StaleBackups",
		// Only 'recover verify' reads these offsets.
		".HighWatermarks",
		// These fields are not saved, and are read only while the plan is created.
		".originalQuorum", ".runningLeader", ".requiresSASL",
		".Rebuild.warnings", ".Rebuild.unusableLogs", ".TopicData.TieredTopics.keepsPolicy",
		".TopicData.Recreations.oldID", ".Files.Mode", ".Files.Open", ".Files.Replace", ".Seed.Voters.Endpoints.Voter",
	}

	var plan Plan
	hash := func() string {
		sum, err := plan.computeHash()
		if err != nil {
			t.Fatal(err)
		}
		return sum
	}

	// change gives a field a new value. store copies a changed map element back to its map.
	var change func(path string, field reflect.Value, store func())
	change = func(path string, field reflect.Value, store func()) {
		_, hasOwnEncoding := reflect.New(field.Type()).Interface().(encoding.TextMarshaler)
		if slices.Contains(uncovered, path) || hasOwnEncoding && field.Kind() == reflect.Struct {
			return // see TestParsePlanRejectsEveryChangedValue for the types with their own encoding
		}

		store()
		before := hash()
		switch kind := field.Kind(); {
		case !field.CanSet():
		case kind == reflect.Struct:
			// In reverse order, because Node.Dead removes the later field Node.FoundAt from the hash.
			for i := field.NumField() - 1; i >= 0; i-- {
				change(path+"."+field.Type().Field(i).Name, field.Field(i), store)
			}
			return
		case kind == reflect.Pointer:
			field.Set(reflect.New(field.Type().Elem()))
			change(path, field.Elem(), store)
		case kind == reflect.Slice:
			field.Set(reflect.MakeSlice(field.Type(), 1, 1))
			change(path, field.Index(0), store)
		case kind == reflect.Array:
			change(path, field.Index(0), store)
		case kind == reflect.Map:
			field.Set(reflect.MakeMap(field.Type()))
			element := reflect.New(field.Type().Elem()).Elem()
			storeElement := func() {
				field.SetMapIndex(reflect.Zero(field.Type().Key()), element)
				store()
			}
			storeElement()
			if element.Type() != reflect.TypeFor[ISRList]() {
				change(path, element, storeElement)
			}
		case kind == reflect.String:
			field.SetString("x")
		case kind == reflect.Bool:
			field.SetBool(true)
		case field.CanInt():
			field.SetInt(1)
		case field.CanUint():
			field.SetUint(1)
		}

		store()
		if hash() == before {
			t.Errorf("the hash does not cover Plan%s", path)
		}
	}
	change("", reflect.ValueOf(&plan).Elem(), func() {})
}

func TestParsePlanErrors(t *testing.T) {
	valid := string(storedPlan(t))
	replace := func(from, to string) string { return strings.Replace(valid, from, to, 1) }

	tests := []struct {
		name string
		data string
		want error
	}{
		{
			name: "newer plan version",
			data: replace(`"version": 5`, `"version": `+strconv.Itoa(planVersion+1)),
			want: ErrUnsupportedPlan,
		},
		{
			name: "newer plan with other types",
			data: `{"version": 6, "hash": {}, "nodes": 3}`,
			want: ErrUnsupportedPlan,
		},
		{
			name: "hash removed",
			data: regexp.MustCompile(`"hash": "\w+",`).ReplaceAllString(valid, ""),
			want: ErrModifiedPlan,
		},
		{
			name: "older plan that cannot be decoded completely",
			data: replace(`"version": 5`, `"version": 4`),
			want: ErrUnsupportedPlan,
		},
		{
			name: "key of a later version that the hash covers",
			data: replace(`"hash": "`, `"laterKey": true, "hash": "0`),
			want: ErrUnsupportedPlan,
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

// NewOlderPlan returns a plan as the previous planVersion would have created it. It is exported for the
// tests that need package apply.
func NewOlderPlan(t *testing.T) *Plan {
	t.Helper()
	plan := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, dynamicQuorumOfThree()...)
	plan.Version--

	var err error
	if plan.Hash, err = plan.computeHash(); err != nil {
		t.Fatal(err)
	}
	return plan
}

// TestDamagedPlanIsStillAPlan checks that a damaged plan is not mistaken for another kind of
// file, which callers would skip.
func TestDamagedPlanIsStillAPlan(t *testing.T) {
	valid := string(storedPlan(t))
	tests := map[string]string{
		"empty":                      "",
		"truncated in the first key": valid[:10],
		"truncated later":            valid[:1000],
		"version of the wrong type":  strings.Replace(valid, `"version": 5`, `"version": "3"`, 1),
	}
	for name, data := range tests {
		t.Run(name, func(t *testing.T) {
			if _, err := ParsePlan([]byte(data)); err == nil || errors.Is(err, ErrNotPlan) {
				t.Errorf("ParsePlan(%.40q) = %v, want an error other than ErrNotPlan", data, err)
			}
		})
	}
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
	reports := plan.Work("seed", "seed", VerbosePlanText(plan, 0)).Reports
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
		if got := appendEnds(nil, ends); string(got) != want {
			t.Errorf("appendEnds() = %s, want %s", got, want)
		}
	}
}
