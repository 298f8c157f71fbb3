package source

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	serverLogName = "server.log"
	logTailBytes  = 8 << 20   // how much of the end of a log is searched
	logHeadBytes  = 256 << 10 // how much of the start is searched for a node ID
)

// A ServerLog is the application log of one or more Kafka servers. Its end is read at most once,
// when it is first needed.
type ServerLog struct {
	Path string // "standard input" for that stream

	disk   fsx.FS // nil for standard input, whose content is already in tail
	isRead bool   // whether tail and err are set
	tail   string
	isCut  bool // the file or stream has more than tail
	err    error

	parsed      explain.Log
	parsedBytes int

	rotated []*ServerLog // the earlier files of the same log, newest first
}

// NewServerLog returns a log whose whole content has already been read.
func NewServerLog(name, content string) *ServerLog {
	return &ServerLog{Path: name, isRead: true, tail: content}
}

// ReadEnd decodes a stream to its end, which shows the node's state. If the stream has at least twice
// minBytes, the result has only the last minBytes or more, and isCut is true.
func ReadEnd(in io.Reader, minBytes int) (end string, isCut bool, err error) {
	in = text.DecodeStream(in)
	var previous []byte
	for {
		chunk, err := io.ReadAll(io.LimitReader(in, int64(minBytes)))
		if err != nil || len(chunk) < minBytes {
			return string(previous) + string(chunk), isCut, err
		}
		isCut = previous != nil
		previous = chunk
	}
}

// ReadMessages returns the end of each server log if all args are files, and otherwise the arguments
// themselves as one text. isCut is true if the start of a log is omitted.
func ReadMessages(args []string) (texts []string, isCut bool, err error) {
	if len(sliceutil.Reject(args, mayBeServerLog)) > 0 {
		return []string{strings.Join(args, " ")}, false, nil
	}
	var files []*ServerLog
	for _, path := range args {
		file, err := openServerLog(path)
		if err != nil {
			return nil, false, err
		}
		files = append(files, file)
	}

	for _, log := range JoinRotatedLogs(files) {
		tail, err := log.Tail()
		if err != nil {
			return nil, false, err
		}
		texts = append(texts, tail)
		isCut = isCut || log.IsCut()
	}
	return texts, isCut, nil
}

// mayBeServerLog reports whether an argument is meant as a file rather than as a keyword or a message.
func mayBeServerLog(argument string) bool {
	if kind := ClassifyPath(argument); kind != Missing && kind != Directory {
		return true
	}
	return logPath().MatchString(argument)
}

// logPath matches one word that is clearly a path, such as ./x, logs/ or server.log.2026-01-02.
var logPath = text.LazyRegexp(`^(\.*/\S*|\S+/|\S+\.(log|out|txt)(\.\d[\d-]*)?)$`)

// openServerLog returns a file as a log. It accepts any text but a node's
// configuration, because a message that was saved alone is not recognizable as a log.
func openServerLog(path string) (*ServerLog, error) {
	const hint = "pass an uncompressed server log, or run 'kraftctl doctor' for other files and directories"

	log := &ServerLog{disk: fsx.OS{}, Path: path}
	switch kind := ClassifyPath(path); {
	case kind == Missing:
		_, err := os.Stat(path)
		return nil, fault.AsUsage(err, hint)
	case kind == Stream:
		return nil, fault.New(fault.Usage, "pass - to read standard input", "%w", notRegularError(path))
	case kind != Text && !log.isServerLog():
		return nil, unusableArgumentError(path, "a server log", hint)
	}
	return log, nil
}

// Tail returns the last mebibyte of the log, which may begin in its rotated files.
func (l *ServerLog) Tail() (string, error) {
	tail, err := l.FileTail()
	if err != nil {
		return tail, err
	}

	isCut := l.isCut
	for _, file := range l.rotated {
		room := logTailBytes - len(tail)
		if room <= 0 || isCut {
			break
		}
		earlier, err := file.FileTail()
		if err != nil {
			return "", err
		}
		if !strings.HasSuffix(earlier, "\n") {
			earlier += "\n"
		}
		tail = earlier[max(0, len(earlier)-room):] + tail
		isCut = file.isCut
	}
	return tail, nil
}

// FileTail returns the last mebibyte of the log's newest file.
func (l *ServerLog) FileTail() (string, error) {
	if !l.isRead {
		l.isRead = true
		l.tail, l.isCut, l.err = readTail(l.disk, l.Path)
	}
	return l.tail, l.err
}

// IsCut reports whether [ServerLog.Tail] omits the start of the log.
func (l *ServerLog) IsCut() bool {
	tail, _ := l.Tail() // the caller of Tail reports the error
	isCut := func(file *ServerLog) bool { return file.isCut }
	return l.isCut || slices.ContainsFunc(l.rotated, isCut) || len(l.rotated) > 0 && len(tail) == logTailBytes
}

