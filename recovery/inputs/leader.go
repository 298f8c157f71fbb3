package inputs

import (
	"context"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery"
)

// leaderTimeout limits the search for a leader. The addresses of lost hosts often do not answer at all.
const leaderTimeout = 3 * time.Second

// findLeader returns the leader of the plan's cluster, compared with logs. It returns nil if none
// answers, for whatever reason, because 'recover apply' queries the controllers again from each host.
func (r *Request) findLeader(env *Env, plan *recovery.Plan, logs []*copies.Copy) *recovery.RunningLeader {
	if plan.Mode == recovery.Endpoints || len(r.AbandonedEpochs) > 0 {
		return nil // these plans expect a leader
	}
	if r.Pods != nil || plan.OriginalQuorum() != nil {
		return nil // these plans have their own way to deal with one
	}
	options := r.controllerOptions(plan)
	if len(options.Servers) == 0 {
		return nil
	}

	status, err := describePromptly(env, options)
	if err != nil || identity.ClustersDiffer(status.ClusterID, plan.ClusterID) {
		return nil
	}

	// A leader that has lost its followers does not resign at once.
	leader := &recovery.RunningLeader{Status: status}
	if !majority.Reached(len(leader.ActiveVoters()), len(status.Voters)) {
		return nil
	}

	logs = sliceutil.Filter(logs, func(log *copies.Copy) bool { return log.End > 0 })
	slices.SortStableFunc(logs, func(a, b *copies.Copy) int {
		return sliceutil.CompareTrueFirst(a.Name == plan.Chosen.Name, b.Name == plan.Chosen.Name)
	})
	comparisons, err := online.CompareLogsWithLeader(env.Opener.Kafka, options, status,
		sliceutil.Map(logs, func(log *copies.Copy) *metalog.Log { return log.Log })...)
	if err != nil || len(comparisons) == 0 {
		return leader
	}

	// The source log may itself be a copy of the leader's, so any log with a lost history counts.
	i := max(0, slices.IndexFunc(comparisons, facts.LeaderComparison.LacksHistory))
	leader.Inclusion = comparisons[i].Inclusion
	leader.Node = logs[i].Title()
	return leader
}

// controllerOptions returns the addresses of the controllers. It prefers a file on this machine, because
// a host or an archive supplies no credentials. The credentials in that file go only to the addresses
// that it lists, and never to those in a log.
func (r *Request) controllerOptions(plan *recovery.Plan) kafka.Options {
	ids := sliceutil.SortedKeys(r.Configs)
	slices.SortStableFunc(ids, func(a, b int32) int {
		return sliceutil.CompareTrueFirst(!slices.Contains(r.PartialConfigs, a), !slices.Contains(r.PartialConfigs, b))
	})

	var options kafka.Options
	for _, id := range ids {
		if configured := quorum.ControllerOptions(new(r.Configs[id])); len(configured.Servers) > 0 {
			if !slices.Contains(r.PartialConfigs, id) {
				return configured
			}
			options = configured
			break
		}
	}
	servers := slices.Concat(options.Servers, plan.ControllerAddresses)
	options.Servers = slices.Compact(slices.Sorted(slices.Values(servers)))
	return options
}

// describePromptly returns the state of the quorum, and waits for at most leaderTimeout.
func describePromptly(env *Env, options kafka.Options) (*quorum.Status, error) {
	ctx, cancel := context.WithTimeout(context.Background(), leaderTimeout)
	defer cancel()

	cluster, err := env.Opener.Kafka.Connect(options)
	if err != nil {
		return nil, err
	}
	defer cluster.Close()
	return quorum.Describe(ctx, cluster, options.Servers...)
}
