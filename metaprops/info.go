package metaprops

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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

// An inspection builds an Info. Each file is compared with the first readable one.
type inspection struct {
	Info
	first   *Properties // the first readable file; set only for Kafka 3.7 and later
	version int         // the format of the first readable file
}

// Inspect examines log directories as the storage tool of the given Kafka version does.
// The argument kraft is true if the configuration has process.roles.
//
// Inspect returns an error where Kafka's tool would exit without a report: for a file
// that cannot be read (*fs.PathError) or, in some versions, cannot be parsed.
//
// Source: kafka.tools.StorageTool.infoCommand.
func Inspect(fsys FS, rel release.Release, kraft bool, dirs []string) (*Info, error) {
	i := &inspection{}
	distinctDirs := slices.Compact(slices.Sorted(slices.Values(dirs)))
	for _, dir := range distinctDirs {
		if err := i.inspectDir(fsys, rel, dir); err != nil {
			return nil, err
		}
	}

	if i.Metadata != "" {
		i.checkMode(kraft)
	}
	return &i.Info, nil
}

// checkMode adds a problem if the directories were formatted for the other mode than the
// configured one. Kafka calls ZooKeeper mode "legacy".
func (i *inspection) checkMode(kraft bool) {
	switch {
	case kraft && i.version == zooKeeperVersion:
		i.addProblem("The kafka configuration file appears to be for a cluster in KRaft mode, " +
			"but the directories are formatted for legacy mode.")
	case !kraft && i.version == kraftVersion:
		i.addProblem("The kafka configuration file appears to be for a legacy cluster, " +
			"but the directories are formatted for a cluster in KRaft mode.")
	}
}

func (i *inspection) addProblem(format string, args ...any) {
	i.Problems = append(i.Problems, fmt.Sprintf(format, args...))
}

// inspectDir adds one directory to the report.
func (i *inspection) inspectDir(fsys FS, rel release.Release, dir string) error {
	path := JavaPath(dir)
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
		return i.compareRaw(JavaPath(name), raw)
	}
	i.compareIDs(JavaPath(name), raw)
	return nil
}

// compareRaw compares all entries of a file with the first file, as Kafka 3.3 to 3.6 do.
// These versions validate nothing but the version.
func (i *inspection) compareRaw(file string, raw *java.Properties) error {
	version := int64(zooKeeperVersion)
	if written, ok := raw.Get(versionKey); ok {
		var err error
		version, err = java.ParseInt(written, 32)
		if err != nil {
			return fmt.Errorf(`Failed to parse version property as an int: For input string: "%s"`, written)
		}
	}

	entries := map[string]string{}
	for _, entry := range raw.EffectiveEntries() {
		entries[entry.Key] = entry.Value
	}
	metadata := formatEntries(entries)

	switch {
	case version != zooKeeperVersion && version != kraftVersion:
		i.addProblem("Unsupported version for %s: %d", file, version)
		if i.Metadata != "" {
			// Kafka's tool crashes here with Scala's message for an empty Option.
			return errors.New("None.get")
		}
	case i.Metadata == "":
		i.Metadata = metadata
		i.version = int(version)
	case i.Metadata != metadata:
		i.addProblem("Metadata for %s was %s, but other directories featured %s", file, metadata, i.Metadata)
	}
	return nil
}

// compareIDs compares the cluster ID and node ID of a file with the first file, as Kafka
// 3.7 and later do. An invalid file is a problem in the report rather than an error.
func (i *inspection) compareIDs(file string, raw *java.Properties) {
	p, err := decode(raw)
	switch {
	case err != nil:
		i.addProblem("Error loading %s: %s", file, err)
	case i.first == nil:
		i.first = &p
		i.version = p.Version
		i.Metadata = p.String()
	case i.first.NoClusterID != p.NoClusterID || i.first.ClusterID != p.ClusterID:
		i.addProblem("Mismatched cluster IDs between storage directories.")
	case i.first.NoNodeID != p.NoNodeID || i.first.NodeID != p.NodeID:
		i.addProblem("Mismatched node IDs between storage directories.")
	}
}

// String formats the properties as Kafka prints them.
func (p Properties) String() string {
	entries := map[string]string{versionKey: strconv.Itoa(p.Version)}
	if !p.NoClusterID {
		entries[clusterIDKey] = p.ClusterID
	}
	if !p.NoNodeID {
		entries[p.idKey()] = strconv.Itoa(int(p.NodeID))
	}
	if p.DirectoryID != nil {
		entries[directoryIDKey] = p.DirectoryID.String()
	}
	return formatEntries(entries)
}

// formatEntries returns {key=value, …} with sorted keys.
func formatEntries(entries map[string]string) string {
	pairs := sliceutil.Map(sliceutil.SortedKeys(entries), func(key string) string { return key + "=" + entries[key] })
	return "{" + strings.Join(pairs, ", ") + "}"
}
