package partitions

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
)

// directoryCoverage describes whether kraftctl was given all log directories of a broker.
// That is in doubt only if the user passed directories without the configuration file.
type directoryCoverage int

const (
	allDirectoriesGiven    directoryCoverage = iota
	someDirectoriesMissing                   // the broker has registered further directories
	coverageUncertain                        // a given directory is not among the registered ones
)

// coverageOf compares the given log directories of a broker with those that the broker has
// registered. p.Metadata must not be nil.
func coverageOf(p *check.Pass, n *check.Node) directoryCoverage {
	if !n.Facts.MayHaveOtherDirectories {
		return allDirectoriesGiven
	}

	registered := registeredDirectories(p, n)
	given := n.DataDirectories()
	if len(registered) > 0 && len(given) >= len(registered) {
		return allDirectoriesGiven
	}

	// A new disk can be an additional one, or it can replace any of the registered ones.
	hasNewDisk := slices.ContainsFunc(given, func(dir *facts.Directory) bool {
		id := dir.Meta.Value.DirectoryID
		return id == nil || !slices.Contains(registered, *id)
	})
	if hasNewDisk {
		return coverageUncertain
	}
	return someDirectoriesMissing
}

// registeredDirectories returns the directory IDs in a broker's registration in p.Metadata.
// It returns nil if the broker is not registered.
func registeredDirectories(p *check.Pass, n *check.Node) []clusterid.ID {
	if registration := p.Metadata.Brokers[n.NodeID]; registration != nil {
		return registration.Directories
	}
	return nil
}
