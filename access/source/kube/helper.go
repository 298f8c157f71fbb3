// This file defines and starts helpers: containers that kraftctl adds to the cluster to
// read a node's volumes if no running container has kraftctl.

package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	// helperVolumes is the directory under which a helper mounts each volume by its name. The
	// mounts of Kafka's container cannot be copied, because an ephemeral container may not use
	// subPath.
	helperVolumes = "/volumes/"

	// managedByLabel has the value "kraftctl" on a temporary pod.
	managedByLabel = "app.kubernetes.io/managed-by"

	// DefaultStartTimeout leaves time to attach a volume and to pull the image.
	DefaultStartTimeout = 2 * time.Minute

	// releaseTimeout leaves time for other pods to release their resources and volumes.
	releaseTimeout = 20 * time.Second

	// pollInterval is the time between two checks of whether a helper has started.
	pollInterval = 500 * time.Millisecond

	// rootUID is the user ID of root.
	rootUID = 0

	// strimziAndBitnamiUID is the user that the Kafka images of Strimzi and Bitnami run as.
	strimziAndBitnamiUID = 1001
)

// helper describes an ephemeral container or the container of a temporary pod.
type helper struct {
	container
	lifetime time.Duration // how long the container idles before it exits

	// readsLostVolumes is true if the helper is not expected to start. A volume that is still available
	// is read nevertheless, because it may have records or a log that must be moved aside.
	readsLostVolumes bool
}

// idleArgs are the arguments of a helper's own process, which are followed by its lifetime.
var idleArgs = []string{AgentCommand, "idle"}

// isHelper reports whether kraftctl has added the container, possibly in an earlier run.
func (c *container) isHelper() bool {
	return len(c.Args) >= len(idleArgs) && slices.Equal(c.Args[:len(idleArgs)], idleArgs)
}

// newHelper returns a container that runs as Kafka's user and mounts the node's volumes.
func (m *Member) newHelper(name, image string, access accessMode, lifetime time.Duration) *helper {
	h := &helper{
		container: container{
			Name:  name,
			Image: image,
			Args:  slices.Concat(idleArgs, []string{lifetime.String()}),
		},
		lifetime:         lifetime,
		readsLostVolumes: m.IsDeclaredLost && access == readAccess,
	}

	// A container's security context takes precedence over that of its pod.
	containerContext := m.kafka.SecurityContext
	podContext := m.pod.Spec.SecurityContext
	h.SecurityContext.RunAsUser = cmp.Or(containerContext.RunAsUser, podContext.RunAsUser, m.imageUser())
	h.SecurityContext.RunAsGroup = cmp.Or(containerContext.RunAsGroup, podContext.RunAsGroup)

	// Kafka may mount several subpaths of a volume, but the helper mounts each volume once.
	for _, mount := range m.dataMounts() {
		rootMount := volumeMount{
			Name:      mount.Name,
			MountPath: helperVolumes + mount.Name,
			ReadOnly:  access == readAccess,
		}
		if !slices.Contains(h.VolumeMounts, rootMount) {
			h.VolumeMounts = append(h.VolumeMounts, rootMount)
		}
	}
	return h
}

// imageUser returns the user ID of a Kafka image that is known to run as another user than
// the kraftctl image. It returns nil for all other images.
func (m *Member) imageUser() *int64 {
	if m.IsStrimzi() || strings.Contains(m.kafka.Image, "bitnami") {
		return new(int64(strimziAndBitnamiUID))
	}
	return nil
}

// securityFields returns a container's securityContext that satisfies the "restricted" Pod
// Security Standard, unless Kafka itself runs as root.
func (h *helper) securityFields() map[string]any {
	user := h.SecurityContext.RunAsUser
	group := h.SecurityContext.RunAsGroup
	fields := map[string]any{
		"runAsNonRoot":             user == nil || *user != rootUID,
		"readOnlyRootFilesystem":   true,
		"allowPrivilegeEscalation": false,
		"capabilities":             map[string]any{"drop": []string{"ALL"}},
		"seccompProfile":           map[string]any{"type": "RuntimeDefault"},
	}
	if user != nil {
		fields["runAsUser"] = *user
	}
	if group != nil {
		fields["runAsGroup"] = *group
	}
	return fields
}

