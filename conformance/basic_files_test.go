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
	"slices"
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
	args    func(n *node) []string // returns the additional arguments of format
}

var formatCases = []formatCase{
	{
		name:  "defaults",
		since: "3.3",
		roles: combinedRoles,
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
			aliceSHA512 := strings.ReplaceAll(alice, "256", "512")
			return []string{"--release-version", "3.5", "--add-scram", alice, "--add-scram", aliceSHA512}
		},
	},
	{
		name:    "standalone",
		since:   "3.9",
		dynamic: true,
		roles:   combinedRoles,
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
	t.Parallel()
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
	switch {
	case !ours.isController():
		// The controller does not have to exist for the broker to be formatted.
		ours.set("controller.quorum.voters", "9@127.0.0.1:9093")
		ours.writeConf(t)
	case c.dynamic:
		dynamicQuorum(t, ours)
	default:
		staticQuorum(t, ours)
	}

	// The copy keeps the ports, which appear in the files of a dynamic quorum.
	theirs := *ours
	theirs.dir = t.TempDir()
	theirs.conf = filepath.Join(theirs.dir, "server.properties")
	theirs.logDir = filepath.Join(theirs.dir, "data")
	theirs.set("log.dirs", theirs.logDir+","+theirs.logDir+"2")
	theirs.writeConf(t)

	args := c.args(ours)
	if k.atLeast("4.4") && slices.Contains(args, "--release-version") {
		// For an older level, format writes the layout of the older versions, and only the drop-in keeps Kafka's.
		k.dropInStorageTool(t, append([]string{"format", "-c", ours.conf, "-t", clusterID}, args...)...).
			mustSucceed(t, "the drop-in's format")
	} else {
		ours.format(t, args...)
	}
	formatWithKafka(t, &theirs, args...).mustSucceed(t, "Kafka's format")

	compareDirectories(t, ours.logDir, theirs.logDir)
	compareDirectories(t, ours.logDir+"2", theirs.logDir+"2")
}

// compareDirectories compares a directory that kraftctl formatted with one that Kafka did.
func compareDirectories(t *testing.T, kraftctlDir, kafkaDir string) {
	t.Helper()
	dirName := filepath.Base(kraftctlDir)
	got := normalizedFiles(t, kraftctlDir)
	want := normalizedFiles(t, kafkaDir)
	for name := range got {
		if _, ok := want[name]; !ok {
			t.Errorf("%s: kraftctl wrote %s, but Kafka did not", dirName, name)
		}
	}
	for name, content := range want {
		if got[name] != content {
			t.Errorf("%s/%s differs (random and clock values zeroed)\nkraftctl: %q\nKafka:    %q",
				dirName, name, got[name], content)
		}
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

		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		files[name] = info.Mode().String()
		if entry.IsDir() {
			return nil
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		files[name] += " " + normalize(name, content, meta)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

var (
	// dateComment matches a line such as "#Sat Dec 26 12:00:00 UTC 2026".
	dateComment = regexp.MustCompile(`(?m)^#\w{3} \w{3} \d\d \d\d:\d\d:\d\d .* \d{4}$`)

	// directoryIDLine captures the ID in "directory.id=zzzzzzzzzzzzzzzzzzzzzA".
	directoryIDLine = regexp.MustCompile(`directory\.id=([\w-]{22})`)
)

// normalize masks the parts of a file that differ between runs: dates, checksums,
// timestamps and the random directory ID. meta is the content of the directory's
// meta.properties, which contains that ID.
func normalize(name string, content, meta []byte) string {
	if name == "meta.properties" {
		masked := dateComment.ReplaceAll(content, []byte("#DATE"))
		return string(directoryIDLine.ReplaceAll(masked, []byte("directory.id=RANDOM")))
	}
	if !strings.HasSuffix(name, ".checkpoint") {
		return string(content)
	}

	masked := maskCheckpoint(name, content)
	if match := directoryIDLine.FindSubmatch(meta); match != nil {
		// The pattern matches only valid base64url.
		directoryID, _ := base64.RawURLEncoding.DecodeString(string(match[1]))
		masked = bytes.ReplaceAll(masked, directoryID, make([]byte, len(directoryID)))
	}
	return fmt.Sprintf("%d bytes %x", len(masked), masked)
}

// Byte positions in a record batch.
const (
	batchLengthStart     = 8
	batchLengthEnd       = 12 // the length counts the bytes after this position
	batchCRCStart        = 17
	batchCRCEnd          = 21 // the CRC covers the bytes after this position
	batchTimestampsStart = 27 // base and maximum timestamp
	batchTimestampsEnd   = 43
	batchHeaderSize      = 61

	// The first batch of a snapshot has a header record with lastContainedLogTimestamp.
	snapshotTimestampStart = 73
	snapshotTimestampEnd   = 81
)

// maskCheckpoint returns a copy of a checkpoint file in which the checksums and timestamps
// of all record batches are zero.
func maskCheckpoint(name string, content []byte) []byte {
	masked := bytes.Clone(content)
	for position := 0; position+batchHeaderSize <= len(masked); {
		size := batchLengthEnd + int(binary.BigEndian.Uint32(masked[position+batchLengthStart:]))
		batch := masked[position:min(position+size, len(masked))]
		clear(batch[batchCRCStart:batchCRCEnd])
		clear(batch[batchTimestampsStart:batchTimestampsEnd])

		// In bootstrap.checkpoint, the header's timestamp is always 0 and must be compared.
		isSnapshotHeader := position == 0 && strings.HasPrefix(name, "__cluster_metadata-0")
		if isSnapshotHeader {
			clear(batch[snapshotTimestampStart:snapshotTimestampEnd])
		}
		position += size
	}
	return masked
}

// TestInfo verifies that kraftctl, run as kafka-storage, prints the same info as Kafka for
// directories formatted by either tool.
func TestInfo(t *testing.T) {
	t.Parallel()
	for _, version := range sample(4, releases) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			formatters := map[string]formatter{
				"our directory":     formatterUnderTest(),
				"Kafka's directory": formatWithKafka,
			}
			for name, format := range formatters {
				n := newNode(t, k, 1, combinedRoles)
				staticQuorum(t, n)
				format(t, n).mustSucceed(t, "format")

				want := k.storageTool(t, "info", "-c", n.conf).mustSucceed(t, "Kafka's info")
				got := k.dropInStorageTool(t, "info", "-c", n.conf)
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
func (k *kafkaRelease) dropInStorageTool(t *testing.T, args ...string) commandResult {
	t.Helper()
	return dropIn(t, k, t.TempDir(), "kafka-storage.sh")(args...)
}
