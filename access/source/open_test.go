package source

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// writeFiles creates files below the working directory.
func writeFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// summarize returns one line for each member of set.
func summarize(set *Set) []string {
	var lines []string
	for _, node := range set.Nodes {
		if node.Config != nil {
			lines = append(lines, "config "+node.Config.Name)
			continue
		}
		paths := sliceutil.Map(node.Dirs, func(dir Dir) string { return filepath.ToSlash(dir.Path) })
		if node.CopiedConfig != nil {
			paths = append(paths, "with", node.CopiedConfig.Name)
		}
		lines = append(lines, "dirs "+strings.Join(paths, " "))
	}
	for _, cluster := range set.Clusters {
		lines = append(lines, "cluster "+cluster.Address)
	}
	for _, log := range set.ServerLogs {
		lines = append(lines, "log "+log.Path)
	}
	for _, input := range set.Unusable {
		lines = append(lines, "unusable "+input.Name)
	}
	return lines
}

func TestOpen(t *testing.T) {
	const segment = "/__cluster_metadata-0/00000000000000000000.log"
	meta := func(nodeID int) string {
		return fmt.Sprintf("version=1\nnode.id=%d\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n", nodeID)
	}
	t.Chdir(t.TempDir())
	writeFiles(t, map[string]string{
		"kafka.conf":            "process.roles=broker\nnode.id=3\nlog.dirs=/data\n",
		"copied.conf":           "process.roles=broker\nnode.id=1\nlog.dirs=/no/such/disk\n",
		"saved":                 "[2026-06-01 12:00:00,000] ERROR Exiting Kafka (kafka.Kafka$)\n",
		"broken.tar.zst":        "\x28\xb5\x2f\xfd\x04\x00",
		"disk1/meta.properties": meta(1),
		"disk1" + segment:       "",
		"disk2/meta.properties": meta(1),
		"copy/meta.properties":  meta(1),
		"copy" + segment:        "",
		"other/meta.properties": meta(2),
	})

	tests := []struct {
		name string
		args []string
		want []string
	}{
		{
			name: "every kind",
			args: []string{"disk1", "saved", "kafka://127.0.0.1:9", "kafka.conf"},
			want: []string{"config kafka.conf", "dirs disk1", "cluster kafka://127.0.0.1:9", "log saved"},
		},
		{
			name: "the disks of a node are combined",
			args: []string{"disk1", "other", "disk2"},
			want: []string{"dirs disk1 disk2", "dirs other"},
		},
		{
			name: "a copy of the metadata log is not another disk",
			args: []string{"disk1", "copy"},
			want: []string{"dirs disk1", "dirs copy"},
		},
		{
			name: "a configuration describes the copied disks of its node",
			args: []string{"other", "disk1", "disk2", "copied.conf"},
			want: []string{"dirs other", "dirs disk1 disk2 with copied.conf"},
		},
		{
			name: "repeated arguments count once",
			args: []string{"disk1", "./disk1", "kafka.conf", "kafka.conf"},
			want: []string{"config kafka.conf", "dirs disk1"},
		},
		{
			name: "a corrupt archive does not hide a directory",
			args: []string{"broken.tar.zst", "disk1"},
			want: []string{"dirs disk1", "unusable broken.tar.zst"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			opener, end := NewOpener(Env{LookupEnv: func(string) (string, bool) { return "", false }, Now: time.Now})
			defer end()

			set, err := Open(t.Context(), Args{Names: test.args}, opener)
			if err != nil {
				t.Fatalf("Open(%q) failed: %v", test.args, err)
			}
			if got := summarize(set); !slices.Equal(got, test.want) {
				t.Errorf("Open(%q) = %q, want %q", test.args, got, test.want)
			}
		})
	}
}
