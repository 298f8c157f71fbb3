package validate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// clusterFiles returns 3 controllers and 2 brokers in the directory name, whose hosts
// start with name. change edits the text of the node with ID i.
func clusterFiles(name string, change func(i int, text string) string) (files []exampleFile) {
	for i := 1; i <= 5; i++ {
		role := "controller"
		listener := "CONTROLLER://%s%d:9093"
		if i > 3 {
			role = "broker"
			listener = "PLAINTEXT://%s%d:9092\n" +
				"offsets.topic.replication.factor=2\n" +
				"transaction.state.log.replication.factor=2"
		}

		text := fmt.Sprintf("process.roles=%s\n"+
			"node.id=%d\n"+
			"controller.quorum.voters=1@%s1:9093,2@%[3]s2:9093,3@%[3]s3:9093\n"+
			"controller.listener.names=CONTROLLER\nlog.dirs=/data\nlisteners="+listener+"\n", role, i, name, name, i)
		files = append(files, exampleFile{Name: fmt.Sprintf("%s/%d/server.properties", name, i), Text: change(i, text)})
	}
	return files
}

// TestTwoClusters verifies that an address copied from another cluster is reported, and
// does not cause the clusters to be merged.
func TestTwoClusters(t *testing.T) {
	same := func(_ int, text string) string { return text }
	copied := func(nodes, address string) func(int, string) string {
		return func(i int, text string) string {
			if strings.Contains(nodes, fmt.Sprint(i)) {
				for _, id := range strings.Split(address, "") {
					text = strings.ReplaceAll(text, id+"@b", id+"@a")
				}
			}
			return text
		}
	}

	tests := []struct {
		name   string
		change func(int, string) string
		want   string
	}{
		{name: "two valid ones", change: same, want: ""},
		{
			name:   "an address of the other on one node",
			change: copied("2", "3"),
			want:   "b/2/server.properties voters-differ",
		},
		{
			name:   "an address of the other on all nodes",
			change: copied("12345", "3"),
			want:   "b/3/server.properties voter-endpoint-mismatch",
		},
		{
			name:   "all addresses of the other on one node",
			change: copied("5", "123"),
			want:   "b/5/server.properties voters-differ",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := append(clusterFiles("a", same), clusterFiles("b", test.change)...)
			report := checkFiles(t, files, validate.Options{Release: release.V4_1})
			var got []string
			for _, f := range report.Findings {
				if f.Severity.String() == "error" {
					got = append(got, f.File+" "+f.Rule)
				}
			}
			if strings.Join(got, ", ") != test.want || len(report.Clusters) != 2 {
				t.Errorf("got %d clusters with errors %q, want 2 with %q", len(report.Clusters), got, test.want)
			}
		})
	}
}

// TestPartOfACluster verifies that replication factors are compared with the number of
// brokers only if the whole cluster is present.
func TestPartOfACluster(t *testing.T) {
	files := clusterFiles("a", func(_ int, text string) string {
		return strings.ReplaceAll(text, "replication.factor=2", "replication.factor=3")
	})
	for name, part := range map[string][]exampleFile{
		"a controller": files[:1], "a broker": files[4:],
		"brokers": files[3:],
	} {
		if got := summarizeFindings(checkFiles(t, part, validate.Options{Release: release.V4_1})); len(got) > 0 {
			t.Errorf("%s: got findings %q, want none", name, got)
		}
	}
	if got := summarizeFindings(checkFiles(t, files, validate.Options{Release: release.V4_1})); len(got) != 2 {
		t.Errorf("all files: got findings %q, want 2", got)
	}
}
