//go:build linux

package evidence

import (
	"bytes"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
	"github.com/kraftctl/kraftctl/testkit/simulate/live"
)

// startTime is the time at which every command starts.
var startTime = time.Date(2026, time.June, 1, 12, 0, 0, 0, time.UTC)

// saboteurs has the saboteur of each running command, by the root directory of its world.
var saboteurs sync.Map

func TestMain(m *testing.M) {
	// Package signal creates global channels on its first use, which must not belong to a bubble.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)

	debug.SetGCPercent(400) // the heap is small, and each command allocates several megabytes
	fsx.InjectFaults(errorOfFile)
	os.Exit(m.Run())
}

// errorOfFile passes an operation to the saboteur of the file's world. It hides the real machine's
// processes and name service, so that the results do not depend on them.
func errorOfFile(kind, path string) (err error) {
	if strings.HasPrefix(path, "/proc") || strings.HasPrefix(path, "/etc/") {
		return fs.ErrNotExist
	}
	for root, s := range saboteurs.Range {
		if relative, isInside := strings.CutPrefix(path, root.(string)+"/"); isInside {
			return s.(*saboteur).errorOfFile(kind, relative)
		}
	}
	return nil
}

// A world is a cluster with at most one fault, as one command sees it.
type world struct {
	t     *testing.T
	root  string
	view  view
	fault fault
}

