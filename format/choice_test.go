package format_test

import (
	"bufio"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// formatRun is a recorded run of `kafka-storage format`; see testdata/storage/ORIGIN.md.
type formatRun struct {
	ID, Area, Version string
	Args              []string
	Files             map[string]string
	Expected          struct {
		Exit           int
		Stdout, Stderr string
	}
}

// choice reads what a run asks for; ok is false when it is about more than a version and levels.
func (c *formatRun) choice() (req format.Request, ok bool) {
	if len(c.Args) < 5 || c.Args[0] != "format" || c.Args[1] != "-c" || c.Args[3] != "-t" || c.Area != "release" && c.Area != "feature" {
		return req, false
	}
	args := c.Args[5:]
	for ; len(args) > 1; args = args[2:] {
		switch args[0] {
		case "-f":
			req.Features = append(req.Features, args[1])
		case "-r":
			req.ReleaseVersion = pointer(args[1])
		default:
			return req, false
		}
	}
	return req, len(args) == 0
}

var (
	chosenVersion = regexp.MustCompile(`with metadata\.version (\S+)\.\n`)
	chosenLevel   = regexp.MustCompile(`FeatureLevelRecord\(name='([^']+)', featureLevel=(\d+)\)`)
)

// levels are the levels of a plan as Kafka's tool prints them.
func levels(plan *format.Plan) string {
	var text strings.Builder
	for _, r := range plan.Records {
		if level, ok := r.(*metadata.FeatureLevelRecord); ok {
			fmt.Fprintf(&text, "%s=%d ", level.Name, level.FeatureLevel)
		}
	}
	return text.String()
}

// TestChoice compares the metadata.version and the levels that a plan settles on with those of the real tool of each release.
func TestChoice(t *testing.T) {
	file, err := os.Open("../testdata/storage/cases.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	chosen, refused := map[release.Release]int{}, 0
	dir := t.TempDir()
	for runs := json.NewDecoder(bufio.NewReader(unzipped)); runs.More(); {
		var c formatRun
		if err := runs.Decode(&c); err != nil {
			t.Fatal(err)
		}
		req, ok := c.choice()
		if !ok {
			continue
		}
		if req.Release, err = release.Parse(c.Version); err != nil {
			t.Fatal(err)
		}
		text := strings.ReplaceAll(c.Files["c.properties"], "@DIR@", dir)
		verdict := config.Check([]byte(text), config.Options{File: "c.properties", Release: req.Release})
		if req.Node = verdict.Node; verdict.Refusal != nil {
			continue
		}
		req.ClusterID = testCluster
		if c.compare(t, req) {
			chosen[req.Release]++
		} else {
			refused++
		}
	}
	if len(chosen) < 12 || refused < 100 {
		t.Errorf("choices of %v and %d refusals were compared", chosen, refused)
	}
}

// compare plans what the run asked for, and reports whether it was accepted.
func (c *formatRun) compare(t *testing.T, req format.Request) (accepted bool) {
	t.Helper()
	plan, err := format.NewPlan(seeded(req))
	if c.Expected.Exit != 0 {
		var refusal *fault.Error
		if !errors.As(err, &refusal) {
			t.Errorf("%s %q: %v; want %s", c.ID, c.Args, err, c.Expected.Stderr)
		}
		return false
	}
	version := chosenVersion.FindStringSubmatch(c.Expected.Stdout)
	if err != nil || version == nil || version[1] != plan.MetadataVersion.Name {
		t.Errorf("%s %q: metadata.version %s, %v; want %q", c.ID, c.Args, plan.MetadataVersion.Name, err, version)
	}
	want := ""
	for _, level := range chosenLevel.FindAllStringSubmatch(c.Expected.Stdout, -1) {
		want += level[1] + "=" + level[2] + " "
	}
	if got := levels(plan); want != "" && got != want {
		t.Errorf("%s %q: levels %s; want %s", c.ID, c.Args, got, want)
	}
	return true
}
