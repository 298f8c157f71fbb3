package start_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/scenario"
	"github.com/kraftctl/kraftctl/testkit/starts"
)

// TestNoReportStopsANeededVoter takes each voter of each scenario and recorded start down in turn, and
// passes every subset of the nodes' files. No fix of doctor may then stop or restart one of the
// remaining voters, unless its next step starts the missing one. preflight and ensure do not collect the
// state of the voters.
func TestNoReportStopsANeededVoter(t *testing.T) {
	const interval = 3

	paths, err := filepath.Glob("../check/testdata/scenarios/*.txtar")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no scenarios: %v", err)
	}
	for i, path := range paths {
		if !sampling.Includes(i, interval) {
			continue
		}
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			checkWithEachVoterDown(t, scenario.InputsOf(archive).Cluster(t))
		})
	}

	bases, situations := starts.Load(t, "../../testdata/starts")
	for i, s := range append(situations, starts.LoadHandMade(t, "../../testdata/starts")...) {
		if !sampling.Includes(i, interval) {
			continue
		}
		t.Run(s.ID, func(t *testing.T) {
			t.Parallel()
			checkWithEachVoterDown(t, situationFacts(t, s, bases))
		})
	}
}

func checkWithEachVoterDown(t *testing.T, cluster *facts.Cluster) {
	checkEverySubset(t, "as given", cluster)
	for _, id := range votersOf(cluster) {
		down := withVoterDown(cluster, id)
		checkEverySubset(t, fmt.Sprintf("voter %d is down", id), down)

		// The report lists a stopped node under the error that has stopped it.
		for _, n := range down.Nodes {
			if n.Settings().NodeID == id {
				errors := []facts.LogError{{Message: "java.lang.OutOfMemoryError: Java heap space"}}
				n.ServerLog = &facts.ServerLog{Path: "crashed.log", Errors: facts.Observe(errors)}
				checkEverySubset(t, fmt.Sprintf("voter %d has crashed", id), down)
			}
		}
	}
}

// checkEverySubset does nothing unless the quorum works and has no voter to spare. With fewer than
// three voters it never has one, so a restart cannot wait.
func checkEverySubset(t *testing.T, state string, cluster *facts.Cluster) {
	leader := cluster.LeaderQuery()
	if leader == nil || len(leader.Status.Value.Voters) < 3 || leader.Status.Value.SpareVoters() != 0 {
		return
	}
	stopNeeded := finding.Stop(leader.Status.Value.CaughtUpVoterIDs()...)

	for subset := range 1 << len(cluster.Nodes) {
		passed, files := withOnlyNodes(cluster, subset)
		isForbidden := false
		for _, f := range health.Diagnose([]*facts.Cluster{passed}).Findings {
			isExempt := slices.Contains(wrongHistoryRules, f.Rule)
			isForbidden = isForbidden || isExempt || f.Prohibits(stopNeeded)
			steps := f.Steps()
			for i, step := range steps {
				isSwap := i+1 < len(steps) && swapsVoters(leader.Status.Value, step, steps[i+1])
				if !isExempt && !isSwap && (finding.Prohibition{Action: stopNeeded}).Forbids(step.Action) {
					t.Errorf("%s, files %v: %s stops a needed voter: %s", state, files, f.Rule, step.Text)
				}
				if hasUndeclaredStop(step) {
					t.Errorf("%s, files %v: %s has a stop without Does: %s", state, files, f.Rule, step.Text)
				}
			}
		}

		// The prohibition withholds the stops of any finding that this cluster happens not to have.
		if !isForbidden {
			t.Errorf("%s, files %v: no finding forbids stopping %v", state, files, stopNeeded.NodeIDs)
		}
	}
}

// swapsVoters reports whether two steps stop one voter, and start one that is down.
func swapsVoters(status *quorum.Status, stop, start finding.Step) bool {
	if len(stop.Action.NodeIDs) != 1 || start.Action.Verb != finding.VerbStart || len(start.Action.NodeIDs) != 1 {
		return false
	}
	id := start.Action.NodeIDs[0]
	return status.Voter(id) != nil && !slices.Contains(status.CaughtUpVoterIDs(), id)
}

