package dump

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/itchyny/gojq"
)

const partitionChange = `{"file":"a.log","position":1000,"offset":2000,"epoch":1,"type":"PARTITION_CHANGE_RECORD",` +
	`"data":{"partitionId":0,"topicId":"3Db5QLSqSZieL3rJBUUegA","isr":[1,2,3],"leader":1}}`

// TestQueryInputMatchesEncodingJSON uses one queryInput for all objects, so that it also
// detects keys that are left over from an earlier object.
func TestQueryInputMatchesEncodingJSON(t *testing.T) {
	objects := []string{
		partitionChange,
		`{}`,
		`{"a":[],"b":{},"c":[{"d":null},{"e":[true,false]}],"":""}`,
		`{"a\"\\":"\\","b":"\u0000\n\"}],","c":"größe �"}`,
		`{"a":[0,-0,-1,-0.5,1.0,1.0E10,9223372036854775807,-9223372036854775808,18446744073709551615]}`,
		`{"a":1,"a":2}`,
	}

	var input queryInput
	for _, object := range objects {
		decoder := json.NewDecoder(strings.NewReader(object))
		decoder.UseNumber()
		var decoded any
		if err := decoder.Decode(&decoded); err != nil {
			t.Fatalf("decoding %s: %v", object, err)
		}

		want := marshal(t, decoded)
		got := marshal(t, input.convert([]byte(object)))
		if got != want {
			t.Errorf("convert(%s) = %s, want %s", object, got, want)
		}
	}
}

// marshal returns value as the JSON text that gojq prints.
func marshal(t *testing.T, value any) string {
	t.Helper()
	text, err := gojq.Marshal(value)
	if err != nil {
		t.Fatalf("gojq.Marshal(%v): %v", value, err)
	}
	return string(text)
}

func TestQueryInputAllocations(t *testing.T) {
	// One allocation copies the input. The others store values in interfaces: three for the
	// strings, two for the large numbers, and two for the array.
	const limit = 8

	var input queryInput
	object := []byte(partitionChange)
	if got := testing.AllocsPerRun(10, func() { input.convert(object) }); got > limit {
		t.Errorf("converting a record takes %.0f allocations, want at most %d", got, limit)
	}
}
