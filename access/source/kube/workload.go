package kube

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Kind is the kind of object that manages the pods of a [Workload].
type Kind string

// The kinds of workloads. Their values appear in messages.
const (
	StatefulSet Kind = "StatefulSet"
	SinglePod   Kind = "pod"
	Strimzi     Kind = "Strimzi cluster"
)

// Workload is what an [Address] refers to, at the time of [Client.Find].
type Workload struct {
	Address Address
	Kind    Kind
	Members []*Member // never empty; sorted by ordinal

	// Strimzi holds the custom resources of the members. It is nil unless Strimzi manages them.
	Strimzi *StrimziCluster

	// ClaimsErr is set if the claims of a Strimzi cluster could not be listed. A node that has
	// no pod may then be missing from Members.
	ClaimsErr error

	client     *Client
	set        *statefulSet // nil unless a StatefulSet manages the pods
	configMaps []*configMap // the ConfigMaps that the pods refer to

	// claims has the claims of the namespace by name, if they were listed for a Strimzi cluster.
	claims map[string]*claim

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
	finders := []finder{c.findStatefulSet, c.findPod, c.findStrimzi, c.findAbsentStrimziPod}
	if address.IsPod {
		finders = []finder{c.findPod, c.findAbsentStrimziPod}
	}

	// A user may have permissions for only some kinds of objects, so a denied request is
	// reported only if no other kind matches.
	var denials []error
	for _, find := range finders {
		workload, err := find(ctx, address)
		switch {
		case isDenied(err):
			denials = append(denials, err)
		case err != nil:
			return nil, err
		case workload != nil:
			workload.Address = address
			workload.client = c
			workload.readConfigurations(ctx)
			workload.dropRemovedNodes()
			return workload, nil
		}
	}
	if len(denials) > 0 {
		return nil, denials[0]
	}
	return nil, c.notFoundError(address)
}

// notFoundError returns the error for an address that matches no object.
func (c *Client) notFoundError(address Address) error {
	wanted := "StatefulSet, pod or Strimzi cluster"
	if address.IsPod {
		wanted = "pod"
	}
	return fault.New(fault.Usage,
		"list the names with '"+c.ShellCommand(address.Namespace, "get", "statefulsets,pods").String()+"'",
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

	// List all claims, because one that was created by hand, for example from a snapshot, may
	// lack the labels of the selector.
	claims, err := getAll[claim](ctx, c, address.Namespace, "persistentvolumeclaims")
	if err != nil {
		return nil, err
	}

	members, err := membersOfSet(set, pods, claims)
	if err != nil {
		return nil, err
	}
	if len(members) == 0 {
		return nil, fault.New(fault.Usage, "",
			"StatefulSet %s has no pods and no PersistentVolumeClaims", address.Name)
	}
	return &Workload{Kind: StatefulSet, Members: members, set: set}, nil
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
	workload := &Workload{Kind: SinglePod, Members: []*Member{member}}
	if cluster := p.Metadata.Labels[strimziClusterLabel]; objectName().MatchString(cluster) {
		workload.Strimzi = c.readStrimziCluster(ctx, address.Namespace, cluster)
	}
	return workload, nil
}

// findAbsentPod returns the workload of a pod that its StatefulSet does not currently run. It
// returns nil unless the pod has left a bound claim behind.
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

// kubectl returns a kubectl command for the workload's namespace.
func (w *Workload) kubectl(args ...string) finding.Command {
	return w.client.ShellCommand(w.Address.Namespace, args...)
}

// ScaleCommand returns the command that sets the replica count of a StatefulSet.
func (w *Workload) ScaleCommand(replicas int) finding.Command {
	return w.kubectl("scale", "statefulset", w.Address.Name, "--replicas="+strconv.Itoa(replicas))
}

// RetainClaimsFix returns the step that must precede a scale-down, or nothing if the claims are kept
// anyway. The workload must be a StatefulSet.
func (w *Workload) RetainClaimsFix() finding.Fix {
	if w.set.Spec.ClaimRetention.WhenScaled != "Delete" {
		return finding.Fix{}
	}
	name := w.set.Metadata.Name
	const retain = `{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}`
	return finding.Fixf("Make StatefulSet %s keep its claims, which the next step would otherwise delete.", name).
		Run(w.kubectl("patch", "statefulset", name, "--patch", retain))
}

// Stopping returns the pods that are terminating, or that a scale-down is about to delete.
// deadline is the end of the longest grace period, or zero if none has begun. It omits the pods
// that will never finish terminating.
func (w *Workload) Stopping() (names []string, deadline time.Time) {
	for _, member := range w.Members {
		if member.isStuckTerminating() {
			continue
		}
		if member.IsTerminating() || w.isSurplus(member) {
			names = append(names, member.Name())
		}
		if end := member.pod.Metadata.DeletionTimestamp; end != nil && end.After(deadline) {
			deadline = *end
		}
	}
	return names, deadline
}

// isSurplus reports whether a member still has a pod although its ordinal is beyond the
// StatefulSet's replica count.
func (w *Workload) isSurplus(member *Member) bool {
	if w.set == nil || !member.HasPod {
		return false
	}
	return w.ReplicasToInclude(member) > w.set.Spec.Replicas
}
