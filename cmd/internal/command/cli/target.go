package cli

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/collection"
)

// Target is what one PATH argument of an inspect command means: some logs, or one file.
type Target struct {
	Src     *source.Source
	Logs    []*metalog.Log // the metadata logs in a directory or archive
	File    string         // the name of the one file that is meant; "" when there are logs
	Earlier bool           // the logs are as they were at an earlier point, that of DIR@POINT

	// Collection is nil unless the path is an archive of kraftctl collect, or on another machine.
	Collection *collection.Collection
}

// Targets are the PATH arguments of an inspect command. They are open until the end of the [App.Scope].
type Targets struct {
	List []Target
	app  *App
}

// OpenTargets opens what the paths mean: metadata logs, one of each node, or single files.
func OpenTargets(app *App, paths []string) (*Targets, error) {
	t, err := OpenMetadata(app, paths)
	for i := range t.List {
		t.List[i].Logs = metalog.OnePerNode(t.List[i].Logs)
	}
	return t, err
}

// OpenMetadata is OpenTargets with all log directories of a node that hold metadata, if only that of bootstrap.checkpoint.
func OpenMetadata(app *App, paths []string) (*Targets, error) {
	return openTargets(app, paths, func(log *metalog.Log) bool { return !log.OfTopic && log.LogDir().HasMetadata() }, noMetadata, whereMetadata)
}

const (
	noMetadata    = "no metadata log or snapshot found"
	whereMetadata = "specify the node's metadata.log.dir (by default the first entry of log.dirs), its " + metalog.PartitionDir + " directory, or a file in that directory"
)

// OpenPartitions is OpenTargets for commands that also read the partitions of topics.
func OpenPartitions(app *App, paths []string) (*Targets, error) {
	return openTargets(app, paths, func(log *metalog.Log) bool { return log.LogDir().HasMetadata() }, noMetadata, whereMetadata)
}

// OpenNodeDirs is OpenTargets for log directories, of which one may have nothing but a meta.properties: that of a broker which
// 4.4 formatted and which has not run, or one that holds topics alone.
func OpenNodeDirs(app *App, paths []string) (*Targets, error) {
	return openTargets(app, paths, func(*metalog.Log) bool { return true }, "no Kafka log directory found", whatPath)
}

// openTargets opens paths that must have a single file, or a log that is wanted.
func openTargets(app *App, paths []string, wanted func(*metalog.Log) bool, missing, hint string) (*Targets, error) {
	t := &Targets{app: app}
	if err := app.requireHosts(paths); err != nil {
		return t, err
	}
	for _, path := range paths {
		one, err := OpenTarget(app, path, whatPath)
		if err != nil {
			return t, err
		}
		one.Logs = slices.DeleteFunc(one.Logs, func(log *metalog.Log) bool { return !wanted(log) })
		if one.File == "" && len(one.Logs) == 0 {
			return t, UsageError(fmt.Errorf("%s: %s", one.Src.Shown, missing), hint)
		}
		t.List = append(t.List, one)
	}
	return t, nil
}

// OpenCluster opens the log that the leader of a running cluster has of the metadata.
func OpenCluster(app *App, o remote.Options) (*metalog.Log, error) {
	src, err := openCluster(app, o)
	if err != nil {
		return nil, err
	}
	one, err := find(app, src, "")
	if err != nil || len(one.Logs) == 0 {
		return nil, cmp.Or(err, errors.New("the cluster has no metadata log"))
	}
	return one.Logs[0], nil
}

// OpenTarget opens what a path means: all log directories in or below it, also those without a metadata log, or a single file; with @POINT behind
// it, as they were then. what says what the path can be.
func OpenTarget(app *App, path, what string) (Target, error) {
	path, point := SplitPoint(path)
	switch src, err := openSource(app, path, what); {
	case err != nil:
		return Target{}, err
	case src.Name == ".":
		target, err := find(app, src, point)
		if opened := app.archives[path]; opened != nil {
			target.Collection = opened.collection
		}
		return target, err
	case point != "":
		return Target{}, UsageError(fmt.Errorf("path %s is a single file, but @%s requires a log directory",
			path, point), "specify the directory that contains the file")
	default:
		return Target{Src: src, File: src.Name}, nil
	}
}

// find lists the log directories of a source, as they were at a point if there is one.
func find(app *App, src *source.Source, point string) (Target, error) {
	one := Target{Src: src, Earlier: point != ""}
	dirs, err := metalog.Find(src.FS, src.Dir, src.Shown)
	if one.Earlier && err == nil {
		dirs, err = goBack(app, src, dirs, point)
	}
	for _, dir := range dirs {
		one.Logs = append(one.Logs, dir.Log)
	}
	return one, UsageError(err, "")
}

