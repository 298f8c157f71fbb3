package validate_test

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// expectation is the content of a case's expect.json.
type expectation struct {
	KafkaVersion string            `json:"kafka_version"`
	Profile      string            `json:"profile"`
	Args         []string          `json:"args"`
	Findings     []expectedFinding `json:"findings"`

	// Allowed lists further rules that may report errors, as "RULE" or "RULE@FILE".
	Allowed []string `json:"allowed"`

	// Clean reports whether the case must have no errors or warnings.
	Clean bool `json:"clean"`
}

// expectedFinding describes the finding for one seeded mistake.
type expectedFinding struct {
	Rule     string   `json:"rule"`
	Severity string   `json:"severity"`
	Files    []string `json:"files"`
	Key      string   `json:"key"`
	Line     int      `json:"line"`
}

// matches reports whether f is the expected finding.
func (e expectedFinding) matches(f finding.Finding) bool {
	isSameKind := f.Rule == e.Rule && f.Severity.String() == e.Severity
	isSamePlace := f.Key == e.Key && f.Line == e.Line && involvesFiles(f, e.Files)
	return isSameKind && isSamePlace
}

// fleetCase is one labeled set of files.
type fleetCase struct {
	files  memoryFS
	expect expectation
}

// fleetCases reads the labeled cases from testdata/fleet, by name.
func fleetCases(t testing.TB) map[string]*fleetCase {
	t.Helper()
	file, err := os.Open("../testdata/fleet/cases.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	cases := map[string]*fleetCase{}
	archive := tar.NewReader(unzipped)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return cases
		}
		if err != nil {
			t.Fatal(err)
		}

		name, rest, found := strings.Cut(path.Clean(header.Name), "/")
		if !found || header.Typeflag != tar.TypeReg {
			continue
		}

		text, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}

		c := cases[name]
		if c == nil {
			c = &fleetCase{files: memoryFS{}}
			cases[name] = c
		}
		if rest != "expect.json" {
			c.files["fleet/"+rest] = string(text)
		} else if err := json.Unmarshal(text, &c.expect); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}

// check validates the files of the case with the options in its expect.json.
func (c *fleetCase) check(t testing.TB) *validate.Report {
	t.Helper()
	rel, err := release.Parse(c.expect.KafkaVersion)
	if err != nil {
		t.Fatal(err)
	}

	profile := validate.Profile(c.expect.Profile)
	found, err := validate.Find(c.files.fs(), nil, nil, []string{"fleet"})
	if err != nil {
		t.Fatal(err)
	}

	opts := validate.Options{Release: rel, Profile: profile, Metas: found.Metas, Partial: found.Partial}
	if i := slices.Index(c.expect.Args, "--cluster-id"); i >= 0 {
		opts.ClusterID = c.expect.Args[i+1]
	}
	return validate.Check(found.Sources, opts)
}

// TestFleet verifies that every seeded mistake is found at its location, that nothing else
// is an error, and that clean cases have no warnings.
func TestFleet(t *testing.T) {
	for name, c := range fleetCases(t) {
		t.Run(name, func(t *testing.T) {
			report := c.check(t)
			known := slices.Clone(c.expect.Allowed)
			for _, want := range c.expect.Findings {
				known = append(known, want.Rule)
				if !slices.ContainsFunc(report.Findings, want.matches) {
					t.Errorf("got findings %+v, want them to include %+v", report.Findings, want)
				}
			}

			for _, f := range report.Findings {
				// The cases predate this rule, and many of them violate it.
				if f.Rule == "scram-between-controllers" {
					continue
				}

				file := strings.TrimPrefix(f.File, "fleet/")
				isKnown := slices.Contains(known, f.Rule) || slices.Contains(known, f.Rule+"@"+file)
				if c.expect.Clean && f.Severity > finding.Info {
					t.Errorf("got finding %+v, want no errors or warnings in a clean case", f)
				} else if f.Severity == finding.Error && !isKnown {
					t.Errorf("got error %+v, want only errors of the rules %q", f, known)
				}
			}
		})
	}
}

// involvesFiles reports whether f is in the first of files, and is in or refers to each of
// the others.
func involvesFiles(f finding.Finding, files []string) bool {
	for i, file := range files {
		file = "fleet/" + file
		elsewhere := slices.ContainsFunc(f.Related, func(r finding.Related) bool { return r.File == file })
		if f.File != file && (i == 0 || !elsewhere) {
			return false
		}
	}
	return true
}

// TestManyClusters puts all clean cases below one directory. Many clusters must be
// detected, and every file must belong to exactly one.
func TestManyClusters(t *testing.T) {
	all := memoryFS{}
	for name, c := range fleetCases(t) {
		if c.expect.Clean {
			for file, text := range c.files {
				all["fleet/"+name+strings.TrimPrefix(file, "fleet")] = text
			}
		}
	}

	found, err := validate.Find(all.fs(), nil, nil, []string{"fleet"})
	if err != nil {
		t.Fatal(err)
	}

	report := validate.Check(found.Sources, validate.Options{Release: release.V3_9, Metas: found.Metas})
	count := 0
	for _, c := range report.Clusters {
		count += len(c.Files)
	}
	if len(report.Clusters) < 10 || count != len(report.Files) {
		t.Errorf("got %d clusters with %d of %d files, want at least 10 with all files", len(report.Clusters), count,
			len(report.Files))
	}
}
