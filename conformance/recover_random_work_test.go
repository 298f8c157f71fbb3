//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file is the part of the operator that does the remaining work which recover verify lists. The
// ledger stands in for what the operator knows about the cluster before the disaster.

// finishRecovery runs recover verify and does the work, until the recovery is complete.
func (c *randomCluster) finishRecovery(t *testing.T, verify []string, r nodeReturn) {
	t.Helper()
	c.await(t, "the remaining work is done", func() error {
		c.restartStoppedNodes(t, r, c.nodes)
		verified := c.runRecover(t, append(slices.Clip(verify), "--wait", "5s")...)
		switch {
		case len(r.nodes) > 0 && c.cureReturnedNodes(t, r, verified):
			return fmt.Errorf("recover verify still reports returned nodes: %v", verified.commandResult)
		case verified.Verdict == "pending":
			return fmt.Errorf("recover verify ended with %v", verified.commandResult)
		case verified.code != exitOK:
			c.errorf(t, "recover verify failed with %v", verified.commandResult)
			return nil
		case c.doWork(t, verified):
			return fmt.Errorf("recover verify still lists work: %v", verified.NextSteps)
		case verified.Verdict != "complete":
			return fmt.Errorf("the operator cannot do the remaining work: %v", verified.commandResult)
		default:
			return nil
		}
	})
}

// doWork reports whether there was anything to do. It does not repeat lost metadata changes, because the
// judge compares those with the plan.
func (c *randomCluster) doWork(t *testing.T, verified recoverOutput) (hasWorked bool) {
	t.Helper()
	for _, step := range verified.NextSteps.Steps() {
		var err error
		switch line := step.Command.String(); {
		case strings.Contains(step.Text, "replication factors"):
			err = c.restoreReplicas(t, c.partitionsNamedIn(t, step.Text))
		case strings.HasPrefix(step.Text, "Compaction is still suspended"):
			err = c.restoreConfigs(t, c.partitionsNamedIn(t, step.Text), "compaction",
				"cleanup.policy", "min.compaction.lag.ms", "max.compaction.lag.ms")
		case strings.Contains(step.Text, "retention"):
			err = c.restoreConfigs(t, c.partitionsNamedIn(t, step.Text), "retention", "retention.bytes", "retention.ms")
		case strings.Contains(line, "unclean.leader.election.enable=true"):
			c.decided("resumed unclean elections")
			c.paste(t, line).mustSucceed(t, line)
		case strings.HasPrefix(line, "kafka-consumer-groups.sh"):
			err = c.resetGroup(t, step.Command)
		case strings.HasPrefix(line, "kraftctl quorum add-controller"), strings.HasPrefix(line, "kafka-features.sh"):
			c.paste(t, line).mustSucceed(t, line)
		case strings.Contains(step.Text, "new transactional.id"):
			c.result.isNewIDAdvised = true // only a later write shows whether the step applies
			continue
		default:
			continue
		}
		if !errors.Is(err, errNoCandidate) {
			c.logf(t, "followed %q: error %v", step.Text, err)
			hasWorked = true
		}
	}

	for _, f := range verified.Findings {
		if f.Rule == "hanging-transaction" {
			err := c.endTransaction(t, f)
			c.logf(t, "followed %q: error %v", f.Fix, err)
			if errors.Is(err, kerr.InvalidProducerEpoch) {
				c.errorf(t, "Kafka has rejected the steps of %q: %v", f.Fix, err)
			}
			hasWorked = true
		}
	}
	return hasWorked
}

// partitionsNamedIn returns the partitions of the topics that follow the colon of a step.
func (c *randomCluster) partitionsNamedIn(t *testing.T, step string) []partitionView {
	t.Helper()
	_, list, _ := strings.Cut(step, ":")
	words := strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(" ,.=", r) })
	var views []partitionView
	c.await(t, "the brokers agree", func() (err error) {
		views, err = c.describe(t)
		return err
	})
	return sliceutil.Filter(views, func(p partitionView) bool { return slices.Contains(words, p.topic) })
}

// restoreReplicas adds replicas to the partitions that have fewer than before the disaster.
func (c *randomCluster) restoreReplicas(t *testing.T, partitions []partitionView) error {
	t.Helper()
	var request kadm.AlterPartitionAssignmentsReq
	for _, p := range partitions {
		factor := replicationFactor
		if topic := c.ledger.topics[p.topic]; topic.id == p.topicID {
			factor = topic.factor
		}
		if len(p.replicas) < factor {
			isReplica := func(id int32) bool { return slices.Contains(p.replicas, id) }
			others := sliceutil.Reject(brokerNodeIDs(c.brokers), isReplica)
			request.Assign(p.topic, p.index, slices.Concat(p.replicas, others)[:factor])
		}
	}
	if len(request) == 0 {
		return errNoCandidate
	}

	c.decided("added replicas")
	ctx, client := c.client(t)
	defer client.Close()
	responses, err := kadm.NewClient(client).AlterPartitionAssignments(ctx, request)
	return errors.Join(err, responses.Error())
}

