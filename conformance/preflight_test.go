//go:build conformance

package conformance

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The verdicts on whether a Kafka version can start on a directory.
const (
	verdictLoads       = survey.Loads
	verdictIgnores     = survey.LoadsIgnoring // Kafka starts, but without the formatted SCRAM users
	verdictDoesNotLoad = survey.Fails
)

// preflightDir describes how to prepare a directory on which several Kafka versions are
// started.
type preflightDir struct {
	formatFor string   // Kafka version for which the directory is formatted
	args      []string // additional arguments of format
	dynamic   bool     // the quorum is dynamic
	hasUser   bool     // the directory is formatted with the SCRAM user alice

	// byKafka selects Kafka's own tool. For an older metadata.version, only that tool writes the
	// layout of Kafka 4.4.
	byKafka bool

	// runWith, if set, is a Kafka version that runs on the directory after it is formatted.
	runWith string
	// levels are the feature levels to downgrade to during that run.
	levels map[string]int16
	// snapshots makes the node write a snapshot after nearly every record, so that a
	// snapshot covers the records from before the downgrade.
	snapshots bool
}

// preflightDirs are the directories of TestPreflight, by name. In a name, "run" means that
// Kafka has run on the directory, "lowered" that its feature levels were then downgraded,
// and "covered" that a snapshot replaces the records from before the downgrade.
var preflightDirs = map[string]preflightDir{
	"4.4 formatted": {formatFor: "4.4.0", hasUser: true},
	"4.4 formatted at 4.2": {
		formatFor: "4.4.0",
		byKafka:   true,
		hasUser:   true,
		args:      []string{"--release-version", "4.2"},
	},
	"4.4 formatted and 4.2 run": {
		formatFor: "4.4.0",
		byKafka:   true,
		runWith:   "4.2.1",
		hasUser:   true,
		args:      []string{"--release-version", "4.2"},
	},
	"4.3 run": {formatFor: "4.3.1", runWith: "4.3.1", hasUser: true},
	"4.2 run lowered": {
		formatFor: "4.2.1",
		runWith:   "4.2.1",
		hasUser:   true,
		levels:    levelsOfKafka40,
	},
	"4.2 run lowered and covered": {
		formatFor: "4.2.1",
		runWith:   "4.2.1",
		hasUser:   true,
		levels:    levelsOfKafka40,
		snapshots: true,
	},
	"3.9 run lowered and covered": {
		formatFor: "3.9.2",
		runWith:   "3.9.2",
		hasUser:   true,
		levels:    map[string]int16{"metadata.version": 19},
		snapshots: true,
	},
	"3.9 run dynamic": {
		formatFor: "3.9.2",
		runWith:   "3.9.2",
		hasUser:   true,
		dynamic:   true,
		args:      []string{"--standalone"},
	},
	"3.6 run": {formatFor: "3.6.2", runWith: "3.6.2", hasUser: true},
	"3.3 run": {formatFor: "3.3.2", runWith: "3.3.2"},
	// Combinations of feature levels that no release selects by default.
	"4.4 run with share 2 at 4.3": {
		formatFor: "4.4.0",
		runWith:   "4.4.0",
		args:      []string{"--feature", "metadata.version=30", "--feature", "share.version=2"},
	},
	"4.3 run with transaction 2 at 3.9": {
		formatFor: "4.3.1",
		runWith:   "4.3.1",
		args:      []string{"--feature", "metadata.version=21", "--feature", "transaction.version=2"},
	},
}

// levelsOfKafka40 holds feature levels that Kafka 4.0 supports.
var levelsOfKafka40 = map[string]int16{
	"metadata.version":                 25,
	"share.version":                    0,
	"streams.version":                  0,
	"eligible.leader.replicas.version": 0,
}

// preflightPair is the name of a directory, the Kafka version that is started on it, and
// the expected verdict.
type preflightPair struct {
	dir     string // key in preflightDirs
	version string // Kafka version that is started
	verdict survey.Verdict

	// withoutBootstrap removes bootstrap.checkpoint before the start, as preflight advises.
	withoutBootstrap bool
}

