//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/compose-spec/compose-go/v2/cli"
	"go.yaml.in/yaml/v3"
)

// documentedBlock returns the first fenced block of a language below a heading of a page
// in docs/how-to.
func documentedBlock(t *testing.T, page, heading, language string) string {
	t.Helper()
	content := mustReadFile(t, filepath.Join("../docs/how-to", page))
	section := textBetween(content, "\n## "+heading+"\n", "\n## ")
	block := textBetween(section, "```"+language+"\n", "```")
	if block == "" {
		t.Fatalf("docs/how-to/%s has no %s block below %q", page, language, heading)
	}
	return block
}

// deployFile returns the content of a file in the deploy directory.
func deployFile(t *testing.T, name string) string {
	t.Helper()
	return mustReadFile(t, filepath.Join("../deploy", name))
}

// unitSetting returns the value of a setting in a systemd unit, or "" if the unit does not
// set it.
func unitSetting(unit, key string) string {
	joined := strings.ReplaceAll(unit, "\\\n", " ") // join continued lines
	return textBetween(joined, "\n"+key+"=", "\n")
}

// installPythonTools installs packages from PyPI in a new virtual environment, and returns
// the directory of their programs.
func installPythonTools(t *testing.T, packages ...string) string {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		printBanner("NOT CHECKED: %s needs python3", t.Name())
		t.Skip("SKIPPED, NOT CHECKED: no python3")
	}
	dir := t.TempDir()
	runCommand(t, dir, "python3", "-m", "venv", dir).mustSucceed(t, "venv")
	runCommand(t, dir, filepath.Join(dir, "bin", "pip"),
		append([]string{"install", "-q"}, packages...)...).mustSucceed(t, "pip install")
	return filepath.Join(dir, "bin")
}

// nearDeadline returns a value of --first-deployment-until that has not passed.
func nearDeadline() string {
	return time.Now().Add(time.Hour).Format(time.RFC3339)
}

// runExampleEnsure writes an example's config to dir, moves its log directories below dir,
// and runs the example's ensure command on it. It reports whether ensure made a change.
func runExampleEnsure(t *testing.T, dir, config string, ensureArgs []string) bool {
	t.Helper()
	conf := filepath.Join(dir, "server.properties")
	config = strings.ReplaceAll(config, "/var/lib/kafka", dir)
	mustWriteFile(t, conf, config, 0o600)

	// The examples pass their configuration as one word, "--config=PATH".
	args := slices.Clone(ensureArgs)
	for i, word := range args {
		if strings.HasSuffix(word, "/server.properties") {
			args[i] = "--config=" + conf
		}
	}
	got := runCommand(t, dir, kraftctl(t), append(args, "--output", "json")...)
	got.mustSucceed(t, strings.Join(args, " "))

	var report struct{ Changed bool }
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatal(err)
	}
	return report.Changed
}

// mustFormatOnlyOnce runs runExampleEnsure twice, and checks that only the first run makes a
// change.
func mustFormatOnlyOnce(t *testing.T, dir, config string, ensureArgs []string) {
	t.Helper()
	if changed := runExampleEnsure(t, dir, config, ensureArgs); !changed {
		t.Errorf("the first run of %q changed nothing, want it to format the node", ensureArgs)
	}
	if changed := runExampleEnsure(t, dir, config, ensureArgs); changed {
		t.Errorf("the second run of %q made a change, want none", ensureArgs)
	}
}

// A podTemplate is what deploy/kubernetes/kafka.yaml specifies for every Kafka pod.
type podTemplate struct {
	config     string   // content of server.properties
	ensureArgs []string // arguments of the init container that runs ensure
}

// readPodTemplate parses deploy/kubernetes/kafka.yaml.
func readPodTemplate(t *testing.T) podTemplate {
	t.Helper()
	var configMap struct{ Data map[string]string }
	var ignored struct{}
	var statefulSet struct {
		Spec struct {
			Template struct {
				Spec struct {
					InitContainers []struct{ Args []string } `yaml:"initContainers"`
				}
			}
		}
	}

	// The ConfigMap is the first document in the file, and the StatefulSet is the fourth.
	decoder := yaml.NewDecoder(strings.NewReader(deployFile(t, "kubernetes/kafka.yaml")))
	for _, document := range []any{&configMap, &ignored, &ignored, &statefulSet} {
		if err := decoder.Decode(document); err != nil {
			t.Fatal(err)
		}
	}

	// The third init container runs ensure.
	ensureContainer := statefulSet.Spec.Template.Spec.InitContainers[2]
	return podTemplate{config: configMap.Data["server.properties"], ensureArgs: ensureContainer.Args}
}

