package metaprops_test

import (
	"reflect"
	"testing"
	"time"
	"unicode"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

var (
	now = time.Date(2026, 11, 1, 6, 1, 1, 0, time.UTC)

	// directoryID is MvDxzVmcRsaTz33buURU6A in text form.
	directoryID = clusterid.ID{
		0x32, 0xf0, 0xf1, 0xcd, 0x59, 0x9c, 0x46, 0xc6,
		0x93, 0xcf, 0x7d, 0xdb, 0xb9, 0x44, 0x54, 0xe8,
	}
)

func TestMarshal(t *testing.T) {
	berlin := time.FixedZone("CET", 3600)
	tests := []struct {
		name       string
		properties metaprops.Properties
		release    release.Release
		now        time.Time
		want       string
	}{
		{
			name: "with a directory ID",
			properties: metaprops.Properties{
				Version:     1,
				ClusterID:   "XcZZOzUqS4yHOjhMQB6JLQ",
				NodeID:      1,
				DirectoryID: &directoryID,
			},
			release: release.V4_3,
			now:     now,
			want: "#\n" +
				"#Sun Nov 01 06:01:01 UTC 2026\n" +
				"node.id=1\n" +
				"directory.id=MvDxzVmcRsaTz33buURU6A\n" +
				"version=1\n" +
				"cluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n",
		},
		{
			name:       "without a directory ID",
			properties: metaprops.Properties{Version: 1, ClusterID: "XcZZOzUqS4yHOjhMQB6JLQ", NodeID: 3000},
			release:    release.V3_6,
			now:        now.In(berlin),
			want: "#\n" +
				"#Sun Nov 01 07:01:01 CET 2026\n" +
				"node.id=3000\n" +
				"version=1\n" +
				"cluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n",
		},
		{
			name:       "an ID that is not a UUID",
			properties: metaprops.Properties{Version: 1, ClusterID: " a=b:c#d!e\\f g\tä😀"},
			release:    release.V3_9,
			now:        now,
			want: "#\n" +
				"#Sun Nov 01 06:01:01 UTC 2026\n" +
				"node.id=0\n" +
				"version=1\n" +
				"cluster.id=\\ a\\=b\\:c\\#d\\!e\\\\f g\\tä😀\n",
		},
		{
			name:       "escaped until 3.6",
			properties: metaprops.Properties{Version: 1, ClusterID: "ä😀"},
			release:    release.V3_3,
			now:        now,
			want: "#\n" +
				"#Sun Nov 01 06:01:01 UTC 2026\n" +
				"node.id=0\n" +
				"version=1\n" +
				"cluster.id=\\u00E4\\uD83D\\uDE00\n",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := string(test.properties.Marshal(test.release, test.now)); got != test.want {
				t.Errorf("Marshal() =\n%s\nwant\n%s", got, test.want)
			}
		})
	}
}

// TestMarshalParseRoundTrip uses only ASCII, because Kafka writes UTF-8 but reads
// Latin-1.
func TestMarshalParseRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		asciiRune := rapid.Map(rapid.IntRange(0, unicode.MaxASCII), func(i int) rune { return rune(i) })
		want := metaprops.Properties{
			Version:   1,
			ClusterID: rapid.StringOf(asciiRune).Draw(t, "cluster"),
			NodeID:    rapid.Int32Min(0).Draw(t, "node"),
		}
		if rapid.Bool().Draw(t, "has a directory ID") {
			id := clusterid.ID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "directory"))
			want.DirectoryID = &id
		}

		rel := rapid.SampledFrom(release.All()).Draw(t, "release")
		got, err := metaprops.Parse(want.Marshal(rel, now))
		if err != nil {
			t.Fatal(err)
		}
		got.EncodingFault = "" // a generated ID may have a NUL byte
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("Parse(Marshal(%s)) = %s; want the same properties", want, got)
		}
	})
}

func TestParseErrors(t *testing.T) {
	tests := []struct{ name, text, want string }{
		{
			name: "invalid node ID",
			text: "#\nversion=1\nnode.id=x\ncluster.id=a\n",
			want: "Unable to read node.id as a base-10 number.",
		},
		{name: "missing cluster ID", text: "version=1\nnode.id=1\n", want: "cluster.id was not found."},
		{name: "unknown version", text: "a=b\nversion=2\n", want: "Unknown meta.properties version number 2"},
		{name: "malformed escape", text: "a=b\nc=\\u12\n", want: `Malformed \uxxxx encoding.`},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := metaprops.Parse([]byte(test.text))
			if err == nil || err.Error() != test.want {
				t.Errorf("Parse(%q) error = %v; want %q", test.text, err, test.want)
			}
		})
	}
}
