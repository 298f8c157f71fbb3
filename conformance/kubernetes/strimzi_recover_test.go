//go:build kubernetes

package kubernetes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// TestStrimziRecoverFromEmptyCluster loses two of three volumes while the third node cannot start.
// The two empty nodes form a new cluster, in which a client creates the topic again.
func TestStrimziRecoverFromEmptyCluster(t *testing.T) {
	follows(t, procedures.RecoverStrimzi)
	c := startStrimzi(t, pool{name: "dual", roles: dualRole, replicas: 3})
	claimsAreOld := time.After(time.Minute) // doctor takes claims of the same age for a first deployment
	c.writeRecordsAfterSnapshot(t, 3000)
	c.awaitReplicated(t)
	c.stopOperator(t)
	<-claimsAreOld

	survivor := c.pod("dual", 0)
	c.replaceVolumes(t, c.pod("dual", 1), c.pod("dual", 2))
	emptyCluster := *c.namespace
	emptyCluster.records = 0
	emptyCluster.replicas = 2
	emptyCluster.writeRecords(t, 10)

	// The cause must come first whether or not doctor can read the volumes and query the cluster.
	image := "--image=" + kraftctlImage
	cause := `^.*(claim data-` + survivor + `|records of node 0).*\[metadata-lost\]`
	for _, flags := range [][]string{{allowIdentity, image}, {image}, {allowIdentity}, nil} {
		c.checkFirstFinding(t, cause, flags...)
		for _, fix := range c.fixes(t, flags...) {
			for _, step := range fix.Steps() {
				if verb := step.Action.Verb; verb == finding.VerbStart || verb == finding.VerbRestart {
					t.Errorf("doctor %s advises %q, want no advice to start a node", flags, step.Text)
				}
			}
		}
	}

	planCommand := c.stopPendingSurvivor(t, survivor, cause)
	c.followRecovery(t, planCommand+" "+image+" "+allowHelpers+" "+allowIdentity)
	c.checkRecovered(t)
}

// stopPendingSurvivor lets the operator create the survivor's pod while no Kubernetes node can run
// it. It follows doctor's stop commands, and then makes the nodes available again. It returns the
// remaining command of the fix, which plans the recovery.
func (c *strimziCluster) stopPendingSurvivor(t *testing.T, survivor, cause string) string {
	t.Helper()
	const (
		allNodes   = "--selector=kubernetes.io/hostname"
		toleration = `{"spec": {"template": {"spec": {"tolerations": [` +
			`{"key": "node.kubernetes.io/unschedulable", "operator": "Exists"}]}}}}`
	)
	c.kubectl("patch", operatorDeployment, "--patch", toleration).mustSucceed(t)
	c.kubectl("cordon", allNodes).mustSucceed(t)
	defer func() { c.kubectl("uncordon", allNodes).mustSucceed(t) }()
	c.startOperator(t)
	eventually(t, "the survivor's pod is pending", func() error {
		return c.kubectl("wait", "pod/"+survivor, "--for=condition=PodScheduled=false", "--timeout=1s").err()
	})

	// No plan is possible yet, but both commands must show how to stop the cluster.
	c.checkFirstFinding(t, cause)
	commands := c.fixes(t)[0].Commands()
	last := len(commands) - 1
	planAdvice := kraftctl("recover", "plan", c.address(), "--dead=1,2").stderr
	for _, stop := range commands[:last] {
		command := stop.String()
		var isAdvised bool
		if _, planAdvice, isAdvised = strings.Cut(planAdvice, command); !isAdvised {
			t.Errorf("recover plan does not print %q in the same order as doctor", command)
		}

		// A reconciliation that waits for the pending pod can outlast the tests' limit for a command.
		outcome := c.paste(t, command)
		if wasKilled := outcome.code < 0; wasKilled {
			outcome = c.paste(t, command)
		}
		t.Log(outcome.mustSucceed(t))
	}
	if left := c.kubectl("get", "pods,strimzipodsets", c.selector(), "--output=name").mustSucceed(t); left != "" {
		t.Fatalf("the stop commands left %s, want no pods and no pod sets", left)
	}
	return commands[last].String()
}

