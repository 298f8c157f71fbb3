//go:build conformance && linux

package conformance

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file judges status and doctor by their verdicts, exit codes, severities and node IDs. It does
// not depend on the names of rules or node states. The invariants are:
//
//	verdict    each command reports one of the expectedVerdicts
//	exit code  each exit code follows from the verdict and, for doctor, from the findings
//	agreement  both commands report the same verdict
//	routine    without a fault, doctor has no warning or error
//	naming     if a fault makes the cluster degraded or unhealthy, the first warning or error
//	           of doctor names a faulty node
//
// The last two apply only to a cluster without a wrong setting.

// A commandReport is the result of status or doctor with --output json.
type commandReport struct {
	commandResult
	Verdict  string
	Findings []doctorFinding
}

// observation is what the commands and the clients showed at one time.
type observation struct {
	moment         clusterMoment
	failing        []string // the activities of the clients that kept failing
	status, doctor commandReport
}

// findViolations returns a line for each invariant that an observation breaks. lintRules are the
// rules that the configuration files of the test violate.
func findViolations(p *faultPlan, got observation, lintRules []string) []string {
	var violations []string
	violate := func(format string, args ...any) { violations = append(violations, fmt.Sprintf(format, args...)) }
	problems := sliceutil.Reject(got.doctor.Findings, func(f doctorFinding) bool { return f.Severity == "info" })

	want := expectedVerdicts(p, got.moment)
	checkCommand := func(name string, report commandReport, wantCode int) {
		if !slices.Contains(want, report.Verdict) {
			violate("verdict: %s reports %q, want %s", name, report.Verdict, strings.Join(want, " or "))
		} else if report.code != wantCode {
			violate("exit code: %s exits with %d, want %d", name, report.code, wantCode)
		}
	}
	checkCommand("status", got.status, expectedStatusCode(got.status.Verdict))
	checkCommand("doctor", got.doctor, expectedDoctorCode(got.doctor.Verdict, len(problems) > 0))
	if !got.moment.isSettled || len(violations) > 0 {
		return violations
	}

	if got.status.Verdict != got.doctor.Verdict {
		violate("agreement: status reports %q, but doctor reports %q", got.status.Verdict, got.doctor.Verdict)
	}

	// A wrong setting has its own findings, which may come first.
	if p.setting != soundSettings {
		return violations
	}
	problems = sliceutil.Reject(problems, func(f doctorFinding) bool { return slices.Contains(lintRules, f.Rule) })
	isRoutine := p.event.effect == hasNoEffect || p.event.effect == retiresBroker
	isBad := got.doctor.Verdict == verdictDegraded || got.doctor.Verdict == verdictUnhealthy
	switch {
	case isRoutine && got.doctor.Verdict == verdictHealthy && len(problems) > 0:
		violate("routine: doctor reports %q without a fault", problems[0].Message)
	case !isRoutine && isBad && (len(problems) == 0 || !leadsToFault(p, problems[0])):
		violate("naming: the first finding of doctor names none of the nodes %v", p.targetIDs)
	}
	return violations
}

// nodeMention matches phrases such as "broker 5", "voters [1,2]" and "nodes 1, 2 and 3".
var nodeMention = regexp.MustCompile(`(?i)\b(?:node|broker|controller|voter)s? \[?(\d+(?:(?:, ?| and | or )\d+)*)\b`)

// leadsToFault reports whether a finding names a faulty node.
func leadsToFault(p *faultPlan, f doctorFinding) bool {
	text := f.Message
	if p.losesQuorum() {
		// Only the leader can report which voters are missing, unless their ports can be probed.
		if !p.passesController {
			return true
		}
		// The headline may be about the quorum as a whole.
		text += "\n" + strings.Join(f.Evidence, "\n")
	}

	var named []int
	if f.NodeID != nil {
		named = append(named, *f.NodeID)
	}
	for _, mention := range nodeMention.FindAllStringSubmatch(text, -1) {
		for _, word := range strings.Fields(strings.ReplaceAll(mention[1], ",", " ")) {
			if id, err := strconv.Atoi(word); err == nil {
				named = append(named, id)
			}
		}
	}
	return slices.ContainsFunc(named, p.isTarget)
}

// judgeEarly judges the commands before Kafka has detected a sudden fault.
func (c *faultCluster) judgeEarly(t *testing.T) {
	t.Helper()
	time.Sleep(time.Second) // the records that were already committed reach every node
	c.record(t, c.observe(t, observation{}))
}

// judgeSettled judges the commands once the clients have shown whether they work.
func (c *faultCluster) judgeSettled(t *testing.T) {
	t.Helper()
	attempt := func() (got observation, state string) {
		failing := c.failingActivities()
		got = observation{moment: clusterMoment{isSettled: true, clientsFail: len(failing) > 0}, failing: failing}
		state = fmt.Sprint(c.describe(t))
		return c.observe(t, got), state
	}
	got, stateBefore := attempt()

	// On a busy machine, the cluster may not have settled yet. Only a change that Kafka or the clients
	// show earns a second attempt, so that an occasional wrong verdict is not excused.
	if violations := findViolations(c.plan, got, c.lintRules); len(violations) > 0 {
		clientsChanged := got.moment.clientsFail != (len(c.failingActivities()) > 0)
		if clientsChanged || fmt.Sprint(c.describe(t)) != stateBefore {
			c.notef("the cluster changed during the first attempt (%s)", strings.Join(violations, "; "))
			time.Sleep(settlingTime)
			got, _ = attempt()
		}
	}
	c.record(t, got)
}

