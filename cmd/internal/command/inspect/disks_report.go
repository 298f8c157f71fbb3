package inspect

import (
	"errors"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file prints the report of inspect disks.

// maxOfflinePartitions limits the number of offline partitions in the text report.
const maxOfflinePartitions = 20

// orphanDescriptions explains each kind of leftover replica directory, by its name suffix.
var orphanDescriptions = map[string]string{
	"stray": "marked as stray and kept by the broker. The directory may hold the only copy of its records, " +
		"so read docs/runbooks/stray-replicas.md before you delete it or rename it back",
	"delete": "already scheduled for deletion by Kafka; no action is needed",
	"future": "being moved between log directories",
}

// reportDisks compares the disks with the metadata, and prints the report.
func reportDisks(app *cli.App, cluster *collect.Cluster) error {
	report := check.InspectDisks(cluster)
	if report == nil {
		return missingMetadataError(cluster)
	}
	err := app.Print(report, cli.Text(disksText(app, report)))
	return cli.Verdict(err, report.OK())
}

// missingMetadataError explains why no source of cluster metadata could be used.
func missingMetadataError(cluster *collect.Cluster) error {
	err := &cli.ExitError{
		Code: cli.ExitUsage,
		Err:  errors.New("no readable metadata log found in the log directories"),
		Hint: "pass a controller's log directory or kafka://HOST:PORT to --metadata",
	}
	if message := cluster.LiveMetadata.Reason.Message; message != "" {
		err.Details = append(err.Details, "cannot query the controllers: "+message)
	}
	for _, node := range cluster.Nodes {
		if message := node.MetadataLog.Reason.Message; message != "" {
			err.Details = append(err.Details, message)
		}
	}
	return err
}

// disksText returns the text form of a report.
func disksText(app *cli.App, report *check.DiskReport) string {
	var b strings.Builder
	b.WriteString(output.Findings(report.Findings, output.Colored(app.Out, app.LookupEnv)))

	escaped := text.Escaped(report)
	writeDirectories(&b, escaped)
	writeOfflinePartitions(&b, escaped)
	if escaped.OK() {
		b.WriteString("All log directories match the cluster metadata.\n")
	}
	for _, skipped := range escaped.NotChecked {
		fmt.Fprintf(&b, "not checked: %s\n  reason: %s\n", skipped.What, skipped.Because)
	}
	return b.String()
}

// writeDirectories describes each log directory, and how it differs from the metadata.
func writeDirectories(b *strings.Builder, report *check.DiskReport) {
	const bytesPerMiB = 1 << 20
	for _, dir := range report.Directories {
		fmt.Fprintf(b, "%s: broker %d, %s\n", dir.Directory, dir.NodeID, text.Count(dir.Partitions, "partition"))
		for _, warning := range report.Warnings(dir) {
			fmt.Fprintf(b, "  %s\n", warning)
		}
		if len(dir.Missing) > 0 {
			fmt.Fprintf(b, "  Assigned replicas that are missing from disk: %s. At startup, the broker will fetch "+
				"each replica from the partition's leader, if there is one.\n", text.JoinFirstTen(dir.Missing))
		}
		for _, orphan := range dir.Orphans {
			mebibytes := float64(orphan.Bytes) / bytesPerMiB
			fmt.Fprintf(b, "  directory %s (%.1f MiB): %s\n", orphan.Name, mebibytes, orphanDescriptions[orphan.Kind])
		}
	}
}

// writeOfflinePartitions describes the first [maxOfflinePartitions] offline partitions.
func writeOfflinePartitions(b *strings.Builder, report *check.DiskReport) {
	shown := min(len(report.Offline), maxOfflinePartitions)
	for _, partition := range report.Offline[:shown] {
		replicas := strings.Join(text.Strings(partition.Replicas), ", ")
		fmt.Fprintf(b, "Partition %s is offline and is waiting for %s to return. Replicas in the inspected "+
			"directories, most up to date first: %s.\n",
			partition.Partition, text.Nodes("broker", partition.InSync), replicas)
	}
	if omitted := len(report.Offline) - shown; omitted > 0 {
		fmt.Fprintf(b, "... and %d more offline partitions; use --output json to list all\n", omitted)
	}
}
