package verification

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/plantext"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// mustBeVoter reports whether a node has to be a voter when the recovery is complete.
//
// That applies to the voters from before the disaster. Any other controller had been
// removed on purpose, unless the cluster has been recovered before: an earlier recovery
// may have taken its vote away.
func mustBeVoter(p *recovery.Plan, node *recovery.Node) bool {
	if !slices.Contains(node.Roles, recovery.RoleController) {
		return false
	}
	return slices.Contains(p.Quorum.Voters, node.ID) || followsEarlierRecovery(p)
}

// followsEarlierRecovery reports whether the cluster has been recovered before.
func followsEarlierRecovery(p *recovery.Plan) bool {
	if p.SourceLog().LastEpoch >= recovery.EpochStep {
		return true
	}

	// The first recovery of a cluster starts in epoch EpochStep. A later epoch indicates an
	// earlier recovery, unless abandoned attempts account for it.
	return p.Seed.Epoch > recovery.EpochStep && len(p.AbandonedEpochs) == 0
}

// CheckVerdict is the result of one check of a recovery, or of all of them.
type CheckVerdict string

// The results of a check.
const (
	CheckPassed  CheckVerdict = "passed"
	CheckSkipped CheckVerdict = "not-checked" // it could not run, and waiting will not help
	CheckPending CheckVerdict = "pending"     // it may pass later
	CheckFailed  CheckVerdict = "failed"

	// Complete is the verdict of a recovery that has passed all checks, and has no remaining work that
	// a check could show.
	Complete CheckVerdict = "complete"
)

// verdictOrder lists the verdicts so that the last one that any check has applies to the recovery.
var verdictOrder = []CheckVerdict{CheckPassed, CheckSkipped, CheckPending, CheckFailed}

// Observation is what is known about a cluster after its recovery.
type Observation struct {
	// Cluster is nil unless the quorum has a leader that continues the seed. If it is nil, see Failure.
	Cluster        *recovery.Cluster
	Failure        facts.Reason
	HasWrongLeader bool // a leader has answered, but does not continue the seed

	// Nodes are those that the operator passed, by ID. A lost node among them has been replaced.
	Nodes map[int32]PassedNode

	// Health is the result of doctor's checks, or nil if they have not run.
	Health *check.Report
	// States has the nodes as those checks saw them.
	States nodestate.Table
	// ReadLogs are the nodes whose metadata logs those checks have examined.
	ReadLogs []int32

	// Disks has the log directories by node ID. DiskFailures explains why arguments could not be read.
	Disks        map[int32][]*facts.Directory
	DiskFailures []string

	// Offsets has the partitions for which the plan expects an offset.
	Offsets ReportedOffsets

	// Groups is queried only if topic records may be lost. It can be incomplete after a failure.
	Groups        []kafka.GroupOffset
	GroupsFailure string
}

// PassedNode holds the settings of a node that was passed to the verification.
type PassedNode struct {
	ConfigFile    string // on the node's machine; empty if unknown
	JoinsByItself bool   // controller.quorum.auto.join.enable
}

// CheckResult is the result of one check of a recovery.
type CheckResult struct {
	Name     string       `json:"name"`
	Verdict  CheckVerdict `json:"verdict"`
	Message  string       `json:"message"`
	Evidence []string     `json:"evidence,omitempty"`

	fix     finding.Fix
	caveats []string // lowercase clauses that limit a passed check
}

func (v CheckVerdict) resultf(format string, args ...any) CheckResult {
	return CheckResult{Verdict: v, Message: fmt.Sprintf(format, args...)}
}

func (r CheckResult) with(fix finding.Fix, evidence ...string) CheckResult {
	r.fix = fix
	r.Evidence = evidence
	return r
}

// Report is the report of 'kraftctl recover verify'.
type Report struct {
	Version int           `json:"version"`
	Verdict CheckVerdict  `json:"verdict"`
	Message string        `json:"message"`
	Checks  []CheckResult `json:"checks"`

	// Findings are the problems that doctor's checks have found, each with its own fix.
	Findings []finding.Finding `json:"findings,omitempty"`

	Short       []ShortPartition    `json:"shortPartitions,omitempty"`
	Trimmed     []TrimmedPartition  `json:"trimmedPartitions,omitempty"`
	GroupsAhead []kafka.GroupOffset `json:"groupsAhead,omitempty"`

	Notes     []string    `json:"notes,omitempty"` // the losses that the plan announced
	NextSteps finding.Fix `json:"nextSteps"`

	// HasAnswer is false if no server could be queried.
	HasAnswer bool `json:"-"`

	// hasFormerDisks is true if a dead node is running with an old disk, and may therefore never join.
	hasFormerDisks bool
}

