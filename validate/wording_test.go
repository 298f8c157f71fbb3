package validate_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// TestFindingsNameTheirKey verifies that the text of every finding names its key, because a
// key that is not set has no line to show.
func TestFindingsNameTheirKey(t *testing.T) {
	// Advice for a container names the environment variable instead of the key.
	asVariable := func(s string) string { return strings.ToUpper(strings.ReplaceAll(s, ".", "_")) }

	for _, rule := range rules.All() {
		opts := validate.Options{Release: rule.Until, Profile: model.Production}
		for _, f := range checkFiles(t, filesOf(rule.Bad), opts).Findings {
			printed := f.MessageWithEvidence() + " fix: " + f.Fix.Text
			if !strings.Contains(asVariable(printed), asVariable(f.Key)) {
				t.Errorf("%s does not name %s: %s", f.Rule, f.Key, printed)
			}
		}
	}
}

func TestFindingsPointAtTheListEntry(t *testing.T) {
	tests := []struct {
		name   string
		rule   string
		config string
		want   string
	}{
		{name: "first entry", rule: "log-dir-relative", config: "log.dirs=data,/b", want: "data"},
		{name: "after a space", rule: "log-dir-in-tmp", config: "log.dirs=/a, /tmp/b,/c", want: "/tmp/b"},
		{name: "continuation line", rule: "log-dir-in-tmp", config: "log.dirs=/a,\\\n  /tmp/b", want: "/tmp/b"},
		{
			name:   "voter",
			rule:   "duplicate-voter-id",
			config: "controller.quorum.voters=1@a:9093,1@B:9093,3@c:9093",
			want:   "1@B:9093",
		},
		{
			name:   "listener",
			rule:   "port-out-of-range",
			config: "listeners=PLAINTEXT://:9092,SSL://:99999",
			want:   "SSL://:99999",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := filesOf("process.roles=broker\nnode.id=9\n" + test.config + "\n")
			report := checkFiles(t, files, validate.Options{Release: release.Newest()})

			f := lastFindingOfRule(t, report, test.rule)

			// An entry on a continuation line is reported as a related place.
			place := f.Place
			if len(f.Related) > 0 {
				place = f.Related[0].Place
			}

			start := place.Column - 1 // columns are counted from 1
			got := place.Excerpt[start : start+place.Length]
			if got != test.want {
				t.Errorf("%s underlines %q in %q, want %q", test.rule, got, test.config, test.want)
			}
		})
	}
}

func TestAdviceForUnknownKeys(t *testing.T) {
	tests := []struct {
		name   string
		rule   string
		config string
		want   string
	}{
		{name: "misspelled key", rule: "unknown-key", config: "logs.dir=/b\n", want: "Rename logs.dir to log.dir."},
		{
			name:   "correct key is set",
			rule:   "unknown-key",
			config: "log.dir=/a\nlogs.dir=/b\n",
			want:   "Check that log.dir has the value that you want, and remove logs.dir.",
		},
		{
			name:   "second line of a JAAS configuration",
			rule:   "foreign-key",
			config: "sasl.jaas.config=a.Module required\n  password=\"secret\";\n",
			want:   "missing trailing backslash",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			opts := validate.Options{Release: release.Newest(), Profile: model.Production}
			report := checkFiles(t, filesOf(test.config), opts)

			got := lastFindingOfRule(t, report, test.rule).Fix.Text
			if !strings.Contains(got, test.want) {
				t.Errorf("%s advises %q for %q, want it to contain %q", test.rule, got, test.config, test.want)
			}
		})
	}
}

// lastFindingOfRule returns the last finding of a rule, and fails the test if there is none.
func lastFindingOfRule(t *testing.T, report *validate.Report, slug string) finding.Finding {
	t.Helper()

	findings := findingsOfRule(report.Findings, slug)
	if len(findings) == 0 {
		t.Fatalf("got findings %+v, want one of the rule %s", report.Findings, slug)
	}
	return findings[len(findings)-1]
}