// runInitContainer adapts the template to node n of a cluster on loopback, and runs ensure.
func (p podTemplate) runInitContainer(t *testing.T, n *node, cluster []*node) {
	t.Helper()
	replacements := []string{
		"node.id=0", fmt.Sprintf("node.id=%d", n.id),
		"//:9092", "//" + n.address(),
		"//:9093", "//" + n.controllerAddress(),
	}
	for _, member := range cluster {
		replacements = append(replacements, fmt.Sprintf("kafka-%d.kafka:9093", member.id), member.controllerAddress())
	}
	config := strings.NewReplacer(replacements...).Replace(p.config) + lightweightSettings

	variables := strings.NewReplacer(
		"$(NODE_ID)", fmt.Sprint(n.id),
		"$(ADVERTISED_LISTENERS)", "PLAINTEXT://"+n.address()+",CONTROLLER://"+n.controllerAddress(),
		"$(FIRST_DEPLOYMENT_UNTIL)", nearDeadline(),
	)
	args := strings.Fields(variables.Replace(strings.Join(p.ensureArgs, " ")))
	mustFormatOnlyOnce(t, n.dir, config, args)
}

// TestDeployKubernetes checks the schemas of the manifests, and that their ensure command
// creates one cluster of three nodes. Node 0 must rejoin that cluster after losing its disk.
// Unlike the tests in the kubernetes directory, this test does not require root.
func TestDeployKubernetes(t *testing.T) {
	beginParallel(t)
	validator := filepath.Join(installPythonTools(t, "kubernetes-validate==1.37.0", "pyyaml"), "kubernetes-validate")
	runCommand(t, "../deploy/kubernetes", validator, "--strict",
		"kafka.yaml", "brokers.yaml", "backup.yaml", "role.yaml").mustSucceed(t, "kubernetes-validate")

	pod := readPodTemplate(t)
	k := fetchKafka(t, "4.3.1")
	h := newHost(t, k)
	nodes := newNodes(t, k, combinedRoles, 0, 1, 2)

	// In the output of "quorum status", only voters have endpoints.
	checkAllVote := func() error {
		got := runCommand(t, "", kraftctl(t), "quorum", "status", "-c", nodes[1].conf, "--kafka-version", "4.3",
			"--output", "json")
		if got.code != exitOK || strings.Count(got.stdout, `"endpoints"`) != len(nodes) {
			return errors.New(got.stdout + got.stderr)
		}
		return nil
	}

	for _, n := range nodes {
		pod.runInitContainer(t, n, nodes)
		h.start(t, n)
	}
	eventually(t, "all three vote", checkAllVote)

	h.send(t, "stop 0")
	mustRemoveAll(t, nodes[0].logDir)
	pod.runInitContainer(t, nodes[0], nodes)
	h.start(t, nodes[0])
	eventually(t, "node 0 votes again", checkAllVote)
}

// TestDeployBackup checks that the cron entry and the systemd unit each create a new
// backup at every run.
func TestDeployBackup(t *testing.T) {
	beginParallel(t)

	// A cron entry has five time fields and a user before the command.
	const cronCommandField = 6
	cronEntry := strings.TrimSpace(documentedBlock(t, "backup.md", "Schedule nightly backups", "cron"))
	commands := map[string]string{
		"cron":    strings.SplitN(cronEntry, " ", cronCommandField+1)[cronCommandField],
		"systemd": unitSetting(deployFile(t, "systemd/kafka-backup.service"), "ExecStart"),
	}

	k := fetchKafka(t, "4.3.1")
	n := newNode(t, k, 1, combinedRoles)
	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	startAll(t, n)
	for name, command := range commands {
		dir := t.TempDir()
		command = strings.NewReplacer(
			"/usr/bin/kraftctl", kraftctl(t),
			"/var/lib/kafka", n.logDir,
			"/var/backups/kafka", dir,
		).Replace(command)
		for range 2 {
			runCommand(t, "", "sh", "-c", command).mustSucceed(t, command)
			time.Sleep(time.Second) // the file name contains the time in whole seconds
		}
		if backups := globFiles(t, dir, "*.tar.zst"); len(backups) != 2 {
			t.Errorf("two runs of the %s command created %v, want 2 backups", name, backups)
		}
	}
}

