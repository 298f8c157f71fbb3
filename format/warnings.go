package format

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file reports problems that Kafka's tool does not detect and that do not prevent
// formatting. Problems that the configuration alone reveals are rules of the linter.
//
// Except in a dry run, the directories are formatted by the time the user reads a warning, so its
// advice must work on formatted directories.

// addWarnings appends the warnings about the request, and then those about each directory,
// to p.Warnings.
func (p *Plan) addWarnings() {
	p.warnClusterID()
	p.warnScram()

	for _, skipped := range p.Skipped {
		p.warnf("skipping unreadable log directory %s: %v", skipped.Path, skipped.Err)
	}
	p.warnLostAndFound()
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

// warnClusterID warns about an ID that some Kafka versions or tools reject, or that is probably a mistake.
func (p *Plan) warnClusterID() {
	id := p.Request.ClusterID
	parsed, err := clusterid.Parse(id)
	switch {
	case err != nil:
		p.warnf("cluster ID %q is not a base64 UUID. Kafka 3.6 and earlier and many tools reject such an ID%s",
			id, p.replaceClusterIDAdvice())
	case parsed == clusterid.Zero || parsed == clusterid.One:
		p.advisef("cluster ID %q is a UUID that Kafka reserves and never generates, so it may not be unique%s",
			id, p.replaceClusterIDAdvice())
	case strings.HasPrefix(id, "-"):
		p.warnf("cluster ID %q begins with a dash; Kafka's tools mistake it for an option unless you pass "+
			"it as --cluster-id=%s", id, id)
	}
}

// replaceClusterIDAdvice returns a sentence to append to a warning about the cluster ID. It is empty
// for a node with data, whose ID cannot be changed.
func (p *Plan) replaceClusterIDAdvice() string {
	if !IsUnusedNode(p.Node) {
		return ""
	}
	if p.DryRun && len(p.Formatted) == 0 {
		return ". For a new cluster, use an ID from 'kraftctl random-uuid'."
	}
	return ". If the cluster has never run, move the formatted files elsewhere. " +
		"Then run this command again with an ID from 'kraftctl random-uuid'."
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
	p.advisef("the SCRAM users will not be created because this node is not a controller. Unless the initial "+
		"controllers are formatted with the same users, add each user to the running cluster: %s", addScramUserCommand)
}

// IgnoredScramWarning is the warning for SCRAM users in a request for a formatted node.
const IgnoredScramWarning = "--add-scram and --add-scram-file have no effect because the node is already formatted. " +
	"To add a user or change a password in the running cluster, run: " + addScramUserCommand

// addScramUserCommand has only placeholders, because the values of --add-scram are secret and may be invalid.
const addScramUserCommand = "kafka-configs.sh --bootstrap-server HOST:PORT --alter --entity-type users " +
	"--entity-name USER --add-config 'MECHANISM=[password=PASSWORD]'"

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

// warnLostAndFound warns about each entry of log.dirs that contains lost+found, which a broker mistakes for
// a partition directory. That is no reason to refuse, because a start script may remove lost+found.
func (p *Plan) warnLostAndFound() {
	if !p.Node.IsBroker() {
		return
	}

	var empty []string
	for _, dir := range p.Node.LogDirs {
		if _, err := p.Node.Disk.Stat(fsx.Join(dir, "lost+found")); err != nil {
			continue
		}
		if _, isPlanned := p.PropertiesOf(dir); isPlanned && !slices.Contains(p.repaired, dir) {
			empty = append(empty, dir)
			continue
		}
		p.warnf("log directory %s contains lost+found. The broker will fail to start. "+
			"Use a subdirectory of the mount point, and %s.", dir, moveFilesAdvice)
	}
	if len(empty) == 0 {
		return
	}

	headline := "log directory " + empty[0] + " contains lost+found"
	if len(empty) > 1 {
		headline = "log directories " + text.And(empty) + " contain lost+found"
	}
	p.warnf("%s. The broker will fail to start. Set %s instead. Then run this command again.",
		headline, p.subdirectorySettings(empty))
}

// subdirectorySettings returns the settings that replace the given new directories with subdirectories,
// so that the same command succeeds whether or not the plan has been applied.
func (p *Plan) subdirectorySettings(dirs []string) string {
	// Without --ignore-formatted, or to bootstrap a quorum, every directory must be unformatted.
	isNewNode := len(p.Formatted) == 0 && len(p.repaired) == 0
	mustBeUnformatted := !p.IgnoreFormatted || p.hasInitialVoters()
	if isNewNode && mustBeUnformatted && !p.DryRun {
		dirs = sortedDirectories(p.Node)
	}
	replace := func(dir string) string {
		if slices.Contains(dirs, dir) {
			return fsx.Join(dir, "kafka")
		}
		return dir
	}

	settings := config.LogDirsKey + "=" + strings.Join(sliceutil.Map(p.Node.LogDirs, replace), ",")
	if p.Node.IsSet(config.MetadataDirKey) && slices.Contains(dirs, p.Node.MetadataLogDir) {
		settings += " and " + config.MetadataDirKey + "=" + replace(p.Node.MetadataLogDir)
	}
	return settings
}

// moveFilesAdvice completes the advice to give a formatted log directory another path.
const moveFilesAdvice = "move the node's files there as described in 'kraftctl help move-log-directory'"
