//go:build conformance && linux

package conformance

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/incident"
)

// This file judges what doctor reports about the copied disks of an incident. The judge knows what the
// producers and the consumer saw, what the recorder did, and which values are in the copied segments.

// rulesWithoutLoss describe the state or the history of a cluster. Every other error or warning counts as
// the claim of a loss, so that a new rule cannot escape the judge.
var rulesWithoutLoss = []string{
	"broker-down", "log-directory-offline", "partition-unavailable", "replicas-not-in-sync",
	"partition-leader-unreachable",
}

// A copiedFinding is an error or a warning of doctor.
type copiedFinding struct {
	Rule, Severity, Message string
	Evidence                []string
	Related                 []struct{ Rule, Message string }
	Forbids                 []finding.Prohibition
	FixOptions              []finding.Option
}

func (f copiedFinding) text() string {
	lines := append([]string{f.Message}, f.Evidence...)
	for _, related := range f.Related {
		lines = append(lines, related.Message)
	}
	return strings.Join(lines, "\n")
}

func (f copiedFinding) claimsLoss() bool {
	if f.Rule == "out-of-sync-replica-elected" {
		return strings.Contains(f.text(), "has records that") // the election itself need not lose any
	}
	if strings.HasSuffix(f.Message, "on a failed disk") {
		return false // it says where the records are
	}
	return !slices.Contains(rulesWithoutLoss, f.Rule)
}

// diagnosisScore counts what was judged. The test fails for each wrong answer.
type diagnosisScore struct {
	reports, claims, recovered, named, invisible, lastCopies int
}

func (s diagnosisScore) String() string {
	return fmt.Sprintf("%d reports, %d claims of a loss, %d recovered without a loss, %d present faults named, "+
		"%d not recorded by any quorum, %d last copies", s.reports, s.claims, s.recovered, s.named, s.invisible,
		s.lastCopies)
}

// judgeDiagnoses runs doctor on the copies of each recording. If a disk has failed, it does so without and
// with that disk's files.
func judgeDiagnoses(t *testing.T, recordings []*incident.Recording) {
	var score diagnosisScore
	for _, r := range recordings {
		t.Run(fmt.Sprint(r.Seed), func(t *testing.T) {
			readable, failed := copiedDisks(r)
			judgeDiagnosis(t, r, readable, &score)
			if len(failed) > 0 {
				judgeDiagnosis(t, r, append(readable, failed...), &score)
			}
		})
	}
	fmt.Printf("DOCTOR | %v\n", score)
}

func copiedDisks(r *incident.Recording) (readable, failed []string) {
	for _, n := range r.Nodes {
		for _, disk := range n.Disks {
			if path := r.DiskPath(disk); exists(path + ".failed") {
				failed = append(failed, path+".failed")
			} else {
				readable = append(readable, path)
			}
		}
	}
	return readable, failed
}

func judgeDiagnosis(t *testing.T, r *incident.Recording, disks []string, score *diagnosisScore) {
	got := runCommand(t, t.TempDir(), kraftctl(t), append([]string{"doctor", "--output", "json"}, disks...)...)
	var report struct{ Findings []copiedFinding }
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of doctor: %v\n%v", err, got)
	}
	findings := sliceutil.Reject(report.Findings, func(f copiedFinding) bool { return f.Severity == "info" })
	score.reports++

	judgeExitCode(t, r, findings, got.code)
	judgeClaims(t, r, findings, score)
	judgeProhibitions(t, r, findings, score)
	judgePresentFaults(t, r, findings, score)
	judgeLastCopies(t, r, findings, score)
	if t.Failed() {
		text := runCommand(t, t.TempDir(), kraftctl(t), append([]string{"doctor", "--verbose"}, disks...)...)
		t.Logf("%s\n%+v\n%s", r.Description, r.Faults, text.stdout)
	}
}

