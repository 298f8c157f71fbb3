package partitions_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/scenario"
	"github.com/kraftctl/kraftctl/testkit/shells"
)

// crashedPair has the log directories of node 1, whose replicas are short, and of node 3.
type crashedPair struct {
	root     string
	replicas []string
	commands []finding.Command // the fix for node 1
}

// newCrashedPair writes the replicas of count topics. address is the one from which the nodes were
// read, with %d for the node ID, or empty for local nodes.
func newCrashedPair(t *testing.T, count int, topic, address string) *crashedPair {
	t.Helper()
	c := &crashedPair{root: filepath.Join(t.TempDir(), "it's a dir")}
	files := scenario.Files{
		"all.properties": "log.dirs=" + c.root + "/$ID\n",
		"facts.yaml": strings.NewReplacer("ROOT", c.root, "TOPIC", topic).Replace(`
metadata:
  topics: {orders: null, TOPIC: {id: $TOPIC, partitions: {0: {leader: 1, replicas: [1, 2, 3], isr: [1, 2, 3]}}}}
nodes:
  1: {directories: {"ROOT/1": {cleanShutdown: false, contents: &cut {
    checkpoints: {orders-0: null, TOPIC-0: {highWatermark: 1000}},
    replicas: {orders-0: null, TOPIC-0: {endOffset: 900}}}}}}
  2: {directories: {"ROOT/2": {cleanShutdown: false, contents: *cut}}}
  3: {directories: {"ROOT/3": {contents: {checkpoints: {orders-0: null}, replicas: {orders-0: null, TOPIC-0: {}}}}}}
liveMetadata: {unknown: {cause: unreachable, message: connection refused}}`),
	}
	cluster := files.ScaledCluster(t, count)
	if address != "" {
		cluster.Access.Flags = []string{"--remote-command", "env WRAPPED=1 kraftctl"}
		for i, n := range cluster.Nodes {
			n.IsRemote = true
			n.CollectedFrom = []string{fmt.Sprintf(address, i+1)}
		}
	}
	c.commands = check.Run(cluster, start.ClusterChecks()).Findings[0].Fix.Commands()

	for n := range count {
		name := scenario.CopyPrefix(n) + topic + "-0"
		c.replicas = append(c.replicas, name)
		c.write(t, "1/"+name+"/0.log", "short")
		c.write(t, "3/"+name+"/0.log", "complete")
	}
	c.write(t, "bin/ssh", "#!/bin/sh\nshift 2\ntest \"$2\" = WRAPPED=1 && exec sh -c \"$*\"\n")
	return c
}

func (c *crashedPair) write(t *testing.T, name, content string) {
	t.Helper()
	path := filepath.Join(c.root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
		t.Fatal(err)
	}
}

// paste enters the commands into a shell, and stops at the first one that fails.
func (c *crashedPair) paste(shell string) error {
	for _, command := range c.commands {
		cmd := exec.Command(shell)
		cmd.Dir = c.root
		cmd.Env = append(os.Environ(), "PATH="+c.root+"/bin:"+os.Getenv("PATH"))
		cmd.Stdin = strings.NewReader(command.String() + "\n")
		if output, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%.1000s: %w: %s", command, err, output)
		}
	}
	return nil
}

// mustHave checks the segment of each replica. pattern has %s for the replica's name.
func (c *crashedPair) mustHave(t *testing.T, pattern, want string) {
	t.Helper()
	for _, name := range c.replicas {
		file := filepath.Join(c.root, fmt.Sprintf(pattern, name), "0.log")
		if got, err := os.ReadFile(file); string(got) != want {
			t.Fatalf("%s contains %q (error: %v), want %q", file, got, err, want)
		}
	}
}

func TestCopyCommandsKeepAllReplicas(t *testing.T) {
	addresses := map[string]string{"local": "", "ssh": "ssh://kafka%d/server.properties", "archive": "node%d.tar"}
	for name, address := range addresses {
		t.Run(name, func(t *testing.T) {
			shells.Each(t, func(t *testing.T, shell string) {
				c := newCrashedPair(t, 3, "payments", address)
				if err := c.paste(shell); err != nil {
					t.Fatal(err)
				}
				if c.paste(shell) == nil {
					t.Error("the commands succeeded twice, want them to refuse to replace the shorter replicas")
				}
				c.mustHave(t, "1/%s", "complete")
				c.mustHave(t, "1.%s.shorter", "short")
				c.mustHave(t, "3/%s", "complete")

				c = newCrashedPair(t, 3, "payments", address)
				if err := os.RemoveAll(filepath.Join(c.root, "3", c.replicas[1])); err != nil {
					t.Fatal(err)
				}
				if c.paste(shell) == nil {
					t.Error("the commands succeeded although a replica could not be read")
				}
				c.mustHave(t, "1/%s", "short")
			})
		})
	}
}

// The names have more than the 128 KiB to which Linux limits one argument, such as a remote command.
func TestCopyCommandForManyReplicas(t *testing.T) {
	c := newCrashedPair(t, 600, strings.Repeat("t", 220), "ssh://kafka%d/server.properties")
	if err := c.paste("sh"); err != nil {
		t.Fatal(err)
	}
	c.mustHave(t, "1/%s", "complete")
}
