// This file finds the members of a Strimzi cluster, including those whose pods do not exist.
//
// For node N in pool P of cluster C, the operator creates a pod and a ConfigMap named C-P-N,
// and a claim named VOLUME-C-P-N for each volume. VOLUME is "data", or "data-ID" with JBOD.
// The claims have no owner by default, so they outlive the pod, the pool and the cluster.

package kube

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// strimziMountRoot is the directory in which Kafka's container mounts each volume by its name.
const strimziMountRoot = "/var/lib/kafka/"

// strimziVolumeName matches the name of a data volume.
var strimziVolumeName = text.LazyRegexp(`^data(-\d+)?$`)

// strimziNode identifies a node of a Strimzi cluster.
type strimziNode struct {
	cluster string
	pool    string
	id      int
}

func (n strimziNode) podName() string {
	return fmt.Sprintf("%s-%s-%d", n.cluster, n.pool, n.id)
}

// parseStrimziClaim returns the node and the volume for which the operator has created a claim.
// ok is false for any other claim.
func parseStrimziClaim(c *claim) (node strimziNode, volumeName string, ok bool) {
	name := c.Metadata.Name
	id, hasID := ordinalOf(name, ordinalPrefix(name))
	node = strimziNode{
		cluster: c.Metadata.Labels[strimziClusterLabel],
		pool:    c.Metadata.Labels[strimziPoolLabel],
		id:      id,
	}
	volumeName, hasPodName := strings.CutSuffix(name, "-"+node.podName())
	return node, volumeName, hasID && hasPodName && strimziVolumeName().MatchString(volumeName)
}

// findStrimzi returns the Strimzi cluster at an address, or nil if there is none.
func (c *Client) findStrimzi(ctx context.Context, address Address) (*Workload, error) {
	c.reviews.strimziNames.Store(address.Namespace, address.Name)

	workload := &Workload{Kind: Strimzi}
	var claims []*claim
	var group sync.WaitGroup
	group.Go(func() { workload.Strimzi = c.readStrimziCluster(ctx, address.Namespace, address.Name) })
	group.Go(func() {
		// List all claims, because one that was restored from a snapshot may lack the labels.
		claims, workload.ClaimsErr = getAll[claim](ctx, c, address.Namespace, "persistentvolumeclaims")
	})

	pods, err := getAll[pod](ctx, c, address.Namespace, "pods", podstatus.NodeSelector(address.Name))
	group.Wait()
	if err != nil {
		return nil, err
	}

	workload.Members, err = workload.Strimzi.members(address.Namespace, pods, claims)
	if err != nil {
		return nil, err
	}
	if len(workload.Members) == 0 {
		return nil, cmp.Or(workload.ClaimsErr, workload.Strimzi.explainNoMembers())
	}

	if workload.ClaimsErr == nil {
		workload.setClaims(claims)
	}
	return workload, nil
}

// setClaims records the claims of the namespace in a Strimzi workload and its members.
func (w *Workload) setClaims(claims []*claim) {
	w.claims = claimsByName(claims)
	for _, member := range w.Members {
		member.claims = w.claims
	}
}

// findAbsentStrimziPod returns the workload of a Strimzi node whose pod does not exist. It
// returns nil unless the pod has left a claim behind.
func (c *Client) findAbsentStrimziPod(ctx context.Context, address Address) (*Workload, error) {
	if _, _, hasID := splitPodName(address.Name); !hasID {
		return nil, nil
	}
	claims, err := getAll[claim](ctx, c, address.Namespace, "persistentvolumeclaims")
	if err != nil {
		return nil, err
	}

	for _, candidate := range claims {
		node, _, ok := parseStrimziClaim(candidate)
		if !ok || node.podName() != address.Name || !objectName().MatchString(node.cluster) {
			continue
		}
		cluster := c.readStrimziCluster(ctx, address.Namespace, node.cluster)
		member, err := cluster.absentMember(address.Namespace, node, claims)
		if err != nil {
			return nil, err
		}
		member.claims = claimsByName(claims)
		return &Workload{Kind: SinglePod, Members: []*Member{member}, Strimzi: cluster}, nil
	}
	return nil, nil
}

