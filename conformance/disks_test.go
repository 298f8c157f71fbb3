//go:build conformance

package conformance

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestDisks verifies that a starting broker treats its replicas as "inspect disks"
// predicted.
func TestDisks(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	n := newNode(t, k, 1, combinedRoles)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)
	client := connect(t, n.address())
	for _, topic := range []string{"kept", "lost", "other"} {
		createTopic(t, client, topic, 1)
		produce(t, client, topic, topic)
	}
	client.Close()
	n.stop(t)

	// Simulate a stale disk: it has a deleted topic and a topic that was since recreated,
	// and it lacks a third topic.
	at := func(name string) string { return filepath.Join(n.logDir, name) }
	foreign := []byte("topic_id: 4L6g3nShT-eMCtK--X86sw")
	if err := os.CopyFS(at("gone-0"), os.DirFS(at("kept-0"))); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"gone-0", "other-0"} {
		file := filepath.Join(at(name), "partition.metadata")
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		before, _, _ := bytes.Cut(text, []byte("topic_id"))
		if err := os.WriteFile(file, append(before, foreign...), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.RemoveAll(at("lost-0")); err != nil {
		t.Fatal(err)
	}

	out := runCommand(t, n.dir, kraftctl(t), "inspect", "disks", n.logDir, "--output", "json")
	var report struct {
		Directories []struct {
			Endangered []struct {
				Partition string `json:"topicPartition"`
				Danger    string
			}
			Missing []string
		}
	}
	if err := json.Unmarshal([]byte(out.stdout), &report); err != nil || out.code != 1 {
		t.Fatalf("exit %d, %v: %s%s", out.code, err, out.stdout, out.stderr)
	}
	if got := fmt.Sprint(report.Directories); got != "[{[{gone-0 unknown-topic} {other-0 other-topic-id}] [lost-0]}]" {
		t.Fatalf("predicted %s", got)
	}

	startAll(t, n)
	eventually(t, "the broker does as predicted", func() error {
		for pattern, want := range map[string]int{
			"gone-0":          0,
			"gone-0.*-stray":  1,
			"other-0":         1,
			"other-0.*-stray": 1,
			"lost-0":          1,
			"kept-0":          1,
		} {
			if found, err := filepath.Glob(at(pattern)); err != nil || len(found) != want {
				return fmt.Errorf("%s: %v %w", pattern, found, err)
			}
		}
		return nil
	})
	if got := consume(t, n.address(), "kept"); got != "kept" {
		t.Errorf("kept has %q", got)
	}
}

// TestStrayPutBack restores stray replicas as docs/runbooks/stray-replicas.md describes,
// but keeps their indexes. preflight must name the index files, and retention deletes the
// records of a replica whose files are not removed.
func TestStrayPutBack(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	n.set("log.initial.task.delay.ms", "1000")
	staticQuorum(t, n)
	n.format(t)

	shell := func(line string) {
		if out := runCommand(t, n.logDir, "sh", "-ec", line); out.code != 0 {
			t.Fatalf("%s: %s", line, out.stderr)
		}
	}
	for _, value := range []string{"old", ""} { // the second round recreates the topics
		shell("rm -rf __cluster_metadata-0")
		startAll(t, n)
		client := connect(t, n.address())
		for _, topic := range []string{"kept", "lost"} {
			createTopic(t, client, topic, 1)
			if value != "" {
				produce(t, client, topic, value)
			}
		}
		client.Close()
		eventually(t, "the broker has both replicas", func() error {
			_, err := os.Stat(filepath.Join(n.logDir, "lost-0", "partition.metadata"))
			return err
		})
		n.stop(t)
	}

	putBack := func(p string) {
		shell(fmt.Sprintf("cp %[1]s/partition.metadata %[1]s.*-stray/; rm -r %[1]s; mv %[1]s.*-stray %[1]s", p))
	}
	preflight := func(code int) string {
		out := runCommand(t, n.dir, kraftctl(t), "preflight", "--kafka-version", "4.3", "-c", n.conf)
		if out.code != code || code != 0 && !strings.Contains(out.stdout, "[time-index-untrimmed]") {
			t.Fatalf("exit %d: %s%s", out.code, out.stdout, out.stderr)
		}
		return out.stdout
	}

	putBack("kept-0")
	_, files, _ := strings.Cut(preflight(1), "rm -f ")
	files, _, _ = strings.Cut(files, "\n")
	shell("rm " + files)
	preflight(0)

	putBack("lost-0")
	preflight(1)

	startAll(t, n)
	eventually(t, "retention deletes the records of lost", func() error {
		if _, err := os.Stat(filepath.Join(n.logDir, "lost-0", "00000000000000000000.log")); err == nil {
			return errors.New("they are still there")
		}
		return nil
	})
	if got := consume(t, n.address(), "kept"); got != "old" {
		t.Errorf("kept has %q", got)
	}
}
