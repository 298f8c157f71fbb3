package explain

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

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

// unknownTime is the time of an entry that has no timestamp.
const unknownTime = -1

// entry is a message in a log, with the exceptions below it, each without its stack trace.
type entry struct {
	level level
	// second is the time of day in seconds since midnight, or unknownTime.
	second int
	// date is the midnight before the entry. It is zero if the timestamp has no date.
	date       time.Time
	line       string   // the first line, including the timestamp and level
	exceptions []string // from the outermost to the deepest cause

	isFatal    bool // the process exits after this entry
	isExternal bool // printed by the JVM or the system, which may continue on the next lines
}

// secondsUntil returns the time from e to a later entry, or 0 if it is unknown.
func (e entry) secondsUntil(later entry) int {
	const day = 24 * 60 * 60
	if e.second == unknownTime || later.second == unknownTime {
		return 0
	}

	if !e.date.IsZero() && later.date.After(e.date) {
		return int(later.date.Sub(e.date).Seconds()) + later.second - e.second
	}

	// Without dates, the later entry may be from the next day.
	seconds := (later.second - e.second + day) % day

	// Threads can write their entries slightly out of order, which looks like almost a day.
	if seconds > day-immediateSeconds {
		return 0
	}
	return seconds
}

// loggedTime returns the entry's timestamp without fractions of a second, or "" if it has none.
func (e entry) loggedTime() string {
	return strings.TrimPrefix(timestamp().FindString(e.line), "T")
}

// matches reports whether the line or one of the exceptions matches a pattern.
func (e entry) matches(pattern matcher) bool {
	return pattern.MatchString(e.line) || slices.ContainsFunc(e.exceptions, pattern.MatchString)
}

// lineContains returns a test for whether the first line of an entry contains a phrase.
func lineContains(phrase string) func(entry) bool {
	return func(e entry) bool { return strings.Contains(e.line, phrase) }
}

var (
	// leveledLine matches the first line of a Log4j entry. Group 1 is the level.
	leveledLine = text.LazyRegexp(`^.{0,120}?\b(TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b`)

	// exceptionLine matches the line of a stack trace that names an exception, such as
	// "java.io.IOException: ..." or "Caused by: kafka.common.Failure: ...".
	exceptionLine = text.LazyRegexp(`^(Caused by: [a-z]\w*(\.[\w$]+)+|` +
		`(Exception in thread "[^"]*" )?[a-z]\w*(\.[\w$]+)*\.[A-Z][\w$]*(Exception|Error|Fault|Throwable)\b)`)

	// externalError matches a fatal error that Kafka's launcher, the JVM or the kernel prints.
	externalError = text.LazyRegexp(`^(` +
		// The JVM cannot start, crashes or runs out of memory.
		`Error: |Error occurred during initialization of VM|Unrecognized (VM )?option|` +
		`# There is insufficient memory |# A fatal error has been detected by the Java|Terminating due to java|` +
		// The kernel kills the JVM.
		`(Memory cgroup o|O)ut of memory: Killed process \d+ \(java\)|.{0,80}killed by the OOM killer|` +
		// The JVM logs an error, as in "[0.002s][error][logging] ...".
		`\[\d+\.\d+s\]\[error\]|` +
		// A script cannot run Java or another command.
		`Classpath is empty|.{0,80}\bjava: (command )?not found|Command \[.* FAILED|` +
		// The heap size is invalid, or an agent fails.
		`Invalid (initial|maximum) heap size|Error opening zip file or JAR|FATAL ERROR in native method)`)

	// scriptError matches a line with which the start script of an image exits.
	scriptError = text.LazyRegexp(`^(` +
		`.{0,40} ERROR ==> |` + // "kafka 05:36:36.38 ERROR ==> ..." in Bitnami's image
		`\S+: line \d+: |` + // "/configure: line 18: ..." from Bash
		// The script rejects the container's variables or files.
		`\w+ environment variable not set|/\S* file (not writable|does not exist)|` +
		`[\w.]+ is deprecated\. Please use KAFKA_ADVERTISED_LISTENERS|KAFKA_\w+ is not supported on a KRaft|` +
		// A command in the script fails.
		`error in executing the command: |(mkdir|cp|mv|sed|touch): .*: (Permission denied|Read-only file system))`)

	// timestamp captures the date, hours, minutes and seconds in "20:08:49" or "2026-03-02T20:08:49".
	timestamp = text.LazyRegexp(`(?:(\d{4}-\d\d-\d\d)[ T]|\b|T)(\d\d):(\d\d):(\d\d)\b`)
)

