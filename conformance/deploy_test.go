//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/compose-spec/compose-go/v2/cli"
	"go.yaml.in/yaml/v3"
)

// deployment reads a fenced block of docs/guides/deploy.md: the first of a language below a heading.
func deployment(t *testing.T, heading, language string) string {
	t.Helper()
	return deployments(t, heading, language)[0]
}

// deployments reads all fenced blocks of a language below a heading of docs/guides/deploy.md.
func deployments(t *testing.T, heading, language string) []string {
	t.Helper()
	page, err := os.ReadFile("../docs/guides/deploy.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var blocks []string
	for _, block := range strings.Split(section, "\n```"+language+"\n")[1:] {
		block, _, _ = strings.Cut(block, "\n```")
		blocks = append(blocks, block+"\n")
	}
	if len(blocks) == 0 {
		t.Fatalf("docs/guides/deploy.md has no %s below %q", language, heading)
	}
	return blocks
}

// python is the directory of programs from PyPI, installed when they are first asked for.
func python(t *testing.T, packages ...string) string {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		shout("NOT CHECKED: %s needs python3", t.Name())
		t.Skip("SKIPPED, NOT CHECKED: no python3")
	}
	dir := t.TempDir()
	runCommand(t, dir, "python3", "-m", "venv", dir).mustSucceed(t, "venv")
	runCommand(t, dir, filepath.Join(dir, "bin", "pip"), append([]string{"install", "-q"}, packages...)...).mustSucceed(t, "pip install")
	return filepath.Join(dir, "bin")
}

// withNearDeadline replaces the example value of --first-deployment-until with a time one hour
// from now, as the page tells its reader to do.
func withNearDeadline(text string) string {
	return regexp.MustCompile(`20\d\d-\S+Z`).ReplaceAllString(text, time.Now().Add(time.Hour).Format(time.RFC3339))
}

