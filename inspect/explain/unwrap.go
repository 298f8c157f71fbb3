package explain

// This file removes the prefixes, colors and JSON encoding that Docker, Kubernetes,
// syslog, Grafana and grep add to the lines of a node's log.

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// The prefixes with which log collectors name the node on each line. Group 1 is the name.
var (
	composePrefix = text.LazyRegexp(`^([\w.-]+)\s*\| `)             // "kafka-1  | "
	kubectlPrefix = text.LazyRegexp(`^\[pod/([^/\]]+)/[^\]]+\] `)   // "[pod/kafka-0/kafka] "
	sternPrefix   = text.LazyRegexp(`^([\w-]+-\d+) (?:› )?[\w-]+ `) // "kafka-0 › broker "
)

// timestampPrefix matches the timestamps that log collectors add to each line.
var timestampPrefix = text.LazyRegexp(`^(?:` +
	`\d{4}-\d\d-\d\dT\S+ std(?:out|err) [FP] |` + // a container log file on a Kubernetes node
	`\d{4}-\d\d-\d\dT\S+ \{.*?\} |` + // Loki's logcli, with the labels
	`\d{4}-\d\d-\d\dT[\d:.]+Z[ \t]|` + // docker and kubectl with --timestamps; a download from Grafana
	`(?:\w{3} [ \d]\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) \S+ [^\s:]+: )`) // syslog and journald

