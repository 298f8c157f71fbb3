package format_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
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
	ID       string
	Area     string // the subject of the run, such as "feature"
	Version  string // the Kafka version
	Args     []string
	Files    map[string]string // the content of the input files, by name
	Expected struct {
		Exit   int
		Stdout string
		Stderr string
	}
}

// request returns the request that corresponds to the run, with its log directories under
// dir. ok is false unless the run tests the choice of the metadata.version and the feature
// levels.
func (run *formatRun) request(t *testing.T, dir string) (req format.Request, ok bool) {
	t.Helper()
	req, ok = run.parseLevelFlags()
	if !ok {
		return format.Request{}, false
	}

	r, err := release.Parse(run.Version)
	if err != nil {
		t.Fatalf("%s: %v", run.ID, err)
	}
	properties := strings.ReplaceAll(run.Files["c.properties"], "@DIR@", dir)
	verdict := config.Check([]byte(properties), config.Options{File: "c.properties", Release: r})
	if verdict.Refusal != nil {
		return format.Request{}, false // Kafka rejects the configuration before it chooses any level.
	}

	req.Release = r
	req.Node = verdict.Node
	req.ClusterID = testCluster
	return req, true
}

// parseLevelFlags returns a request that has only the run's --feature and --release-version
// values. ok is false if the run has another subject or uses other optional flags.
func (run *formatRun) parseLevelFlags() (req format.Request, ok bool) {
	if run.Area != "release" && run.Area != "feature" {
		return format.Request{}, false
	}
	options, ok := formatOptions(run.Args)
	if !ok || len(options)%2 != 0 {
		return format.Request{}, false
	}

	// Both relevant flags take a value: -f is --feature, and -r is --release-version.
	for pair := range slices.Chunk(options, 2) {
		flag := pair[0]
		value := pair[1]
		switch flag {
		case "-f":
			req.Features = append(req.Features, value)
		case "-r":
			req.ReleaseVersion = &value
		default:
			return format.Request{}, false
		}
	}
	return req, true
}

// formatOptions returns the arguments that follow "format -c FILE -t CLUSTER_ID". ok is
// false if args does not begin that way.
func formatOptions(args []string) (options []string, ok bool) {
	const anyValue = "*"
	prefix := []string{"format", "-c", anyValue, "-t", anyValue}
	if len(args) < len(prefix) {
		return nil, false
	}
	for i, want := range prefix {
		if want != anyValue && args[i] != want {
			return nil, false
		}
	}
	return args[len(prefix):], true
}

// These patterns extract the choices of kafka-storage from its output.
var (
	// Matches "with metadata.version 3.9-IV0." at the end of a line.
	chosenVersion = regexp.MustCompile(`with metadata\.version (?P<version>\S+)\.\n`)
	// Matches "FeatureLevelRecord(name='group.version', featureLevel=1)".
	chosenLevel = regexp.MustCompile(`FeatureLevelRecord\(name='(?P<name>[^']+)', featureLevel=(?P<level>\d+)\)`)
)

// printedLevels returns the NAME=LEVEL pairs in the output of kafka-storage.
func printedLevels(stdout string) []string {
	var levels []string
	for _, match := range chosenLevel.FindAllStringSubmatch(stdout, -1) {
		name := match[chosenLevel.SubexpIndex("name")]
		level := match[chosenLevel.SubexpIndex("level")]
		levels = append(levels, name+"="+level)
	}
	return levels
}

// plannedLevels returns the NAME=LEVEL pairs of the plan's bootstrap records.
func plannedLevels(plan *format.Plan) []string {
	var levels []string
	for _, record := range plan.Records {
		if level, ok := record.(*metadata.FeatureLevelRecord); ok {
			levels = append(levels, fmt.Sprintf("%s=%d", level.Name, level.FeatureLevel))
		}
	}
	return levels
}

// TestChosenLevelsMatchKafka verifies that the chosen metadata.version and feature levels
// match those of kafka-storage.
func TestChosenLevelsMatchKafka(t *testing.T) {
	acceptedReleases := map[release.Release]bool{}
	rejectedRuns := 0
	dir := t.TempDir()
	for _, run := range readRuns[formatRun](t, "../testdata/storage/cases.jsonl.gz") {
		req, ok := run.request(t, dir)
		if !ok {
			continue
		}

		if run.Expected.Exit == 0 {
			acceptedReleases[req.Release] = true
			t.Run(run.ID, func(t *testing.T) { run.checkAccepted(t, req) })
		} else {
			rejectedRuns++
			t.Run(run.ID, func(t *testing.T) { run.checkRejected(t, req) })
		}
	}

	// Guard against filters that skip most of the recording.
	const (
		minReleases     = 12
		minRejectedRuns = 100
	)
	if len(acceptedReleases) < minReleases {
		t.Errorf("compared accepted runs of %d versions, want at least %d", len(acceptedReleases), minReleases)
	}
	if rejectedRuns < minRejectedRuns {
		t.Errorf("compared %d rejected runs, want at least %d", rejectedRuns, minRejectedRuns)
	}
}

// checkRejected verifies that NewPlan rejects req, as Kafka did.
func (run *formatRun) checkRejected(t *testing.T, req format.Request) {
	t.Helper()
	_, err := format.NewPlan(seeded(req))
	if _, ok := errors.AsType[*fault.Error](err); !ok {
		t.Errorf("%q: error = %v, want a refusal like %q", run.Args, err, run.Expected.Stderr)
	}
}

// checkAccepted verifies that the plan for req has the levels that Kafka printed.
func (run *formatRun) checkAccepted(t *testing.T, req format.Request) {
	t.Helper()
	plan, err := format.NewPlan(seeded(req))
	if err != nil {
		t.Fatalf("%q: NewPlan: %v", run.Args, err)
	}

	match := chosenVersion.FindStringSubmatch(run.Expected.Stdout)
	if match == nil {
		t.Fatalf("recorded output has no metadata.version: %q", run.Expected.Stdout)
	}
	wantVersion := match[chosenVersion.SubexpIndex("version")]
	if got := plan.MetadataVersion.Name; got != wantVersion {
		t.Errorf("%q: metadata.version = %s, want %s", run.Args, got, wantVersion)
	}

	want := printedLevels(run.Expected.Stdout)
	if len(want) == 0 {
		return // This run did not print its bootstrap records.
	}
	if got := plannedLevels(plan); !slices.Equal(got, want) {
		t.Errorf("%q: levels = %q, want %q", run.Args, got, want)
	}
}
