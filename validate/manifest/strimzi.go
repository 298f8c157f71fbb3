package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Ports and names of the listeners the operator adds.
const (
	controlPlane = "CONTROLPLANE-9090"
	replication  = "REPLICATION-9091"
)

// strimziPod is a pod of a node pool. The operator hands out node IDs when it creates pods; those here only show the nodes apart.
type strimziPod struct {
	resource // the pool
	config.Roles
	index, id int // its number in the pool, and in the cluster
	host      string
}

// strimzi makes nodes of the node pools of a Kafka resource.
func (res resource) strimzi() {
	name := res.name()
	pools := res.strimziPools()
	var pods []strimziPod
	for _, pool := range pools {
		res.result.Scattered = res.result.Scattered || pool.File != res.File
		names := pool.texts("spec", "roles")
		roles := config.Roles{Broker: slices.Contains(names, "broker"), Controller: slices.Contains(names, "controller")}
		for i := range min(pool.number(1, "spec", "replicas"), maxReplica) {
			pods = append(pods, strimziPod{pool, roles, i, len(pods), fmt.Sprintf("%s-%s-%d.%[1]s-kafka-brokers", name, pool.name(), len(pods))})
		}
	}
	switch {
	case len(pools) == 0:
		res.result.leaveOut("Kafka/"+name, "its KafkaNodePool resources are not in the given files")
	case slices.ContainsFunc(pods, func(p strimziPod) bool { return p.Controller }):
		res.strimziNodes(pods)
	case res.usesZooKeeper():
		res.result.leaveOut("Kafka/"+name, "it uses ZooKeeper")
	default:
		res.addClusterWithoutControllers(pools[0])
	}
}

// strimziPools returns the node pools of a Kafka resource. If the nearest pools lack a role, the
// nearest pools with that role complete them, unless they belong to another copy of the resource.
func (res resource) strimziPools() []resource {
	isPool := func(pool resource) bool {
		return pool.is("KafkaNodePool", "", res.namespace()) &&
			pool.text("metadata", "labels", "strimzi.io/cluster") == res.name()
	}
	pools := res.nearest(isPool)

	for _, role := range []string{"controller", "broker"} {
		hasRole := func(pool resource) bool { return slices.Contains(pool.texts("spec", "roles"), role) }
		if slices.ContainsFunc(pools, hasRole) {
			continue
		}
		pools = append(pools, res.nearest(func(pool resource) bool {
			isThis := func(kafka resource) bool { return kafka.node == res.node }
			return isPool(pool) && hasRole(pool) && slices.ContainsFunc(pool.named("Kafka", res.name()), isThis)
		})...)
	}
	return pools
}

func (res resource) strimziNodes(pods []strimziPod) {
	version := res.text("spec", "kafka", "version")
	known, _ := (&family{}).releaseOf(version)
	var voters []string
	at := res.node
	for _, p := range pods {
		if p.Controller {
			voters = append(voters, fmt.Sprintf("%d@%s:9090", p.id, p.host))
			at = cmp.Or(p.get("spec", "replicas"), at)
		}
	}
	quorum := setting{name: "controller.quorum.voters", value: strings.Join(voters, ","), place: at.Place}
	for i, p := range pods {
		props := res.strimziNode(p, quorum)
		n := Node{Name: fmt.Sprintf("KafkaNodePool/%s[%d]", p.name(), p.index), Release: known, Storage: p.storage(props.value("log.dirs"))}
		n.Patch = release.PatchOf(version)
		if version != "" {
			n.Image = "Kafka " + version
		}
		n.write(n.Name+" of Kafka/"+res.name(), p.Place, props, res.result)
		if i == 0 {
			res.checkStrimziCluster(&n)
		}
		if p.index == 0 {
			res.checkStrimziHeap(&n, p.resource)
		}
		res.result.Nodes = append(res.result.Nodes, n)
	}
}

// storage returns where a node of the pool keeps its data. With several volumes it is known only when they are alike.
func (p strimziPod) storage(dir string) map[string]Volume {
	volumes := append(p.list("spec", "storage", "volumes"), p.get("spec", "storage"))
	switch volumes[0].text("type") {
	case "ephemeral":
		return map[string]Volume{dir: {Place: volumes[0].Place}}
	case "persistent-claim":
		return map[string]Volume{dir: {Source: dir, Size: bytesOf(volumes[0].text("size")), Place: volumes[0].Place}}
	}
	return nil
}

// strimziNode returns the configuration the operator writes for one pod, as far as our rules look at it.
func (res resource) strimziNode(p strimziPod, quorum setting) settings {
	at := p.at("spec", "roles")
	props := settings{
		{name: "process.roles", value: strings.Join(p.Names(), ","), place: at},
		{name: "node.id", value: strconv.Itoa(p.id), place: at},
		quorum,
		{name: "controller.listener.names", value: controlPlane, place: at},
		{name: "log.dirs", value: fmt.Sprintf("/var/lib/kafka/data-0/kafka-log%d", p.id), place: at},
		{name: "ssl.keystore.location", value: "/tmp/kafka/cluster.keystore.p12", place: at},
		{name: "ssl.keystore.password", value: "(of the operator)", place: at},
	}
	props = append(props, res.strimziListeners(p)...)
	for _, f := range res.pairs("spec", "kafka", "config") {
		if f.value.kind == yaml.ScalarNode && !f.value.null && !strimziOwns(f.key.value) {
			props.set(setting{name: f.key.value, value: f.value.value, place: f.key.Place})
		}
	}
	return props
}

// strimziListeners returns the listener properties: those the operator adds for the control plane and replication, with TLS,
// and those of spec.kafka.listeners.
func (res resource) strimziListeners(p strimziPod) settings {
	at := p.Place
	var listeners, advertised []string
	protocols := []string{controlPlane + ":SSL", replication + ":SSL"}
	if p.Controller {
		listeners = append(listeners, controlPlane+"://:9090")
	}
	if p.Broker {
		listeners = append(listeners, replication+"://:9091")
		advertised = append(advertised, replication+"://"+p.host+":9091")
	}
	for _, l := range res.list("spec", "kafka", "listeners") {
		port := l.text("port")
		if _, err := strconv.Atoi(port); err != nil || !p.Broker {
			continue
		}
		at = l.Place
		name := strings.ToUpper(l.text("name")) + "-" + port
		listeners = append(listeners, name+"://:"+port)
		advertised = append(advertised, name+"://"+p.host+":"+port)
		protocols = append(protocols, name+":"+strimziProtocol(l))
	}
	props := settings{
		{name: "listeners", value: strings.Join(listeners, ","), place: at},
		{name: "listener.security.protocol.map", value: strings.Join(protocols, ","), place: at},
		{name: "sasl.enabled.mechanisms", value: "SCRAM-SHA-512", place: at}, // the only one
	}
	if p.Broker {
		props = append(props,
			setting{name: "advertised.listeners", value: strings.Join(advertised, ","), place: at},
			setting{name: "inter.broker.listener.name", value: replication, place: at})
	}
	return props
}

func strimziProtocol(l *node) string {
	protocol := "PLAINTEXT"
	if l.text("tls") == "true" {
		protocol = "SSL"
	}
	if authentication := l.text("authentication", "type"); authentication != "" && authentication != "tls" {
		return "SASL_" + protocol
	}
	return protocol
}

// strimziOwns reports whether the operator sets a key itself and drops what a user writes.
func strimziOwns(key string) bool {
	return !slices.Contains(strimziAllowed, key) && slices.ContainsFunc(strimziOwn, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}
