//go:build kubernetes

// This file runs Kafka clusters under the real Strimzi operator.

package kubernetes

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

const (
	strimziKafkaVersion = "4.3.1"

	operatorDeployment = "deployment/strimzi-cluster-operator"
)

// strimziNamespace is the namespace of the installed operator, or empty if there is none.
var strimziNamespace = os.Getenv("KRAFTCTL_STRIMZI_NAMESPACE")

// pool describes a KafkaNodePool.
type pool struct {
	name     string
	roles    string // one of the constants below
	replicas int
	volumes  int // the number of JBOD volumes; 0 for a single volume without JBOD
}

// The roles of a pool.
const (
	controllerRole = "controller"
	brokerRole     = "broker"
	dualRole       = "controller, broker"
)

// strimziCluster is a Kafka resource with its pools. All of them share the operator's namespace.
// The embedded value writes and counts the cluster's records, and knows its address.
type strimziCluster struct {
	*namespace
	cluster string // the name of the Kafka resource
	pools   []pool
}

// startStrimzi creates a cluster, and waits until it is ready.
func startStrimzi(t *testing.T, pools ...pool) *strimziCluster {
	t.Helper()
	c := newStrimzi(t, pools...)
	c.create(t, c.manifest())
	c.awaitCondition(t, "Ready")
	return c
}

// newStrimzi returns a cluster that has not been created yet, and that is deleted with its
// claims at the end of the test. It skips the test unless the operator is available.
func newStrimzi(t *testing.T, pools ...pool) *strimziCluster {
	t.Helper()
	if strimziNamespace == "" {
		const reason = "set KRAFTCTL_STRIMZI_NAMESPACE to the namespace of an installed Strimzi operator"
		fmt.Fprintf(os.Stderr, "!!! %s SKIPPED: nothing was checked on Strimzi; %s\n", t.Name(), reason)
		t.Skip(reason)
	}
	skipIfShort(t)

	brokers := 0
	for _, p := range pools {
		if p.roles != controllerRole {
			brokers += p.replicas
		}
	}
	name := "test-" + strings.ToLower(rand.Text()[:4])
	ns := &namespace{
		name:      strimziNamespace,
		dir:       t.TempDir(),
		workload:  name,
		bootstrap: name + "-kafka-bootstrap:9092",
		replicas:  min(brokers, 3),
	}
	c := &strimziCluster{namespace: ns, cluster: name, pools: pools}

	ns.kubectl("get", operatorDeployment).mustSucceed(t)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.kubectl("get", "kafka", c.cluster, "--output=jsonpath={.status}"))
			c.logPods(t)
		}
		c.deleteResources(t)
		c.kubectl("delete", "pod", c.clientName(), "--ignore-not-found", "--wait=false").mustSucceed(t)
		c.kubectl("delete", "persistentvolumeclaims", c.selector(), "--wait=false").mustSucceed(t)
	})
	return c
}

// stopOperator stops the operator until startOperator is called or the test ends. In the
// meantime, nothing replaces a deleted pod.
func (c *strimziCluster) stopOperator(t *testing.T) {
	t.Helper()
	t.Cleanup(func() { c.kubectl("scale", operatorDeployment, "--replicas=1").mustSucceed(t) })
	c.kubectl("scale", operatorDeployment, "--replicas=0").mustSucceed(t)
	c.kubectl("delete", "pods", "--selector=strimzi.io/kind=cluster-operator", "--now").mustSucceed(t)
}

// startOperator starts the operator, and waits until it watches the resources.
func (c *strimziCluster) startOperator(t *testing.T) {
	t.Helper()
	c.kubectl("scale", operatorDeployment, "--replicas=1").mustSucceed(t)
	eventually(t, "the operator has started", func() error {
		if log := c.kubectl("logs", operatorDeployment); !strings.Contains(log.stdout, "Informers are in-sync") {
			return log.unexpected()
		}
		return nil
	})

	// An operator that has just started can overlook a missing pod until its StrimziPodSet changes.
	started := fmt.Sprintf("operator-started=%d", time.Now().Unix())
	c.kubectl("annotate", "strimzipodsets", c.selector(), "--overwrite", started).mustSucceed(t)
}

const poolManifest = `
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: %s, labels: {strimzi.io/cluster: %s}}
spec:
  replicas: %d
  roles: [%s]
  storage: %s
  jvmOptions: {-Xms: 64m, -Xmx: 384m}
---`

const kafkaManifest = `
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: %[1]s}
spec:
  kafka:
    version: %[2]s
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - {name: tls, port: 9093, type: internal, tls: true}
    config:
      default.replication.factor: %[3]d
      offsets.topic.replication.factor: %[3]d
      transaction.state.log.replication.factor: %[3]d
      min.insync.replicas: %[4]d
      transaction.state.log.min.isr: %[4]d
      log.cleaner.dedupe.buffer.size: 4000000
`

// manifest returns the pools and the Kafka resource.
func (c *strimziCluster) manifest() string {
	var manifest strings.Builder
	for _, p := range c.pools {
		fmt.Fprintf(&manifest, poolManifest, p.name, c.cluster, p.replicas, p.roles, p.storage())
	}
	minISR := max(c.replicas-1, 1)
	fmt.Fprintf(&manifest, kafkaManifest, c.cluster, strimziKafkaVersion, c.replicas, minISR)
	return manifest.String()
}

// storage returns the pool's spec.storage.
func (p pool) storage() string {
	if p.volumes == 0 {
		return "{type: persistent-claim, size: 1Gi}"
	}
	var volumes []string
	for id := range p.volumes {
		volumes = append(volumes, fmt.Sprintf("{id: %d, type: persistent-claim, size: 1Gi}", id))
	}
	return "{type: jbod, volumes: [" + strings.Join(volumes, ", ") + "]}"
}

// selector returns the option that selects the cluster's pools, pod sets, pods and claims.
func (c *strimziCluster) selector() string {
	return "--selector=strimzi.io/cluster=" + c.cluster
}

// pod returns the name of a node's pod, which is also the name of its ConfigMap. The operator
// assigns the node IDs from 0, to the pools in the order of their names.
func (c *strimziCluster) pod(poolName string, nodeID int) string {
	return fmt.Sprintf("%s-%s-%d", c.cluster, poolName, nodeID)
}

// awaitCondition waits until the Kafka resource has a condition, such as Ready or NotReady.
func (c *strimziCluster) awaitCondition(t *testing.T, condition string) {
	t.Helper()
	c.kubectl("wait", "kafka/"+c.cluster, "--for=condition="+condition,
		"--timeout="+waitTimeout.String()).mustSucceed(t)
}

// deleteResources deletes the Kafka resource and its pools, and waits until the pods are gone.
// The claims stay.
func (c *strimziCluster) deleteResources(t *testing.T) {
	t.Helper()
	c.kubectl("delete", "kafka", c.cluster, "--ignore-not-found").mustSucceed(t)
	c.kubectl("delete", "kafkanodepools,strimzipodsets", c.selector(), "--ignore-not-found").mustSucceed(t)

	// A Kafka node without a quorum would use its whole grace period.
	c.kubectl("delete", "pods", c.selector(), "--ignore-not-found", "--now").mustSucceed(t)
}
