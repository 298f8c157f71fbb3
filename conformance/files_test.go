//go:build conformance

package conformance

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A formatCase is a way of formatting a node for which kraftctl's and Kafka's files are
// compared.
type formatCase struct {
	name    string
	since   string // oldest Kafka version that supports the case
	dynamic bool   // the quorum is dynamic
	roles   string
	args    func(n *node) []string
}

var formatCases = []formatCase{
	{
		name:  "defaults",
		since: "3.3",
		roles: "broker,controller",
		args:  func(*node) []string { return nil },
	},
	{
		name:  "broker",
		since: "3.3",
		roles: "broker",
		args:  func(*node) []string { return nil },
	},
	{
		name:  "scram",
		since: "3.5",
		roles: "controller",
		args: func(*node) []string {
			return []string{
				"--release-version",
				"3.5",
				"--add-scram",
				alice,
				"--add-scram",
				strings.ReplaceAll(alice, "256", "512"),
			}
		},
	},
	{
		name:    "standalone",
		since:   "3.9",
		dynamic: true,
		roles:   "broker,controller",
		args:    func(*node) []string { return []string{"--standalone"} },
	},
	{
		name:    "initial controllers",
		since:   "3.9",
		dynamic: true,
		roles:   "controller",
		args: func(n *node) []string {
			voters := initialControllers(n) + ",9@[::1]:9093:zzzzzzzzzzzzzzzzzzzzzA"
			return []string{"--initial-controllers", voters, "--add-scram", alice}
		},
	},
	{
		name:    "no initial controllers",
		since:   "3.9",
		dynamic: true,
		roles:   "controller",
		args:    func(*node) []string { return []string{"--no-initial-controllers"} },
	},
}

// TestFiles verifies that format writes the same files as Kafka's StorageTool, byte for
// byte apart from random values and timestamps.
func TestFiles(t *testing.T) {
	for _, version := range sample(4, releases) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			for _, c := range formatCases {
				if k.atLeast(c.since) {
					t.Run(c.name, func(t *testing.T) { compareFiles(t, k, c) })
				}
			}
		})
	}
}

// compareFiles formats two identical nodes with two log directories each, one with
// kraftctl and one with Kafka, and compares the results.
func compareFiles(t *testing.T, k *kafkaRelease, c formatCase) {
	ours := newNode(t, k, 1, c.roles)
	ours.set("log.dirs", ours.logDir+","+ours.logDir+"2")
	configure := staticQuorum
	if c.dynamic {
		configure = dynamicQuorum
	}
	if !ours.isController() {
		configure = useExternalController
	}
	configure(t, ours)

	theirs := *ours
	theirs.dir = t.TempDir()
	theirs.conf = filepath.Join(theirs.dir, "server.properties")
	theirs.logDir = filepath.Join(theirs.dir, "data")
	theirs.set("log.dirs", theirs.logDir+","+theirs.logDir+"2")
	theirs.writeConf(t)

	args := c.args(ours)
	ours.format(t, args...)
	formatWithKafka(t, &theirs, args...).mustSucceed(t, "Kafka's format")

	for _, suffix := range []string{"", "2"} {
		got := normalizedFiles(t, ours.logDir+suffix)
		want := normalizedFiles(t, theirs.logDir+suffix)
		for name := range got {
			if _, known := want[name]; !known {
				t.Errorf("data%s: we wrote %s, Kafka does not", suffix, name)
			}
		}
		for name, content := range want {
			if got[name] != content {
				t.Errorf("data%s/%s differs (random and clock values zeroed)\nours:   %q\nKafka's: %q",
					suffix, name, got[name], content)
			}
		}
	}
}

// useExternalController configures brokers with a controller that the test does not start.
func useExternalController(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		n.set("controller.quorum.voters", "9@127.0.0.1:9093")
		n.writeConf(t)
	}
}

