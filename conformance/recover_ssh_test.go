//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// sshLab is a directory with an OpenSSH server on loopback, and an ssh program that is
// configured for it. Every host name leads to that server, except for "down". The
// host "denied" rejects the user, and the host "newkey" has an unknown key. The hosts "inner*"
// are behind a jump host, whose key has a passphrase unless the name ends in "open".
type sshLab struct {
	dir string
	env []string // environment of the shell scripts
}

// The configuration files of an sshLab. newSSHLab replaces the words that begin with "$".
const (
	sshServerConfig = `ListenAddress 127.0.0.1:$PORT
HostKey $DIR/host_key
AuthorizedKeysFile $DIR/user_key.pub $DIR/jump_key.pub
AuthenticationMethods publickey
StrictModes no
PidFile none
`
	sshClientConfig = `Host inner*open
  ProxyJump open
Host innerpersist*
  ControlMaster auto
  ControlPath $DIR/%n
  ControlPersist 1
Host inner*
  ProxyJump jump
Host jump
  IdentityFile $DIR/jump_key
Host !jump *
  IdentityFile $DIR/user_key
Host down
  Port $CLOSED_PORT
Host denied
  PubkeyAuthentication no
Host newkey
  HostKeyAlias other
Host *
  HostName 127.0.0.1
  Port $PORT
  HostKeyAlias lab
  UserKnownHostsFile $DIR/known_hosts
  IdentitiesOnly yes
  RequestTTY force
`
)

// sshPassphrase protects the key for the jump host.
const sshPassphrase = "correct-horse"

// newSSHLab configures and starts the server. It skips the test if OpenSSH is not installed.
func newSSHLab(t *testing.T) *sshLab {
	t.Helper()
	requireKafka(t) // TestMain creates the directory for the kraftctl binary only if Kafka can run
	client, server := findOpenSSH(t)
	if os.Geteuid() == 0 {
		// Debian's sshd needs this directory as root, and only its service creates it.
		if err := os.MkdirAll("/run/sshd", 0o755); err != nil {
			t.Fatal(err)
		}
	}

	dir := t.TempDir()
	binary := kraftctl(t)
	path := strings.Join([]string{dir, filepath.Dir(binary), os.Getenv("PATH")}, string(os.PathListSeparator))
	lab := &sshLab{dir: dir, env: append(os.Environ(), "PATH="+path, "KRAFTCTL_REMOTE_COMMAND="+binary)}

	port := freePort(t)
	placeholders := strings.NewReplacer("$DIR", dir, "$PORT", fmt.Sprint(port), "$CLOSED_PORT", fmt.Sprint(freePort(t)))
	lab.write(t, "sshd_config", placeholders.Replace(sshServerConfig))
	lab.write(t, "ssh_config", placeholders.Replace(sshClientConfig))
	lab.write(t, "ssh", fmt.Sprintf("#!/bin/sh\nexec %s -F %s/ssh_config \"$@\"\n", client, dir))
	lab.run(t, exitOK, `for key in host_key user_key; do ssh-keygen -q -t ed25519 -N '' -f $key; done
		ssh-keygen -q -t ed25519 -a 1 -N `+sshPassphrase+` -f jump_key
		echo "lab $(cat host_key.pub)" >known_hosts`)

	startSSHServer(t, server, dir, port)
	return lab
}

// findOpenSSH returns the paths of ssh and sshd, or skips the test.
func findOpenSSH(t *testing.T) (client, server string) {
	t.Helper()
	server, err := exec.LookPath("sshd")
	if err != nil {
		server = "/usr/sbin/sshd"
	}
	client, err = exec.LookPath("ssh")
	if err != nil || !exists(server) {
		printBanner("NOT PROVEN WITH REAL SSH: install the OpenSSH client and server. %s is SKIPPED.", t.Name())
		t.Skip("SKIPPED, NOT PROVEN: ssh or sshd is not installed")
	}
	return client, server
}

// startSSHServer runs sshd with the configuration in dir until the test ends, and waits until
// it listens on port.
func startSSHServer(t *testing.T, server, dir string, port int) {
	t.Helper()
	sshd := exec.Command(server, "-D", "-f", filepath.Join(dir, "sshd_config"), "-E", filepath.Join(dir, "sshd.log"))
	sshd.SysProcAttr = killOnParentExit()
	if err := sshd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = sshd.Process.Kill()
		_ = sshd.Wait()
		if t.Failed() {
			t.Logf("sshd:\n%s", lastLines(filepath.Join(dir, "sshd.log"), 20))
		}
	})
	eventually(t, "sshd listens", func() error {
		connection, err := net.DialTimeout("tcp", loopback(port), time.Second)
		if err != nil {
			return err
		}
		return connection.Close()
	})
}

