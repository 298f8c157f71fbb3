package kafkatool

import (
	"slices"
	"strconv"
)

// A Placement holds the arguments of kafka-topics.sh that determine the replicas of a new topic.
type Placement []string

// ByAssignment places the replicas on the brokers in a list such as "1:2,2:3".
func ByAssignment(list string) Placement { return Placement{"--replica-assignment", list} }

// ByFactor leaves the choice of the brokers to the cluster.
func ByFactor(partitions, replicationFactor int) Placement {
	return Placement{"--partitions", strconv.Itoa(partitions), "--replication-factor", strconv.Itoa(replicationFactor)}
}

// CreateTopic returns the call that creates a topic unless it exists. Each of configs is KEY=VALUE.
func CreateTopic(name string, placement Placement, configs []string) Call {
	args := slices.Concat([]string{"--create", "--if-not-exists", "--topic", name}, []string(placement))
	for _, config := range configs {
		args = append(args, "--config", config)
	}
	return Call{tool: topicsTool, Args: args}
}

// GrowTopic returns the call that increases the number of a topic's partitions to total.
func GrowTopic(name string, total int) Call {
	args := []string{"--alter", "--if-exists", "--topic", name, "--partitions", strconv.Itoa(total)}
	return Call{tool: topicsTool, Args: args}
}
