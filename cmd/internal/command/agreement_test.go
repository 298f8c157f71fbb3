// This file checks that the same disks get the same answer, whether the nodes are passed as
// configuration files, as log directories, as archives or as ssh:// addresses.

package command_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/starts"
)

var (
	// rulesThatNeedConfigs compare the disks with the controller settings. They are not checked
	// without a configuration file, which then must be listed.
	rulesThatNeedConfigs = []string{"new-controller-too-early", "quorum-without-voters", "node-cannot-join"}

	// identityRules report a disk that does not show which node it belongs to. The directories
	// alone then form other nodes or clusters, with other faults.
	identityRules = []string{"meta-properties-invalid", "meta-node-id-differs", "node-cannot-join"}
)

// diskScenario is a cluster whose nodes have been written to a temporary directory.
type diskScenario struct {
	version string
	configs []string // the configuration file of each node

	// hasChangedConfigs is true if a fault may be in the configuration instead of on the disks.
	hasChangedConfigs bool
}

// TestRecordedStartsInEveryForm passes the nodes of every recorded start to preflight.
func TestRecordedStartsInEveryForm(t *testing.T) {
	installFakeSSH(t)
	bases, situations := starts.Load(t, repoPath("testdata/starts"))
	situations = append(situations, starts.LoadHandMade(t, repoPath("testdata/starts"))...)

	// The slower forms differ from the others only in how they are opened, so a sample is enough.
	const (
		mixtureInterval = 5
		sshInterval     = 31
	)
	const onlyControllerLostLog = "4.3.1-8535cecb1d" // the forms differ in what they show of this fault
	for i, situation := range situations {
		if !sampling.Includes(i, 23) && situation.ID != onlyControllerLostLog {
			continue
		}
		t.Run(situation.ID, func(t *testing.T) {
			t.Parallel()
			t.Log(situation.Base, situation.Changes)
			s := writeSituation(t, situation, bases)
			want := s.ask(t, "preflight", s.configs...)

			dirs, areAllFormatted := s.directories(t)
			if areAllFormatted {
				s.compareDirectories(t, s.ask(t, "preflight", dirs...), want)
			}
			if !s.hasChangedConfigs {
				s.compare(t, "archives", s.ask(t, "preflight", s.archives(t)...), want)
			}
			if i%sshInterval == 0 {
				s.compare(t, "ssh://", s.ask(t, "preflight", s.addresses()...), want)
			}
			if i%mixtureInterval == 0 {
				requireRules(t, s.ask(t, "preflight", slices.Concat(dirs, s.configs)...), want.rules)
			}
		})
	}
}

// TestRecordedStartsAreNotForbidden runs ensure on every node of every recorded start. Exit code 0 must
// never come with a prohibition to start.
func TestRecordedStartsAreNotForbidden(t *testing.T) {
	t.Parallel()
	bases, situations := starts.Load(t, repoPath("testdata/starts"))
	for i, situation := range append(situations, starts.LoadHandMade(t, repoPath("testdata/starts"))...) {
		if !sampling.Includes(i, 5) {
			continue
		}
		t.Run(situation.ID, func(t *testing.T) {
			t.Parallel()
			s := writeSituation(t, situation, bases)
			for _, file := range s.configs {
				app, stdout, _ := newCapturingApp()
				args := []string{
					"kraftctl", "ensure", "-c", file, "-t", "auto",
					"--kafka-version", s.version, "--dry-run", "-o", "json",
				}
				if command.Main(args, app) != 0 {
					continue
				}

				var report struct{ Findings []finding.Finding }
				if err := json.Unmarshal(stdout.Bytes(), &report); err != nil {
					t.Fatalf("%v printed no report: %v", args, err)
				}
				fixes.CheckStartAllowed(t, report.Findings)
			}
		})
	}
}

// TestDamagedLogsInEveryForm passes the only controller of a cluster to preflight and doctor,
// with each damaged segment of the corpus, and with each of its other files damaged.
func TestDamagedLogsInEveryForm(t *testing.T) {
	installFakeSSH(t)
	for i, damage := range damagedFiles(t) {
		if !sampling.Includes(i, 11) {
			continue
		}
		t.Run(damage.name, func(t *testing.T) {
			t.Parallel()
			s := writeController(t, damage.files)
			dirs, _ := s.directories(t)
			forms := map[string][]string{"directory": dirs, "archive": s.archives(t)}
			const sshInterval = 4
			if i%sshInterval == 0 {
				forms["ssh://"] = s.addresses()
			}

			want := s.ask(t, "preflight", s.configs...)
			for form, args := range forms {
				s.compare(t, form, s.ask(t, "preflight", args...), want)

				// doctor also reports what the metadata says about the cluster.
				requireRules(t, s.ask(t, "doctor", args...), want.rules)
			}
			requireRules(t, s.ask(t, "doctor", s.configs...), want.rules)

			both := slices.Concat(dirs, s.configs)
			requireRules(t, s.ask(t, "preflight", both...), want.rules)
			requireRules(t, s.ask(t, "doctor", both...), s.ask(t, "doctor", dirs...).rules)
		})
	}
}

