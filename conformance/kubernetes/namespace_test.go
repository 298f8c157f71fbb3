//go:build kubernetes

package kubernetes

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// namespace is a Kubernetes namespace that is deleted at the end of a test.
type namespace struct {
	name string
	dir  string // the working directory of the documented commands; has a copy of deploy/kubernetes

	workload  string // the name of the StatefulSet or of the Strimzi cluster
	bootstrap string // the brokers' addresses, separated by commas
	replicas  int    // the replication factor of the topic

	hasClient bool // whether the pod that writes and reads records exists
	records   int  // the number of acknowledged topic records
}

// edit replaces every occurrence of a text in deploy/kubernetes/kafka.yaml.
type edit struct{ from, to string }

// These edits are used by several tests.
var (
	// singleNode reduces the cluster to one node.
	singleNode = edit{from: "replicas: 3", to: "replicas: 1"}

	// otherClusterID makes "kraftctl ensure" refuse to start a node that is already formatted.
	otherClusterID = edit{from: "--cluster-id=auto", to: "--cluster-id=4L6g3nShT-eMCtK--X86sw"}
)

// exampleReplicas is the number of nodes in the unedited deploy/kubernetes/kafka.yaml.
const exampleReplicas = 3

// guideBlock identifies a block of shell commands in a guide.
type guideBlock struct {
	page    string // relative to the repository
	heading string
	number  int // the position below the heading, starting at 1
}

// The guides whose commands the tests run.
const (
	deployGuide = "docs/how-to/deploy.md"
	backupGuide = "docs/how-to/backup.md"
)

// The blocks that the tests run.
var (
	setDeadlineBlock   = guideBlock{page: deployGuide, heading: "Deploy the cluster", number: 1}
	applyManifestBlock = guideBlock{page: deployGuide, heading: "Deploy the cluster", number: 2}
	awaitRolloutBlock  = guideBlock{page: deployGuide, heading: "Deploy the cluster", number: 3}
	checkQuorumBlock   = guideBlock{page: deployGuide, heading: "Deploy the cluster", number: 4}
	declareExistsBlock = guideBlock{page: deployGuide, heading: "Deploy the cluster", number: 5}
	replaceVolumeBlock = guideBlock{page: deployGuide, heading: "Replace a volume", number: 1}
	describePodBlock   = guideBlock{page: deployGuide, heading: "Find out why a pod does not start", number: 1}
	applyCronJobBlock  = guideBlock{page: backupGuide, heading: "With a Kubernetes CronJob", number: 1}
	runBackupBlock     = guideBlock{page: backupGuide, heading: "With a Kubernetes CronJob", number: 2}
)

// newNamespace creates an empty namespace that enforces the "restricted" Pod Security Standard.
func newNamespace(t *testing.T) *namespace {
	t.Helper()
	ns := &namespace{
		name:      "kraftctl-test-" + strings.ToLower(rand.Text()[:8]),
		dir:       t.TempDir(),
		workload:  "kafka",
		bootstrap: "kafka-0.kafka:9092,kafka-1.kafka:9092,kafka-2.kafka:9092",
		replicas:  exampleReplicas,
	}
	if err := os.CopyFS(filepath.Join(ns.dir, "deploy"), os.DirFS(repositoryRoot+"/deploy")); err != nil {
		t.Fatal(err)
	}

	ns.kubectl("create", "namespace", ns.name).mustSucceed(t)
	t.Cleanup(func() {
		if t.Failed() {
			ns.logPods(t)
		}

		// A Kafka node without a quorum would use its whole grace period and slow down the next test.
		ns.kubectl("delete", "namespace", ns.name, "--wait=false").mustSucceed(t)
		ns.kubectl("delete", "pods", "--all", "--now", "--wait=false").mustSucceed(t)
	})
	ns.kubectl("label", "namespace", ns.name, "pod-security.kubernetes.io/enforce=restricted").mustSucceed(t)
	return ns
}

// deployExample deploys the example to a new namespace with the documented commands. It does
// not wait for the pods.
func deployExample(t *testing.T, edits ...edit) *namespace {
	t.Helper()
	ns := newNamespace(t)
	ns.runDocumented(t, setDeadlineBlock)
	ns.apply(t, edits...)
	return ns
}

// startExample follows all documented steps: it deploys the example, waits until all three nodes
// are ready and are voters, and declares that the cluster exists.
func startExample(t *testing.T, edits ...edit) *namespace {
	t.Helper()
	ns := startNewCluster(t, edits...)
	ns.runDocumented(t, checkQuorumBlock)
	ns.runDocumented(t, declareExistsBlock)
	return ns
}

// startNewCluster is like startExample, but leaves the first-deployment deadline in the future.
func startNewCluster(t *testing.T, edits ...edit) *namespace {
	t.Helper()
	ns := deployExample(t, edits...)
	ns.runDocumented(t, awaitRolloutBlock)
	ns.awaitReady(t, exampleReplicas)
	return ns
}

