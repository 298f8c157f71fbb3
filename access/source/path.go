package source

import (
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/filekind"
)

// PathKind is what a path on this machine contains.
type PathKind int

// The kinds of paths.
const (
	// Missing means that the path cannot be examined. It may still be usable, as DIR@POINT
	// or a path inside an archive is. Otherwise, opening it reports the reason.
	Missing PathKind = iota
	// Directory is a directory, which may contain log directories or configuration files.
	Directory
	// Stream is a pipe or a device. It is not examined, because it can be read only once.
	Stream
	// Config is a properties file that is meant to configure a Kafka node, or an env:// address.
	Config
	// Text is any other text file, such as a server log, a manifest or meta.properties.
	Text
	// Binary is any other file, such as an archive or a log segment. It includes the files
	// that cannot be read, for which opening reports the reason.
	Binary
)

const (
	// binarySniffBytes is how much of a file decides whether it is text.
	binarySniffBytes = 512
	// configSniffBytes is how much of a text file is searched for the settings of a node.
	configSniffBytes = 256 << 10
)

// ClassifyPath returns what a path contains. It reads only the beginning of a regular file.
func ClassifyPath(path string) PathKind {
	kind, _ := classifyPath(path) // opening the path reports the error
	return kind
}

// classifyPath is like [ClassifyPath], but also returns an I/O error. After such an error, the path
// must not be opened: that might succeed, and the file would be used as the wrong kind.
func classifyPath(path string) (PathKind, error) {
	if IsEnvironment(path) {
		return Config, nil
	}

	info, err := os.Stat(path)
	switch {
	case err != nil:
		return Missing, nil //nolint:nilerr // the caller reports the error when it opens the path
	case info.IsDir():
		return Directory, nil
	case !info.Mode().IsRegular():
		return Stream, nil
	}

	head, err := readHead(path)
	switch {
	case fsx.IsIOError(err):
		return Binary, err
	case err != nil:
		return Binary, nil //nolint:nilerr // as above
	default:
		return classifyContent(filepath.Base(path), head), nil
	}
}

// isTextFile reports whether a path is of the kind [Config] or [Text]. A command that accepts no
// other text file treats both as a configuration, and reports what is wrong with its content.
func isTextFile(path string) bool {
	kind := ClassifyPath(path)
	return kind == Config || kind == Text
}

// IsRecordFile reports whether an argument is meant as a log segment or a snapshot. It has the name
// that Kafka gives such a file, or is a binary file with the same extension.
func IsRecordFile(argument string) bool {
	path, _ := SplitPoint(argument)
	if metalog.ParseName(filepath.Base(path)).Kind.HasRecords() {
		return true
	}
	extension := filepath.Ext(path)
	return (extension == ".log" || extension == ".checkpoint") && ClassifyPath(path) == Binary
}

// HasMetadataLog reports whether dir is a log directory on this machine that has a metadata log.
func HasMetadataLog(dir string) bool {
	return ClassifyPath(filepath.Join(dir, metalog.PartitionDir)) != Missing
}

// LooksLikePath reports whether an argument is a path or an address rather than a mistyped word.
func LooksLikePath(argument string) bool {
	return ClassifyPath(argument) != Missing || strings.ContainsAny(argument, "/.") || isSaved(argument)
}

// MayBeSource reports whether an argument is meant as an address or a path on this machine, rather
// than as a name or a path in the metadata, such as orders or /brokers. A mistyped path counts as
// long as its first element exists.
func MayBeSource(argument string) bool {
	path, _ := SplitPoint(argument)
	if path == inputfs.Stdin || IsCluster(path) || IsHost(path) || IsEnvironment(path) || isBareAddress(path) {
		return true
	}

	path = filepath.ToSlash(path)
	first, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if first == "" {
		return false // the root of the metadata
	}
	if strings.HasPrefix(path, "/") {
		first = "/" + first
	}
	return ClassifyPath(first) != Missing
}

// readHead returns the first configSniffBytes bytes of a text file, or the first binarySniffBytes
// bytes of any other file, decoded.
func readHead(path string) ([]byte, error) {
	file, err := fsx.OS{}.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	decoded := text.DecodeStream(file)
	head, err := io.ReadAll(io.LimitReader(decoded, binarySniffBytes))
	if err != nil || text.IsBinary(head) {
		return head, err
	}
	rest, err := io.ReadAll(io.LimitReader(decoded, configSniffBytes-binarySniffBytes))
	return append(head, rest...), err
}

// classifyContent returns the kind of a regular file that has the given name and whose decoded text begins
// with head. A configuration in UTF-16 is thus a configuration, and reading it names the encoding.
func classifyContent(name string, head []byte) PathKind {
	switch {
	case name == metaprops.Name:
		return Text // it has a node.id, but belongs to a log directory
	case filepath.Ext(name) == ".properties" && !inputfs.IsPacked(head):
		// The user needs to learn what the file lacks, for example because it is empty.
		return Config
	case hasPropertiesSyntax(head) && filekind.IsNodeConfig(head):
		return Config
	case text.IsBinary(head[:min(len(head), binarySniffBytes)]):
		return Binary
	default:
		return Text
	}
}

// settingLine matches KEY=VALUE at the start of a line.
var settingLine = text.LazyRegexp(`^[\w.-]+\s*=`)

// hasPropertiesSyntax reports whether most lines of a file, including the first one, are
// settings. Java parses any text as properties, so the keys alone would also identify a
// manifest, a script or a server log that contains a node's settings.
func hasPropertiesSyntax(content []byte) bool {
	rest := string(content)
	if strings.HasPrefix(rest, "#!") {
		return false
	}

	settings, others := 0, 0
	isContinued := false
	for line := range strings.Lines(rest) {
		trimmed := strings.TrimSpace(line)
		isComment := trimmed == "" || trimmed[0] == '#' || trimmed[0] == '!'
		switch {
		case isContinued:
		case isComment:
			continue
		case settingLine().MatchString(line):
			settings++
		case settings == 0:
			return false
		default:
			others++
		}
		isContinued = strings.HasSuffix(trimmed, `\`)
	}
	return settings > others
}

// LogDirectoryOf returns the log directory that path stands for: path itself, or its parent if path
// is the directory of the metadata log.
func LogDirectoryOf(path string) string {
	path = filepath.Clean(path)
	if filepath.Base(path) == metalog.PartitionDir {
		return filepath.Dir(path)
	}
	return path
}
