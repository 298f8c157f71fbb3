package filekind

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/packaging"
)

// The patterns match single lines in lower case.
const (
	// keyPattern matches the keys that only a KRaft node has, spelled as properties,
	// environment variables, Ansible variables or in camel case.
	keyPattern = `(process[._-]?roles|controller[._-]?quorum[._-]?(voters|bootstrap[._-]?servers))`

	// valuePattern matches what follows a key that is being set, unlike one in a sentence.
	valuePattern = `(["'\\\]]*\s*([:=]|$)` + // key=, "key":, ["key"] = or the end of the line
		`|["']\s*[,}]` + // "key", "value"
		`|\s+(["'${]|broker|controller|\d+@)` + // ENV key value
		`|>(broker|controller))` // <key>broker</key>

	// formatPattern matches a command that formats the storage of a node.
	formatPattern = `kafka-storage(\.sh|\.bat)?["',\s]+(format|\\$)`

	// imagePattern lists the common images of Kafka as alternatives.
	imagePattern = `apache/kafka|/cp-kafka|/cp-server|bitnami\w*/kafka`

	// resourcePattern matches an operator's KRaft resource that is embedded in another language.
	resourcePattern = `\bkind["']?\s*[:=]\s*["']?(kafkanodepool|kraftcontroller)\b`
)

var (
	// runsNode matches a line that formats or starts a node.
	runsNode = text.LazyRegexp(formatPattern +
		`|kafka-server-start.*(kraft|--override)`) // kafka-server-start.sh config/kraft/server.properties

	// setsKey matches a line that sets a KRaft key, or enables KRaft mode in a chart, an Ansible
	// role or a NixOS module.
	setsKey = text.LazyRegexp(keyPattern + valuePattern +
		`|(enable|use)[._-]?kraft\b` + // kafka_enable_kraft
		`|kraft[._-]?(enabled?|mode)["']?\s*[:=]` + // kraft.enabled=true
		`|services\.apache-kafka\b` + // the NixOS module
		`|^kafka_controller:|^\[kafka_controller\]`) // a group in an Ansible inventory

	// searchTerm matches a KRaft key that a script only looks for: the pattern of grep, or a
	// variable that holds the key without a value. It is applied to a whole file.
	searchTerm = text.LazyRegexp(`(?m)\bgrep\s+(-\w+\s+)*["']?\^?` + keyPattern +
		`|=["']\^?` + keyPattern + `=["']\s*$`)

	// namesResource matches the kind of an operator's KRaft resource anywhere in a line.
	namesResource = text.LazyRegexp(resourcePattern)

	// codeSetsKey is the stricter form of setsKey for source code. Programs also read and
	// test these keys, so a property counts only if it has a literal value.
	codeSetsKey = text.LazyRegexp(`kafka_(cfg_)?` + keyPattern + `|` + formatPattern + `|` + resourcePattern +
		`|process\.roles["']?\s*[,:=>]+\s*["']?(broker|controller)`)

	// installsChart matches "chart: kafka" and "helm install NAME bitnami/kafka".
	installsChart = text.LazyRegexp(`\bchart["']?\s*[:=]\s*["']?(\S*/)?kafka["']?\s*([,}#]|$)` +
		`|helm\s+(install|upgrade)\s.*/kafka(\s|$)`)

	// refersToChart matches the chart in a registry that Flux or Argo CD installs, as in
	// "chartref: {kind: ocirepository, name: kafka}". It is applied to a whole file.
	refersToChart = text.LazyRegexp(`(?m)(chartref:(.*\n){0,3}?.*\bname: *|repourl: *["']?oci://\S+/)` +
		`["']?kafka["']? *([,}#]|\r?$)`)

	// chartSection matches the values for a Kafka subchart: a top-level "kafka:" with a key
	// such as "controller:" in the next lines. It is applied to a whole file.
	chartSection = text.LazyRegexp(`(?m)^kafka:\s*\n(\s.*\n){0,40}?\s+(kraft|controller|listeners):`)

	// operatorKind matches the kind of an operator's resource, as in "kind: kafkanodepool".
	operatorKind = text.LazyRegexp(`^kind:\s*["']?(kafka|kafkacluster|kafkanodepool|kraftcontroller)["']?$`)

	// kafkaImage matches a common image of Kafka, as in "image: apache/kafka:4.1.0".
	kafkaImage = text.LazyRegexp(`\bimage:\s*["']?\S*(` + imagePattern + `)([:@"']|$)`)

	// runsContainer matches a command that starts a container, such as "docker run".
	runsContainer = text.LazyRegexp(`(docker|podman|nerdctl)\s+(container\s+)?(run|create)\s`)

	// serverImage matches the name of a common image of Kafka anywhere in a line.
	serverImage = text.LazyRegexp(`(` + imagePattern + `|apache/kafka-native|/confluent-local)([:@"'\],\s]|$)`)

	// serverOption matches an argument that a container needs only if it runs a node. The
	// same images are also used to run Kafka's tools.
	serverOption = text.LazyRegexp(`\s(-[a-z]*p|--publish|--env-file)[\s=]|kafka_(cfg_)?(node_id|listeners)=`)

	// clientTool matches the tools in Kafka's images that connect to a cluster.
	clientTool = text.LazyRegexp(`\bkafka-(topics|configs|acls|console|consumer|producer|broker-api|metadata-quorum)`)

	// containerModule matches an Ansible task that runs a container. It is applied to a whole file.
	containerModule = text.LazyRegexp(`(?m)^[ -]*(\w+\.\w+\.)?(docker_container|podman_container):\s*$`)

	// nodeVariable matches a container variable that only a node needs, or an image that is given
	// by an Ansible variable such as kafka_image.
	nodeVariable = text.LazyRegexp(`^["']?kafka_(cfg_)?(node_id|listeners|advertised_listeners)["']?:` +
		`|^image:.*\{\{ *\w*kafka_((broker|controller|docker|container)_)?image`)

	// ansiblePath matches file paths such as "roles/kafka/main.yml" and "playbook.yml", and the
	// variables of a role that is not under a roles directory.
	ansiblePath = text.LazyRegexp(`(^|/)(ansible|roles|playbooks?|group_vars|host_vars|inventor(y|ies))[/.]` +
		`|(^|/)(defaults|vars)/main\.ya?ml$`)
)

