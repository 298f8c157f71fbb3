package format

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Plan describes everything that formatting a node will do. Only [NewPlan] and [Ensure]
// create valid plans. The files are already encoded, so changing a field such as Records
// does not change what [Plan.Apply] writes.
type Plan struct {
	Request

	// ClusterID is the ID to write to meta.properties. It hides Request.ClusterID, from
	// which it differs only if the Kafka version converts the ID to its canonical form.
	ClusterID string

	// MetadataVersion is the initial metadata.version.
	MetadataVersion release.MetadataVersion

	// Levels holds the level of every other feature of the Kafka version, including those
	// at level 0. It is nil before Kafka 3.9.
	Levels map[string]int16

	Records     []metadata.Record  // the bootstrap records
	Voters      []image.Voter      // the initial voters of a dynamic quorum, or nil
	Skipped     metaprops.Ensemble // directories that are skipped because they are unreadable
	Formatted   []string           // directories that are already formatted
	Directories []stage.Work       // directories to format, starting with the metadata directory
	Aliases     []string           // duplicate paths of entries in Directories, such as symbolic links
	Warnings    []string           // problems that do not prevent formatting

	advice     []string                        // see IsAdvice
	properties map[string]metaprops.Properties // the planned meta.properties, by directory
	repaired   []string                        // the directories with data, which get only meta.properties

	callerChecksLogs bool // see [Ensure]
}

// NewPlan validates req and plans the formatting without writing anything.
//
// It fails if the request is invalid or contradicts the data on disk, or if a directory has
// metadata records but no meta.properties. If the request fails only because a directory is already
// formatted and [Request.IgnoreFormatted] is false, the error matches [ErrAlreadyFormatted], unless
// [CheckMigrated] fails. With IgnoreFormatted, that check is left to the caller.
func NewPlan(req Request) (*Plan, error) {
	if err := req.checkRequiredFields(); err != nil {
		return nil, err
	}

	plan := newEmptyPlan(req)
	if err := plan.build(); err != nil {
		return nil, err
	}

	// This error advises --ignore-formatted, so it comes after every check that would refuse that.
	if len(plan.Formatted) > 0 && !req.IgnoreFormatted {
		if !req.Exact {
			if err := CheckMigrated(plan.Node); err != nil {
				return nil, err
			}
		}
		return nil, alreadyFormattedError(plan.Formatted[0])
	}
	return plan, nil
}

// newEmptyPlan returns a plan that holds only req, with its own copy of req.Node.
func newEmptyPlan(req Request) *Plan {
	// A future version can read the files of the newest known one, as it does after an upgrade.
	req.Release = req.Release.Known()

	node := *req.Node
	if !req.Exact {
		// Where Kafka accepts two spellings of a directory, use only the first, so that the paths
		// can be compared as strings.
		for _, overlap := range req.Node.DirectoryOverlaps(node.Disk) {
			if overlap.Stops || overlap.Dir == overlap.Other {
				continue
			}
			node.LogDirs = sliceutil.Reject(node.LogDirs, func(dir string) bool { return dir == overlap.Dir })
			if node.MetadataLogDir == overlap.Dir {
				node.MetadataLogDir = overlap.Other
			}
		}
	}

	plan := &Plan{Request: req, properties: map[string]metaprops.Properties{}}
	plan.Node = &node
	return plan
}

// build completes the plan from its request.
func (p *Plan) build() error {
	if err := p.chooseBootstrapMetadata(); err != nil {
		return err
	}
	if err := p.checkPaths(); err != nil {
		return err
	}

	scan, err := p.scanDirectories()
	if err != nil {
		return err
	}
	p.Formatted = scan.formatted
	p.Skipped = scan.unreadable
	if err := p.addDirectories(scan.unformatted, scan.usedIDs); err != nil {
		return err
	}
	if !p.Exact {
		if err := CheckNotMisread(p.Node); err != nil {
			return err
		}
	}

	p.addWarnings()
	return nil
}