var preflightPairs = []preflightPair{
	{dir: "4.4 formatted", version: newestVersion, verdict: verdictLoads},
	{dir: "4.4 formatted", version: "4.3.1", verdict: verdictIgnores},
	{dir: "4.4 formatted", version: "4.2.1", verdict: verdictDoesNotLoad},
	{dir: "4.4 formatted", version: "3.5.2", verdict: verdictIgnores},
	{dir: "4.4 formatted at 4.2", version: "4.2.1", verdict: verdictLoads},
	{dir: "4.4 formatted and 4.2 run", version: "4.3.1", verdict: verdictDoesNotLoad},
	{dir: "4.3 run", version: newestVersion, verdict: verdictLoads},
	{dir: "4.3 run", version: "4.2.1", verdict: verdictDoesNotLoad},
	{dir: "4.3 run", version: "3.9.2", verdict: verdictDoesNotLoad},
	{dir: "4.2 run lowered", version: "4.0.2", verdict: verdictDoesNotLoad},
	{dir: "4.2 run lowered and covered", version: "4.0.2", verdict: verdictLoads},
	{dir: "3.9 run lowered and covered", version: "3.7.2", verdict: verdictDoesNotLoad},
	{dir: "3.9 run lowered and covered", version: "3.7.2", verdict: verdictLoads, withoutBootstrap: true},
	{dir: "3.9 run lowered and covered", version: "3.8.1", verdict: verdictLoads},
	{dir: "3.9 run dynamic", version: "3.8.1", verdict: verdictDoesNotLoad},
	{dir: "3.9 run dynamic", version: "4.1.2", verdict: verdictLoads},
	{dir: "3.6 run", version: "3.5.2", verdict: verdictDoesNotLoad},
	{dir: "3.6 run", version: newestVersion, verdict: verdictLoads},
	{dir: "4.4 run with share 2 at 4.3", version: "4.3.1", verdict: verdictDoesNotLoad},
	{dir: "4.3 run with transaction 2 at 3.9", version: "3.9.2", verdict: verdictDoesNotLoad},
	{dir: "4.3 run with transaction 2 at 3.9", version: "4.0.2", verdict: verdictLoads},
	{dir: "3.3 run", version: newestVersion, verdict: verdictLoads},
	{dir: "3.3 run", version: "3.4.1", verdict: verdictLoads},
}

// TestPreflight verifies that preflight's verdict for a directory and a Kafka version
// matches a real start, and that Kafka logs the predicted message.
func TestPreflight(t *testing.T) {
	t.Parallel()
	requireKafka(t)
	groups := map[string][]preflightPair{}
	for _, p := range preflightPairs {
		groups[p.dir] = append(groups[p.dir], p)
	}
	for _, name := range sample(5, slices.Sorted(maps.Keys(groups))) {
		t.Run(name, func(t *testing.T) {
			beginParallel(t)
			dir := preflightDirs[name]
			template := dir.prepare(t)
			for _, p := range groups[name] {
				t.Run(fmt.Sprintf("%s without bootstrap %t", p.version, p.withoutBootstrap), func(t *testing.T) {
					p.check(t, &dir, template)
				})
			}
		})
	}
}

// TestPreflightJoining verifies that a joining controller starts even if it was formatted
// at a metadata version that its Kafka does not know. It fetches the log from the leader
// and never bootstraps one.
func TestPreflightJoining(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.1.2")
	leader := newNode(t, k, 1, combinedRoles)
	joiner := newNode(t, k, 2, "controller")
	dynamicQuorum(t, leader, joiner)
	leader.format(t, "--standalone")
	kraftctlFormatterFor("4.2.1")(t, joiner, "--no-initial-controllers").mustSucceed(t, "format")
	startAll(t, leader)
	runPreflight(t, joiner, "--config", joiner.conf).mustSucceed(t, "preflight")
	joiner.start(t)
	addVoter(t, leader, joiner)
	mustHaveVoters(t, leader.address(), 1, 2)
}

// prepare formats the directory, runs Kafka on it if requested, and returns the stopped node.
func (d *preflightDir) prepare(t *testing.T) *node {
	t.Helper()
	n := newNode(t, fetchKafka(t, cmp.Or(d.runWith, d.formatFor)), 1, combinedRoles)
	d.setQuorum(t, n)

	args := slices.Clone(d.args)
	if d.hasUser {
		args = append(args, "--add-scram", alice)
	}
	if d.byKafka {
		running := n.kafka
		n.kafka = fetchKafka(t, d.formatFor)
		formatWithKafka(t, n, args...).mustSucceed(t, "format")
		n.kafka = running
	} else {
		kraftctlFormatterFor(d.formatFor)(t, n, args...).mustSucceed(t, "format")
	}
	if d.runWith == "" {
		return n
	}

	if d.snapshots {
		n.set("metadata.log.max.record.bytes.between.snapshots", "1")
		n.writeConf(t)
	}
	startAll(t, n)
	createTopic(t, connect(t, n.address()), "greetings", 1)
	lowerLevels(t, n, d.levels)

	if d.snapshots {
		// Trigger one more snapshot, and give the node time to write it.
		createTopic(t, connect(t, n.address()), "covered", 1)
		time.Sleep(time.Second)
	}
	n.stop(t)
	return n
}

// setQuorum configures n as the only controller of the directory's kind of quorum.
func (d *preflightDir) setQuorum(t *testing.T, n *node) {
	t.Helper()
	if d.dynamic {
		dynamicQuorum(t, n)
		return
	}
	staticQuorum(t, n)
}

// lowerLevels downgrades feature levels, like "kafka-features downgrade".
func lowerLevels(t *testing.T, n *node, levels map[string]int16) {
	t.Helper()
	if len(levels) > 0 {
		updateLevels(t, n, levels, safeDowngrade)
	}
}

// The values of UpgradeType in an UpdateFeatures request.
const (
	featureUpgrade = 1
	safeDowngrade  = 2
)

