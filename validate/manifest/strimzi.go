package manifest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// Ports and names of the listeners the operator adds.
const (
	controlPlane = "CONTROLPLANE-9090"
	replication  = "REPLICATION-9091"
)

type strimziPool struct {
	resource
	config.Roles
	replicas, firstID int
}

func (res resource) strimzi() {
	name := res.name()
	pools := res.pools(name)
	controllers := slices.IndexFunc(pools, func(p strimziPool) bool { return p.Controller })
	switch {
	case len(pools) == 0:
		res.result.leaveOut("Kafka/"+name, "none of the files has its node pools")
	case controllers < 0:
		res.result.leaveOut("Kafka/"+name, "none of its node pools has the controller role")
	default:
		res.strimziNodes(name, pools)
	}
}

// pools returns the node pools of a cluster. The operator hands out node IDs when it creates pods; those here only show the
// nodes apart.
func (res resource) pools(name string) []strimziPool {
	var pools []strimziPool
	next := 0
	for _, pool := range res.nearest(func(pool resource) bool {
		return pool.is("KafkaNodePool", "", res.namespace()) && pool.text("metadata", "labels", "strimzi.io/cluster") == name
	}) {
		res.result.Scattered = res.result.Scattered || pool.File != res.File
		roles, replicas := pool.texts("spec", "roles"), min(max(pool.number(1, "spec", "replicas"), 0), maxReplica)
		pools = append(pools, strimziPool{
			pool, config.Roles{Broker: slices.Contains(roles, "broker"), Controller: slices.Contains(roles, "controller")}, replicas, next,
		})
		next += replicas
	}
	return pools
}

func (res resource) strimziNodes(name string, pools []strimziPool) {
	version := res.text("spec", "kafka", "version")
	known, _ := (&family{}).releaseOf(version)
	var voters []string
	at := res.Place
	for _, p := range pools {
		for i := range p.replicas {
			if p.Controller {
				voters = append(voters, fmt.Sprintf("%d@%s:9090", p.firstID+i, podHost(name, p, i)))
				if replicas := p.get("spec", "replicas"); replicas != nil {
					at = replicas.Place
				}
			}
		}
	}
	quorum := setting{name: "controller.quorum.voters", value: strings.Join(voters, ","), place: at}
	for _, p := range pools {
		for i := range p.replicas {
			n := Node{Name: fmt.Sprintf("KafkaNodePool/%s[%d]", p.name(), i), Release: known}
			if version != "" {
				n.Image = "Kafka " + version
			}
			props := res.strimziNode(name, p, i, quorum)
			n.Storage = p.storage(props.value("log.dirs"))
			n.write(n.Name+" of Kafka/"+name, p.Place, props, res.result)
			res.result.Nodes = append(res.result.Nodes, n)
		}
	}
}

// storage returns where a node of the pool keeps its data. With several volumes it is known only when they are alike.
func (p strimziPool) storage(dir string) map[string]Volume {
	volumes := append(p.list("spec", "storage", "volumes"), p.get("spec", "storage"))
	switch volumes[0].text("type") {
	case "ephemeral":
		return map[string]Volume{dir: {Place: volumes[0].Place}}
	case "persistent-claim":
		return map[string]Volume{dir: {Source: dir, Size: bytesOf(volumes[0].text("size")), Place: volumes[0].Place}}
	}
	return nil
}

func podHost(cluster string, p strimziPool, i int) string {
	return fmt.Sprintf("%s-%s-%d.%s-kafka-brokers", cluster, p.name(), p.firstID+i, cluster)
}

// strimziNode returns the configuration the operator writes for one pod, as far as our rules look at it.
func (res resource) strimziNode(name string, p strimziPool, i int, quorum setting) settings {
	at, id := p.at("spec", "roles"), p.firstID+i
	props := settings{
		{name: "process.roles", value: strings.Join(p.Names(), ","), place: at},
		{name: "node.id", value: strconv.Itoa(id), place: at},
		quorum,
		{name: "controller.listener.names", value: controlPlane, place: at},
		{name: "log.dirs", value: fmt.Sprintf("/var/lib/kafka/data-0/kafka-log%d", id), place: at},
		{name: "ssl.keystore.location", value: "/tmp/kafka/cluster.keystore.p12", place: at},
		{name: "ssl.keystore.password", value: "(of the operator)", place: at},
	}
	for _, l := range res.strimziListeners(podHost(name, p, i), p) {
		props.set(l)
	}
	for _, f := range res.pairs("spec", "kafka", "config") {
		if f.value.kind == yaml.ScalarNode && !f.value.null && !strimziOwns(f.key.value) {
			props.set(setting{name: f.key.value, value: f.value.value, place: f.key.Place})
		}
	}
	return props
}

// strimziListeners returns the listener properties: those the operator adds for the control plane and replication, with TLS,
// and those of spec.kafka.listeners.
func (res resource) strimziListeners(host string, p strimziPool) settings {
	at := p.Place
	var listeners, advertised []string
	protocols := []string{controlPlane + ":SSL", replication + ":SSL"}
	if p.Controller {
		listeners = append(listeners, controlPlane+"://:9090")
	}
	if p.Broker {
		listeners = append(listeners, replication+"://:9091")
		advertised = append(advertised, replication+"://"+host+":9091")
	}
	for _, l := range res.list("spec", "kafka", "listeners") {
		port := l.text("port")
		if _, err := strconv.Atoi(port); err != nil || !p.Broker {
			continue
		}
		at = l.Place
		name := strings.ToUpper(l.text("name")) + "-" + port
		listeners = append(listeners, name+"://:"+port)
		advertised = append(advertised, name+"://"+host+":"+port)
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
	if slices.Contains(strimziAllowed, key) {
		return false
	}
	return slices.ContainsFunc(strimziOwn, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}
