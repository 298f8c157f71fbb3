package format_test

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// contentOf returns the content of a planned file.
func contentOf(t *testing.T, file stage.File) []byte {
	t.Helper()
	in, err := file.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()

	data, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// metaPropertiesOf parses the planned meta.properties, which is the last file of work.
func metaPropertiesOf(t *testing.T, work stage.Work) metaprops.Properties {
	t.Helper()
	properties, err := metaprops.Parse(contentOf(t, work.Files[len(work.Files)-1]))
	if err != nil {
		t.Fatal(err)
	}
	return properties
}

// fileNames returns the base names of the files in work.
func fileNames(work stage.Work) []string {
	var names []string
	for _, file := range work.Files {
		names = append(names, filepath.Base(file.Path))
	}
	return names
}

func TestFilesByRelease(t *testing.T) {
	const snapshot = "00000000000000000000-0000000000.checkpoint"
	tests := []struct {
		name     string
		releases release.Range
		dynamic  bool
		isOlder  bool // --release-version selects a level that Kafka 4.3 supports
		isExact  bool
		want     []string
	}{
		{
			name:     "static quorum before 4.4",
			releases: release.Until(release.V4_3),
			want:     []string{"bootstrap.checkpoint", "meta.properties"},
		},
		{
			name:     "dynamic quorum before 4.4",
			releases: release.Range{Since: release.V3_9, Until: release.V4_3},
			dynamic:  true,
			want:     []string{"bootstrap.checkpoint", snapshot, "meta.properties"},
		},
		{
			name:     "static quorum",
			releases: release.Since(release.V4_4),
			want:     []string{snapshot, "meta.properties"},
		},
		{
			name:     "dynamic quorum",
			releases: release.Since(release.V4_4),
			dynamic:  true,
			want:     []string{snapshot, "meta.properties"},
		},
		{
			name:     "static quorum at an older level",
			releases: release.Since(release.V4_4),
			isOlder:  true,
			want:     []string{"bootstrap.checkpoint", "meta.properties"},
		},
		{
			name:     "Kafka's tool at an older level",
			releases: release.Since(release.V4_4),
			isOlder:  true,
			isExact:  true,
			want:     []string{snapshot, "meta.properties"},
		},
		{
			name:     "dynamic quorum at an older level",
			releases: release.Since(release.V4_4),
			dynamic:  true,
			isOlder:  true,
			want:     []string{"bootstrap.checkpoint", snapshot, "meta.properties"},
		},
	}

	for _, test := range tests {
		config := staticConfig
		if test.dynamic {
			config = dynamicConfig
		}

		for _, r := range release.All() {
			if !test.releases.Contains(r) {
				continue
			}
			t.Run(test.name+"/"+r.String(), func(t *testing.T) {
				req := newRequest(t, r, config, t.TempDir()+"/d")
				req.Standalone = test.dynamic
				req.Exact = test.isExact
				if test.isOlder {
					req.ReleaseVersion = new("4.3")
				}

				plan := mustPlan(t, req)
				if got := fileNames(plan.Directories[0]); !slices.Equal(got, test.want) {
					t.Errorf("files = %q, want %q", got, test.want)
				}
			})
		}
	}
}

func TestPlanWritesNothing(t *testing.T) {
	root := t.TempDir()
	mustPlan(t, newRequest(t, release.Newest(), staticConfig, root+"/a", root+"/b"))
	entries, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}
	if len(entries) != 0 {
		t.Errorf("entries after NewPlan = %v, want none", entries)
	}
}

func TestMetadataDirectoryFirst(t *testing.T) {
	root := t.TempDir()
	metadataDir := root + "/z" // last in alphabetical order
	config := staticConfig + "metadata.log.dir=" + metadataDir + "\n"

	plan := mustPlan(t, newRequest(t, release.Newest(), config, root+"/a", root+"/b", root+"/c", root+"/d"))
	if got := plan.Directories[0].Dir; got != metadataDir {
		t.Errorf("first directory = %s, want %s", got, metadataDir)
	}
}

// TestWarnings verifies that a plan reports all of its problems together.
func TestWarnings(t *testing.T) {
	root := t.TempDir()
	makeDir(t, root+"/d/lost+found")
	req := newRequest(t, release.Newest(), staticConfig, root+"/d")
	req.ClusterID = "not a uuid"

	plan := mustPlan(t, req)
	text := strings.Join(plan.Warnings, "\n")
	wantWarnings := []string{
		"is not a base64 UUID",
		"contains lost+found",
	}

	for _, want := range wantWarnings {
		if !strings.Contains(text, want) {
			t.Errorf("no warning contains %q:\n%s", want, text)
		}
	}
}

// TestForeignDirectoryBefore37 verifies that a meta.properties that does not match the node is a
// conflict for every Kafka version. Only the drop-in skips it unread, as Kafka did before 3.7.
func TestForeignDirectoryBefore37(t *testing.T) {
	tests := []struct {
		name       string
		properties string
		want       string
	}{
		{
			name:       "another cluster",
			properties: "version=1\nnode.id=1\ncluster.id=" + otherID + "\n",
			want:       "belongs to cluster " + otherID,
		},
		{
			name:       "another node",
			properties: "version=1\nnode.id=7\ncluster.id=" + testCluster + "\n",
			want:       "belongs to node 7",
		},
		{
			name:       "unknown version",
			properties: "version=9\n",
			want:       "cannot read meta.properties",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(metaprops.FileIn(dir), []byte(test.properties), 0o600); err != nil {
				t.Fatal(err)
			}
			req := newRequest(t, release.V3_6, staticConfig, dir)
			req.IgnoreFormatted = true

			_, err := format.NewPlan(seeded(req))
			checkConflictError(t, err, test.want)

			req.Exact = true
			mustPlan(t, req)
		})
	}
}

func TestEmptyDirectoryName(t *testing.T) {
	const want = "node.properties:6: metadata.log.dir is empty" // staticConfig has five lines
	for _, r := range release.All() {
		t.Run(r.String(), func(t *testing.T) {
			err := mustReject(t, newRequest(t, r, staticConfig+"metadata.log.dir=\n", t.TempDir()+"/d"))
			if !strings.HasPrefix(err.Error(), want) {
				t.Errorf("error = %q, want prefix %q", err, want)
			}
		})
	}
}