// parseEntry parses a line, and reports whether the line begins a new entry. For a line without a
// level, the result is an error entry, because the line may be a pasted exception.
func parseEntry(line string) (e entry, beginsEntry bool) {
	line = trimIndentation(line)
	if levelName, logged, isUsual := cutUsualHeading(line); isUsual {
		e = newLeveledEntry(line, levelName)
		e.date = logged.Truncate(24 * time.Hour)
		e.second = int(logged.Sub(e.date) / time.Second)
		return e, true
	}

	e = entry{level: levelError, second: unknownTime, line: line}
	switch {
	case strings.HasPrefix(line, "at "):
		return e, false // a stack frame
	case isExceptionLine(line):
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
	e = newLeveledEntry(line, groups[1])
	e.date, e.second = parseTimestamp(line)
	return e, true
}

// isExceptionLine reports whether an unindented line matches exceptionLine.
func isExceptionLine(line string) bool {
	// Nearly all lines of a log begin in one of these ways, and the pattern is slow to reject them.
	if strings.HasPrefix(line, "[") || strings.HasPrefix(line, "at ") {
		return false
	}
	return exceptionLine().MatchString(line)
}

// cutUsualHeading parses the start of a line in the layout that Kafka ships, such as
// "[2026-03-02 20:08:49,123] INFO ". Nearly all lines have it, so they need none of the patterns.
func cutUsualHeading(line string) (levelName string, logged time.Time, isUsual bool) {
	const layout = "[2006-01-02 15:04:05,000] "
	if len(line) < len(layout) || line[0] != '[' {
		return "", time.Time{}, false
	}
	levelName, _, _ = strings.Cut(line[len(layout):], " ")
	if _, isLevel := levelByName[levelName]; !isLevel {
		return "", time.Time{}, false
	}
	logged, err := time.Parse(layout, line[:len(layout)])
	return levelName, logged, err == nil
}

// newLeveledEntry returns the entry that begins with a line of Log4j, without its time.
func newLeveledEntry(line, levelName string) entry {
	e := entry{level: levelByName[levelName], line: line}

	// Kafka logs a rejected registration as INFO, although it keeps the broker from starting.
	if strings.Contains(line, registrationRejected) {
		e.level = levelError
	}
	if e.level == levelError {
		e.isFatal = levelName == "FATAL" || announcesExit(line)
	}
	return e
}

// announcesExit reports whether Kafka always exits after an error with this line.
func announcesExit(line string) bool {
	if strings.HasPrefix(line, `Exception in thread "main"`) {
		return true
	}
	hasPhrase := func(phrase string) bool { return strings.Contains(line, phrase) }
	return slices.ContainsFunc(fatalPhrases, hasPhrase) || fatalStartup().MatchString(line) ||
		dirFailureExit().MatchString(line)
}

// parseTimestamp returns the first time in a line as seconds since midnight, or unknownTime. date
// is zero unless a date such as 2026-03-02 precedes that time.
func parseTimestamp(line string) (date time.Time, seconds int) {
	groups := timestamp().FindStringSubmatch(line)
	if groups == nil {
		return time.Time{}, unknownTime
	}

	date, _ = time.Parse(time.DateOnly, groups[1]) // a missing or invalid date is zero
	for _, digits := range groups[2:] {
		number, _ := strconv.Atoi(digits) // the pattern allows only two digits
		seconds = seconds*60 + number
	}
	return date, seconds
}
