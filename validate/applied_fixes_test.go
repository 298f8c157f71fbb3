package validate_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// edits are the forms in which a fix names a value. Each function changes lines of the form NAME=VALUE.
var edits = []struct {
	pattern *regexp.Regexp
	apply   func(settings string, match []string) string
}{
	{
		regexp.MustCompile(`^(?:Set|Add) ([\w.]+)=(\S*?[^.,;\s])[.,;]?(?: |$)`),
		func(s string, m []string) string { return editValue(s, m[1], func(string) string { return m[2] }) },
	},
	{
		regexp.MustCompile(`^Set ([\w.]+) to (\d+)(?:\.$|[.,] | on )`),
		func(s string, m []string) string { return editValue(s, m[1], func(string) string { return m[2] }) },
	},
	{
		regexp.MustCompile(`^Add ([A-Z_]+:\S+) to ([\w.]*\w)`),
		func(s string, m []string) string {
			return editValue(s, m[2], func(value string) string { return strings.TrimPrefix(value+","+m[1], ",") })
		},
	},
	{
		regexp.MustCompile(`^Change "?([^"\s]+)"? to "?([^"\s]+)"? in ([\w.]*\w)`),
		func(s string, m []string) string {
			return editValue(s, m[3], func(value string) string { return strings.Replace(value, m[1], m[2], 1) })
		},
	},
	{
		regexp.MustCompile(`^In ([\w.]+)(?: on all nodes)?, replace (\S+) with (\S*[^.\s])\.(?: |$)`),
		func(s string, m []string) string {
			return editValue(s, m[1], func(value string) string { return strings.ReplaceAll(value, m[2], m[3]) })
		},
	},
	{
		regexp.MustCompile(`^Remove ([\w.]*\w)(?:\.$|, because)`),
		func(s string, m []string) string { return settingNamed(m[1]).ReplaceAllString(s, "") },
	},
	{
		regexp.MustCompile(`^Rename ([\w.]+) to ([\w.]*\w)`),
		func(s string, m []string) string { return strings.Replace(s, m[1]+"=", m[2]+"=", 1) },
	},
}

// settingNamed matches a setting with its continuation lines, and captures its value.
func settingNamed(name string) *regexp.Regexp {
	return regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + ` *[=:] *((?:.*\\\r?\n)*[^\r\n]*)`)
}

// editValue changes the value of a setting, which it appends if necessary.
func editValue(settings, name string, change func(string) string) string {
	line := settingNamed(name)
	if !line.MatchString(settings) {
		return strings.TrimSuffix(settings, "\n") + "\n" + name + "=" + change("") + "\n"
	}
	return line.ReplaceAllStringFunc(
		settings,
		func(old string) string { return name + "=" + change(line.FindStringSubmatch(old)[1]) },
	)
}

// applyFix follows a fix literally. It returns false if the fix leaves the value to the user.
func applyFix(settings, fix, host string) (string, bool) {
	fix = strings.Replace(fix, "://HOST:", "://"+host+":", 1)
	for _, edit := range edits {
		if match := edit.pattern.FindStringSubmatch(fix); match != nil && !strings.Contains(match[0], "host:port") {
			return edit.apply(settings, match), true
		}
	}
	return settings, false
}

const singleNode = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@kafka1:9093
controller.listener.names=CONTROLLER
listeners=EXTERNAL://:9094,INTERNAL://:9092,CONTROLLER://:9093
advertised.listeners=EXTERNAL://localhost:9094,INTERNAL://kafka1:9092
listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
inter.broker.listener.name=INTERNAL
offsets.topic.replication.factor=1
log.dirs=/var/lib/kafka/data
`

// singleNodeMistakes maps a regular expression for a part of singleNode to its replacements.
var singleNodeMistakes = map[string][]string{
	`INTERNAL://:`:                    {"INTERNL://:", "PLAINTEXT://:", "DOCKER://:"},
	`,INTERNAL://:`:                   {";INTERNAL://:"},
	`INTERNAL://k`:                    {"INTERAL://k", "PLAINTEXT://k"},
	`,INTERNAL://k.*`:                 {"", ";INTERNAL://kafka1:9092"},
	`EXTERNAL://:9094,`:               {"", "HOST://:9094,"},
	`,CONTROLLER://.*`:                {"", ",QUORUM://:9093"},
	`names=CONTROLLER`:                {"names=QUORUM", "name=CONTROLLER"},
	`name=INTERNAL`:                   {"name=PLAINTEXT"},
	`,INTERNAL:PLAINTEXT.*`:           {"", ";INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT"},
	`listener.security.protocol.*\n`:  {""},
	`inter.broker.listener.name=.*\n`: {""},
	`controller.listener.names=.*\n`:  {""},
	`voters=`:                         {"voter="},
	`factor=1`:                        {"factor=3"},
}