func (v *Report) add(name string, result CheckResult) {
	result.Name = name
	v.Checks = append(v.Checks, result)
	v.NextSteps = v.NextSteps.Then(result.fix)
	if slices.Index(verdictOrder, result.Verdict) > slices.Index(verdictOrder, v.Verdict) {
		v.Verdict = result.Verdict
	}
}

// verifier holds the inputs of [Verify] for a cluster that has the right leader.
type verifier struct {
	*Observation
	plan     *recovery.Plan
	assigned map[int32]bool // the brokers that have a replica
	returned []int32        // the dead nodes that have metadata of the old quorum
}

// Verify compares a cluster with the plan of its recovery. It is a pure function.
func Verify(p *recovery.Plan, seen *Observation) *Report {
	report := &Report{Version: 1, Verdict: CheckPassed, HasAnswer: true}
	if seen.Cluster == nil {
		cause := seen.Failure.Cause
		report.HasAnswer = cause != facts.Unreachable && cause != facts.ClientSettings
		report.add("quorum", explainMissingCluster(p, seen))
		report.add("topic data", CheckSkipped.resultf("this check requires the metadata of the recovered quorum"))
		report.Message = conclusions[report.Verdict]
		return report
	}

	v := &verifier{Observation: seen, plan: p, assigned: seen.Cluster.AssignedBrokers()}
	returned := sliceutil.Map(v.findingsOfReturnedNodes(), func(f finding.Finding) int32 { return *f.NodeID })
	v.returned = slices.Compact(slices.Sorted(slices.Values(returned)))
	report.hasFormerDisks = len(v.plan.SelectNodes(v.runsWithFormerDisk)) > 0
	report.Findings = v.findProblems()

	report.add("quorum", v.checkQuorum())
	report.add("brokers", v.checkBrokers())
	if len(deadNodes(p)) > 0 {
		report.add("returned nodes", v.checkReturnedNodes())
	}
	health := v.checkHealth(report.Findings)
	report.add(healthCheck, health)
	if p.AffectsTopicData() {
		offsets := compareOffsets(p, offsetQueries(p, seen.Cluster), &seen.Offsets)
		report.Short = offsets.short
		report.Trimmed = offsets.trimmed
		report.add("end offsets", v.checkOffsets(&offsets))
		report.add("strays", v.checkStrays())
	}
	if absent := v.absentNodes(); len(absent) > 0 && len(seen.DiskFailures) > 0 {
		report.add("replacements", CheckSkipped.resultf("an unreadable argument may be a replacement for %s",
			text.Nodes("node", absent)).with(finding.Fixf("Correct or remove that argument."), seen.DiskFailures...))
	}
	if seen.GroupsFailure != "" {
		report.add("groups", CheckPending.resultf("the committed offsets were NOT checked: %s", seen.GroupsFailure))
	}

	report.GroupsAhead = v.findGroupsAhead()
	report.Notes = announcedLosses(p)
	work := v.listWork(report)
	if report.Verdict == CheckPassed && !work.isUnfinished {
		report.Verdict = Complete
	}
	report.Message = conclusions[report.Verdict]
	if report.IsVerified() && len(health.caveats) > 0 {
		report.Message += " " + text.Sentence("note that "+strings.Join(health.caveats, ", and that "))
	}
	if report.Verdict == Complete && !work.steps.IsEmpty() {
		report.Message += " kraftctl cannot check whether you have followed the advice below."
	}
	report.NextSteps = report.NextSteps.Then(work.steps)
	return report
}

// healthCheck is the name of the result of doctor's checks.
const healthCheck = "health"

// IsVerified reports whether every check has run and passed. Some work may remain.
func (v *Report) IsVerified() bool { return v.Verdict == CheckPassed || v.Verdict == Complete }

var conclusions = map[CheckVerdict]string{
	Complete:     "The recovery is complete. Create a backup now with 'kraftctl backup'.",
	CheckPassed:  "All checks passed. Finish the remaining work, then create a backup.",
	CheckSkipped: "The recovery is NOT verified, because some checks could not run.",
	CheckPending: "The recovery is NOT verified yet. Run this command again, with --wait to retry.",
	CheckFailed:  "The recovery FAILED a check.",
}