func goBack(app *App, src *source.Source, dirs []metalog.LogDir, point string) ([]metalog.LogDir, error) {
	for _, dir := range dirs {
		if !dir.HasMetadata() {
			continue
		}
		end, err := EndAt(app, dir.Log, point)
		if err != nil {
			return nil, err
		}
		earlier, err := dir.Log.Earlier(src.FS, end)
		if err != nil {
			return nil, UsageError(err, "run 'kraftctl inspect ls' to see the offsets and times that the log covers")
		}
		app.keep(earlier)
		src.FS = earlier
	}
	src.Shown += "@" + point
	return metalog.Find(src.FS, src.Dir, src.Shown)
}

// Rewind replaces log, which belongs to the target t.List[index], with a view of the log as it
// was before an offset. Unlike DIR@POINT, it does not change the name of the target.
func (t *Targets) Rewind(index int, log *metalog.Log, offset int64) error {
	target := &t.List[index]
	earlier, err := log.Earlier(target.Src.FS, offset)
	if err != nil {
		return err
	}
	t.app.keep(earlier)
	target.Src.FS = earlier
	target.Earlier = true

	dirs, err := metalog.Find(target.Src.FS, target.Src.Dir, target.Src.Shown)
	for _, dir := range dirs {
		if dir.Log.Dir == log.Dir {
			target.Logs[slices.Index(target.Logs, log)] = dir.Log
		}
	}
	return err
}

const whatPath = "specify a log directory, its " + metalog.PartitionDir + " directory, a log file, an archive (backup.tar.zst), " +
	"a path on another host (ssh://HOST/PATH) or a running cluster (kafka://CONTROLLER:9093)"

// notOpened returns the error for a path that no source was opened of; what says what the path can be.
func notOpened(path string, err error, what string) error {
	var at *fs.PathError
	var explained *ExitError
	hint := ""
	switch {
	case errors.As(err, &explained):
		return err
	case path == "":
		err, hint = errors.New("the path is empty"), what
	case !errors.As(err, &at) || at.Path != path:
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		err, hint = fmt.Errorf("%s: no such file or directory", path), what
	case errors.Is(err, fs.ErrPermission):
		err = fmt.Errorf("%s: %w", path, at.Err)
	}
	return UsageError(err, hint)
}

// Open opens a file of records of a target and keeps it open.
func (t *Targets) Open(f *metalog.File, err error) (*metalog.File, error) {
	if err != nil {
		return nil, UsageError(err, "")
	}
	t.app.keep(f)
	return f, nil
}

