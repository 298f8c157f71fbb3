package investigate

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/cluster/collect/online"
	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/state"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A StateLoader loads the cluster state at any point of a metadata log, or of its first segment
// or a snapshot. It reports corruption and inconsistent records on standard error.
type StateLoader struct {
	state.Loader

	Path     string // the path that was opened, without @POINT
	Problems int    // the number of inconsistent records found so far

	app    *cli.App
	target source.Target
	point  string // the POINT of DIR@POINT; empty for the end of the log
	quiet  bool   // suppresses reports when the log is read a second time

	locatesQuietly bool // see [StateFlags.LocatesQuietly]

	// broker is set instead of a log if the state comes from a broker; see [openBrokerView].
	broker *online.BrokerState

	// Unsupported is set by the first report if the log is from another distribution, whose valid
	// records would be reported as faults.
	Unsupported           error
	isDistributionChecked bool

	hasNotedExtensions bool

	topicSearch *topicSearch // nil until a topic is not found

	// deletions has the latest deletion of each topic name among the records that were replayed.
	deletions map[string]deletedTopic
}

// openStateLoader opens the log or single file at path, which may have the form DIR@POINT. If
// path contains the logs of several nodes, it uses the most recent. Feature levels are
// checked against the given Kafka version.
func openStateLoader(app *cli.App, path string, version release.Release) (*StateLoader, error) {
	l := &StateLoader{app: app, deletions: map[string]deletedTopic{}}
	l.Path, l.point = source.SplitPoint(path)
	l.Options = image.Options{
		Release:            version,
		TrustRegistrations: true,
		OnProblem:          l.reportProblem,
		OnTopicDeleted:     l.addDeletion,
	}
	l.OnDamage = func(d *metalog.Damage) { l.Report("%s [%s]", d.Describe(), d.Kind) }

	targets, err := app.Opener.OpenTargets([]string{l.Path}, source.OneLogPerNode)
	if err != nil {
		return nil, err
	}
	l.target = targets.List[0]
	if err := l.target.RequireRecords(); err != nil {
		return nil, err
	}
	if l.target.File != "" {
		l.OpenFile = l.target.OpenFile
		return l, nil
	}

	assessment, err := l.Choose(l.target.Logs)
	if assessment != nil {
		l.noteChoice(assessment)
	}
	if errors.Is(err, state.ErrNoMetadataLog) {
		return nil, cli.UsageError(fmt.Errorf("%s is %w", l.Log.LogDir().Path, err),
			"pass the node's server.properties, or the log directory that contains "+metalog.PartitionDir)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.Path, err)
	}
	return l, nil
}

// noteChoice prints which of several nodes' logs is used.
func (l *StateLoader) noteChoice(assessment *copies.Assessment) {
	best := assessment.Best()
	l.app.Logf("kraftctl: note: %s contains %d metadata logs; "+
		"using the most recent, %s (epoch %d, end offset %d)\n",
		l.Path, len(l.target.Logs), best.Name, best.LastEpoch, best.End)
	if assessment.Conflict != nil {
		l.app.Logf("kraftctl: warning: the metadata logs diverged at offset %d, "+
			"so the selected log may be wrong; run: %s\n",
			assessment.Conflict.Offset, l.app.Suggest("inspect compare", l.Path))
	}
}

// At returns the state at a point in the syntax of [source.ParsePoint]. An empty point means the
// POINT of DIR@POINT if there was one, and otherwise the end of the log.
func (l *StateLoader) At(point string) (*image.Image, error) {
	end, err := l.locator().EndAt(l.Log, cmp.Or(point, l.point))
	if err != nil {
		return nil, err
	}
	return l.stateBefore(end)
}

// locator returns the locator for the points in the log.
func (l *StateLoader) locator() source.Locator {
	if l.locatesQuietly {
		return l.app.Opener.Locator().Quiet()
	}
	return l.app.Opener.Locator()
}

