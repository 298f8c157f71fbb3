package explain

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// This file parses the lines of a node's log, in the forms in which operators obtain them.

// level is the severity of a log entry. A greater level is more severe.
type level int

const (
	levelDebug level = iota
	levelInfo
	levelWarn
	levelError
)

var levelByName = map[string]level{
	"TRACE": levelDebug,
	"DEBUG": levelDebug,
	"INFO":  levelInfo,
	"WARN":  levelWarn,
	"ERROR": levelError,
	"FATAL": levelError,
}

// entry is a message in a log, with the exceptions below it, each without its stack trace.
type entry struct {
	level level
	// second is the time of day in seconds since midnight, or -1 if it is unknown.
	second     int
	line       string
	exceptions []string // from the outermost to the deepest cause

	isFatal    bool // the process exits after this entry
	isExternal bool // printed by the JVM or the system, which may continue on the next lines
}

// secondsUntil returns the time from e to a later entry, or 0 if it is unknown.
func (e entry) secondsUntil(later entry) int {
	const day = 24 * 60 * 60
	if e.second < 0 || later.second < 0 {
		return 0
	}

	// Threads can write their entries slightly out of order.
	seconds := (later.second - e.second + day) % day
	if seconds > day-immediateSeconds {
		return 0
	}
	return seconds
}

// matches reports whether the line or one of the exceptions matches a pattern.
func (e entry) matches(pattern *regexp.Regexp) bool {
	return pattern.MatchString(e.line) || slices.ContainsFunc(e.exceptions, pattern.MatchString)
}

// lineContains returns a test for whether the first line of an entry contains a phrase.
func lineContains(phrase string) func(entry) bool {
	return func(e entry) bool { return strings.Contains(e.line, phrase) }
}

// The prefixes that log collectors add to each line. Group 1 is the name of the node, if any.
var (
	composePrefix = text.LazyRegexp(`^([\w.-]+)\s*\| `)
	kubectlPrefix = text.LazyRegexp(`^\[pod/([^/\]]+)/[^\]]+\] `)
	sternPrefix   = text.LazyRegexp(`^([\w-]+-\d+) (?:› )?[\w-]+ `)

	timestampPrefix = text.LazyRegexp(`^()(?:` +
		`\d{4}-\d\d-\d\dT\S+ std(?:out|err) [FP] |` + // a container log file on a Kubernetes node
		`\d{4}-\d\d-\d\dT[\d:.]+Z |` + // docker and kubectl with --timestamps
		`(?:\w{3} [ \d]\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) \S+ [^\s:]+: )`) // syslog and journald
)

var ansiEscape = text.LazyRegexp(`\x1b\[[0-9;]*[A-Za-z]`)

// unwrapLine returns what the node wrote, without colors and prefixes, and the name of the node if
// a prefix has one. The result has several lines if the input is a JSON entry with exceptions.
func unwrapLine(line string) (source, content string) {
	line = strings.TrimRight(line, "\r\n")
	if strings.HasPrefix(line, "{") {
		line = convertJSONEntry(line)
	}
	line = ansiEscape().ReplaceAllString(line, "")

	// The timestamp can precede or follow the name.
	prefixes := []func() *regexp.Regexp{timestampPrefix, composePrefix, kubectlPrefix, sternPrefix, timestampPrefix}
	for _, prefix := range prefixes {
		groups := prefix().FindStringSubmatch(line)
		if groups == nil {
			continue
		}
		if source == "" {
			source = groups[1]
		}
		line = line[len(groups[0]):]
	}
	return source, line
}

// jsonObject is a decoded log entry, or an exception within one.
type jsonObject map[string]any

// text returns a string field, or "" if the field is missing or has another type.
func (o jsonObject) text(name string) string {
	value, _ := o[name].(string)
	return value
}

// object returns a nested object, or nil if the field is missing or has another type.
func (o jsonObject) object(name string) jsonObject {
	value, _ := o[name].(map[string]any)
	return value
}