// OpenAll opens, of every target, the one file, or the files of its logs that names selects.
func (t *Targets) OpenAll(names func(*metalog.Log) []metalog.Name) ([]*metalog.File, error) {
	var files []*metalog.File
	for f, err := range t.Files(names, nil) {
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	return files, nil
}

// Files returns those of OpenAll, but each is opened when it is its turn. With a part, only that is fetched of a running cluster's log, and the
// order can be the other way around.
func (t *Targets) Files(names func(*metalog.Log) []metalog.Name, part *remote.Part) iter.Seq2[*metalog.File, error] {
	var all []iter.Seq2[*metalog.File, error]
	for _, one := range t.List {
		if one.File != "" {
			all = append(all, t.later(func() (*metalog.File, error) { return metalog.OpenFile(one.Src.FS, one.File, one.Src.Path(one.File)) }))
		}
		view, running := one.Src.FS.(*remote.View)
		running = running && part != nil
		for _, log := range one.Logs {
			for _, n := range names(log) {
				if !running || n.Kind != metalog.Segment {
					all = append(all, t.later(func() (*metalog.File, error) { return log.Open(n) }))
				}
			}
		}
		if running {
			all = append(all, view.Pieces(*part))
		}
	}
	if part != nil && part.Backward {
		slices.Reverse(all)
	}
	return func(yield func(*metalog.File, error) bool) {
		for _, files := range all {
			for f, err := range files {
				if !yield(f, err) {
					return
				}
			}
		}
	}
}

// later opens one file when it is asked for, unless a node has removed it from its disk meanwhile. A running cluster explains what is missing.
func (t *Targets) later(open func() (*metalog.File, error)) iter.Seq2[*metalog.File, error] {
	return func(yield func(*metalog.File, error) bool) {
		f, err := open()
		if _, explained := errors.AsType[*ExitError](err); explained || !errors.Is(err, fs.ErrNotExist) {
			yield(t.Open(f, err))
		}
	}
}

// Logs returns the metadata logs of all targets; a single file is none.
func (t *Targets) Logs() ([]*metalog.Log, error) {
	var logs []*metalog.Log
	for _, one := range t.List {
		if one.File != "" {
			return nil, UsageError(fmt.Errorf("path %s is a single file, but this command requires a complete metadata log",
				one.Src.Path(one.File)), "specify a node's log directory, or an archive of that directory")
		}
		logs = append(logs, one.Logs...)
	}
	return logs, nil
}

// Logs adds the metadata logs to targets that were just opened.
func Logs(t *Targets, err error) (*Targets, []*metalog.Log, error) {
	if err != nil {
		return t, nil, err
	}
	logs, err := t.Logs()
	return t, logs, err
}

// StateOf returns the state of a running cluster.
func StateOf(app *App, controllers remote.Options) (*image.Image, error) {
	app, end := app.Scope()
	defer end()
	log, err := OpenCluster(app, controllers)
	if err != nil {
		return nil, err
	}
	return image.Load(log, image.End, nil)
}

// openSource opens what a path means. An archive of kraftctl's is verified, and refused if it was changed. what says what the path can be.
func openSource(app *App, path, what string) (*source.Source, error) {
	if IsCluster(path) {
		options, err := app.ClusterOptions(path)
		if err != nil {
			return nil, err
		}
		src, err := openCluster(app, options)
		if err == nil && options.Dial != nil {
			src.Shown = path // the leader's own address is of no use on this machine
		}
		return src, app.suggestVolume(path, err)
	}
	if err := app.FetchHosts([]string{path}); err != nil {
		return nil, err
	}

	opened := app.archives[path]
	if opened == nil {
		src, err := source.Open(path, source.Options{Stdin: app.In, Part: metalog.PartitionDir})
		if err != nil {
			return nil, notOpened(path, err, what)
		}
		app.keep(src)
		opened = app.verifyArchive(src)
		if src.Root != nil {
			app.archives[path] = opened
		}
	}
	if opened.err != nil {
		return nil, opened.err
	}

	if app.GivesWay {
		if !collectsLessOften.Load() {
			debug.SetGCPercent(40) // the state of a million partitions fits twice in 256 MiB then
		}
		time.AfterFunc(longWork, lowerPriority)
	}

	// The caller may change the source to show an earlier point.
	src := new(*opened.src)
	src.FS = app.Progress.count(src.FS)
	return src, nil
}

// SpillReplicas keeps the replicas of the collections that are opened from now on out of memory.
// The command must call [collect.Directory.Load] to read them.
func (app *App) SpillReplicas() {
	app.replicaSpool = source.NewSpool("")
	app.keep(app.replicaSpool)
}

// openCluster opens what the leader of a running cluster has of the metadata.
func openCluster(app *App, o remote.Options) (*source.Source, error) {
	cluster, err := app.Connect(o)
	if err != nil {
		return nil, err
	}
	view, err := remote.OpenView(cluster, app.Now())
	if err != nil {
		return nil, errors.Join(err, view.Close())
	}
	app.keep(view)
	return source.Of(view, view.Name, view), nil
}

// OpenArchive opens the archive at a path, or that on standard input for "-", and verifies it.
func OpenArchive(app *App, path string) (*archive.Archive, error) {
	src, err := source.Open(path, source.Options{Stdin: app.In})
	if err != nil {
		return nil, notOpened(path, err, "specify an archive created by 'kraftctl backup' or 'kraftctl inspect bundle'")
	}
	return archive.Of(src)
}

// Joined is one error of those of several files, with the gravest exit code and the last hint.
func Joined(errs []error) error {
	if len(errs) == 0 {
		return nil
	}
	out := &ExitError{Err: errors.Join(errs...)}
	for _, err := range errs {
		out.Code = max(out.Code, fault.KindOf(err))
		if exit, ok := errors.AsType[*ExitError](err); ok && exit.Hint != "" {
			out.Hint = exit.Hint
		}
	}
	return out
}

// RegisterDigest adds the flag --digest. An empty one, as of a variable that is not set, is refused: it would check nothing.
func RegisterDigest(cmd *cobra.Command, into *string) {
	RegisterFunc(cmd, "digest", "fail unless the archive has this `digest` (see 'kraftctl backup ls')", func(text string) error {
		if raw, err := hex.DecodeString(text); err != nil || len(raw) != 32 {
			return errors.New("must be 64 hexadecimal digits, as printed by 'kraftctl backup ls'")
		}
		*into = strings.ToLower(text)
		return nil
	})
}

type remoteFlags struct {
	config           string
	brokerConfig     string
	controllerConfig string

	resolve []string
	timeout time.Duration
	until   time.Time
}

// RegisterRemote adds the flags that say how to reach a running cluster; [App.Connect] uses them.
func (app *App) RegisterRemote(flags *pflag.FlagSet) {
	f := &app.remote
	flags.StringVar(&f.config, "command-config", "",
		"client properties `file` with the TLS and SASL settings, as in Kafka's tools")
	flags.StringArrayVar(&f.resolve, "resolve", nil,
		"replace an advertised address with one that this machine can reach, as `HOST:PORT=ADDRESS:PORT` "+
			"(repeatable)")
	flags.DurationVar(&f.timeout, "timeout", remote.DefaultTimeout, "maximum time to wait for a connection or a response")
}

// EndInTime lets everything that running clusters are asked from now on take no longer than --timeout altogether.
func (app *App) EndInTime() {
	app.remote.until = app.Now().Add(cmp.Or(app.remote.timeout, remote.DefaultTimeout))
}

// Half returns the App whose requests to running clusters take no more than half of the time that EndInTime leaves them.
func (app *App) Half() *App {
	there := *app
	left := (app.remote.until.Sub(app.Now()) / 2).Round(time.Second / 10)
	there.remote.until, there.remote.timeout = app.Now().Add(left), min(left, app.remote.timeout)
	return &there
}

// CommandConfig returns the file of --command-config.
func (app *App) CommandConfig() string { return app.remote.config }

// Connect returns a cluster as the options and the flags say, which count more. The network is not used yet.
func (app *App) Connect(o remote.Options) (*remote.Cluster, error) {
	o.Timeout, o.Until = app.remote.timeout, app.remote.until
	o.OnDial = app.logDial
	if o.Resolve == nil {
		o.Resolve = map[string]string{}
	}
	for _, text := range app.remote.resolve {
		advertised, reachable, ok := strings.Cut(text, "=")
		if !ok {
			return nil, UsageError(fmt.Errorf("invalid value %q for --resolve: must be HOST:PORT=ADDRESS:PORT",
				text), "for example, --resolve controller1:9093=localhost:19093")
		}
		o.Resolve[advertised] = reachable
	}
	if len(o.Servers) > 0 {
		if err := app.applyClientFiles(&o); err != nil {
			return nil, err
		}
	}
	return remote.Connect(o)
}

// AllUnreachable reports whether every one of the servers is unreachable, as defined by
// [remote.IsUnreachable]. It needs no security settings, so it also works if they are unusable.
func (app *App) AllUnreachable(servers []string) bool {
	plain := *app
	plain.remote.config = ""
	plain.remote.brokerConfig = ""
	plain.remote.controllerConfig = ""
	cluster, err := plain.Connect(remote.Options{Servers: servers})
	if err != nil {
		return false
	}
	defer cluster.Close()

	answers := remote.First(context.Background(), servers, func(ctx context.Context, server string) (struct{}, error) {
		return struct{}{}, cluster.Probe(ctx, server)
	})
	return !slices.ContainsFunc(answers, func(answer remote.Answer[struct{}]) bool {
		return !remote.IsUnreachable(answer.Err)
	})
}

// ConnectTo returns the cluster at an address such as kafka://controller1:9093; see Connect.
func (app *App) ConnectTo(address string) (*remote.Cluster, error) {
	options, err := app.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	return app.Connect(options)
}

// CompletePath offers the files that begin as what was typed, or where there is none the address of a cluster.
func CompletePath(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	if files, _ := filepath.Glob(typed + "*"); len(files) > 0 || !strings.HasPrefix(remote.Scheme, typed) { //nolint:gocritic // what was typed is the beginning
		return nil, cobra.ShellCompDirectiveDefault
	}
	return []string{remote.Scheme + "\tHOST:PORT of a controller, for a running cluster"}, cobra.ShellCompDirectiveNoSpace
}

// FlagFileError returns the error for a failure to read or write (verb) the file that a flag
// names. If err is about that file, only its cause is kept, so that the path appears once.
func FlagFileError(verb, flag, file string, err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok && pathErr.Path == file {
		err = pathErr.Err
	}
	return fmt.Errorf("cannot %s %s file %s: %w", verb, flag, file, err)
}
