package metaprops_test

import (
	"errors"
	"reflect"
	"syscall"
	"testing"
	"time"
	"unicode"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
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
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("Parse(Marshal(%s)) = %s; want the same properties", want, got)
		}
	})
}

func TestParseErrors(t *testing.T) {
	tests := map[string]string{
		"#\nversion=1\nnode.id=x\ncluster.id=a\n": "Unable to read node.id as a base-10 number.",
		"version=1\nnode.id=1\n":                  "cluster.id was not found.",
		"a=b\nversion=2\n":                        "Unknown meta.properties version number 2",
		"a=b\nc=\\u12\n":                          `Malformed \uxxxx encoding.`,
	}

	for text, want := range tests {
		if _, err := metaprops.Parse([]byte(text)); err == nil || err.Error() != want {
			t.Errorf("Parse(%q) = %v; want %s", text, err, want)
		}
	}
}

func TestLoadStates(t *testing.T) {
	disk := crash.New()
	mustMkdir(t, disk, "/formatted")
	mustWrite(t, disk, "/formatted/meta.properties", "version=1\nnode.id=1\ncluster.id=c\n")
	mustMkdir(t, disk, "/empty")
	mustWrite(t, disk, "/file", "")
	mustMkdir(t, disk, "/odd/meta.properties")
	mustMkdir(t, disk, "/bad")
	mustWrite(t, disk, "/bad/meta.properties", "version=7")

	tests := []struct {
		name string
		path string
		want metaprops.State
	}{
		{name: "valid file", path: "/formatted", want: metaprops.Formatted},
		{name: "empty directory", path: "/empty", want: metaprops.Empty},
		{name: "missing directory", path: "/missing", want: metaprops.Empty},
		{name: "not a directory", path: "/file", want: metaprops.Unreadable},
		{name: "meta.properties is a directory", path: "/odd", want: metaprops.Unreadable},
		{name: "unknown version", path: "/bad", want: metaprops.Unreadable},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := metaprops.Load(disk, []string{test.path})[0]
			if dir.State != test.want {
				t.Errorf("Load(%s): State = %s; want %s", test.path, dir.State, test.want)
			}
			wantErr := test.want == metaprops.Unreadable
			if gotErr := dir.Err != nil; gotErr != wantErr {
				t.Errorf("Load(%s): Err = %v; want an error: %t", test.path, dir.Err, wantErr)
			}
		})
	}
}

func TestLoadWithoutPermission(t *testing.T) {
	disk := crash.New()
	mustMkdir(t, disk, "/d")
	mustWrite(t, disk, "/d/meta.properties", "version=1\nnode.id=1\ncluster.id=c\n")
	disk.Fault = &crash.Fault{Errno: syscall.EACCES, At: 1} // the first operation reads the file

	dir := metaprops.Load(disk, []string{"/d"})[0]
	if dir.State != metaprops.Unreadable {
		t.Errorf("State = %s; want %s", dir.State, metaprops.Unreadable)
	}
	if !errors.Is(dir.Err, syscall.EACCES) {
		t.Errorf("Err = %v; want %v", dir.Err, syscall.EACCES)
	}
}

// inspectAsKafka33 inspects a directory whose meta.properties contains text.
func inspectAsKafka33(t *testing.T, text string) (*metaprops.Info, error) {
	t.Helper()
	disk := crash.New()
	mustMkdir(t, disk, "/d")
	mustWrite(t, disk, "/d/meta.properties", text)

	const kraft = true
	return metaprops.Inspect(disk, release.V3_3, kraft, []string{"/d"})
}

func TestInspectBeforeKafka37ShowsAllEntries(t *testing.T) {
	info, err := inspectAsKafka33(t, "b=2\nversion=1\na=1\nb=3\n")
	if err != nil {
		t.Fatalf("Inspect: %v", err)
	}
	if want := "{a=1, b=3, version=1}"; info.Metadata != want {
		t.Errorf("Metadata = %s; want %s", info.Metadata, want)
	}
}

// TestInspectBeforeKafka37Errors uses the messages that kafka-storage 3.3.2 printed.
func TestInspectBeforeKafka37Errors(t *testing.T) {
	tests := map[string]string{
		"version=abc": `Failed to parse version property as an int: For input string: "abc"`,
		"version=1 ":  `Failed to parse version property as an int: For input string: "1 "`,
		"version=":    `Failed to parse version property as an int: For input string: ""`,
		`a=\u1`:       `Malformed \uxxxx encoding.`,
	}

	for text, want := range tests {
		if _, err := inspectAsKafka33(t, text); err == nil || err.Error() != want {
			t.Errorf("Inspect with the file %q: error = %v; want %q", text, err, want)
		}
	}
}

func TestJavaPath(t *testing.T) {
	tests := map[string]string{
		"/a//b/":    "/a/b",
		"a":         "a",
		"./d1":      "./d1",
		"/":         "/",
		"":          "",
		"/x/../y//": "/x/../y",
	}
	for path, want := range tests {
		if got := metaprops.JavaPath(path); got != want {
			t.Errorf("JavaPath(%q) = %q; want %q", path, got, want)
		}
	}
}
