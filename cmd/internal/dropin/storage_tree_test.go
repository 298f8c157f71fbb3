package dropin_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// This file compares the files that a storageCase leaves behind with those that the real
// kafka-storage left. The recording masks times and random IDs, so the same is done here.

// tree is the content of a directory. All paths are relative to it.
type tree struct {
	dirs  []string // sorted
	files map[string]treeEntry
}

// treeEntry describes a file or symbolic link. Exactly one of Symlink, Unchanged, Text and
// Checksum is set.
type treeEntry struct {
	Symlink   string `json:"symlink"`     // the target of a link
	Unchanged bool   `json:"unchanged"`   // the run did not modify the file
	Text      string `json:"text"`        // the masked content of a meta.properties
	Checksum  string `json:"norm_sha256"` // the hash of a masked snapshot

	// Mode is the permissions of a snapshot in octal, such as "0o644".
	Mode string `json:"mode"`
	// Volatile is true if the checksum differs between runs, for example because of a SCRAM salt.
	Volatile bool `json:"volatile_content"`
}

// checkTree reports each directory and file in which got differs from want.
func checkTree(t *testing.T, got, want tree) {
	t.Helper()
	if !slices.Equal(got.dirs, want.dirs) {
		t.Errorf("directories = %q, want %q", got.dirs, want.dirs)
	}

	for name, wantEntry := range want.files {
		gotEntry, exists := got.files[name]
		if !exists {
			t.Errorf("%s is missing, want %+v", name, wantEntry)
		} else if !gotEntry.matches(wantEntry) {
			t.Errorf("%s = %+v, want %+v", name, gotEntry, wantEntry)
		}
	}
	for name, gotEntry := range got.files {
		if _, isExpected := want.files[name]; !isExpected {
			t.Errorf("%s = %+v, want no such file", name, gotEntry)
		}
	}
}

// matches compares an entry with a recorded one, ignoring what the recording does not specify.
func (e treeEntry) matches(recorded treeEntry) bool {
	if recorded.Volatile {
		e.Volatile = true
		e.Checksum = recorded.Checksum
	}
	if recorded.Mode == "" {
		e.Mode = ""
	}
	return e == recorded
}

// isToolInput reports whether a file is an input of the tool, which the recorded trees omit.
func isToolInput(name string) bool { return name == "c.properties" || name == "args.txt" }

// initialTree returns the tree that results if the run changes nothing.
func (c *storageCase) initialTree() tree {
	files := map[string]treeEntry{}
	dirs := map[string]bool{}
	for _, dir := range c.Directories {
		addWithParents(dirs, dir)
	}
	for name := range c.Files {
		addWithParents(dirs, filepath.Dir(name))
		if !isToolInput(name) {
			files[name] = treeEntry{Unchanged: true}
		}
	}
	for name, target := range c.Symlinks {
		files[name] = treeEntry{Symlink: target}
	}
	return tree{dirs: sliceutil.SortedKeys(dirs), files: files}
}

// addWithParents adds a relative path and all its parent directories to the set dirs.
func addWithParents(dirs map[string]bool, path string) {
	for dir := path; dir != "."; dir = filepath.Dir(dir) {
		dirs[dir] = true
	}
}

// readTree describes the content of root after the run.
func (c *storageCase) readTree(t *testing.T, root string) tree {
	t.Helper()
	found := tree{files: map[string]treeEntry{}}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		switch {
		case name == ".":
			// The root itself is not part of the tree.
		case entry.Type()&fs.ModeSymlink != 0:
			target, err := os.Readlink(filepath.Join(root, name))
			if err != nil {
				return err
			}
			found.files[name] = treeEntry{Symlink: target}
		case entry.IsDir():
			found.dirs = append(found.dirs, name)
		case !isToolInput(name):
			file, err := c.describeFile(root, name)
			if err != nil {
				return err
			}
			found.files[name] = file
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	slices.Sort(found.dirs)
	return found
}

var (
	// dateComment matches a line such as "#Thu Jan 01 12:00:00 UTC 2026" in a meta.properties.
	dateComment     = regexp.MustCompile(`(?m)^#[A-Z][a-z]{2} [A-Z][a-z]{2} \d.*$`)
	directoryIDLine = regexp.MustCompile(`(?m)^directory\.id=(.*)$`)
)

// describeFile returns the entry for a regular file. The only new files are meta.properties files
// and snapshots.
func (c *storageCase) describeFile(root, name string) (treeEntry, error) {
	data, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		return treeEntry{}, err
	}

	before, existed := c.Files[name]
	if existed && string(data) == strings.ReplaceAll(before, dirPlaceholder, root) {
		return treeEntry{Unchanged: true}, nil
	}

	if strings.HasSuffix(name, "meta.properties") {
		text := dateComment.ReplaceAllString(string(data), "#@DATE@")
		if id := c.randomDirectoryID(text); id != "" {
			text = strings.ReplaceAll(text, id, "@UUID@")
		}
		return treeEntry{Text: text}, nil
	}
	return c.describeSnapshot(root, name, data)
}

