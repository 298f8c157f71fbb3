package metaprops

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Info is what `kafka-storage info` reports of a node's log directories.
type Info struct {
	Found    []string // the directories that exist, sorted
	Metadata string   // what the first readable file says, in Kafka's form {key=value, …}; empty when none can be read
	Problems []string // what is wrong, in Kafka's words and order
}

// Text returns the report as kafka-storage prints it.
func (i *Info) Text() string {
	report := block("Found log directory:", "Found log directories:", i.Found)
	if i.Metadata != "" {
		report += "Found metadata: " + i.Metadata + "\n\n"
	}
	return report + block("Found problem:", "Found problems:", i.Problems)
}

// block returns lines below a title for one or for many.
func block(one, many string, lines []string) string {
	switch len(lines) {
	case 0:
		return ""
	case 1:
		many = one
	}
	return many + "\n  " + strings.Join(lines, "\n  ") + "\n\n"
}

type inspection struct {
	Info
	first   *Properties // of the first readable file, as 3.7 and later see it
	version int         // the format of the first readable file
}

// Inspect looks at the log directories as the storage tool of a release does. kraft says that the configuration
// has process.roles. An error is one that ends Kafka's tool before it prints anything: a file that cannot be read
// (*fs.PathError), or, depending on the release, one it cannot make sense of.
//
// Source: kafka.tools.StorageTool.infoCommand.
func Inspect(fsys FS, rel release.Release, kraft bool, dirs []string) (*Info, error) {
	i := &inspection{}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		if err := i.look(fsys, rel, dir); err != nil {
			return nil, err
		}
	}
	if i.Metadata != "" {
		switch {
		case kraft && i.version == 0:
			i.problem("The kafka configuration file appears to be for a cluster in KRaft mode, but the directories are formatted for legacy mode.")
		case !kraft && i.version == 1:
			i.problem("The kafka configuration file appears to be for a legacy cluster, but the directories are formatted for a cluster in KRaft mode.")
		}
	}
	return &i.Info, nil
}

func (i *inspection) problem(format string, args ...any) {
	i.Problems = append(i.Problems, fmt.Sprintf(format, args...))
}

func (i *inspection) look(fsys FS, rel release.Release, dir string) error {
	path := JavaPath(dir)
	switch status, err := fsys.Stat(dir); {
	case err != nil: // Java's Files.exists takes whatever cannot be known for absence
		i.problem("%s does not exist", path)
		return nil //nolint:nilerr // it is a problem in the report
	case !status.IsDir():
		i.problem("%s is not a directory", path)
		return nil
	}
	i.Found = append(i.Found, path)
	name := FileIn(dir)
	if _, err := fsys.Stat(name); err != nil {
		i.problem("%s is not formatted.", path)
		return nil //nolint:nilerr // it is a problem in the report
	}
	data, err := fsys.ReadFile(name)
	if err != nil {
		return err
	}
	scanned, err := java.ParseProperties(data)
	switch {
	case err != nil:
		return err
	case rel <= release.V3_6:
		return i.takeRaw(JavaPath(name), scanned)
	}
	i.takeParsed(JavaPath(name), scanned)
	return nil
}

// takeRaw compares all that is in the files, as 3.3 … 3.6 do. They check nothing but the version, and that late.
func (i *inspection) takeRaw(file string, raw *java.Properties) error {
	version := int64(0)
	if written, ok := raw.Get(versionKey); ok {
		var err error
		if version, err = java.ParseInt(written, 32); err != nil {
			return fmt.Errorf(`Failed to parse version property as an int: For input string: "%s"`, written)
		}
	}
	shown := map[string]string{}
	for _, entry := range raw.Deciding() {
		shown[entry.Key] = entry.Value
	}
	switch text := braces(shown); {
	case version != 0 && version != 1:
		i.problem("Unsupported version for %s: %d", file, version)
		if i.Metadata != "" {
			return errors.New("None.get")
		}
	case i.Metadata == "":
		i.Metadata, i.version = text, int(version)
	case i.Metadata != text:
		i.problem("Metadata for %s was %s, but other directories featured %s", file, text, i.Metadata)
	}
	return nil
}

// takeParsed compares the IDs, as 3.7 and later do; a file that makes no sense is a problem like others.
func (i *inspection) takeParsed(file string, scanned *java.Properties) {
	p, err := properties(scanned)
	switch {
	case err != nil:
		i.problem("Error loading %s: %s", file, err)
	case i.first == nil:
		i.first, i.version, i.Metadata = &p, p.Version, p.String()
	case i.first.NoClusterID != p.NoClusterID || i.first.ClusterID != p.ClusterID:
		i.problem("Mismatched cluster IDs between storage directories.")
	case i.first.NoNodeID != p.NoNodeID || i.first.NodeID != p.NodeID:
		i.problem("Mismatched node IDs between storage directories.")
	}
}

// String is the form in which Kafka shows the properties: {key=value, …} with sorted keys.
func (p Properties) String() string {
	shown := map[string]string{versionKey: strconv.Itoa(p.Version)}
	if !p.NoClusterID {
		shown[clusterIDKey] = p.ClusterID
	}
	if !p.NoNodeID {
		shown[p.idKey()] = strconv.Itoa(int(p.NodeID))
	}
	if p.DirectoryID != nil {
		shown[directoryIDKey] = p.DirectoryID.String()
	}
	return braces(shown)
}

func braces(shown map[string]string) string {
	pairs := text.Each(slices.Sorted(maps.Keys(shown)), func(key string) string { return key + "=" + shown[key] })
	return "{" + strings.Join(pairs, ", ") + "}"
}