// newWorld writes the files of the nodes, if the view needs them.
func newWorld(t *testing.T, v view, f fault) *world {
	w := &world{t: t, view: v, fault: f}

	// The long names of t.TempDir would double the cost of a command, which searches them for secrets.
	var err error
	w.root, err = os.MkdirTemp("", "") //nolint:usetesting // see above
	w.check(err)
	t.Cleanup(func() { w.check(os.RemoveAll(w.root)) })

	if !strings.Contains(v.command, "$config") && !strings.Contains(v.command, "$dir") {
		return w
	}
	if v.isRecovered {
		w.recover()
	}

	cluster := w.newCluster()
	cluster.WriteNodes()
	if f.damage != nil {
		f.damage(w)
	}
	for _, id := range slices.Concat(live.Controllers, live.Brokers) {
		if v.isDown || !cluster.IsRunning(id) {
			cluster.MarkCleanShutdown(id)
			continue
		}
		lock, err := fsx.OS{}.LockNode(live.LogDir(w.root, id))
		w.check(err)
		t.Cleanup(func() { w.check(lock.Close()) })
	}
	return w
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// recover creates the seed of a recovery after the loss of controllers 2 and 3.
func (w *world) recover() {
	const arguments = " $config1 $config4 $config5 $config6 --dead 2,3"
	disasterTime := startTime.Add(-time.Hour)

	cluster := live.New(disasterTime)
	cluster.Root = w.root
	cluster.WriteNodes()
	if w.fault.beforeRecovery != nil {
		w.fault.beforeRecovery(w)
	}

	run := func(line string) (got result) {
		inBubble(w.t, disasterTime, func() { got = w.runCommand(line, &simulate.Network{}) })
		return got
	}
	plan := run("recover plan" + arguments)
	hash := regexp.MustCompile(`(?m)^Plan (\w+)`).FindStringSubmatch(plan.output)
	if hash == nil {
		w.t.Fatalf("recover plan printed no hash:\n%s", plan.output)
	}
	// The exit code says that controllers 2 and 3 are not prepared. [live.Cluster.WriteNodes] replaces them.
	applied := run("recover apply" + arguments + " --accept-data-loss --out $seed --hash " + hash[1])
	if _, err := os.Stat(w.expand("seed")); err != nil {
		w.t.Fatalf("recover apply exited with %d:\n%s", applied.code, applied.output)
	}
}

// newCluster returns the cluster as it is at startTime.
func (w *world) newCluster() *live.Cluster {
	cluster := live.New(startTime)
	if w.view.isRecovered {
		cluster = live.Restart(os.DirFS(filepath.Join(w.root, "seed", metalog.PartitionDir)), startTime)
	}
	cluster.Root = w.root
	if w.view.stopped != 0 {
		cluster.Stop(w.view.stopped)
	}
	if w.fault.inject != nil {
		w.fault.inject(cluster)
	}
	cluster.Advance(startTime)
	return cluster
}

// result is the outcome of a command.
type result struct {
	code       int
	output     string
	operations []operation
	took       time.Duration // on the fake clock
}

// run runs the view's command with a failure, which may be zero.
func (w *world) run(f failure) (got result) {
	s := &saboteur{failure: f}
	fateOf := func(id int32, key kmsg.Key) simulate.Fate {
		switch {
		case w.view.isDown, slices.Contains(w.view.refusing, id):
			return simulate.Breaks
		case w.view.hasFirewall && slices.Contains(live.Controllers, id):
			return simulate.TimesOut
		default:
			return s.fateOfRequest(id, key)
		}
	}

	inBubble(w.t, startTime, func() {
		network := w.newCluster().Network(fateOf)
		defer network.Close()
		if w.view.editNetwork != nil {
			w.view.editNetwork(network)
		}
		saboteurs.Store(w.root, s)
		defer saboteurs.Delete(w.root)
		got = w.runCommand(w.view.command, network)
	})
	got.operations = s.operations()
	return got
}

// inBubble calls f with a fake clock, which advances only while all goroutines wait.
func inBubble(t *testing.T, now time.Time, f func()) {
	watchdog := time.AfterFunc(time.Minute, func() {
		debug.SetTraceback("all")
		panic(t.Name() + ": the fake clock stands still; find the goroutine that waits for a mutex, and see once.Value")
	})
	defer watchdog.Stop()

	synctest.Test(t, func(*testing.T) {
		time.Sleep(time.Until(now))
		f()
		time.Sleep(time.Hour) // the abandoned requests end
	})
}

func (w *world) runCommand(line string, network *simulate.Network) result {
	var output bytes.Buffer
	app := cli.System()
	app.Hosts = simulate.LookupHost
	app.In = strings.NewReader("")
	app.Out = &output
	app.Err = &output
	app.Progress = nil
	app.ProcDir = ""
	app.LookupEnv = func(string) (string, bool) { return "", false }
	app.Environ = func() []string { return nil }
	app.Network = network.Dial

	args := []string{"kraftctl"}
	for word := range strings.FieldsSeq(line) {
		args = append(args, os.Expand(word, w.expand))
	}
	start := time.Now()
	code := command.Main(args, app)
	return result{code: code, output: output.String(), took: time.Since(start)}
}

// expand returns the value of $seed, or of a variable for one node, such as $config4.
func (w *world) expand(variable string) string {
	name := strings.TrimRight(variable, "0123456789")
	id, _ := strconv.Atoi(variable[len(name):])
	switch name {
	case "address":
		return "kafka://" + live.Address(int32(id))
	case "config":
		return live.ConfigFile(w.root, int32(id))
	case "dir":
		return live.LogDir(w.root, int32(id))
	default:
		return filepath.Join(w.root, variable)
	}
}

// editFile changes a file of a node, and keeps its modification time.
func (w *world) editFile(id int32, name string, edit func([]byte) []byte) {
	path := filepath.Join(live.LogDir(w.root, id), name)
	info, err := os.Stat(path)
	w.check(err)
	data, err := os.ReadFile(path)
	w.check(err)
	w.check(os.WriteFile(path, edit(data), 0o600))
	w.check(os.Chtimes(path, info.ModTime(), info.ModTime()))
}

// replaceInFile replaces text in a file of a node.
func (w *world) replaceInFile(id int32, name, old, replacement string) {
	w.editFile(id, name, func(data []byte) []byte { return bytes.ReplaceAll(data, []byte(old), []byte(replacement)) })
}
