package inspect

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// AtUsage is the help of --at for commands that show a state.
const AtUsage = "use the metadata as it was at this `position`: an offset, an RFC 3339 time, " +
	"or an age (15m is 15 minutes ago)"

// stateFlags say which state of which cluster to look at, and as whom.
type stateFlags struct {
	at, kafka    string // without kafka, the version is detected
	secrets      bool
	noPartitions bool // set for what can be shown without the partitions of topics
}

func (f *stateFlags) register(cmd *cobra.Command) {
	f.registerAt(cmd)
	f.registerRest(cmd)
}

func (f *stateFlags) registerAt(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.at, "at", "", AtUsage)
}

func (f *stateFlags) registerRest(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.kafka, "kafka-version", "",
		"Kafka `version` to check the feature levels against (default: auto-detect, or else the latest)")
	cmd.Flags().BoolVar(&f.secrets, "show-secrets", false, "print secrets instead of masking them")
}

// open opens path for the Kafka version that is specified or detected.
func (f *stateFlags) open(app *cli.App, path string) (*Chronicle, error) {
	rel, err := app.ReleaseOr(f.kafka, release.Newest())
	if err != nil {
		return nil, err
	}
	return OpenChronicle(app, path, rel)
}

// Chronicle is a log, or a file of records, whose states can be looked at.
type Chronicle struct {
	image.States // its Log is nil when the path means a single file
	app          *cli.App
	target       cli.Target
	Path         string
	point        string // that of DIR@POINT; "" for the end
	// Damages and problems count what was found while loading.
	Damages, Problems int
	quiet             bool // they were reported before
}

// OpenChronicle opens what path means: one log, the one of several copies that goes furthest, or one file; with @POINT behind it, up to
// there.
func OpenChronicle(app *cli.App, path string, rel release.Release) (*Chronicle, error) {
	h := &Chronicle{app: app}
	h.Path, h.point = cli.SplitPoint(path)
	h.Options = image.Options{Release: rel, OnProblem: h.problem, Damaged: h.damage}
	t, err := cli.OpenTargets(app, []string{h.Path})
	if err != nil {
		return h, err
	}
	if h.target = t.List[0]; h.target.File != "" {
		return h, nil
	}
	h.Log = h.target.Logs[0]
	if len(h.target.Logs) > 1 {
		return h, h.choose(h.target.Logs)
	}
	return h, nil
}

// choose takes, of several copies of one cluster's log, the one that inspect compare and recover take, and says so.
func (h *Chronicle) choose(logs []*metalog.Log) error {
	answer, err := copies.AssessLogs(logs)
	if err != nil {
		return fmt.Errorf("%s: %w", h.Path, err)
	}
	best := answer.Best()
	h.Log = best.Log
	fmt.Fprintf(h.app.Err, "kraftctl: note: %s contains %d metadata logs; using the most recent, %s (epoch %d, end offset %d)\n",
		h.Path, len(logs), best.Name, best.LastEpoch, best.End)
	if answer.Conflict != nil {
		fmt.Fprintf(h.app.Err, "kraftctl: warning: the metadata logs diverged at offset %d, so the selected log may be wrong; "+
			"run kraftctl inspect compare %s\n",
			answer.Conflict.Offset, text.ShellQuote(h.Path))
	}
	return nil
}

// At returns the state at a point; "" is that of DIR@POINT, else the end.
func (h *Chronicle) At(point string) (img *image.Image, err error) {
	end := int64(image.End)
	if point = cmp.Or(point, h.point); point != "" {
		if end, err = cli.EndAt(h.app, h.Log, point); err != nil {
			return nil, err
		}
	}
	if h.Log == nil {
		img, err = h.loadFile(end)
	} else {
		img, err = h.Before(end)
	}
	if unknown, ok := errors.AsType[*metalog.UnknownError](err); ok {
		return nil, cli.UsageError(err, fmt.Sprintf("specify offset %d (the last record in the oldest usable "+
			"snapshot) or later, or use an older backup", unknown.Before-1))
	}
	if err != nil {
		return nil, err
	}
	switch nothing := img.Provenance.Offset < 0 && img.Leader.Offset < 0; {
	case nothing && h.Damages > 0:
		return nil, &cli.ExitError{
			Code: cli.ExitFindings, Err: fmt.Errorf("the metadata log in %s contains no readable records", h.Path),
			Hint: "make sure that the file is a metadata log segment or snapshot, and check it with 'kraftctl inspect verify'",
		}
	case nothing:
		return nil, cli.UsageError(fmt.Errorf("the metadata log in %s contains no records before the requested offset or time", h.Path),
			"run 'kraftctl inspect ls' to see which offsets the log covers")
	}
	if end == image.End && img.Leader.Offset < 0 { // the part of the log that was read does not name the active controller
		if q := h.quorum(); q.LeaderID >= 0 && q.LeaderEpoch >= img.Provenance.Epoch {
			img.Leader = image.Leader{ID: q.LeaderID, Epoch: q.LeaderEpoch, Offset: -1}
		}
	}
	return img, nil
}

// staticVoters adds the voters of a static quorum, which no record has: the node's quorum-state names them, their addresses are those that
// the controllers registered.
func (h *Chronicle) staticVoters(img *image.Image) {
	if len(img.Voters) > 0 {
		return
	}
	for _, id := range h.quorum().Voters {
		img.Voters[id] = &image.Voter{ID: id}
		if c := img.Controllers[id]; c != nil {
			img.Voters[id].Endpoints = c.Endpoints
		}
	}
}

// quorum returns what the node knows of the quorum; without a leader and voters when it has no quorum-state that can be read.
func (h *Chronicle) quorum() metalog.Quorum {
	if h.Log != nil {
		if q, err := h.Log.Quorum(); err == nil {
			return q
		}
	}
	return metalog.Quorum{LeaderID: -1}
}

func (h *Chronicle) loadFile(end int64) (*image.Image, error) {
	f, err := metalog.OpenFile(h.target.Src.FS, h.target.File, h.target.Src.Path(h.target.File))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return image.LoadFile(f, end, h.Options)
}

// most is how many problems are reported; the rest is counted.
const most = 20

func (h *Chronicle) damage(d *metalog.Damage) {
	if d.Tail {
		return
	}
	h.Damages++
	h.Report("%s [%s]", d.Describe(), d.Kind)
}

func (h *Chronicle) problem(p image.Problem) {
	h.Problems++
	h.Report("problem with the metadata record at offset %d: %s\n  effect on nodes: %s",
		p.Offset, p.Message, p.Consequence)
}

// Report reports a problem on standard error, unless there were many.
func (h *Chronicle) Report(format string, args ...any) {
	switch n := h.Damages + h.Problems; {
	case h.quiet:
	case n <= most:
		fmt.Fprintf(h.app.Err, "kraftctl: "+format+"\n", args...)
	case n == most+1:
		fmt.Fprintln(h.app.Err, "kraftctl: more problems were found; run 'kraftctl inspect verify --replay' to list them all")
	}
}

func (h *Chronicle) verdict() error { return cli.Verdict(nil, h.Damages == 0) }

// withState opens a path, loads the state at a point, and lets do print it.
func withState(app *cli.App, path string, f *stateFlags, do func(*Chronicle, *image.Image) error) error {
	app, end := app.Scope()
	defer end()
	h, err := f.open(app, path)
	if err != nil {
		return err
	}
	if f.noPartitions {
		h.Skip = metadata.OfPartition
	}
	img, err := h.At(f.at)
	if err != nil {
		return err
	}
	h.staticVoters(img)
	if err := do(h, img); err != nil {
		return err
	}
	return h.verdict()
}
