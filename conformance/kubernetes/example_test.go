//go:build kubernetes

package kubernetes

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestExample takes one cluster through the operations in docs/how-to/deploy.md. After each
// operation, all acknowledged records must be readable, and the cluster must accept new ones.
func TestExample(t *testing.T) {
	ns := startExample(t)
	clusterID := ns.awaitVoters(t, 0, 1, 2).ClusterID
	ns.writeRecords(t, 500)
	ns.checkRecords(t)

	steps := []struct {
		name    string
		run     func(*testing.T, *namespace)
		isShort bool // also runs with -short
	}{
		{name: "apply again", run: applyAgain, isShort: true},
		{name: "back up while one pod is down", run: backUpWhilePodIsDown, isShort: true},
		{name: "delete one pod", run: deleteOnePod},
		{name: "delete all pods", run: deleteAllPods},
		{name: "replace a volume", run: replaceVolume},
		{name: "scale the voters by accident", run: scaleVotersByAccident},
		{name: "add and remove brokers", run: addAndRemoveBrokers, isShort: true},
		{name: "change the template", run: changeTemplate},
	}
	for _, step := range steps {
		passed := t.Run(step.name, func(t *testing.T) {
			if !step.isShort {
				skipIfShort(t)
			}
			ns.awaitReplicated(t)
			step.run(t, ns)

			ns.awaitReady(t, exampleReplicas)
			if got := ns.awaitVoters(t, 0, 1, 2).ClusterID; got != clusterID {
				t.Fatalf("the cluster ID changed from %s to %s", clusterID, got)
			}
			ns.writeRecords(t, 100)
			ns.checkRecords(t)
		})
		if !passed {
			return // the remaining steps need a healthy cluster
		}
	}
}

// applyAgain checks that repeating the documented commands neither changes the pods nor
// reverts the declaration that the cluster exists.
func applyAgain(t *testing.T, ns *namespace) {
	deadlineAndGeneration := func() string {
		return ns.kubectl("get", "configmap/kafka-first-deployment", "statefulset/kafka",
			"--output=jsonpath={.items[0].data.until} {.items[1].metadata.generation}").mustSucceed(t)
	}
	before := deadlineAndGeneration()
	if !strings.HasPrefix(before, "past ") {
		t.Errorf("the deadline and the generation are %q, want the deadline \"past\"", before)
	}

	again := ns.shell(documentedCommands(t, setDeadlineBlock))
	if !strings.Contains(again.stderr, "exists") {
		t.Errorf("setting the deadline again must fail because the ConfigMap exists:\n%s", again)
	}
	ns.apply(t)
	if after := deadlineAndGeneration(); after != before {
		t.Errorf("the deadline and the generation changed from %q to %q", before, after)
	}
}

// verifierPod verifies and exports the backup on the claim kafka-backups. It runs kraftctl
// from a shell, which expands the wildcard. The placeholder is the kraftctl image.
const verifierPod = `
apiVersion: v1
kind: Pod
metadata: {name: verifier}
spec:
  restartPolicy: Never
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  initContainers:
    - name: install
      image: %s
      args: [install, /tools]
      securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: tools, mountPath: /tools}]
  containers:
    - name: verifier
      image: busybox
      command:
        - sh
        - -ec
        - /tools/kraftctl backup verify /backups/*.tar.zst; /tools/kraftctl export /backups/*.tar.zst
      securityContext: *restricted
      volumeMounts: [{name: tools, mountPath: /tools}, {name: backups, mountPath: /backups}]
  volumes:
    - {name: tools, emptyDir: {}}
    - {name: backups, persistentVolumeClaim: {claimName: kafka-backups}}
`

// backUpWhilePodIsDown checks that the CronJob writes a valid backup while kafka-0 is down.
func backUpWhilePodIsDown(t *testing.T, ns *namespace) {
	// Keep kafka-0, the first address in the CronJob, from being recreated.
	ns.kubectl("patch", "statefulset/kafka", `--patch={"spec":{"replicas":2,"ordinals":{"start":1}}}`).mustSucceed(t)
	ns.awaitDeletion(t, "kafka-0")

	ns.runDocumented(t, applyCronJobBlock)
	t.Log(ns.runDocumented(t, runBackupBlock))
	ns.kubectl("patch", "statefulset/kafka", `--patch={"spec":{"replicas":3,"ordinals":null}}`).mustSucceed(t)
	ns.checkBackup(t)
}

// checkBackup runs verifierPod, and ends the test unless the backup is valid and contains the
// topic "records".
func (ns *namespace) checkBackup(t *testing.T) {
	t.Helper()
	ns.create(t, fmt.Sprintf(verifierPod, kraftctlImage))
	var phase string
	eventually(t, "the verifier has exited", func() error {
		phase = ns.kubectl("get", "pod/verifier", "--output=jsonpath={.status.phase}").stdout
		if phase != "Succeeded" && phase != "Failed" {
			return fmt.Errorf("its phase is %q", phase)
		}
		return nil
	})
	log := ns.kubectl("logs", "verifier").mustSucceed(t)
	if phase != "Succeeded" {
		t.Fatalf("the verifier's phase is %s, want Succeeded:\n%s", phase, log)
	}
	if !strings.Contains(log, "name: records") {
		t.Fatalf("the exported backup does not have the topic \"records\":\n%s", log)
	}
}