// convertJSONEntry converts an entry that Docker or Kafka wrote in JSON to the lines of a plain
// log, without stack frames. It returns other input unchanged.
func convertJSONEntry(line string) string {
	var fields jsonObject
	if json.Unmarshal([]byte(line), &fields) != nil {
		return line
	}

	// Docker's json-file driver stores the original line.
	if original := fields.text("log"); original != "" {
		return strings.TrimRight(original, "\r\n")
	}

	// The field names depend on the layout that Log4j is configured with.
	heading := cmp.Or(fields.text("level"), fields.text("log.level")) + " " + fields.text("message")
	if timestamp := cmp.Or(fields.text("@timestamp"), fields.text("timestamp")); timestamp != "" {
		heading = "[" + timestamp + "] " + heading
	}
	lines := []string{strings.Join(strings.Fields(heading), " ")}

	// Exceptions are either nested objects or one stack trace.
	for thrown := fields.object("thrown"); thrown != nil; thrown = thrown.object("cause") {
		lines = append(lines, "Caused by: "+thrown.text("name")+": "+thrown.text("message"))
	}
	for traceLine := range strings.SplitSeq(fields.text("stack_trace")+fields.text("error.stack_trace"), "\n") {
		if exceptionLine().MatchString(traceLine) {
			lines = append(lines, traceLine)
		}
	}
	return strings.Join(lines, "\n")
}

var (
	// leveledLine matches the first line of a Log4j entry. Group 1 is the level.
	leveledLine = text.LazyRegexp(`^.{0,120}?\b(TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b`)

	// exceptionLine matches the line of a stack trace that names an exception.
	exceptionLine = text.LazyRegexp(`^(Caused by: [a-z]\w*(\.[\w$]+)+|` +
		`(\t|Exception in thread "[^"]*" )?[a-z]\w*(\.[\w$]+)*\.[A-Z][\w$]*(Exception|Error|Fault|Throwable)\b)`)

	// externalError matches a fatal error that Kafka's launcher, the JVM or the kernel prints.
	externalError = text.LazyRegexp(`^(Error: |Error occurred during initialization of VM|` +
		`Unrecognized (VM )?option|# There is insufficient memory |# A fatal error has been detected by the Java|` +
		`Terminating due to java|(Memory cgroup o|O)ut of memory: Killed process \d+ \(java\)|` +
		`.{0,80}killed by the OOM killer|` +
		`\[\d+\.\d+s\]\[error\]|Classpath is empty|.{0,80}\bjava: (command )?not found|Command \[.* FAILED|` +
		`Invalid (initial|maximum) heap size|Error opening zip file or JAR|FATAL ERROR in native method)`)

	// scriptError matches a line with which the start script of an image exits.
	scriptError = text.LazyRegexp(`^(.{0,40} ERROR ==> |\S+: line \d+: |\w+ environment variable not set|` +
		`/\S* file (not writable|does not exist)|[\w.]+ is deprecated\. Please use KAFKA_ADVERTISED_LISTENERS|` +
		`KAFKA_\w+ is not supported on a KRaft|error in executing the command: |` +
		`(mkdir|cp|mv|sed|touch): .*: (Permission denied|Read-only file system))`)

	timeOfDay = text.LazyRegexp(`(?:\b|T)(\d\d):(\d\d):(\d\d)\b`)
)

// parseEntry parses a line, and reports whether the line begins a new entry. For a line without a
// level, the result is an error entry, because the line may be a pasted exception.
func parseEntry(line string) (entry, bool) {
	e := entry{level: levelError, second: -1, line: line}
	switch {
	case strings.HasPrefix(line, "\tat "):
		return e, false
	case exceptionLine().MatchString(line):
		// Only an uncaught exception begins an entry. Others belong to the preceding message.
		e.isFatal = strings.HasPrefix(line, `Exception in thread "main"`)
		return e, strings.HasPrefix(line, "Exception in thread")
	case externalError().MatchString(line):
		e.isFatal = true
		e.isExternal = true
		return e, true
	case scriptError().MatchString(line):
		e.isFatal = true
		return e, true
	}

	groups := leveledLine().FindStringSubmatch(line)
	if groups == nil {
		return e, false
	}
	levelName := groups[1]

	// Kafka logs a rejected registration as INFO, although it keeps the broker from starting.
	if !strings.Contains(line, registrationRejected) {
		e.level = levelByName[levelName]
	}
	if e.level == levelError {
		e.isFatal = levelName == "FATAL" || fatalLine().MatchString(line) || dirFailureExit().MatchString(line)
	}
	e.second = parseTimeOfDay(line)
	return e, true
}

// parseTimeOfDay returns the first time in a line as seconds since midnight, or -1 if there is none.
func parseTimeOfDay(line string) int {
	groups := timeOfDay().FindStringSubmatch(line)
	if groups == nil {
		return -1
	}

	seconds := 0
	for _, digits := range groups[1:] {
		number, _ := strconv.Atoi(digits) // the pattern allows only two digits
		seconds = seconds*60 + number
	}
	return seconds
}