// explainNoMembers returns the error for a Kafka resource for which the operator has not created
// any node. It returns nil if no such resource is known.
func (s *StrimziCluster) explainNoMembers() error {
	if s.Kafka == nil {
		return nil
	}
	if s.Kafka.ObservedGeneration < s.Kafka.Generation {
		return fault.New(fault.Findings,
			"check that the Strimzi operator is running and watches this namespace, and that the cluster is not paused",
			"Strimzi has not processed generation %d of cluster %s, which has no nodes", s.Kafka.Generation, s.Name)
	}
	if condition, isNotReady := s.Kafka.Condition("NotReady"); isNotReady {
		return fault.New(fault.Findings, "correct the Kafka resource or its KafkaNodePools",
			"Strimzi has not created any node of cluster %s (%s): %s", s.Name, condition.Reason, condition.Message)
	}
	return fault.New(fault.Usage, "check that the Strimzi operator is running and that the cluster is not paused",
		"Strimzi cluster %s has no pods and no PersistentVolumeClaims", s.Name)
}

// members returns a member for each pod, and for each node that a pool or a claim shows to be
// without its pod. They are sorted by node ID.
func (s *StrimziCluster) members(namespace string, pods []*pod, claims []*claim) ([]*Member, error) {
	byName := map[string]*Member{}
	for _, p := range pods {
		member, err := newMember(p)
		if err != nil {
			return nil, err
		}
		byName[member.Name()] = member
	}

	for _, node := range s.expectedNodes(claims) {
		if byName[node.podName()] != nil {
			continue
		}
		member, err := s.absentMember(namespace, node, claims)
		if err != nil {
			return nil, err
		}
		byName[member.Name()] = member
	}

	return slices.SortedFunc(maps.Values(byName), func(a, b *Member) int {
		return cmp.Or(cmp.Compare(a.Ordinal, b.Ordinal), cmp.Compare(a.Name(), b.Name()))
	}), nil
}