// judgeExitCode fails unless a script can rely on the exit code. The other judges require a finding for each
// fault and each last copy.
func judgeExitCode(t *testing.T, r *incident.Recording, findings []copiedFinding, code int) {
	isCopiedWhileRunning := slices.ContainsFunc(r.Nodes, func(n incident.Node) bool { return n.IsUp })
	switch {
	case len(findings) > 0 && code != exitProblem:
		t.Errorf("doctor has found %s, but exits with %d", findings[0].Rule, code)
	case len(findings) > 0, code == exitOK:
	case code != exitUsage || !isCopiedWhileRunning:
		t.Errorf("doctor has found no problem, but exits with %d", code)
	}

	// An unclean election deserves a warning even if it has lost nothing.
	if hasRecovered(r) && slices.ContainsFunc(findings, func(f copiedFinding) bool { return f.Severity == "error" }) {
		t.Errorf("the cluster has recovered without a loss, but doctor reports an error, and exits with %d", code)
	}
}

// hasRecovered reports whether all faults were repaired before the copy, and no acknowledged value is lost.
func hasRecovered(r *incident.Recording) bool {
	return !slices.ContainsFunc(r.Faults, func(f incident.Fault) bool { return f.IsPresent }) &&
		!slices.ContainsFunc(r.Partitions, hasLostValues)
}

// lostValues returns the acknowledged values that the consumer did not find.
func lostValues(p incident.Partition) []int {
	var lost []int
	for _, ack := range p.Acks {
		if !slices.Contains(p.Readable, ack.Value) {
			lost = append(lost, ack.Value)
		}
	}
	return lost
}

func hasLostValues(p incident.Partition) bool { return len(lostValues(p)) > 0 }

// judgeClaims fails for a claim that names a partition without a loss, or no partition at all. No
// incident loses metadata.
func judgeClaims(t *testing.T, r *incident.Recording, findings []copiedFinding, score *diagnosisScore) {
	for _, f := range sliceutil.Filter(findings, copiedFinding.claimsLoss) {
		score.claims++
		named := sliceutil.Filter(r.Partitions, func(p incident.Partition) bool {
			return strings.Contains(f.text(), p.Name())
		})
		if len(named) == 0 || len(sliceutil.Reject(named, hasLostValues)) > 0 {
			t.Errorf("the producers' records contradict the finding %s: %s", f.Rule, f.text())
		}
	}
}

func judgeProhibitions(t *testing.T, r *incident.Recording, findings []copiedFinding, score *diagnosisScore) {
	if !hasRecovered(r) {
		return
	}
	score.recovered++
	for _, f := range findings {
		for _, prohibition := range f.Forbids {
			t.Errorf("the cluster has recovered without a loss, but %s says %q", f.Rule, prohibition.Text)
		}
	}
}

// noticeTime is how long a quorum can take to record a fault: the longest session timeout, and a margin.
const noticeTime = 16 * time.Second

// judgePresentFaults fails for a fault that no finding names. It excuses the faults that nothing has recorded:
// only a quorum can do that, only for brokers, and only after a timeout.
func judgePresentFaults(t *testing.T, r *incident.Recording, findings []copiedFinding, score *diagnosisScore) {
	var voters, runningVoters int
	var lastCopy int64
	for _, n := range r.Nodes {
		if n.HasRole("controller") {
			voters++
		}
		if n.HasRole("controller") && n.IsUp {
			runningVoters++
			lastCopy = max(lastCopy, n.CopiedAt)
		}
	}

	for _, fault := range r.Faults {
		if fault.Kind == incident.SlowFollower || fault.Kind == incident.BrokenLink {
			judgePresentLinks(t, r, fault, findings, score)
			continue
		}
		for _, n := range r.Nodes {
			if !fault.IsPresent || !slices.Contains(fault.Nodes, n.ID) {
				continue
			}
			rule := "broker-down"
			if fault.Kind == incident.FailedDirectory || fault.Kind == incident.LostDisk {
				rule = "log-directory-offline"
			}
			isNamed := slices.ContainsFunc(findings, func(f copiedFinding) bool {
				isAboutFault := f.Rule == rule || f.Rule == "broker-down" // a disk is lost during a restart
				return isAboutFault && mentions(f.Message, n.ID)
			})
			isRecorded := n.HasRole("broker") && runningVoters > voters/2 &&
				lastCopy-fault.Start > noticeTime.Milliseconds()
			switch {
			case isNamed:
				score.named++
			case isRecorded:
				t.Errorf("no finding names the present fault %q of node %d", fault.Kind, n.ID)
			default:
				score.invisible++
			}
		}
	}
}

