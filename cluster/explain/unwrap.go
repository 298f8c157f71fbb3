package explain

// This file removes the prefixes, colors and JSON encoding that Docker, Kubernetes and
// syslog add to the lines of a node's log.

import (
	"cmp"
	"encoding/json"
	"regexp"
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
	`\d{4}-\d\d-\d\dT[\d:.]+Z |` + // docker and kubectl with --timestamps
	`(?:\w{3} [ \d]\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) \S+ [^\s:]+: )`) // syslog and journald

// ansiEscape matches a terminal control sequence, such as a change of color.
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
	source, content = cutNodeName(trimTimestamp(line))
	return source, trimTimestamp(content)
}

// trimTimestamp removes the timestamp that a log collector added to the start of a line.
func trimTimestamp(line string) string {
	return strings.TrimPrefix(line, timestampPrefix().FindString(line))
}

// cutNodeName removes the prefixes that name a node, and returns the first of their names.
// The name is empty if the line has no such prefix.
func cutNodeName(line string) (name, content string) {
	content = line
	for _, prefix := range []*regexp.Regexp{composePrefix(), kubectlPrefix(), sternPrefix()} {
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
