package formatting

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file implements the summary that "kraftctl info DIR" prints.

// logDirsReport is the JSON form of the summary.
type logDirsReport struct {
	Version     int             `json:"version"`
	Directories []*logDirReport `json:"directories"`
}

// logDirReport describes the identity and the contents of one log directory.
type logDirReport struct {
	infoDirectoryJSON
	Roles    []string            `json:"roles"`
	Metadata string              `json:"metadataVersion,omitempty"`
	Releases string              `json:"releases,omitempty"` // the Kafka versions that support Metadata
	Features []format.NamedLevel `json:"features,omitempty"`
	Log      *logExtent          `json:"log,omitempty"`
	Notes    []string            `json:"notes"` // explanations of missing values
}

// logExtent describes the range of a metadata log.
type logExtent struct {
	FirstOffset    int64  `json:"firstOffset"`
	EndOffset      int64  `json:"endOffset"` // exclusive
	LastEpoch      int32  `json:"lastEpoch"`
	LastTime       string `json:"lastTime,omitempty"`
	Segments       int    `json:"segmentCount"`
	Snapshots      int    `json:"snapshotCount"`
	NewestSnapshot int64  `json:"newestSnapshotEndOffset"` // -1 if there is no snapshot
}

// printLogDirs prints a summary of the directory of each log. The exit code is 1 unless all of them
// are formatted. It gives no verdict on corruption, which is the job of inspect verify.
func printLogDirs(app *cli.App, logs []*metalog.Log) error {
	var states []format.Directory
	reports := []*logDirReport{}
	for _, log := range logs {
		// The directories may belong to different nodes, so each one is assessed alone.
		dir := log.LogDir()
		storage := format.Storage{Disk: logDirFS{dir}, Paths: []string{dir.Path}, MetadataLogDir: dir.Path}
		state := storage.Assess()[0]
		states = append(states, state)
		reports = append(reports, newLogDirReport(dir, state))
	}

	report := logDirsReport{Version: 1, Directories: reports}
	err := app.Print(report, func(out io.Writer) error { return writeLogDirs(out, reports) })
	return cli.Verdict(cmp.Or(err, permissionError(states)), areFormatted(states))
}

// logDirFS provides a log directory and the files directly in it, even if they are in an archive.
type logDirFS struct {
	dir metalog.LogDir
}

func (f logDirFS) ReadFile(name string) ([]byte, error) { return f.dir.ReadFile(filepath.Base(name)) }

func (f logDirFS) Stat(name string) (fs.FileInfo, error) {
	if name == f.dir.Path {
		return f.dir.Log.Stat(f.dir.FileName("."))
	}
	return f.dir.Log.Stat(f.dir.FileName(filepath.Base(name)))
}

// newLogDirReport examines a log directory that is in the given state. Errors become notes in the report.
func newLogDirReport(dir metalog.LogDir, state format.Directory) *logDirReport {
	r := &logDirReport{infoDirectoryJSON: newInfoDirectoryJSON(state), Roles: []string{}, Notes: []string{}}
	if fault := state.Stored.Properties.EncodingFault; fault != "" {
		r.Notes = append(r.Notes, "in "+metaprops.Name+", "+fault)
	}

	isFromZooKeeper := format.WasCreatedByZooKeeperBroker(state.Stored)
	if isFromZooKeeper {
		r.Notes = append(r.Notes, "created by a broker in ZooKeeper mode (meta.properties has version=0)")
	}

	switch {
	case !dir.HasMetadata() && isFromZooKeeper:
		r.Notes = append(r.Notes,
			"no metadata log found; it is in another log directory, or the broker has not been migrated",
			"KRaft can use the topics only after a migration; see 'kraftctl help migrate'")
	case !dir.HasMetadata():
		r.Notes = append(r.Notes,
			"no metadata log found; it is in another log directory, or the node has never been started")
	case dir.Log.IsTopic:
		r.Notes = append(r.Notes, "this directory contains a topic partition, not the metadata log")
	default:
		extent, extentErr := readExtent(dir.Log)
		r.Log = extent
		stateErr := r.addRolesAndFeatures(dir.Log)
		if err := errors.Join(extentErr, stateErr); err != nil {
			r.Notes = append(r.Notes, err.Error())
		}
	}
	return r
}