// mentions reports whether a text names a node.
func mentions(text string, id int) bool {
	return regexp.MustCompile(fmt.Sprintf(`(broker|node)s? (\d+,? (and )?)*%d\b`, id)).MatchString(text)
}

// judgePresentLinks fails unless the first finding leads to the brokers of an interrupted link. It excuses a
// link over which no producer's records flow.
func judgePresentLinks(
	t *testing.T, r *incident.Recording, fault incident.Fault, findings []copiedFinding, score *diagnosisScore,
) {
	if !fault.IsPresent {
		return
	}
	if !r.HasStalledAfter(fault.Start, noticeTime) {
		score.invisible++
		return
	}
	if len(findings) == 0 {
		t.Errorf("no finding names the present fault %q of the nodes %v", fault.Kind, fault.Nodes)
		return
	}

	// If only one of two brokers follows the other, the headline names the follower, and the fix both.
	first := findings[0]
	fix := finding.Fix{Options: first.FixOptions}
	steps := sliceutil.Map(fix.Steps(), func(s finding.Step) string { return s.Text })
	for _, id := range fault.Nodes {
		if mentions(first.Message, id) || mentions(strings.Join(steps, "\n"), id) {
			score.named++
		} else {
			t.Errorf("the first finding does not lead to the present fault %q of node %d", fault.Kind, id)
		}
	}
}

// judgeLastCopies fails unless the steps save each replica that has acknowledged records which the cluster
// went on to lose.
func judgeLastCopies(t *testing.T, r *incident.Recording, findings []copiedFinding, score *diagnosisScore) {
	for _, p := range sliceutil.Filter(r.Partitions, hasLostValues) {
		for _, n := range r.Nodes {
			if !hasAnyValue(t, r, n, p.Name(), lostValues(p)) {
				continue
			}
			score.lastCopies++
			if !copiesBeforeStart(findings, n.ID, p.Name()) {
				t.Errorf("only node %d has some records of %s, but the steps do not copy them first", n.ID, p.Name())
			}
		}
	}
}

// hasAnyValue reports whether the copied segments of a node have one of the values of a partition.
func hasAnyValue(t *testing.T, r *incident.Recording, n incident.Node, partition string, values []int) bool {
	t.Helper()
	for _, disk := range n.Disks {
		segments, _ := filepath.Glob(filepath.Join(r.DiskPath(disk)+"*", partition, "*.log")) // the pattern is valid
		for _, segment := range segments {
			data, err := os.ReadFile(segment)
			if err != nil {
				t.Fatal(err)
			}
			for _, value := range values {
				if bytes.Contains(data, fmt.Appendf(nil, "%s:%d;", partition, value)) {
					return true
				}
			}
		}
	}
	return false
}

// copiesBeforeStart follows the steps of all findings in their order, and reports whether one copies the
// replica before any starts its broker.
func copiesBeforeStart(findings []copiedFinding, broker int, partition string) bool {
	start := finding.Prohibition{Action: finding.Start(int32(broker))}
	copyStep := regexp.MustCompile(fmt.Sprintf(`^On brokers? (\d+,? (and )?)*%d\b.*copy .*(%s|the log directories)`,
		broker, partition))
	for _, f := range findings {
		for _, step := range (finding.Fix{Options: f.FixOptions}).Steps() {
			if copyStep.MatchString(step.Text) {
				return true
			}
			if start.Forbids(step.Action) {
				return false
			}
		}
	}
	return false
}