// TestFixesOfOneNode requires a fix that works without peers, and in the spelling of the node's image.
func TestFixesOfOneNode(t *testing.T) {
	for image, prefix := range map[string]string{"": "", "apache": "KAFKA_", "bitnamilegacy": "KAFKA_CFG_"} {
		spell := func(properties string) string {
			if prefix == "" {
				return properties
			}
			return regexp.MustCompile(`(?m)^[a-z.]+`).ReplaceAllStringFunc(properties, func(key string) string {
				return prefix + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
			})
		}
		healthy := problemsIn(t, deployAs(image, spell(singleNode)))

		for pattern, replacements := range singleNodeMistakes {
			for _, replacement := range replacements {
				mistaken := spell(regexp.MustCompile(pattern).ReplaceAllLiteralString(singleNode, replacement))
				found := addedProblems(healthy, problemsIn(t, deployAs(image, mistaken)))
				if len(found) == 0 {
					t.Errorf("got no finding for:\n%s", mistaken)
				}
				for _, f := range found {
					fixed, _ := applyFix(mistaken, f.Fix.Text, "kafka1")
					if left := addedProblems(healthy, problemsIn(t, deployAs(image, fixed))); len(left) > 0 {
						t.Errorf("after %q, got %q, want no finding for:\n%s", f.Fix.Text, left[0].Message, fixed)
					}
				}
			}
		}
	}
}

func TestFixNamesTheAliasInEffect(t *testing.T) {
	const settings = "KAFKA_CFG_PROCESS_ROLES=controller\nKAFKA_NODE_ID=2\nKAFKA_CFG_LISTENERS=CONTROLLER://:9093\n" +
		"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=1@kafka1:9093\nKAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER\n"
	got := findingsOfRule(problemsIn(t, deployAs("bitnamilegacy", settings)), "controller-not-a-voter")
	if len(got) != 1 || !strings.Contains(got[0].Fix.Text, "correct KAFKA_NODE_ID") {
		t.Errorf("got %+v, want one finding whose fix names KAFKA_NODE_ID", got)
	}
}

// deployAs returns a Compose file for the Kafka image of a publisher, or a properties file if there is none.
func deployAs(publisher, settings string) []exampleFile {
	if publisher == "" {
		return []exampleFile{{Name: "server.properties", Text: settings}}
	}
	const service = "services:\n  kafka1:\n    image: %s/kafka:4.0.0\n    ports: ['9094:9094']\n    environment:\n%s"
	variables := regexp.MustCompile(`(?m)^.`).ReplaceAllString(settings, "      - $0")
	return []exampleFile{{Name: "compose.yaml", Text: fmt.Sprintf(service, publisher, variables)}}
}

// TestFixesOfExamples follows the fixes that name a value, in the bad example of each rule.
func TestFixesOfExamples(t *testing.T) {
	followed := 0
	for _, rule := range rules.All() {
		opts := validate.Options{Release: rule.Until, Profile: rule.Profile}
		files := filesOf(rule.Bad)
		before := checkFiles(t, files, opts).Findings
		incomplete := checkFiles(t, filesOf(rule.Good), opts).Findings // many examples are only excerpts

		for _, f := range findingsOfRule(before, rule.Slug) {
			fixed := slices.Clone(files)
			for i, file := range files {
				isMeant := file.Name == f.File || strings.Contains(f.Fix.Text, " on all ")
				if isMeant && strings.HasSuffix(file.Name, ".properties") {
					fixed[i].Text, _ = applyFix(file.Text, f.Fix.Text, "kafka1")
				}
			}
			if slices.Equal(fixed, files) {
				continue
			}
			followed++

			isSame := func(other finding.Finding) bool { return other.Rule == f.Rule && other.Place == f.Place }
			after := checkFiles(t, fixed, opts).Findings
			for _, left := range addedProblems(append(sliceutil.Reject(before, isSame), incomplete...), after) {
				if left.Severity > finding.Info || left.Rule == f.Rule {
					t.Errorf("%s: after %q, got %q, want no such finding", rule.Slug, f.Fix.Text, left.Message)
				}
			}
		}
	}
	if followed < 10 {
		t.Errorf("followed %d fixes, want at least 10", followed)
	}
}

