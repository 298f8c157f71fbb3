package metaprops_test

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

var (
	now       = time.Date(2026, 11, 1, 6, 1, 1, 0, time.UTC)
	directory = clusterid.ID{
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
				DirectoryID: &directory,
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
				t.Errorf("got\n%s\nwant\n%s", got, test.want)
			}
		})
	}
}

// TestMarshalParseRoundTrip uses only ASCII, because Kafka writes UTF-8 but reads
// Latin-1.
func TestMarshalParseRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		asciiRune := rapid.Map(rapid.IntRange(0, 0x7f), func(i int) rune { return rune(i) })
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
		sameID := got.Directory() == want.Directory()
		if got.ClusterID != want.ClusterID || got.NodeID != want.NodeID || got.Version != 1 || !sameID {
			t.Fatalf("read back %+v; wrote %+v", got, want)
		}
	})
}

func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"#\nversion=1\nnode.id=x\ncluster.id=a\n": "Unable to read node.id as a base-10 number.",
		"version=1\nnode.id=1\n":                  "cluster.id was not found.",
		"a=b\nversion=2\n":                        "Unknown meta.properties version number 2",
		"a=b\nc=\\u12\n":                          `Malformed \uxxxx encoding.`,
	} {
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

	want := map[string]metaprops.State{
		"/formatted": metaprops.Formatted, "/empty": metaprops.Empty, "/missing": metaprops.Empty,
		"/file": metaprops.Unreadable, "/odd": metaprops.Unreadable, "/bad": metaprops.Unreadable,
	}
	for path, state := range want {
		dir := metaprops.Load(disk, []string{path})[0]
		if dir.State != state || (dir.Err != nil) != (state == metaprops.Unreadable) {
			t.Errorf("%s is %s (%v); want %s", path, dir.State, dir.Err, state)
		}
	}

	disk.Fault = &crash.Fault{Errno: syscall.EACCES, At: 1}
	dir := metaprops.Load(disk, []string{"/formatted"})[0]
	if dir.State != metaprops.Unreadable || !errors.Is(dir.Err, syscall.EACCES) {
		t.Errorf("a file that may not be read is %s (%v); want unreadable", dir.State, dir.Err)
	}
}

// TestInspectBeforeKafka37 checks that Kafka 3.3 to 3.6 show every entry and validate only the version.
func TestInspectBeforeKafka37(t *testing.T) {
	inspect := func(text string) (string, error) {
		disk := crash.New()
		mustMkdir(t, disk, "/d")
		mustWrite(t, disk, "/d/meta.properties", text)
		info, err := metaprops.Inspect(disk, release.V3_3, true, []string{"/d"})
		if err != nil {
			return "", err
		}
		return info.Metadata, nil
	}

	if got, err := inspect("b=2\nversion=1\na=1\nb=3\n"); err != nil || got != "{a=1, b=3, version=1}" {
		t.Errorf("metadata = %s, %v; want {a=1, b=3, version=1}", got, err)
	}

	// Texts as kafka-storage 3.3.2 printed them.
	for text, message := range map[string]string{
		"version=abc": `Failed to parse version property as an int: For input string: "abc"`,
		"version=1 ":  `Failed to parse version property as an int: For input string: "1 "`,
		"version=":    `Failed to parse version property as an int: For input string: ""`,
		`a=\u1`:       `Malformed \uxxxx encoding.`,
	} {
		if _, err := inspect(text); err == nil || err.Error() != message {
			t.Errorf("%q: %v; want %q", text, err, message)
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