// TestDeployCompose writes the .env file as documented, and starts Kafka with the project's
// ensure command and configuration, before and after declaring that the cluster exists.
func TestDeployCompose(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	dir := n.dir
	if err := os.CopyFS(filepath.Join(dir, "deploy"), os.DirFS("../deploy")); err != nil {
		t.Fatal(err)
	}
	_ = os.Remove(filepath.Join(dir, "deploy/compose/.env")) // exists if the example was run in this checkout

	// The test takes the place of Docker.
	const prelude = "set -e; KRAFTCTL_IMAGE=example.com/kraftctl:1; docker() { :; }\n"
	createEnv := prelude + documentedBlock(t, "deploy.md", "Compose", "sh")
	runCommand(t, dir, "sh", "-c", createEnv).mustSucceed(t, createEnv)
	if again := runCommand(t, dir, "sh", "-c", createEnv); again.code == 0 {
		t.Error("running the command again overwrote the deadline")
	}

	config := strings.NewReplacer(
		"//:9092", "//"+n.address(),
		"//kafka:9092", "//"+n.address(),
		"//:29092", "//"+loopback(n.saslPort),
		"localhost:29092", loopback(n.saslPort),
		"localhost:9093", n.controllerAddress(),
	).Replace(deployFile(t, "compose/server.properties")) + lightweightSettings
	mustFormatOnlyOnce(t, dir, config, composeEnsureArgs(t, dir))
	startAll(t, n)

	declare := prelude + declaringBlock(t, "Compose")
	runCommand(t, dir, "sh", "-c", declare).mustSucceed(t, declare)
	n.stop(t)
	args := composeEnsureArgs(t, dir)
	if !slices.Contains(args, "--first-deployment-until=past") {
		t.Errorf("after the last step, the arguments are %q, want the deadline \"past\"", args)
	}
	if changed := runExampleEnsure(t, dir, config, args); changed {
		t.Errorf("%q made a change before the second start, want none", args)
	}
	startAll(t, n)
}

