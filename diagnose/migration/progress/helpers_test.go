package progress_test

import (
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/migration/progress"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

// Files of a real migration in the corpus, which holds files recorded from Kafka clusters.
const (
	corpusRoot = "zk-migration/3.9.2/"

	// The configuration of broker 1 before, during and after its migration.
	zkBroker        = corpusRoot + "broker1.stage1-zk.properties"
	migratingBroker = corpusRoot + "broker1.stage2-migrating.properties"
	kraftBroker     = corpusRoot + "broker1.stage3-kraft.properties"

	// The configuration of controller 3000 with and without the migration settings.
	migratingController = corpusRoot + "controller3000.stage1to3-migration.properties"
	plainController     = corpusRoot + "controller3000.properties"

	// The log directory of controller 3000 at each stage.
	stage0 = corpusRoot + "controller3000-stage0-formatted"
	stage1 = corpusRoot + "controller3000-stage1-pre-migration"
	stage2 = corpusRoot + "controller3000-stage2-dual-write"
	stage3 = corpusRoot + "controller3000-stage3-kraft-broker"
	stage4 = corpusRoot + "controller3000-stage4-finalised"

	corpusClusterID     = "5T71ObZJSAOxEStSI3tGeg"
	corpusEncoderSecret = "lab-encoder-secret" // the value of password.encoder.secret
)

// Configuration lines that several tests add.
const (
	enableMigration  = "zookeeper.metadata.migration.enable=true"
	disableMigration = "zookeeper.metadata.migration.enable=false"
	zkAuthorizer     = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer"
	kraftAuthorizer  = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	ibpIs            = "inter.broker.protocol.version=" // followed by a version

	// These two lines declare a config provider, which resolves ${env:NAME} only on the node.
	envProvider      = "config.providers=env"
	envProviderClass = "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider"
)

// loadCorpus returns the files of the named corpus scenarios.
func loadCorpus(t testing.TB, scenarios ...string) fstest.MapFS {
	t.Helper()
	return corpus.Load(t, "../../../testdata/corpus", scenarios...)
}

// migrationCorpus returns the directories and configurations of a successful migration.
func migrationCorpus(t testing.TB) fstest.MapFS {
	t.Helper()
	return loadCorpus(t, "zk-migration")
}

// blockedCorpus returns the files of real migrations that went wrong.
func blockedCorpus(t testing.TB) fstest.MapFS {
	t.Helper()
	return corpus.Load(t, "testdata", "blocked")
}

// openLogs opens all metadata logs in dirs.
func openLogs(t testing.TB, fsys fs.FS, dirs ...string) []*metalog.Log {
	t.Helper()
	var logs []*metalog.Log
	for _, dir := range dirs {
		found, err := metalog.Find(fsys, dir, dir)
		if err != nil {
			t.Fatalf("Find(%q) failed: %v", dir, err)
		}
		if len(found) == 0 {
			t.Fatalf("Find(%q) found no log, want at least one", dir)
		}
		for _, location := range found {
			logs = append(logs, location.Log)
		}
	}
	return logs
}

// A configSpec is the path of a configuration file, followed by edits for readConfig.
// For example, {zkBroker, "-broker.id", "node.id=4"} replaces broker.id with node.id.
type configSpec []string

// readConfig reads a configuration file after applying edits. The edit "-key" removes a
// key, and any other edit is appended as a line.
func readConfig(t testing.TB, fsys fs.FS, name string, rel release.Release, edits ...string) *zkmigration.Config {
	t.Helper()
	text, err := fs.ReadFile(fsys, name)
	if err != nil {
		t.Fatal(err)
	}

	lines := strings.Split(string(text), "\n")
	for _, edit := range edits {
		if key, ok := strings.CutPrefix(edit, "-"); ok {
			lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, key+"=") })
		} else {
			lines = append(lines, edit)
		}
	}

	opts := config.Options{File: path.Base(name), Release: rel}
	parsed, err := zkmigration.ReadConfig([]byte(strings.Join(lines, "\n")), opts)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

// readConfigs reads configurations for Kafka 3.9.
func readConfigs(t testing.TB, fsys fs.FS, specs ...configSpec) []*zkmigration.Config {
	t.Helper()
	return readConfigsFor(t, fsys, release.V3_9, specs...)
}

// readConfigsFor reads configurations for the given Kafka release.
func readConfigsFor(t testing.TB, fsys fs.FS, rel release.Release, specs ...configSpec) []*zkmigration.Config {
	t.Helper()
	var configs []*zkmigration.Config
	for _, spec := range specs {
		name := spec[0]
		edits := spec[1:]
		configs = append(configs, readConfig(t, fsys, name, rel, edits...))
	}
	return configs
}

