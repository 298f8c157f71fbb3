package formatting

import (
	"fmt"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// umask is the usual file mode mask. A plan has the modes that are requested, and a report
// shows them as they typically end up on disk.
const umask = 0o022

// PlanJSON is the JSON report of format. Its lists are never null.
type PlanJSON struct {
	Version         int                 `json:"version"`
	Changed         bool                `json:"changed"`
	WouldChange     bool                `json:"wouldChange"`
	KafkaVersion    string              `json:"kafkaVersion"`
	ClusterID       string              `json:"clusterId"`
	NodeID          int32               `json:"nodeId"`
	MetadataVersion string              `json:"metadataVersion"`
	Features        []format.NamedLevel `json:"features"`
	Users           []userJSON          `json:"scramUsers"`
	Records         []string            `json:"recordTypes"`
	Voters          []voterJSON         `json:"voters"`
	Directories     []format.Directory  `json:"directories"`
	Warnings        []string            `json:"warnings"`
}

// userJSON describes a SCRAM credential, without its secrets.
type userJSON struct {
	Name       string `json:"name"`
	Mechanism  string `json:"scramMechanism"`
	Iterations int32  `json:"iterations"`
}

// voterJSON describes an initial voter of a dynamic quorum.
type voterJSON struct {
	ID          int32    `json:"nodeId"`
	Endpoints   []string `json:"endpoints"`
	DirectoryID string   `json:"directoryId"`
}

// newPlanJSON returns the report for a plan. Unless isDryRun is true, its files have been written.
func newPlanJSON(plan *format.Plan, isDryRun bool, warnings []string) PlanJSON {
	hasWork := len(plan.Directories) > 0
	changed := hasWork && !isDryRun
	report := PlanJSON{
		Version:         1,
		Changed:         changed,
		WouldChange:     hasWork && isDryRun,
		KafkaVersion:    plan.LayoutRelease().String(),
		ClusterID:       plan.ClusterID,
		NodeID:          plan.Node.NodeID,
		MetadataVersion: plan.MetadataVersion.Name,
		Features:        []format.NamedLevel{format.MetadataVersion(plan.MetadataVersion)},
		Users:           []userJSON{},
		Records:         []string{},
		Voters:          []voterJSON{},
		Directories:     describePlannedDirectories(plan, changed),
		Warnings:        warnings,
	}

	for _, name := range sliceutil.SortedKeys(plan.Levels) {
		report.Features = append(report.Features, format.NamedLevel{Name: name, Level: plan.Levels[name]})
	}
	for _, record := range plan.Records {
		report.Records = append(report.Records, metadata.DumpName(record.APIKey()))
		if user, ok := record.(*metadata.UserScramCredentialRecord); ok {
			report.Users = append(report.Users, userJSON{
				Name:       user.Name,
				Mechanism:  image.Mechanisms[user.Mechanism],
				Iterations: user.Iterations,
			})
		}
	}
	for _, voter := range plan.Voters {
		report.Voters = append(report.Voters, voterJSON{
			ID:          voter.ID,
			Endpoints:   sliceutil.Map(voter.Endpoints, image.Endpoint.Address),
			DirectoryID: voter.Directory.String(),
		})
	}
	return report
}

// describePlannedDirectories lists the directories that the plan formats, then those that
// were already formatted, and then those that could not be read.
func describePlannedDirectories(plan *format.Plan, changed bool) []format.Directory {
	dirs := []format.Directory{}
	for _, work := range plan.Directories {
		dir := format.Directory{
			Path:   work.Dir,
			Kind:   plan.Kind(work.Dir),
			State:  format.StateUnformatted,
			Reason: "the directory has no meta.properties",
		}
		if changed {
			dir.State = format.StateFormatted
			dir.Reason = "the directory had no meta.properties and has been formatted"
		}
		for _, file := range work.Files {
			dir.Files = append(dir.Files, format.File{
				Path: fsx.Join(work.Dir, file.Path),
				Size: file.Size,
				Mode: fmt.Sprintf("%04o", file.Mode&^umask),
			})
		}
		dirs = append(dirs, dir)
	}

	for _, path := range plan.Formatted {
		dirs = append(dirs, format.Directory{
			Path:   path,
			State:  format.StateFormatted,
			Reason: "the directory was already formatted",
		})
	}
	for _, skipped := range plan.Skipped {
		dirs = append(dirs, format.Directory{Path: skipped.Path, State: "unreadable", Reason: skipped.Err.Error()})
	}
	return dirs
}

// planText returns the text that --dry-run prints for a plan and its report.
func planText(report PlanJSON, plan *format.Plan) string {
	out := &strings.Builder{}
	fmt.Fprintf(out, "Dry run: format plan for node %d in cluster %s (%s). No files were written.\n",
		report.NodeID, report.ClusterID, plan.DescribeLayout())
	if !plan.IsRepair() {
		writeBootstrapMetadata(out, report)
	}

	for _, dir := range report.Directories {
		fmt.Fprintf(out, "%s: %s\n", dir.Path, dir.State)
		for _, file := range dir.Files {
			fmt.Fprintf(out, "  write %s (%d bytes, mode %s)\n", file.Path, file.Size, file.Mode)
		}
	}
	return out.String()
}

// writeBootstrapMetadata describes the feature levels, users and voters of a plan.
func writeBootstrapMetadata(out io.Writer, report PlanJSON) {
	for _, feature := range report.Features {
		fmt.Fprintf(out, "  %s\n", &feature)
	}
	for _, user := range report.Users {
		fmt.Fprintf(out, "  SCRAM user %s: %s, %d iterations\n", user.Name, user.Mechanism, user.Iterations)
	}
	for _, voter := range report.Voters {
		fmt.Fprintf(out, "  voter %d at %s, directory ID %s\n", voter.ID, voter.Endpoints[0], voter.DirectoryID)
	}

	// Each bootstrap record is either a feature level or a SCRAM credential.
	fmt.Fprintf(out, "  bootstrap records: %d FEATURE_LEVEL_RECORD", len(report.Records)-len(report.Users))
	if len(report.Users) > 0 {
		fmt.Fprintf(out, ", %d USER_SCRAM_CREDENTIAL_RECORD", len(report.Users))
	}
	fmt.Fprintln(out)
}
