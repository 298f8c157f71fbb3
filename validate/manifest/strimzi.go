package manifest

// This file expands a Kafka resource of Strimzi and its KafkaNodePool resources into nodes.

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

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
// nearest files. If those lack controllers or brokers, it adds the nearest pools that have
// the missing role, unless they are closer to another Kafka resource of the same name.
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
