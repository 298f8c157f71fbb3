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

// This file judges status and doctor by their verdict, exit codes, severities and node IDs. It does not
// depend on the names of rules or node states.

// failureWindow is how long before a command an activity of the clients must already have been failing.
const failureWindow = 5 * time.Second

// expectation is the truth about an event.
type expectation struct {
	isRoutine   bool
	faultyIDs   []int
	isLatent    bool // the cluster works as before, so the fault may go unreported
	hasNoQuorum bool
}

// A viewpoint is a network and an address from which kraftctl examines the cluster.
type viewpoint struct {
	name    string
	ns      *networkNamespace
	address string

	// seesVoters is false if no port of any voter can be reached.
	seesVoters bool
}

// observation is what the commands and the clients showed at one time from one viewpoint.
type observation struct {
	viewpoint
	verdict                string
	statusCode, doctorCode int
	problems               []doctorFinding // the warnings and errors of doctor
	failing                []string        // the activities of the clients that failed throughout
}

// The results of an invariant.
const (
	invariantHolds  = "ok"
	invariantBroken = "BROKEN"
	notApplicable   = "-"
)

// invariantResults has the result of each invariant.
type invariantResults struct{ clients, routine, agreement, naming string }

func (r invariantResults) anyBroken() bool {
	return slices.Contains([]string{r.clients, r.routine, r.agreement, r.naming}, invariantBroken)
}

func judgeObservation(want expectation, got observation) invariantResults {
	result := func(applies, holds bool) string {
		switch {
		case !applies:
			return notApplicable
		case holds:
			return invariantHolds
		}
		return invariantBroken
	}
	isHealthy := got.verdict == "healthy"
	doctorIsContent := got.doctorCode == exitOK && len(got.problems) == 0
	exitCodeMatches := isHealthy == (got.statusCode == exitOK)
	mustName := !want.isRoutine && (!want.isLatent || len(got.problems) > 0)
	return invariantResults{
		clients:   result(len(got.failing) > 0, !isHealthy),
		routine:   result(want.isRoutine, isHealthy),
		agreement: result(true, isHealthy == doctorIsContent && exitCodeMatches),
		naming:    result(mustName, len(got.problems) > 0 && leadsToFault(want, got.viewpoint, got.problems[0])),
	}
}

// nodeMention matches phrases such as "broker 5", "voters [1,2]" and "nodes 1, 2 and 3".
var nodeMention = regexp.MustCompile(`(?i)\b(?:node|broker|controller|voter)s? \[?(\d+(?:(?:, ?| and | or )\d+)*)\b`)

// leadsToFault reports whether a finding names a faulty node.
func leadsToFault(want expectation, from viewpoint, f doctorFinding) bool {
	text := f.Message
	if want.hasNoQuorum {
		// Only the leader can report which voters are missing, unless their ports can be probed.
		if !from.seesVoters {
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
	return slices.ContainsFunc(want.faultyIDs, func(id int) bool { return slices.Contains(named, id) })
}

// judgeReports checks the invariants from both viewpoints, and returns their part of the result line.
func (c *faultCluster) judgeReports(t *testing.T) string {
	t.Helper()
	c.ignoreLint(t)
	responsive := c.nodesExcept(c.unresponsive...)
	broker := pickOne(c.random, sliceutil.Filter(responsive, (*node).isBroker))
	controller := pickOne(c.random, sliceutil.Filter(responsive, (*node).isController))
	viewpoints := []viewpoint{
		{fmt.Sprint("through broker ", broker.id), c.clientNet, broker.address(), c.shape.combined},
		{fmt.Sprint("with controller ", controller.id), c.adminNet, controller.controllerAddress(), true},
	}

	parts := make([]string, len(viewpoints))
	var group sync.WaitGroup
	for i, from := range viewpoints {
		group.Go(func() { parts[i] = c.judgeFrom(t, from) })
	}
	group.Wait()
	return strings.Join(parts, " | ")
}

func (c *faultCluster) judgeFrom(t *testing.T, from viewpoint) string {
	t.Helper()
	got := c.observe(t, from)
	results := judgeObservation(c.expected, got)

	// On a busy machine, the cluster may not have settled yet. That never excuses a healthy
	// verdict while the clients fail.
	if results.anyBroken() && results.clients != invariantBroken {
		t.Log("first attempt", describeJudgment(got, results))
		from.name += " (second attempt)"
		time.Sleep(settlingTime)
		got = c.observe(t, from)
		results = judgeObservation(c.expected, got)
	}

	summary := describeJudgment(got, results)
	if results.anyBroken() {
		status, doctor := c.runStatusAndDoctor(t, from, "text")
		t.Errorf("%s\nfailing clients: %q\n$ kraftctl status\n%v\n$ kraftctl doctor\n%v",
			summary, got.failing, status, doctor)
	}
	return summary
}

func describeJudgment(got observation, results invariantResults) string {
	firstRule := "no finding"
	if len(got.problems) > 0 {
		firstRule = got.problems[0].Rule
	}
	return fmt.Sprintf("%s: %s, %s; clients %s, routine %s, agreement %s, naming %s",
		got.name, cmp.Or(got.verdict, "no verdict"), firstRule,
		results.clients, results.routine, results.agreement, results.naming)
}

func (c *faultCluster) observe(t *testing.T, from viewpoint) observation {
	t.Helper()
	began := time.Now()
	status, doctor := c.runStatusAndDoctor(t, from, "json")
	var summary statusReport
	if err := json.Unmarshal([]byte(status.stdout), &summary); err != nil {
		t.Errorf("%s: cannot parse the output of status: %v\n%v", from.name, err, status)
	}
	var report doctorReport
	if err := json.Unmarshal([]byte(doctor.stdout), &report); err != nil {
		t.Errorf("%s: cannot parse the output of doctor: %v\n%v", from.name, err, doctor)
	}
	return observation{
		viewpoint:  from,
		verdict:    summary.Verdict,
		statusCode: status.code,
		doctorCode: doctor.code,
		problems:   sliceutil.Reject(report.Findings, func(f doctorFinding) bool { return f.Severity == "info" }),
		failing:    c.traffic.failingSince(began.Add(-failureWindow)),
	}
}

// runStatusAndDoctor runs both commands at the same time, so that they see the same state.
func (c *faultCluster) runStatusAndDoctor(t *testing.T, from viewpoint, format string) (status, doctor commandResult) {
	t.Helper()
	var group sync.WaitGroup
	for command, result := range map[string]*commandResult{"status": &status, "doctor": &doctor} {
		group.Go(func() {
			from.ns.do(func() { *result = c.run(t, command, "kafka://"+from.address, "--output", format) })
		})
	}
	group.Wait()
	return status, doctor
}

// ignoreLint makes doctor ignore the rules that the configuration files of the test violate.
func (c *faultCluster) ignoreLint(t *testing.T) {
	t.Helper()
	files := sliceutil.Map(c.nodes, func(n *node) string { return n.conf })
	got := c.run(t, append([]string{"validate", "--kafka-version", c.shape.version, "--output", "json"}, files...)...)
	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of validate: %v\n%v", err, got)
	}

	settings := "ignore:\n"
	for _, f := range report.Findings {
		if line := "  - {rule: " + f.Rule + ", reason: a test}\n"; !strings.Contains(settings, line) {
			settings += line
		}
	}
	mustWriteFile(t, c.path(operatorDir, ".kraftctl.yaml"), settings, 0o600)
}
