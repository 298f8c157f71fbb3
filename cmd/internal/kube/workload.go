package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// Kind is the kind of object that manages the pods of a [Workload].
type Kind string

// The kinds of workloads. Their values appear in messages.
const (
	StatefulSet Kind = "StatefulSet"
	SinglePod   Kind = "pod"
	Strimzi     Kind = "Strimzi cluster"
)

// maxReplicas bounds the pods that are derived from the replica count of a StatefulSet.
const maxReplicas = 1000

// Workload is what an [Address] refers to, at the time of [Client.Find].
type Workload struct {
	Address Address
	Kind    Kind
	Members []*Member // never empty; sorted by ordinal

	client     *Client
	set        *statefulSet // nil unless a StatefulSet manages the pods
	configMaps []*configMap

	// lacksService is true if [Workload.Manifests] has found that the StatefulSet's Service
	// does not exist.
	lacksService bool

	// configMapError is set if the ConfigMaps could not be read.
	configMapError error
}

// Find reads the objects that an address refers to. A StatefulSet takes precedence over a pod
// of the same name, and a pod over a Strimzi cluster.
func (c *Client) Find(ctx context.Context, address Address) (*Workload, error) {
	type finder func(context.Context, Address) (*Workload, error)
	finders := []finder{c.findStatefulSet, c.findPod, c.findStrimzi}
	if address.IsPod {
		finders = []finder{c.findPod}
	}

	// A user may have permissions for only some kinds of objects, so a denied request is
	// reported only if no other kind matches.
	var denied error
	for _, find := range finders {
		workload, err := find(ctx, address)
		switch {
		case isDenied(err):
			if denied == nil {
				denied = err
			}
		case err != nil:
			return nil, err
		case workload != nil:
			workload.Address = address
			workload.client = c
			workload.readConfigurations(ctx)
			return workload, nil
		}
	}
	if denied != nil {
		return nil, denied
	}

	wanted := "StatefulSet, pod or Strimzi cluster"
	if address.IsPod {
		wanted = "pod"
	}
	return nil, fault.New(fault.Usage,
		"list the names with '"+c.ShellCommand(address.Namespace, "get", "statefulsets,pods")+"'",
		"no %s named %s was found in namespace %s", wanted, address.Name, address.Namespace)
}

// findStatefulSet returns the StatefulSet at an address, or nil if there is none.
func (c *Client) findStatefulSet(ctx context.Context, address Address) (*Workload, error) {
	set, err := getOne[statefulSet](ctx, c, address.Namespace, "statefulsets.apps", address.Name)
	if err != nil || set == nil {
		return nil, err
	}

	var terms []string
	for _, label := range slices.Sorted(maps.Keys(set.Spec.Selector.MatchLabels)) {
		terms = append(terms, label+"="+set.Spec.Selector.MatchLabels[label])
	}
	selector := "--selector=" + strings.Join(terms, ",")
	pods, err := getAll[pod](ctx, c, address.Namespace, "pods", selector)
	if err != nil {
		return nil, err
	}

	// A claim that was created by hand, for example from a snapshot, may lack the labels.
	claims, err := getAll[claim](ctx, c, address.Namespace, "persistentvolumeclaims")
	if err != nil {
		return nil, err
	}

	members, err := membersOfSet(set, pods, claims)
	if err != nil {
		return nil, err
	}
	if len(members) == 0 {
		return nil, fault.New(fault.Usage, "", "StatefulSet %s has no pods and no claims", address.Name)
	}
	return &Workload{Kind: StatefulSet, Members: members, set: set}, nil
}

// membersOfSet returns a member for each pod that a StatefulSet has or should have.
//
// If the StatefulSet was scaled to zero, its claims show which nodes it had. Otherwise, a
// claim beyond the replica count was left behind by a scale-down and is not a member.
func membersOfSet(set *statefulSet, pods []*pod, claims []*claim) ([]*Member, error) {
	podPrefix := set.Metadata.Name + "-"
	replicas := set.Spec.Replicas
	if replicas == 0 {
		replicas = formerReplicas(set, claims)
	}

	// The value is nil for a pod that should exist but does not.
	podsByOrdinal := map[int]*pod{}
	for i := range min(replicas, maxReplicas) {
		podsByOrdinal[set.Spec.Ordinals.Start+i] = nil
	}
	for _, p := range pods {
		if ordinal, ok := ordinalOf(p.Metadata.Name, podPrefix); ok {
			podsByOrdinal[ordinal] = p
		}
	}

	var members []*Member
	for _, ordinal := range slices.Sorted(maps.Keys(podsByOrdinal)) {
		member, err := memberOfSet(set, ordinal, podsByOrdinal[ordinal], claims)
		if err != nil {
			return nil, err
		}
		members = append(members, member)
	}
	return members, nil
}

