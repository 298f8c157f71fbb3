package export

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file writes the commands that create topics.

const (
	// maxPartitionsPerRequest is the number of partitions that a controller creates in one
	// request (ReplicationControlManager.MAX_PARTITIONS_PER_BATCH).
	maxPartitionsPerRequest = 10_000
	// maxPartitionsPerReassignment limits the size of each kafka-reassign-partitions.sh call.
	maxPartitionsPerReassignment = 1000
)

// addTo writes the commands that create the topic, place its replicas and configure it.
func (t *topic) addTo(s *script) {
	name := t.Metadata.Name
	if t.Spec.Internal && !s.options.IncludeInternal {
		s.writeComment("skipped internal topic " + name + ", which brokers create automatically; " +
			"use --include-internal to create it")
		return
	}
	s.topicCount++

	subject := describeNamed("topic", name)
	if !t.hasConsecutivePartitions() {
		s.recordLoss(lostPartitionGaps, subject)
		return
	}
	if t.minReplicas() == 0 {
		s.recordLoss(lostPlacement, subject)
		return
	}
	if !s.options.FactorOnly && slices.ContainsFunc(t.Spec.Assignment, placement.isReassigning) {
		s.writeComment(subject + " was being reassigned and is created with its target replicas")
	}

	entity := entityTypes["topic"]
	settings := s.acceptedSettings(subject, entity, &t.Spec.configs)
	configArgs, deferred := splitTopicSettings(settings)
	s.createTopic(t, configArgs)
	s.alterConfigs(entity, name, deferred)
}

// createTopic writes the commands that create t and place its replicas. configArgs are the
// values for --config of kafka-topics.sh.
func (s *script) createTopic(t *topic, configArgs []string) {
	if s.options.FactorOnly {
		s.createWithFactor(t, t.Spec.ReplicationFactor, configArgs)
		return
	}

	if assignment, ok := t.replicaAssignment(); ok {
		s.writeCommand(kafkatool.CreateTopic(t.Metadata.Name, kafkatool.ByAssignment(assignment), configArgs))
		return
	}

	// --replica-assignment cannot express the placement, so the replicas are moved afterward.
	s.createWithFactor(t, t.minReplicas(), configArgs)
	s.reassignPartitions(t)
}

// splitTopicSettings returns the values for --config of kafka-topics.sh, and the settings
// that this tool would misread. Those must be applied afterward with kafka-configs.sh.
func splitTopicSettings(settings []setting) (configArgs []string, deferred []setting) {
	for _, config := range settings {
		if isSafeForTopicsTool(config.value) {
			configArgs = append(configArgs, config.key+"="+config.value)
		} else {
			deferred = append(deferred, config)
		}
	}
	return configArgs, deferred
}

// hasConsecutivePartitions reports whether the topic has partitions numbered 0 to n-1.
func (t *topic) hasConsecutivePartitions() bool {
	// The partitions are sorted and distinct, so it suffices to check the last one.
	last := len(t.Spec.Assignment) - 1
	return last >= 0 && int(t.Spec.Assignment[last].Partition) == last
}

// isSafeForTopicsTool reports whether kafka-topics.sh --config accepts value unchanged.
func isSafeForTopicsTool(value string) bool {
	if value == "" || len(value) >= maxCommandLength {
		return false
	}
	return isPlainValue(value) && !strings.Contains(value, "=")
}

// minReplicas returns the smallest number of target replicas of any partition. The topic
// must have at least one partition.
func (t *topic) minReplicas() int {
	fewest := math.MaxInt
	for _, partition := range t.Spec.Assignment {
		fewest = min(fewest, len(partition.targetReplicas()))
	}
	return fewest
}

// replicaAssignment returns the value for --replica-assignment, such as "1:2,2:3". The
// boolean is false if the partitions differ in their number of replicas, or if they do not
// fit in one request or one argument. The topic must have at least one partition.
func (t *topic) replicaAssignment() (string, bool) {
	partitions := t.Spec.Assignment
	if len(partitions) > maxPartitionsPerRequest {
		return "", false
	}

	factor := len(partitions[0].targetReplicas())
	var list []byte
	for i, partition := range partitions {
		replicas := partition.targetReplicas()
		if len(replicas) != factor {
			return "", false
		}
		if i > 0 {
			list = append(list, ',')
		}
		list = text.AppendNumbers(list, replicas, ":")
	}

	if len(list) > maxArgumentLength {
		return "", false
	}
	return string(list), true
}

// createWithFactor writes the commands that create t with the given replication factor,
// and leaves the placement to the cluster. A large topic is created in several steps.
func (s *script) createWithFactor(t *topic, factor int, configArgs []string) {
	total := t.Spec.Partitions
	count := min(total, maxPartitionsPerRequest)
	s.writeCommand(kafkatool.CreateTopic(t.Metadata.Name, kafkatool.ByFactor(count, factor), configArgs))

	if count < total {
		s.writeComment("A controller creates at most " + strconv.Itoa(maxPartitionsPerRequest) +
			" partitions per request. If you rerun these commands, skip those that succeeded.")
	}
	for count < total {
		count = min(total, count+maxPartitionsPerRequest)
		s.writeCommand(kafkatool.GrowTopic(t.Metadata.Name, count))
	}
}

// reassignPartitions writes the commands that move the replicas of t to their original brokers.
func (s *script) reassignPartitions(t *topic) {
	for partitions := range slices.Chunk(t.Spec.Assignment, maxPartitionsPerReassignment) {
		var moves []kafkatool.Partition
		for _, partition := range partitions {
			moves = append(moves, kafkatool.Partition{
				Topic:     t.Metadata.Name,
				Partition: partition.Partition,
				Replicas:  partition.targetReplicas(),
			})
		}
		s.writeCommand(kafkatool.MoveReplicas(moves))
	}
}
