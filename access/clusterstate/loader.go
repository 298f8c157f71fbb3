// Package clusterstate loads the cluster state that an argument shows, for the commands that browse or export
// it. The state comes from any point of a metadata log, or else from a broker. A [Loader] also explains
// what the state lacks, such as a deleted topic, and finds the configs that are not in the metadata.
package clusterstate

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Env is what this package needs from the process that calls it.
type Env struct {
	Opener  *source.Opener
	Now     func() time.Time
	Suggest Suggest

	// Report receives each note, warning or problem while the state is still being loaded.
	Report func(format string, args ...any)
}

// Suggest returns another kraftctl command for a hint, with the flags that reach target.
type Suggest func(name, target string, args ...string) finding.Command

// A Request selects the state to load.
type Request struct {
	At string // the log position; empty for the end of the log

	// SkipPartitions saves time and memory if the caller does not need the partitions of topics.
	SkipPartitions bool

	// LocatesQuietly suppresses the notes and warnings about At, for a command that explains
	// that position itself.
	LocatesQuietly bool

	// AcceptsBrokerView is set if a [facts.BrokerView] has what the caller needs.
	AcceptsBrokerView bool

	// ShowsVoters makes the loader compare the voters with the log, which reads the older segments. A running
	// cluster shows the voters that its leader uses instead.
	ShowsVoters bool
}

// A Loader loads the cluster state at any point of a metadata log, or of its first segment
// or a snapshot. It reads as much of a corrupt log as it can, and reports corruption and inconsistent
// records. Package inspect/load predicts what Kafka would load instead.
type Loader struct {
	image.States // Log is nil for a single file

	Path     string // the path that was opened, without @POINT
	Target   source.Target
	Damages  int  // the number of corrupt parts found so far
	Problems int  // the number of inconsistent records found so far
	Quiet    bool // suppresses reports when the log is read a second time

	// HasDiverged is true if Path has the logs of several nodes, and they prove a split brain. Log is
	// then only one of the histories.
	HasDiverged bool
	// HasNoRecords is true once a state was loaded from an empty log. It shows only what formatting wrote.
	HasNoRecords bool

	env            Env
	point          string // the POINT of DIR@POINT, or [Request.At]; empty for the end of the log
	locatesQuietly bool   // see [Request.LocatesQuietly]

	// Broker is set instead of a log if the state comes from a broker; see [Request.AcceptsBrokerView].
	Broker *online.BrokerState

	// Unsupported is set by the first report if the log is from another distribution, whose valid
	// records would be reported as faults.
	Unsupported           error
	isDistributionChecked bool

	hasNotedExtensions bool

	topicSearch *topicSearch // nil until a topic is not found

	// deletions has the latest deletion of each topic name among the records that were replayed.
	deletions map[string]DeletedTopic
}

// Load opens path as [Open] does, and returns the state that request selects.
func Load(env Env, path string, request Request) (*Loader, *image.Image, error) {
	_, point := source.SplitPoint(path)
	point = cmp.Or(request.At, point)

	l, err := Open(env, path)
	failure, isBroker := errors.AsType[*kafka.BrokerOnlyError](err)
	if isBroker && request.AcceptsBrokerView && point == "" { // a broker knows only the present state
		if l, err = openBrokerView(env, path, failure, request); err != nil {
			return nil, nil, err
		}
		return l, l.Broker.Image, nil
	}
	if err != nil {
		return nil, nil, err
	}

	l.IgnorePartitions = request.SkipPartitions
	l.point = point
	l.locatesQuietly = request.LocatesQuietly
	img, err := l.At(point)
	if err != nil {
		return nil, nil, err
	}
	if request.ShowsVoters && point == "" && !l.Target.IsLeaderLog() {
		if err := l.correctVoters(img); err != nil {
			return nil, nil, err
		}
	}
	if err := l.addStaticVoters(img, request); err != nil {
		return nil, nil, err
	}
	return l, img, nil
}

// Open opens the log or single file at path, which may have the form DIR@POINT. If
// path contains the logs of several nodes, it uses the most recent.
func Open(env Env, path string) (*Loader, error) {
	l := &Loader{env: env, deletions: map[string]DeletedTopic{}}
	l.Path, l.point = source.SplitPoint(path)
	l.Options = image.Options{
		Release:            release.Newest(),
		TrustRegistrations: true,
		OnProblem:          l.reportProblem,
		OnTopicDeleted:     l.addDeletion,
	}

	targets, err := env.Opener.OpenTargets([]string{l.Path}, source.OneLogPerNode)
	if err != nil {
		return nil, err
	}
	l.Target = targets.List[0]
	if err := l.Target.RequireRecords(); err != nil {
		return nil, err
	}
	if l.Target.File != "" {
		return l, nil
	}

	if l.Log, err = l.chooseLog(l.Target.Logs); err != nil {
		return nil, fmt.Errorf("%s: %w", l.Path, err)
	}

	// Every log directory has the bootstrap snapshot, which would look like the state of an empty cluster.
	if l.Log.IsEmpty() && l.Log.LogDir().WasUsedByBroker() {
		return nil, fault.AsUsage(
			fmt.Errorf("%s is a broker's log directory without a metadata log", l.Log.LogDir().Path),
			"pass the node's server.properties, or the log directory that contains "+metalog.PartitionDir)
	}
	return l, nil
}