// formerReplicas estimates the replica count that a StatefulSet had before it was scaled to
// zero. The claims of the last pods may be lost, so the applied manifest also counts.
func formerReplicas(set *statefulSet, claims []*claim) int {
	var applied statefulSet
	manifest := set.Metadata.Annotations["kubectl.kubernetes.io/last-applied-configuration"]
	_ = json.Unmarshal([]byte(manifest), &applied) // other tools do not set the annotation

	replicas := applied.Spec.Replicas
	for _, template := range set.Spec.VolumeClaimTemplates {
		claimPrefix := template.Metadata.Name + "-" + set.Metadata.Name + "-"
		for _, claim := range claims {
			if ordinal, ok := ordinalOf(claim.Metadata.Name, claimPrefix); ok {
				replicas = max(replicas, ordinal-set.Spec.Ordinals.Start+1)
			}
		}
	}
	return replicas
}

// memberOfSet returns the member with an ordinal. p is nil if its pod does not exist.
func memberOfSet(set *statefulSet, ordinal int, p *pod, claims []*claim) (*Member, error) {
	hasPod := p != nil
	if !hasPod {
		var err error
		p, err = podFromTemplate(set, ordinal)
		if err != nil {
			return nil, fmt.Errorf("invalid pod template in StatefulSet %s: %w", set.Metadata.Name, err)
		}
	}

	member, err := newMember(p)
	if err != nil {
		return nil, err
	}
	member.HasPod = hasPod
	member.Ordinal = ordinal
	member.claims = map[string]*claim{}
	for _, claim := range claims {
		member.claims[claim.Metadata.Name] = claim
	}
	return member, nil
}

// ordinalOf returns the number in a name such as kafka-2, if prefix is all that precedes it.
func ordinalOf(name, prefix string) (int, bool) {
	suffix, hasPrefix := strings.CutPrefix(name, prefix)
	ordinal, err := strconv.Atoi(suffix)
	if !hasPrefix || err != nil {
		return 0, false
	}
	isCanonical := strconv.Itoa(ordinal) == suffix // rejects "02" and "+2"
	return ordinal, isCanonical && ordinal >= 0
}

// ordinalPrefix returns name up to and including its last hyphen, or "" if it has none.
func ordinalPrefix(name string) string {
	return name[:strings.LastIndexByte(name, '-')+1]
}

// splitPodName splits a name such as kafka-2 into the name of a StatefulSet and an ordinal.
// ok is false if the name does not have that form.
func splitPodName(name string) (setName string, ordinal int, ok bool) {
	setName = strings.TrimSuffix(ordinalPrefix(name), "-")
	ordinal, ok = ordinalOf(name, setName+"-")
	return setName, ordinal, ok
}

// podFromTemplate returns the pod that the StatefulSet controller would create.
func podFromTemplate(set *statefulSet, ordinal int) (*pod, error) {
	var template struct {
		Metadata objectMeta     `json:"metadata"`
		Spec     map[string]any `json:"spec"`
	}
	if err := json.Unmarshal(set.Spec.Template, &template); err != nil {
		return nil, err
	}

	metadata := template.Metadata
	metadata.Name = fmt.Sprintf("%s-%d", set.Metadata.Name, ordinal)
	metadata.Namespace = set.Metadata.Namespace
	metadata.Labels = map[string]string{
		"apps.kubernetes.io/pod-index":       strconv.Itoa(ordinal),
		"statefulset.kubernetes.io/pod-name": metadata.Name,
	}
	maps.Copy(metadata.Labels, template.Metadata.Labels)

	// The claims come first, because they replace a volume of the same name.
	var volumes []any
	for _, claimTemplate := range set.Spec.VolumeClaimTemplates {
		name := claimTemplate.Metadata.Name
		source := &claimSource{ClaimName: name + "-" + metadata.Name}
		volumes = append(volumes, volume{Name: name, PersistentVolumeClaim: source})
	}
	others, _ := template.Spec["volumes"].([]any)
	spec := map[string]any{}
	maps.Copy(spec, template.Spec)
	spec["volumes"] = append(volumes, others...)

	data, err := json.Marshal(map[string]any{"metadata": metadata, "spec": spec})
	if err != nil {
		return nil, err
	}
	p := &pod{}
	if err := json.Unmarshal(data, p); err != nil {
		return nil, err
	}
	return p, nil
}

