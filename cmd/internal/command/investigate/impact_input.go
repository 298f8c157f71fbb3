package investigate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check/impact"
	"github.com/kraftctl/kraftctl/cluster/collect/online"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file gathers the input of the predictions of inspect impact, inspect partitions and
// restart-order.

// ImpactCluster returns the cluster with the state img. The brokers' static settings come
// from brokerConfig, which is a file, the address of a running broker, or empty.
func (l *StateLoader) ImpactCluster(img *image.Image, brokerConfig string) (*impact.Cluster, error) {
	cluster := &impact.Cluster{State: img, Voters: l.QuorumState().Voters, Defaults: map[string]string{}}
	if brokerConfig == "" {
		return cluster, nil
	}

	conn, err := l.app.Opener.ConnectToBroker(brokerConfig)
	if err != nil {
		return nil, err
	}
	if conn == nil {
		return cluster, configureFromFile(l.app, cluster, brokerConfig)
	}
	defer conn.Close() //nolint:errcheck // the connection was only used for queries
	return cluster, configureFromBroker(cluster, conn)
}

// newWriteCheck returns the check of the partitions in img, which is the state at the position at. It
// looks for min.insync.replicas outside the metadata only if a partition needs that value.
func (l *StateLoader) newWriteCheck(img *image.Image, at string) (impact.WriteCheck, error) {
	cluster := &impact.Cluster{State: img, Defaults: map[string]string{}}
	if !needsStaticMinISR(cluster) {
		return cluster.NewWriteCheck(), nil
	}

	_, configs := source.SplitNodeConfigs([]string{l.Path})
	isLatest := at == "" && l.point == ""

	var err error
	switch {
	case l.broker != nil:
		addBrokerState(l.app, l.Path, cluster, l.broker)
	case l.target.IsLeaderLog() && isLatest:
		// If no broker answers, the check assumes Kafka's default.
		values, _ := queryBrokersOfQuorum(l.app, l.Path, img)
		cluster.UseBrokerValues(values)
	case len(configs) > 0:
		err = configureFromFile(l.app, cluster, l.Path)
	}
	return cluster.NewWriteCheck(), err
}

// needsStaticMinISR reports whether the state of any partition depends on a broker's server.properties.
func needsStaticMinISR(cluster *impact.Cluster) bool {
	if !cluster.LacksMinISR() {
		return false
	}
	writes := cluster.NewWriteCheck()
	for topic, p := range cluster.State.Topics.Unsettled() {
		writes.IsUnderMinISR(topic.Name, &p)
		if writes.AssumesMinISR() {
			return true
		}
	}
	return false
}

// noteAssumedMinISR prints a note if writes may have missed a partition that rejects writes.
func (l *StateLoader) noteAssumedMinISR(writes impact.WriteCheck) {
	if !writes.AssumesMinISR() {
		return
	}
	note := "assumed Kafka's default min.insync.replicas=1 for the topics whose value is unknown"
	if l.broker == nil && !l.target.IsLeaderLog() {
		note += "; on a broker's host, pass its server.properties instead of the log directory"
	}
	l.app.Notes().Note(note)
}

// configureFromBroker sets the defaults of cluster to the settings of a running broker.
func configureFromBroker(cluster *impact.Cluster, conn *remote.Cluster) error {
	// The ID of the broker at this address is not known, so all brokers are candidates.
	brokers := slices.Collect(maps.Keys(cluster.State.Brokers))
	server := conn.Servers()[0]
	settings, err := conn.BrokerConfigs(context.Background(), server, brokers, impact.MinISR, impact.Unclean)
	if err != nil {
		return err
	}

	for key, setting := range settings {
		if setting.Value != nil {
			cluster.Defaults[key] = *setting.Value
		}
	}
	return nil
}

// QueryBrokerValues asks the brokers of the cluster at address for the settings that determine
// the impact of a restart. The result is an argument for [impact.Cluster.UseBrokerValues].
func QueryBrokerValues(
	app *cli.App, address string, state *image.Image, status *quorum.Status,
) (map[int32]map[string]string, error) {
	running, err := app.Opener.OpenCluster(address)
	if err != nil {
		return nil, err
	}
	query := online.BrokerQuery{State: state, Controllers: running.Options, Status: status}
	if running.Workload != nil {
		// If the brokers belong to another workload, their own addresses are the only way.
		if forwarded := app.Opener.Kubernetes.ForwardToBrokers(running.Workload); len(forwarded) > 0 {
			query.Forwarded = forwarded
		}
	}
	return online.QueryBrokerValues(app.Opener.Kafka, query, impact.MinISR, impact.Unclean)
}