// normalizedFiles returns the mode and normalized content of every file in a formatted
// directory, by relative path.
func normalizedFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	meta, err := os.ReadFile(filepath.Join(dir, "meta.properties"))
	if err != nil {
		t.Fatal(err)
	}

	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}

		name, _ := filepath.Rel(dir, path)
		files[name] = info.Mode().String()
		if entry.IsDir() {
			return nil
		}
		content, err := os.ReadFile(path)
		files[name] += " " + normalize(name, content, meta)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

var (
	dateComment     = regexp.MustCompile(`(?m)^#\w{3} \w{3} \d\d \d\d:\d\d:\d\d .* \d{4}$`)
	directoryIDLine = regexp.MustCompile(`directory\.id=([\w-]{22})`)
)

// normalize masks the parts of a file that differ between runs: dates, checksums,
// timestamps and the random directory ID. meta is the content of the directory's
// meta.properties, which contains that ID.
func normalize(name string, content, meta []byte) string {
	id := directoryIDLine.FindSubmatch(meta)
	if name == "meta.properties" {
		content = dateComment.ReplaceAll(content, []byte("#DATE"))
		return string(directoryIDLine.ReplaceAll(content, []byte("directory.id=RANDOM")))
	}
	if !strings.HasSuffix(name, ".checkpoint") {
		return string(content)
	}

	// A checkpoint is a sequence of record batches.
	const (
		lengthOffset = 8  // position of the length field
		lengthEnd    = 12 // the length counts the bytes after this position
		headerSize   = 61
	)
	content = bytes.Clone(content)
	for position := 0; position+headerSize <= len(content); {
		length := lengthEnd + int(binary.BigEndian.Uint32(content[position+lengthOffset:]))
		batch := content[position:min(position+length, len(content))]
		clear(batch[17:21]) // CRC
		clear(batch[27:43]) // base and maximum timestamp
		if position == 0 && strings.HasPrefix(name, "__cluster_metadata-0") {
			clear(batch[73:81]) // lastContainedLogTimestamp of the snapshot header; 0 in bootstrap.checkpoint
		}
		position += length
	}

	if id != nil {
		raw, _ := base64.RawURLEncoding.DecodeString(string(id[1]))
		content = bytes.ReplaceAll(content, raw, make([]byte, 16))
	}
	return fmt.Sprintf("%d bytes %x", len(content), content)
}

// TestInfo verifies that kraftctl, run as kafka-storage, prints the same info as Kafka for
// directories formatted by either tool.
func TestInfo(t *testing.T) {
	for _, version := range sample(4, releases) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			for name, format := range map[string]formatter{
				"our directory":     formatterUnderTest(),
				"Kafka's directory": formatWithKafka,
			} {
				n := newNode(t, k, 1, combinedRoles)
				staticQuorum(t, n)
				format(t, n).mustSucceed(t, "format")

				want := k.storageTool(t, "info", "-c", n.conf).mustSucceed(t, "Kafka's info")
				got := dropInStorageTool(t, k, "info", "-c", n.conf)
				if got.code != want.code || got.stdout != want.stdout {
					t.Errorf("%s: exit %d, Kafka exits %d\nours:\n%s%s\nKafka's:\n%s",
						name, got.code, want.code, got.stdout, got.stderr, want.stdout)
				}
				runCommand(t, n.dir, kraftctl(t), "info", "-c", n.conf).mustSucceed(t, "kraftctl info")
			}
		})
	}
}

// dropInStorageTool runs kraftctl as a drop-in replacement for a release's kafka-storage.
func dropInStorageTool(t *testing.T, k *kafkaRelease, args ...string) commandResult {
	t.Helper()
	link := filepath.Join(t.TempDir(), "kafka-storage.sh")
	if err := os.Symlink(kraftctl(t), link); err != nil {
		t.Fatal(err)
	}
	return runCommand(t, t.TempDir(), "env", append([]string{"KRAFTCTL_KAFKA_VERSION=" + k.version, link}, args...)...)
}
