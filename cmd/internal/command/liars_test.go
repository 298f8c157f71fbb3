package command_test

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// asking are the arguments of the commands that can ask a cluster; for those of inspect that are not here, the address will do.
func asking(t *testing.T, cluster, config, dir string) map[string][]string {
	return map[string][]string{
		"backup":              {cluster, "--out", filepath.Join(dir, "backup.tar.zst")},
		"doctor":              {cluster, config},
		"ensure":              {"-c", config, "-t", "auto", "--quorum", "auto", "--first-voter", "1", "--kafka-version", "4.3", "--dry-run"},
		"export":              {"all", cluster},
		"inspect bundle":      {cluster, "--out", filepath.Join(dir, "bundle.tar.zst")},
		"inspect compare":     {cluster, cluster},
		"inspect diff":        {cluster, "1000", "2000"},
		"inspect history":     {cluster, "/brokers/1"},
		"inspect impact":      {cluster, "--down", "1"},
		"inspect shell":       {cluster, "ls", "/"},
		"migrate":             {cluster},
		"preflight":           {cluster, "--kafka-version", "4.3"},
		"quorum join":         {"-c", config, "--wait", "100ms"},
		"quorum leave":        {cluster, "--node", "1", "--wait", "100ms"},
		"quorum status":       {cluster},
		"quorum make-dynamic": {cluster, "--yes", "--wait", "100ms"},
		"restore":             {backupOfVoter(t, dir), filepath.Join(dir, "restored"), "--dry-run", "--resolve", "127.0.0.1:19201=" + strings.TrimPrefix(cluster, remote.Scheme)},
		"restart":             {cluster, "--next"},
		"ready":               {cluster},
		"recover":             {"--continue", plan(t, dir), "-c", config, "--dry-run"},
		"inspect timeline":    {cluster},
	}
}

// backupOfVoter returns the path of a backup in which controller 1 has the address 127.0.0.1:19201.
func backupOfVoter(t *testing.T, dir string) string {
	t.Helper()
	voter := filepath.Join("..", "..", "..", "testdata", "examples", "incident", "controller1.tar.gz")
	name := filepath.Join(dir, "voter.tar.zst")
	if _, code := ends(t, []string{"kraftctl", "backup", voter, "--out", name}); code != 0 {
		t.Fatalf("backup of %s exited with %d, want 0", voter, code)
	}
	return name
}

// plan is the file of a plan to recover the cluster.
func plan(t *testing.T, dir string) string {
	t.Helper()
	copied := filepath.Join("..", "..", "..", "testdata", "corpus", "snapshots.tar.gz", "snapshots", "4.3.1", "node1")
	printed, _ := ends(t, []string{"kraftctl", "recover", copied, "--dead", "1", "--as-node", "1", "--output", "json"})
	name := filepath.Join(dir, "seed.report.json")
	if err := os.WriteFile(name, []byte(printed), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// answers runs every command that can ask a cluster on one, and has what each printed. Addresses are left out, and so is all of those that
// failed.
func answers(t *testing.T, listen func(net.Listener) net.Listener, lie simulate.Lie, timeout string) map[string]string {
	t.Helper()
	q, err := simulate.NewQuorum(corpus.Load(t, filepath.Join("..", "..", "..", "testdata", "corpus"), "snapshots"), "snapshots/4.3.1/node1/__cluster_metadata-0")
	if err != nil {
		t.Fatal(err)
	}
	q.Leader, q.ClusterID, q.Lie = 1, "MkU3OEVBNTcwNTJENDM2Qg", lie
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go q.Controller(1, listen(listener))
	server, dir := listener.Addr().String(), t.TempDir()
	config := filepath.Join(dir, "server.properties")
	text := fmt.Sprintf("process.roles=controller\nnode.id=1\ncontroller.listener.names=C\nlisteners=C://%s\ncontroller.quorum.bootstrap.servers=%[1]s\nlog.dirs=%s\n",
		server, filepath.ToSlash(filepath.Join(dir, "data")))
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	said := map[string]string{}
	runs := asking(t, remote.Scheme+server, config, dir)
	var visit func(cmd *cobra.Command, path string)
	visit = func(cmd *cobra.Command, path string) {
		for _, sub := range cmd.Commands() {
			name := strings.TrimSpace(path + " " + sub.Name())
			visit(sub, name)
			if sub.Flag("command-config") == nil || sub.HasSubCommands() && runs[name] == nil {
				continue
			}
			args := runs[name]
			if args == nil && strings.HasPrefix(name, "inspect ") {
				args = []string{remote.Scheme + server}
			}
			if args == nil {
				t.Fatalf("no run of %s is tried here", name)
			}
			out, code := ends(t, append(append([]string{"kraftctl"}, strings.Fields(name)...), append(args, "--timeout", timeout)...))
			if code == 0 {
				said[name] = strings.ReplaceAll(out, server, "SERVER")
			}
		}
	}
	visit(command.Tree(), "")
	return said
}

// ends runs a command, which has to end soon.
func ends(t *testing.T, args []string) (out string, code int) {
	t.Helper()
	var printed, errs bytes.Buffer
	app := cli.System()
	app.In, app.Out, app.Err = strings.NewReader(""), &printed, &errs
	done := make(chan int)
	go func() { done <- command.Main(args, app) }()
	select {
	case code = <-done:
	case <-time.After(30 * time.Second):
		t.Fatalf("%s does not end", strings.Join(args, " "))
	}
	t.Logf("%s: %d: %.300s", strings.Join(args, " "), code, errs.String())
	return printed.String(), code
}

func plain(l net.Listener) net.Listener { return l }

// impatient is the --timeout for controllers from which nothing good comes.
const impatient = "100ms"

// TestLiars runs every command that can ask a cluster on controllers that lie. It prints what an honest one has, or fails.
func TestLiars(t *testing.T) {
	honest := answers(t, plain, nil, "20s") // it answers at once, but the machine may be busy
	if len(honest) < 25 {
		t.Fatalf("only %d commands work", len(honest))
	}
	for name, lie := range simulate.Lies(2112) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for command, said := range answers(t, plain, lie, impatient) {
				if strings.HasPrefix(command, "inspect") && said != honest[command] {
					t.Errorf("%s prints, and succeeds:\n%s\nand of an honest controller:\n%s", command, said, honest[command])
				}
			}
		})
	}
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("wrong bytes ", seed), func(t *testing.T) {
			t.Parallel()
			answers(t, func(l net.Listener) net.Listener { return simulate.Garbled(l, seed) }, nil, impatient)
		})
	}
}
