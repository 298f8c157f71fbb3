package kube

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// noOrdinal is the [Member.Ordinal] of a pod whose name does not end in a number.
const noOrdinal = -1

// Member is one Kafka node of a [Workload].
type Member struct {
	Address Address // has the form k8s://NAMESPACE/pod/NAME
	Ordinal int     // the number at the end of the pod's name, or -1 if there is none

	// HasPod is false if only the claims and a StatefulSet or a KafkaNodePool describe the node.
	HasPod bool

	// IsDeclaredLost is set by a caller that does not expect the volumes to be readable.
	IsDeclaredLost bool

	// Config is the configuration that the pod's specification and its ConfigMaps give to
	// Kafka. A running Kafka may have read an earlier version of a ConfigMap. Config is nil if
	// it cannot be determined.
	Config *config.Node

	pod   *pod       // derived from a template unless HasPod is true
	kafka *container // the container of pod that runs Kafka

	// claims has the claims of the namespace by name. It is nil if they were not listed.
	claims map[string]*claim
}

// newMember returns the member that pod p describes, with HasPod set to true.
func newMember(p *pod) (*Member, error) {
	name := p.Metadata.Name
	hasValidName := objectName().MatchString(name) && objectName().MatchString(p.Metadata.Namespace)
	if !hasValidName || len(p.Spec.Containers) == 0 {
		return nil, fmt.Errorf("kubectl returned an invalid pod named %q", name)
	}

	member := &Member{
		Address: Address{Namespace: p.Metadata.Namespace, Name: name, IsPod: true},
		Ordinal: noOrdinal,
		HasPod:  true,
		pod:     p,
		kafka:   findKafkaContainer(p),
	}
	if ordinal, ok := ordinalOf(name, ordinalPrefix(name)); ok {
		member.Ordinal = ordinal
	}
	return member, nil
}

// findKafkaContainer returns the container that most likely runs Kafka, as opposed to a
// sidecar such as a metrics exporter. The name counts most, then a mounted claim, and then
// the image.
func findKafkaContainer(p *pod) *container {
	const (
		nameWeight  = 4
		claimWeight = 2
		imageWeight = 1
	)
	likelihood := func(c container) int {
		score := 0
		if c.Name == "kafka" {
			score += nameWeight
		}
		if slices.ContainsFunc(c.VolumeMounts, p.isClaim) {
			score += claimWeight
		}
		if strings.Contains(c.Image, "kafka") && !strings.Contains(c.Image, "exporter") {
			score += imageWeight
		}
		return score
	}
	best := slices.MaxFunc(p.Spec.Containers, func(a, b container) int { return likelihood(a) - likelihood(b) })
	return &best
}

// Name returns the name of the pod.
func (m *Member) Name() string {
	return m.Address.Name
}

// PodIP returns the pod's IP address. It is empty if the pod has none.
func (m *Member) PodIP() string {
	return m.pod.Status.PodIP
}

// IsKafkaRunning reports whether Kafka's container is running. Kafka may not be ready yet.
func (m *Member) IsKafkaRunning() bool {
	return m.isRunning(m.kafka)
}

func (m *Member) isRunning(c *container) bool {
	return m.pod.statusOf(c.Name).State.Running != nil
}

// HasStartedKafka reports whether the pod has passed its init containers. The kubelet then
// restarts Kafka whenever it exits, without running the init containers again.
func (m *Member) HasStartedKafka() bool {
	return m.isScheduled() && m.pod.condition("Initialized").Status == "True"
}

// isScheduled reports whether the pod exists and has been assigned to a Kubernetes node.
func (m *Member) isScheduled() bool {
	return m.HasPod && m.pod.Spec.NodeName != ""
}

// IsTerminating reports whether the pod has been deleted but has not stopped yet.
func (m *Member) IsTerminating() bool {
	return m.pod.Metadata.DeletionTimestamp != nil
}

// isStuckTerminating reports whether the pod of a lost node was deleted on a machine that no longer
// responds. On any other machine, the pod soon releases its volume, which may be the replacement.
func (m *Member) isStuckTerminating() bool {
	// A kubelet changes both conditions together. In its absence, the control plane changes only
	// Ready, and later evicts the pod.
	isUnreported := m.pod.condition("Ready").Status == "False" && m.pod.condition("ContainersReady").Status == "True"
	isEvicted := m.pod.condition("DisruptionTarget").Reason == "DeletionByTaintManager"
	return m.IsDeclaredLost && m.IsTerminating() && (isUnreported || isEvicted)
}

// IsStrimzi reports whether the Strimzi operator manages the pod.
func (m *Member) IsStrimzi() bool {
	return m.pod.Metadata.Labels[strimziClusterLabel] != ""
}

// claimNames returns the claims that Kafka's container mounts.
func (m *Member) claimNames() []string {
	var names []string
	for _, mount := range m.kafka.VolumeMounts {
		source := m.pod.volume(mount.Name).PersistentVolumeClaim
		if source != nil && !slices.Contains(names, source.ClaimName) {
			names = append(names, source.ClaimName)
		}
	}
	return names
}

// unboundClaims returns the node's claims that a new pod could not mount, because they are
// missing, not bound, or being deleted. It returns nil if the claims were not listed.
func (m *Member) unboundClaims() []string {
	if m.claims == nil {
		return nil
	}
	return sliceutil.Filter(m.claimNames(), func(name string) bool {
		c, exists := m.claims[name]
		return !exists || !c.isMountable()
	})
}

// HasNoVolume reports whether all of the node's claims are known to be missing, or to be
// waiting for a new volume. Such a node will start without its old data.
func (m *Member) HasNoVolume() bool {
	names := m.claimNames()
	for _, name := range names {
		if claim := m.claims[name]; claim != nil && claim.mayBindToData() {
			return false
		}
	}
	isScheduled := m.pod.Spec.NodeName != ""
	allUnbound := len(names) > 0 && len(m.unboundClaims()) == len(names)
	return !isScheduled && allUnbound
}