// wrongHistoryRules report that the running quorum may have the wrong history, or that the disks which
// were passed are not those of the cluster. Their fixes may end that quorum on purpose.
var wrongHistoryRules = []string{
	clusterrules.StaleLeader.Slug, clusterrules.MetadataLost.Slug, clusterrules.SnapshotDiverged.Slug,
	clusterrules.NodeReplaced.Slug,
	loadrules.VotersChanged.Slug,
}

var (
	stopInstruction = regexp.MustCompile(`(?i)(^|[.,;:] |\b(and|or|then|first) )(stop|restart|reboot|shut down)\b`)
	stopCommand     = regexp.MustCompile(`\b(kill|fuser -k|rollout restart|delete pods?|systemctl (stop|restart))\b`)

	// otherStop matches the stops that leave every voter running: of clients, and of a node's second machine.
	otherStop = regexp.MustCompile(`(?i)stop (?:their producers|the application|Kafka on this machine, and disable)|` +
		`other machine, stop Kafka`)
)

// hasUndeclaredStop reports whether a step says to stop or restart something, but has no such action.
func hasUndeclaredStop(step finding.Step) bool {
	if step.Action.Verb == finding.VerbStop || step.Action.Verb == finding.VerbRestart {
		return false
	}
	return stopInstruction.MatchString(otherStop.ReplaceAllString(step.Text, "")) ||
		stopCommand.MatchString(step.Command.String())
}

// votersOf returns the voters according to the leader, or else according to the first node.
func votersOf(cluster *facts.Cluster) []int32 {
	if leader := cluster.LeaderQuery(); leader != nil {
		return leader.Status.Value.VoterIDs()
	}
	if len(cluster.Nodes) == 0 {
		return nil
	}
	first := cluster.Nodes[0]
	if log := first.MetadataLog.Value; log != nil && log.State != nil && len(log.State.Voters) > 0 {
		return slices.Sorted(maps.Keys(log.State.Voters))
	}
	return first.Settings().VoterIDs()
}

// withVoterDown returns a copy of a cluster in which one voter is down, and the others have a leader.
func withVoterDown(cluster *facts.Cluster, down int32) *facts.Cluster {
	voters := votersOf(cluster)
	query := facts.QuorumQuery{Address: "kafka://leader:9093", Progress: quorum.Progress{State: quorum.Advancing}}
	status := quorum.Status{LeaderID: down, Answered: "leader:9093"}
	leader := cluster.LeaderQuery()
	if leader != nil {
		query = *leader
		status = *leader.Status.Value
	}

	status.Voters = nil
	for _, id := range voters {
		voter := quorum.Replica{ID: id}
		if id == down {
			voter.FetchedAgo = 60_000
			voter.CaughtUpAgo = 60_000
		} else if status.LeaderID == down {
			status.LeaderID = id
		}
		status.Voters = append(status.Voters, voter)
	}
	query.Status = facts.Observe(&status)

	changed := *cluster
	changed.Quorums = []*facts.QuorumQuery{&query}
	changed.Contacts = sliceutil.Reject(cluster.Contacts, func(c *facts.Contact) bool { return c.NodeID == down })
	changed.Nodes = sliceutil.Map(cluster.Nodes, func(original *facts.Node) *facts.Node {
		n := *original
		id := n.Settings().NodeID
		switch {
		case id == down:
			n.Ready = false
			n.HasProcess = false
			n.Readiness = facts.Observe(facts.Readiness{})
		case slices.Contains(voters, id) && (leader == nil || n.IsDown()):
			n.Ready = true
			n.Readiness = facts.Observe(facts.Readiness{Listening: true})
		}
		log := n.MetadataLog.Value
		if id == status.LeaderID && !changed.LiveMetadata.Known() && log != nil && log.State != nil {
			changed.LiveMetadata = facts.Observe(log.State)
		}
		return &n
	})
	return &changed
}

// withOnlyNodes returns a copy of a cluster with the nodes whose bits are set in subset, and their files.
func withOnlyNodes(cluster *facts.Cluster, subset int) (*facts.Cluster, []string) {
	passed := *cluster
	passed.Nodes = nil
	var files []string
	for i, n := range cluster.Nodes {
		if subset&(1<<i) != 0 {
			passed.Nodes = append(passed.Nodes, n)
			files = append(files, n.Settings().File)
		}
	}
	return &passed, files
}
