//go:build conformance

package conformance

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file contains the administrative requests with which tests create topics, move
// replicas and set dynamic configs.

// newCreateTopicRequest returns a request for a topic with one partition for each list of
// replicas.
func newCreateTopicRequest(name string, configs map[string]string, replicas ...[]int32) *kmsg.CreateTopicsRequest {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic = name

	// Both counts must be -1 when the assignment is explicit.
	topic.NumPartitions = -1
	topic.ReplicationFactor = -1
	for i, list := range replicas {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: list})
	}
	for key, value := range configs {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}

	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	return request
}

// createAssignedTopic creates a topic with one partition for each list of replicas. It
// retries until the topic exists.
func createAssignedTopic(t *testing.T, client *kgo.Client, name string, configs map[string]string,
	replicas ...[]int32,
) {
	t.Helper()
	eventually(t, "topic "+name+" is created", func() error {
		response, err := newCreateTopicRequest(name, configs, replicas...).RequestWith(requestContext(t), client)
		if err != nil {
			return err
		}
		if response.Topics[0].ErrorCode == kerr.TopicAlreadyExists.Code {
			return nil // an earlier attempt can succeed although it returns an error
		}
		return responseError(response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage)
	})
}

// reassignPartition starts moving a partition to the given replicas.
func reassignPartition(t *testing.T, client *kgo.Client, topic string, partition int32, replicas ...int32) {
	t.Helper()
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.Topics = append(request.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{
		Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{
			Partition: partition,
			Replicas:  replicas,
		}},
	})

	response, err := request.RequestWith(requestContext(t), client)
	if err == nil {
		err = responseError(response.Topics[0].Partitions[0].ErrorCode, response.Topics[0].Partitions[0].ErrorMessage)
	}
	if err != nil {
		t.Fatalf("reassignment of %s: %v", topic, err)
	}
}

// setConfigs sets dynamic configs of a resource. For brokers, the name "" selects the
// cluster-wide default.
func setConfigs(t *testing.T, client *kgo.Client, kind kmsg.ConfigResourceType, name string,
	configs map[string]string,
) {
	t.Helper()
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kind, ResourceName: name}
	for key, value := range configs {
		resource.Configs = append(resource.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}

	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, resource)

	response, err := request.RequestWith(requestContext(t), client)
	if err == nil {
		err = responseError(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
	}
	if err != nil {
		t.Fatalf("configurations of %v %q: %v", kind, name, err)
	}
}

// responseError converts the error code and optional message of a response to an error. It
// returns nil for code 0.
func responseError(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err != nil && message != nil {
		return fmt.Errorf("%w: %s", err, *message)
	}
	return err
}