// chooseBootstrapMetadata validates the request and sets the fields that do not depend on
// the disk: ClusterID, MetadataVersion, Voters, Levels and Records.
func (p *Plan) chooseBootstrapMetadata() error {
	if err := p.checkRoles(); err != nil {
		return err
	}
	clusterID, err := p.normalizedClusterID()
	if err != nil {
		return err
	}
	p.ClusterID = clusterID

	requestedLevels, err := p.parseFeatures()
	if err != nil {
		return err
	}
	p.MetadataVersion, err = p.chooseMetadataVersion(requestedLevels)
	if err != nil {
		return err
	}
	if err := p.checkMultipleLogDirs(p.MetadataVersion); err != nil {
		return err
	}

	p.Voters, err = p.initialVoters()
	if err != nil {
		return err
	}
	p.Levels, err = p.chooseFeatureLevels(requestedLevels, p.MetadataVersion)
	if err != nil {
		return err
	}

	p.Records = featureRecords(p.MetadataVersion, p.Levels)
	credentials, err := p.scramRecords(p.MetadataVersion)
	if err != nil {
		return err
	}
	p.Records = append(p.Records, credentials...)
	return nil
}

// PropertiesOf returns the meta.properties that the plan writes to dir, which may be any
// alias of the directory. It returns false if the plan does not format dir.
func (p *Plan) PropertiesOf(dir string) (metaprops.Properties, bool) {
	for planned, properties := range p.properties {
		if p.isSameDir(planned, dir) {
			return properties, true
		}
	}
	return metaprops.Properties{}, false
}

// Kind returns Kafka's description of the role of dir, such as "metadata directory".
func (p *Plan) Kind(dir string) string {
	_, isVoter := findVoter(p.Voters, p.Node.NodeID)
	switch {
	case dir != p.Node.MetadataLogDir:
		return "data directory"
	case p.Voters == nil:
		return "metadata directory"
	case isVoter:
		return "dynamic metadata voter directory"
	default:
		return "dynamic metadata directory"
	}
}

// IsRepair reports whether all planned directories already have data, so that the plan only
// recreates their meta.properties. The feature levels, users and voters then have no effect.
func (p *Plan) IsRepair() bool {
	return len(p.repaired) > 0 && len(p.repaired) == len(p.Directories)
}

// Lines returns the messages to print when the plan is applied.
func (p *Plan) Lines() []string {
	if len(p.Directories) == 0 {
		return []string{"All of the log directories are already formatted."}
	}

	var lines []string
	for _, work := range p.Directories {
		if slices.Contains(p.repaired, work.Dir) {
			lines = append(lines, fmt.Sprintf("Recreating meta.properties in %s.", work.Dir))
			continue
		}
		lines = append(lines, fmt.Sprintf("Formatting %s %s with metadata.version %s.",
			p.Kind(work.Dir), work.Dir, p.MetadataVersion.Name))
	}
	return lines
}

// Apply writes the planned files. Each directory is formatted atomically (see
// [stage.Make]), so an interrupted run can be completed by formatting again with
// [Request.IgnoreFormatted]. fsys is p.Node.Disk, or the result of [Plan.Target].
func (p *Plan) Apply(ctx context.Context, fsys config.FS) error {
	if err := p.handOverMountPoints(fsys); err != nil {
		return err
	}
	if err := removeBlankProperties(fsys, p.Directories); err != nil {
		return err
	}

	err := stage.Make(ctx, fsys, p.Directories...)
	failure, isExplained := errors.AsType[*fault.Error](err)
	if !isExplained || p.IgnoreFormatted {
		return err
	}

	// The directories are completed in order. After the first, the same request would be refused.
	if failure.Code == fault.Failure && hasMetaProperties(fsys, p.Directories[0].Dir) {
		failure.Hint += "; add --ignore-formatted to skip the completed directories"
	}
	return err
}
