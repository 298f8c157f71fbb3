package operate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/status"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxStatusRows keeps the overview of a large cluster on one screen of 24 lines.
const maxStatusRows = 12

// formatOverview returns the overview of a cluster. It ends with the verdict and, unless all is well,
// with doctor as the next step. The table of nodes is fitted to width.
func formatOverview(
	r output.Renderer, summary *status.Summary, now time.Time, doctor finding.Command, width int,
) string {
	notChecked := r.NotChecked(summary.NotChecked)
	summary = text.Escaped(summary)

	sections := []string{
		formatCluster(summary, now), formatNodes(summary, width), formatPods(summary), formatNotes(summary, r.Width),
		notChecked, formatVerdict(summary, doctor),
	}
	return strings.Join(slices.DeleteFunc(sections, func(section string) bool { return section == "" }), "\n")
}

// formatCluster returns the lines about the cluster as a whole, or "" if nothing is known.
func formatCluster(s *status.Summary, now time.Time) string {
	if s.LeaderID == status.NoLeader && s.Partitions == nil {
		return ""
	}

	var overview table.Table
	if s.Directory != "" {
		overview.Add("Stored in", s.Directory)
		overview.Add("As of", fmt.Sprintf("%s (%s), offset %d",
			text.FormatTime(s.Time.UnixMilli()), formatRoughAge(now.Sub(s.Time)), s.Offset))
	}

	if s.Broker != "" {
		overview.Add("Reported by", "the broker at "+s.Broker)
	}

	cluster := cmp.Or(s.ClusterID, "ID unknown")
	if s.MetadataVersion != "" {
		cluster += " (metadata.version " + s.MetadataVersion + ")"
	}
	leader := "unknown"
	if s.LeaderID != status.NoLeader {
		leader = fmt.Sprintf("node %d (epoch %d)", s.LeaderID, s.LeaderEpoch)
	}
	partitions := "unknown"
	if s.Partitions != nil {
		partitions = fmt.Sprintf("%d in %s (%s)", s.All, text.Count(s.Topics, "topic"), s.Abnormal())
	}
	overview.Add("Cluster", cluster)
	overview.Add("Active controller", leader)
	overview.Add("Partitions", partitions)
	return overview.String()
}

// formatRoughAge formats an age in its largest unit that gives at least 2, as in "3 hours ago".
func formatRoughAge(age time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case age < -time.Minute:
		return "in the future; check the clocks"
	case age < 2*time.Minute:
		return text.Count(int64(max(0, age)/time.Second), "second") + " ago"
	case age < 2*time.Hour:
		return fmt.Sprintf("%d minutes ago", age/time.Minute)
	case age < 2*day:
		return fmt.Sprintf("%d hours ago", age/time.Hour)
	default:
		return fmt.Sprintf("%d days ago", age/day)
	}
}

// formatNodes returns the table of nodes. If there are too many, it prefers the nodes with a
// problem, and then the voters.
func formatNodes(s *status.Summary, width int) string {
	if len(s.Nodes) == 0 {
		return ""
	}

	listed := slices.Clone(s.Nodes)
	var omitted []nodestate.Node
	if len(listed) > maxStatusRows {
		slices.SortStableFunc(listed, func(a, b nodestate.Node) int {
			return cmp.Or(sliceutil.CompareTrueFirst(a.HasProblem(), b.HasProblem()),
				sliceutil.CompareTrueFirst(a.IsVoter, b.IsVoter))
		})
		omitted = listed[maxStatusRows-1:]
		listed = listed[:maxStatusRows-1]
	}

	nodes := table.Table{Columns: table.Columns(nodeHeadings...)}
	for _, node := range listed {
		nodes.AddStrings(nodeRow(node))
	}
	if len(omitted) == 0 {
		return nodes.Fit(width)
	}

	groups := sliceutil.GroupBy(omitted, func(node nodestate.Node) nodestate.State { return node.State })
	counts := sliceutil.Map(groups, func(nodes []nodestate.Node) string {
		return fmt.Sprintf("%d %s", len(nodes), nodes[0].State)
	})
	return nodes.Fit(width) + fmt.Sprintf("... and %d more nodes (%s); --output json lists all nodes\n",
		len(omitted), strings.Join(counts, ", "))
}

// nodeHeadings are the headings for the cells of [nodeRow].
var nodeHeadings = []string{"NODE", "ROLE", "STATE", "LAG"}

// nodeRow returns the cells of a node's row in the table of nodes.
func nodeRow(node nodestate.Node) []string {
	lag := "-"
	if node.Lag != nil {
		lag = fmt.Sprint(*node.Lag)
	}
	return []string{fmt.Sprint(node.ID), formatRoles(node), string(node.State), lag}
}

// formatRoles returns the roles of a node, and marks a controller that does not vote.
func formatRoles(node nodestate.Node) string {
	roles := strings.Join(node.Roles, ",")
	switch {
	case roles == "":
		return "observer"
	case slices.Contains(node.Roles, nodestate.ControllerRole) && !node.IsVoter:
		return roles + " (not a voter)"
	default:
		return roles
	}
}

func formatNotes(s *status.Summary, width int) string {
	var b strings.Builder
	for _, note := range s.Notes {
		b.WriteString(output.Paragraph("note: "+note, width))
	}
	return b.String()
}

// formatVerdict returns the last lines of the overview.
func formatVerdict(s *status.Summary, doctor finding.Command) string {
	nextStep := "To find the cause, run: " + text.Escape(doctor.String()) + "\n"
	var heading string
	switch {
	case s.Verdict == verdict.Unknown:
		return "Cannot tell whether the cluster is healthy.\n" + nextStep
	case !s.HasProblems():
		return text.Sentence(s.Conclusion()) + "\n"
	case s.Directory != "" && len(s.Evidence) == 0:
		heading = "The cluster was " + string(s.Verdict) + " when the last record was written:"
	default:
		heading = "The cluster is " + string(s.Verdict) + ":"
	}

	var b strings.Builder
	b.WriteString(heading + "\n")
	for i, problem := range s.Problems {
		b.WriteString("  " + problem + "\n")
		if i == 0 { // the evidence is about the first problem
			for _, line := range s.Evidence {
				b.WriteString("    " + line + "\n")
			}
		}
	}
	return b.String() + nextStep
}

// formatPods returns the tables of the pods and of the conditions of their Strimzi resources.
func formatPods(s *status.Summary) string {
	if len(s.Pods) == 0 {
		return ""
	}
	pods := table.Table{Columns: table.Columns("POD", "STATE")}
	for _, pod := range s.Pods {
		pods.Add(pod.Name, withReason(string(pod.State), pod.Reason))
	}

	conditions := table.Table{Title: "\n", Columns: table.Columns("RESOURCE", "CONDITION")}
	for _, condition := range s.ResourceConditions {
		state := condition.Type + "=" + condition.Status
		description := strings.TrimSuffix(withReason(state, condition.Reason)+": "+condition.Message, ": ")
		if condition.IsStale {
			description += " (before the last change to the resource)"
		}
		conditions.Add(condition.Kind+" "+condition.Name, description)
	}
	return pods.String() + conditions.String()
}

func withReason(state, reason string) string {
	if reason == "" {
		return state
	}
	return state + " (" + reason + ")"
}