// podContainerFields returns the definition of the helper as the container of a temporary pod.
func (h *helper) podContainerFields() map[string]any {
	return map[string]any{
		"name":            h.Name,
		"image":           h.Image,
		"imagePullPolicy": "IfNotPresent",
		"args":            h.Args,
		"volumeMounts":    h.VolumeMounts,
		"securityContext": h.securityFields(),

		// A namespace with a ResourceQuota rejects a pod without these.
		"resources": map[string]any{
			"requests": map[string]any{"cpu": "10m", "memory": "64Mi"},
			"limits":   map[string]any{"cpu": "1", "memory": "512Mi"},
		},
	}
}

// inheritedPodFields are copied from the member's pod to a temporary pod. They decide where
// the pod may run and how it accesses its image and volumes.
var inheritedPodFields = []string{"securityContext", "imagePullSecrets", "nodeSelector", "tolerations"}

// temporaryPod returns the manifest of a pod that runs h. The pod has none of the member's
// labels, so that no Service routes to it and no StatefulSet adopts it. All mounts of h must
// be claims, which checkHelperCanStart verifies.
func (m *Member) temporaryPod(name string, h *helper) map[string]any {
	var volumes []volume
	for _, mount := range h.VolumeMounts {
		source := *m.pod.volume(mount.Name).PersistentVolumeClaim
		source.ReadOnly = mount.ReadOnly // also keeps the kubelet from applying fsGroup to the files
		volumes = append(volumes, volume{Name: mount.Name, PersistentVolumeClaim: &source})
	}

	spec := map[string]any{
		"restartPolicy":                 "Never",
		"automountServiceAccountToken":  false,
		"enableServiceLinks":            false,
		"terminationGracePeriodSeconds": 1,
		"activeDeadlineSeconds":         int(h.lifetime.Seconds()),
		"volumes":                       volumes,
		"containers":                    []any{h.podContainerFields()},
	}
	memberSpec := decodeSpec(m.pod.raw)
	for _, field := range inheritedPodFields {
		if value, isSet := memberSpec[field]; isSet {
			spec[field] = value
		}
	}

	// A ReadWriteOnce volume may already be attached to the node of the member's pod.
	if m.lacksSandbox() && m.pod.Spec.NodeName != "" {
		spec["nodeName"] = m.pod.Spec.NodeName
	}

	labels := map[string]string{managedByLabel: "kraftctl"}
	return map[string]any{
		"apiVersion": "v1",
		"kind":       "Pod",
		"metadata":   objectMeta{Name: name, Labels: labels},
		"spec":       spec,
	}
}

// needsTemporaryPod reports whether the helper must be a temporary pod, because the member
// has no pod in which an ephemeral container could run.
func (m *Member) needsTemporaryPod() bool {
	hasEnded := m.pod.Status.Phase == "Failed" || m.pod.Status.Phase == "Succeeded"
	return !m.isScheduled() || hasEnded || m.lacksSandbox()
}

// lacksSandbox reports whether the kubelet cannot start any container of the pod yet, for
// example because a Secret that the pod mounts does not exist.
func (m *Member) lacksSandbox() bool {
	return m.pod.condition("PodReadyToStartContainers").Status == "False"
}

// checkHelperCanStart returns why a helper cannot reach the member's volumes, or nil. If
// mayProvision is true, a claim that waits for its first pod is no obstacle.
func (m *Member) checkHelperCanStart(mayProvision bool) error {
	mounts := m.dataMounts()
	if len(mounts) == 0 {
		return fmt.Errorf("pod %s does not store Kafka's data on a volume", m.Name())
	}
	if m.IsTerminating() {
		return fault.New(fault.Failure, "run the command again when the pod has stopped",
			"pod %s is terminating", m.Name())
	}
	if !m.needsTemporaryPod() {
		return nil
	}

	// An ephemeral container shares all volumes of its pod, but a temporary pod can mount
	// only claims that are bound.
	unbound := sliceutil.Reject(m.unboundClaims(), func(name string) bool {
		c := m.claims[name]
		return mayProvision && c != nil && c.Status.Phase == "Pending" && c.Metadata.DeletionTimestamp == nil
	})
	if len(unbound) > 0 {
		return fmt.Errorf("pod %s has no volume, because PersistentVolumeClaim %s does not exist or is not bound",
			m.Name(), text.And(unbound))
	}
	for _, mount := range mounts {
		if !m.pod.isClaim(mount) {
			return fmt.Errorf("pod %s is not running, and its data is not on a PersistentVolumeClaim", m.Name())
		}
	}
	return nil
}