// failingActivities returns what the clients cannot do, however often they retry.
func (c *faultCluster) failingActivities() []string {
	// The clients may need time to find new leaders. No failover helps against the other causes.
	patience := 15 * time.Second
	if c.plan.losesQuorum() || c.plan.blocksClients() || c.plan.setting == tooManyOffsetReplicas {
		patience = 4 * time.Second
	}

	began := time.Now()
	for len(c.traffic.failingSince(began)) > 0 && time.Since(began) < patience {
		time.Sleep(200 * time.Millisecond)
	}
	return c.traffic.failingSince(began)
}

// record adds an observation to the result line, and fails the test if it breaks an invariant.
func (c *faultCluster) record(t *testing.T, got observation) {
	t.Helper()
	c.observations = append(c.observations, got)
	violations := findViolations(c.plan, got, c.lintRules)
	if len(violations) == 0 {
		return
	}

	t.Errorf("%s\n%s\nfailing clients: %q\n$ kraftctl status\n%v\n$ kraftctl doctor\n%v",
		describeObservation(c.plan, got), strings.Join(violations, "\n"), got.failing,
		got.status.commandResult, got.doctor.commandResult)
	if got.moment.isSettled {
		status, doctor := c.runStatusAndDoctor(t, "text")
		t.Logf("once more, as text:\n$ kraftctl status\n%v\n$ kraftctl doctor\n%v", status, doctor)
	}
}

func describeObservation(p *faultPlan, got observation) string {
	moment := "clients work"
	switch {
	case !got.moment.isSettled:
		moment = "at once"
	case got.moment.clientsFail:
		moment = "clients fail"
	}
	describe := func(report commandReport) string {
		return fmt.Sprintf("%s (exit %d)", cmp.Or(report.Verdict, "no verdict"), report.code)
	}
	return fmt.Sprintf("%s: want %s, status %s, doctor %s",
		moment, strings.Join(expectedVerdicts(p, got.moment), " or "), describe(got.status), describe(got.doctor))
}

// observe adds the reports of both commands to an observation.
func (c *faultCluster) observe(t *testing.T, got observation) observation {
	t.Helper()
	parse := func(result commandResult) commandReport {
		report := commandReport{commandResult: result}
		_ = json.Unmarshal([]byte(result.stdout), &report) // the missing verdict is a violation
		return report
	}
	status, doctor := c.runStatusAndDoctor(t, "json")
	got.status = parse(status)
	got.doctor = parse(doctor)
	return got
}

// runStatusAndDoctor runs both commands at the same time, so that they see the same state.
func (c *faultCluster) runStatusAndDoctor(t *testing.T, format string) (status, doctor commandResult) {
	t.Helper()
	args := []string{"kafka://" + c.passedAddress(), "--output", format}
	if c.plan.hasSASL {
		args = append(args, "--command-config", loginFile)
	}

	var group sync.WaitGroup
	for command, result := range map[string]*commandResult{"status": &status, "doctor": &doctor} {
		group.Go(func() {
			c.network.do(func() { *result = c.run(t, append([]string{command}, args...)...) })
		})
	}
	group.Wait()
	return status, doctor
}

// findLintRules returns the rules that the configuration files of the test violate.
func (c *faultCluster) findLintRules(t *testing.T) []string {
	t.Helper()
	files := sliceutil.Map(c.nodes, func(n *node) string { return n.conf })
	got := c.run(t, append([]string{"validate", "--kafka-version", c.shape.version, "--output", "json"}, files...)...)
	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of validate: %v\n%v", err, got)
	}
	return sliceutil.Map(report.Findings, func(f doctorFinding) string { return f.Rule })
}

// verdictTally counts the verdicts of all numbers.
type verdictTally struct {
	mutex          sync.Mutex
	settled, early map[string]int
}

func (v *verdictTally) add(observations []observation) {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	for _, got := range observations {
		counts := v.early
		if got.moment.isSettled {
			counts = v.settled
		}
		counts[got.status.Verdict]++
		counts[got.doctor.Verdict]++
	}
}

func (v *verdictTally) print() {
	describe := func(counts map[string]int) string {
		return fmt.Sprintf("%d healthy, %d degraded, %d unhealthy, %d unknown, %d missing", counts[verdictHealthy],
			counts[verdictDegraded], counts[verdictUnhealthy], counts[verdictUnknown], counts[""])
	}
	fmt.Printf("VERDICTS | settled: %s | at once: %s\n", describe(v.settled), describe(v.early))
}
