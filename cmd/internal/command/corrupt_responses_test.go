package command_test

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// TestCorruptResponses runs every command that can query a cluster against a controller
// that sends corrupt responses. No command may hang or panic, and an inspect command must
// either fail or print what it prints for a healthy controller.
func TestCorruptResponses(t *testing.T) {
	const (
		healthyTimeout = "20s" // generous, because the machine may be busy
		faultyTimeout  = "100ms"

		corruptOffset = 2112 // an offset in the served log, whose batch some faults corrupt
		minCommands   = 25   // guards against commands that fail for an unrelated reason
		garbledRuns   = 3    // each with a different random seed
	)

	healthyServer := serveController(t, listenOnLoopback(t), nil)
	want := runClusterCommands(t, healthyServer, healthyTimeout, runWithDeadline)
	if len(want) < minCommands {
		t.Fatalf("%d commands succeed with a healthy controller, want at least %d", len(want), minCommands)
	}

	for name, lie := range simulate.Lies(corruptOffset) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 19093}
			run := onFakeClock(address.String(), newCorpusQuorum(t, lie).Controller(1, address))
			for cmd, got := range runClusterCommands(t, address.String(), faultyTimeout, run) {
				if strings.HasPrefix(cmd, "inspect") && got != want[cmd] {
					t.Errorf("%s succeeded with the output:\n%s\nwant a failure or:\n%s", cmd, got, want[cmd])
				}
			}
		})
	}

	// Random bytes can form a valid response, so the output cannot be compared. These
	// runs use sockets, because simulate.Network cannot garble a connection.
	for seed := range uint64(sampling.Repetitions(garbledRuns)) {
		t.Run(fmt.Sprint("garbled bytes ", seed), func(t *testing.T) {
			t.Parallel()
			listener := simulate.Garbled(listenOnLoopback(t), seed)
			runClusterCommands(t, serveController(t, listener, nil), faultyTimeout, runWithDeadline)
		})
	}
}

func listenOnLoopback(t testing.TB) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	return listener
}

// serveController serves a log from the corpus as controller 1, and returns its HOST:PORT.
// lie corrupts each response before it is sent. If lie is nil, the controller is healthy.
func serveController(t *testing.T, listener net.Listener, lie simulate.Lie) string {
	t.Helper()
	go newCorpusQuorum(t, lie).ServeController(1, listener)
	return listener.Addr().String()
}

// newCorpusQuorum returns the quorum that serveController serves.
func newCorpusQuorum(t *testing.T, lie simulate.Lie) *simulate.Quorum {
	t.Helper()
	files := corpus.Load(t, repoPath("testdata/corpus"), "snapshots")
	quorum, err := simulate.NewQuorum(files, "snapshots/4.3.1/node1/__cluster_metadata-0")
	if err != nil {
		t.Fatal(err)
	}
	quorum.Leader = 1
	quorum.ClusterID = "MkU3OEVBNTcwNTJENDM2Qg"
	quorum.Lie = lie
	return quorum
}

// A runFunc runs kraftctl, and returns its standard output and exit code.
type runFunc func(t *testing.T, args ...string) (output string, code int)

// onFakeClock returns a runFunc whose commands reach server at address through memory. Their
// timeouts and pauses take no real time.
func onFakeClock(address string, server simulate.Server) runFunc {
	// Package signal creates global channels on its first use, which must not belong to a bubble.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)

	return func(t *testing.T, args ...string) (output string, code int) {
		t.Helper()

		// The fake clock does not advance while a command loops without waiting.
		watchdog := time.AfterFunc(commandDeadline, func() {
			panic(fmt.Sprintf("%s: kraftctl %q did not exit within %v", t.Name(), args, commandDeadline))
		})
		defer watchdog.Stop()

		now := time.Now()
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(now)) // the fake clock starts in 2000
			network := &simulate.Network{
				Servers: map[string]simulate.Server{address: server},
				FateOf:  func(string, kmsg.Key) simulate.Fate { return simulate.Answered },
			}
			defer time.Sleep(time.Hour) // the abandoned requests end
			defer network.Close()

			app, stdout, stderr := newCapturingApp()
			app.Network = network.Dial
			app.Progress = nil
			code = runAppWithDeadline(t, app, args)
			t.Logf("kraftctl %q exited with %d: %.300s", args, code, stderr)
			output = stdout.String()
		})
		return output, code
	}
}

// runClusterCommands runs every command that can query a cluster against server. It returns
// the output of the commands that succeeded, by name, with the server's address masked.
func runClusterCommands(t *testing.T, server, timeout string, run runFunc) map[string]string {
	t.Helper()
	argsByCommand := clusterCommandArgs(t, server)

	outputs := map[string]string{}
	for _, cmd := range allCommands(command.Tree()) {
		name := commandName(cmd)
		if cmd.Flag("command-config") == nil {
			continue // The command does not connect to a cluster.
		}

		args, isListed := argsByCommand[name]
		switch {
		case isListed:
			// The command needs its own arguments.
		case cmd.HasSubCommands():
			continue // The command only groups its subcommands.
		case strings.HasPrefix(name, "inspect "):
			args = []string{kafka.Scheme + server}
		default:
			t.Fatalf("%s is missing from clusterCommandArgs", name)
		}

		commandLine := slices.Concat(strings.Fields(name), args, []string{"--timeout", timeout})
		stdout, code := run(t, commandLine...)
		if code == 0 {
			outputs[name] = strings.ReplaceAll(stdout, server, "SERVER")
		}
	}
	return outputs
}