// expectedNodes returns the nodes that should have a pod. A node may be listed more than once.
//
// The pools decide, because a scale-down leaves the claims of the removed nodes behind. Only
// without the pools' node IDs do the claims show which nodes the cluster has.
func (s *StrimziCluster) expectedNodes(claims []*claim) []strimziNode {
	var nodes []strimziNode
	for _, pool := range s.Pools {
		for _, id := range pool.NodeIDs {
			nodes = append(nodes, strimziNode{cluster: s.Name, pool: pool.Name, id: int(id)})
		}
	}

	for _, c := range claims {
		node, _, ok := parseStrimziClaim(c)
		if !ok || node.cluster != s.Name {
			continue
		}
		pool := s.pool(node.pool)
		awaitsNodeIDs := pool != nil && pool.NodeIDs == nil && pool.replicas > 0
		if len(s.Pools) == 0 || awaitsNodeIDs {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// dropRemovedNodes removes the members whose claims are left over from a scale-down, if the pools
// could not show that. The operator deletes the ConfigMap of a node that it removes.
func (w *Workload) dropRemovedNodes() {
	hasConfigMap := func(member *Member) bool {
		return slices.ContainsFunc(w.configMaps, func(cm *configMap) bool { return cm.Metadata.Name == member.Name() })
	}
	if w.Kind != Strimzi || w.Strimzi.PoolsErr == nil || !slices.ContainsFunc(w.Members, hasConfigMap) {
		return
	}
	w.Members = slices.DeleteFunc(w.Members, func(member *Member) bool {
		return !member.HasPod && !hasConfigMap(member)
	})
}

// LeftoverClaims returns the sorted names of a Strimzi cluster's claims that belong to no member,
// because their node or their volume was removed. kraftctl does not read them.
func (w *Workload) LeftoverClaims() []string {
	var names []string
	for name, c := range w.claims {
		node, _, ok := parseStrimziClaim(c)
		mountsClaim := func(member *Member) bool { return slices.Contains(member.claimNames(), name) }
		if ok && node.cluster == w.Strimzi.Name && !slices.ContainsFunc(w.Members, mountsClaim) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// unusedControllerClaims returns those of [Workload.LeftoverClaims] that may hold the metadata log
// of a controller. A claim has no label for its roles, so only a pool of brokers rules that out.
func (w *Workload) unusedControllerClaims() []string {
	return slices.DeleteFunc(w.LeftoverClaims(), func(name string) bool {
		pool := w.Strimzi.pool(w.claims[name].Metadata.Labels[strimziPoolLabel])
		return pool != nil && !slices.Contains(pool.Roles, "controller")
	})
}

// absentMember returns the member for a node without a pod. Its pod has those fields of the
// operator's pod that determine the node's configuration and how its volumes are accessed.
func (s *StrimziCluster) absentMember(namespace string, node strimziNode, claims []*claim) (*Member, error) {
	name := node.podName()
	pool := s.pool(node.pool)
	labels := map[string]string{strimziClusterLabel: s.Name, strimziPoolLabel: node.pool}
	if pool != nil {
		labels[strimziControllerLabel] = strconv.FormatBool(slices.Contains(pool.Roles, "controller"))
	}

	volumes := []volume{{Name: "config", ConfigMap: &reference{Name: name}}}
	var mounts []volumeMount
	for _, volumeName := range strimziVolumeNames(node, pool, claims) {
		source := &claimSource{ClaimName: volumeName + "-" + name}
		volumes = append(volumes, volume{Name: volumeName, PersistentVolumeClaim: source})
		mounts = append(mounts, volumeMount{Name: volumeName, MountPath: strimziMountRoot + volumeName})
	}

	template := s.templateFor(pool)
	kafka := map[string]any{
		"name":            "kafka",
		"volumeMounts":    mounts,
		"securityContext": template.KafkaContainer["securityContext"],
	}
	spec := map[string]any{
		"subdomain":       s.Name + "-kafka-brokers",
		"securityContext": map[string]any{"fsGroup": 0}, // the operator's default
		"volumes":         volumes,
		"containers":      []any{kafka},
	}
	for _, field := range inheritedPodFields {
		if value, isSet := template.Pod[field]; isSet {
			spec[field] = value
		}
	}

	p, err := newPod(objectMeta{Name: name, Namespace: namespace, Labels: labels}, spec)
	if err != nil {
		return nil, fmt.Errorf("invalid pod template for KafkaNodePool %s: %w", node.pool, err)
	}
	member, err := newMember(p)
	if err != nil {
		return nil, err
	}
	member.HasPod = false
	return member, nil
}

// templateFor returns the template of a pool's pods. pool is nil if it is unknown. Each part of
// the pool's template replaces that part of the Kafka resource's template.
func (s *StrimziCluster) templateFor(pool *StrimziResource) strimziTemplate {
	var template strimziTemplate
	for _, resource := range []*StrimziResource{s.Kafka, pool} {
		if resource == nil {
			continue
		}
		if resource.template.Pod != nil {
			template.Pod = resource.template.Pod
		}
		if resource.template.KafkaContainer != nil {
			template.KafkaContainer = resource.template.KafkaContainer
		}
	}
	return template
}

// strimziVolumeNames returns the persistent volumes of a node: those that its pool declares, or
// those of its claims if pool is nil.
func strimziVolumeNames(node strimziNode, pool *StrimziResource, claims []*claim) []string {
	var names []string
	if pool != nil {
		for _, v := range pool.storage.persistentVolumes() {
			names = append(names, v.volumeName)
		}
		return names
	}

	for _, c := range claims {
		if owner, name, ok := parseStrimziClaim(c); ok && owner == node {
			names = append(names, name)
		}
	}
	return names
}

// strimziVolume is a persistent volume that each node of a pool has.
type strimziVolume struct {
	strimziStorage
	volumeName string
}

// persistentVolumes returns the volumes of a pool's storage that have claims.
func (s strimziStorage) persistentVolumes() []strimziVolume {
	const persistent = "persistent-claim"
	if s.Type == persistent {
		return []strimziVolume{{strimziStorage: s, volumeName: "data"}}
	}

	var volumes []strimziVolume
	for _, v := range s.Volumes {
		if v.Type == persistent {
			volumes = append(volumes, strimziVolume{strimziStorage: v, volumeName: "data-" + strconv.Itoa(v.ID)})
		}
	}
	return volumes
}