// updateLevels sends an UpdateFeatures request, which must succeed.
func updateLevels(t *testing.T, n *node, levels map[string]int16, upgradeType int8) {
	t.Helper()
	request := kmsg.NewPtrUpdateFeaturesRequest()
	for name, level := range levels {
		update := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		update.Feature = name
		update.MaxVersionLevel = level
		update.UpgradeType = upgradeType
		request.FeatureUpdates = append(request.FeatureUpdates, update)
	}

	response, err := request.RequestWith(requestContext(t), connect(t, n.address()))
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		t.Fatalf("UpdateFeatures: %v", err)
	}
	for _, result := range response.Results {
		if err := kerr.ErrorForCode(result.ErrorCode); err != nil {
			t.Fatalf("UpdateFeatures %s: %v", result.Feature, err)
		}
	}
}

// check verifies preflight's verdict and a real start on a copy of template's directory.
func (p *preflightPair) check(t *testing.T, d *preflightDir, template *node) {
	n := newNode(t, fetchKafka(t, p.version), 1, combinedRoles)
	n.reusePorts(template)
	if d.dynamic && n.kafka.atLeast("3.9") {
		dynamicQuorum(t, n)
	} else {
		staticQuorum(t, n)
	}
	n.copyDirectoryFrom(t, template.logDir)
	if p.withoutBootstrap {
		if err := os.Remove(filepath.Join(n.logDir, "bootstrap.checkpoint")); err != nil {
			t.Fatal(err)
		}
	}

	predicted := runPreflight(t, n, "--output", "json")
	if got := preflightVerdict(predicted); got != p.verdict {
		t.Errorf("preflight predicts %s, want %s: %v", got, p.verdict, predicted)
	}
	surveyed := surveyDirectory(t, n)

	n.start(t)
	if got := n.waitForVerdict(t, d.hasUser); got != p.verdict {
		t.Errorf("starting Kafka %s has the outcome %s, want %s", p.version, got, p.verdict)
	}
	if n.proc.hasExited() {
		mustPredictLog(t, surveyed, n)
	} else {
		mustPredictFeatures(t, surveyed, n)
	}
	n.stop(t)
}

// runPreflight runs preflight on the node's log directory, for the node's release.
func runPreflight(t *testing.T, n *node, args ...string) commandResult {
	t.Helper()
	args = append([]string{"preflight", n.logDir, "--kafka-version", n.kafka.version}, args...)
	return runCommand(t, n.dir, kraftctl(t), args...)
}

// preflightVerdict classifies preflight's JSON report on one node. It returns "" if the command failed.
func preflightVerdict(r commandResult) survey.Verdict {
	switch {
	case r.code == exitOK:
		return verdictLoads
	case r.code != exitProblem:
		return ""
	case strings.Contains(r.stdout, `"has-errors"`):
		return verdictIgnores
	default:
		return verdictDoesNotLoad
	}
}

// surveyDirectory returns the facts on which preflight's findings about the node's log are based.
func surveyDirectory(t *testing.T, n *node) *survey.Result {
	t.Helper()
	version, err := release.Parse(n.kafka.version)
	if err != nil {
		t.Fatal(err)
	}
	dirs, err := metalog.Find(os.DirFS(n.logDir), ".", n.logDir)
	if err != nil || len(dirs) != 1 {
		t.Fatalf("metalog.Find(%s) = %v, %v; want one directory", n.logDir, dirs, err)
	}
	surveyed, _, err := survey.Take(dirs[0].Log, survey.Options{Release: version})
	if err != nil {
		t.Fatal(err)
	}
	return surveyed
}

// waitForVerdict waits until the node is ready or has exited, and returns the matching verdict.
// hasUser reports whether the directory was formatted with a SCRAM user.
func (n *node) waitForVerdict(t *testing.T, hasUser bool) survey.Verdict {
	t.Helper()
	var exited bool
	eventually(t, "the node is ready or has exited", func() error {
		exited = n.proc.hasExited()
		if exited {
			return nil
		}
		return pingBroker(n.address())
	})

	if exited {
		return verdictDoesNotLoad
	}
	if hasUser && len(describeFeaturesAndUsers(t, n.address()).Users) == 0 {
		return verdictIgnores
	}
	return verdictLoads
}

// mustPredictFeatures compares the survey with the feature levels of a running node.
func mustPredictFeatures(t *testing.T, r *survey.Result, n *node) {
	t.Helper()
	want := map[string]int16{}
	for _, f := range r.Features {
		want[f.Name] = f.Level
	}
	if got := finalizedFeatures(t, n.address()); !maps.Equal(got, want) {
		t.Errorf("the features are %v, the survey has %v", got, want)
	}
}

// mustPredictLog checks that an obstacle predicts the exit of the node. If the first such
// obstacle quotes messages of Kafka, the node must have logged one of them.
func mustPredictLog(t *testing.T, r *survey.Result, n *node) {
	t.Helper()
	for _, f := range r.Obstacles {
		if f.Effect != survey.Stops {
			continue
		}
		if len(f.Log) > 0 && !slices.ContainsFunc(f.Log, n.logContains) {
			t.Errorf("the log of %s has none of\n  %s", n.kafka.version, strings.Join(f.Log, "\n  "))
		}
		return
	}
	t.Error("the survey has no obstacle that stops the node")
}
