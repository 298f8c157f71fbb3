package verification

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery"
)

// An Observer gathers the facts for [Verify], once or repeatedly.
type Observer struct {
	Plan  *recovery.Plan
	Names []string // the nodes and addresses that the operator passed

	// Scope returns an opener that has not cached any host, and a function that closes its files.
	Scope func() (opener *source.Opener, end func())
	// Now returns the current time.
	Now func() time.Time

	// nodes supply the settings. They are kept, because reading a host takes long.
	nodes []*facts.Node
}

// Verify checks the recovery once. Unless isLast is true, it does not read the disks while it waits for
// the quorum or a broker. An error means that an argument cannot be used.
func (o *Observer) Verify(ctx context.Context, isLast bool) (*Report, error) {
	opener, end := o.Scope()
	defer end()

	seen := &Observation{
		Nodes: map[int32]PassedNode{},
		Disks: map[int32][]*facts.Directory{},
	}
	route, err := o.queryCluster(ctx, opener, seen)
	if err != nil {
		return nil, err
	}
	report := Verify(o.Plan, seen)
	if seen.Cluster == nil {
		return report, nil
	}
	if !isLast && awaitsNodes(report) {
		return report, nil
	}

	// A broker marks its strays when it starts, so the disks are read after it was seen running.
	o.examine(ctx, route, seen)
	return Verify(o.Plan, seen), nil
}

// awaitsNodes reports whether a report waits for the quorum or a broker, which the disks cannot explain.
func awaitsNodes(report *Report) bool {
	if report.Verdict != CheckPending {
		return false
	}
	if report.hasFormerDisks {
		return false // such a node may never join, and only its disk shows why
	}
	return slices.ContainsFunc(report.Checks, func(result CheckResult) bool {
		return result.Verdict == CheckPending && result.Name != healthCheck
	})
}

// examine sets the fields of seen that describe the disks and the health of the cluster.
func (o *Observer) examine(ctx context.Context, route online.BrokerQuery, seen *Observation) {
	opener, end := o.Scope()
	defer end()

	set, err := openNodes(ctx, opener, o.Names)
	if err != nil {
		seen.DiskFailures = []string{facts.ReasonOf(facts.NotAvailable, err).String()}
		set = &source.Set{}
	}
	nodes, failures := o.readNodes(ctx, set, facts.KindDirectories|facts.KindReplicas)
	seen.DiskFailures = append(seen.DiskFailures, failures...)
	for _, node := range nodes {
		// The directories of a running node are locked. Any others are a copy.
		if identity.SameCluster(node.ClusterID(), o.Plan.ClusterID) && (node.HasConfigFile() || node.Running) {
			id := node.StoredNodeID()
			seen.Disks[id] = append(seen.Disks[id], node.Directories...)
		}
	}

	// Unlike doctor, the verification also reaches the controllers through the settings of other hosts.
	if len(set.Clusters)+len(set.Configs()) == 0 {
		address := source.ClusterAddress(strings.Join(route.Controllers.Servers, ","))
		set.Clusters = []*source.Cluster{{Address: address, Options: route.Controllers, Brokers: route.Forwarded}}
	}
	opener.KeepDownloads()

	// The linter's own findings are not reported here, but they decide how a node that is down is described.
	needs := collect.Needs{Kinds: healthChecks().Needs() | facts.KindLint, Now: o.Now, Opener: opener}
	collected := collect.Collect(ctx, set, needs)
	seen.diagnose(collected.Clusters)
	if seen.Health != nil && seen.Health.NeedsSecondLook {
		collected.LookAgain(ctx)
		seen.diagnose(collected.Clusters)
	}
}

// openNodes opens the arguments, except backups, which show a node as it was before the recovery.
func openNodes(ctx context.Context, opener *source.Opener, names []string) (*source.Set, error) {
	if len(names) == 0 {
		return &source.Set{}, nil // Open would look for a node on this machine
	}
	set, err := source.Open(ctx, source.Args{Names: names, OnlyNodes: true, SkipFoundConfigs: true}, opener)
	if err != nil {
		return nil, err
	}
	set.Nodes = sliceutil.Reject(set.Nodes, func(node *source.Node) bool {
		return node.Backup != nil && !source.IsHost(node.Name)
	})
	return set, nil
}