// readTail returns the text in the last logTailBytes of a file, and whether the file has more.
func readTail(disk fsx.FS, path string) (tail string, isCut bool, err error) {
	file, err := disk.Open(path)
	if err != nil {
		return "", false, err
	}
	defer file.Close()

	// The end is decoded together with the start, which may have a byte order mark. Both have an
	// even length, so that the characters of UTF-16 stay aligned.
	const startBytes = 4
	data, err := io.ReadAll(io.LimitReader(file, startBytes))
	if err != nil {
		return "", false, err
	}
	if seeker, ok := file.(io.Seeker); ok && len(data) == startBytes {
		size, err := seeker.Seek(0, io.SeekEnd)
		if err != nil {
			return "", false, err
		}
		isCut = size > startBytes+logTailBytes
		if _, err := seeker.Seek(max(startBytes, size-logTailBytes), io.SeekStart); err != nil {
			return "", false, err
		}
	}
	end, err := io.ReadAll(io.LimitReader(file, logTailBytes))
	tail = string(text.Decode(append(data, end...)))

	if _, completeLines, hasLines := strings.Cut(tail, "\n"); isCut && hasLines {
		tail = completeLines
	}
	return tail, isCut, err
}

// IdleTime returns the time from the last change of the file to now. It returns 0 if that time
// is unknown.
func (l *ServerLog) IdleTime(now time.Time) time.Duration {
	if l.disk == nil {
		return 0
	}
	info, err := l.disk.Stat(l.Path)
	if err != nil {
		return 0 // [ServerLog.Tail] reports the error
	}
	return max(0, now.Sub(info.ModTime()))
}

// Head returns the start of the log. It is empty for standard input, which has a much longer tail.
func (l *ServerLog) Head() (string, error) {
	if l.disk == nil {
		return "", nil
	}
	file, err := l.disk.Open(l.Path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	data, err := io.ReadAll(io.LimitReader(text.DecodeStream(file), logHeadBytes))
	return string(data), err
}

// IsSameFile reports whether l and other were read from the same file, under any names.
func (l *ServerLog) IsSameFile(other *ServerLog) bool {
	return l.disk != nil && other.disk != nil && fsx.Same(other.disk, l.Path, other.Path)
}

// IsMainLog reports whether the log is a server.log, or a rotated file of it.
func (l *ServerLog) IsMainLog() bool { return filepath.Base(l.currentPath()) == serverLogName }

// Companions returns the files next to a node's log in which Kafka's default Log4j configuration
// records denied requests and the work of the log cleaner.
func (l *ServerLog) Companions() []*ServerLog {
	return l.neighbors("kafka-authorizer.log", "log-cleaner.log")
}

// StateLogs returns the files next to a node's log in which Kafka's default Log4j configuration
// records the changes of partitions and the work of the controller, including their errors.
func (l *ServerLog) StateLogs() []*ServerLog {
	return l.neighbors("state-change.log", "controller.log")
}

// neighbors returns those of the named files that are next to a server.log and are not empty.
func (l *ServerLog) neighbors(names ...string) []*ServerLog {
	if l.disk == nil || filepath.Base(l.Path) != serverLogName {
		return nil
	}

	var logs []*ServerLog
	for _, name := range names {
		path := filepath.Join(filepath.Dir(l.Path), name)
		if info, err := l.disk.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() > 0 {
			logs = append(logs, &ServerLog{disk: l.disk, Path: path})
		}
	}
	return logs
}

// isServerLog recognizes a log by its content, because users save logs under any name.
func (l *ServerLog) isServerLog() bool {
	tail, err := l.Tail()
	if err != nil || text.IsBinary([]byte(tail[:min(binarySniffBytes, len(tail))])) {
		return false
	}
	return l.Parsed().IsLog()
}

// Parsed returns the entries in [ServerLog.Tail], which are empty if the log cannot be read.
func (l *ServerLog) Parsed() explain.Log {
	// The tail grows when the rotated files are joined to it.
	if tail, _ := l.Tail(); len(tail) != l.parsedBytes {
		l.parsed = explain.Parse(tail)
		l.parsedBytes = len(tail)
	}
	return l.parsed
}

// FindServerLog returns the log that the node with this configuration writes to, or nil. For a
// stopped node, that is a guess: the log may belong to another node of the same installation.
func (c *ConfigFile) FindServerLog() *ServerLog {
	if c.Process != nil {
		if c.Process.LogFile == "" {
			return nil
		}
		return &ServerLog{disk: c.Disk, Path: c.Process.LogFile}
	}

	// These are the locations that Kafka's archive and the Linux packages use.
	configDir := filepath.Dir(c.Name)
	for _, dir := range []string{configDir + "/../logs", configDir + "/../../logs", "/var/log/kafka"} {
		if name := filepath.Join(dir, serverLogName); isRegularFile(name) {
			return &ServerLog{disk: c.Disk, Path: name}
		}
	}
	return nil
}