// readExtent returns the range of log. If the end of the log cannot be read, it returns the
// remaining fields along with the error.
func readExtent(log *metalog.Log) (*logExtent, error) {
	const unknown = -1 // as a timestamp or an offset
	end, err := log.End()
	extent := &logExtent{
		EndOffset:      end.Offset,
		LastEpoch:      end.Epoch,
		LastTime:       text.FormatTime(max(end.Time, unknown)),
		Segments:       len(log.Segments),
		Snapshots:      len(log.Snapshots),
		NewestSnapshot: unknown,
	}

	if len(log.Segments) > 0 {
		extent.FirstOffset = log.Segments[0].Offset
	}
	if n := len(log.Snapshots); n > 0 {
		extent.NewestSnapshot = log.Snapshots[n-1].Offset
	}
	return extent, err
}

// skipAllButNodes skips the records that do not affect the nodes or the feature levels. The
// transaction markers are kept, because they decide whether other records take effect.
var skipAllButNodes = metadata.SkipAllExcept(
	(*metadata.FeatureLevelRecord)(nil),
	(*metadata.RegisterBrokerRecord)(nil),
	(*metadata.UnregisterBrokerRecord)(nil),
	(*metadata.RegisterControllerRecord)(nil),
	(*metadata.UnregisterControllerRecord)(nil),
	(*metadata.BeginTransactionRecord)(nil),
	(*metadata.EndTransactionRecord)(nil),
	(*metadata.AbortTransactionRecord)(nil),
)

// addRolesAndFeatures sets the feature levels and the node's roles from the state at the end
// of log. The roles stay empty unless r.NodeID is set and the log has records. It adds a note if
// another distribution has written the log. r.Log must be set.
func (r *logDirReport) addRolesAndFeatures(log *metalog.Log) error {
	isDamaged := false
	states := image.States{Log: log, Skip: skipAllButNodes}
	states.Damaged = func(*metalog.Damage) { isDamaged = true }
	img, err := states.Before(image.End)

	// Damage can hide the features from the replay. Only then are all files searched.
	var unsupported error
	if err != nil || isDamaged {
		unsupported = distribution.CheckLogs(log)
	} else {
		unsupported = distribution.CheckFeatures(r.Path, img.Features)
	}
	if unsupported != nil {
		r.Notes = append(r.Notes, unsupported.Error())
	}
	if err != nil {
		return err
	}

	r.Metadata = img.MetadataVersionName()
	for _, name := range sliceutil.SortedKeys(img.Features) {
		r.Features = append(r.Features, format.NamedLevel{Name: name, Level: img.Features[name]})
	}
	r.Releases = describeSupportingVersions(img.Features[image.MetadataVersionFeature])

	// Formatting records the voters, but not the brokers. Until the log has records, a combined
	// node therefore looks like a dedicated controller.
	if r.NodeID == nil || r.Log.EndOffset <= 0 {
		return nil
	}

	id := *r.NodeID
	if img.Brokers[id] != nil {
		r.Roles = append(r.Roles, "broker")
	}
	quorumState, _ := log.Quorum() // has no voters if it cannot be read
	isVoter := slices.Contains(img.VoterIDs(&quorumState), id)
	if isVoter || img.Controllers[id] != nil {
		r.Roles = append(r.Roles, "controller")
	}
	return nil
}

// describeSupportingVersions returns the range of Kafka versions that support a level of
// metadata.version in production, such as "3.7 and later".
func describeSupportingVersions(level int16) string {
	first := release.OldestSupporting(level)
	if first.IsFuture() {
		return fmt.Sprintf("later than %v, or not for production", release.Newest())
	}
	if _, isKept := release.Newest().MetadataVersionAt(level); isKept {
		return fmt.Sprintf("%v and later", first)
	}
	return fmt.Sprintf("%v to %v", first, release.V3_9) // Kafka 4.0 dropped the oldest levels
}