// maxLine is the length of the longest line that is searched. Longer lines are generated
// data or minified code.
const maxLine = 16 << 10

// fileWords are a quick filter: a file is searched only if it contains one of them, or
// has "kafka" in its path.
var fileWords = []string{"kafka", "quorum", "process.roles", "kraft", "\ncontroller:", "confluent-local"}

// Classifier classifies files by their content. Regular expressions are slow, so it applies
// each pattern only to text that contains a word that the pattern requires.
//
// A Classifier reuses a buffer, so it is not safe for concurrent use.
// The zero value is ready to use.
type Classifier struct {
	lower []byte // the content of the current file in lower case
}

// Classify returns the kind of a file whose content shows that it configures a KRaft node,
// and nil for any other file.
func (c *Classifier) Classify(name string, content []byte) *Kind {
	kind := ByName(name)
	if kind == nil {
		return nil
	}

	c.lower = appendLower(c.lower[:0], content)
	lowerName := strings.ToLower(name)
	if !strings.Contains(lowerName, "kafka") && !containsAny(c.lower, fileWords) {
		return nil
	}
	if IsOwnOutput(content) {
		return nil
	}

	switch kind {
	case Source:
		return classifySource(c.lower)
	case YAML:
		if packaging.IsKafkaValues(lowerName, content) {
			return HelmValues
		}
		return classifyYAML(lowerName, c.lower)
	case Template:
		// A template may take all its settings from elsewhere. Without an operator's
		// resource or a Kafka image, it is checked like any other file below.
		if definesOperatorResource(c.lower) || hasLine(c.lower, kafkaImage()) {
			return Template
		}
	}

	// A script that only formats or starts a node leaves the configuration to another file.
	configuresNode := setsNodeKey(c.lower)
	if !configuresNode && formatsOrStartsNode(c.lower) {
		configuresNode = !IsScript(name, content) || changesSettings(c.lower)
	}
	isContainerScript := kind == Script && startsKafkaContainer(lowerName, c.lower)
	if !isContainerScript && !configuresNode && !embedsResource(c.lower) && !installsKafkaChart(c.lower) {
		return nil
	}

	// The name of a Config file says little, so its content or directory may refine the kind.
	if kind == Config && bytes.HasPrefix(content, []byte("#!")) {
		return Script
	}
	if kind == Config && isAnsible(lowerName, c.lower) {
		return Ansible
	}
	return kind
}

