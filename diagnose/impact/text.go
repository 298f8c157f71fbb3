package impact

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxShownPartitions limits how many partitions the text lists for each effect.
const maxShownPartitions = 10

// effectPhrases completes a sentence whose subject is a number of partitions.
var effectPhrases = [...]string{
	LastCopy:      "will have only 1 in-sync replica",
	RefusesWrites: "will reject writes with acks=all",
	LosesRecords:  "may lose records because an out-of-sync replica will become leader (" + facts.Unclean + ")",
	Offline:       "will go offline",
}

// Text formats the report for a terminal.
func (r *Report) Text() string {
	escaped := text.Escaped(r)

	var b strings.Builder
	fmt.Fprintf(&b, "While %s down:\n", nodesAre(escaped.Down))
	for _, line := range escaped.lines() {
		fmt.Fprintf(&b, "  %s\n", line)
	}

	if escaped.Already > 0 {
		fmt.Fprintf(&b, "%s already degraded or offline, regardless of this outage.\n",
			text.CountWithVerb("other partition", escaped.Already))
	}
	switch {
	case escaped.Pausing == 0:
	case escaped.Quorum != nil && !escaped.Quorum.Majority:
		// Only an active controller can move a leadership or expire a session.
		b.WriteString("The prediction assumes that each broker shuts down cleanly while the quorum still has its " +
			"majority. Otherwise, the partitions that the broker leads will stall until the majority is restored.\n")
	default:
		fmt.Fprintf(&b, "If a broker crashes instead of shutting down cleanly, %s will stall until its session "+
			"expires (broker.session.timeout.ms, 9 s by default).\n",
			text.Count(escaped.Pausing, "partition"))
	}
	if len(escaped.Assumed) > 0 {
		fmt.Fprintf(&b, "Assuming Kafka's defaults (%s). If the brokers override them, pass a broker's "+
			"server.properties with --config.\n",
			strings.Join(escaped.Assumed, ", "))
	}
	return b.String()
}

// lines describes the affected partitions, grouped by effect, and then the quorum.
func (r *Report) lines() []string {
	var lines []string
	for remaining := r.Partitions; len(remaining) > 0; {
		group := leadingWithSameEffect(remaining)
		lines = append(lines, describeEffect(group, r.Down)...)
		remaining = remaining[len(group):]
	}
	if len(lines) == 0 {
		lines = append(lines, "all available partitions will remain available")
	}

	if line := describeQuorum(r.Quorum); line != "" {
		lines = append(lines, line)
	}
	return lines
}

// leadingWithSameEffect returns the longest prefix of partitions that has a single effect.
func leadingWithSameEffect(partitions []Partition) []Partition {
	for i, p := range partitions {
		if p.Effect != partitions[0].Effect {
			return partitions[:i]
		}
	}
	return partitions
}

// describeEffect returns a heading and examples for partitions that share one effect while
// the nodes in down are stopped. partitions must not be empty.
func describeEffect(partitions []Partition, down []int32) []string {
	count := len(partitions)
	lines := []string{text.Count(count, "partition") + " " + effectPhrases[partitions[0].Effect]}
	for _, p := range partitions[:min(count, maxShownPartitions)] {
		lines = append(lines, "  "+p.describe(down))
	}
	if omitted := count - maxShownPartitions; omitted > 0 {
		lines = append(lines, fmt.Sprintf("  ... and %d more; use --output json to list all", omitted))
	}
	return lines
}

// describeQuorum describes the effect on the quorum, or returns "" if all voters stay up.
func describeQuorum(q *Quorum) string {
	switch {
	case q == nil:
		return "the quorum was not checked because its voters are unknown; pass a controller's log directory"
	case !q.Majority:
		return fmt.Sprintf("the quorum will lose its majority (%d of %d voters left), so partition "+
			"leaders, ISRs, topics and configs cannot change", len(q.Left), len(q.Voters))
	case len(q.Left) < len(q.Voters):
		return fmt.Sprintf("the quorum will keep its majority as long as %s up", nodesAre(q.Left))
	default:
		return ""
	}
}