// chooseLog returns the most recent of the logs of one or more nodes, by the same rules as inspect
// compare and recover. If there are several, it reports which one is used.
func (l *Loader) chooseLog(logs []*metalog.Log) (*metalog.Log, error) {
	if len(logs) == 1 {
		return logs[0], nil
	}
	assessment, err := copies.AssessLogs(logs)
	if err != nil {
		return nil, err
	}

	best := assessment.Best()
	l.env.Report("note: %s contains %d metadata logs; using the most recent, %s (epoch %d, end offset %d)",
		l.Path, len(logs), best.Name, best.LastEpoch, best.End)
	if assessment.Conflict != nil {
		l.HasDiverged = true
		l.env.Report("warning: the metadata logs diverged at offset %d, so the selected log may be wrong; run: %s",
			assessment.Conflict.Offset, l.env.Suggest("inspect compare", l.Path))
	}
	return best.Log, nil
}

// At returns the state at a point; see [Loader.EndAt]. At the end of the log, the leader is the latest
// that the node has seen, even if the log has no record from that leader.
func (l *Loader) At(point string) (*image.Image, error) {
	end, err := l.EndAt(point)
	if err != nil {
		return nil, err
	}
	img, err := l.StateBefore(end)
	if err == nil && end == image.End {
		img.Leader = img.LatestLeader(l.quorumState())
	}
	return img, err
}

// EndAt returns the offset after a point in the syntax of [source.ParsePoint]. An empty point means the
// POINT of DIR@POINT if there was one, and otherwise the end of the log.
func (l *Loader) EndAt(point string) (int64, error) {
	return l.Locator().EndAt(l.Log, cmp.Or(point, l.point))
}

// Locator returns the locator for the points in the log.
func (l *Loader) Locator() source.Locator {
	if l.locatesQuietly {
		return l.env.Opener.Locator().Quiet()
	}
	return l.env.Opener.Locator()
}

// maxReported is the number of problems that are reported. Further problems are only counted.
const maxReported = 20

// reportProblem counts and reports a record that is inconsistent with the state before it.
func (l *Loader) reportProblem(p image.Problem) {
	l.Problems++
	l.Report("problem with the metadata record at offset %d: %s\n  effect on nodes: %s",
		p.Offset, p.Message, p.Consequence)
}

// reportExtensions reports what a state lacks because kraftctl does not understand it. It reports
// only one note, even if several states are loaded.
func (l *Loader) reportExtensions(extensions metalog.Extensions) {
	if note := distribution.SkipNote(extensions); note != "" && !l.hasNotedExtensions {
		l.hasNotedExtensions = true
		l.Report("note: %s", note)
	}
}

// Report passes a message to [Env.Report]. To report a problem, the caller first increments
// l.Damages or l.Problems. Once their sum exceeds [maxReported], Report passes a last note
// and is then silent.
func (l *Loader) Report(format string, args ...any) {
	if l.Quiet {
		return
	}
	if !l.isDistributionChecked {
		l.isDistributionChecked = true
		l.Unsupported = distribution.CheckLogs(l.Target.EnclosingLogs()...)
		if l.Unsupported != nil {
			l.env.Report("warning: %v; the result may be incomplete", l.Unsupported)
		}
	}
	if l.Unsupported != nil {
		return
	}

	count := l.Damages + l.Problems
	switch {
	case count <= maxReported:
		l.env.Report(format, args...)
	case count == maxReported+1:
		l.env.Report("more problems were found; to list them all, run: %s",
			l.env.Suggest("inspect verify", l.Path))
	}
}

// ExplainMissingBase adds the exit code and the next step to a [*metalog.NoBaseError], which any
// command that needs the cluster's state can meet. It returns other errors unchanged.
func ExplainMissingBase(err error, suggest Suggest) error {
	noBase, ok := errors.AsType[*metalog.NoBaseError](err)
	if _, hasCode := errors.AsType[*fault.Error](err); !ok || hasCode {
		return err
	}

	dump := suggest("inspect dump", noBase.Path)
	switch {
	case noBase.Damage != nil:
		return &fault.Error{Code: fault.Findings, Err: err, Hint: "use another node's log directory or a backup; " +
			"to see only the readable part of a snapshot, pass its .checkpoint file"}
	case noBase.IsSingleFile:
		return fault.AsUsage(err, "pass the log directory that contains the segment, or a snapshot (.checkpoint); "+
			"to read only the segment's records, run: "+dump.String())
	default:
		return fault.AsUsage(err, "use a copy of the log that includes its newest snapshot (.checkpoint), another "+
			"node's log directory or a backup; to read only the remaining records, run: "+dump.String())
	}
}

// IsTrustworthy reports whether the states that were loaded come from an intact log of the only history.
func (l *Loader) IsTrustworthy() bool { return l.Damages == 0 && !l.HasDiverged }
