package kafkatool

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// A GroupReset moves a group to the end of some partitions of one topic.
type GroupReset struct {
	Group      string
	IsShare    bool // a share group (KIP-932) rather than a consumer group
	Topic      string
	Partitions []int32
	EndOffset  int64 // the same for all of Partitions
}

// ResetGroup returns the command that carries out reset. It returns no command for a group whose
// name would not survive being printed and pasted.
func (c Connection) ResetGroup(reset GroupReset) finding.Command {
	if text.Escape(reset.Group) != reset.Group {
		return finding.Command{}
	}

	tool := "kafka-consumer-groups.sh"
	target := []string{"--to-offset", fmt.Sprint(reset.EndOffset)}
	if reset.IsShare { // not every version of this tool has --to-offset
		tool = "kafka-share-groups.sh"
		target = []string{"--to-latest"}
		if reset.EndOffset == 0 {
			target = []string{"--to-earliest"}
		}
	}

	// Clients choose the names of their groups, so a name can look like a flag.
	partitions := strings.Join(text.Strings(reset.Partitions), ",")
	return c.command(tool, "--reset-offsets", "--group="+reset.Group, "--topic="+reset.Topic+":"+partitions).
		With(target...).With("--execute")
}

// Consume returns the command that prints the records of a partition from offset on.
func (c Connection) Consume(partition Partition, offset int64) finding.Command {
	return finding.NewCommand("kafka-console-consumer.sh", c.flags("--consumer.config")...).
		With(partition.flags()...).With("--offset", fmt.Sprint(offset), "--timeout-ms", "10000")
}

// AbortTransaction returns the command that aborts the transaction that begins at startOffset.
func (c Connection) AbortTransaction(partition Partition, startOffset int64) finding.Command {
	return c.command("kafka-transactions.sh", "abort").With(partition.flags()...).
		With("--start-offset", fmt.Sprint(startOffset))
}

// TerminateTransaction returns the command that makes the coordinator end a producer's transaction.
func (c Connection) TerminateTransaction(transactionalID string) finding.Command {
	return c.command("kafka-transactions.sh", "forceTerminateTransaction", "--transactionalId", transactionalID)
}
