package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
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
// registered. p.metadata must not be nil.
func (p *pass) coverageOf(n *node) directoryCoverage {
	if !n.facts.MayHaveOtherDirectories {
		return allDirectoriesGiven
	}

	registered := p.registeredDirectories(n)
	given := n.dataDirectories()
	if len(registered) > 0 && len(given) >= len(registered) {
		return allDirectoriesGiven
	}

	// A new disk can be an additional one, or it can replace any of the registered ones.
	hasNewDisk := slices.ContainsFunc(given, func(dir *collect.Directory) bool {
		id := dir.Meta.Value.DirectoryID
		return id == nil || !slices.Contains(registered, *id)
	})
	if hasNewDisk {
		return coverageUncertain
	}
	return someDirectoriesMissing
}

// registeredDirectories returns the directory IDs in a broker's registration in p.metadata.
// It returns nil if the broker is not registered.
func (p *pass) registeredDirectories(n *node) []clusterid.ID {
	if registration := p.metadata.Brokers[n.NodeID]; registration != nil {
		return registration.Directories
	}
	return nil
}