// queryBrokersOfQuorum is like [QueryBrokerValues] for a caller that has not yet described the quorum.
func queryBrokersOfQuorum(app *cli.App, address string, state *image.Image) (map[int32]map[string]string, error) {
	conn, err := app.Opener.ConnectTo(address)
	if err != nil {
		return nil, err
	}
	defer conn.Close() //nolint:errcheck // the connection was only used for queries

	status, err := quorum.Describe(context.Background(), conn, conn.Servers()...)
	if err != nil {
		return nil, err
	}
	return QueryBrokerValues(app, address, state, status)
}

// configureFromFile sets the defaults of cluster to the settings in a server.properties file.
func configureFromFile(app *cli.App, cluster *impact.Cluster, name string) error {
	file, err := app.Opener.ReadConfig(name)
	if err != nil {
		return err
	}
	const versionFlag = "" // these commands have no --kafka-version
	version, err := app.ReleaseOr(versionFlag, release.Newest(), name)
	if err != nil {
		return err
	}

	// Even if Kafka rejects the file, the few settings that matter here may be correct. Only
	// a file that cannot be parsed at all is an error.
	verdict := file.Check(version)
	if problem := verdict.Refusal; problem != nil && problem.Code == config.BadEscape {
		return cli.UsageError(fmt.Errorf("%s: %w", name, problem), problem.Hint)
	}
	cluster.Configure(verdict.Node)

	// A broker's file that does not set the key confirms Kafka's default.
	if verdict.Node.IsBroker() {
		cluster.ConfirmDefaultMinISR()
	}
	return nil
}

// addBrokerState completes the model of the cluster at address, whose state comes from a broker.
func addBrokerState(app *cli.App, address string, cluster *impact.Cluster, state *online.BrokerState) {
	cluster.LacksLog = true
	if state.Quorum.Known() {
		applyQuorumStatus(cluster, state.Quorum.Value)
	}

	// Without the topics' own values, the report must keep stating that it assumes a value.
	if state.TopicDefaults == nil {
		return
	}

	// The reported values include the dynamic configs, so they take precedence over a file. If the
	// other brokers do not answer, the values of the first broker apply to all.
	maps.Copy(cluster.Defaults, state.TopicDefaults)
	values, _ := QueryBrokerValues(app, address, state.Image, &quorum.Status{ClusterID: state.ClusterID})
	cluster.UseBrokerValues(values)
}

// LiveStatus is the state of a running cluster's quorum.
type LiveStatus struct {
	Quorum   *quorum.Status
	Progress quorum.Progress
}

// AddLiveStatus queries the quorum at address, and updates cluster with [applyQuorumStatus].
func AddLiveStatus(app *cli.App, address string, cluster *impact.Cluster) (LiveStatus, error) {
	conn, err := app.Opener.ConnectTo(address)
	if err != nil {
		return LiveStatus{}, err
	}
	defer conn.Close() //nolint:errcheck // the connection was only used for queries

	ctx := context.Background()
	status, err := quorum.Describe(ctx, conn, conn.Servers()...)
	if err != nil {
		return LiveStatus{}, err
	}
	applyQuorumStatus(cluster, status)

	progress := quorum.WatchProgress(ctx, conn, status)
	return LiveStatus{Quorum: status, Progress: progress}, progress.Err
}

// applyQuorumStatus records in cluster the current leader, the nodes that are not keeping up
// with the leader, and the voters if they are not known yet.
func applyQuorumStatus(cluster *impact.Cluster, status *quorum.Status) {
	// The LeaderChange record that lists static voters may no longer be in the log.
	if len(cluster.Voters) == 0 {
		cluster.Voters = status.VoterIDs()
	}

	for _, node := range cluster.Nodes() {
		// A voter that came back with a new disk fetches as an observer, and cannot vote.
		voter := status.Voter(node.Node)
		isLaggingVoter := voter != nil && !voter.IsCaughtUp()
		if status.IsSilent(node.Node) || isLaggingVoter {
			cluster.Silent = append(cluster.Silent, node.Node)
		}
	}
	cluster.State.Leader.ID = status.LeaderID
}