// readNodes returns the nodes of set, and why any of them could not be read.
func (o *Observer) readNodes(
	ctx context.Context, set *source.Set, kinds facts.Kinds,
) (nodes []*facts.Node, failures []string) {
	needs := collect.Needs{Kinds: kinds, KeepRunningReplicas: true}
	for _, cluster := range collect.Collect(ctx, set, needs).Clusters {
		nodes = append(nodes, cluster.Nodes...)
		for _, input := range cluster.UnusableInputs {
			failures = append(failures, input.Reason.String())
		}
	}
	return nodes, failures
}

// queryCluster sets the fields of seen that come from the quorum leader and the brokers. It returns the
// route by which it has reached the leader, if any.
func (o *Observer) queryCluster(
	ctx context.Context, opener *source.Opener, seen *Observation,
) (online.BrokerQuery, error) {
	routes, problems, err := o.findRoutes(ctx, opener, seen.Nodes)
	if err != nil {
		return online.BrokerQuery{}, err
	}
	if len(routes) == 0 && len(problems) == 0 {
		return online.BrokerQuery{}, fault.New(fault.Usage,
			"also pass a node's server.properties, or kafka://HOST:PORT",
			"none of the arguments has the address of a controller")
	}

	seen.Failure = facts.Reason{Cause: facts.Unreachable, Message: "no node can be reached", Details: problems}
	for i, route := range routes {
		cluster, cause, err := queryLeader(ctx, o.Plan, opener.Kafka, route.Controllers)
		if err == nil {
			seen.Cluster = cluster
			route.State = cluster.State
			route.Status = cluster.Status
			o.queryBrokers(opener.Kafka, route, seen)
			return route, nil
		}

		// An answer says more than a failure to connect or to authenticate.
		seen.HasWrongLeader = cause == facts.NoAnswer && fault.KindOf(err) == fault.Conflict
		if i == 0 || cause == facts.NoAnswer || cause == facts.NoLeader {
			seen.Failure = facts.ReasonOf(cause, err)
		}
		if seen.HasWrongLeader {
			break
		}
	}
	return online.BrokerQuery{}, nil
}

// findRoutes returns the ways to reach the controllers, and why others are not available at present.
// It adds the nodes among the arguments to passed.
func (o *Observer) findRoutes(
	ctx context.Context, opener *source.Opener, passed map[int32]PassedNode,
) (routes []online.BrokerQuery, problems []string, err error) {
	if len(o.nodes) == 0 {
		set, err := openNodes(ctx, opener, sliceutil.Reject(o.Names, source.IsCluster))
		if err != nil {
			return nil, nil, err
		}
		const onlySettings = 0
		o.nodes, problems = o.readNodes(ctx, set, onlySettings)
	}

	for _, address := range sliceutil.Filter(o.Names, source.IsCluster) {
		route, err := routeToAddress(opener, address, passed)
		switch {
		case err == nil:
			routes = append(routes, route)
		case len(o.Names) == 1 && fault.KindOf(err) == fault.Usage:
			return nil, nil, err
		default: // the pods may still be starting, or another argument may have the controllers
			problems = append(problems, facts.ReasonOf(facts.Unreachable, err).String())
		}
	}

	for _, node := range o.nodes {
		if node.MayHaveOtherDirectories {
			continue // the settings of bare directories are placeholders
		}
		settings := node.Settings()
		passed[settings.NodeID] = describePassedNode(settings, settings.File)

		options := quorum.ControllerOptions(settings)
		if !node.HasConfigFile() { // another host supplies no credentials, and must not name local files
			options = kafka.Options{Servers: options.Servers, Role: kafka.Controller}
		}
		isSame := func(r online.BrokerQuery) bool { return slices.Equal(r.Controllers.Servers, options.Servers) }
		if len(options.Servers) > 0 && !slices.ContainsFunc(routes, isSame) {
			routes = append(routes, online.BrokerQuery{Controllers: options})
		}
	}
	return routes, problems, nil
}

