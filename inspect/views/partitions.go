package views

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file has the row functions of the views of topics and partitions. Each function passes
// the cells of a row to add in the order of the view's columns in table.go.

// topicRows adds a row for each topic. With a partition filter, it adds only the topics that
// have a matching partition.
func topicRows(img *image.Image, f *Filter, add func(...any)) {
	var p image.Partition // declared here so that it is not allocated for each partition
	isStateKnown := len(img.HiddenChanges()) == 0
	for _, topic := range selector.NewTopic(f.Topic).In(img) {
		var counts image.PartitionCounts
		minReplicas := math.MaxInt
		maxReplicas := 0
		hasMatch := false
		for p = range topic.Partitions() {
			counts.Add(&p)
			minReplicas = min(minReplicas, p.ReplicationFactor())
			maxReplicas = max(maxReplicas, p.ReplicationFactor())
			hasMatch = hasMatch || f.matchesPartition(topic.Name, &p)
		}
		if f.HasPartitionFilter() && !hasMatch {
			continue
		}

		replication := strconv.Itoa(maxReplicas)
		if minReplicas < maxReplicas {
			replication = fmt.Sprintf("%d-%d", minReplicas, maxReplicas)
		}
		configs := len(img.Configs[image.Resource{Type: image.TopicConfig, Name: topic.Name}])
		add(topic.Name, topic.ID.String(), counts.All, replication,
			cellIf(counts.Offline, isStateKnown), cellIf(counts.UnderReplicated, isStateKnown),
			cellIf(counts.Reassigning, isStateKnown), configs)
	}
}

// partitionRows adds a row for each partition that passes the filters.
func partitionRows(img *image.Image, f *Filter, add func(...any)) {
	// There can be millions of rows. To avoid allocations, all rows share p and row, the topic
	// name is stored in row once per topic, and the lists are passed as pointers into p.
	const columns = 14
	var p image.Partition
	row := make([]any, columns)
	isStateKnown := len(img.HiddenChanges()) == 0

	for _, topic := range selector.NewTopic(f.Topic).In(img) {
		row[0] = topic.Name
		for p = range topic.Partitions() {
			if !f.matchesPartition(topic.Name, &p) {
				continue
			}
			from, to, catchingUp := reassignmentCells(&p)
			copy(row[1:], []any{
				p.ID, cellIf(p.Leader, !p.Offline()), p.LeaderEpoch,
				&p.Replicas, &p.ISR, &p.ELR, &p.Adding, &p.Removing, f.partitionState(topic.Name, &p, isStateKnown),
				from, to, catchingUp, cellIf(&p.Directories, p.HasDirectories()),
			})
			add(row...)
		}
	}
}

// partitionState returns the abnormal conditions of p, or "ok". They follow "unknown" if a record
// that kraftctl cannot read may have changed p. The result is a string in an interface, so that the
// usual constant result needs no allocation.
func (f *Filter) partitionState(topic string, p *image.Partition, isKnown bool) any {
	var state []string
	if !isKnown {
		state = append(state, "unknown")
	}
	for i := range PartitionConditions {
		if f.hasCondition(&PartitionConditions[i], topic, p) {
			state = append(state, PartitionConditions[i].Name)
		}
	}

	if state == nil {
		return "ok"
	}
	return strings.Join(state, ",")
}

// reassignmentCells returns the replicas of p before and after its reassignment, and the new
// replicas that are not yet in sync. The cells are empty if p is not being reassigned.
func reassignmentCells(p *image.Partition) (from, to, catchingUp any) {
	if !p.Reassigning() {
		return nil, nil, nil
	}

	// During a reassignment, Replicas is the union of the old and the new replicas.
	return without(p.Replicas, p.Adding), without(p.Replicas, p.Removing), without(p.Adding, p.ISR)
}

// without returns a copy of list without the elements of other.
func without(list, other []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(list), func(n int32) bool { return slices.Contains(other, n) })
}