// classifySource classifies program source code. lower is its content in lower case.
func classifySource(lower []byte) *Kind {
	// A node of Testcontainers exists only during a test, which fails if the node does not work.
	if contains(lower, "testcontainers") || !hasLine(lower, codeSetsKey()) {
		return nil
	}
	return Source
}

// classifyYAML classifies a YAML file from its name and content, both in lower case.
func classifyYAML(name string, lower []byte) *Kind {
	// A custom resource definition only describes the keys.
	if contains(lower, "kind: customresourcedefinition") {
		return nil
	}

	isTemplate := contains(lower, "{{") || contains(lower, "{%")
	if definesOperatorResource(lower) {
		if isTemplate {
			return Template
		}
		return Operator
	}

	// Helm values are recognized by their path, unless the file is a Kubernetes resource.
	isResource := bytes.HasPrefix(lower, []byte("apiversion:")) || contains(lower, "\napiversion:")
	isValues := isValuesPath(name) && !isResource
	hasSubchartValues := isValues && contains(lower, "kafka:") && chartSection().Match(lower)
	if hasSubchartValues {
		return HelmValues
	}
	if installsKafkaChart(lower) || contains(lower, "kind:") && refersToChart().Match(lower) {
		return HelmRelease
	}

	if deploysKafkaContainer(lower) {
		return Ansible
	}

	// A template may take all its settings from elsewhere, so the image is sufficient.
	isKafkaTemplate := isTemplate && hasLine(lower, kafkaImage())
	if !isKafkaTemplate && !setsNodeKey(lower) && !formatsOrStartsNode(lower) && !startsKafkaContainer(name, lower) {
		return nil
	}

	switch {
	case isValues:
		return HelmValues
	case isAnsible(name, lower):
		return Ansible
	case isTemplate && isResource:
		return Template
	}
	return YAML
}

// definesOperatorResource reports whether YAML has an operator's resource at any depth. The
// target of an autoscaler, a patch or a metrics exporter has the same kind, but no spec.
func definesOperatorResource(lower []byte) bool {
	if !contains(lower, "kind:") {
		return false
	}

	lines := bytes.Split(lower, []byte("\n"))
	for i, line := range lines {
		key, depth := splitIndentation(line)
		if !bytes.HasPrefix(key, []byte("kind:")) || !operatorKind().Match(key) {
			continue
		}
		if depth == 0 || hasSpecKey(lines[i+1:], depth) {
			return true
		}
	}
	return false
}

// hasSpecKey reports whether the lines continue a mapping at the given depth with the key spec.
func hasSpecKey(lines [][]byte, depth int) bool {
	for _, line := range lines {
		key, ownDepth := splitIndentation(line)
		switch {
		case len(key) == 0 || key[0] == '#' || key[0] == '{': // a template's directive has any depth
		case ownDepth < depth:
			return false
		case ownDepth == depth && bytes.HasPrefix(key, []byte("kind:")):
			return false // another kind belongs to the next item of a list
		case ownDepth == depth && bytes.HasPrefix(key, []byte("spec:")):
			return true
		}
	}
	return false
}

// splitIndentation returns a line of YAML without its indentation and list markers, and their width.
func splitIndentation(line []byte) (rest []byte, depth int) {
	rest = bytes.TrimLeft(line, " \t-")
	return bytes.TrimSpace(rest), len(line) - len(rest)
}

// isValuesPath reports whether a lower-case path is typical of a Helm values file.
func isValuesPath(name string) bool {
	return strings.Contains(path.Base(name), "values") || path.Base(path.Dir(name)) == "values"
}

// ansibleWords occur in playbooks, and in the inventories for Confluent's roles.
var ansibleWords = []string{"- hosts:", "ansible.builtin", "kafka_controller:", "[kafka_controller]"}

// isAnsible reports whether a file has the path or the keys of an Ansible file.
func isAnsible(name string, lower []byte) bool {
	isTaskList := path.Base(path.Dir(name)) == "tasks" &&
		(bytes.HasPrefix(lower, []byte("- name:")) || contains(lower, "\n- name:"))
	return isTaskList || ansiblePath().MatchString(name) || containsAny(lower, ansibleWords)
}

