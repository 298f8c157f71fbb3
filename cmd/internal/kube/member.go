package kube

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

const strimziClusterLabel = "strimzi.io/cluster"

// Member is one Kafka node of a [Workload].
type Member struct {
	Address Address // has the form k8s://NAMESPACE/pod/NAME
	Ordinal int     // the number at the end of the pod's name, or -1

	// HasPod is false if only the template and the claims of a StatefulSet describe the node.
	HasPod bool

	// Config is the configuration that the pod's specification and its ConfigMaps give to
	// Kafka. A running Kafka may have read an earlier version of a ConfigMap.
	Config collect.Fact[*collect.Config]

	pod   *pod
	kafka *container

	// claims has the claims of the namespace by name. It is nil if they were not listed.
	claims map[string]*claim
}

// newMember returns the member for a pod that exists.
func newMember(p *pod) (*Member, error) {
	name := p.Metadata.Name
	hasValidName := objectName().MatchString(name) && objectName().MatchString(p.Metadata.Namespace)
	if !hasValidName || len(p.Spec.Containers) == 0 {
		return nil, fmt.Errorf("kubectl returned an invalid pod named %q", name)
	}

	member := &Member{
		Address: Address{Namespace: p.Metadata.Namespace, Name: name, IsPod: true},
		Ordinal: -1,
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

// isClaim reports whether a mount refers to a PersistentVolumeClaim.
func (p *pod) isClaim(mount volumeMount) bool {
	return p.volume(mount.Name).PersistentVolumeClaim != nil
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
	return m.HasPod && m.pod.condition("Initialized").Status == "True" && m.pod.Spec.NodeName != ""
}

// IsTerminating reports whether the pod has been deleted but has not stopped yet.
func (m *Member) IsTerminating() bool {
	return m.pod.Metadata.DeletionTimestamp != nil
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

// unboundClaims returns the claims that are known to have no volume that a new pod could mount.
func (m *Member) unboundClaims() []string {
	if m.claims == nil {
		return nil
	}
	return slices.DeleteFunc(m.claimNames(), func(name string) bool {
		claim := m.claims[name]
		return claim != nil && claim.Status.Phase == "Bound" && claim.Metadata.DeletionTimestamp == nil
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

// volumePath is a location that does not depend on where a container mounts its volumes.
type volumePath struct {
	volume string
	path   string // absolute, with "/" as the root of the volume
}

// locate returns where a path in a container is stored. ok is false if that is in the
// container's own file system, or if it cannot be determined.
func (m *Member) locate(c *container, name string) (location volumePath, ok bool) {
	var innermost volumeMount
	for _, mount := range c.VolumeMounts {
		if fsx.Within(name, mount.MountPath) && len(mount.MountPath) > len(innermost.MountPath) {
			innermost = mount
		}
	}
	root, isKnown := m.rootOf(c, innermost)
	if innermost.Name == "" || !isKnown {
		return volumePath{}, false
	}

	below := strings.TrimPrefix(path.Clean(name), path.Clean(innermost.MountPath))
	return volumePath{volume: innermost.Name, path: path.Join(root, below)}, true
}

// accessMode is the kind of access to a volume that a task needs.
type accessMode int

const (
	readAccess accessMode = iota
	writeAccess
)

// pathIn returns the path under which container c sees a location. It is the inverse of
// locate. ok is false if no mount of c gives the requested access.
func (m *Member) pathIn(c *container, location volumePath, access accessMode) (name string, ok bool) {
	for _, mount := range c.VolumeMounts {
		root, isKnown := m.rootOf(c, mount)
		if mount.Name != location.volume || !isKnown || !fsx.Within(location.path, root) {
			continue
		}
		if access == readAccess || !mount.ReadOnly {
			return path.Join(mount.MountPath, strings.TrimPrefix(location.path, root)), true
		}
	}
	return "", false
}

// variableReference matches $(NAME), which Kubernetes expands in subPathExpr.
var variableReference = text.LazyRegexp(`\$\((\w+)\)`)

// rootOf returns the directory of the volume that appears at the mount path. isKnown is false
// if the mount's subPathExpr refers to a variable whose value is not known.
func (m *Member) rootOf(c *container, mount volumeMount) (root string, isKnown bool) {
	subPath := variableReference().ReplaceAllStringFunc(mount.SubPathExpr, func(reference string) string {
		return m.expandReference(c, reference)
	})
	return path.Join("/", mount.SubPath, subPath), !variableReference().MatchString(subPath)
}

// expandReference returns the value of a reference such as $(NAME) in container c. It returns
// the reference itself if the value is not known or contains further references.
func (m *Member) expandReference(c *container, reference string) string {
	for _, env := range c.Env {
		if reference != "$("+env.Name+")" {
			continue
		}
		value := cmp.Or(env.Value, m.pod.field(env.ValueFrom.FieldRef.FieldPath))
		if value != "" && !strings.Contains(value, "$(") {
			return value
		}
	}
	return reference
}

// labelField matches a field path such as metadata.labels['app'].
var labelField = text.LazyRegexp(`^metadata\.(labels|annotations)\['(.+)'\]$`)

// field returns the value of a field of the downward API, or "" if it is not known.
func (p *pod) field(fieldPath string) string {
	if match := labelField().FindStringSubmatch(fieldPath); match != nil {
		collection := match[1]
		key := match[2]
		if collection == "labels" {
			return p.Metadata.Labels[key]
		}
		return p.Metadata.Annotations[key]
	}

	switch fieldPath {
	case "metadata.name":
		return p.Metadata.Name
	case "metadata.namespace":
		return p.Metadata.Namespace
	case "spec.nodeName":
		return p.Spec.NodeName
	case "status.podIP":
		return p.Status.PodIP
	case "status.hostIP":
		return p.Status.HostIP
	default:
		return ""
	}
}

// ensureCommand matches "ensure" as the first argument of the kraftctl image, or
// "kraftctl ensure" anywhere in a script.
var ensureCommand = text.LazyRegexp(`^ensure\b|kraftctl ensure\b`)

// ensureContainer returns the container that runs "kraftctl ensure" before Kafka, or nil.
func (m *Member) ensureContainer() *container {
	for _, c := range append(slices.Clone(m.pod.Spec.InitContainers), *m.kafka) {
		if c.runsEnsure() {
			return &c
		}
	}
	return nil
}

func (c *container) runsEnsure() bool {
	return ensureCommand().MatchString(strings.Join(slices.Concat(c.Command, c.Args), " "))
}

// usesKraftctlImage reports whether a container's image has kraftctl as its entry point. A
// private registry may have the image under any name, so the arguments also count.
func (c *container) usesKraftctlImage() bool {
	if len(c.Command) > 0 {
		return c.Command[0] == imageExecutable
	}
	repository, _, _ := strings.Cut(path.Base(c.Image), ":")
	return repository == "kraftctl" || c.runsEnsure() || c.isHelper()
}

// KraftctlImage returns the kraftctl image that the pod uses, or "" if it uses none.
func (m *Member) KraftctlImage() string {
	for _, c := range slices.Concat(m.pod.Spec.InitContainers, m.pod.Spec.Containers) {
		if c.usesKraftctlImage() {
			return c.Image
		}
	}
	return ""
}