// describeSnapshot returns the entry for the snapshot with the given content. It modifies data.
func (c *storageCase) describeSnapshot(root, name string, data []byte) (treeEntry, error) {
	maskSnapshotTimes(data)

	// The snapshot of a dynamic quorum lists the node's directory ID among the voters.
	if logDir, _, isInMetadataLog := strings.Cut(name, "/__cluster_metadata"); isInMetadataLog {
		data = c.maskDirectoryID(data, filepath.Join(root, logDir))
	}

	info, err := os.Stat(filepath.Join(root, name))
	if err != nil {
		return treeEntry{}, err
	}
	sum := sha256.Sum256(data)
	return treeEntry{Checksum: hex.EncodeToString(sum[:]), Mode: fmt.Sprintf("0o%o", info.Mode().Perm())}, nil
}

// maskDirectoryID returns snapshot with the ID of logDir zeroed, if the run generated that ID.
func (c *storageCase) maskDirectoryID(snapshot []byte, logDir string) []byte {
	meta, err := os.ReadFile(filepath.Join(logDir, "meta.properties"))
	if err != nil {
		return snapshot // checkTree reports the missing file.
	}
	id, err := clusterid.Parse(c.randomDirectoryID(string(meta)))
	if err != nil {
		return snapshot // The ID is not random.
	}
	return bytes.ReplaceAll(snapshot, id[:], clusterid.Zero[:])
}

// randomDirectoryID returns the directory ID in a meta.properties if the run generated it. It
// returns "" if there is no ID, or if the ID comes from the arguments or the files of the case.
func (c *storageCase) randomDirectoryID(meta string) string {
	groups := directoryIDLine.FindStringSubmatch(meta)
	if groups == nil {
		return ""
	}
	id := groups[1]

	inputs := slices.Clone(c.Args)
	for _, content := range c.Files {
		inputs = append(inputs, content)
	}
	if slices.ContainsFunc(inputs, func(input string) bool { return strings.Contains(input, id) }) {
		return ""
	}
	return id
}

// maskSnapshotTimes zeroes the timestamps in a snapshot, and the checksums that cover them.
func maskSnapshotTimes(data []byte) {
	// Positions in a batch header.
	const (
		lengthStart     = 8
		crcStart        = 17
		crcEnd          = 21
		timestampsStart = 27
		timestampsEnd   = 43
	)

	// Positions in a batch that holds a SnapshotHeaderRecord. Five one-byte fields precede the key.
	// The key, the length of the value and the record's version precede the timestamp.
	const (
		keySize         = 4
		valueLengthSize = 1
		versionSize     = 2
		timestampSize   = 8

		keyStart        = record.HeaderSize + 5
		headerTimeStart = keyStart + keySize + valueLengthSize + versionSize
		headerTimeEnd   = headerTimeStart + timestampSize
	)
	snapshotHeaderKey := []byte{0, 0, 0, 3} // version 0 and control type 3, as two int16 values

	for len(data) >= record.HeaderSize {
		clear(data[crcStart:crcEnd])
		clear(data[timestampsStart:timestampsEnd])
		if bytes.HasPrefix(data[keyStart:], snapshotHeaderKey) {
			clear(data[headerTimeStart:headerTimeEnd])
		}

		batchSize := record.LogOverhead + int(binary.BigEndian.Uint32(data[lengthStart:]))
		data = data[min(batchSize, len(data)):]
	}
}