// displayedTime matches the time next to a line in Grafana. A Log4j layout can begin in the same way.
var displayedTime = text.LazyRegexp(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?:\.\d+)?[ \t]`)

// grep ends each of its prefixes with a colon on a matching line, and with a hyphen on a line of context.
var (
	// grepFile matches the name of a log, which may be rotated, or any path on a matching line. A
	// space follows the path in a shell's own messages.
	grepFile = text.LazyRegexp(`^(?:[^\s:\[{]*(?:\.log|\.out|\.txt|/messages|/syslog)` +
		`(?:\.\d{4}-\d\d-\d\d(?:-\d\d)?|\.\d+)?(?:\.gz)?[:-]|[^\s:\[{]*/[^\s:]+:(?P<next>[^ ]|$))`)
	// lineNumber also matches the output of cat -n, and the Unix time in a download from Grafana.
	lineNumber = text.LazyRegexp(`^\d+[:\t-]`)
	// leadingTime matches the dates and times that lineNumber would mistake for a number.
	leadingTime = text.LazyRegexp(`^(?:\d{4}-\d\d-\d\d|\d\d:\d\d:\d\d[^:])`)
)

// indentation has the characters with which tickets, mails and web pages indent or quote a line.
const indentation = " \t\u00a0>"

// ansiEscape matches a terminal control sequence, such as a change of color.
var ansiEscape = text.LazyRegexp(`\x1b\[[0-9;]*[A-Za-z]`)

// unwrapLine returns what the node wrote, without colors and prefixes, and the name of the node if
// a prefix has one. The result has several lines if the input is a JSON entry with exceptions.
func unwrapLine(line string) (source, content string) {
	source, content = cutPrefixes(line)
	if object := trimIndentation(content); strings.HasPrefix(object, "{") {
		innerSource, innerContent := cutPrefixes(convertJSONEntry(object))
		return cmp.Or(source, innerSource), innerContent
	}
	return source, content
}

// cutPrefixes is like [unwrapLine], but does not decode JSON. It keeps the indentation that follows
// the last prefix.
func cutPrefixes(line string) (source, content string) {
	line = strings.TrimRight(line, "\r\n")
	if strings.Contains(line, "\x1b") {
		line = ansiEscape().ReplaceAllString(line, "")
	}
	if isUnwrapped(line) {
		return "", line
	}
	unindented := trimIndentation(line)
	if unindented == "--" {
		return "", "" // grep's separator between matches
	}

	// The timestamp can precede or follow the name.
	source, content = cutNodeName(trimTimestamp(trimGrepPrefix(unindented)))
	content = trimTimestamp(content)
	if content == unindented {
		return "", line
	}
	return source, content
}

// isUnwrapped reports whether a line begins as Kafka's entries and stack frames do, so that it has no prefix.
func isUnwrapped(line string) bool {
	_, _, isUsual := cutUsualHeading(line)
	return isUsual || strings.HasPrefix(line, "\tat ")
}

func trimIndentation(line string) string { return strings.TrimLeft(line, indentation) }

// trimGrepPrefix removes a file name and a line number. The file does not identify a node, because
// one node's log consists of several files.
func trimGrepPrefix(line string) string {
	line = grepFile().ReplaceAllString(line, "${next}")
	if leadingTime().MatchString(line) {
		return line
	}
	return strings.TrimPrefix(line, lineNumber().FindString(line))
}

// trimTimestamp removes the timestamp that a log collector added to the start of a line.
func trimTimestamp(line string) string {
	if isUnwrapped(line) {
		return line
	}
	if prefix := timestampPrefix().FindString(line); prefix != "" {
		return line[len(prefix):]
	}
	prefix := displayedTime().FindString(line)
	if prefix == "" {
		return line
	}

	// The time is the entry's own if it is the only one before the level.
	rest := line[len(prefix):]
	heading := leveledLine().FindString(rest)
	if heading != "" && !timestamp().MatchString(heading) && !strings.HasSuffix(prefix, "\t") {
		return line
	}
	return rest
}

// grafanaRow matches the start of a row in a download from Grafana. Group 1 is the Unix time in milliseconds.
var grafanaRow = text.LazyRegexp(`(?m)^(\d{13})\t`)

// oldestFirst returns a log in chronological order. Grafana can list the newest row first.
func oldestFirst(log string) string {
	if !grafanaRow().MatchString(log[:min(len(log), grafanaHeaderBytes)]) {
		return log
	}

	rows := grafanaRow().FindAllStringSubmatchIndex(log, -1)
	timeOf := func(row []int) string { return log[row[2]:row[3]] }
	if timeOf(rows[0]) <= timeOf(rows[len(rows)-1]) {
		return log
	}

	// A row can have several lines, which keep their order.
	var reversed strings.Builder
	end := len(log)
	for _, row := range slices.Backward(rows) {
		reversed.WriteString(strings.TrimSuffix(log[row[0]:end], "\n") + "\n")
		end = row[0]
	}
	return reversed.String()
}

// grafanaHeaderBytes leaves room for the labels and statistics above the first row.
const grafanaHeaderBytes = 4 << 10

// cutNodeName removes the prefixes that name a node, and returns the first of their names.
// The name is empty if the line has no such prefix.
func cutNodeName(line string) (name, content string) {
	content = line
	for _, prefix := range []*regexp.Regexp{composePrefix(), kubectlPrefix(), sternPrefix()} {
		if isUnwrapped(content) {
			break
		}
		groups := prefix.FindStringSubmatch(content)
		if groups == nil {
			continue
		}
		name = cmp.Or(name, groups[1])
		content = strings.TrimPrefix(content, groups[0])
	}
	return name, content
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
// log, without stack frames. It returns a line that is not a JSON object unchanged.
//
// An object with unknown field names becomes an empty line. As raw text, its level would be
// recognized but not its exception, which would keep [FindMessages] from searching the whole input.
func convertJSONEntry(line string) string {
	var fields jsonObject
	if err := json.Unmarshal([]byte(line), &fields); err != nil {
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
	stackTrace := fields.text("stack_trace") + fields.text("error.stack_trace")
	for traceLine := range strings.SplitSeq(stackTrace, "\n") {
		if exceptionLine().MatchString(traceLine) {
			lines = append(lines, traceLine)
		}
	}
	return strings.Join(lines, "\n")
}