// clusterCommandArgs returns arguments that make each command query server. It omits the
// subcommands of inspect that need only the address.
func clusterCommandArgs(t *testing.T, server string) map[string][]string {
	t.Helper()
	const configFormat = `process.roles=controller
node.id=1
controller.listener.names=C
listeners=C://%[1]s
controller.quorum.bootstrap.servers=%[1]s
log.dirs=%[2]s
`
	dir := t.TempDir()
	logDir := filepath.ToSlash(filepath.Join(dir, "data"))
	config := filepath.Join(dir, "server.properties")
	writeFile(t, config, fmt.Appendf(nil, configFormat, server, logDir))

	seed, hash := writeSeed(t, dir)
	backup := writeVoterBackup(t, dir)

	cluster := kafka.Scheme + server
	return map[string][]string{
		"backup": {cluster, "--out", filepath.Join(dir, "backup.tar.zst")},
		"doctor": {cluster, config},
		"ensure": {
			"-c", config, "-t", "auto", "--first-voter", "1", "--kafka-version", "4.3", "--dry-run",
		},
		"format": {
			"-c", config, "-t", "AAAAAAAAQACAAAAAAAAABg", "--kafka-version", "4.3", "--dry-run",
		},
		"export":                   {"all", cluster},
		"status":                   {cluster},
		"inspect compare":          {cluster, cluster},
		"inspect diff":             {cluster, "1000", "2000"}, // two offsets in the served log
		"inspect state":            {cluster, "/"},
		"inspect impact":           {cluster, "--down", "1"},
		"inspect shell":            {cluster, "ls", "/"},
		"inspect timeline":         {cluster},
		"migration":                {cluster},
		"preflight":                {cluster, "--kafka-version", "4.3"},
		"quorum add-controller":    {"-c", config, "--wait", "100ms"},
		"quorum remove-controller": {cluster, "--node", "1", "--wait", "100ms"},
		"quorum make-dynamic":      {cluster, "--yes", "--wait", "100ms"},
		"quorum status":            {cluster},
		"ready":                    {cluster},
		"recover verify":           {seed, cluster},
		"recover plan":             {backup, "--dead", "1,2,3", "--resolve", backupVoterAddress + "=" + server},
		"recover apply":            {config, "--out", seed, "--hash", hash},
		"restart-order":            {cluster, "--next"},
	}
}

// backupVoterAddress is the address of controller 1 in the backup that writeVoterBackup writes.
const backupVoterAddress = "127.0.0.1:19201"

// writeVoterBackup writes a backup of a controller from the examples, and returns its path.
func writeVoterBackup(t *testing.T, dir string) string {
	t.Helper()
	voter := repoPath("testdata/examples/incident/controller1.tar.gz")
	path := filepath.Join(dir, "voter.tar.zst")
	if _, code := runWithDeadline(t, "backup", voter, "--out", path); code != 0 {
		t.Fatalf("backup of %s exited with %d, want 0", voter, code)
	}
	return path
}

// writeSeed saves a plan to recover the served cluster, and returns the values of --out and --hash.
func writeSeed(t *testing.T, dir string) (seed, hash string) {
	t.Helper()
	seed = filepath.Join(dir, "seed")
	logDir := repoPath("testdata/corpus/snapshots.tar.gz/snapshots/4.3.1/node1")
	args := []string{logDir, "--dead", "1", "--as-node", "1", "--out", seed, "--allow-unseen-brokers"}

	// Only the printed plan matters. The exit code describes the state of the cluster.
	printed, _ := runWithDeadline(t, slices.Concat([]string{"recover", "plan", "--output", "json"}, args)...)
	var plan struct{ Hash string }
	if err := json.Unmarshal([]byte(printed), &plan); err != nil {
		t.Fatal(err)
	}

	apply := slices.Concat([]string{"recover", "apply", "--accept-data-loss", "--hash", plan.Hash}, args)
	if _, code := runWithDeadline(t, apply...); code != 1 {
		t.Fatalf("recover apply without a node exited with %d, want 1", code)
	}
	return seed, plan.Hash
}

// commandDeadline is the time after which a command is considered to hang.
const commandDeadline = 30 * time.Second

// runWithDeadline runs kraftctl in this process, and fails the test if it hangs.
func runWithDeadline(t *testing.T, args ...string) (output string, code int) {
	t.Helper()
	app, stdout, stderr := newCapturingApp()
	code = runAppWithDeadline(t, app, args)
	t.Logf("kraftctl %q exited with %d: %.300s", args, code, stderr)
	return stdout.String(), code
}

// runAppWithDeadline runs kraftctl with app, and fails the test if it hangs.
func runAppWithDeadline(t *testing.T, app *cli.App, args []string) (code int) {
	t.Helper()
	done := make(chan int, 1)
	go func() { done <- command.Main(append([]string{"kraftctl"}, args...), app) }()

	select {
	case code = <-done:
	case <-time.After(commandDeadline):
		t.Fatalf("kraftctl %q did not exit within %v", args, commandDeadline)
	}
	return code
}