// restoreConfigs gives the topics of the partitions the settings that they had before the disaster.
// keys are the settings of what the recovery has suspended. Those that a topic did not have are deleted.
func (c *randomCluster) restoreConfigs(t *testing.T, partitions []partitionView, what string, keys ...string) error {
	t.Helper()
	if len(partitions) == 0 {
		return errNoCandidate
	}

	c.decided("resumed " + what)
	ctx, client := c.client(t)
	defer client.Close()
	var failures []error
	for _, p := range sliceutil.Filter(partitions, func(p partitionView) bool { return p.index == 0 }) {
		var configs map[string]string
		if topic := c.ledger.topics[p.topic]; topic.id == p.topicID {
			configs = topic.configs
		}
		var changes []kadm.AlterConfig
		for _, key := range keys {
			if configs[key] == "" {
				changes = append(changes, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: key})
			}
		}
		for name, value := range configs {
			changes = append(changes, kadm.AlterConfig{Name: name, Value: &value})
		}

		responses, err := kadm.NewClient(client).AlterTopicConfigs(ctx, changes, p.topic)
		if err == nil {
			err = responses[0].Err
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// resetGroup has the effect of a printed kafka-consumer-groups.sh command, without the cost of a JVM.
// TestClientsAfterRecovery runs the tool.
func (c *randomCluster) resetGroup(t *testing.T, command finding.Command) error {
	t.Helper()
	c.decided("reset the group")
	topic, indexes, _ := strings.Cut(flagValue(command, "--topic"), ":")
	offset := mustParseInt(t, flagValue(command, "--to-offset"))
	var offsets kadm.Offsets
	for index := range strings.SplitSeq(indexes, ",") {
		p := partitionName{topic, int32(mustParseInt(t, index))}
		offsets.AddOffset(p.topic, p.index, offset, -1)
		if c.ledger.offsets[p] != nil {
			c.ledger.offsets[p] = append(slices.Clip(c.ledger.offsets[p]), offset)
		}
	}

	ctx, client := c.client(t)
	defer client.Close()
	return kadm.NewClient(client).CommitAllOffsets(ctx, flagValue(command, "--group"), offsets)
}

// endTransaction follows the fix for a hanging transaction.
func (c *randomCluster) endTransaction(t *testing.T, f doctorFinding) error {
	t.Helper()
	command := commandsOf(f.FixOptions...)[0]
	if command.Args[0] == "kafka-transactions.sh" {
		c.decided("aborted a transaction")
		c.paste(t, command.String()).mustSucceed(t, "kafka-transactions.sh")
		return nil
	}

	// The command only shows the records, of which the operator must know the outcome.
	p := partitionName{flagValue(command, "--topic"), int32(mustParseInt(t, flagValue(command, "--partition")))}
	start := recordPosition{p, mustParseInt(t, flagValue(command, "--offset"))}
	for _, record := range c.ledger.records {
		if record == (ackedRecord{start, endsAborted}) {
			c.decided("aborted a transaction")
			c.paste(t, fmt.Sprintf("kafka-transactions.sh --bootstrap-server %s abort --topic %s --partition %d "+
				"--start-offset %d", c.brokers[0].address(), p.topic, p.index, start.offset)).mustSucceed(t, "abort")
			return nil
		}
	}
	c.decided("committed a transaction")
	id := textBetween(f.Fix, `transactional ID "`, `"`)
	if times := fencingsIn(t, f); times > 0 {
		c.decided("restored a producer epoch")
		ctx, client := c.client(t)
		defer client.Close()
		if err := fenceProducer(ctx, client, id, times); err != nil {
			return err
		}
	}
	return c.writeAs(t, id, []partitionView{{partitionName: p}}, endsCommitted)
}

// decided adds a decision of the operator to the result line.
func (c *randomCluster) decided(decision string) {
	if !slices.Contains(c.result.decisions, decision) {
		c.result.decisions = append(c.result.decisions, decision)
	}
}

// flagValue returns the value of "--flag VALUE" or "--flag=VALUE" in a command.
func flagValue(command finding.Command, name string) string {
	line := strings.ReplaceAll(strings.Join(command.Args, " "), name+"=", name+" ")
	return textBetween(line, name+" ", " ")
}

func mustParseInt(t *testing.T, text string) int64 {
	t.Helper()
	number, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return number
}
