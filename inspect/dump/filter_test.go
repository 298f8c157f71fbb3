package dump_test

import (
	"io"
	"io/fs"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

func mustParseTypes(t *testing.T, names ...string) *dump.TypeSet {
	t.Helper()
	set, err := dump.ParseTypes(names)
	if err != nil {
		t.Fatalf("ParseTypes(%q): %v", names, err)
	}
	return set
}

// allTypes returns the set of all record types, which makes every format print no-op records.
func allTypes(t *testing.T) *dump.TypeSet {
	t.Helper()
	return mustParseTypes(t, dump.TypeNames()...)
}

func mustCompileQuery(t *testing.T, expression string) *dump.Query {
	t.Helper()
	query, err := dump.NewQuery(expression)
	if err != nil {
		t.Fatalf("NewQuery(%q): %v", expression, err)
	}
	return query
}

// resolveTopic returns the selector for pattern, with the names and IDs from logFile.
func resolveTopic(t *testing.T, fsys fs.FS, pattern string) *selector.Topic {
	t.Helper()
	topic := selector.NewTopic(pattern)
	opts := &dump.Options{Filter: dump.Filter{Selection: selector.Selection{Topic: topic}}, Workers: 2}
	file := dump.LazyFile{Open: func() (*metalog.File, error) { return openFile(t, fsys, logFile), nil }}
	if err := dump.LearnTopics([]dump.LazyFile{file}, opts); err != nil {
		t.Fatal(err)
	}
	if !topic.HasID() {
		t.Fatalf("topic %s was not found", pattern)
	}
	return topic
}

// TestFiltersSelectRecords filters logFile, a segment with the offsets 0 to 1143 that a real
// Kafka node wrote. The names, IDs and times in the table come from that segment.
func TestFiltersSelectRecords(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")
	tests := []struct {
		name        string
		filter      dump.Filter
		wantOffsets string
	}{
		{
			name:        "offsets",
			filter:      dump.Filter{Range: offsetRange(20, 23), Types: allTypes(t)},
			wantOffsets: "20 21 22 23",
		},
		{
			name:        "offsets beyond the end",
			filter:      dump.Filter{Range: offsetRange(1142, 9999), Types: allTypes(t)},
			wantOffsets: "1142 1143",
		},
		{
			name:        "times",
			filter:      dump.Filter{Range: timeRange(1795241915573, 1795241916519), Types: allTypes(t)},
			wantOffsets: "14 15 16 17",
		},
		{
			name:        "epoch and type",
			filter:      dump.Filter{Epoch: new(int32(2)), Types: mustParseTypes(t, "leaderchange")},
			wantOffsets: "412",
		},
		{
			name: "several types",
			filter: dump.Filter{
				Types: mustParseTypes(t, "feature-level", "PRODUCER_IDS_RECORD"),
				Range: offsetRange(0, 300),
			},
			wantOffsets: "2 3 4 5 6 198",
		},
		{
			name: "topic by name",
			filter: dump.Filter{
				Selection: selector.Selection{Topic: resolveTopic(t, files, "plain-0")},
				Range:     offsetRange(0, 200),
			},
			wantOffsets: "16 17 142 143 144 145 159 160 161 162 180 182",
		},
		{
			name: "topic by ID",
			filter: dump.Filter{
				Selection: selector.Selection{Topic: resolveTopic(t, files, "DeJmGElXRhKErme3jyTMzA")}, // plain-0
				Range:     offsetRange(0, 200),
			},
			wantOffsets: "16 17 142 143 144 145 159 160 161 162 180 182",
		},
		{
			name: "topic and partition",
			filter: dump.Filter{
				Selection: selector.Selection{Topic: resolveTopic(t, files, "plain-2"), Partition: new(int32(2))},
				Range:     offsetRange(0, 200),
			},
			wantOffsets: "25",
		},
		{
			name: "broker",
			filter: dump.Filter{
				Selection: selector.Selection{Broker: selector.NewBroker(1)},
				Range:     offsetRange(0, 17),
			},
			wantOffsets: "10 12 13 17",
		},
		{
			name: "user",
			filter: dump.Filter{
				Selection: selector.Selection{User: "bob"},
				Range:     offsetRange(0, 190),
			},
			wantOffsets: "167 169 170 178 179 182 183 187",
		},
		{
			name:        "grep",
			filter:      dump.Filter{Grep: regexp.MustCompile(`"name":"plain-[12]"`)},
			wantOffsets: "18 22",
		},
		{
			name:        "absent record type",
			filter:      dump.Filter{Types: mustParseTypes(t, "abort-transaction")},
			wantOffsets: "",
		},
		{
			name:        "absent control record type",
			filter:      dump.Filter{Types: mustParseTypes(t, "SnapshotHeader")},
			wantOffsets: "",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			for _, workers := range []int{1, 3} {
				opts := dump.Options{Filter: test.filter, Workers: workers}
				if got := joinOffsets(dumpObjects(t, files, opts, logFile)); got != test.wantOffsets {
					t.Errorf("with %d workers: got offsets %q, want %q", workers, got, test.wantOffsets)
				}
			}
		})
	}
}

