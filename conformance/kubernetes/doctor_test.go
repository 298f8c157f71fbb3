//go:build kubernetes

package kubernetes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// allowHelpers lets kraftctl add temporary pods and ephemeral containers without asking.
const allowHelpers = "--allow-helper-containers"

// awaitFailure waits until a container of a pod has failed at least once.
func (ns *namespace) awaitFailure(t *testing.T, pod string) {
	t.Helper()
	const exitCodes = "{.status.initContainerStatuses[*].lastState.terminated.exitCode}" +
		"{.status.containerStatuses[*].lastState.terminated.exitCode}"

	eventually(t, pod+" has failed", func() error {
		if status := ns.kubectl("get", "pod", pod, "--output=jsonpath="+exitCodes); status.stdout == "" {
			return status.unexpected()
		}
		return nil
	})
}

// checkFirstFinding runs doctor once, and checks its first finding against a pattern.
func (ns *namespace) checkFirstFinding(t *testing.T, pattern string, flags ...string) {
	t.Helper()
	started := time.Now()
	doctor := ns.doctor(flags...)
	t.Logf("doctor took %s\n%s", time.Since(started).Round(time.Second/10), doctor)

	if doctor.code != exitFindings {
		t.Errorf("doctor exited with code %d, want %d", doctor.code, exitFindings)
	}
	first, _, _ := strings.Cut(doctor.stdout, "\n\n") // a blank line ends each finding
	if !regexp.MustCompile(pattern).MatchString(first) {
		t.Errorf("doctor's first finding is\n%s\nwant a match for %q", first, pattern)
	}
}

// doctor runs doctor with a width at which no line is wrapped, so that patterns can match phrases.
func (ns *namespace) doctor(flags ...string) result {
	command := exec.Command(kraftctlBinary, append([]string{"doctor", ns.address(), allowHelpers}, flags...)...)
	command.Env = append(os.Environ(), "COLUMNS=10000")
	return run(command)
}

// fixes returns the fixes of doctor's findings, in order. The first one must have a command.
func (ns *namespace) fixes(t *testing.T, flags ...string) []finding.Fix {
	t.Helper()
	doctor := ns.doctor(append([]string{"--output=json"}, flags...)...)
	var report struct {
		Fixes []finding.Fix `json:"findings"`
	}
	if err := json.Unmarshal([]byte(doctor.stdout), &report); err != nil {
		t.Fatalf("%s\n%v", doctor, err)
	}
	if len(report.Fixes) == 0 || len(report.Fixes[0].Commands()) == 0 {
		t.Fatalf("%s\nwant a first finding with a command", doctor)
	}
	return report.Fixes
}

// TestDoctorOnBrokenDeployments breaks the example manifest in several ways and verifies
// doctor's first finding.
func TestDoctorOnBrokenDeployments(t *testing.T) {
	tests := []struct {
		name    string
		edit    edit
		isShort bool   // also runs with -short
		want    string // a pattern for the first finding
	}{
		{
			name:    "missing fsGroup",
			edit:    edit{from: "fsGroup: 1000", to: ""},
			isShort: true,
			want:    `: error: .*fsGroup`,
		},
		{
			name: "hidden claim",
			edit: edit{from: "mountPath: /var/lib/kafka/data\n", to: "mountPath: /var/lib/kafka\n"},
			want: `(?s): error: .*Kafka does not see the log directory.*image declares a VOLUME`,
		},
		{
			name: "invalid value in the file",
			edit: edit{from: "min.insync.replicas=2", to: "min.insync.replicas=two"},
			want: `: error: invalid value for min.insync.replicas`,
		},
		{
			name: "invalid value in an override",
			edit: edit{
				from: "- node.id=$(NODE_ID)\n",
				to:   "- node.id=$(NODE_ID)\n            - --override\n            - num.io.threads=0\n",
			},
			want: `: error: invalid value for num.io.threads`,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if !test.isShort {
				skipIfShort(t)
			}
			ns := deployExample(t, test.edit)
			ns.awaitFailure(t, "kafka-0")
			ns.checkFirstFinding(t, test.want)
		})
	}
}

// TestDoctorOnMissingObjects verifies that doctor reports Kubernetes objects that the pods
// need but that do not exist.
func TestDoctorOnMissingObjects(t *testing.T) {
	skipIfShort(t)
	addSecretVolume := edit{
		from: "configMap:\n            name: kafka\n",
		to: "configMap:\n            name: kafka\n" +
			"        - {name: tls, secret: {secretName: tls-missing}}\n",
	}
	mountSecretVolume := edit{
		from: "              readOnly: true\n",
		to:   "              readOnly: true\n            - {name: tls, mountPath: /tls}\n",
	}
	ns := deployExample(t, addSecretVolume, mountSecretVolume)
	eventually(t, "the mount has failed", func() error {
		events := ns.kubectl("get", "events", "--field-selector=reason=FailedMount,involvedObject.name=kafka-0")
		if events.stdout == "" {
			return events.unexpected()
		}
		return nil
	})
	ns.checkFirstFinding(t, `(?s): error: .*secret "tls-missing" not found`)

	ns.kubectl("delete", "service", "kafka").mustSucceed(t)
	ns.checkFirstFinding(t, `: error: Service kafka does not exist`)
	ns.awaitNoTemporaryPods(t)
}

