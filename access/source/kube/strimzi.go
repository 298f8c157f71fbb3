// This file reads the custom resources that define a Strimzi cluster.

package kube

import (
	"context"
	"encoding/json"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/kraft/release"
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
}

// StrimziResource is a Kafka or a KafkaNodePool.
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
}

// StrimziCondition is an entry of status.conditions. Secrets in its message are hidden.
type StrimziCondition struct {
	Type    string `json:"type"`   // such as Ready, NotReady, Warning or ReconciliationPaused
	Status  string `json:"status"` // "True", "False" or "Unknown"
	Reason  string `json:"reason"` // such as InvalidResourceException
	Message string `json:"message"`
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
			Generation int64 `json:"generation"`
		} `json:"metadata"`
		Spec struct {
			Replicas int             `json:"replicas"`
			Roles    []string        `json:"roles"`
			Storage  strimziStorage  `json:"storage"`
			Template strimziTemplate `json:"template"`
			Kafka    *struct {
				Template strimziTemplate `json:"template"`
			} `json:"kafka"`
		} `json:"spec"`
		Status struct {
			Conditions         []StrimziCondition `json:"conditions"`
			ClusterID          string             `json:"clusterId"`
			ObservedGeneration int64              `json:"observedGeneration"`
			NodeIDs            []int32            `json:"nodeIds"`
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
	}
	if kafka := object.Spec.Kafka; kafka != nil {
		r.template = kafka.Template
	}

	// The message about a rejected setting quotes its value.
	for i := range r.Conditions {
		r.Conditions[i].Message = release.HideSecrets(r.Conditions[i].Message)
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

	var group sync.WaitGroup
	group.Go(func() {
		cluster.Kafka, cluster.KafkaErr = getOne[StrimziResource](ctx, c, namespace, kafkaResources, name)
	})
	cluster.Pools, cluster.PoolsErr = getAll[StrimziResource](ctx, c, namespace, poolResources, selector)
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
