package validate_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// TestFindingsPointToTheOriginal verifies that findings in generated properties point to
// the manifest, and that syntax rules skip such properties.
func TestFindingsPointToTheOriginal(t *testing.T) {
	src := validate.Source{
		Path: "compose.yaml#kafka", Text: []byte("process.roles=broker,controller\nlog.dirs=/tmp/x\nlog.dirs=/tmp/y\n"),
		Container: manifest.Node{Lines: []finding.Place{
			{File: "compose.yaml", Line: 7, Column: 9},
			{File: "compose.yaml", Line: 8, Column: 9},
			{File: "compose.yaml", Line: 9, Column: 9, Excerpt: "KAFKA_LOG_DIRS: /tmp/y"},
		}},
	}

	report := validate.Check([]validate.Source{src}, validate.Options{Release: release.V4_3})
	found := false
	for _, f := range report.Findings {
		if f.File != "compose.yaml" || f.Line < 7 || f.Edit != nil {
			t.Errorf("got finding %+v, want one in compose.yaml from line 7 on, without an edit", f)
		}
		found = found || f.Rule == "log-dir-in-tmp" && f.Line == 9 && f.Excerpt != ""
	}
	if !found || hasFinding(report, "duplicate-key") {
		t.Errorf("got findings %+v, want log-dir-in-tmp on line 9 and no duplicate-key", report.Findings)
	}
}

// TestOrderDoesNotMatter verifies that the order of sources does not affect the findings.
func TestOrderDoesNotMatter(t *testing.T) {
	sources := generateFleet(200)
	opts := validate.Options{Release: release.V4_3, Profile: validate.Production}
	want := validate.Check(sources, opts).Findings

	slices.Reverse(sources)
	if got := validate.Check(sources, opts).Findings; !reflect.DeepEqual(got, want) {
		t.Errorf("findings for the reversed sources:\n%+v\nwant:\n%+v", got, want)
	}
}

func TestUpgrade(t *testing.T) {
	to := release.V4_3
	text := broker + "zookeeper.session.timeout.ms=1\nlog.segment.bytes=1000\nnum.netwrok.threads=3\n"
	report := validate.Check([]validate.Source{{Path: "a", Text: []byte(text)}},
		validate.Options{Release: release.V3_9, Partial: true, UpgradeTo: &to})
	if report.Upgrade == nil || report.Release != release.V3_9 || report.Upgrade.To != to {
		t.Fatalf("got report %+v, want an upgrade from 3.9 to %s", report, to)
	}

	var rules []string
	for _, f := range report.Upgrade.Findings {
		rules = append(rules, f.Rule)
	}
	if got := strings.Join(rules, " "); got != "kafka-rejects" { // the other findings exist in 3.9
		t.Errorf("the upgrade adds the findings %q, want kafka-rejects", got)
	}

	changed := false
	for _, d := range report.Upgrade.Defaults {
		changed = changed || d.Key == "num.recovery.threads.per.data.dir" && d.From == "1" && d.To == "2"
	}
	if !changed {
		t.Errorf("got changed defaults %+v, want num.recovery.threads.per.data.dir from 1 to 2",
			report.Upgrade.Defaults)
	}
}

// TestSecretsAreNotShown verifies that no message, excerpt or edit contains a secret.
func TestSecretsAreNotShown(t *testing.T) {
	const secret = "hunter2"
	text := "process.roles=broker\nssl.keystore.password=" + secret + "\nssl.keystore.password=" + secret + " # x\n" +
		"listener.name.NOPE.sasl.jaas.config=x required password=\\\n  " + secret + ";\nacme.api.token=\"" + secret +
		"\"\n" +
		"num.io.threads=8\\\nssl.key.password=" + secret + "\ndelegation.token.secret.key=" + secret +
		"\nssl.truststore.password=${" + secret + "}\n" +
		"ssl.keystore.pasword=" + secret + "\nlistener.name.nope.ssl.kye.pasword=" + secret + "\n"
	files := []exampleFile{
		{Name: "a.properties", Text: text},
		{Name: "b.properties", Text: strings.ReplaceAll(text, secret, "other")},
	}
	report := checkFiles(t, files, validate.Options{Release: release.V4_3, Profile: validate.Production})
	for _, f := range report.Findings {
		shown := f.Message + f.Excerpt + f.Fix
		if f.Edit != nil {
			shown += f.Edit.Text
		}

		for _, r := range f.Related {
			shown += r.Message + r.Excerpt
		}
		if strings.Contains(shown, secret) {
			t.Errorf("%s shows a secret: %s", f.Rule, shown)
		}
	}

	for _, f := range report.Files {
		if f.Kafka.Accepted || strings.Contains(f.Kafka.Error+f.Kafka.Hint, secret) {
			t.Errorf("the verdict shows a secret: %+v", f.Kafka)
		}
	}
	if !hasFinding(report, "delegation-secret-differs") || !hasFinding(report, "duplicate-key") {
		t.Errorf("got findings %v, want delegation-secret-differs and duplicate-key", summarizeFindings(report))
	}
}

// FuzzCheck verifies that no input causes a panic, and that every finding has a valid location.
func FuzzCheck(f *testing.F) {
	for _, rule := range validate.Rules() {
		for _, file := range filesOf(rule.Bad) {
			f.Add(file.Text, controller, byte(rule.Until))
		}
	}

	f.Fuzz(func(t *testing.T, a, b string, rel byte) {
		sources := []validate.Source{{Path: "a", Text: []byte(a)}, {Path: "b", Text: []byte(b)}}
		at := release.Release(int(rel) % len(release.All()))
		report := validate.Check(sources, validate.Options{
			Release: at, Profile: validate.Production,
			Metas: []validate.Meta{{Path: "m", Text: []byte(b), Owner: "a"}, {Path: "n", Text: []byte(a), Owner: "b"}},
		})
		maxLines := func(s string) int { return strings.Count(s, "\n") + strings.Count(s, "\r") + 1 }
		lines := map[string]int{"a": maxLines(a), "b": maxLines(b)}
		lines["m"] = lines["b"]
		lines["n"] = lines["a"]
		for _, f := range report.Findings {
			if f.Line < 1 || f.Line > lines[f.File] || f.Message == "" {
				t.Errorf("got finding %+v, want a message and a line within the file", f)
			}
		}
	})
}

func TestNonASCIINamesTheCharacter(t *testing.T) {
	report := validate.Check([]validate.Source{{Path: "a", Text: []byte("broker.rack=zürich\n")}},
		validate.Options{Release: release.V4_3, Partial: true})
	for _, f := range report.Findings {
		if f.Rule == "non-ascii" && strings.Contains(f.Message, "contains the non-ASCII character U+00FC") {
			return
		}
	}

	t.Errorf("got findings %+v, want non-ascii for U+00FC", report.Findings)
}