// DescribeHelper describes how reading the member's volumes would change the cluster.
func (m *Member) DescribeHelper() string {
	if m.needsTemporaryPod() {
		return "create a temporary pod that mounts claim " + text.And(m.claimNames())
	}
	return "add an ephemeral container to pod " + m.Name()
}

// addEphemeralContainer adds h to a running pod with kubectl debug.
func (c *Client) addEphemeralContainer(ctx context.Context, target Address, h *helper) error {
	custom, err := json.Marshal(map[string]any{"volumeMounts": h.VolumeMounts, "securityContext": h.securityFields()})
	if err != nil {
		return err
	}

	// kubectl debug takes these fields only from a file.
	file, err := os.CreateTemp("", "kraftctl-*.json") //nolint:forbidigo // a temporary file, not a user's
	if err != nil {
		return fmt.Errorf("cannot create a temporary file for 'kubectl debug': %w", err)
	}
	defer os.Remove(file.Name()) //nolint:forbidigo // removes the temporary file
	_, writeErr := file.Write(custom)
	if err := errors.Join(writeErr, file.Close()); err != nil {
		return err
	}

	args := []string{
		"debug", target.Name, "--quiet", "--profile=restricted", "--custom=" + file.Name(),
		"--container=" + h.Name, "--image=" + h.Image, "--image-pull-policy=IfNotPresent", "--arguments-only", "--",
	}
	_, err = c.request(ctx, target.Namespace, nil, append(args, h.Args...)...)
	return err
}

// awaitHelper waits until the container h of a pod is running.
func (s *Session) awaitHelper(ctx context.Context, target Address, h *helper) error {
	started := s.Now()
	for {
		p, err := getOne[pod](ctx, s.Client, target.Namespace, "pods", target.Name)
		if err != nil {
			return err
		}
		if p == nil {
			return fmt.Errorf("pod %s was deleted before its container %s started", target.Name, h.Name)
		}
		if p.statusOf(h.Name).State.Running != nil {
			return nil
		}
		waited := s.Now().Sub(started)
		if err := explainHelperFailure(p, h, waited, s.StartTimeout); err != nil {
			return err
		}
		if h.readsLostVolumes && waited >= releaseTimeout {
			if failure, isFound := s.findVolumeFailure(ctx, target.Namespace, p); isFound {
				return fmt.Errorf("pod %s cannot mount its volumes: %s", target.Name, failure.Message)
			}
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
	}
}

// findVolumeFailure returns an event about a volume of p that could not be attached or mounted. The
// status of the pod does not distinguish such a volume from a slow one.
func (s *Session) findVolumeFailure(ctx context.Context, namespace string, p *pod) (failure *event, isFound bool) {
	events, err := s.Client.listWarnings(ctx, namespace, p.Metadata.UID)
	if err != nil {
		return nil, false // the permission to list events is optional
	}
	return sliceutil.Find(events, func(e *event) bool {
		return e.Reason == "FailedAttachVolume" || e.Reason == "FailedMount"
	})
}

// explainHelperFailure examines a helper that has not started after the duration waited. It
// returns why the helper will never start, or nil if it is worth waiting longer.
func explainHelperFailure(p *pod, h *helper, waited, timeout time.Duration) error {
	const passImage = "pass --image with a kraftctl image that the cluster can pull; " +
		"the image must have the same version as your local kraftctl"
	state := p.statusOf(h.Name).State
	scheduled := p.condition("PodScheduled")

	switch {
	case state.cannotPullImage():
		return fault.New(fault.Failure, passImage,
			"Kubernetes cannot pull the kraftctl image %s (%s)", h.Image, state.Waiting.Reason)
	case state.Terminated != nil:
		return fault.New(fault.Failure, passImage, "image %s cannot run 'kraftctl %s' (exit code %d)",
			h.Image, AgentCommand, state.Terminated.ExitCode)
	case state.cannotStart():
		return fmt.Errorf("container %s of pod %s cannot start: %s", h.Name, p.Metadata.Name, state.Waiting.Message)
	case scheduled.Status == "False" && (h.readsLostVolumes || waited >= releaseTimeout):
		return fmt.Errorf("the temporary pod %s cannot be scheduled: %s", p.Metadata.Name, scheduled.Message)
	case waited >= timeout:
		return fault.New(fault.Failure, "run 'kubectl get events', and look for volumes that failed to attach",
			"container %s of pod %s did not start within %s", h.Name, p.Metadata.Name, timeout)
	default:
		return nil
	}
}
