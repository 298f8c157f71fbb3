package validate_test

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

// tmpDirConfig is a broker with two findings: log-dir-in-tmp and unknown-key.
const tmpDirConfig = "process.roles=broker\nlog.dirs=/tmp/x\nnum.netwrok.threads=5\n"

// checkDevFile checks text as the file dev/a.properties.
func checkDevFile(text string, settings *validate.Settings) *validate.Report {
	sources := []find.Source{{Path: "dev/a.properties", Text: []byte(text)}}
	return validate.Check(sources, validate.Options{Release: release.V4_3, Partial: true, Settings: settings})
}

func TestIgnoreComments(t *testing.T) {
	tests := []struct {
		name    string
		comment string
		ignored bool
		reason  string
	}{
		{
			name:    "with a reason",
			comment: "# kraftctl:ignore log-dir-in-tmp it is a test",
			ignored: true,
			reason:  "it is a test",
		},
		{
			name:    "exclamation mark and extra spaces",
			comment: "  ! kraftctl:ignore   log-dir-in-tmp",
			ignored: true,
		},
		{name: "all rules", comment: "## kraftctl:ignore * all of it", ignored: true, reason: "all of it"},
		{name: "another rule", comment: "# kraftctl:ignore log-dir-relative other"},
		{name: "in a value", comment: "acme.note=kraftctl:ignore log-dir-in-tmp no comment"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := checkDevFile(test.comment+"\n"+tmpDirConfig, nil)
			if ignored := !hasFinding(report, "log-dir-in-tmp"); ignored != test.ignored {
				t.Fatalf("with the line %q, ignored = %t, want %t", test.comment, ignored, test.ignored)
			}
			if !test.ignored {
				return
			}
			if len(report.Suppressed) == 0 {
				t.Fatal("Suppressed is empty, want the ignored finding")
			}

			got := report.Suppressed[0]
			if got.By != "comment" {
				t.Errorf("By = %q, want %q", got.By, "comment")
			}
			if got.Reason != test.reason {
				t.Errorf("Reason = %q, want %q", got.Reason, test.reason)
			}
		})
	}
}

func TestMisspelledIgnoreCommentIsReported(t *testing.T) {
	report := checkDevFile("# kraftctl:ignore log-dir-in-temp it is a test\n"+
		"# kraftctl:ignore * why not\n"+tmpDirConfig, nil)
	want := `dev/a.properties: kraftctl:ignore has no effect: unknown rule "log-dir-in-temp"; ` +
		`did you mean log-dir-in-tmp?`
	if !slices.Equal(report.Notes, []string{want}) {
		t.Errorf("Notes = %q, want only %q", report.Notes, want)
	}
}

func TestSettingsChangeFindings(t *testing.T) {
	const file = `kafka-version: "3.9"
profile: production
severities:
  unknown-key: error
  removed-key: off
ignore:
  - {rule: log-dir-in-tmp, path: dev/*, reason: tests}
`
	settings, err := validate.ParseSettings([]byte(file))
	if err != nil {
		t.Fatalf("ParseSettings(%q): %v", file, err)
	}
	if want := "3.9"; settings.KafkaVersion != want {
		t.Errorf("KafkaVersion = %q, want %q", settings.KafkaVersion, want)
	}
	if settings.Profile != "production" {
		t.Errorf("Profile = %q, want %q", settings.Profile, "production")
	}

	report := checkDevFile(tmpDirConfig+"log.message.format.version=3.0\n", settings)
	if got := strings.Join(summarizeFindings(report), ", "); !strings.Contains(got, "error unknown-key") {
		t.Errorf("got findings %q, want unknown-key as an error", got)
	}

	for _, slug := range []string{"log-dir-in-tmp", "removed-key"} {
		if hasFinding(report, slug) {
			t.Errorf("%s is reported, want it suppressed", slug)
		}
	}
}

func TestParseSettingsErrors(t *testing.T) {
	tests := []struct {
		name    string
		input   string
		wantErr string
	}{
		{name: "invalid severity", input: "severities: {unknown-key: bad}", wantErr: "no severity"},
		{name: "no rule", input: "ignore: [{path: dev/*}]", wantErr: `must have the form "- rule: RULE"`},
		{name: "unknown key", input: "severity: {unknown-key: error}", wantErr: `unknown key "severity"`},
		{name: "ignore is no list", input: "ignore: 7", wantErr: "line 1: ignore must be a list"},
		{name: "ignore lists names", input: "ignore: [unknown-key]", wantErr: `must have the form "- rule: RULE"`},
		{name: "severities is a list", input: "severities: [a]", wantErr: "severities must consist of"},
		{name: "file is a list", input: "- a", wantErr: "the file must consist of keys"},
		{name: "no boolean", input: "fail-on-unchecked: 7", wantErr: "must be true or false"},
		{name: "profile is a list", input: "profile: [a]", wantErr: "must be a single word"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := validate.ParseSettings([]byte(test.input))
			if err == nil || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("ParseSettings(%q) returned error %v, want one that contains %q",
					test.input, err, test.wantErr)
			}
		})
	}
}