func explainMissingCluster(p *recovery.Plan, seen *Observation) CheckResult {
	verdict := CheckPending
	fix := finding.Fixf("Follow the steps that 'recover apply' printed, and check the controllers' server logs.")
	switch {
	case seen.HasWrongLeader:
		verdict = CheckFailed
	case seen.Failure.Cause == facts.ClientSettings:
		verdict = CheckSkipped
	}

	// The usual hint for a missing leader is to plan a recovery.
	isDown := seen.Failure.Cause == facts.NoLeader || seen.Failure.Cause == facts.Unreachable
	if seen.Failure.Hint != "" && !isDown {
		fix = finding.Advice(text.Sentence(seen.Failure.Hint))
	}

	// Dead voters that return can answer first, although the recovered quorum has a leader too.
	if seen.HasWrongLeader && len(deadNodes(p)) > 0 {
		fix = finding.Casef("If dead nodes have returned, and you want to keep the recovery").
			Thenf("Stop every dead node that runs with its old disks.").Does(finding.Stop()).
			Thenf("Run this command again.").See("returned-nodes").
			Casef("Otherwise").Then(fix)
	}
	return verdict.resultf("%s", seen.Failure.Message).with(fix, seen.Failure.Details...)
}

// deadNodes returns the IDs of the nodes that have lost all of their disks.
func deadNodes(p *recovery.Plan) []int32 {
	return p.SelectNodes(func(node *recovery.Node) bool { return node.Dead })
}

// isExpected reports whether a node should be running.
func (v *verifier) isExpected(node *recovery.Node) bool {
	if slices.Contains(v.returned, node.ID) {
		return false // it has to be stopped
	}
	if _, isPassed := v.Nodes[node.ID]; isPassed {
		return true
	}

	// The operator may never replace a lost node, and still needs to know whether the records are there.
	return !node.Dead || v.hasJoinedWithNewDisk(node)
}

// absentNodes returns the lost nodes that have not rejoined, and that no check waits for.
func (v *verifier) absentNodes() []int32 {
	return v.plan.SelectNodes(func(node *recovery.Node) bool {
		return !v.isExpected(node) && v.Cluster.Follower(node.ID) == nil
	})
}

// isServing reports whether a broker is up. A new leader takes some time to fence the brokers that
// are down, but only running brokers fetch its log.
func (v *verifier) isServing(id int32) bool {
	return !v.Cluster.IsFenced(id) && v.Cluster.Follower(id) != nil
}

// awaitNodes does not advise a start, because only 'recover apply' knows whether a node's disks permit it.
func awaitNodes(role string, ids []int32) CheckResult {
	nodes := text.Nodes(role, ids)
	return CheckPending.resultf("waiting for %s to join the recovered cluster", nodes).
		with(finding.Fixf("For %s, follow the steps that 'recover apply' printed, and check the server log.", nodes))
}

func (v *verifier) checkQuorum() CheckResult {
	cluster := v.Cluster
	missing := v.plan.SelectNodes(func(node *recovery.Node) bool {
		if !mustBeVoter(v.plan, node) || !v.isExpected(node) {
			return false
		}
		if cluster.Follower(node.ID) == nil {
			return true
		}

		// Adding any other observer to the voters is listed as remaining work.
		joinsByItself := v.plan.Mode != recovery.Static && v.Nodes[node.ID].JoinsByItself
		return joinsByItself && !cluster.IsActiveVoter(node.ID)
	})
	switch {
	case len(missing) > 0:
		return awaitNodes("controller", missing)
	case cluster.SpareVoters() < 0:
		return CheckPending.resultf("voters %s are not a majority", text.IDList(cluster.CaughtUpVoterIDs()))
	default:
		return CheckPassed.resultf("node %d leads with the recovered log; voters %s are caught up",
			cluster.LeaderID, text.IDList(cluster.CaughtUpVoterIDs()))
	}
}

