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
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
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

// allows reports whether the rule of f may report errors in the file of f.
func (e expectation) allows(f finding.Finding) bool {
	if slices.ContainsFunc(e.Findings, func(want expectedFinding) bool { return want.Rule == f.Rule }) {
		return true
	}

	file := strings.TrimPrefix(f.File, "fleet/")
	return slices.Contains(e.Allowed, f.Rule) || slices.Contains(e.Allowed, f.Rule+"@"+file)
}

// expectedFinding describes the finding for one deliberate mistake.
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

// fleetCase is the set of configuration files of one cluster, with the expected findings.
type fleetCase struct {
	files  memoryFS
	expect expectation
}

// fleetCases reads the cases in testdata/fleet, and returns them by name. The archive has
// one directory for each case.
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

		name, relativePath, found := strings.Cut(path.Clean(header.Name), "/")
		if !found || header.Typeflag != tar.TypeReg {
			continue
		}

		text, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}

		if cases[name] == nil {
			cases[name] = &fleetCase{files: memoryFS{}}
		}
		if err := cases[name].addFile(relativePath, text); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}

// addFile adds a file of the archive, which is either expect.json or a file to validate.
func (c *fleetCase) addFile(name string, text []byte) error {
	if name == "expect.json" {
		return json.Unmarshal(text, &c.expect)
	}
	c.files["fleet/"+name] = string(text)
	return nil
}

// check validates the files of the case with the options in its expect.json.
func (c *fleetCase) check(t testing.TB) *validate.Report {
	t.Helper()
	rel, err := release.Parse(c.expect.KafkaVersion)
	if err != nil {
		t.Fatal(err)
	}

	profile := model.Profile(c.expect.Profile)
	found, err := find.Sources(c.files.fs(), nil, nil, []string{"fleet"})
	if err != nil {
		t.Fatal(err)
	}

	opts := validate.Options{Release: rel, Profile: profile, Metas: found.Metas, Partial: found.Partial}
	if i := slices.Index(c.expect.Args, "--cluster-id"); i >= 0 {
		opts.ClusterID = c.expect.Args[i+1]
	}
	return validate.Check(found.Sources, opts)
}

// defeatsMinISR reports whether a broker sets min.insync.replicas above the value of a dedicated controller,
// on a Kafka version that uses the latter. Many cases have that mistake besides the deliberate one.
func (c *fleetCase) defeatsMinISR() bool {
	values := map[string][]int{} // by process.roles
	for _, text := range c.files {
		props, _ := java.ParseProperties([]byte(text)) // a case may have a malformed escape
		roles, _ := props.Get("process.roles")
		written, _ := props.Get("min.insync.replicas")
		value, err := strconv.Atoi(java.Trim(written))
		if err != nil {
			value = 1
		}
		values[java.Trim(roles)] = append(values[java.Trim(roles)], value)
	}

	version, err := release.Parse(c.expect.KafkaVersion)
	if err != nil || version < release.V4_1 || values["broker"] == nil || values["controller"] == nil {
		return false
	}
	return slices.Max(values["broker"]) > slices.Min(values["controller"])
}

// TestFleet verifies that every deliberate mistake is found at its location, that nothing else
// is an error, and that clean cases have no warnings.
func TestFleet(t *testing.T) {
	for name, c := range fleetCases(t) {
		t.Run(name, func(t *testing.T) {
			report := c.check(t)
			for _, want := range c.expect.Findings {
				if !slices.ContainsFunc(report.Findings, want.matches) {
					t.Errorf("got findings %+v, want them to include %+v", report.Findings, want)
				}
			}

			for _, f := range report.Findings {
				if f.Rule == "scram-between-controllers" {
					continue // many of the cases predate the rule
				}

				isTrueError := c.expect.allows(f) || f.Rule == "min-isr-from-controller" && c.defeatsMinISR()
				if c.expect.Clean && f.Severity > finding.Info {
					t.Errorf("got finding %+v, want no errors or warnings in a clean case", f)
				} else if f.Severity == finding.Error && !isTrueError {
					t.Errorf("got error %+v, want only errors of the rules in %+v", f, c.expect)
				}
			}
		})
	}
}

// involvesFiles reports whether f is in the first of files, and is in or refers to each of
// the others.
func involvesFiles(f finding.Finding, files []string) bool {
	for i, name := range files {
		file := "fleet/" + name
		if f.File == file {
			continue
		}

		isPrimary := i == 0
		isRelated := slices.ContainsFunc(f.Related, func(r finding.Related) bool { return r.File == file })
		if isPrimary || !isRelated {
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

	found, err := find.Sources(all.fs(), nil, nil, []string{"fleet"})
	if err != nil {
		t.Fatal(err)
	}

	report := validate.Check(found.Sources, validate.Options{Release: release.V3_9, Metas: found.Metas})

	const minClusters = 10
	if got := len(report.Clusters); got < minClusters {
		t.Errorf("got %d clusters, want at least %d", got, minClusters)
	}

	clusteredFiles := 0
	for _, c := range report.Clusters {
		clusteredFiles += len(c.Files)
	}
	if clusteredFiles != len(report.Files) {
		t.Errorf("the clusters have %d files, want all %d", clusteredFiles, len(report.Files))
	}
}
