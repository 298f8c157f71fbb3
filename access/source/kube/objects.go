// This file declares the few fields of the Kubernetes API (core/v1 and apps/v1) that kraftctl
// uses. The official types would add more to the binary than all other dependencies together.

package kube

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

type objectMeta struct {
	Name        string            `json:"name"`
	Namespace   string            `json:"namespace,omitempty"`
	UID         string            `json:"uid,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`

	CreationTimestamp time.Time `json:"creationTimestamp,omitzero"`

	// DeletionTimestamp is set while the object is terminating. For a pod, it is the end of
	// the grace period.
	DeletionTimestamp *time.Time `json:"deletionTimestamp,omitempty"`
}

type pod struct {
	Metadata objectMeta `json:"metadata"`
	Spec     podSpec    `json:"spec"`
	Status   podStatus  `json:"status"`

	// raw is the complete object.
	raw json.RawMessage
}

// UnmarshalJSON decodes the declared fields, and keeps the complete object in p.raw.
func (p *pod) UnmarshalJSON(data []byte) error {
	type fields pod // has no UnmarshalJSON method, which prevents infinite recursion
	p.raw = slices.Clone(data)
	return json.Unmarshal(data, (*fields)(p))
}

// newPod returns a pod that exists only in kraftctl.
func newPod(metadata objectMeta, spec map[string]any) (*pod, error) {
	// Encode and decode the pod, which also fills in its raw field.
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

type podSpec struct {
	InitContainers      []container     `json:"initContainers"`
	Containers          []container     `json:"containers"`
	EphemeralContainers []container     `json:"ephemeralContainers"`
	Volumes             []volume        `json:"volumes"`
	SecurityContext     securityContext `json:"securityContext"`
	NodeName            string          `json:"nodeName"`
	Subdomain           string          `json:"subdomain"`
}

type container struct {
	Name            string          `json:"name"`
	Image           string          `json:"image"`
	Command         []string        `json:"command"`
	Args            []string        `json:"args"`
	Env             []variable      `json:"env"`
	Ports           []containerPort `json:"ports"`
	VolumeMounts    []volumeMount   `json:"volumeMounts"`
	SecurityContext securityContext `json:"securityContext"`
	StartupProbe    probe           `json:"startupProbe"`
	ReadinessProbe  probe           `json:"readinessProbe"`
	LivenessProbe   probe           `json:"livenessProbe"`
}

type containerPort struct {
	Name          string `json:"name"`
	ContainerPort int    `json:"containerPort"`
}

// variable is an environment variable of a container.
type variable struct {
	Name      string `json:"name"`
	Value     string `json:"value"`
	ValueFrom struct {
		FieldRef struct {
			FieldPath string `json:"fieldPath"`
		} `json:"fieldRef"`
		ConfigMapKeyRef struct {
			Name string `json:"name"`
			Key  string `json:"key"`
		} `json:"configMapKeyRef"`
	} `json:"valueFrom"`
}

type probe struct {
	Exec struct {
		Command []string `json:"command"`
	} `json:"exec"`
}

type securityContext struct {
	RunAsUser  *int64 `json:"runAsUser"`
	RunAsGroup *int64 `json:"runAsGroup"`
	FSGroup    *int64 `json:"fsGroup"` // only for a pod
}

type volumeMount struct {
	Name        string `json:"name"`
	MountPath   string `json:"mountPath"`
	SubPath     string `json:"subPath,omitempty"`
	SubPathExpr string `json:"subPathExpr,omitempty"`
	ReadOnly    bool   `json:"readOnly,omitempty"`
}

type volume struct {
	Name                  string       `json:"name"`
	PersistentVolumeClaim *claimSource `json:"persistentVolumeClaim,omitempty"`
	ConfigMap             *reference   `json:"configMap,omitempty"`
}

type claimSource struct {
	ClaimName string `json:"claimName"`
	ReadOnly  bool   `json:"readOnly,omitempty"`
}

// reference names another object in the same namespace.
type reference struct {
	Name string `json:"name"`
}

type podStatus struct {
	Phase      string         `json:"phase"`
	PodIP      string         `json:"podIP"`
	HostIP     string         `json:"hostIP"`
	Conditions []podCondition `json:"conditions"`

	InitContainerStatuses      []containerStatus `json:"initContainerStatuses"`
	ContainerStatuses          []containerStatus `json:"containerStatuses"`
	EphemeralContainerStatuses []containerStatus `json:"ephemeralContainerStatuses"`
}

type podCondition struct {
	Type    string `json:"type"`
	Status  string `json:"status"` // "True", "False" or "Unknown"
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

type containerStatus struct {
	Name      string         `json:"name"`
	Ready     bool           `json:"ready"`
	State     containerState `json:"state"`
	LastState containerState `json:"lastState"`
}

// containerState has at most one field that is not nil.
type containerState struct {
	Waiting    *stateDetails `json:"waiting"`
	Running    *stateDetails `json:"running"`
	Terminated *stateDetails `json:"terminated"`
}

// cannotPullImage reports whether the container is waiting for a reason such as
// ErrImagePull, ImagePullBackOff or InvalidImageName.
func (s containerState) cannotPullImage() bool {
	return s.Waiting != nil && strings.Contains(s.Waiting.Reason, "Image")
}

// cannotStart reports whether the container is waiting for a reason such as
// CreateContainerConfigError.
func (s containerState) cannotStart() bool {
	return s.Waiting != nil && strings.HasSuffix(s.Waiting.Reason, "Error")
}

// stateDetails combines the fields of the waiting, running and terminated states.
type stateDetails struct {
	Reason    string    `json:"reason"`
	Message   string    `json:"message"`
	ExitCode  int       `json:"exitCode"`
	StartedAt time.Time `json:"startedAt"`
}

// statusOf returns the status of a container. It is zero if the kubelet has not reported one.
func (p *pod) statusOf(containerName string) containerStatus {
	statuses := slices.Concat(
		p.Status.InitContainerStatuses, p.Status.ContainerStatuses, p.Status.EphemeralContainerStatuses)
	for _, status := range statuses {
		if status.Name == containerName {
			return status
		}
	}
	return containerStatus{}
}

// condition returns the condition of a type, such as "Ready". It is zero if there is none.
func (p *pod) condition(conditionType string) podCondition {
	for _, condition := range p.Status.Conditions {
		if condition.Type == conditionType {
			return condition
		}
	}
	return podCondition{}
}

// volume returns the named volume. It is zero if there is none.
func (p *pod) volume(name string) volume {
	for _, v := range p.Spec.Volumes {
		if v.Name == name {
			return v
		}
	}
	return volume{}
}

// isClaim reports whether a mount refers to a PersistentVolumeClaim.
func (p *pod) isClaim(mount volumeMount) bool {
	return p.volume(mount.Name).PersistentVolumeClaim != nil
}

// keyedField matches a field path such as metadata.labels['app'], and captures the name of
// the map and the key.
var keyedField = text.LazyRegexp(`^metadata\.(labels|annotations)\['(.+)'\]$`)

// field returns the value of a field of the downward API, or "" if it is not known.
func (p *pod) field(fieldPath string) string {
	if match := keyedField().FindStringSubmatch(fieldPath); match != nil {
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

type statefulSet struct {
	Metadata objectMeta `json:"metadata"`
	Spec     struct {
		Replicas    int    `json:"replicas"`
		ServiceName string `json:"serviceName"`
		Ordinals    struct {
			Start int `json:"start"`
		} `json:"ordinals"`
		Selector struct {
			MatchLabels map[string]string `json:"matchLabels"`
		} `json:"selector"`
		Template             json.RawMessage `json:"template"`
		VolumeClaimTemplates []struct {
			Spec     json.RawMessage `json:"spec"`
			Metadata objectMeta      `json:"metadata"`
		} `json:"volumeClaimTemplates"`
		ClaimRetention struct {
			WhenScaled string `json:"whenScaled"`
		} `json:"persistentVolumeClaimRetentionPolicy"`
	} `json:"spec"`

	// raw is the complete object.
	raw json.RawMessage
}

// UnmarshalJSON decodes the declared fields, and keeps the complete object in s.raw.
func (s *statefulSet) UnmarshalJSON(data []byte) error {
	type fields statefulSet // has no UnmarshalJSON method, which prevents infinite recursion
	s.raw = slices.Clone(data)
	return json.Unmarshal(data, (*fields)(s))
}

// claim is a PersistentVolumeClaim.
type claim struct {
	Metadata objectMeta `json:"metadata"`
	Spec     struct {
		VolumeName    string     `json:"volumeName"`
		DataSource    *reference `json:"dataSource"`
		DataSourceRef *reference `json:"dataSourceRef"`

		StorageClassName string `json:"storageClassName"`
	} `json:"spec"`
	Status struct {
		Phase string `json:"phase"` // "Pending", "Bound" or "Lost"
	} `json:"status"`
}

// claimsByName indexes claims. The result is never nil.
func claimsByName(claims []*claim) map[string]*claim {
	byName := map[string]*claim{}
	for _, c := range claims {
		byName[c.Metadata.Name] = c
	}
	return byName
}

// isMountable reports whether the claim is bound to a volume and is not being deleted.
func (c *claim) isMountable() bool {
	return c.Status.Phase == "Bound" && c.Metadata.DeletionTimestamp == nil
}

// mayBindToData reports whether a pending claim refers to an existing volume or to a snapshot.
func (c *claim) mayBindToData() bool {
	return c.Status.Phase == "Pending" && (c.Spec.VolumeName != "" || c.hasDataSource())
}

// hasDataSource reports whether the claim's volume starts as a copy of a snapshot or a claim.
func (c *claim) hasDataSource() bool {
	return c.Spec.DataSource != nil || c.Spec.DataSourceRef != nil
}

type configMap struct {
	Metadata objectMeta        `json:"metadata"`
	Data     map[string]string `json:"data"`
}

type service struct {
	Metadata objectMeta     `json:"metadata"`
	Spec     map[string]any `json:"spec"`
}

type event struct {
	Reason        string    `json:"reason"`
	Message       string    `json:"message"`
	LastTimestamp time.Time `json:"lastTimestamp"`
}