func (v *verifier) checkBrokers() CheckResult {
	missing := v.plan.SelectNodes(func(node *recovery.Node) bool {
		// Kafka keeps the registration of a decommissioned broker, which has no replicas.
		_, isPassed := v.Nodes[node.ID]
		isNeeded := v.assigned[node.ID] || (isPassed && slices.Contains(node.Roles, recovery.RoleBroker))
		if !isNeeded {
			return false
		}
		return v.isExpected(node) && !v.isServing(node.ID)
	})
	if len(missing) > 0 {
		return awaitNodes("broker", missing)
	}
	serving := sliceutil.Filter(sliceutil.SortedKeys(v.Cluster.State.Brokers), v.isServing)
	return CheckPassed.resultf("%s running", text.CountWithVerb("broker", len(serving)))
}

func (v *verifier) checkOffsets(offsets *offsetCheck) CheckResult {
	switch {
	case len(offsets.short) > 0:
		evidence := sliceutil.Map(offsets.short, func(p ShortPartition) string {
			return fmt.Sprintf("%s: end offset %d, expected at least %d", p.Partition, p.EndOffset, p.Expected)
		})
		fix := finding.Fixf("Stop the producers of the partitions that have lost records.").
			Thenf("Copy the log directories of every broker that has not run since the disaster, because they may " +
				"still have the records.")
		return CheckFailed.resultf("TOPIC RECORDS WERE LOST: %s shorter than on the surviving disks",
			text.CountWithVerb("partition", len(evidence))).with(fix, evidence...)

	case len(offsets.trimmed) > 0:
		evidence := sliceutil.Map(offsets.trimmed, func(p TrimmedPartition) string {
			return fmt.Sprintf("%s: start offset %d, expected at most %d", p.Partition, p.FirstOffset, p.Expected)
		})
		fix := finding.Fixf("Unless a client deleted the records on purpose, check the retention of those topics " +
			"now, because the recovered settings may be outdated.")
		return CheckFailed.resultf("TOPIC RECORDS WERE DELETED from the start of %s",
			text.Count(len(evidence), "partition")).with(fix, evidence...)

	case len(offsets.unchecked) > 0:
		failure := cmp.Or(v.Offsets.Failure, "the partitions have no leader")
		return CheckPending.resultf("%s NOT checked", text.CountWithVerb("partition", len(offsets.unchecked))).
			with(finding.Fix{}, text.JoinFirstTen(offsets.unchecked), failure)
	}

	if count := v.countUnseenPartitions(); count > 0 {
		return CheckSkipped.resultf("the plan has no offsets for %s, because it did not examine %s",
			text.Count(count, "partition"), text.Nodes("broker", v.plan.TopicData.UnseenBrokers)).
			with(finding.Fixf("Compare the end offsets with your monitoring data from before the disaster."))
	}
	if offsets.passedCount == 0 {
		return CheckPassed.resultf("no current partition had records on the surviving disks")
	}
	return CheckPassed.resultf("%s at least as long as on the surviving disks",
		text.CountWithVerb("partition", offsets.passedCount))
}

// countUnseenPartitions counts the recovered partitions that may have had records only on disks that
// the plan has not examined.
func (v *verifier) countUnseenPartitions() int {
	data := &v.plan.TopicData
	isUnseen := func(id int32) bool { return slices.Contains(data.UnseenBrokers, id) }

	count := 0
	for topic, partition := range v.Cluster.State.Topics.All() {
		if !slices.ContainsFunc(partition.Replicas, isUnseen) || data.TopicIDs[topic.Name] != topic.ID.String() {
			continue
		}
		if _, isKnown := expectedEnd(v.plan, topic.Name, partition.ID); !isKnown {
			count++
		}
	}
	return count
}

func (v *verifier) checkStrays() CheckResult {
	survivors := v.plan.SelectNodes(func(node *recovery.Node) bool {
		return !node.Dead && (v.assigned[node.ID] || !v.Cluster.IsFenced(node.ID))
	})

	var strays []string
	var unread []int32
	for _, id := range survivors {
		examined := sliceutil.Filter(v.plan.Brokers, func(c replicadiff.Comparison) bool { return c.NodeID == id })
		dirs := sliceutil.Filter(v.Disks[id], func(dir *facts.Directory) bool {
			return dir.Meta.Value.State == facts.Formatted && dir.IsListed()
		})
		if !coversDirectories(dirs, examined) {
			unread = append(unread, id)
		}
		strays = append(strays, findNewStrays(id, dirs, examined)...)
	}

	switch {
	case len(strays) > 0:
		fix := finding.Forbidf(finding.Action{}, "Do not delete the stray directories.").
			Thenf("Find out whether the stray directories have records that you need.").See("stray-replicas")
		return CheckFailed.resultf("%s marked as stray, which the plan did not predict",
			text.CountWithVerb("replica", len(strays))).with(fix, strays...)
	case len(unread) > 0:
		brokers := text.Nodes("broker", unread)
		return CheckSkipped.resultf("the log directories of %s were not read", brokers).
			with(passNodesFix(brokers), v.DiskFailures...)
	case len(sliceutil.Reject(survivors, v.isServing)) > 0:
		return CheckPending.resultf("some brokers have not loaded their logs yet")
	default:
		return v.checkStraysOfDeadNodes()
	}
}

