//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// TestRunbookProcedures follows the procedures that only the documentation describes, on a cluster
// with a tiered topic, a tiered topic with a single replica, and an ordinary topic.
func TestRunbookProcedures(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newFilledTieredCluster(t)

	follows(t, procedures.MoveLogDirectory)
	c.moveLogDirectory(t, 11, filepath.Join(c.nodes[11].logDir, "kraft"))
	c.moveLogDirectory(t, 1, filepath.Join(t.TempDir(), "new", "disk"))
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
	c.mustHaveAllVoters(t)

	follows(t, risky.RefetchReplica)
	c.refetchReplicas(t, replicatedTiered, ordinaryTopic)
	c.mustBeLedByPreferredReplica(t, ordinaryTopic)
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
	c.mustHaveAllVoters(t)
}

// moveLogDirectory follows "Move a log directory" for a node.
func (c *tieredCluster) moveLogDirectory(t *testing.T, id int, newDir string) {
	t.Helper()
	n := c.nodes[id]
	c.stopNodes(t, id)
	if err := os.Mkdir(filepath.Join(n.logDir, "lost+found"), 0o700); err != nil {
		t.Fatal(err)
	}

	script := documentedScript(t, "../docs/runbooks/log-directories.md", procedures.MoveLogDirectory,
		map[string]string{"old": n.logDir, "new": newDir})
	c.run(t, nodeCommand{Node: id, Line: script})
	n.logDir = newDir
	n.set("log.dirs", newDir)
	n.writeConf(t)

	c.run(t, nodeCommand{Node: id, Line: "kraftctl preflight --kafka-version 4.3 " + n.conf})
	c.startNodes(t, n)
}

// refetchReplicas follows "Replace a corrupt replica" for broker 11's replicas of the topics.
func (c *tieredCluster) refetchReplicas(t *testing.T, topics ...string) {
	t.Helper()
	c.stopNodes(t, 11)

	// Broker 12 is the leader and the only in-sync replica, and the ELR column is empty.
	isSafe := regexp.MustCompile(`(?m)^\S+ +0 +12 +\d+ +11,12 +12 +- `)
	for _, topic := range topics {
		lookUp := fmt.Sprintf("kraftctl inspect partitions %s %s", controllersURL(c.nodes[1]), topic)
		if output, _ := c.sh(t, nodeCommand{Node: 11, Line: lookUp}); !isSafe.Match(output) {
			t.Fatalf("the runbook does not allow replacing the replica of %s:\n%s", topic, output)
		}

		script := documentedScript(t, "../docs/runbooks/corrupt-replica.md", risky.RefetchReplica,
			map[string]string{"replica": c.partitionDir(11, topic), "aside": filepath.Join(t.TempDir(), "corrupt")})
		c.run(t, nodeCommand{Node: 11, Line: script})
	}
	c.ensureAndStart(t, 11)
}

// documentedScript returns the shell block of a page's procedure that sets the given variables. The
// values replace those of the page's example.
func documentedScript(t *testing.T, page string, procedure *risky.Procedure, variables map[string]string) string {
	t.Helper()

	// Earlier sections that only link to the procedure have the same mark.
	marked := strings.Split(mustReadFile(t, page), "<!-- risky: "+procedure.Name+" -->")
	if len(marked) == 1 {
		t.Fatalf("%s has no section for %s", page, procedure.Name)
	}
	section, _, _ := strings.Cut(marked[len(marked)-1], "\n## ")
	assignment := regexp.MustCompile(`(?m)^ *(\w+)=.*$`)

	blocks := strings.Split(section, "```sh\n")[1:]
	i := slices.IndexFunc(blocks, assignment.MatchString)
	if i < 0 {
		t.Fatalf("%s has no script for %s", page, procedure.Name)
	}
	script, _, _ := strings.Cut(blocks[i], "```")
	return assignment.ReplaceAllStringFunc(script, func(line string) string {
		name := assignment.FindStringSubmatch(line)[1]
		if variables[name] == "" {
			t.Fatalf("the script for %s sets the unknown variable %s", procedure.Name, name)
		}
		return name + "=" + variables[name]
	})
}
