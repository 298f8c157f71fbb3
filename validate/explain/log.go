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

// level is one at which a log entry is written. A greater one is worse.
type level int

const (
	debug level = iota
	info
	warn
	failed
)

var levels = map[string]level{"TRACE": debug, "DEBUG": debug, "INFO": info, "WARN": warn, "ERROR": failed, "FATAL": failed}

// entry is a message in a log, with the exceptions below it, each without its stack trace.
type entry struct {
	level
	// second is the time of day, or -1 if it is unknown.
	second     int
	line       string
	exceptions []string // from the outermost to the deepest cause

	isFatal   bool // the process exits after this entry
	isOutside bool // printed by the JVM or the system, which may continue on the next lines
}

// secondsUntil returns the time from e to a later entry, or 0 if it is unknown.
func (e entry) secondsUntil(later entry) int {
	const day = 24 * 60 * 60
	if e.second < 0 || later.second < 0 {
		return 0
	}

	// Threads can write their entries slightly out of order.
	seconds := (later.second - e.second + day) % day
	if seconds > day-immediate {
		return 0
	}
	return seconds
}

// matches reports whether the line or one of the exceptions matches a pattern.
func (e entry) matches(pattern *regexp.Regexp) bool {
	return pattern.MatchString(e.line) || slices.ContainsFunc(e.exceptions, pattern.MatchString)
}

var (
	colour = text.LazyRegexp(`\x1b\[[0-9;]*[A-Za-z]`)
	// Compose puts a container's name before each line, kubectl logs and stern a pod's, and syslog, journald, docker, kubectl and the files of
	// Kubernetes' nodes the time.
	container = text.LazyRegexp(`^([\w.-]+)\s*\| `)
	pod       = text.LazyRegexp(`^\[pod/([^/\]]+)/[^\]]+\] `)
	stern     = text.LazyRegexp(`^([\w-]+-\d+) (?:› )?[\w-]+ `)
	stamp     = text.LazyRegexp(`^()(?:\d{4}-\d\d-\d\dT\S+ std(?:out|err) [FP] |\d{4}-\d\d-\d\dT[\d:.]+Z |` +
		`(?:\w{3} [ \d]\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) \S+ [^\s:]+: )`)
	begins = text.LazyRegexp(`^.{0,120}?\b(TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b`)
	// bare is an entry without a time, or with the milliseconds since the start, which a configuration of loggers does not have either.
	bare = text.LazyRegexp(`^(Exception in thread|(\d+ )?(\[[^\]]*\] )?(INFO|WARN|ERROR|FATAL) )`)
	// outside is an error of the start script, of Java itself, or of the system when it kills the node.
	outside = text.LazyRegexp(`^(Error: |` + noJava + `|Unrecognized (VM )?option|# There is insufficient memory |# A fatal error has been detected by the Java|` +
		`Terminating due to java|(Memory cgroup o|O)ut of memory: Killed process \d+ \(java\)|.{0,80}killed by the OOM killer|` +
		`\[\d+\.\d+s\]\[error\]|Classpath is empty|.{0,80}\bjava: (command )?not found|Command \[.* FAILED|` +
		`Invalid (initial|maximum) heap size|Error opening zip file or JAR|FATAL ERROR in native method)`)
	// scriptError is a line with which the start script of an image exits.
	scriptError = text.LazyRegexp(`^(.{0,40} ERROR ==> |\S+: line \d+: |\w+ environment variable not set|` +
		`/\S* file (not writable|does not exist)|[\w.]+ is deprecated\. Please use KAFKA_ADVERTISED_LISTENERS|` +
		`KAFKA_\w+ is not supported on a KRaft|error in executing the command: |` +
		`(mkdir|cp|mv|sed|touch): .*: (Permission denied|Read-only file system))`)
	// scriptStart is the first line of the start scripts of the Apache, Confluent and Bitnami images.
	scriptStart = text.LazyRegexp(`^===> User|Welcome to the Bitnami`)

	clock     = text.LazyRegexp(`(?:\b|T)(\d\d):(\d\d):(\d\d)\b`)
	exception = text.LazyRegexp(`^(Caused by: [a-z]\w*(\.[\w$]+)+|` +
		`(\t|Exception in thread "[^"]*" )?[a-z]\w*(\.[\w$]+)*\.[A-Z][\w$]*(Exception|Error|Fault|Throwable)\b)`)
)

const (
	start   = "Log4jController"      // in the first entry of every start
	running = "Kafka Server started" // in the entry of a node that is up

	// noJava is the line before the reason why the JVM cannot start.
	noJava = "Error occurred during initialization of VM"

	// Kafka logs a rejected registration as INFO. A later success makes it obsolete.
	refused    = "because the controller returned error"
	registered = "Successfully registered broker"
)

// ReadLog returns, for each node in a log, the error that stopped the node after its last
// start. For a node that has not stopped, it returns the error that still applies at the
// end of the log, if any. Entries caused by clients with the given IDs are ignored.
// isLog reports whether the text is a log at all.
func ReadLog(log string, clients ...string) (blames []Blame, isLog bool) {
	runs := map[string]*run{}
	var sources []string
	for line := range strings.Lines(log) {
		source, lines := plain(line)
		if runs[source] == nil {
			runs[source] = &run{}
			sources = append(sources, source)
		}
		for line := range strings.SplitSeq(lines, "\n") {
			runs[source].add(line)
		}
	}

	for _, source := range sources {
		isLog = isLog || runs[source].isLog
		entries := slices.DeleteFunc(runs[source].entries, func(e entry) bool {
			return slices.ContainsFunc(clients, func(id string) bool { return strings.Contains(e.line, "clientId="+id) })
		})
		if blame, ok := blameRun(entries); ok {
			blame.Source = source
			blames = append(blames, blame)
		}
	}
	return blames, isLog
}