// findPod returns the pod at an address, or nil if neither the pod nor its claims exist.
func (c *Client) findPod(ctx context.Context, address Address) (*Workload, error) {
	p, err := getOne[pod](ctx, c, address.Namespace, "pods", address.Name)
	if err != nil {
		return nil, err
	}
	if p == nil {
		return c.findAbsentPod(ctx, address)
	}

	member, err := newMember(p)
	if err != nil {
		return nil, err
	}
	return &Workload{Kind: SinglePod, Members: []*Member{member}}, nil
}

// findAbsentPod returns a pod that its StatefulSet does not currently run. It returns nil
// unless the pod has left a bound claim behind.
func (c *Client) findAbsentPod(ctx context.Context, address Address) (*Workload, error) {
	setName, ordinal, hasOrdinal := splitPodName(address.Name)
	if !hasOrdinal {
		return nil, nil
	}
	set, err := getOne[statefulSet](ctx, c, address.Namespace, "statefulsets.apps", setName)
	if err != nil || set == nil {
		return nil, err
	}
	claims, err := getAll[claim](ctx, c, address.Namespace, "persistentvolumeclaims")
	if err != nil {
		return nil, err
	}

	member, err := memberOfSet(set, ordinal, nil, claims)
	if err != nil {
		return nil, err
	}
	hasBoundClaim := len(member.unboundClaims()) < len(member.claimNames())
	if !hasBoundClaim {
		return nil, nil
	}
	return &Workload{Kind: SinglePod, Members: []*Member{member}}, nil
}

// findStrimzi returns the Strimzi cluster at an address, or nil if it has no pods.
func (c *Client) findStrimzi(ctx context.Context, address Address) (*Workload, error) {
	// The second label excludes the cluster's other pods, such as the entity operator.
	selector := fmt.Sprintf("--selector=%s=%s,strimzi.io/name=%[2]s-kafka", strimziClusterLabel, address.Name)
	pods, err := getAll[pod](ctx, c, address.Namespace, "pods", selector)
	if err != nil || len(pods) == 0 {
		return nil, err
	}

	workload := &Workload{Kind: Strimzi}
	for _, p := range pods {
		member, err := newMember(p)
		if err != nil {
			return nil, err
		}
		workload.Members = append(workload.Members, member)
	}
	slices.SortStableFunc(workload.Members, func(a, b *Member) int { return cmp.Compare(a.Ordinal, b.Ordinal) })
	return workload, nil
}

// Replicas returns the replica count of a StatefulSet, and 0 for other kinds.
func (w *Workload) Replicas() int {
	if w.set == nil {
		return 0
	}
	return w.set.Spec.Replicas
}

// ReplicasToInclude returns the smallest replica count with which the StatefulSet runs a
// member. The workload must be a StatefulSet.
func (w *Workload) ReplicasToInclude(member *Member) int {
	return member.Ordinal - w.set.Spec.Ordinals.Start + 1
}

// ScaleCommand returns the command that sets the replica count of a StatefulSet.
func (w *Workload) ScaleCommand(replicas int) string {
	return w.client.ShellCommand(w.Address.Namespace,
		"scale", "statefulset", w.Address.Name, "--replicas="+strconv.Itoa(replicas))
}

// ClusterFlags returns the flags with which kraftctl reaches the workload's Kubernetes cluster.
func (w *Workload) ClusterFlags() []string {
	return w.client.Flags()
}

// Stopping returns the pods that are terminating, or that a scale-down is about to delete.
// deadline is the end of the longest grace period, or zero if none has begun.
func (w *Workload) Stopping() (names []string, deadline time.Time) {
	for _, member := range w.Members {
		isSurplus := w.set != nil && member.HasPod && w.ReplicasToInclude(member) > w.set.Spec.Replicas
		if isSurplus || member.IsTerminating() {
			names = append(names, member.Name())
		}
		if end := member.pod.Metadata.DeletionTimestamp; end != nil && end.After(deadline) {
			deadline = *end
		}
	}
	return names, deadline
}
