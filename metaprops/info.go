package metaprops

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Info is the report of `kafka-storage info` on a node's log directories.
type Info struct {
	Found    []string // the directories that exist, sorted
	Metadata string   // the first readable file, as {key=value, …}; empty if there is none
	Problems []string // Kafka's messages, in Kafka's order
}

// Text returns the report as kafka-storage prints it.
func (i *Info) Text() string {
	report := formatSection("Found log directory:", "Found log directories:", i.Found)
	if i.Metadata != "" {
		report += "Found metadata: " + i.Metadata + "\n\n"
	}
	return report + formatSection("Found problem:", "Found problems:", i.Problems)
}

// formatSection returns indented lines under a title, or "" if there are no lines.
func formatSection(singularTitle, pluralTitle string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	title := pluralTitle
	if len(lines) == 1 {
		title = singularTitle
	}
	return title + "\n  " + strings.Join(lines, "\n  ") + "\n\n"
}

// An inspection builds an Info. It compares each meta.properties with the first readable one.
type inspection struct {
	Info

	hasFirst     bool       // a readable file has been found
	firstVersion int        // the format of the first readable file
	first        Properties // the content of that file; set only for Kafka 3.7 and later
}

// Inspect examines log directories as the storage tool of the given Kafka version does.
// The argument isKRaft is true if the configuration has process.roles.
//
// Inspect returns an error where Kafka's tool would exit without a report: for a file
// that cannot be read (*fs.PathError) or, in some versions, cannot be parsed.
//
// Source: kafka.tools.StorageTool.infoCommand.
func Inspect(fsys FS, rel release.Release, isKRaft bool, dirs []string) (*Info, error) {
	i := &inspection{}
	distinctDirs := slices.Compact(slices.Sorted(slices.Values(dirs)))
	for _, dir := range distinctDirs {
		if err := i.inspectDir(fsys, rel, dir); err != nil {
			return nil, err
		}
	}

	if i.hasFirst {
		i.checkMode(isKRaft)
	}
	return &i.Info, nil
}

// checkMode adds a problem if the configuration is for KRaft mode and the directories are
// formatted for ZooKeeper mode, or vice versa. Kafka calls ZooKeeper mode "legacy".
func (i *inspection) checkMode(isKRaft bool) {
	switch {
	case isKRaft && i.firstVersion == VersionZooKeeper:
		i.addProblem("The kafka configuration file appears to be for a cluster in KRaft mode, " +
			"but the directories are formatted for legacy mode.")
	case !isKRaft && i.firstVersion == VersionKRaft:
		i.addProblem("The kafka configuration file appears to be for a legacy cluster, " +
			"but the directories are formatted for a cluster in KRaft mode.")
	}
}

func (i *inspection) addProblem(format string, args ...any) {
	i.Problems = append(i.Problems, fmt.Sprintf(format, args...))
}

// inspectDir adds one directory to the report.
func (i *inspection) inspectDir(fsys FS, rel release.Release, dir string) error {
	path := java.Path(dir)
	stat, err := fsys.Stat(dir)
	if err != nil {
		// Java's Files.exists treats every error as a missing file.
		i.addProblem("%s does not exist", path)
		return nil //nolint:nilerr // the report lists the problem
	}
	if !stat.IsDir() {
		i.addProblem("%s is not a directory", path)
		return nil
	}
	i.Found = append(i.Found, path)

	name := FileIn(dir)
	if _, err := fsys.Stat(name); err != nil {
		i.addProblem("%s is not formatted.", path)
		return nil //nolint:nilerr // the report lists the problem
	}

	data, err := fsys.ReadFile(name)
	if err != nil {
		return err
	}
	raw, err := java.ParseProperties(data)
	if err != nil {
		return err
	}

	if rel <= release.V3_6 {
		return i.compareEntries(java.Path(name), raw)
	}
	i.compareIDs(java.Path(name), raw)
	return nil
}

// compareEntries compares all entries of a file with the first file, as Kafka 3.3 to 3.6
// do. These versions validate nothing but the version.
func (i *inspection) compareEntries(file string, raw *java.Properties) error {
	version, err := decodeVersionBefore37(raw)
	if err != nil {
		return err
	}
	if version != VersionZooKeeper && version != VersionKRaft {
		if i.hasFirst {
			// Kafka's tool crashes here with Scala's message for an empty Option.
			return errors.New("None.get")
		}
		i.addProblem("Unsupported version for %s: %d", file, version)
		return nil
	}

	entries := map[string]string{}
	for _, entry := range raw.EffectiveEntries() {
		entries[entry.Key] = entry.Value
	}
	metadata := formatEntries(entries)

	switch {
	case !i.hasFirst:
		i.hasFirst = true
		i.firstVersion = version
		i.Metadata = metadata
	case i.Metadata != metadata:
		i.addProblem("Metadata for %s was %s, but other directories featured %s", file, metadata, i.Metadata)
	}
	return nil
}

// decodeVersionBefore37 returns the format of a file as Kafka 3.3 to 3.6 read it. Unlike
// later versions, they do not trim the value, and accept any number at this point.
func decodeVersionBefore37(raw *java.Properties) (int, error) {
	written, ok := raw.Get(versionKey)
	if !ok {
		return VersionZooKeeper, nil
	}
	version, err := java.ParseInt(written, 32)
	if err != nil {
		return 0, fmt.Errorf(`Failed to parse version property as an int: For input string: "%s"`, written)
	}
	return int(version), nil
}

// compareIDs compares the cluster ID and node ID of a file with the first file, as Kafka
// 3.7 and later do. An invalid file is a problem in the report rather than an error.
func (i *inspection) compareIDs(file string, raw *java.Properties) {
	properties, err := decode(raw)
	if err != nil {
		i.addProblem("Error loading %s: %s", file, err)
		return
	}
	if !i.hasFirst {
		i.hasFirst = true
		i.firstVersion = properties.Version
		i.first = properties
		i.Metadata = properties.String()
		return
	}

	// Unlike identity.Compare, kafka-storage treats a missing ID as a mismatch.
	isSameCluster := i.first.NoClusterID == properties.NoClusterID && i.first.ClusterID == properties.ClusterID
	isSameNode := i.first.NoNodeID == properties.NoNodeID && i.first.NodeID == properties.NodeID
	switch {
	case !isSameCluster:
		i.addProblem("Mismatched cluster IDs between storage directories.")
	case !isSameNode:
		i.addProblem("Mismatched node IDs between storage directories.")
	}
}