// ensureAt runs an ensure command of the page on a node's configuration below dir, and reports whether it changed something.
func ensureAt(t *testing.T, dir, config string, words []string) bool {
	t.Helper()
	conf := filepath.Join(dir, "server.properties")
	config = strings.ReplaceAll(config, "/var/lib/kafka", dir)
	if err := os.WriteFile(conf, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	args := slices.Clone(words)
	for i, word := range args {
		if strings.HasSuffix(word, "/server.properties") {
			args[i] = conf
		} else {
			args[i] = withNearDeadline(word)
		}
	}
	r := runCommand(t, dir, kraftctl(t), append(args, "--output", "json")...).mustSucceed(t, strings.Join(args, " "))
	var answer struct{ Changed bool }
	if err := json.Unmarshal([]byte(r.stdout), &answer); err != nil {
		t.Fatal(err)
	}
	return answer.Changed
}

// The manifests fit the schemas of Kubernetes, and the init container makes one cluster of three nodes, which node 0 rejoins without its disk.
func TestDeployKubernetes(t *testing.T) {
	begin(t)
	text := deployment(t, "Kubernetes", "yaml")
	file := filepath.Join(t.TempDir(), "kafka.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	runCommand(t, "", filepath.Join(python(t, "kubernetes-validate==1.37.0", "pyyaml"), "kubernetes-validate"), "--strict", file).mustSucceed(t, "kubernetes-validate")

	var configs struct{ Data map[string]string }
	var set struct {
		Spec struct {
			Template struct {
				Spec struct {
					InitContainers []struct{ Args []string } `yaml:"initContainers"`
				}
			}
		}
	}
	documents := yaml.NewDecoder(strings.NewReader(text))
	for _, into := range []any{&configs, &struct{}{}, &set} {
		if err := documents.Decode(into); err != nil {
			t.Fatal(err)
		}
	}
	k := theKafka(t, "4.3.1")
	h := newHost(t, k)
	var nodes []*node
	var hosts []string
	for id := range 3 {
		n := newNode(t, k, id, "broker,controller")
		nodes, hosts = append(nodes, n), append(hosts, fmt.Sprintf("kafka-%d.kafka:9093", id), fmt.Sprintf("127.0.0.1:%d", n.control))
	}
	start := func(n *node) {
		config := strings.NewReplacer(append([]string{
			"node.id=0", fmt.Sprintf("node.id=%d", n.id), "//:9092", fmt.Sprintf("//127.0.0.1:%d", n.broker), "//:9093", fmt.Sprintf("//127.0.0.1:%d", n.control),
		}, hosts...)...).Replace(configs.Data["server.properties"]) + light
		args := strings.Join(set.Spec.Template.Spec.InitContainers[0].Args, "\n")
		words := strings.Split(strings.ReplaceAll(args, "$(NODE_ID)", fmt.Sprint(n.id)), "\n")
		if !ensureAt(t, n.dir, config, append(words, "--wait", "60s")) || ensureAt(t, n.dir, config, words) {
			t.Errorf("node %d is not formatted by the first run alone", n.id)
		}
		h.start(t, n)
	}
	voters := func() error {
		got := runCommand(t, "", kraftctl(t), "quorum", "status", "-c", nodes[1].conf, "--kafka-version", "4.3", "--output", "json")
		if got.code != 0 || strings.Count(got.stdout, `"endpoints"`) != len(nodes) {
			return errors.New(got.stdout + got.stderr)
		}
		return nil
	}
	for _, n := range nodes {
		start(n)
	}
	eventually(t, "all three vote", voters)
	h.ask(t, "stop 0")
	if err := os.RemoveAll(filepath.Join(nodes[0].dir, "data")); err != nil {
		t.Fatal(err)
	}
	start(nodes[0])
	eventually(t, "node 0 votes again", voters)
}

// Each way to back up every night makes a second backup the second time.
func TestDeployBackup(t *testing.T) {
	begin(t)
	const heading = "Schedule nightly backups"
	cron := strings.SplitN(strings.TrimSpace(deployment(t, heading, "cron")), " ", 7)
	_, unit, _ := strings.Cut(deployment(t, heading, "ini"), "ExecStart=")
	var job struct {
		Spec struct {
			JobTemplate struct {
				Spec struct {
					Template struct {
						Spec struct{ Containers []struct{ Args []string } }
					}
				}
			} `yaml:"jobTemplate"`
		}
	}
	manifest := deployment(t, heading, "yaml")
	if err := yaml.Unmarshal([]byte(manifest), &job); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "backup.yaml")
	if err := os.WriteFile(file, []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	runCommand(t, "", filepath.Join(python(t, "kubernetes-validate==1.37.0", "pyyaml"), "kubernetes-validate"), "--strict", file).mustSucceed(t, "kubernetes-validate")

	k := theKafka(t, "4.3.1")
	n := newNode(t, k, 1, "broker,controller")
	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	startAll(t, n)
	for name, command := range map[string]string{
		"cron": cron[6], "systemd": unit, "Kubernetes": "/usr/bin/kraftctl " + strings.Join(job.Spec.JobTemplate.Spec.Template.Spec.Containers[0].Args, " "),
	} {
		dir := t.TempDir()
		command = strings.NewReplacer("/usr/bin/kraftctl", kraftctl(t), "/var/lib/kafka", n.logDir, "kafka://kafka-0.kafka:9093", cluster(n),
			"/var/backups/kafka", dir, "/backups", dir).Replace(command)
		for range 2 {
			runCommand(t, "", "sh", "-c", command).mustSucceed(t, command)
			time.Sleep(time.Second) // the time in the name has seconds
		}
		if made, err := filepath.Glob(filepath.Join(dir, "*.tar.zst")); err != nil || len(made) != 2 {
			t.Errorf("%s: %v, %v", name, made, err)
		}
	}
}

func TestDeployCompose(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "compose.yaml"), []byte(deployment(t, "Compose", "yaml")), 0o600); err != nil {
		t.Fatal(err)
	}
	options, err := cli.NewProjectOptions([]string{filepath.Join(dir, "compose.yaml")}, cli.WithName("kafka"))
	if err != nil {
		t.Fatal(err)
	}
	project, err := options.LoadProject(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	config := "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:9093\ncontroller.listener.names=CONTROLLER\n" +
		"listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\nlog.dirs=/var/lib/kafka/data\n"
	if words := project.Services["format"].Command; !ensureAt(t, dir, config, words) || ensureAt(t, dir, config, words) {
		t.Error("the node is not formatted by the first run alone")
	}
}

// systemd takes the units; their programs are somewhere else here.
func TestDeploySystemd(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("SKIPPED, NOT CHECKED: no systemd-analyze")
	}
	dir, programs := t.TempDir(), regexp.MustCompile(`/usr/bin/kraftctl|/opt/kafka/bin/\S+\.sh`)
	backup := deployments(t, "Schedule nightly backups", "ini")
	units := map[string]string{"kafka.service": deployment(t, "systemd", "ini"), "kafka-backup.service": backup[0], "kafka-backup.timer": backup[1]}
	for name, unit := range units {
		unit = strings.Replace(programs.ReplaceAllString(unit, "/bin/true"), "User=kafka", "User=root", 1)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(unit), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name := range units {
		if r := runCommand(t, "", "systemd-analyze", "verify", filepath.Join(dir, name)); r.code != 0 || strings.Contains(r.stderr, "kafka") {
			t.Errorf("%s: exit %d: %s", name, r.code, r.stderr)
		}
	}
}

// The first play changes something, the second nothing.
func TestDeployAnsible(t *testing.T) {
	begin(t)
	k := theKafka(t, "4.3.1")
	n := newNode(t, k, 1, "broker,controller")
	staticQuorum(t, n)
	task := strings.ReplaceAll(strings.TrimSpace(deployment(t, "Ansible", "yaml")), "\n", "\n    ")
	play := "- hosts: localhost\n  gather_facts: false\n  vars:\n    kafka_config: " + n.conf + "\n    kafka_cluster_id: 4L6g3nShT-eMCtK--X86sw\n    kafka_version: '4.3'\n    kafka_first_deployment_until: '2026-01-31T12:00:00Z'\n" +
		"  tasks:\n    " + strings.Replace(task, "[kraftctl,", "["+kraftctl(t)+",", 1) + "\n"
	file := filepath.Join(n.dir, "play.yaml")
	if err := os.WriteFile(file, []byte(withNearDeadline(play)), 0o600); err != nil {
		t.Fatal(err)
	}
	programs := python(t, "ansible-core==2.18.*")
	for _, want := range []string{"changed=1", "changed=0"} {
		r := runCommand(t, n.dir, filepath.Join(programs, "ansible-playbook"), "-e", "ansible_python_interpreter="+filepath.Join(programs, "python3"), "-c", "local", "-i", "localhost,", file).mustSucceed(t, "the play")
		if !strings.Contains(r.stdout, want) {
			t.Errorf("not %s:\n%s", want, r.stdout)
		}
	}
}
