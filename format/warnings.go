package format

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
)

// This file reports problems that Kafka's tool does not detect and that do not prevent
// formatting. Problems that the configuration alone reveals are rules of the linter.

// addWarnings appends the warnings about the request, and then those about each directory,
// to p.Warnings.
func (p *Plan) addWarnings() {
	p.warnClusterID()
	p.warnScram()

	for _, skipped := range p.Skipped {
		p.warnf("skipping unreadable log directory %s: %v", skipped.Path, skipped.Err)
	}
	for _, dir := range sortedDirectories(p.Node) {
		p.warnLostAndFound(dir)
	}
}

func (p *Plan) warnf(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// advisef is like warnf for a warning that a correct setup can cause too.
func (p *Plan) advisef(format string, args ...any) {
	p.warnf(format, args...)
	p.advice = append(p.advice, fmt.Sprintf(format, args...))
}

// IsAdvice reports whether a correct setup can cause one of p.Warnings, for example because all nodes
// get the same flags at every start.
func (p *Plan) IsAdvice(warning string) bool { return slices.Contains(p.advice, warning) }

// warnLostProperties warns that meta.properties is recreated in a directory with data. id
// is the recovered directory ID, or nil if the metadata log has none.
func (p *Plan) warnLostProperties(dir string, id *clusterid.ID) {
	directoryID := ""
	if id != nil {
		directoryID = fmt.Sprintf(", with directory ID %s from the metadata log", id)
	}
	p.warnf("log directory %s has data but no meta.properties; recreating the file for node %d in cluster %s%s",
		dir, p.Node.NodeID, p.ClusterID, directoryID)
}

// warnClusterID warns about an ID that some Kafka versions or tools reject.
func (p *Plan) warnClusterID() {
	id := p.Request.ClusterID
	_, err := clusterid.Parse(id)
	switch {
	case err != nil:
		p.warnf("cluster ID %q is not a base64 UUID; Kafka 3.7 and later accept it, but older versions and "+
			"many tools reject it. Generate a valid ID with 'kraftctl random-uuid'", id)
	case strings.HasPrefix(id, "-"):
		p.warnf("cluster ID %q begins with a dash; Kafka's tools mistake it for an option unless you pass "+
			"it as --cluster-id=%s", id, id)
	}
}

// warnScram warns about SCRAM users that will not be created.
func (p *Plan) warnScram() {
	if len(p.Scram) == 0 {
		return
	}
	if p.Node.IsController() {
		if !p.writesBootstrapRecords() {
			p.advisef(IgnoredScramWarning)
		}
		return
	}

	// Only controllers write their bootstrap records to the metadata log. This was observed
	// with Kafka 4.3.1.
	p.advisef("the SCRAM users will not be created because this node is not a controller. Pass --add-scram " +
		"when you format the initial controllers, " +
		"or create the users in the running cluster with kafka-configs.sh")
}

// IgnoredScramWarning is the warning for SCRAM users in a request for a formatted node.
const IgnoredScramWarning = "--add-scram and --add-scram-file have no effect because the node is already formatted. " +
	"To add a user or change a password, run kafka-configs.sh against the running cluster"

// writesBootstrapRecords reports whether the plan writes a checkpoint to the metadata log
// directory. Kafka does not read the bootstrap records in any other directory.
func (p *Plan) writesBootstrapRecords() bool {
	isCheckpoint := func(file stage.File) bool { return strings.HasSuffix(file.Path, ".checkpoint") }
	for _, work := range p.Directories {
		if p.isSameDir(work.Dir, p.Node.MetadataLogDir) {
			return slices.ContainsFunc(work.Files, isCheckpoint)
		}
	}
	return false
}

// warnLostAndFound warns if dir contains lost+found, which a broker mistakes for a
// partition directory.
func (p *Plan) warnLostAndFound(dir string) {
	const name = "lost+found"
	if _, err := p.Node.Disk.Stat(fsx.Join(dir, name)); err == nil {
		p.warnf("log directory %s contains lost+found, so a broker will fail to start "+
			"(%q is not in the form of topic-partition). Use a subdirectory of the mount point", dir, name)
	}
}
