package validate_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// A key that is not set has no line to show, so the text of the finding itself must name the key.
func TestFindingsNameTheirKey(t *testing.T) {
	// Advice for a container names the environment variable instead of the key.
	asVariable := func(s string) string { return strings.ToUpper(strings.ReplaceAll(s, ".", "_")) }

	for _, rule := range validate.Rules() {
		opts := validate.Options{Release: rule.Until, Profile: validate.Production}
		for _, f := range checkFiles(t, filesOf(rule.Bad), opts).Findings {
			printed := f.MessageWithEvidence() + " fix: " + f.Fix
			if !strings.Contains(asVariable(printed), asVariable(f.Key)) {
				t.Errorf("%s does not name %s: %s", f.Rule, f.Key, printed)
			}
		}
	}
}

func TestFindingsPointAtTheListEntry(t *testing.T) {
	tests := []struct{ rule, config, want string }{
		{rule: "log-dir-relative", config: "log.dirs=data,/b", want: "data"},
		{rule: "log-dir-in-tmp", config: "log.dirs=/a, /tmp/b,/c", want: "/tmp/b"},
		{rule: "log-dir-in-tmp", config: "log.dirs=/a,\\\n  /tmp/b", want: "/tmp/b"},
		{
			rule:   "duplicate-voter-id",
			config: "controller.quorum.voters=1@a:9093,1@B:9093,3@c:9093",
			want:   "1@B:9093",
		},
		{rule: "port-out-of-range", config: "listeners=PLAINTEXT://:9092,SSL://:99999", want: "SSL://:99999"},
	}

	for _, test := range tests {
		files := []exampleFile{{Name: "server.properties", Text: "process.roles=broker\nnode.id=9\n" + test.config +
			"\n"}}
		got := ""
		for _, f := range checkFiles(t, files, validate.Options{Release: release.Newest()}).Findings {
			if f.Rule == test.rule {
				at := f.Place
				if len(f.Related) > 0 { // an entry on a continuation line
					at = f.Related[0].Place
				}
				got = at.Excerpt[at.Column-1:][:at.Length]
			}
		}
		if got != test.want {
			t.Errorf("%s underlines %q in %q, want %q", test.rule, got, test.config, test.want)
		}
	}
}

func TestAdviceForUnknownKeys(t *testing.T) {
	tests := []struct{ rule, config, want string }{
		{rule: "unknown-key", config: "logs.dir=/b\n", want: "Rename logs.dir to log.dir."},
		{rule: "unknown-key", config: "log.dir=/a\nlogs.dir=/b\n", want: "Remove logs.dir."},
		{
			rule:   "foreign-key",
			config: "sasl.jaas.config=a.Module required\n  password=\"secret\";\n",
			want:   "missing trailing backslash",
		},
	}

	for _, test := range tests {
		got := ""
		for _, f := range checkFiles(t, filesOf(test.config), validate.Options{Release: release.Newest()}).Findings {
			if f.Rule == test.rule {
				got = f.Fix
			}
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%s advises %q for %q, want %q", test.rule, got, test.config, test.want)
		}
	}
}
