package restore_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

func TestRefusals(t *testing.T) {
	meta := func(text string) func(map[string]string, *backup.Details) {
		return func(files map[string]string, _ *backup.Details) { files[metaprops.Name] = text }
	}
	tests := []struct {
		name    string
		change  func(map[string]string, *backup.Details)
		options func(*restore.Options)
		want    string
	}{
		{"no meta.properties", func(files map[string]string, _ *backup.Details) { delete(files, metaprops.Name) }, nil, "node1.tar.zst does not contain meta.properties"},
		{"a broken meta.properties", meta("version=1\n"), nil, "node1.tar.zst contains an invalid meta.properties file: Failed to find node.id"},
		{"ZooKeeper mode", meta("version=0\nbroker.id=1\ncluster.id=" + cluster + "\n"), nil, "cannot restore node1.tar.zst because it is from a broker that was created in ZooKeeper mode"},
		{"details of another node", func(_ map[string]string, d *backup.Details) { d.NodeID = 9 }, nil, "the manifest of node1.tar.zst lists node 9 "},
		{"details of another cluster", func(_ map[string]string, d *backup.Details) { d.ClusterID = "c" }, nil, "the manifest of node1.tar.zst lists node 1 of cluster c, but its meta.properties has node 1 of cluster " + cluster},
		{"a broken quorum-state", func(files map[string]string, _ *backup.Details) { files[state] = "{}" }, nil, "node1.tar.zst: __cluster_metadata-0/quorum-state: the field data_version is missing"},
		{"a file of a topic", func(files map[string]string, _ *backup.Details) { files["topic-0/00000000000000000000.log"] = "" }, nil, `node1.tar.zst contains the unexpected file "topic-0/00000000000000000000.log"`},
		{"twins by keep", nil, as(2, restore.Keep), "directory ID " + first + " already belongs to node 1; directory IDs must be unique"},
		{"twins by ID", nil, as(2, first), "directory ID " + first + " already belongs to node 1; directory IDs must be unique"},
		{"the directory ID of another voter", nil, as(1, second), "directory ID " + second + " already belongs to voter 2"},
		{"no directory ID", nil, as(1, "fresh"), `invalid value "fresh" for --directory-id`},
		{"a directory ID with padding", nil, as(1, second+"=="), `invalid value "` + second + `==" for --directory-id`},
		{"a reserved directory ID", nil, as(1, "AAAAAAAAAAAAAAAAAAAAAQ"), "directory ID AAAAAAAAAAAAAAAAAAAAAQ is reserved by Kafka"},
		{"a new directory ID for an old release", nil, func(o *restore.Options) { o.Release, o.DirectoryID = release.V3_6, restore.New }, "Kafka 3.6 does not support directory IDs in meta.properties"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files, details := node1(true, test.change)
			_, err := restore.NewPlan(pack(t, archive.Backup, files, details), options(test.options))
			var refusal *fault.Error
			if !errors.As(err, &refusal) || !strings.HasPrefix(err.Error(), test.want) || refusal.Hint == "" {
				t.Errorf("error %v; want %s", err, test.want)
			}
		})
	}
	_, err := restore.NewPlan(pack(t, archive.Bundle, map[string]string{"node-1/meta.properties": ""}, struct{}{}), options(nil))
	var refusal *fault.Error
	if !errors.As(err, &refusal) || !strings.Contains(err.Error(), "incident bundle node1.tar.zst: its SCRAM credentials and secret configuration values were replaced with (redacted)") {
		t.Errorf("a bundle: %v", err)
	}
}

// Only bootstrap.checkpoint and what lies right in the partition is a file of a node's metadata.
func TestOnlyFilesOfTheMetadata(t *testing.T) {
	for name, taken := range map[string]bool{
		"__cluster_metadata-0/leader-epoch-checkpoint": true, "__cluster_metadata-0/00000000000000000000.timeindex": true,
		"__cluster_metadata-0/sub/file": false, "__cluster_metadata-1/file": false, "server.properties": false, "sub/bootstrap.checkpoint": false,
	} {
		files, details := node1(true, func(files map[string]string, _ *backup.Details) { files[name] = "x" })
		p, err := restore.NewPlan(pack(t, archive.Backup, files, details), options(nil))
		if taken && err == nil {
			if got := made(t, p)["/data/"+name]; got != "x" {
				t.Errorf("%s holds %q", name, got)
			}
			continue
		}
		var refusal *fault.Error
		if taken || !errors.As(err, &refusal) || !strings.Contains(err.Error(), `contains the unexpected file "`+name+`"`) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
