// This file keeps a node from moving to the default log directory by mistake. The node would look
// like one with a new disk, and run normally until that temporary directory is deleted.

package storage

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// DefaultDirectoryHazard returns the hazard for the only node in cluster if formatting would move the
// node to an empty default directory that the operator may not have chosen.
func DefaultDirectoryHazard(cluster *facts.Cluster) (hazard check.Hazard, found bool) {
	n := check.NewPass(cluster).AllNodes[0]
	path, _ := n.DefaultLogDir()
	dir := n.Facts.Directory(path)
	if dir == nil || !dir.NeedsFormatting() {
		return check.Hazard{}, false
	}
	if dir.HasData {
		return check.Hazard{}, false // the node already uses the directory
	}

	var f finding.Finding
	switch misreading, isMisread := n.MisreadDirectory(path); {
	case isMisread:
		f = misreadDirectoryFinding(n, dir, misreading)
	case cluster.IsDeployed() && usesKafkaDefault(n, dir):
		f = loadrules.NotFormatted.At(finding.Place{File: path},
			"log.dirs is not set, and Kafka's default log directory is not formatted")
		f = f.WithEvidence(advice.DescribeDeadline(cluster.Intent.FirstDeploymentUntil))
		f.Fix = finding.Fixf("Set log.dirs in %s to the directory on the node's persistent disk.", n.SettingsLocation())
	default:
		return check.Hazard{}, false
	}

	f.Why = "The node would start without any data that it has elsewhere, and write new records to a directory " +
		"that may not survive a restart."
	f.Fix = n.ForbidStart().Then(f.Fix).
		Casef("If %s is meant to use %s", n.Title(), path).
		Thenf("Set log.dirs=%s in %s instead.", path, n.SettingsLocation())
	return check.Hazard{Finding: f, Remedy: check.FixOnly}, true
}

// usesKafkaDefault reports whether dir is Kafka's own default directory. The default of an image
// does not count, because that is where the image's users mount their volume.
func usesKafkaDefault(n *check.Node, dir *facts.Directory) bool {
	path, found := n.DefaultLogDir()
	if !found || path != dir.Path {
		return false
	}
	return !n.IsSet("log.dirs") // an image sets the key to its own default
}

// misreadDirectoryFinding describes a directory that the node has only because of a mistake in its settings.
func misreadDirectoryFinding(n *check.Node, dir *facts.Directory, misreading config.Misreading) finding.Finding {
	f := loadrules.NotFormatted.At(finding.Place{File: dir.Path}, "%s", misreading.Headline)
	f.Fix = finding.Fixf("In %s, %s.", n.SettingsLocation(), misreading.Hint)
	return f
}