// TestFixesOfFleet follows each fix that is an edit, and requires that no new error or warning appears.
func TestFixesOfFleet(t *testing.T) {
	const interval = 2

	followed := 0
	cases := fleetCases(t)
	for i, name := range sliceutil.SortedKeys(cases) {
		if !sampling.Includes(i, interval) {
			continue
		}

		c := cases[name]
		report := c.check(t)
		for _, same := range sliceutil.GroupBy(report.Findings, func(f finding.Finding) string { return f.Fix.Text }) {
			f := same[0]
			if f.Severity == finding.Info || len(f.Fix.Steps()) == 0 {
				continue
			}

			// The report prints identical findings as one, so the user changes all of their files.
			fixed := &fleetCase{files: maps.Clone(c.files), expect: c.expect}
			for _, file := range report.Files {
				isInFile := func(other finding.Finding) bool { return other.File == file.Path }
				if step := f.Fix.Steps()[0].Text; slices.ContainsFunc(same, isInFile) || namesNode(step, file) {
					host := strings.NewReplacer("/", "-", ".", "-").Replace(file.Path)
					fixed.files[file.Path], _ = applyFix(c.files[file.Path], step, host)
				}
			}
			if maps.Equal(fixed.files, c.files) {
				continue
			}
			followed++

			for _, added := range addedProblems(report.Findings, fixed.check(t).Findings) {
				// The author may have meant the misspelled key for only one broker.
				isUncovered := f.Rule == "unknown-key" && added.Rule == "broker-defaults-differ"
				if added.Severity > finding.Info && !isUncovered {
					t.Errorf("%s: after %q, got %q, want no new finding", name, f.Fix.Text, added.Message)
				}
			}
		}
	}
	if followed < 30 {
		t.Errorf("followed %d fixes, want at least 30", followed)
	}
}

// namesNode reports whether a step applies to all nodes that have a role of the node in a file.
func namesNode(step string, file validate.File) bool {
	return slices.ContainsFunc(append([]string{"node"}, file.Roles...), func(role string) bool {
		return strings.Contains(step, "all "+role+"s") || strings.Contains(step, "every "+role)
	})
}

func TestFixForCopiedFileKeepsTheVoters(t *testing.T) {
	const format = "process.roles=broker,controller\nnode.id=%d\ncontroller.listener.names=CONTROLLER\n" +
		"controller.quorum.voters=1@kafka1:9093,2@kafka2:9093,3@kafka3:9093\nlog.dirs=/data\n" +
		"listeners=PLAINTEXT://:%d,CONTROLLER://:9093\nadvertised.listeners=PLAINTEXT://%s:%[2]d\n"

	for _, hosts := range []string{"kafka1 kafka1 kafka1", "kafka1 kafka1 kafka3", "kafka1 other other"} {
		for _, portStep := range []int{0, 10} {
			var files []exampleFile
			for i, host := range strings.Fields(hosts) {
				files = append(files,
					exampleFile{fmt.Sprint(i, ".properties"), fmt.Sprintf(format, i+1, 9092+i*portStep, host)})
			}

			found := problemsIn(t, files)
			for _, f := range found {
				if strings.Contains(f.Fix.Text, "controller.quorum.voters") {
					t.Errorf("with the hosts %s: got %q, want a fix that keeps the voters", hosts, f.Fix.Text)
				}
			}
			if len(found) == 0 {
				t.Errorf("with the hosts %s: got no finding, want one", hosts)
			}
		}
	}
}

// problemsIn returns the errors and warnings for files.
func problemsIn(t *testing.T, files []exampleFile) []finding.Finding {
	t.Helper()
	report := checkFiles(t, files, validate.Options{Release: release.V4_0})
	return sliceutil.Filter(report.Findings, func(f finding.Finding) bool { return f.Severity > finding.Info })
}

// addedProblems returns the findings in after whose rule and key are not in before.
func addedProblems(before, after []finding.Finding) []finding.Finding {
	return sliceutil.Reject(after, func(f finding.Finding) bool {
		return slices.ContainsFunc(
			before,
			func(old finding.Finding) bool { return old.Rule == f.Rule && old.Key == f.Key },
		)
	})
}

func TestNewListenerLeavesNoBrokenAddress(t *testing.T) {
	files := deployAs("apache", `KAFKA_PROCESS_ROLES=broker,controller
KAFKA_NODE_ID=1
KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka1:9093
KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
KAFKA_LISTENERS=PLAINTEXT://localhost:9092,CONTROLLER://:9093
KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9094
`)
	files[0].Text = strings.Replace(files[0].Text, "9094:9094", "9094:9092", 1) +
		"  app:\n    image: app\n    environment: {BOOTSTRAP_SERVERS: 'kafka1:9092'}\n"

	got := findingsOfRule(problemsIn(t, files), "clients-sent-to-localhost")
	for _, want := range []string{"KAFKA_LISTENERS=PLAINTEXT://:9092,", "INTER_BROKER_LISTENER_NAME=CONTAINERS"} {
		if len(got) != 1 || !strings.Contains(got[0].Fix.Text, want) {
			t.Errorf("got %+v, want one fix with %q", got, want)
		}
	}
}