// TestStrimziRecoverWithoutClaims recovers dedicated controllers after two of their claims were
// deleted. The broker keeps its JBOD volumes, and is running when the recovery begins.
func TestStrimziRecoverWithoutClaims(t *testing.T) {
	follows(t, procedures.RecoverStrimzi)
	c := startStrimzi(t,
		pool{name: "broker", roles: brokerRole, replicas: 1, volumes: 2},
		pool{name: "controller", roles: controllerRole, replicas: 3})
	c.writeRecordsAfterSnapshot(t, 1000)
	c.stopOperator(t)

	c.kubectl("delete", "pods", c.selector()+",strimzi.io/pool-name=controller", "--now").mustSucceed(t)
	c.kubectl("delete", "pvc", "data-"+c.pod("controller", 1), "data-"+c.pod("controller", 2)).mustSucceed(t)
	c.checkFirstFinding(t, `data-`+c.pod("controller", 3)+`.*\[metadata-lost\]`)

	// The runbook has the commands that stop the cluster and start the recovery.
	variables := strings.NewReplacer("$CLUSTER", c.cluster)
	stop := documentedCommands(t, guideBlock{page: runbook, heading: "Stop the Strimzi cluster", number: 1})
	for command := range strings.Lines(strings.TrimSpace(stop)) {
		if strings.Contains(command, "ReconciliationPaused") {
			c.startOperator(t)
		}
		t.Log(c.paste(t, variables.Replace(command)).mustSucceed(t))
	}

	// The broker may have left the ISRs when its pod was deleted. The plan then rightly has
	// --accept-data-loss, although no record was written afterward.
	plan := documentedCommands(t, guideBlock{page: runbook, heading: "Recover the quorum", number: 1})
	c.followRecovery(t, variables.Replace(strings.TrimSpace(plan))+" "+allowIdentity)
	c.checkRecovered(t)
}

// replaceVolumes deletes all pods, and creates some of them again with new, empty claims. It does
// the work of the operator, which is stopped because it would also create the other pods.
func (c *strimziCluster) replaceVolumes(t *testing.T, pods ...string) {
	t.Helper()
	const claim = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-%s, labels: %s}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`
	definitions := c.kubectl(append([]string{"get", "pods", "--output=json"}, pods...)...).mustSucceed(t)
	c.kubectl("delete", "pods", c.selector(), "--now").mustSucceed(t)
	for _, pod := range pods {
		labels := c.kubectl("get", "pvc", "data-"+pod, "--output=jsonpath={.metadata.labels}").mustSucceed(t)
		c.kubectl("delete", "pvc", "data-"+pod).mustSucceed(t)
		c.create(t, fmt.Sprintf(claim, pod, labels))
	}
	c.create(t, definitions)
	c.kubectl("wait", "pods", c.selector(), "--for=condition=Ready", "--timeout="+waitTimeout.String()).mustSucceed(t)
}

// checkRecovered checks that the cluster has all records, accepts new ones, and is healthy.
func (c *strimziCluster) checkRecovered(t *testing.T) {
	t.Helper()
	c.awaitCondition(t, "Ready")
	c.awaitReplicated(t)
	c.checkRecords(t)
	c.writeRecords(t, 100)
	c.checkRecords(t)
	c.awaitNoTemporaryPods(t)

	image := "--image=" + kraftctlImage
	t.Log(kraftctl("inspect", "compare", c.address(), allowHelpers, image).mustSucceed(t))
	eventually(t, "doctor reports no problems", func() error {
		return kraftctl("doctor", c.address(), allowIdentity, allowHelpers, image).err()
	})
}
