// This file has the helpers with which several checks examine the replicas on a disk.

package start

import (
	"iter"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// replicasIn yields the replicas in those of dirs whose contents are known.
func replicasIn(dirs []*facts.Directory) iter.Seq[check.StoredReplica] {
	return func(yield func(check.StoredReplica) bool) {
		for _, dir := range dirs {
			if !dir.Contents.Known() {
				continue
			}
			for r := range dir.Contents.Value.Replicas.All() {
				if !yield(check.StoredReplica{Replica: r, Dir: dir}) {
					return
				}
			}
		}
	}
}

// hasBadFile reports whether the file of a replica with the given name has one of the faults.
func hasBadFile(r check.StoredReplica, name string, faults ...facts.FileFault) bool {
	return slices.ContainsFunc(r.Dir.Contents.Value.BadFiles, func(file facts.BadFile) bool {
		// Thousands of files can be bad, so the cheap tests come first.
		return slices.Contains(faults, file.Fault) && strings.Contains(file.Path, r.Name) &&
			filepath.Base(file.Path) == name && filepath.Base(filepath.Dir(file.Path)) == r.Name
	})
}

func replicaPath(r check.StoredReplica) string {
	return filepath.Join(r.Dir.Path, r.Name)
}

func replicaNames(replicas []check.StoredReplica) []string {
	return sliceutil.Map(replicas, func(r check.StoredReplica) string { return r.Name })
}

func listReplicaNames(replicas []check.StoredReplica) string {
	return text.JoinFirstTen(replicaNames(replicas))
}