func TestUnknownRuleMattersOnlyIfItCanFailTheJob(t *testing.T) {
	tests := []struct {
		input                    string
		failLevel                finding.Severity
		wantHarmless, wantHiding int
	}{
		{input: "ignore: [{rule: gone}, {rule: gone, path: a}]", failLevel: finding.Info, wantHarmless: 1},
		{input: "ignore: [{rule: '*'}, {rule: not-checked}, {rule: unknown-key}]", failLevel: finding.Info},
		{input: "severities: {gone: off}", failLevel: finding.Info, wantHarmless: 1},
		{input: "severities: {gone: info}", failLevel: finding.Info, wantHiding: 1},
		{input: "severities: {gone: warning}", failLevel: finding.Error, wantHarmless: 1},
		{input: "severities: {gone: warning}", failLevel: finding.Warning, wantHiding: 1},
		{input: "severities: {gone: error, unknown-key: error}", failLevel: finding.Error, wantHiding: 1},
		{input: "{severities: {gone: error}, ignore: [{rule: gone}]}", failLevel: finding.Error, wantHiding: 1},
	}
	for _, test := range tests {
		settings, err := validate.ParseSettings([]byte(test.input))
		if err != nil {
			t.Fatalf("ParseSettings(%q): %v", test.input, err)
		}
		harmless, hiding := settings.UnknownRules(test.failLevel)
		if len(harmless) != test.wantHarmless || len(hiding) != test.wantHiding {
			t.Errorf("UnknownRules(%s) for %q = %v, %v; want %d harmless rules and %d others",
				test.failLevel, test.input, harmless, hiding, test.wantHarmless, test.wantHiding)
		}
	}
}

func TestParseSettingsAcceptsEmptyFile(t *testing.T) {
	if _, err := validate.ParseSettings(nil); err != nil {
		t.Errorf("ParseSettings(nil) returned error %v, want none", err)
	}
}

func TestIgnoredPaths(t *testing.T) {
	wantIgnored := map[string]bool{
		"":                 true,
		"dev/*":            true,
		"./dev/*":          true,
		"dev":              true,
		"dev/":             true,
		"a.properties":     true,
		"*.properties":     true,
		"prod/*":           false,
		"dev/b.properties": false,
		"v":                false,
	}

	for pattern, want := range wantIgnored {
		settings := &validate.Settings{Ignores: []validate.Ignore{{Rule: "log-dir-in-tmp", Path: pattern}}}
		report := checkDevFile(tmpDirConfig, settings)
		if got := !hasFinding(report, "log-dir-in-tmp"); got != want {
			t.Errorf("pattern %q ignores dev/a.properties = %t, want %t", pattern, got, want)
		}
	}
}

func TestBaseline(t *testing.T) {
	report := checkDevFile(tmpDirConfig, nil)
	text := report.Baseline(path.Clean)
	if strings.Contains(string(text), "/tmp/x") {
		t.Fatalf("the baseline contains a configuration value:\n%s", text)
	}

	baseline, err := validate.ParseBaseline(text)
	if err != nil {
		t.Fatal(err)
	}

	t.Run("moved lines stay suppressed", func(t *testing.T) {
		moved := checkDevFile("# a line more\n"+tmpDirConfig+"num.oi.threads=1\n", nil)
		if stale := baseline.Apply(moved, path.Clean); len(stale) > 0 {
			t.Errorf("got stale entries %v, want none", stale)
		}
		if len(moved.Findings) != 1 {
			t.Fatalf("got findings %+v, want only the new one", moved.Findings)
		}
		if got := moved.Findings[0].Rule; got != "unknown-key" {
			t.Errorf("rule of the remaining finding = %q, want %q", got, "unknown-key")
		}
	})

	t.Run("fixed finding becomes stale", func(t *testing.T) {
		fixed := checkDevFile(strings.Replace(tmpDirConfig, "/tmp/x", "/data", 1), nil)
		stale := baseline.Apply(fixed, path.Clean)
		if len(stale) != 1 {
			t.Fatalf("got stale entries %v, want one", stale)
		}
		if got := stale[0].Rule; got != "log-dir-in-tmp" {
			t.Errorf("rule of the stale entry = %q, want %q", got, "log-dir-in-tmp")
		}
	})
}

func TestParseBaselineRejectsInvalidInput(t *testing.T) {
	inputs := []string{"", "[]", `{"version":2}`}
	for _, input := range inputs {
		if _, err := validate.ParseBaseline([]byte(input)); err == nil {
			t.Errorf("ParseBaseline(%q) succeeded, want an error", input)
		}
	}
}

// TestCommentInAnotherFile verifies that a comment suppresses the findings of its own
// file, even when the node is defined in another file.
func TestCommentInAnotherFile(t *testing.T) {
	files := memoryFS{
		"compose.yaml": "services: {k: {image: 'apache/kafka:4.1.0', env_file: k.env}}\n",
		"k.env":        "# kraftctl:ignore unknown-key for our plugin\nKAFKA_NUM_NETWERK_THREADS=3\n",
	}

	found, err := find.Sources(files.fs(), nil, nil, []string{"."})
	if err != nil {
		t.Fatal(err)
	}

	report := validate.Check(found.Sources, validate.Options{Release: release.V4_3})
	if hasFinding(report, "unknown-key") {
		t.Errorf("got findings %+v, want no unknown-key", report.Findings)
	}
	if len(report.Suppressed) != 1 {
		t.Fatalf("Suppressed = %+v, want one finding", report.Suppressed)
	}
	if got := report.Suppressed[0].File; got != "k.env" {
		t.Errorf("file of the suppressed finding = %q, want %q", got, "k.env")
	}
}