// passNodesFix is the fix for a check that needs the disks of some nodes.
func passNodesFix(nodes string) finding.Fix {
	return finding.Fixf(
		"Run 'kraftctl recover verify' again with the configuration file, ssh:// address or k8s:// address of %s.",
		nodes)
}

// coversDirectories reports whether dirs includes every directory in which the plan found replicas.
func coversDirectories(dirs []*facts.Directory, examined []replicadiff.Comparison) bool {
	for _, planned := range examined {
		if planned.Partitions == 0 {
			continue // it had no replica that could become a stray
		}
		if planned.DirectoryID == "" {
			continue // it cannot be recognized
		}
		isSame := func(dir *facts.Directory) bool { return directoryIDOf(dir) == planned.DirectoryID }
		if !slices.ContainsFunc(dirs, isSame) {
			return false
		}
	}
	return len(dirs) > 0
}

// findNewStrays describes the stray directories of a broker that the plan neither saw nor predicted.
func findNewStrays(brokerID int32, dirs []*facts.Directory, examined []replicadiff.Comparison) []string {
	var known []string // the names of directories and of partitions
	for _, planned := range examined {
		endangered := sliceutil.Map(planned.Endangered, func(e replicadiff.Endangered) string { return e.Partition })
		known = slices.Concat(known, planned.Stray, planned.Unreadable, endangered)
	}
	slices.Sort(known)

	var strays []string
	for _, dir := range dirs {
		for _, replica := range dir.Contents.Value.Inactive {
			if replica.Suffix != "stray" {
				continue
			}
			if _, wasSeen := slices.BinarySearch(known, replica.Directory); wasSeen {
				continue
			}
			if _, wasPredicted := slices.BinarySearch(known, replica.Partition); wasPredicted {
				continue
			}

			// The operator sets a tiered replica without leader epochs aside, as 'recover apply' requires.
			if strings.HasSuffix(replica.Directory, ".epochs-stray") {
				continue
			}
			strays = append(strays, fmt.Sprintf("broker %d: %s/%s", brokerID, dir.Path, replica.Directory))
		}
	}
	return strays
}

// announcedLosses repeats the losses of topic records that the plan reported.
func announcedLosses(p *recovery.Plan) []string {
	// A replica without leader epochs was repaired before its broker could start, and Kafka drops
	// uncommitted records without a recovery too.
	isHarmless := func(loss reconcile.Loss) bool {
		return loss.Cause == reconcile.RemoteEpochsMissing || loss.Level == reconcile.None
	}

	var notes recovery.Sentences
	for _, loss := range recovery.DistinctLosses(sliceutil.Reject(p.TopicData.Losses, isHarmless)) {
		verb := "may have been lost"
		if loss.Level == reconcile.Certain {
			verb = "were lost"
		}
		notes.Addf("As the plan reported, topic records %s in %s: %s.",
			verb, text.Count(loss.Count, "partition"), plantext.AffectedPartitions(&loss, nil))
	}
	return notes
}

// Text returns the report for the terminal, without the next steps.
func (v *Report) Text() string {
	const maxEvidence = 10

	var b strings.Builder
	for _, result := range v.Checks {
		b.WriteString(text.Escapef("%s: %s: %s\n", result.Verdict, result.Name, result.Message))
		for _, line := range result.Evidence[:min(maxEvidence, len(result.Evidence))] {
			b.WriteString(text.Escapef("  %s\n", line))
		}
		if more := len(result.Evidence) - maxEvidence; more > 0 {
			fmt.Fprintf(&b, "  ... and %d more; use --output json to list all\n", more)
		}
	}

	b.WriteString("\n")
	for _, note := range v.Notes {
		b.WriteString(text.Escapef("%s\n", note))
	}
	return b.String() + v.Message + "\n"
}