// compare checks the answer for a form that has no configuration files against want, which is
// the answer for those files.
func (s *diskScenario) compare(t *testing.T, form string, got, want answer) {
	t.Helper()
	isAboutConfigs := func(skipped finding.Skipped) bool { return strings.Contains(skipped.What, "certificates") }
	if !slices.ContainsFunc(got.notChecked, isAboutConfigs) {
		t.Errorf("%s: not checked = %+v, want an entry for the configuration", form, got.notChecked)
	}

	switch {
	case s.hasChangedConfigs || want.hasAny(rulesThatNeedConfigs):
		if want.exitCode == 0 && got.exitCode != 0 {
			t.Errorf("%s: false alarm: %v", form, got.rules)
		}
	case !slices.Equal(got.rules, want.rules) || got.exitCode != want.exitCode:
		t.Errorf("%s: got exit code %d and %v, want %d and %v",
			form, got.exitCode, got.rules, want.exitCode, want.rules)
	}
}

// compareDirectories is like compare, for directories that are not labeled with their nodes.
func (s *diskScenario) compareDirectories(t *testing.T, got, want answer) {
	t.Helper()
	switch {
	case want.hasLostOnlyLog && got.exitCode == 0:
		// The lost log was the only file in the directories that showed the node's roles and the voters.
		isAboutLog := func(skipped finding.Skipped) bool { return strings.Contains(skipped.Because, "no metadata log") }
		if !slices.ContainsFunc(got.notChecked, isAboutLog) {
			t.Errorf("directories: not checked = %+v, want an entry for the missing metadata log", got.notChecked)
		}
	case !want.hasAny(identityRules):
		s.compare(t, "directories", got, want)
	case got.exitCode == 0 && !s.hasChangedConfigs:
		t.Errorf("directories: got exit code 0, but the configurations give %v", want.rules)
	}
}

// requireRules checks that an answer hides none of the faults that another one has shown.
func requireRules(t *testing.T, got answer, rules []string) {
	t.Helper()
	for _, rule := range rules {
		if !slices.Contains(got.rules, rule) {
			t.Errorf("%s: got %v, want %s too", got.commandLine, got.rules, rule)
		}
	}
}

// answer is what a command reports about a scenario.
type answer struct {
	commandLine string
	exitCode    int
	rules       []string // of the errors and warnings, sorted and distinct
	notChecked  []finding.Skipped

	hasLostOnlyLog bool // the only controller of a dynamic quorum has no metadata log
}

func (a answer) hasAny(rules []string) bool {
	return slices.ContainsFunc(a.rules, func(rule string) bool { return slices.Contains(rules, rule) })
}

// ask runs a command in this process.
func (s *diskScenario) ask(t *testing.T, name string, args ...string) answer {
	t.Helper()
	app, stdout, stderr := newCapturingApp()
	words := slices.Concat([]string{"kraftctl", name, "--kafka-version", s.version, "--output", "json"}, args)
	result := answer{commandLine: strings.Join(words, " "), exitCode: command.Main(words, app)}

	var report struct {
		Findings   []struct{ Rule, Severity, Message, Fix string }
		NotChecked []finding.Skipped
	}
	if err := json.Unmarshal(stdout.Bytes(), &report); err != nil {
		t.Fatalf("%s exited with %d and printed no report: %s", result.commandLine, result.exitCode, stderr)
	}
	for _, f := range report.Findings {
		if f.Severity != "info" {
			result.rules = append(result.rules, f.Rule)
		}
		hasLostVoters := strings.Contains(f.Fix, "not set controller.quorum.voters")
		if hasLostVoters && strings.Contains(f.Message, "is the only") {
			result.hasLostOnlyLog = true
		}
	}
	result.rules = slices.Compact(slices.Sorted(slices.Values(result.rules)))
	result.notChecked = report.NotChecked
	return result
}

// directories returns the log directories that have a meta.properties, and whether all have one.
func (s *diskScenario) directories(t *testing.T) (dirs []string, areAllFormatted bool) {
	t.Helper()
	areAllFormatted = true
	for _, file := range s.configs {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, dir := range config.Check(text, config.Options{Release: release.Newest()}).Node.Directories() {
			if _, err := os.Stat(filepath.Join(dir, "meta.properties")); err == nil {
				dirs = append(dirs, dir)
			} else {
				areAllFormatted = false
			}
		}
	}
	return dirs, areAllFormatted
}

