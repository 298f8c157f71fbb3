package recovery

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/copies"
)

func TestCurrentDirectoryIDIgnoresForeignDisks(t *testing.T) {
	want := diskOf(1, 0)
	e := &evidence{logs: &copies.Assessment{ClusterID: "recovered"}}
	e.opts.MetadataDisks = []facts.Meta{
		{ClusterID: "other", NodeID: new(int32(1)), DirectoryID: new(diskOf(1, 1))},
		{ClusterID: "recovered", NodeID: new(int32(2)), DirectoryID: new(diskOf(2, 0))},
		{ClusterID: "recovered", NodeID: new(int32(1)), DirectoryID: &want},
	}
	if got := currentDirectoryID(e, 1); got == nil || *got != want {
		t.Errorf("currentDirectoryID(node 1) = %v, want %s", got, want)
	}
}
