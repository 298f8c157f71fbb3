package replicas

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// hasBadFile reports whether the file of a replica with the given name has one of the faults.
func hasBadFile(r check.StoredReplica, name string, faults ...facts.FileFault) bool {
	// Thousands of files can be bad, so the cheap tests come first.
	for _, file := range r.Dir.Contents.Value.BadFiles {
		if !slices.Contains(faults, file.Fault) || !strings.Contains(file.Path, r.Name) {
			continue
		}
		if filepath.Base(file.Path) == name && filepath.Base(filepath.Dir(file.Path)) == r.Name {
			return true
		}
	}
	return false
}

func replicaNames(replicas []check.StoredReplica) []string {
	return sliceutil.Map(replicas, func(r check.StoredReplica) string { return r.Name })
}

func listReplicaNames(replicas []check.StoredReplica) string {
	return text.JoinFirstTen(replicaNames(replicas))
}
