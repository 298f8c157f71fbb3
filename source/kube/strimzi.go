// This file reads the custom resources that define a Strimzi cluster.

package kube

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

// These labels and annotations are part of Strimzi's API.
const (
	// strimziClusterLabel names the Kafka resource to which a pool, a pod or a claim belongs.
	strimziClusterLabel = "strimzi.io/cluster"
	// strimziNameLabel is CLUSTER-kafka on the objects of the Kafka nodes.
	strimziNameLabel = "strimzi.io/name"
	// strimziPoolLabel names the KafkaNodePool of a pod or a claim.
	strimziPoolLabel = "strimzi.io/pool-name"
	// strimziControllerLabel is "true" or "false" on each pod.
	strimziControllerLabel = "strimzi.io/controller-role"
)

// The resources are qualified with their group, because other operators also define a Kafka.
const (
	kafkaResources  = podstatus.KafkaResources
	poolResources   = "kafkanodepools.kafka.strimzi.io"
	podSetResources = podstatus.PodSetResources
)

// StrimziCluster holds the custom resources from which the Strimzi operator creates the nodes
// of a cluster. A user may be allowed to read the pods but not these resources, so each of them
// can be unknown.
type StrimziCluster struct {
	Name string // the name of the Kafka resource

	// Kafka is nil if the resource does not exist, or if KafkaErr says why it is unknown.
	Kafka    *StrimziResource
	KafkaErr error

	// Pools are the cluster's KafkaNodePools. They are unknown if PoolsErr is set.
	Pools    []*StrimziResource
	PoolsErr error

	// These are set by [Workload.ReadStrimziObjects].
	services    []*service
	podSets     []*StrimziResource // only if a pod is missing
	orphanPools []*StrimziResource

	hasPlannedRestart bool // set by [Workload.ReadRestarts]
}

// StrimziResource is a Kafka, a KafkaNodePool or a StrimziPodSet.
type StrimziResource struct {
	Name        string
	Annotations map[string]string
	Conditions  []StrimziCondition

	// ClusterID is status.clusterId. A pool has it at once, but a Kafka only after it has run.
	ClusterID string

	// The status describes an earlier spec while ObservedGeneration is less than Generation.
	Generation         int64
	ObservedGeneration int64

	// NodeIDs (status.nodeIds) and Roles (spec.roles) are set only for a pool. NodeIDs is nil
	// until the operator has assigned them.
	NodeIDs []int32
	Roles   []string

	// Raw is the complete object. It may contain secrets.
	Raw json.RawMessage

	replicas int             // only for a pool
	storage  strimziStorage  // only for a pool
	template strimziTemplate // the user's additions to the pods

	kafka           strimziKafkaSpec // only for a Kafka
	metadataVersion string           // status.kafkaMetadataVersion of a Kafka
	appliedRoles    []string         // status.roles of a pool
	clusterLabel    string           // only for a pool

	// changed is the last write by a manager of the spec, or else the time of the creation.
	changed time.Time
}

// strimziKafkaSpec is spec.kafka of a Kafka resource.
type strimziKafkaSpec struct {
	Version   string          `json:"version"`
	Template  strimziTemplate `json:"template"`
	Listeners []struct {
		Name string `json:"name"`
		Type string `json:"type"`
	} `json:"listeners"`
}

// StrimziCondition is an entry of status.conditions. Secrets in its message are hidden.
type StrimziCondition struct {
	Type    string `json:"type"`   // such as Ready, NotReady, Warning or ReconciliationPaused
	Status  string `json:"status"` // "True", "False" or "Unknown"
	Reason  string `json:"reason"` // such as InvalidResourceException
	Message string `json:"message"`

	LastTransitionTime string `json:"lastTransitionTime"`
}

// wrappedException matches the class name with which the message of a wrapping exception starts.
var wrappedException = text.LazyRegexp(`^(?:\w+\.)+(?:\w+\$)*(\w+): `)

// normalize gives a condition the same form, whichever step of the operator wrote it.
func (c *StrimziCondition) normalize() {
	if c.Status == "true" { // in a StrimziPodSet
		c.Status = "True"
	}
	for c.Reason == "CompletionException" {
		match := wrappedException().FindStringSubmatch(c.Message)
		if match == nil {
			break
		}
		c.Reason = match[1]
		c.Message = strings.TrimPrefix(c.Message, match[0])
	}

	// The Kubernetes client appends a dump of the response, which repeats the message.
	if summary, _, _ := strings.Cut(c.Message, " Received status: Status("); strings.Contains(summary, "Message: ") {
		c.Message = summary
	}

	// The message about a rejected setting quotes its value.
	c.Message = release.HideSecrets(c.Message)
}

