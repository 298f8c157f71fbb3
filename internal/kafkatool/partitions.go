package kafkatool

import (
	"encoding/json"
	"fmt"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// Partition is a partition in the JSON input of a tool. Only a reassignment needs the replicas.
type Partition struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas,omitempty"`
}

// String returns the name of the partition, such as "orders-0".
func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// flags returns the flags that select p in a tool that works on one partition.
func (p Partition) flags() []string {
	return []string{"--topic", p.Topic, "--partition", fmt.Sprint(p.Partition)}
}

// ElectUnclean returns the command that runs an unclean leader election for partitions.
func (c Connection) ElectUnclean(partitions []Partition) finding.Command {
	return c.elect("unclean", partitions)
}

// ElectPreferred returns the command that runs a preferred leader election for partitions.
func (c Connection) ElectPreferred(partitions []Partition) finding.Command {
	return c.elect("preferred", partitions)
}

func (c Connection) elect(electionType string, partitions []Partition) finding.Command {
	withoutReplicas := make([]Partition, len(partitions))
	for i, p := range partitions {
		withoutReplicas[i] = Partition{Topic: p.Topic, Partition: p.Partition}
	}

	elect := finding.NewCommand("kafka-leader-election.sh", "--election-type", electionType).
		With(c.flags("--admin.config")...).With("--path-to-json-file", "/dev/stdin")
	return finding.PrintLine(encodeJSON(map[string]any{"partitions": withoutReplicas})).PipeTo(elect)
}

// Reassign returns the command that assigns the given replicas to their partitions. The command
// fails while another reassignment is in progress.
func (c Connection) Reassign(moves []Partition) finding.Command {
	return c.reassignment(moves, "--execute")
}

// ReassignAdditional is like [Connection.Reassign], but works alongside other reassignments.
func (c Connection) ReassignAdditional(moves []Partition) finding.Command {
	return c.reassignment(moves, "--execute", "--additional")
}

// MoveReplicas is [Connection.ReassignAdditional] for a script.
func MoveReplicas(moves []Partition) Call {
	return Call{
		tool:  reassignTool,
		input: encodeReassignment(moves),
		Args:  []string{"--reassignment-json-file", "/dev/stdin", "--execute", "--additional"},
	}
}

// CancelReassignment returns the command that cancels the reassignment of partitions. It preserves
// the throttles: an attempt to clear them on a dead broker would block for a minute and then fail.
func (c Connection) CancelReassignment(partitions []Partition) finding.Command {
	return c.reassignment(partitions, "--cancel", "--preserve-throttles")
}

func (c Connection) reassignment(partitions []Partition, action ...string) finding.Command {
	reassign := finding.NewCommand(reassignTool, action...).
		With(c.flags(commandConfigFlag)...).With("--reassignment-json-file", "/dev/stdin")
	return finding.PrintLine(encodeReassignment(partitions)).PipeTo(reassign)
}

// encodeReassignment returns the input of kafka-reassign-partitions.sh.
func encodeReassignment(partitions []Partition) string {
	type plan struct {
		Version    int         `json:"version"`
		Partitions []Partition `json:"partitions"`
	}
	return encodeJSON(plan{Version: 1, Partitions: partitions})
}

func encodeJSON(value any) string {
	encoded, _ := json.Marshal(value) //nolint:errcheck // strings and integers can always be encoded
	return string(encoded)
}
