//go:build kubernetes

package kubernetes

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestPortForwards runs the commands for a running cluster outside of Kubernetes.
func TestPortForwards(t *testing.T) {
	skipIfShort(t)
	allowMoreVoters := edit{from: "exit 1\n", to: "exit 0\n"} // in the init container check-voter
	ns := startExample(t, allowMoreVoters)
	ns.writeRecords(t, 500)
	ns.awaitReplicated(t)

	t.Run("healthy cluster", func(t *testing.T) { testForwardedQueries(t, ns) })
	t.Run("denied permission", func(t *testing.T) { testDeniedPortForward(t, ns) })
	t.Run("scale-down", func(t *testing.T) { testLeaveAfterScaleDown(t, ns) })
	t.Run("rolling restart", func(t *testing.T) { testForwardedRollingRestart(t, ns) })
	ns.checkRecords(t)
}

// testForwardedQueries checks that the commands that only read succeed on a healthy cluster.
func testForwardedQueries(t *testing.T, ns *namespace) {
	archive := filepath.Join(t.TempDir(), "backup.tar.zst")
	tests := []struct {
		args []string
		want string // part of the standard output
	}{
		{
			args: []string{"ready", ns.address(), "--wait=1m"},
			want: "broker ready: node 2",
		},
		{
			args: []string{"ready", ns.address() + "-1", "--wait=1m"}, // only pod kafka-1
			want: "controller ready: node 1",
		},
		{
			args: []string{"quorum", "status", ns.address()},
			want: "3 (fault tolerance: 1)",
		},
		{
			args: []string{"inspect", "brokers", ns.address()},
			want: "kafka-2.kafka." + ns.name,
		},
		{
			args: []string{"restart-order", ns.address(), "--config", ns.address()},
			want: "the active controller",
		},
		{
			args: []string{"backup", ns.address(), "--out", archive},
			want: "backup written and verified",
		},
		{
			args: []string{"doctor", ns.address()},
			want: "controllers, partitions",
		},
	}
	for _, test := range tests {
		got := kraftctl(test.args...)
		got.checkCode(t, 0)
		if !strings.Contains(got.stdout, test.want) {
			t.Errorf("%s\nwant output that contains %q", got, test.want)
		}
	}
}

// testDeniedPortForward checks that the error names the missing permission if the user may
// read objects but not open a port-forward.
func testDeniedPortForward(t *testing.T, ns *namespace) {
	ns.kubectl("create", "role", "reader", "--verb=get,list",
		"--resource=statefulsets,pods,configmaps,persistentvolumeclaims").mustSucceed(t)
	ns.kubectl("create", "rolebinding", "reader", "--role=reader", "--user=reader").mustSucceed(t)

	// Copy the current kubeconfig, and make its user impersonate the reader.
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	ns.shell(fmt.Sprintf(`kubectl config view --minify --flatten >%[1]q
		user=$(kubectl --kubeconfig %[1]q config view --output 'jsonpath={.users[0].name}')
		kubectl --kubeconfig %[1]q config set "users.$user.act-as" reader`, kubeconfig)).mustSucceed(t)

	got := kraftctl("quorum", "status", ns.address(), "--kubeconfig", kubeconfig)
	got.checkCode(t, exitUsage)
	if want := "pods/portforward"; !strings.Contains(got.stderr, want) {
		t.Errorf("%s\nwant an error that names the permission %s", got, want)
	}
}

// testLeaveAfterScaleDown leaves node 3 behind as a stopped voter. It checks that restart and
// doctor both suggest "quorum remove-controller", and that the suggested command works.
func testLeaveAfterScaleDown(t *testing.T, ns *namespace) {
	for _, replicas := range []int{exampleReplicas + 1, exampleReplicas} {
		ns.kubectl("scale", "statefulset/kafka", fmt.Sprintf("--replicas=%d", replicas)).mustSucceed(t)
		ns.awaitReady(t, replicas)
	}

	ns.awaitLeaveSuggestion(t, "restart-order", "--next", ns.address())
	leaveArgs := ns.awaitLeaveSuggestion(t, "doctor", ns.address())

	kraftctl(leaveArgs...).mustSucceed(t)
	kraftctl("quorum", "status", ns.address()).mustSucceed(t)
}

// awaitLeaveSuggestion repeats a kraftctl command until it reports a problem and suggests
// removing node 3 from the quorum. It returns the arguments of the suggested command.
func (ns *namespace) awaitLeaveSuggestion(t *testing.T, args ...string) []string {
	t.Helper()
	leave := "quorum remove-controller " + ns.address() + " --node 3"
	eventually(t, args[0]+" names 'quorum remove-controller'", func() error {
		got := kraftctl(args...)
		suggestsLeave := strings.Contains(got.stdout+got.stderr, "kraftctl "+leave+"\n")
		if !suggestsLeave || got.code != exitFindings {
			return got.unexpected()
		}
		return nil
	})
	return strings.Fields(leave)
}

// testForwardedRollingRestart checks that "restart-order --next" names each node exactly once. It
// does not wait for a deleted pod to be replaced, so the command must handle a pod that is
// absent, is initializing, or is not listening yet.
func testForwardedRollingRestart(t *testing.T, ns *namespace) {
	started := time.Now().UTC().Format(time.RFC3339Nano)
	var restarted []string
	for {
		next := kraftctl("restart-order", "--next", ns.address(), "--from", started, "--wait=4m")
		node := strings.TrimSpace(next.mustSucceed(t))
		if node == "" {
			break // all nodes have been restarted
		}
		if slices.Contains(restarted, node) {
			t.Fatalf("%s\nnodes %v have already been restarted", next, restarted)
		}
		restarted = append(restarted, node)
		ns.replacePods(t, "kafka-"+node)
	}

	slices.Sort(restarted)
	if !slices.Equal(restarted, []string{"0", "1", "2"}) {
		t.Errorf("restarted nodes %v, want [0 1 2]", restarted)
	}
}