// routeToAddress returns the route to a running cluster, and adds the nodes of a workload to passed.
func routeToAddress(opener *source.Opener, address string, passed map[int32]PassedNode) (online.BrokerQuery, error) {
	route := online.BrokerQuery{Forwarded: map[int32]string{}}
	if source.IsKubernetes(address) {
		if err := opener.Kubernetes.RefreshCluster(address); err != nil {
			return route, err
		}
		workload, err := opener.Kubernetes.FindWorkload(address)
		if err != nil {
			return route, err
		}
		for _, member := range workload.Members {
			if member.Config != nil {
				passed[member.Config.NodeID] = describePassedNode(member.Config, "")
			}
		}
		for _, listener := range workload.BrokerListeners() {
			route.Forwarded[listener.NodeID] = listener.Server
		}
	}

	var err error
	route.Controllers, err = opener.ClusterOptions(address)
	return route, err
}

func describePassedNode(settings *config.Node, file string) PassedNode {
	return PassedNode{ConfigFile: file, JoinsByItself: settings.Bool("controller.quorum.auto.join.enable")}
}

// queryLeader returns the cluster according to the quorum leader, or else an error and its cause.
func queryLeader(
	ctx context.Context, p *recovery.Plan, connector online.Connector, controllers kafka.Options,
) (*recovery.Cluster, facts.Cause, error) {
	client, err := connector.Connect(controllers)
	if err != nil {
		return nil, facts.ClientSettings, err
	}
	defer client.Close()

	status, err := quorum.Describe(ctx, client, client.Servers()...)
	switch {
	case kafka.IsClientError(err):
		return nil, causeOfClientError(err), err
	case err != nil && len(client.Connected()) == 0:
		return nil, facts.Unreachable, err
	case err != nil:
		return nil, facts.NoLeader, err
	case status.LeaderEpoch > p.Seed.Epoch && status.HighWatermark < 0:
		// Its committed log does not show yet whether it continues the seed.
		return nil, facts.NoLeader, errors.New("the new leader has not committed any record yet")
	}

	var cluster *recovery.Cluster
	err = connector.ReadClusterLog(controllers, func(log *metalog.Log) (err error) {
		cluster, err = p.ReadCluster(status, log)
		return err
	})
	if kafka.IsClientError(err) {
		return nil, causeOfClientError(err), err
	}
	return cluster, facts.NoAnswer, err
}

// causeOfClientError tells the errors that the operator must fix from those that are worth waiting for.
// A port-forward can time out or break while the pods start.
func causeOfClientError(err error) facts.Cause {
	if _, isTunnel := errors.AsType[*kafka.TunnelError](err); isTunnel && fault.KindOf(err) != fault.Usage {
		return facts.Unreachable
	}
	return facts.ClientSettings
}

// queryBrokers sets the offsets of the partitions and of the groups in seen.
func (o *Observer) queryBrokers(connector online.Connector, route online.BrokerQuery, seen *Observation) {
	queries := offsetQueries(o.Plan, seen.Cluster)
	needsGroups := len(o.Plan.TopicData.Losses)+len(o.Plan.Clients.GroupsAhead) > 0
	if len(queries) == 0 && !needsGroups {
		return
	}

	var peer *config.Node
	for _, node := range o.nodes {
		if node.HasConfigFile() && node.Settings().IsBroker() {
			peer = cmp.Or(peer, node.Settings())
		}
	}
	brokers := online.ConnectBrokers(connector, route, peer)
	defer brokers.Close()

	partitionOf := func(q offsetQuery) metadata.TopicPartition { return q.TopicPartition }
	withStart := sliceutil.Filter(queries, func(q offsetQuery) bool { return q.NeedsStart })
	ends, endsFailure := brokers.EndOffsets(sliceutil.Map(queries, partitionOf))
	starts, startsFailure := brokers.StartOffsets(sliceutil.Map(withStart, partitionOf))
	seen.Offsets = ReportedOffsets{Starts: starts, Ends: ends}
	if failure := cmp.Or(endsFailure, startsFailure); failure != nil {
		seen.Offsets.Failure = failure.String()
	}

	if needsGroups {
		groups, failure := brokers.GroupOffsets()
		seen.Groups = groups
		if failure != nil {
			seen.GroupsFailure = failure.String()
		}
	}
}