// setsKeyWords are a quick filter that rejects the many files of Kafka clients. Every
// match of setsKey contains one of them.
var setsKeyWords = []string{"roles", "quorum", "kraft", "apache-kafka", "kafka_controller"}

// setsNodeKey reports whether a line sets a key that only a KRaft node has.
func setsNodeKey(lower []byte) bool {
	mentionsKey := containsAny(lower, setsKeyWords) && hasLine(lower, setsKey())
	return mentionsKey && hasLine(searchTerm().ReplaceAll(lower, nil), setsKey())
}

// formatsOrStartsNode reports whether a line runs a command that only a KRaft node needs.
func formatsOrStartsNode(lower []byte) bool {
	return containsAny(lower, []string{"kafka-storage", "kafka-server-start"}) && hasLine(lower, runsNode())
}

// embedsResource reports whether a file in another language than YAML has an operator's KRaft resource.
func embedsResource(lower []byte) bool {
	return containsAny(lower, []string{"kafkanodepool", "kraftcontroller"}) && hasLine(lower, namesResource())
}

// startsKafkaContainer reports whether a script or a GitLab pipeline starts a node from an
// image. The image may supply all KRaft keys, so the file need not have any.
func startsKafkaContainer(lowerName string, lower []byte) bool {
	isGitLabService := strings.Contains(lowerName, "gitlab-ci") && contains(lower, "services:")
	if !isGitLabService && !containsAny(lower, []string{"docker ", "podman ", "nerdctl "}) {
		return false
	}
	return hasLine(lower, serverImage()) && (isGitLabService || hasServerCommand(lower))
}

// commandEnd matches what separates two commands of a script.
var commandEnd = text.LazyRegexp(`\n|;|&&|\|`)

// hasServerCommand reports whether one command of a script starts a container with the options of a node.
// The image may be in a variable, and so may the options.
func hasServerCommand(lower []byte) bool {
	joined := strings.NewReplacer("\\\r\n", " ", "\\\n", " ").Replace(string(lower))
	for _, command := range commandEnd().Split(joined, -1) {
		start := runsContainer().FindStringIndex(command)
		if start == nil || isComment([]byte(strings.TrimSpace(command))) {
			continue
		}

		arguments := command[start[1]-1:]
		mayRunKafka := serverImage().MatchString(arguments) || strings.Contains(arguments, "$")
		if mayRunKafka && serverOption().MatchString(arguments) && !clientTool().MatchString(arguments) {
			return true
		}
	}
	return false
}

// deploysKafkaContainer reports whether an Ansible task runs a container that may be a KRaft node.
// The task may take the KRaft keys from the image or from a variable in another file.
func deploysKafkaContainer(lower []byte) bool {
	if !contains(lower, "_container:") || contains(lower, "zookeeper_connect") || !containerModule().Match(lower) {
		return false
	}
	return hasLine(lower, kafkaImage()) || hasLine(lower, nodeVariable())
}

// installsKafkaChart reports whether a line refers to a Helm chart named kafka.
func installsKafkaChart(lower []byte) bool {
	hasWord := contains(lower, "chart") || contains(lower, "helm")
	return hasWord && hasLine(lower, installsChart())
}

// lineWords are a quick filter: every match of a line pattern contains one of them.
var lineWords = []string{"kafka", "kraft", "roles", "quorum", "cp-server", "confluent-local"}

// hasLine reports whether a line that is not a comment matches the pattern.
func hasLine(lower []byte, pattern *regexp.Regexp) bool {
	for rawLine := range bytes.Lines(lower) {
		line := bytes.TrimSpace(rawLine)
		if len(line) > maxLine || !containsAny(line, lineWords) {
			continue
		}
		if !isComment(line) && pattern.Match(line) {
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

func containsAny(content []byte, words []string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return contains(content, word) })
}

// appendLower appends content to buffer with its ASCII letters in lower case. Unlike
// bytes.ToLower, it can reuse a buffer and leaves all other bytes unchanged.
func appendLower(buffer, content []byte) []byte {
	buffer = append(buffer, content...)
	appended := buffer[len(buffer)-len(content):]
	for i, b := range appended {
		if 'A' <= b && b <= 'Z' {
			appended[i] = b + ('a' - 'A')
		}
	}
	return buffer
}