func (l *sshLab) write(t *testing.T, name, content string) {
	t.Helper()
	mustWriteFile(t, filepath.Join(l.dir, name), content, 0o700)
}

// run runs a shell script, and checks its exit code and that its output has each of the texts.
func (l *sshLab) run(t *testing.T, wantCode int, script string, wantTexts ...string) string {
	t.Helper()
	shell := exec.Command("sh", "-ec", script)
	shell.Dir = l.dir
	shell.Env = l.env
	output, err := shell.CombinedOutput()
	if _, hasExited := errors.AsType[*exec.ExitError](err); err != nil && !hasExited {
		t.Fatal(err)
	}

	if code := shell.ProcessState.ExitCode(); code != wantCode {
		t.Fatalf("%s\nexited with code %d, want %d:\n%s", script, code, wantCode, output)
	}
	for _, text := range wantTexts {
		if !strings.Contains(string(output), text) {
			t.Errorf("%s\ndid not print %q:\n%s", script, text, output)
		}
	}
	return string(output)
}

// unpackCluster unpacks the disks of controllers 1 to 3 and brokers 11 and 12 into the
// directory "data", and formats a new broker 13. It writes a configuration file with
// absolute paths, such as broker11.properties, for each node.
func (l *sshLab) unpackCluster(t *testing.T) {
	t.Helper()
	archive, err := filepath.Abs(filepath.Join("..", "testdata", "corpus", "quorum-3c2b.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	l.run(t, exitOK, `tar xzf '`+archive+`' && mv quorum-3c2b/4.3.1 data && cd data
		sed -e s/broker12/broker13/ -e s/node.id=12/node.id=13/ broker12.properties >broker13.properties
		for file in *.properties; do sed "s|=data/|=$PWD/|" $file >../$file; done
		id=$(sed -n s/^cluster.id=//p broker12/meta.properties)
		kraftctl format -c ../broker13.properties --kafka-version 4.3 -t "$id"
		touch controller1/.lock`)
}

// applyLine captures the command and the plan's hash in a line such as
// "  kraftctl recover apply ... --hash HASH".
var applyLine = regexp.MustCompile(`(?m)^ *(kraftctl recover apply .* --hash ([0-9a-f]{64}))$`)

// TestRecoverOverSSH plans and applies the recovery of six nodes through OpenSSH. Five of
// them have the disks of a real cluster, and the sixth is a broker that has never started.
func TestRecoverOverSSH(t *testing.T) {
	lab := newSSHLab(t)
	lab.unpackCluster(t)

	command := "kraftctl recover plan --dead 2,3 --timeout 1m"
	for _, name := range []string{"controller1", "controller2", "controller3", "broker11", "broker12", "broker13"} {
		command += fmt.Sprintf(" ssh://%s%s/%s.properties", name, lab.dir, name)
	}

	// The plan is printed with exit code 0 or 1.
	plan := lab.run(t, exitOK, command+" || test $? = 1", "11-13  broker      survives")
	if strings.Contains(plan, "warning:") {
		t.Fatalf("the plan has a warning, want none:\n%s", plan)
	}
	match := applyLine.FindStringSubmatch(plan)
	if match == nil {
		t.Fatalf("the plan has no recover apply command:\n%s", plan)
	}
	apply := match[1]
	planHash := match[2]

	// A controller that was started after the review prevents the recovery.
	lock, err := fsx.OS{}.LockNode(filepath.Join(lab.dir, "data", "controller1"))
	if err != nil {
		t.Fatal(err)
	}
	lab.run(t, exitRefused, apply, "while a controller is running")
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}

	lab.run(t, exitOK, apply, "Node 1: installed the recovered metadata log", "kraftctl recover verify")
	lab.run(t, exitOK, apply, "Node 1: needs no change")
	lab.run(t, exitOK, "kraftctl inspect verify seed && cat seed.report.json", planHash)

	// Each way in which a connection can fail has its own message.
	lab.run(t, exitFailed, "kraftctl inspect verify --timeout 1m ssh://down/d ssh://denied/d ssh://newkey/d",
		"host down is unreachable", "SSH access to host denied was denied", "key of host newkey is unknown")
	lab.run(t, exitFailed, "kraftctl inspect verify --timeout 1m ssh://up/d --remote-command no-kraftctl",
		"kraftctl was not found on host up")
}