// stateBefore returns the state that the records before the offset end produce.
func (l *StateLoader) stateBefore(end int64) (*image.Image, error) {
	loaded, err := l.Load(end)
	if _, ok := errors.AsType[*metalog.NoBaseError](err); ok {
		return nil, l.app.ExplainMissingBase(err) // a later offset would not help
	}
	if unknown, ok := errors.AsType[*metalog.UnknownError](err); ok {
		return nil, cli.UsageError(err, fmt.Sprintf("specify offset %d (the last record in the oldest usable "+
			"snapshot) or later, or use an older backup", unknown.Before-1))
	}
	if err != nil {
		return nil, err
	}

	l.reportExtensions(loaded.Extensions)
	if loaded.IsEmpty {
		return nil, l.noRecordsError(end)
	}
	if loaded.IsLogEmpty {
		l.Report("note: the metadata log in %s has no records; showing what the node was formatted with", l.Path)
	}
	return loaded.Image, nil
}

// noRecordsError explains why the state is empty: the records before the offset end are corrupt or
// do not exist.
func (l *StateLoader) noRecordsError(end int64) error {
	if l.Damages > 0 {
		return &cli.ExitError{
			Code: cli.ExitFindings,
			Err:  fmt.Errorf("the metadata log in %s contains no readable records", l.Path),
			Hint: "make sure that the file is a metadata log segment or snapshot, " +
				"and check it with: " + l.app.Suggest("inspect verify", l.Path).String(),
		}
	}
	if end == image.End {
		return cli.UsageError(fmt.Errorf("the metadata log in %s contains no records", l.Path),
			"pass the log directory of a node that has joined the cluster")
	}
	return cli.UsageError(
		fmt.Errorf("the metadata log in %s contains no records before the requested offset or time", l.Path),
		"to see which offsets the log covers, run: "+l.app.Suggest("inspect ls", l.Path).String())
}

// maxReported is the number of problems that are printed. Further problems are only counted.
const maxReported = 20

// reportProblem counts and prints a record that is inconsistent with the state before it.
func (l *StateLoader) reportProblem(p image.Problem) {
	l.Problems++
	l.Report("problem with the metadata record at offset %d: %s\n  effect on nodes: %s",
		p.Offset, p.Message, p.Consequence)
}

// reportExtensions prints what a state lacks because kraftctl does not understand it. It prints
// only one note, even if several states are loaded.
func (l *StateLoader) reportExtensions(extensions metalog.Extensions) {
	if note := distribution.SkipNote(extensions); note != "" && !l.hasNotedExtensions {
		l.hasNotedExtensions = true
		l.Report("note: %s", note)
	}
}

// noteSkipped prints what a command has left out because kraftctl does not understand it.
func noteSkipped(app *cli.App, extensions metalog.Extensions) {
	if note := distribution.SkipNote(extensions); note != "" {
		app.Logf("kraftctl: note: %s\n", note)
	}
}

// Report prints a message on standard error. To report a problem, the caller first increments
// l.Damages or l.Problems. Once their sum exceeds [maxReported], Report prints a last note
// and is then silent.
func (l *StateLoader) Report(format string, args ...any) {
	if l.quiet {
		return
	}
	if !l.isDistributionChecked {
		l.isDistributionChecked = true
		l.Unsupported = distribution.CheckLogs(l.target.EnclosingLogs()...)
		if l.Unsupported != nil {
			l.app.Logf("kraftctl: warning: %v; the result may be incomplete\n", l.Unsupported)
		}
	}
	if l.Unsupported != nil {
		return
	}

	count := l.Damages + l.Problems
	switch {
	case count <= maxReported:
		l.app.Logf("kraftctl: "+format+"\n", args...)
	case count == maxReported+1:
		l.app.Logf("kraftctl: more problems were found; to list them all, run: %s\n",
			l.app.Suggest("inspect verify", l.Path, "--replay"))
	}
}

// verdict returns an error with exit code 1 if corrupt data was found.
func (l *StateLoader) verdict() error { return cli.Verdict(nil, l.Damages == 0) }