// apply applies the original kafka.yaml with the given edits. Earlier edits are discarded.
func (ns *namespace) apply(t *testing.T, edits ...edit) {
	t.Helper()
	const path = "deploy/kubernetes/kafka.yaml"
	manifest := readFile(t, filepath.Join(repositoryRoot, path))
	for _, e := range edits {
		if !strings.Contains(manifest, e.from) {
			t.Fatalf("%s does not contain %q", path, e.from)
		}
		manifest = strings.ReplaceAll(manifest, e.from, e.to)
	}

	if err := os.WriteFile(filepath.Join(ns.dir, path), []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	ns.runDocumented(t, applyManifestBlock)
}

// address returns the k8s:// address of the Kafka cluster.
func (ns *namespace) address() string {
	return "k8s://" + ns.name + "/" + ns.workload
}

// kubectl runs kubectl in the namespace.
func (ns *namespace) kubectl(args ...string) result {
	return run(ns.kubectlCommand(args...))
}

func (ns *namespace) kubectlCommand(args ...string) *exec.Cmd {
	return exec.Command("kubectl", append([]string{"--namespace", ns.name}, args...)...)
}

// create creates the objects in a manifest.
func (ns *namespace) create(t *testing.T, manifest string) {
	t.Helper()
	cmd := ns.kubectlCommand("create", "--filename=-")
	cmd.Stdin = strings.NewReader(manifest)
	run(cmd).mustSucceed(t)
}

// kraftctlIn runs kraftctl in Kafka's container of a pod.
func (ns *namespace) kraftctlIn(pod string, args ...string) result {
	prefix := []string{"exec", pod, "--container=kafka", "--", "/opt/kraftctl/kraftctl"}
	return ns.kubectl(append(prefix, args...)...)
}

// shell runs a script with the variables that the documented commands use.
func (ns *namespace) shell(script string) result {
	return run(ns.shellCommand(script))
}

func (ns *namespace) shellCommand(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = ns.dir
	cmd.Env = append(os.Environ(), "NAMESPACE="+ns.name, "KRAFTCTL_IMAGE="+kraftctlImage)
	return cmd
}

// runDocumented runs a block of commands from a guide, and returns its output.
func (ns *namespace) runDocumented(t *testing.T, block guideBlock) string {
	t.Helper()
	return ns.shell(documentedCommands(t, block)).mustSucceed(t)
}

// documentedCommands returns the shell commands in a block of a guide.
func documentedCommands(t *testing.T, block guideBlock) string {
	t.Helper()
	section := readSection(t, block.page, "# "+block.heading)

	// The first part is the text before block 1.
	parts := strings.Split(section, "```sh\n")
	if block.number >= len(parts) {
		t.Fatalf("%s has no block %d below the heading %q", block.page, block.number, block.heading)
	}
	commands, _, _ := strings.Cut(parts[block.number], "```")
	return commands
}

// awaitReady waits until the StatefulSet has exactly the given number of pods, all of which are
// up to date and ready. A node is ready only if it is a voter.
func (ns *namespace) awaitReady(t *testing.T, replicas int) {
	t.Helper()
	eventually(t, fmt.Sprintf("%d pods are ready", replicas), func() error {
		if err := ns.kubectl("rollout", "status", "statefulset/kafka", "--timeout=30s").err(); err != nil {
			return err
		}

		// The status of the StatefulSet lags behind, and a pod stays ready while it terminates.
		// So list the pods: only one that is ready and not terminating prints exactly "true ".
		const states = `{range .items[*]}{.status.containerStatuses[0].ready}{.metadata.deletionTimestamp} {end}`
		pods := ns.kubectl("get", "pods", "--selector=app=kafka", "--output=jsonpath="+states)
		if pods.stdout != strings.Repeat("true ", replicas) {
			return pods.unexpected()
		}
		return nil
	})
}

// replacePods deletes pods that a StatefulSet recreates, and waits until the old pods are gone.
// args are the arguments of "kubectl delete pods".
//
// It does the waiting itself, because kubectl 1.34 occasionally mistakes the new pod for the old one
// and does not return (see IsDeleted in k8s.io/kubectl/pkg/cmd/wait).
func (ns *namespace) replacePods(t *testing.T, args ...string) {
	t.Helper()
	ns.kubectl(append([]string{"delete", "pods", "--wait=false"}, args...)...).mustSucceed(t)
	eventually(t, "no pod is terminating", func() error {
		deletions := ns.kubectl("get", "pods", "--output=jsonpath={.items[*].metadata.deletionTimestamp}")
		if deletions.stdout != "" {
			return deletions.unexpected()
		}
		return deletions.err()
	})
}

// awaitDeletion waits until a pod no longer exists.
func (ns *namespace) awaitDeletion(t *testing.T, pod string) {
	t.Helper()
	ns.kubectl("wait", "pod/"+pod, "--for=delete", "--timeout="+waitTimeout.String()).mustSucceed(t)
}

// logPods logs what is needed to understand a failed test.
func (ns *namespace) logPods(t *testing.T) {
	t.Log(ns.kubectl("get", "pods,persistentvolumeclaims"))
	t.Log(ns.kubectl("get", "events", "--field-selector=type=Warning"))
	for pod := range strings.FieldsSeq(ns.kubectl("get", "pods", "--output=name").stdout) {
		t.Log(ns.kubectl("logs", pod, "--all-containers", "--ignore-errors", "--tail=20"))
	}
}

// readSection returns the text of a Markdown page from the line that ends with heading to the
// next heading, or "" if there is no such line. page is relative to the repository's root.
func readSection(t *testing.T, page, heading string) string {
	t.Helper()
	text := readFile(t, filepath.Join(repositoryRoot, page))
	_, afterHeading, _ := strings.Cut(text, heading+"\n")
	section, _, _ := strings.Cut(afterHeading, "\n#")
	return section
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