// Pasted explains text that may be a log. If the log shows that nodes stopped, it returns
// only the reasons for that. Otherwise it is the same as [Explain].
func Pasted(pasted string) []*Message {
	if !strings.Contains(pasted, "\n") {
		return Explain(pasted)
	}

	var reasons []*Message
	blames, _ := ReadLog(pasted)
	for _, blame := range blames {
		if !blame.Fatal {
			continue
		}

		reason := blame.Known
		if reason == nil {
			reason = unknownReason(blame)
		}
		if reason != nil && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	if len(reasons) == 0 {
		return Explain(pasted)
	}
	return reasons
}

// unknownReason returns the wrapper of a fatal error with its deepest cause, or nil.
func unknownReason(blame Blame) *Message {
	found := Explain(blame.entry.line)
	if len(found) == 0 {
		return nil
	}
	return found[0].quoting(strings.Join(blame.entry.exceptions, "\n"))
}

// run collects the entries of one node since its last start.
type run struct {
	entries []entry
	isLog   bool
}

func (r *run) add(line string) {
	if scriptStart().MatchString(line) {
		r.entries = nil
		return
	}

	e, beginsEntry := parse(line)
	isException := exception().MatchString(line)
	isPastedException := isException && len(r.entries) == 0
	if !beginsEntry && !isPastedException {
		if len(r.entries) == 0 {
			return
		}
		if last := &r.entries[len(r.entries)-1]; isException || last.isOutside && line != "" {
			last.exceptions = append(last.exceptions, strings.TrimPrefix(strings.TrimSpace(line), "Caused by: "))
		}
		return
	}

	switch {
	case strings.Contains(line, start):
		r.entries = nil
	case strings.Contains(line, registered):
		r.entries = slices.DeleteFunc(r.entries, logs(refused))
	}
	r.isLog = r.isLog || isPastedException || e.second >= 0 || e.isOutside || bare().MatchString(line) ||
		scriptError().MatchString(line)

	if e.second < 0 && len(r.entries) > 0 {
		e.second = r.entries[len(r.entries)-1].second
	}
	r.entries = append(r.entries, e)
}

// plain returns a line as the node wrote it, and the name of the node if the line begins with one.
func plain(line string) (source, rest string) {
	line = strings.TrimRight(line, "\r\n")
	if strings.HasPrefix(line, "{") {
		line = fromJSON(line)
	}
	line = colour().ReplaceAllString(line, "")
	for _, prefix := range []func() *regexp.Regexp{stamp, container, pod, stern, stamp} {
		if found := prefix().FindStringSubmatch(line); found != nil {
			source, line = cmp.Or(source, found[1]), line[len(found[0]):]
		}
	}
	return source, line
}

// fromJSON converts an entry that Docker or Kafka wrote in JSON to the lines of a plain
// log, without stack frames.
func fromJSON(line string) string {
	var fields map[string]any
	if json.Unmarshal([]byte(line), &fields) != nil {
		return line
	}
	value := func(object map[string]any, name string) string {
		found, _ := object[name].(string)
		return found
	}
	if logged := value(fields, "log"); logged != "" {
		return strings.TrimRight(logged, "\r\n")
	}

	first := cmp.Or(value(fields, "level"), value(fields, "log.level")) + " " + value(fields, "message")
	if timestamp := cmp.Or(value(fields, "@timestamp"), value(fields, "timestamp")); timestamp != "" {
		first = "[" + timestamp + "] " + first
	}
	lines := []string{strings.Join(strings.Fields(first), " ")}

	for thrown, _ := fields["thrown"].(map[string]any); thrown != nil; thrown, _ = thrown["cause"].(map[string]any) {
		lines = append(lines, "Caused by: "+value(thrown, "name")+": "+value(thrown, "message"))
	}
	for frame := range strings.SplitSeq(value(fields, "stack_trace")+value(fields, "error.stack_trace"), "\n") {
		if exception().MatchString(frame) {
			lines = append(lines, frame)
		}
	}
	return strings.Join(lines, "\n")
}

// parse reads a line, and reports whether it begins an entry.
func parse(line string) (entry, bool) {
	e := entry{level: failed, second: -1, line: line}
	switch {
	case strings.HasPrefix(line, "\tat "):
		return e, false
	case exception().MatchString(line):
		e.isFatal = strings.HasPrefix(line, `Exception in thread "main"`)
		return e, strings.HasPrefix(line, "Exception in thread")
	case outside().MatchString(line):
		e.isFatal = true
		e.isOutside = true
		return e, true
	case scriptError().MatchString(line):
		e.isFatal = true
		return e, true
	}

	found := begins().FindStringSubmatch(line)
	if found == nil {
		return e, false
	}
	if !strings.Contains(line, refused) {
		e.level = levels[found[1]]
	}
	e.isFatal = e.level == failed &&
		(found[1] == "FATAL" || fatalLine().MatchString(line) || dirFailureExit().MatchString(line))

	if at := clock().FindStringSubmatch(line); at != nil {
		for _, part := range at[1:] {
			number, _ := strconv.Atoi(part) // it has two digits
			e.second = max(e.second, 0)*60 + number
		}
	}
	return e, true
}