// strimziStorage is the storage of a pool, or one of its JBOD volumes.
type strimziStorage struct {
	Type     string            `json:"type"` // "persistent-claim", "ephemeral" or "jbod"
	ID       int               `json:"id"`
	Size     string            `json:"size"`
	Class    string            `json:"class"`
	Selector map[string]string `json:"selector"`
	Volumes  []strimziStorage  `json:"volumes"`
}

// strimziTemplate has the fields that the operator copies to a pod and to Kafka's container.
type strimziTemplate struct {
	Pod            map[string]any `json:"pod"`
	KafkaContainer map[string]any `json:"kafkaContainer"`
}

// UnmarshalJSON decodes a resource as the API server returns it.
func (r *StrimziResource) UnmarshalJSON(data []byte) error {
	var object struct {
		Metadata struct {
			objectMeta
			Generation    int64 `json:"generation"`
			ManagedFields []struct {
				Time   time.Time                  `json:"time"`
				Fields map[string]json.RawMessage `json:"fieldsV1"`
			} `json:"managedFields"`
		} `json:"metadata"`
		Spec struct {
			Replicas int               `json:"replicas"`
			Roles    []string          `json:"roles"`
			Storage  strimziStorage    `json:"storage"`
			Template strimziTemplate   `json:"template"`
			Kafka    *strimziKafkaSpec `json:"kafka"`
		} `json:"spec"`
		Status struct {
			Conditions         []StrimziCondition `json:"conditions"`
			ClusterID          string             `json:"clusterId"`
			ObservedGeneration int64              `json:"observedGeneration"`
			NodeIDs            []int32            `json:"nodeIds"`
			Roles              []string           `json:"roles"`
			MetadataVersion    string             `json:"kafkaMetadataVersion"`
		} `json:"status"`
	}
	if err := json.Unmarshal(data, &object); err != nil {
		return err
	}

	*r = StrimziResource{
		Name:               object.Metadata.Name,
		Annotations:        object.Metadata.Annotations,
		Conditions:         object.Status.Conditions,
		ClusterID:          object.Status.ClusterID,
		Generation:         object.Metadata.Generation,
		ObservedGeneration: object.Status.ObservedGeneration,
		NodeIDs:            object.Status.NodeIDs,
		Roles:              object.Spec.Roles,
		Raw:                slices.Clone(data),
		replicas:           object.Spec.Replicas,
		storage:            object.Spec.Storage,
		template:           object.Spec.Template,
		metadataVersion:    object.Status.MetadataVersion,
		appliedRoles:       object.Status.Roles,
		clusterLabel:       object.Metadata.Labels[strimziClusterLabel],
		changed:            object.Metadata.CreationTimestamp,
	}
	if kafka := object.Spec.Kafka; kafka != nil {
		r.template = kafka.Template
		r.kafka = *kafka
	}
	for _, write := range object.Metadata.ManagedFields {
		if write.Fields["f:spec"] != nil && write.Time.After(r.changed) {
			r.changed = write.Time
		}
	}

	for i := range r.Conditions {
		r.Conditions[i].normalize()
	}
	return nil
}

// Condition returns the first condition of a type, such as "NotReady", whose status is "True".
func (r *StrimziResource) Condition(conditionType string) (StrimziCondition, bool) {
	for _, condition := range r.Conditions {
		if condition.Type == conditionType && condition.Status == "True" {
			return condition, true
		}
	}
	return StrimziCondition{}, false
}

// readStrimziCluster reads the Kafka resource with the given name, and its pools.
func (c *Client) readStrimziCluster(ctx context.Context, namespace, name string) *StrimziCluster {
	cluster := &StrimziCluster{Name: name}
	selector := "--selector=" + strimziClusterLabel + "=" + name
	const withTimes = "--show-managed-fields=true"

	var group sync.WaitGroup
	group.Go(func() {
		cluster.Kafka, cluster.KafkaErr = getOne[StrimziResource](ctx, c, namespace, kafkaResources, name, withTimes)
	})
	cluster.Pools, cluster.PoolsErr = getAll[StrimziResource](ctx, c, namespace, poolResources, selector, withTimes)
	group.Wait()
	return cluster
}

// pool returns the named pool, or nil if it does not exist or is unknown.
func (s *StrimziCluster) pool(name string) *StrimziResource {
	for _, pool := range s.Pools {
		if pool.Name == name {
			return pool
		}
	}
	return nil
}