func deleteOnePod(t *testing.T, ns *namespace) {
	ns.replacePods(t, "kafka-1")
}

func deleteAllPods(t *testing.T, ns *namespace) {
	ns.replacePods(t, "--selector=app=kafka")
}

// replaceVolume replaces the volume of node 0, which must join the cluster instead of
// bootstrapping another.
func replaceVolume(t *testing.T, ns *namespace) {
	// The guide recommends this check first. The cluster tolerates the loss of only one node.
	kraftctl("inspect", "impact", ns.address(), "--down", "0").mustSucceed(t)
	kraftctl("inspect", "impact", ns.address(), "--down", "0,1").checkCode(t, exitFindings)

	before := ns.awaitVoters(t, 0, 1, 2).directoryOf(0)
	ns.runDocumented(t, replaceVolumeBlock)
	ns.awaitReady(t, exampleReplicas)
	if after := ns.awaitVoters(t, 0, 1, 2).directoryOf(0); after == before {
		t.Errorf("voter 0 still has the directory ID %q", before)
	}
}

// changeTemplate checks that a rolling update replaces every pod without interrupting a producer.
func changeTemplate(t *testing.T, ns *namespace) {
	podIDs := func() []string {
		pods := ns.kubectl("get", "pods", "--selector=app=kafka", "--output=jsonpath={.items[*].metadata.uid}")
		return strings.Fields(pods.mustSucceed(t))
	}
	before := podIDs()

	ns.whileProducing(t, func() {
		ns.apply(t, edit{from: "-Xmx1g", to: "-Xmx900m"})
		ns.awaitReady(t, exampleReplicas)
	})
	for _, id := range podIDs() {
		if slices.Contains(before, id) {
			t.Errorf("the pod with UID %s was not replaced", id)
		}
	}
}

// TestEnsureExplainsItself checks that "kubectl describe" shows why ensure does not start
// a node.
func TestEnsureExplainsItself(t *testing.T) {
	skipIfShort(t)

	// A node that belongs to another cluster must never start.
	t.Run("refusal", func(t *testing.T) {
		ns := deployExample(t, singleNode)
		ns.awaitReady(t, 1)

		ns.apply(t, singleNode, otherClusterID)
		ns.awaitDescription(t, "Exit Code:    3", "do not start node 0")
	})

	// After the deadline, an empty node must wait for a cluster instead of bootstrapping one.
	t.Run("wait", func(t *testing.T) {
		ns := newNamespace(t)
		ns.runDocumented(t, setDeadlineBlock)
		ns.runDocumented(t, declareExistsBlock)

		ns.apply(t, singleNode, edit{from: "--wait=2m", to: "--wait=5s"})
		ns.awaitDescription(t, "Exit Code:    1", "Waiting up to 5s")
	})
}

// awaitDescription waits until the output of the documented "kubectl describe" command
// contains all of the wanted texts.
func (ns *namespace) awaitDescription(t *testing.T, want ...string) {
	t.Helper()
	eventually(t, "the description has the reason", func() error {
		description := ns.runDocumented(t, describePodBlock)
		for _, text := range want {
			if !strings.Contains(description, text) {
				return fmt.Errorf("%q is missing from:\n%s", text, description)
			}
		}
		return nil
	})
}

// quorumStatus is part of the output of "kraftctl quorum status".
type quorumStatus struct {
	ClusterID string
	Voters    []struct {
		NodeID      int
		DirectoryID string
	}
}

// directoryOf returns the directory ID of a voter, or "" if the node is not a voter.
func (s quorumStatus) directoryOf(nodeID int) string {
	for _, voter := range s.Voters {
		if voter.NodeID == nodeID {
			return voter.DirectoryID
		}
	}
	return ""
}

// awaitVoters waits until exactly the given nodes, in ascending order, are the voters.
func (ns *namespace) awaitVoters(t *testing.T, want ...int) quorumStatus {
	t.Helper()
	var status quorumStatus
	eventually(t, fmt.Sprintf("the voters are %v", want), func() error {
		printed := ns.kraftctlIn("kafka-1", "quorum", "status", "kafka://localhost:9093", "--output=json")
		if err := json.Unmarshal([]byte(printed.stdout), &status); err != nil {
			return printed.unexpected()
		}

		var got []int
		for _, voter := range status.Voters {
			got = append(got, voter.NodeID)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) || status.ClusterID == "" {
			return printed.unexpected()
		}
		return nil
	})
	return status
}
