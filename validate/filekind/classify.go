package filekind

import (
	"bytes"
	"encoding/binary"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/render"
)

// The patterns match single lines in lower case.
const (
	// keyPattern matches the keys that only a KRaft node has, spelled as properties,
	// environment variables, Ansible variables or in camel case.
	keyPattern = `(process[._-]?roles|controller[._-]?quorum[._-]?(voters|bootstrap[._-]?servers))`

	// valuePattern matches what follows a key that is being set, unlike one in a sentence.
	valuePattern = `(["'\\\]]*\s*([:=]|$)|["']\s*[,}]|\s+(["'${]|broker|controller|\d+@)|>(broker|controller))`

	// formatPattern matches a command that formats the storage of a node.
	formatPattern = `kafka-storage(\.sh|\.bat)?["',\s]+(format|\\$)`

	// resourcePattern matches an operator's KRaft resource that is embedded in another language.
	resourcePattern = `\bkind["']?\s*[:=]\s*["']?(kafkanodepool|kraftcontroller)\b`
)

var (
	setsKey = text.LazyRegexp(keyPattern + valuePattern + `|` + formatPattern + `|` + resourcePattern +
		`|kafka-server-start.*(kraft|--override)|(enable|use)[._-]?kraft\b|kraft[._-]?(enabled?|mode)["']?\s*[:=]` +
		`|services\.apache-kafka\b|^kafka_controller:|^\[kafka_controller\]`)

	// Programs also read and test these keys, so source code needs a literal value.
	codeSetsKey = text.LazyRegexp(`kafka_(cfg_)?` + keyPattern + `|` + formatPattern + `|` + resourcePattern +
		`|process\.roles["']?\s*[,:=>]+\s*["']?(broker|controller)`)

	startsTestcontainer = text.LazyRegexp(`kafka(container(cluster)?|builder)(\(|::new|\.new)|` +
		`kafka\.run(container)?\(|kafka::default\(`)

	installsChart = text.LazyRegexp(`\bchart["']?\s*[:=]\s*["']?(\S*/)?kafka["']?,?$` +
		`|helm\s+(install|upgrade)\s.*/kafka(\s|$)`)

	chartSection = text.LazyRegexp(`(?m)^kafka:\s*\n(\s.*\n){0,40}?\s+(kraft|controller|listeners):`)
	operatorKind = text.LazyRegexp(`^kind:\s*["']?(kafka|kafkacluster|kafkanodepool|kraftcontroller)["']?$`)
	kafkaImage   = text.LazyRegexp(`\bimage:\s*["']?\S*(apache/kafka|/cp-kafka|/cp-server|bitnami\w*/kafka)([:@"']|$)`)
	ansiblePath  = text.LazyRegexp(`(^|/)(ansible|roles|playbooks?|group_vars|host_vars|inventor(y|ies))[/.]`)
)

// maxLine is the length of the longest line that is searched. Longer lines are generated
// data or minified code.
const maxLine = 16 << 10

// Classifier classifies files. It reuses a buffer, so it is not safe for concurrent use.
// The zero value is ready to use.
type Classifier struct {
	lower []byte
}

// Classify returns the kind of a file whose content shows that it configures a KRaft node,
// and nil for any other file.
func (c *Classifier) Classify(name string, content []byte) *Kind {
	kind := ByName(name)
	if kind == nil {
		return nil
	}

	c.lower = appendLower(c.lower[:0], content)
	name = strings.ToLower(name)
	isAboutKafka := contains(c.lower, "kafka") || strings.Contains(name, "kafka") || contains(c.lower, "quorum") ||
		contains(c.lower, "process.roles") || contains(c.lower, "kraft") || contains(c.lower, "\ncontroller:")
	if !isAboutKafka {
		return nil
	}

	switch kind {
	case Source:
		return classifySource(c.lower)
	case YAML:
		if render.IsKafkaValues(name, content) {
			return HelmValues
		}
		return classifyYAML(name, c.lower)
	case Template:
		if hasLine(c.lower, operatorKind()) || hasLine(c.lower, kafkaImage()) {
			return Template
		}
	}
	if !setsNodeKey(c.lower) && !installsKafkaChart(c.lower) {
		return nil
	}
	if kind == Config && bytes.HasPrefix(content, []byte("#!")) {
		return Script
	}
	if kind == Config && ansiblePath().MatchString(name) {
		return Ansible
	}
	return kind
}