// describe explains the effect on the partition while the nodes in down are stopped.
func (p *Partition) describe(down []int32) string {
	name := p.TopicPartition().String()
	switch p.Effect {
	case Offline:
		if len(p.WaitsFor) == 0 {
			return name + ": no leader can be elected"
		}
		line := fmt.Sprintf("%s: no leader until node %s is back", name, text.Or(text.Strings(p.WaitsFor)))
		alreadyDown := sliceutil.Reject(p.WaitsFor, func(id int32) bool { return slices.Contains(down, id) })
		if len(alreadyDown) > 0 {
			line += fmt.Sprintf(" (%s already unavailable)", nodesAre(alreadyDown))
		}
		if len(p.WaitsFor) > 1 {
			// Without the ELR, only the last replica to stop stays in the ISR. With the ELR, a broker
			// loses its place if the controller cannot confirm its clean shutdown.
			line += "; which one depends on how they stopped"
		}
		return line
	case RefusesWrites:
		return fmt.Sprintf("%s: only %s (%s); %s is %d",
			name, text.Count(len(p.InSync), "in-sync replica"), text.Nodes("broker", p.InSync), facts.MinISR, p.MinISR)
	default:
		return fmt.Sprintf("%s: broker %d will be the leader", name, p.Leader)
	}
}

// nodesAre returns a phrase such as "node 3 is" or "nodes 1 and 3 are".
func nodesAre(ids []int32) string {
	if len(ids) == 1 {
		return text.Nodes("node", ids) + " is"
	}
	return text.Nodes("node", ids) + " are"
}

// A Source identifies where the state was read from, for use in suggested commands.
type Source struct {
	Arguments string // shell words with which another command reads the same source
	IsCluster bool   // whether the source is a running cluster rather than files
	LacksLog  bool   // whether only a broker could be queried, which is not enough for --next
}

// RollingText formats the result of [Cluster.Rolling] for a terminal.
func RollingText(steps []Step, source Source) string {
	var b strings.Builder
	b.WriteString("Restart one node at a time, in this order:\n")
	for i, s := range steps {
		fmt.Fprintf(&b, "%3d. node %d (%s)", i+1, s.Node, strings.Join(s.Roles, ", "))
		if s.Active {
			b.WriteString(", the active controller")
		}
		if s.Down {
			b.WriteString(", currently down; start it and wait until it is ready")
		}
		b.WriteByte('\n')

		if s.Loss() || s.MayRejectWrites() {
			for _, line := range s.Report.lines() {
				fmt.Fprintf(&b, "       %s\n", line)
			}
		}
	}
	b.WriteString(adviceBetweenSteps(source))
	return b.String()
}

// ParallelText formats the result of [Cluster.Parallel] for a terminal.
func ParallelText(steps []*Next, source Source) string {
	var b strings.Builder
	b.WriteString("Restart the nodes in this order. Nodes in the same step can restart together:\n")
	for i, s := range steps {
		fmt.Fprintf(&b, "%3d. %s\n", i+1, s.listItem())
		if len(s.Nodes) > 1 {
			fmt.Fprintf(&b, "       nodes %s\n", text.IDs(s.Nodes))
		}
	}
	b.WriteString(adviceBetweenSteps(source))
	return b.String()
}

// listItem returns the escaped reason, worded as an item of a numbered list. For example,
// "restart node 1 (broker) next" becomes "restart node 1 (broker)".
func (n *Next) listItem() string {
	switch n.advice {
	case restartNow:
		return "restart " + text.Escape(n.name)
	case waitForCluster:
		return "wait before you restart any node, because " + text.Escape(n.cause)
	default:
		return text.Escape(n.Reason)
	}
}

// adviceBetweenSteps returns the checks to run before each restart.
func adviceBetweenSteps(source Source) string {
	const checks = "Before you stop the next node, check that all nodes are back and no partitions are under-replicated"

	// Files may be a copy, on which every check would keep passing. --next includes the checks.
	if !source.IsCluster {
		return checks + ".\n" +
			"This order is based on files, and can change after each restart. To check, and to get the next step,\n" +
			"run 'kraftctl restart-order --next' with the address of a running controller (kafka://HOST:PORT).\n"
	}
	cluster := source.Arguments

	nextStep := "To get the next step from the live cluster, run 'kraftctl restart-order --next " + cluster + "'."
	if source.LacksLog {
		nextStep = "Run this command again before you stop each node."
	}
	return checks + ":\n" +
		"  kraftctl quorum status " + cluster + "\n" +
		"  kraftctl inspect partitions " + cluster + " --under-replicated\n" +
		"The order can change after each restart. " + nextStep + "\n"
}

// Append adds suffix to the explanation, both in Reason and in [Next.Sentence].
func (n *Next) Append(suffix string) {
	n.Reason += suffix
	n.cause += suffix
}

// Sentence returns the reason in a form that can be printed on its own.
func (n *Next) Sentence() string {
	switch n.advice {
	case waitForCluster:
		return "do not restart any node yet: " + n.cause
	case stopRestarting:
		return "do not restart any node: " + n.cause
	default:
		return n.Reason
	}
}
