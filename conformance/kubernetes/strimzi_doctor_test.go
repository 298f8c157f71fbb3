//go:build kubernetes

package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// allowIdentity lets kraftctl connect as the Strimzi operator without asking.
const allowIdentity = "--allow-operator-identity"

// TestStrimziDualRole examines a cluster whose only node has both roles.
func TestStrimziDualRole(t *testing.T) {
	c := startStrimzi(t, pool{name: "dual", roles: dualRole, replicas: 1})
	c.writeRecordsAfterSnapshot(t, 1000)

	t.Run("guide", c.followGuide)
	t.Run("denied Secret", c.testDeniedSecret)
	t.Run("rejected resource", c.testRejectedResource)
	t.Run("new cluster ID", c.testNewClusterID)
}

// TestStrimziSeparatePools examines a cluster with a dedicated controller and a broker with JBOD.
func TestStrimziSeparatePools(t *testing.T) {
	c := startStrimzi(t,
		pool{name: "broker", roles: brokerRole, replicas: 1, volumes: 2},
		pool{name: "controller", roles: controllerRole, replicas: 1})
	c.writeRecords(t, 100)
	c.followGuide(t)
}

// followGuide runs the commands of docs/how-to/strimzi.md on a healthy cluster. Each must succeed,
// so doctor must not find a problem.
func (c *strimziCluster) followGuide(t *testing.T) {
	dir := t.TempDir()
	var outputs string
	for _, heading := range []string{"## Check a running cluster", "## Read the volumes"} {
		blocks := strings.Split(readSection(t, "docs/how-to/strimzi.md", heading), "```sh\n")[1:]
		for _, block := range blocks {
			script, _, _ := strings.Cut(block, "```")
			shell := exec.Command("sh", "-ec", script)
			shell.Dir = dir
			shell.Env = append(os.Environ(), "NAMESPACE="+c.name, "CLUSTER="+c.cluster, "KRAFTCTL_IMAGE="+kraftctlImage,
				"PATH="+filepath.Dir(kraftctlBinary)+string(filepath.ListSeparator)+os.Getenv("PATH"))

			got := run(shell)
			t.Log(got)
			got.checkCode(t, 0)
			outputs += got.stdout + got.stderr
		}
	}

	for _, want := range []string{"records", "configurations", "controllers, partitions"} {
		if !strings.Contains(outputs, want) {
			t.Errorf("the commands of the guide did not print %q", want)
		}
	}
	archive := run(exec.Command(kraftctlBinary, "inspect", "dump", "-o", "kafka", filepath.Join(dir, "kafka.tar.zst")))
	if strings.Contains(outputs+archive.mustSucceed(t), "PRIVATE KEY") {
		t.Error("the output or the backup contains a private key")
	}
}

func (c *strimziCluster) testDeniedSecret(t *testing.T) {
	role := filepath.Join(repositoryRoot, "deploy/kubernetes/role.yaml")
	c.kubectl("apply", "--filename="+role).mustSucceed(t)
	c.kubectl("create", "rolebinding", c.cluster, "--role=kraftctl", "--user="+c.cluster).mustSucceed(t)
	defer c.kubectl("delete", "rolebinding", c.cluster)

	got := kraftctl("quorum", "status", c.address(), allowIdentity, "--kubeconfig="+c.impersonate(t, c.cluster))
	if want := "permission to get Secret " + c.cluster + "-cluster-ca-cert"; !strings.Contains(got.stderr, want) {
		t.Errorf("%s\nwant an error that contains %q", got, want)
	}
}

func (c *strimziCluster) testRejectedResource(t *testing.T) {
	setCompression := func(value string) {
		patch := `--patch={"spec":{"kafka":{"config":{"compression.type":` + value + `}}}}`
		c.kubectl("patch", "kafka", c.cluster, "--type=merge", patch).mustSucceed(t)
	}
	setCompression(`"zip"`)
	c.awaitCondition(t, "NotReady")
	c.checkFirstFinding(t, `(?s)\[strimzi-condition\].*compression\.type`, allowIdentity)

	setCompression("null")
	c.awaitCondition(t, "Ready")
	kraftctl("doctor", c.address(), allowIdentity).mustSucceed(t)
}

// testNewClusterID creates the resources again over the old claims, and pastes doctor's fix.
func (c *strimziCluster) testNewClusterID(t *testing.T) {
	follows(t, risky.RestoreStrimziClusterID)
	c.deleteResources(t)
	c.create(t, c.manifest())
	c.awaitFailure(t, c.pod("dual", 0))

	c.checkFirstFinding(t, `\[strimzi-cluster-id-differs\]`, allowIdentity, "--image="+kraftctlImage)
	c.checkFirstFinding(t, `\[strimzi-cluster-id-differs\]`)
	for _, command := range c.fixes(t)[0].Commands() {
		c.paste(t, command.String()).mustSucceed(t)
	}

	c.awaitCondition(t, "Ready")
	c.checkRecords(t)
}