// composeEnsureArgs loads the Compose project below dir, and returns the arguments of ensure.
func composeEnsureArgs(t *testing.T, dir string) []string {
	t.Helper()
	options, err := cli.NewProjectOptions([]string{filepath.Join(dir, "deploy/compose/compose.yaml")},
		cli.WithEnvFiles(), cli.WithDotEnv)
	if err != nil {
		t.Fatal(err)
	}
	project, err := options.LoadProject(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return project.Services["ensure"].Command
}

// declaringBlock returns the last shell block below a heading of deploy.md, which declares that
// the cluster exists.
func declaringBlock(t *testing.T, heading string) string {
	t.Helper()
	section := textBetween(mustReadFile(t, "../docs/how-to/deploy.md"), "\n## "+heading+"\n", "\n## ")
	blocks := strings.Split(section, "```sh\n")
	commands, _, _ := strings.Cut(blocks[len(blocks)-1], "```")
	return commands
}

// TestDeploySystemd runs the ExecStartPre line of kafka.service with the documented
// environment file, and starts Kafka before and after declaring that the cluster exists.
func TestDeploySystemd(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	dynamicQuorum(t, n)
	envFile := filepath.Join(n.dir, "ensure.env")
	paths := strings.NewReplacer(
		"/usr/bin/kraftctl", kraftctl(t),
		"$(kraftctl", "$("+kraftctl(t),
		"/etc/kafka/server.properties", n.conf,
		"/etc/kafka/ensure.env", envFile,
	)
	createEnv := paths.Replace(documentedBlock(t, "deploy.md", "systemd", "sh"))
	runCommand(t, "", "sh", "-c", createEnv).mustSucceed(t, createEnv)

	// script runs ExecStartPre in a shell, which expands its variables to the same words as
	// systemd. KRAFTCTL_KAFKA_VERSION stands in for the installation in /opt/kafka.
	unit := paths.Replace(deployFile(t, "systemd/kafka.service"))
	_, flags, _ := strings.Cut(strings.TrimSpace(documentedBlock(t, "deploy.md", "systemd", "ini")), "=")
	script := fmt.Sprintf("export KRAFTCTL_KAFKA_VERSION=4.3; . %s; ENSURE_FLAGS='%s'\n%s",
		unitSetting(unit, "EnvironmentFile"), flags, unitSetting(unit, "ExecStartPre"))

	mustStart := func(wantOutput string) {
		t.Helper()
		got := runCommand(t, "", "sh", "-c", script).mustSucceed(t, "ExecStartPre")
		if !strings.Contains(got.stdout, wantOutput) {
			t.Errorf("ExecStartPre printed %q, want %q", got.stdout, wantOutput)
		}
		startAll(t, n)
		n.stop(t)
	}
	mustStart("Formatting")
	declare := paths.Replace(declaringBlock(t, "systemd"))
	runCommand(t, "", "sh", "-c", declare).mustSucceed(t, declare)
	mustStart("already formatted")

	// The only controller is now refused without its disk. systemd must keep restarting it, because
	// the disk may be mounted later.
	mustRemoveAll(t, n.logDir)
	if late := runCommand(t, "", "sh", "-c", script+" --wait 0s"); late.code != exitRefused {
		t.Errorf("with an empty disk: want exit code %d, got %v", exitRefused, late)
	}
	mustRestartForever(t, unit)
}

// mustRestartForever checks that systemd restarts a failed unit without a limit.
func mustRestartForever(t *testing.T, unit string) {
	t.Helper()
	restartSettings := map[string]string{
		"Restart":               "on-failure",
		"RestartSec":            "10s",
		"StartLimitIntervalSec": "0",
	}
	for key, want := range restartSettings {
		if got := unitSetting(unit, key); got != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
}

// TestDeploySystemdMounts checks that a missing disk prevents a start, and that no dependency lets
// systemd stop Kafka when a disk fails.
func TestDeploySystemdMounts(t *testing.T) {
	t.Parallel()
	unit := strings.ReplaceAll(deployFile(t, "systemd/kafka.service"), "\n#ExecStartPre=", "\nExecStartPre=")
	for _, key := range []string{"Requires", "RequiresMountsFor", "Requisite", "BindsTo", "PartOf"} {
		if value := unitSetting(unit, key); value != "" {
			t.Errorf("the unit has %s=%s, want no dependency that can stop the service", key, value)
		}
	}

	if !exists("/bin/mountpoint") {
		t.Skip("SKIPPED, NOT CHECKED: no /bin/mountpoint")
	}
	first := unitSetting(unit, "ExecStartPre")
	for dir, wantStart := range map[string]bool{"/": true, t.TempDir(): false, "/missing/disk": false} {
		command := strings.ReplaceAll(first, "/var/lib/kafka", dir)
		if got := runCommand(t, "", "sh", "-c", command); (got.code == exitOK) != wantStart {
			t.Errorf("the first ExecStartPre, %s: want success to be %t, got %v", command, wantStart, got)
		}
	}
}

// TestDeploySystemdSyntax verifies the unchanged units in a root directory that has their
// programs.
func TestDeploySystemdSyntax(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("SKIPPED, NOT CHECKED: no systemd-analyze")
	}
	root := t.TempDir()
	if err := os.CopyFS(filepath.Join(root, "etc/systemd/system"), os.DirFS("../deploy/systemd")); err != nil {
		t.Fatal(err)
	}
	prepare := `mkdir -p usr/bin opt/kafka/bin && "$0" install usr/bin &&
		touch opt/kafka/bin/kafka-server-start.sh && chmod +x opt/kafka/bin/* &&
		echo '[Unit]' >etc/systemd/system/sysinit.target`
	runCommand(t, root, "sh", "-c", prepare, kraftctl(t)).mustSucceed(t, prepare)

	// An unknown setting causes a message, but not a failure.
	for _, name := range []string{"kafka.service", "kafka-backup.service", "kafka-backup.timer"} {
		r := runCommand(t, "", "systemd-analyze", "verify", "--root", root, name)
		if r.code != 0 || strings.Contains(r.stderr, "kafka") {
			t.Errorf("%s: exit %d: %s", name, r.code, r.stderr)
		}
	}
}
