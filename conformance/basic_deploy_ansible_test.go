//go:build conformance

package conformance

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// TestDeployAnsible runs the documented tasks with ansible-core for a node with a dynamic
// quorum, and then starts Kafka twice. As root, it runs Kafka as another user.
func TestDeployAnsible(t *testing.T) {
	beginParallel(t)

	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	if os.Geteuid() == 0 {
		// As after the installation of a package, root owns the configuration, and the service
		// user owns an empty log directory.
		moveToSharedDirectory(t, n)
		n.user = nobodyID
		runCommand(t, n.dir, "install", "-d", "-o", n.user, n.logDir).mustSucceed(t, "install")
	} else {
		printBanner("NOT CHECKED: %s can run Kafka as another user only as root", t.Name())
	}
	dynamicQuorum(t, n)
	play := newAnsiblePlay(t, n)

	mustBeUnformatted := func(after string) {
		t.Helper()
		if entries, _ := os.ReadDir(n.logDir); len(entries) > 0 { // the directory need not exist
			t.Fatalf("the log directory has %v after %s, want no files", entries, after)
		}
	}

	play.mustReport(t, "changed=1", "--check")
	mustBeUnformatted("--check")
	play.mustReport(t, "changed=1", "-e", "is_check_play=true")
	mustBeUnformatted("a play with check_mode")

	// A usage error prints no report, and must not be retried.
	got := play.run(t, "-e", "kafka_first_deployment_until=never")
	showsOnlyOurError := strings.Contains(got.stdout, "must be a time") &&
		!strings.Contains(got.stdout, "Expecting value") && !strings.Contains(got.stdout, "RETRYING")
	if got.code == 0 || !showsOnlyOurError {
		t.Errorf("invalid deadline: got %v, want a failure with kraftctl's message and no retry", got)
	}

	// The cluster is declared to exist but is down, so ensure waits until the retries run out.
	// It would not wait if the node were the only controller.
	n.set("controller.quorum.bootstrap.servers", n.controllerAddress()+","+loopback(freePort(t)))
	n.writeConf(t)
	got = play.run(t, "-e", "kafka_first_deployment_until=past")
	if got.code == 0 || !strings.Contains(got.stdout, "RETRYING") || !strings.Contains(got.stdout, "must wait") {
		t.Errorf("cluster is down: got %v, want retries and then a failure with kraftctl's message", got)
	}
	mustBeUnformatted("a run that had to wait")
	dynamicQuorum(t, n)

	got = play.mustReport(t, "changed=1")
	if want := "will bootstrap a new cluster"; !strings.Contains(got.stdout, want) {
		t.Errorf("the first run does not show the note %q:\n%s", want, got.stdout)
	}
	startAll(t, n)
	client := connect(t, n.address())
	createTopic(t, client, "orders", 1)
	produce(t, client, "orders", "first")
	play.mustReport(t, "changed=0")
	n.stop(t)

	play.mustReport(t, "changed=0", "-e", "kafka_first_deployment_until=past", "--check")
	play.mustReport(t, "changed=0", "-e", "kafka_first_deployment_until=past")
	startAll(t, n)
	if got := consume(t, n.address(), "orders"); got != "first" {
		t.Errorf("the record after the second start = %q, want %q", got, "first")
	}
}

// An ansiblePlay is a playbook that runs the documented tasks on this machine.
type ansiblePlay struct {
	programs string // the directory of ansible-playbook and its Python
	file     string
}

// newAnsiblePlay installs ansible-core and writes the playbook for a node.
func newAnsiblePlay(t *testing.T, n *node) ansiblePlay {
	t.Helper()

	// The deadline has no quotes, so YAML makes it a timestamp, as in most inventories.
	const playbook = `- hosts: localhost
  gather_facts: false
  check_mode: "{{ ansible_check_mode or is_check_play is defined }}"
  environment:
    PATH: %s
  vars:
    ansible_become: false
    kafka_config: %s
    kafka_user: %s
    kafka_version: "4.3"
    kafka_cluster_id: %s
    kafka_first_deployment_until: %s
    kafka_ensure_flags: [--first-voter=1]
  tasks:
    %s
`
	dir := t.TempDir()
	if err := os.Symlink(kraftctl(t), filepath.Join(dir, "kraftctl")); err != nil {
		t.Fatal(err)
	}
	path := dir + string(filepath.ListSeparator) + os.Getenv("PATH")

	// The only edit shortens the wait, which would take five minutes.
	tasks := strings.TrimSpace(documentedBlock(t, "deploy.md", "Ansible", "yaml"))
	tasks = strings.NewReplacer("retries: 30", "retries: 1", "delay: 10", "delay: 1", "\n", "\n    ").Replace(tasks)

	owner := cmp.Or(n.user, strconv.Itoa(os.Geteuid()))
	file := filepath.Join(dir, "play.yaml")
	mustWriteFile(t, file, fmt.Sprintf(playbook, path, n.conf, owner, clusterID, nearDeadline(), tasks), 0o600)
	return ansiblePlay{programs: installPythonTools(t, "ansible-core==2.18.*"), file: file}
}

// run runs the playbook with further arguments of ansible-playbook.
func (p ansiblePlay) run(t *testing.T, args ...string) commandResult {
	t.Helper()
	interpreter := "ansible_python_interpreter=" + filepath.Join(p.programs, "python3")
	local := []string{"-e", interpreter, "-c", "local", "-i", "localhost,", p.file}
	return runCommand(t, filepath.Dir(p.file), filepath.Join(p.programs, "ansible-playbook"), append(local, args...)...)
}

// mustReport runs the playbook, which must succeed and have want in its recap.
func (p ansiblePlay) mustReport(t *testing.T, want string, args ...string) commandResult {
	t.Helper()
	got := p.run(t, args...)
	got.mustSucceed(t, fmt.Sprintf("ansible-playbook %q", args))
	if !strings.Contains(got.stdout, want) {
		t.Errorf("ansible-playbook %q does not report %q:\n%s", args, want, got.stdout)
	}
	return got
}