// zkDirectory returns the log directory of a broker in ZooKeeper mode.
func zkDirectory(id int32, clusterID string) metaprops.Directory {
	return metaprops.Directory{Path: "broker", Properties: metaprops.Properties{ClusterID: clusterID, NodeID: id}}
}

// kraftDirectory returns the log directory of a node in KRaft mode.
func kraftDirectory(id int32) metaprops.Directory {
	dir := zkDirectory(id, builtClusterID)
	dir.Properties.Version = 1
	return dir
}

// factsOf returns the facts about in, whose directories and configurations need not exist as files.
func factsOf(in zkmigration.Input) (*facts.Cluster, error) {
	state, err := zkmigration.Read(in)
	return &facts.Cluster{Version: facts.Observe(in.Release), Migration: facts.Observe(state), Partial: true}, err
}

// tryExamine reads and examines in.
func tryExamine(in zkmigration.Input) (*progress.Report, error) {
	cluster, err := factsOf(in)
	if err != nil {
		return nil, err
	}
	return progress.Examine(cluster)
}

// examine returns the report for in. The release defaults to Kafka 3.9.
func examine(t testing.TB, in zkmigration.Input) *progress.Report {
	t.Helper()
	if in.Release == 0 {
		in.Release = release.V3_9
	}
	report, err := tryExamine(in)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// examineLog returns the report for a built log and configurations from the corpus.
func examineLog(t testing.TB, l *logBuilder, specs ...configSpec) *progress.Report {
	t.Helper()
	in := zkmigration.Input{Logs: l.logs()}
	if len(specs) > 0 {
		in.Configs = readConfigs(t, migrationCorpus(t), specs...)
	}
	return examine(t, in)
}

// textOf returns the text form of a report.
func textOf(t *testing.T, report *progress.Report) string {
	t.Helper()
	return golden.Sections(report.Sections(0))
}

// rulesOf returns the distinct rules of findings in sorted order.
func rulesOf(findings []finding.Finding) []string {
	var rules []string
	for _, f := range findings {
		rules = append(rules, f.Rule)
	}
	slices.Sort(rules)
	return slices.Compact(rules)
}

// requireFinding returns the first finding of a rule, and ends the test if there is none.
func requireFinding(t *testing.T, findings []finding.Finding, rule string) finding.Finding {
	t.Helper()
	i := slices.IndexFunc(findings, func(f finding.Finding) bool { return f.Rule == rule })
	if i < 0 {
		t.Fatalf("findings = %+v, want one of rule %s", findings, rule)
	}
	return findings[i]
}

// assertRules checks the distinct rules of findings. want must be sorted. Without
// any wanted rules, it checks that there are no findings.
func assertRules(t *testing.T, findings []finding.Finding, want ...string) {
	t.Helper()
	if got := rulesOf(findings); !slices.Equal(got, want) {
		t.Errorf("rules = %q, want %q: %+v", got, want, findings)
	}
}

// assertNodeIDs checks that findings has exactly one finding for each node in want, in order.
func assertNodeIDs(t *testing.T, findings []finding.Finding, want ...int32) {
	t.Helper()
	var got []int32
	for _, f := range findings {
		got = append(got, *f.NodeID)
	}
	if !slices.Equal(got, want) {
		t.Errorf("findings are about nodes %v, want %v: %+v", got, want, findings)
	}
}

// assertActionable checks that each finding has a location and a fix, and reveals no secret.
func assertActionable(t *testing.T, report *progress.Report) {
	t.Helper()
	for _, f := range slices.Concat(report.Blockers(), report.Warnings()) {
		fixes.Check(t, f)
		required := map[string]string{
			"rule": f.Rule, "message": f.Message, "fix": f.Fix.Text, "location": f.Place.String(),
		}
		for field, value := range required {
			if value == "" {
				t.Errorf("finding has no %s: %+v", field, f)
			}
		}
		assertOmits(t, f.Message+f.Fix.Text, corpusEncoderSecret)
	}
}

func assertEqual[T comparable](t *testing.T, name string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s = %v, want %v", name, got, want)
	}
}

func assertContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("text does not contain %q:\n%s", part, text)
		}
	}
}

func assertOmits(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("text unexpectedly contains %q:\n%s", part, text)
		}
	}
}

func assertPrefix(t *testing.T, text, want string) {
	t.Helper()
	if !strings.HasPrefix(text, want) {
		t.Errorf("text = %q, want prefix %q", text, want)
	}
}

func assertSuffix(t *testing.T, text, want string) {
	t.Helper()
	if !strings.HasSuffix(text, want) {
		t.Errorf("text = %q, want suffix %q", text, want)
	}
}