func TestParseTypesRejectsUnknownNames(t *testing.T) {
	// "record" is empty once the optional suffix is removed.
	for _, name := range []string{"frob", "record"} {
		if _, err := dump.ParseTypes([]string{name}); err == nil {
			t.Errorf("ParseTypes(%q) succeeded, want an error", name)
		}
	}
}

func TestParseTypesAcceptsAllSpellings(t *testing.T) {
	// Every name that TypeNames lists must be valid.
	mustParseTypes(t, dump.TypeNames()...)

	checkAliases := func(name string, aliases ...string) {
		t.Helper()
		want := mustParseTypes(t, name)
		for _, alias := range aliases {
			if got := mustParseTypes(t, alias); !reflect.DeepEqual(got, want) {
				t.Errorf("ParseTypes(%q) = %v, want %v as for %s", alias, got, want, name)
			}
		}
	}
	for _, typ := range metadata.Types() {
		checkAliases(typ.Name, typ.DumpName, strings.ToLower(typ.DumpName), strings.TrimSuffix(typ.Name, "Record"))
	}
	for _, typ := range metadata.ControlTypes() {
		shortName := strings.TrimSuffix(strings.TrimSuffix(typ.Name, "Record"), "Message")
		checkAliases(typ.Name, typ.DumpName, typ.Label, shortName)
	}
}

func TestQueryResultsReplaceJSONRecords(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")
	tests := []struct {
		name       string
		expression string
		limit      int64
		want       string
	}{
		{
			name:       "limit",
			expression: `select(.type == "TOPIC_RECORD") | .data.name`,
			limit:      2,
			want:       "\"plain-0\"\n\"plain-1\"\n",
		},
		{
			name:       "several results",
			expression: `select(.offset == 9) | .data.controllerId, .epoch`,
			want:       "1\n1\n",
		},
		{
			name:       "no result",
			expression: `empty`,
			want:       "",
		},
		{
			name:       "floating-point number",
			expression: `select(.offset == 163) | .data.value`,
			want:       "2097152.0\n",
		},
		{
			name:       "time",
			expression: `select(.offset == 3) | .time`,
			want:       "\"2026-11-21T06:18:34.568Z\"\n",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			filter := dump.Filter{Query: mustCompileQuery(t, test.expression)}
			got := dumpText(t, files, dump.Options{JSON: true, Limit: test.limit, Filter: filter}, logFile)
			if got != test.want {
				t.Errorf("query %s: got %q, want %q", test.expression, got, test.want)
			}
		})
	}
}

func TestQuerySelectsTextRecords(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")
	filter := dump.Filter{Query: mustCompileQuery(t, `.offset == 5`)}

	got := dumpText(t, files, dump.Options{Filter: filter}, logFile)
	if count := strings.Count(got, "\n| offset:"); count != 1 {
		t.Errorf("got %d records, want 1:\n%s", count, got)
	}
	if !strings.Contains(got, "| offset: 5 ") {
		t.Errorf("got %q, want the record at offset 5", got)
	}
}

func TestNewQueryRejectsInvalidSyntax(t *testing.T) {
	if _, err := dump.NewQuery(`.[`); err == nil {
		t.Error(`NewQuery(".[") succeeded, want a syntax error`)
	}
}

func TestQueryErrorInsideBatchEndsTheDump(t *testing.T) {
	f := openFile(t, corpus.Load(t, corpusDir, "combined-1node"), logFile)

	// Each query fails only for a record that is not the last of its batch in that direction.
	for recordType, isReverse := range map[string]bool{"TOPIC_RECORD": false, "PARTITION_RECORD": true} {
		query := mustCompileQuery(t, `select(.type == "`+recordType+`") | .offset | keys`)
		opts := dump.Options{Filter: dump.Filter{Query: query}, Reverse: isReverse}
		if err := dump.Run(sequenceOf(f), opts, io.Discard, nil); err == nil {
			t.Errorf("Run with Reverse=%t succeeded, want an error from jq for a %s", isReverse, recordType)
		}
	}
}

func TestQueryErrorNamesTheOffset(t *testing.T) {
	f := openFile(t, corpus.Load(t, corpusDir, "combined-1node"), logFile)
	filter := dump.Filter{Query: mustCompileQuery(t, `.offset | keys`)} // a number has no keys
	err := dump.Run(sequenceOf(f), dump.Options{Filter: filter}, io.Discard, nil)
	if err == nil {
		t.Fatal("Run succeeded, want an error from jq")
	}
	if want := "offset 0: jq:"; !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want one that contains %q", err, want)
	}
}
