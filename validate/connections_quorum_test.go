package validate_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// TestQuorumLists changes the lists of controllers in healthy clusters. TestSets in package
// conformance starts such clusters on Kafka.
func TestQuorumLists(t *testing.T) {
	const (
		bootstrap = "controller.quorum.bootstrap.servers="
		voters    = "controller.quorum.voters="

		bootstrapError   = "error bootstrap-endpoint-mismatch"
		bootstrapWarning = "warning bootstrap-endpoint-mismatch"
		votersError      = "error voter-endpoint-mismatch"
	)
	tests := []struct {
		name, shape string
		nodes       string // the IDs of the nodes that get the line
		line        string
		want        string // the finding on each of those nodes
	}{
		{"sample line next to the voters", "static named", "456", bootstrap + "localhost:9093", bootstrapError},
		{"sample line", "dynamic wildcard", "4", bootstrap + "127.0.0.1:9093", bootstrapError},
		{"sample line on controllers", "dynamic named", "123", bootstrap + "localhost:9093", bootstrapWarning},
		{"other environment", "dynamic named", "456", bootstrap + "qa1:9093,qa2:9093", bootstrapError},
		{"other environment on controllers", "dynamic named", "123", bootstrap + "qa1:9093,qa2:9093", bootstrapWarning},
		{"other environment behind voters", "static named", "5", bootstrap + "qa1:9093,qa2:9093", bootstrapError},
		{
			"voters of another environment", "static combined named", "123",
			voters + "1@qa1:9093,2@qa2:9093,3@qa3:9093", votersError,
		},
		{"other port", "dynamic named", "456", bootstrap + "kafka1:9092,kafka2:9092", bootstrapError},
		{
			"other port on controllers", "dynamic combined", "123",
			bootstrap + "kafka1:9092,kafka2:9092,kafka3:9092", bootstrapWarning,
		},
		{"one controller", "dynamic wildcard", "456", bootstrap + "kafka1:9093", bootstrapWarning},
		{"one controller twice", "static named", "4", bootstrap + "kafka2:9093,kafka2:9093", bootstrapWarning},
		{"one controller on voters", "dynamic combined", "123", bootstrap + "kafka1:9093", ""},
		{"last controller on voters", "dynamic combined", "123", bootstrap + "kafka3:9093", ""},
		{"subset in another order", "dynamic named", "456", bootstrap + "kafka3:9093,kafka1:9093", ""},
		{"IP addresses", "dynamic named", "456", bootstrap + "10.0.0.1:9093,10.0.0.2:9093", ""},
		{"qualified names", "dynamic named", "456", bootstrap + "kafka1.example.com:9093,kafka2.example.com:9093", ""},
		{"retired host", "dynamic named", "456", bootstrap + "old:9093,kafka1:9093,kafka2:9093", ""},
		{"one name for all voters", "dynamic combined", "123", bootstrap + "kraft:9093", ""},
		{"one name for all", "dynamic named", "456", bootstrap + "kraft:9093", ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := healthyCluster(test.shape)
			var want []string
			for i := range files {
				if !strings.Contains(test.nodes, fmt.Sprint(i+1)) {
					continue
				}
				files[i].Text = withLine(files[i].Text, test.line)
				if test.want != "" {
					want = append(want, files[i].Name+" "+test.want)
				}
			}

			report := checkFiles(t, files, validate.Options{Release: release.V4_4})
			var got []string
			for _, f := range report.Findings {
				got = append(got, fmt.Sprintf("%s %s %s", f.File, f.Severity, f.Rule))
			}
			if fmt.Sprint(got) != fmt.Sprint(want) {
				t.Fatalf("with %s on nodes %s:\n got %q\nwant %q", test.line, test.nodes, got, want)
			}

			for _, f := range report.Findings {
				for i := range files {
					if files[i].Name == f.File {
						files[i].Text = followListFix(t, files[i].Text, f.Fix.Steps()[0].Text)
					}
				}
			}
			if left := summarizeFindings(checkFiles(t, files, validate.Options{Release: release.V4_4})); len(left) > 0 {
				t.Errorf("after following the fixes, got %q, want no findings", left)
			}
		})
	}
}