// TestDoctorOnRunningCluster groups the checks that share one running example cluster.
// Their order matters: "image that cannot be pulled" removes pod kafka-2, and "minimal Role"
// then reads its claim.
func TestDoctorOnRunningCluster(t *testing.T) {
	skipIfShort(t)
	ns := startExample(t)
	ns.writeRecords(t, 100)
	ns.awaitReplicated(t)

	t.Run("healthy", func(t *testing.T) { testHealthyCluster(t, ns) })
	t.Run("wrong cluster ID", func(t *testing.T) { testWrongClusterID(t, ns) })
	t.Run("image that cannot be pulled", func(t *testing.T) { testUnpullableImage(t, ns) })
	t.Run("minimal Role", func(t *testing.T) { testMinimalRole(t, ns) })
}

// testHealthyCluster checks that the commands that read the volumes find no problems. The
// pods have kraftctl for their readiness probe, so allowHelpers is not needed.
func testHealthyCluster(t *testing.T, ns *namespace) {
	t.Log(kraftctl("doctor", ns.address()).mustSucceed(t))
	kraftctl("inspect", "compare", ns.address()).mustSucceed(t)
	kraftctl("inspect", "verify", ns.address()).mustSucceed(t)
}

// testWrongClusterID changes the cluster ID on the volume of kafka-2, and checks that doctor
// reports that ID. Pod kafka-2 is left unable to start.
func testWrongClusterID(t *testing.T, ns *namespace) {
	const wrongID = "b3Nlcy1zdGFnaW5nLTAwMQ"
	ns.kubectl("exec", "kafka-2", "--container=kafka", "--", "sed", "-i",
		"s/^cluster.id=.*/cluster.id="+wrongID+"/", "/var/lib/kafka/data/kafka-logs/meta.properties",
	).mustSucceed(t)
	ns.replacePods(t, "kafka-2")
	ns.awaitFailure(t, "kafka-2")
	ns.checkFirstFinding(t, `(?s): error: .*`+wrongID)
}

// testUnpullableImage removes pod kafka-2, so that reading its claim takes a temporary pod.
// It checks the error for a temporary pod whose image does not exist.
func testUnpullableImage(t *testing.T, ns *namespace) {
	ns.kubectl("scale", "statefulset/kafka", "--replicas=2").mustSucceed(t)
	ns.awaitDeletion(t, "kafka-2")

	got := kraftctl("inspect", "ls", "k8s://"+ns.name+"/kafka-2", allowHelpers,
		"--image=registry.invalid/kraftctl:0")
	if got.code == 0 {
		t.Errorf("%s\nwant a failure", got)
	}
	for _, want := range []string{"cannot pull the kraftctl image", "--image"} {
		if !strings.Contains(got.stderr, want) {
			t.Errorf("%s\nwant an error that contains %q", got, want)
		}
	}
	ns.awaitNoTemporaryPods(t)
}

// testMinimalRole checks that a user without permissions is told what is missing, and that
// deploy/kubernetes/role.yaml grants enough.
func testMinimalRole(t *testing.T, ns *namespace) {
	asUser := "--kubeconfig=" + ns.impersonate(t, "operator")
	got := kraftctl("doctor", ns.address(), asUser)
	if !strings.Contains(got.stderr, "permission to get statefulsets") {
		t.Errorf("%s\nwant an error that names the permission", got)
	}

	ns.kubectl("apply", "--filename="+filepath.Join(ns.dir, "deploy/kubernetes/role.yaml")).mustSucceed(t)
	ns.kubectl("create", "rolebinding", "operator", "--role=kraftctl", "--user=operator").mustSucceed(t)
	kraftctl("inspect", "ls", "k8s://"+ns.name+"/kafka-2", asUser, allowHelpers).mustSucceed(t)
	got = kraftctl("doctor", ns.address(), "--verbose", asUser)
	if strings.Contains(got.stdout+got.stderr, "denied the permission") {
		t.Errorf("%s\nwant no missing permission", got)
	}
	ns.awaitNoTemporaryPods(t)
}

// awaitNoTemporaryPods waits until all pods that kraftctl has created are deleted.
func (ns *namespace) awaitNoTemporaryPods(t *testing.T) {
	t.Helper()
	eventually(t, "kraftctl's pods are gone", func() error {
		pods := ns.kubectl("get", "pods", "--selector=app.kubernetes.io/managed-by=kraftctl", "--output=name")
		if pods.code != 0 || pods.stdout != "" {
			return pods.unexpected()
		}
		return nil
	})
}

// impersonate returns the path of a kubeconfig that acts as a user without any permissions.
func (ns *namespace) impersonate(t *testing.T, user string) string {
	t.Helper()
	var config map[string]any
	current := ns.kubectl("config", "view", "--minify", "--flatten", "--output=json").mustSucceed(t)
	if err := json.Unmarshal([]byte(current), &config); err != nil {
		t.Fatal(err)
	}

	// With --minify, the configuration has only the current user.
	users := config["users"].([]any)
	currentUser := users[0].(map[string]any)
	credentials := currentUser["user"].(map[string]any)
	credentials["as"] = user

	data, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
