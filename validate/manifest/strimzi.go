package manifest

// This file derives the configuration that the Strimzi operator writes for the pods of a
// Kafka resource and its KafkaNodePool resources.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The names of the listeners that the operator adds.
const (
	controlPlaneListener = "CONTROLPLANE-9090"
	replicationListener  = "REPLICATION-9091"
)

// strimziForbiddenPrefixes are the prefixes of keys that the operator sets itself and drops
// from spec.kafka.config.
//
// Source: KafkaClusterSpec.FORBIDDEN_PREFIXES of Strimzi.
var strimziForbiddenPrefixes = []string{
	"listeners", "advertised.", "broker.", "listener.", "host.name", "port",
	"inter.broker.listener.name", "sasl.", "ssl.", "security.", "password.", "log.dir",
	"zookeeper.connect", "zookeeper.set.acl", "zookeeper.ssl", "zookeeper.clientCnxnSocket",
	"authorizer.", "super.user", "cruise.control.metrics.topic", "cruise.control.metrics.reporter.bootstrap.servers",
	"node.id", "process.roles", "controller.", "metadata.log.dir",
}

// strimziAllowedKeys are the exceptions to strimziForbiddenPrefixes.
var strimziAllowedKeys = []string{
	"zookeeper.connection.timeout.ms", "sasl.server.max.receive.size", "ssl.cipher.suites",
	"ssl.protocol", "ssl.enabled.protocols", "ssl.secure.random.implementation",
	"controller.quorum.election.backoff.max.ms", "controller.quorum.election.timeout.ms",
	"controller.quorum.fetch.timeout.ms", "cruise.control.metrics.topic.num.partitions",
	"cruise.control.metrics.topic.replication.factor", "cruise.control.metrics.topic.retention.ms",
	"cruise.control.metrics.topic.auto.create.retries", "cruise.control.metrics.topic.auto.create.timeout.ms",
	"cruise.control.metrics.topic.min.insync.replicas",
}

// strimziPod is a pod of a node pool.
type strimziPod struct {
	resource // the pool
	config.Roles
	index int    // the position in the pool
	host  string // the pod's DNS name

	// id only distinguishes the nodes. The operator assigns the real node IDs when it
	// creates the pods.
	id int
}

// readStrimziCluster adds the nodes of a Kafka resource, or the reason why it has none.
func (res resource) readStrimziCluster() {
	cluster := res.name()
	pools := res.strimziPools()
	pods := strimziPods(cluster, pools)
	if slices.ContainsFunc(pools, func(pool resource) bool { return pool.File != res.File }) {
		res.result.Scattered = true
	}

	switch {
	case len(pools) == 0:
		res.result.leaveOut("Kafka/"+cluster, "its KafkaNodePool resources are not in the given files")
	case slices.ContainsFunc(pods, func(p strimziPod) bool { return p.Controller }):
		res.addStrimziNodes(pods)
	case res.usesZooKeeper():
		res.result.leaveOut("Kafka/"+cluster, "it uses ZooKeeper")
	default:
		res.addClusterWithoutControllers(pools[0])
	}
}

// strimziPods returns a pod for each replica in the node pools of the named cluster.
func strimziPods(cluster string, pools []resource) []strimziPod {
	var pods []strimziPod
	for _, pool := range pools {
		roleNames := pool.texts("spec", "roles")
		roles := config.Roles{
			Broker:     slices.Contains(roleNames, "broker"),
			Controller: slices.Contains(roleNames, "controller"),
		}
		replicas := min(pool.number(1, "spec", "replicas"), maxReplicas)
		for index := range replicas {
			id := len(pods)
			host := fmt.Sprintf("%s-%s-%d.%[1]s-kafka-brokers", cluster, pool.name(), id)
			pods = append(pods, strimziPod{resource: pool, Roles: roles, index: index, id: id, host: host})
		}
	}
	return pods
}

// strimziPools returns the node pools of a Kafka resource. It starts with the pools in the
// nearest files. If none of them has a role, it adds the nearest pools with that role,
// except for pools that are closer to another Kafka resource of the same name.
func (res resource) strimziPools() []resource {
	isPool := func(pool resource) bool {
		return pool.is("KafkaNodePool", "", res.namespace()) &&
			pool.text("metadata", "labels", "strimzi.io/cluster") == res.name()
	}
	isThisCluster := func(kafka resource) bool { return kafka.node == res.node }
	pools := res.nearest(isPool)

	for _, role := range []string{"controller", "broker"} {
		hasRole := func(pool resource) bool { return slices.Contains(pool.texts("spec", "roles"), role) }
		if slices.ContainsFunc(pools, hasRole) {
			continue
		}
		additional := res.nearest(func(pool resource) bool {
			return isPool(pool) && hasRole(pool) &&
				slices.ContainsFunc(pool.findResources("Kafka", res.name()), isThisCluster)
		})
		pools = append(pools, additional...)
	}
	return pools
}