// withLine returns text with a KEY=VALUE line instead of the line that has the same key, if there is one.
func withLine(text, line string) string {
	key, _, _ := strings.Cut(line, "=")
	return withoutKey(text, key) + line + "\n"
}

func withoutKey(text, key string) string {
	return regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(key)+`=.*\n`).ReplaceAllString(text, "")
}

func followListFix(t *testing.T, text, fix string) string {
	t.Helper()
	if line, found := strings.CutPrefix(fix, "Set "); found {
		return withLine(text, strings.TrimSuffix(line, "."))
	}
	rest, found := strings.CutPrefix(fix, "Remove ")
	if !found {
		t.Fatalf("got the fix %q, want one that sets or removes a key", fix)
	}
	key, _, _ := strings.Cut(rest, ",")
	return withoutKey(text, key)
}

// TestLoopbackBootstrapServer checks that the finding is an error only if the broker's machine has no controller.
func TestLoopbackBootstrapServer(t *testing.T) {
	const sampleLine = "controller.quorum.bootstrap.servers=localhost:9093\n"
	controllerOn := func(host string, id int) exampleFile {
		return nodeFile(fmt.Sprint("c", id), "controller", id, "controller.quorum.bootstrap.servers=c1:9093\n"+
			"listeners=CONTROLLER://:9093\nadvertised.listeners=CONTROLLER://"+host+":9093\n")
	}
	brokerOn := func(host string, id int, quorum string) exampleFile {
		return nodeFile(fmt.Sprint("b", id), "broker", id, quorum+"listeners=PLAINTEXT://"+host+":9092\n")
	}
	remoteBroker := brokerOn("b12", 12, "controller.quorum.bootstrap.servers=c1:9093,c2:9093\n")

	tests := map[string]struct {
		files []exampleFile
		want  string
	}{
		"on another machine than the only controller": {
			[]exampleFile{controllerOn("c1", 1), brokerOn("b11", 11, sampleLine), remoteBroker}, "error",
		},
		"on the machine of the only controller": {
			[]exampleFile{controllerOn("c1", 1), brokerOn("c1", 11, sampleLine), remoteBroker}, "",
		},
		"on the machine of one of two controllers": {
			[]exampleFile{controllerOn("c1", 1), controllerOn("c2", 2), brokerOn("c1", 11, sampleLine)}, "warning",
		},
		"on an unknown machine": {
			[]exampleFile{controllerOn("c1", 1), controllerOn("c2", 2), brokerOn("", 11, sampleLine)}, "warning",
		},
		"both names may belong to one machine": {
			[]exampleFile{controllerOn("c1", 1), brokerOn("public", 11, sampleLine)}, "",
		},
		"alone, with voters on other machines": {
			[]exampleFile{brokerOn("b11", 11, sampleLine+"controller.quorum.voters=1@c1:9093,2@c2:9093\n")}, "error",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			report := checkFiles(t, test.files, validate.Options{Release: release.V4_4, OneCluster: true})
			got := ""
			for _, f := range findingsOfRule(report.Findings, "bootstrap-endpoint-mismatch") {
				got += f.Severity.String()
			}
			if got != test.want {
				t.Errorf("got %q, want %q\nall findings: %q", got, test.want, summarizeFindings(report))
			}
		})
	}
}

func TestBrokersWithoutVotersInStaticQuorum(t *testing.T) {
	// The brokers outnumber the controllers, which must not get the findings.
	files := healthyCluster("static named")[2:]
	files[0].Text = withLine(files[0].Text, "controller.quorum.voters=3@kafka3:9093")
	for i := range files {
		files[i].Text = withLine(files[i].Text, "controller.quorum.bootstrap.servers=kafka3:9093")
		if i > 0 {
			files[i].Text = withoutKey(files[i].Text, "controller.quorum.voters")
		}
	}

	report := checkFiles(t, files, validate.Options{Release: release.V4_4})
	found := findingsOfRule(report.Findings, "mixed-quorum-config")
	if len(found) != 3 || found[0].File != files[1].Name || !strings.Contains(found[0].Why, "no broker starts") {
		t.Errorf("got %+v, want a finding on each broker which says that no broker starts", found)
	}
}