// classifySource classifies program source code. lower is its content in lower case.
func classifySource(lower []byte) *Kind {
	setsKey := hasLine(lower, codeSetsKey())
	switch {
	case contains(lower, "testcontainers") && (setsKey || hasLine(lower, startsTestcontainer())):
		return Testcontainers
	case setsKey:
		return Source
	}
	return nil
}

// classifyYAML classifies a YAML file from its name and content, both in lower case.
func classifyYAML(name string, lower []byte) *Kind {
	// A custom resource definition only describes the keys.
	if contains(lower, "kind: customresourcedefinition") {
		return nil
	}

	isValues := strings.Contains(path.Base(name), "values") || path.Base(path.Dir(name)) == "values"
	isResource := bytes.HasPrefix(lower, []byte("apiversion:")) || contains(lower, "\napiversion:")
	isTemplate := contains(lower, "{{") || contains(lower, "{%")
	isOperatorResource := contains(lower, "kind:") && hasLine(lower, operatorKind())
	switch {
	case isOperatorResource && isTemplate:
		return Template
	case isOperatorResource:
		return Operator
	case installsKafkaChart(lower):
		return HelmValues
	case isValues && !isResource && contains(lower, "kafka:") && chartSection().Match(lower):
		return HelmValues
	case !setsNodeKey(lower) && !(isTemplate && hasLine(lower, kafkaImage())):
		return nil
	case isValues && !isResource:
		return HelmValues
	case ansiblePath().MatchString(name) || contains(lower, "- hosts:") || contains(lower, "ansible.builtin"):
		return Ansible
	case isTemplate && isResource:
		return Template
	}
	return YAML
}

// setsKeyWords are a quick filter that rejects the many files of Kafka clients. Every
// match of setsKey contains one of them.
var setsKeyWords = []string{
	"roles", "quorum", "kraft", "kafka-storage", "kafka-server-start", "kafkanodepool", "apache-kafka",
	"kafka_controller",
}

// setsNodeKey reports whether a line sets a key, or runs a command, that only a KRaft node has.
func setsNodeKey(lower []byte) bool {
	hasWord := slices.ContainsFunc(setsKeyWords, func(word string) bool { return contains(lower, word) })
	return hasWord && hasLine(lower, setsKey())
}

// installsKafkaChart reports whether a line refers to a Helm chart named kafka.
func installsKafkaChart(lower []byte) bool {
	hasWord := contains(lower, "chart") || contains(lower, "helm")
	return hasWord && hasLine(lower, installsChart())
}

// lineWords are a quick filter: every match of a line pattern contains one of them.
var lineWords = []string{"kafka", "kraft", "roles", "quorum", "cp-server"}

// hasLine reports whether a line that is not a comment matches the pattern.
func hasLine(lower []byte, pattern *regexp.Regexp) bool {
	for line := range bytes.Lines(lower) {
		line = bytes.TrimSpace(line)
		hasWord := slices.ContainsFunc(lineWords, func(word string) bool { return contains(line, word) })
		if hasWord && len(line) <= maxLine && !isComment(line) && pattern.Match(line) {
			return true
		}
	}
	return false
}

// isComment reports whether a trimmed line is a comment in one of the supported languages.
func isComment(line []byte) bool {
	return slices.ContainsFunc([]string{"#", "//", "/*", "* ", ";", "rem ", "{#"}, func(start string) bool {
		return bytes.HasPrefix(line, []byte(start))
	})
}

func contains(content []byte, word string) bool { return bytes.Contains(content, []byte(word)) }

// appendLower appends content with its ASCII letters in lower case.
func appendLower(buffer, content []byte) []byte {
	start := len(buffer)
	buffer = append(buffer, content...)
	added := buffer[start:]

	// Every byte of a repository passes through here, so 8 bytes are converted at a time.
	for ; len(added) >= 8; added = added[8:] {
		binary.LittleEndian.PutUint64(added, lowerWord(binary.LittleEndian.Uint64(added)))
	}
	for i, b := range added {
		if b-'A' <= 'Z'-'A' {
			added[i] = b + 'a' - 'A'
		}
	}
	return buffer
}

// lowerWord converts the ASCII letters among 8 bytes to lower case.
func lowerWord(word uint64) uint64 {
	const (
		eachByte = 0x0101010101010101
		highBits = 0x80 * eachByte
	)

	// Adding 0x80-n to a 7-bit value sets its high bit if the value is at least n.
	low := word &^ highBits
	fromA := low + (0x80-'A')*eachByte
	afterZ := low + (0x80-'Z'-1)*eachByte
	isUpper := fromA &^ afterZ &^ word & highBits
	return word | isUpper>>2 // 0x20 is the difference between the cases
}
