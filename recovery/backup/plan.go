package backup

// This file decides what a backup contains, and describes it.

import (
	"errors"
	"slices"
	"syscall"
	"time"

	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// maxProblems limits [Details.Problems]. 'kraftctl inspect verify' lists all problems.
const maxProblems = 10

// newPlan opens and verifies the files of a node, and returns the plan of their backup.
func newPlan(node *nodeReader, opts Options) (*Plan, error) {
	plan, err := planLog(node, opts)
	if node.Facts != nil && isDiskFailure(err) {
		// Write the archive without any files of the log, because the list of replicas on the
		// node's other disks is still needed.
		plan = &Plan{Details: newDetails(nil), node: node}
		plan.Details.LacksLog = true
		plan.Details.LogError = err.Error()
		plan.Details.Problems = []string{"cannot read the metadata log: " + err.Error()}
	} else if err != nil {
		return nil, err
	}

	details := &plan.Details
	details.Scheduled = opts.Scheduled
	if node.Facts != nil {
		facts, err := node.Facts.Files()
		if err != nil {
			return nil, err
		}
		plan.Files = append(plan.Files, facts...)
		details.addFacts(node.Facts)
	}

	if len(details.Problems) == 0 {
		details.Problems = node.KnownProblems
	}
	details.Problems = details.Problems[:min(len(details.Problems), maxProblems)]
	return plan, nil
}

// isDiskFailure reports whether err is an error of the file system that neither the operator nor
// another attempt can correct.
func isDiskFailure(err error) bool {
	_, isSystemErr := errors.AsType[syscall.Errno](err)
	_, isExplained := errors.AsType[*fault.Error](err)
	return isSystemErr && !isExplained
}

// planLog returns a plan that has only the files of the metadata log.
func planLog(node *nodeReader, opts Options) (*Plan, error) {
	if err := node.openLog(); err != nil {
		return nil, err
	}
	if !node.hasRecordFiles() && node.Facts == nil && !mayHaveLostRecords(node) {
		return nil, unusablePathError(node.log.Path(""),
			"pass the directory in metadata.log.dir (default: the first entry of log.dirs); "+
				"if the node has never started, there is nothing to back up",
			errors.New("no metadata log or snapshot found; "+
				"the node has never started or stores its metadata in another directory"))
	}
	identity, err := readIdentity(node)
	if err != nil {
		return nil, err
	}

	if node.IsStopped() || !node.hasRecordFiles() {
		return planExactCopy(node, identity)
	}
	consistent, err := planConsistentCopy(node, identity, opts)
	if err != nil || len(consistent.Details.Problems) == 0 {
		return consistent, err
	}

	exact, err := planExactCopy(node, identity)
	if err != nil {
		return nil, err
	}
	if len(exact.Details.Problems) == 0 {
		return nil, changedError(consistent.Details.Problems[0]) // the damage has disappeared
	}
	return exact, nil
}

// planExactCopy returns the plan that archives the log as it is.
func planExactCopy(node *nodeReader, identity *nodeIdentity) (*Plan, error) {
	files, err := openLogFiles(node, allFiles)
	if err != nil {
		return nil, err
	}
	log, err := examineLog(node, files)
	if err != nil {
		return nil, err
	}

	plan, err := assemblePlan(node, identity, files, log)
	if err != nil {
		return nil, err
	}
	plan.Details.Whole = true
	return plan, nil
}

// planConsistentCopy returns the plan that archives the log up to its last complete batch. The
// plan must not be written if it has problems.
func planConsistentCopy(node *nodeReader, identity *nodeIdentity, opts Options) (*Plan, error) {
	selected := neededFiles
	if opts.Whole {
		selected = recordFiles
	}
	files, err := openLogFiles(node, selected)
	if err != nil {
		return nil, err
	}
	log, err := examineLog(node, files)
	if err != nil {
		return nil, err
	}

	trimmed := trimFiles(files, log.extent, identity.modified())
	plan, err := assemblePlan(node, identity, trimmed, log)
	if err != nil {
		return nil, err
	}
	plan.Details.Whole = opts.Whole
	plan.Details.describeTrimming(files, trimmed, log.extent)
	if isStale(node, log.extent.LastTime) {
		plan.Details.Staleness = "Kafka is running, but the newest metadata record is from " +
			text.FormatTime(log.extent.LastTime)
		plan.Details.warnf("%s", plan.Details.Staleness)
	}
	return plan, nil
}

// maxIdleTime is how long the log of a running node may go without a record. It allows for a wrong clock.
const maxIdleTime = 24 * time.Hour

// isStale reports whether a running node has stopped receiving metadata. lastTime is the time of its
// last record in Unix milliseconds, or negative if that is unknown.
func isStale(node *nodeReader, lastTime int64) bool {
	if node.Facts == nil || !node.Facts.Node.Running {
		return false // a stopped node and a copy can have any age, and a leader's log is the newest
	}
	if lastTime <= 0 {
		return false
	}
	if node.Facts.Time.Sub(time.UnixMilli(lastTime)) <= maxIdleTime {
		return false
	}
	return hasNoOpRecord(node.log) // with metadata.max.idle.interval.ms=0, an idle leader writes nothing
}

// hasNoOpRecord reports whether a readable part of the segments has a NoOpRecord.
func hasNoOpRecord(log *metalog.Log) bool {
	if len(log.Segments) == 0 {
		return false
	}
	span := metalog.Span{From: log.Segments[0].Offset, To: metalog.End, Known: true}
	for record, err := range log.Records(span, metalog.SkipNoOps()) {
		if _, isNoOp := record.Record.(*metadata.NoOpRecord); isNoOp && err == nil {
			return true
		}
	}
	return false
}

// assemblePlan returns the plan that archives files, whose records log describes.
func assemblePlan(node *nodeReader, identity *nodeIdentity, files *logFiles, log *examinedLog) (*Plan, error) {
	plan := &Plan{Details: newDetails(identity), Files: files.list(), node: node, properties: identity.file}
	if identity.file != nil {
		plan.Files = slices.Concat(archive.Files{identity.file.File}, plan.Files)
	}

	details := &plan.Details
	if log.damage != nil {
		details.Problems = []string{describeDamage(log.damage)}
	}
	if !node.hasRecordFiles() {
		details.LacksLog = true
		return plan, nil
	}
	details.describeRecords(files, log)

	if identity.err != nil {
		details.Problems = append(details.Problems, identity.err.Error())
	}
	if len(details.Problems) > 0 {
		return plan, nil // the check of each file would report these problems again
	}

	// A corrupt snapshot or quorum-state does not limit the valid records, so it is found only here.
	archived, err := metalog.OpenLog(plan.Files.FS(), metalog.PartitionDir, node.log.Path(""))
	if err != nil {
		return nil, err
	}
	c := checker{mayEndInBatch: true} // a consistent copy has been trimmed already
	c.checkFiles(archived)
	details.Problems = c.Problems
	return plan, nil
}

// describeRecords sets the details that describe the valid part of a log.
func (d *Details) describeRecords(files *logFiles, log *examinedLog) {
	d.MetadataVersion = log.state.MetadataVersionName()
	d.KRaftVersion = log.state.KRaftVersion
	d.Objects = countObjects(log.state)

	var staticVoters []int32
	if files.quorum == nil {
		d.warnf("the quorum-state file is missing")
	} else if quorum, err := metalog.ParseQuorum(files.quorum.data); err == nil {
		staticVoters = quorum.Voters
	}
	d.Voters = listVoters(log.state, staticVoters)

	extent := log.extent
	d.Snapshot = newestSnapshotName(extent)
	d.FirstOffset = extent.Start
	d.EndOffset = extent.End
	d.LastEpoch = extent.LastEpoch
	if hasValidRecords(extent) && len(extent.Pieces) > 0 {
		d.LastTime = text.FormatTime(extent.LastTime)
	}
}

// mayHaveLostRecords reports whether a node without segments and snapshots may have had some. A read
// error is reported when the log is examined.
func mayHaveLostRecords(node *nodeReader) bool {
	gap, err := findMissingEnd(node, 0)
	return gap != nil || err != nil
}

// findMissingEnd returns the evidence that the node's log, which ends at endOffset, has lost its
// end. The remaining files are valid, so their backup would otherwise be mistaken for a
// current one. The result is nil if there is no such evidence.
func findMissingEnd(node *nodeReader, endOffset int64) (*metalog.Damage, error) {
	if node.log == nil {
		return nil, nil //nolint:nilnil // there is no evidence
	}
	return node.log.MissingEnd(endOffset)
}

// nodeIdentity is the meta.properties file of a node.
type nodeIdentity struct {
	file       *smallFile           // nil if the file is missing
	properties metaprops.Properties // the parsed content
	err        error                // why the file does not identify the node
}

// modified returns the modification time of the file, or the zero time if it is missing.
func (i *nodeIdentity) modified() time.Time {
	if i.file == nil {
		return time.Time{}
	}
	return i.file.Modified
}

// readIdentity reads meta.properties. The file must identify the node, unless the facts do.
func readIdentity(node *nodeReader) (*nodeIdentity, error) {
	file, err := node.readSmallFile(metaprops.Name)
	if err != nil {
		return nil, err
	}

	identity := &nodeIdentity{file: file}
	if file == nil {
		identity.err = unusablePathError(node.displayPath(node.Dir),
			"pass a node's log directory, as set in metadata.log.dir or log.dirs",
			errors.New("cannot identify the node because meta.properties is missing"))
	} else if identity.properties, err = parseIdentity(file.data); err != nil {
		displayPath := node.displayPath(node.sourcePath(metaprops.Name))
		verify := finding.NewCommand("kraftctl", "inspect", "verify", node.displayPath(node.Dir))
		identity.err = unusablePathError(displayPath, "for details, run: "+verify.String(), err)
	}

	if identity.err != nil && node.Facts == nil {
		return nil, identity.err
	}
	return identity, nil
}

// parseIdentity parses a meta.properties file that must have a node ID and a cluster ID.
func parseIdentity(data []byte) (metaprops.Properties, error) {
	properties, err := metaprops.Parse(data)
	if err != nil {
		return properties, err
	}
	if properties.NoNodeID || properties.NoClusterID {
		return properties, errors.New("cannot identify the node because the file has no node ID or no cluster ID")
	}
	return properties, nil
}