// archives backs up each node, and returns the paths of the archives.
func (s *diskScenario) archives(t *testing.T) []string {
	t.Helper()
	return sliceutil.Map(s.configs, func(file string) string {
		app, stdout, stderr := newCapturingApp()
		code := command.Main([]string{"kraftctl", "backup", file, "--kafka-version", s.version, "--out", "-"}, app)
		if code > 1 { // exit code 1 is for a damaged log, which is archived as it is
			t.Fatalf("backup %s exited with %d: %s", file, code, stderr)
		}
		writeFile(t, file+".tar.zst", stdout.Bytes())
		return file + ".tar.zst"
	})
}

// addresses returns the ssh:// address of each node; see installFakeSSH.
func (s *diskScenario) addresses() []string {
	return sliceutil.Map(s.configs, func(file string) string { return "ssh://localhost" + file })
}

// installFakeSSH makes ssh run its command on this machine.
func installFakeSSH(t *testing.T) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("the fake ssh is a shell script")
	}

	const script = "#!/bin/sh\n[ \"$1\" != -G ] || exit 0\nwhile [ \"$1\" != -- ]; do shift; done\nexec sh -c \"$3\"\n"
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}

func writeSituation(t *testing.T, s *starts.Situation, bases starts.Bases) *diskScenario {
	t.Helper()
	root := t.TempDir()
	for name, file := range s.Files(bases) {
		path := filepath.Join(root, name)
		if file.Mode.IsDir() {
			if err := os.MkdirAll(path, 0o750); err != nil {
				t.Fatal(err)
			}
			continue
		}
		writeFile(t, path, bytes.ReplaceAll(file.Data, []byte("@DIR@"), []byte(root)))
	}

	configOf := func(node string) string { return filepath.Join(root, node+".properties") }
	return &diskScenario{
		version:           s.Release,
		configs:           sliceutil.Map(s.Nodes, configOf),
		hasChangedConfigs: slices.ContainsFunc(s.Ops, func(op starts.Op) bool { return op[0] == "set" }),
	}
}

// logDamage replaces some files in the log directory of a controller.
type logDamage struct {
	name  string
	files map[string][]byte
}

// damagedFiles returns each segment of the damage corpus, and the intact one with other faults.
func damagedFiles(t *testing.T) []logDamage {
	t.Helper()
	corpus, err := inputfs.Open(repoPath("testdata/corpus/damage.tar.gz"), inputfs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer corpus.Close()

	const segment = "00000000000000000000.log"
	const logPrefix = metalog.PartitionDir + "/"
	paths, err := fs.Glob(corpus.FS, "damage/4.3.1/*/"+segment)
	if err != nil || len(paths) == 0 {
		t.Fatalf("the corpus has no segments: %v", err)
	}

	var damages []logDamage
	for _, path := range paths {
		data, err := fs.ReadFile(corpus.FS, path)
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Base(filepath.Dir(path))
		damages = append(damages, logDamage{name: name, files: map[string][]byte{logPrefix + segment: data}})
	}

	intact := damages[0].files[logPrefix+segment]
	for _, file := range []string{
		"meta.properties", "bootstrap.checkpoint", logPrefix + "quorum-state", logPrefix + "partition.metadata",
		logPrefix + "leader-epoch-checkpoint", logPrefix + "notes.log", logPrefix + "notes.checkpoint",
	} {
		files := map[string][]byte{logPrefix + segment: intact, file: []byte("text\n")}
		damages = append(damages, logDamage{name: filepath.Base(file), files: files})
	}
	return damages
}

// writeController writes the only voter of a static quorum, and then replaces some of its files.
func writeController(t *testing.T, files map[string][]byte) *diskScenario {
	t.Helper()
	const (
		settings = "process.roles=controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:29193\n" +
			"listeners=CONTROLLER://127.0.0.1:29193\ncontroller.listener.names=CONTROLLER\nlog.dirs=%s\n"
		metaProperties = "version=1\nnode.id=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n"
		quorumState    = `{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,` +
			`"currentVoters":[{"voterId":1}],"data_version":0}`
	)

	dir := filepath.Join(t.TempDir(), "data")
	writeFile(t, dir+".properties", fmt.Appendf(nil, settings, dir))
	writeFile(t, filepath.Join(dir, "meta.properties"), []byte(metaProperties))
	writeFile(t, filepath.Join(dir, metalog.PartitionDir, "quorum-state"), []byte(quorumState))
	for name, data := range files {
		writeFile(t, filepath.Join(dir, name), data)
	}
	return &diskScenario{version: "4.3", configs: []string{dir + ".properties"}}
}