// addStrimziNodes adds a node for each pod of a Kafka resource.
func (res resource) addStrimziNodes(pods []strimziPod) {
	version := res.text("spec", "kafka", "version")
	kafkaRelease, _ := apacheFamily.releaseOf(version)
	voters := res.strimziVoters(pods)

	for i, p := range pods {
		props := res.strimziProperties(p, voters)
		n := Node{
			Name:    fmt.Sprintf("KafkaNodePool/%s[%d]", p.name(), p.index),
			Release: kafkaRelease,
			Patch:   release.PatchOf(version),
			Storage: p.storage(props.value("log.dirs")),
		}
		if version != "" {
			n.Image = "Kafka " + version
		}
		n.writeProperties(n.Name+" of Kafka/"+res.name(), p.Place, props, res.result)

		// Faults of the cluster or of a pool are reported only for its first node.
		if i == 0 {
			res.checkStrimziCluster(&n)
		}
		if p.index == 0 {
			res.checkStrimziHeap(&n, p.resource)
		}
		res.result.Nodes = append(res.result.Nodes, n)
	}
}

// strimziVoters returns controller.quorum.voters, positioned at the replica count of the
// last controller pool that has one.
func (res resource) strimziVoters(pods []strimziPod) setting {
	var voters []string
	at := res.Place
	for _, p := range pods {
		if !p.Controller {
			continue
		}
		voters = append(voters, fmt.Sprintf("%d@%s:9090", p.id, p.host))
		if replicas := p.get("spec", "replicas"); replicas != nil {
			at = replicas.Place
		}
	}
	return setting{name: "controller.quorum.voters", value: strings.Join(voters, ","), place: at}
}

// storage returns the volume of the pod's data directory, or nil if its type is unknown.
// If the pool has several volumes, the first one is used.
func (p strimziPod) storage(dir string) map[string]Volume {
	volume := p.get("spec", "storage")
	if volumes := volume.list("volumes"); len(volumes) > 0 {
		volume = volumes[0]
	}

	switch volume.text("type") {
	case "ephemeral":
		return map[string]Volume{dir: {Place: volume.Place}}
	case "persistent-claim":
		return map[string]Volume{dir: {Source: dir, Size: parseBytes(volume.text("size")), Place: volume.Place}}
	}
	return nil
}

// strimziProperties returns the configuration that the operator writes for a pod, limited
// to the keys that the rules read.
func (res resource) strimziProperties(p strimziPod, voters setting) settings {
	at := p.at("spec", "roles")
	props := settings{
		{name: "process.roles", value: strings.Join(p.Names(), ","), place: at},
		{name: "node.id", value: strconv.Itoa(p.id), place: at},
		voters,
		{name: "controller.listener.names", value: controlPlaneListener, place: at},
		{name: "log.dirs", value: fmt.Sprintf("/var/lib/kafka/data-0/kafka-log%d", p.id), place: at},
		{name: "ssl.keystore.location", value: "/tmp/kafka/cluster.keystore.p12", place: at},
		{name: "ssl.keystore.password", value: "(of the operator)", place: at},
	}
	props = append(props, res.strimziListeners(p)...)

	for _, f := range res.pairs("spec", "kafka", "config") {
		if f.value.kind == yaml.ScalarNode && !f.value.null && !isForbiddenByStrimzi(f.key.value) {
			props.set(setting{name: f.key.value, value: f.value.value, place: f.key.Place})
		}
	}
	return props
}

// strimziListeners returns the listener properties of a pod. They cover the TLS listeners
// that the operator adds for the control plane and replication, and spec.kafka.listeners.
func (res resource) strimziListeners(p strimziPod) settings {
	var listeners, advertised []string
	protocols := []string{controlPlaneListener + ":SSL", replicationListener + ":SSL"}
	if p.Controller {
		listeners = append(listeners, controlPlaneListener+"://:9090")
	}
	if p.Broker {
		listeners = append(listeners, replicationListener+"://:9091")
		advertised = append(advertised, replicationListener+"://"+p.host+":9091")
	}

	at := p.Place
	for _, listener := range res.list("spec", "kafka", "listeners") {
		port := listener.text("port")
		_, err := strconv.Atoi(port)
		isValidPort := err == nil
		if !p.Broker || !isValidPort {
			continue
		}
		at = listener.Place
		name := strings.ToUpper(listener.text("name")) + "-" + port
		listeners = append(listeners, name+"://:"+port)
		advertised = append(advertised, name+"://"+p.host+":"+port)
		protocols = append(protocols, name+":"+strimziProtocol(listener))
	}

	props := settings{
		{name: "listeners", value: strings.Join(listeners, ","), place: at},
		{name: "listener.security.protocol.map", value: strings.Join(protocols, ","), place: at},
		{name: "sasl.enabled.mechanisms", value: "SCRAM-SHA-512", place: at},
	}
	if p.Broker {
		props = append(props,
			setting{name: "advertised.listeners", value: strings.Join(advertised, ","), place: at},
			setting{name: "inter.broker.listener.name", value: replicationListener, place: at})
	}
	return props
}

// strimziProtocol returns the security protocol of an entry of spec.kafka.listeners.
func strimziProtocol(listener *node) string {
	protocol := "PLAINTEXT"
	if listener.text("tls") == "true" {
		protocol = "SSL"
	}
	authentication := listener.text("authentication", "type")
	if authentication != "" && authentication != "tls" {
		return "SASL_" + protocol
	}
	return protocol
}

// isForbiddenByStrimzi reports whether the operator drops key from spec.kafka.config.
func isForbiddenByStrimzi(key string) bool {
	isPrefix := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
	return slices.ContainsFunc(strimziForbiddenPrefixes, isPrefix) && !slices.Contains(strimziAllowedKeys, key)
}
