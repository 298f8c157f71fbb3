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

// Blame is what the log of a node says is to blame.
type Blame struct {
	Source string // names the node where a log has several, as that of docker compose does
	Said   string // the line of the log, and what the exception with it says
	// Known explains it; nil when the catalogue does not have it.
	Known    *Message
	Harmless bool // nothing but its level says that it is an error
}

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
	second     int // the time of the day; -1 when it is not known
	line       string
	exceptions []string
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
		`\[\d+\.\d+s\]\[error\]|Classpath is empty|.{0,80}\bjava: (command )?not found|Command \[.* FAILED)`)
	clock     = text.LazyRegexp(`\b(\d\d):(\d\d):(\d\d)\b`)
	exception = text.LazyRegexp(`^\t?(Caused by: |Exception in thread "[^"]*" )?[a-z]\w*(\.[\w$]+)*\.[A-Z][\w$]*(Exception|Error|Fault)\b`)
)

const (
	// start is in the first entry of every start, running in that of a node that is up.
	start, running = "Log4jController", "Kafka Server started"
	noJava         = "Error occurred during initialization of VM" // in the line before the one that says why Java does not begin
	// refused is in an error that Kafka logs as INFO: the controllers do not take the broker.
	refused    = "because the controller returned error"
	registered = "Successfully registered broker" // in the entry after which they have taken it
	// passing begins the advice for what happens now and then in every cluster, as when the controllers elect another leader.
	passing = "No action is needed if the message stops on its own"
	// chain is how many seconds after an error the next one may come that follows from it.
	chain, day = 60, 24 * 60 * 60
)

// ReadLog finds what is to blame by the last start in the log of a node, or of several ones. Entries that a client caused with one of some IDs do
// not count. known reports whether this is a log at all.
func ReadLog(log string, clients ...string) (blames []Blame, known bool) {
	entries, order := map[string][]entry{}, []string{}
	for line := range strings.Lines(log) {
		source, line := plain(line)
		if _, ok := entries[source]; !ok {
			entries[source], order = nil, append(order, source)
		}
		if e, ok := parse(line); ok || len(entries[source]) == 0 && exception().MatchString(line) { // somebody pasted only that
			switch {
			case strings.Contains(line, start):
				entries[source] = nil
			case strings.Contains(line, registered):
				entries[source] = slices.DeleteFunc(entries[source], func(e entry) bool { return strings.Contains(e.line, refused) })
			}
			entries[source] = append(entries[source], e)
			known = known || !ok || e.second >= 0 || bare().MatchString(line) || outside().MatchString(line)
		} else if all := entries[source]; len(all) > 0 && (exception().MatchString(line) || line != "" && outside().MatchString(all[len(all)-1].line)) {
			last := &all[len(all)-1]
			last.exceptions = append(last.exceptions, strings.TrimPrefix(strings.TrimSpace(line), "Caused by: "))
		}
	}
	for _, source := range order {
		own := slices.DeleteFunc(entries[source], func(e entry) bool {
			return slices.ContainsFunc(clients, func(id string) bool { return strings.Contains(e.line, "clientId="+id) })
		})
		if b, ok := blame(own); ok {
			b.Source = source
			blames = append(blames, b)
		}
	}
	return blames, known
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

// fromJSON returns the line in an entry that Docker wrote, or that Kafka wrote in JSON, with its exceptions but without their stack traces.
func fromJSON(line string) string {
	var fields map[string]any
	if json.Unmarshal([]byte(line), &fields) != nil {
		return line
	}
	thrown, _ := fields["thrown"].(map[string]any)
	value := func(in map[string]any, name string) string { text, _ := in[name].(string); return text }
	if said := value(fields, "log"); said != "" {
		return strings.TrimRight(said, "\r\n")
	}
	parts := []string{value(fields, "level"), value(fields, "log.level"), value(fields, "message"), value(thrown, "name"), value(thrown, "message")}
	for one := range strings.Lines(value(fields, "stack_trace") + value(fields, "error.stack_trace")) {
		if exception().MatchString(one) {
			parts = append(parts, one)
		}
	}
	return strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
}

// parse reads a line with which an entry begins.
func parse(line string) (entry, bool) {
	e := entry{second: -1, line: line}
	found := begins().FindStringSubmatch(line)
	switch {
	case exception().MatchString(line):
		e.level = failed
		return e, strings.HasPrefix(line, "Exception in thread")
	case outside().MatchString(line):
		e.level = failed
		return e, true
	case found == nil || strings.HasPrefix(line, "\tat "):
		return e, false
	}
	if e.level = levels[found[1]]; strings.Contains(line, refused) {
		e.level = failed
	}
	if at := clock().FindStringSubmatch(line); at != nil {
		for _, part := range at[1:] {
			number, _ := strconv.Atoi(part) // it has two digits
			e.second = max(e.second, 0)*60 + number
		}
	}
	return e, true
}

// blame returns the first cause in the last chain of errors. Where a node has none and is not up, its warnings count, and then what it waits for.
func blame(entries []entry) (Blame, bool) {
	up := slices.ContainsFunc(entries, func(e entry) bool { return strings.Contains(e.line, running) })
	for _, least := range []level{failed, warn, info} {
		if least < failed && up {
			break
		}
		var found Blame
		best, next := none, -1
		for _, e := range slices.Backward(entries) {
			if e.level < least {
				continue
			}
			if e.second >= 0 {
				if next >= 0 && (next-e.second+day)%day > chain {
					break
				}
				next = e.second
			}
			b, worth := e.blame()
			if up && b.Known != nil && strings.HasPrefix(b.Known.Fix, passing) {
				continue
			}
			if worth >= best && (least == failed || worth == cause) {
				found, best = b, worth
			}
		}
		if best > none {
			return found, true
		}
	}
	return Blame{}, false
}

type worth int

const (
	none worth = iota
	// wrapper only says that something failed.
	wrapper
	unknown // an error without an exception, which may be harmless
	cause   // a message that the catalogue explains, or an exception
)

// blame returns what an entry says: the exception at the end of the chain that the catalogue knows, else the last one.
func (e entry) blame() (Blame, worth) {
	own := Explain(e.line)
	wraps := len(own) > 0 && own[0].Wrapper
	for _, one := range slices.Backward(e.exceptions) {
		if known := Explain(one); len(known) > 0 && !known[0].Wrapper {
			return Blame{Said: e.quote(one, wraps), Known: known[0]}, cause
		}
	}
	switch {
	case len(own) > 0 && !wraps:
		with := slices.DeleteFunc(slices.Clone(e.exceptions), func(line string) bool { return !exception().MatchString(line) })
		return Blame{Said: e.quote(strings.Join(with[max(0, len(with)-1):], ""), false), Known: own[0]}, cause
	case len(e.exceptions) > 0:
		return Blame{Said: e.quote(e.exceptions[len(e.exceptions)-1], wraps)}, cause
	case wraps:
		return Blame{Said: e.quote("", false), Known: own[0]}, wrapper
	}
	return Blame{Said: e.quote("", false), Harmless: true}, unknown
}

// quote returns the line of the entry and an exception, or the exception alone.
func (e entry) quote(exception string, alone bool) string {
	switch {
	case exception == "":
		return shortened(e.line)
	case alone:
		return shortened(exception)
	}
	return strings.TrimSuffix(shortened(e.line), ":") + ": " + shortened(exception)
}

// shortened returns a line as far as it is quoted.
func shortened(line string) string { return text.Shortened(line, 400) }
