// This file queries the running controllers and brokers during a recovery, so that a node
// can determine its next step.

package resume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// queryControllers returns the state of the cluster, as reported by the controllers in the
// node's configuration. If there is no leader, cluster is nil, and seedIsRunning reports
// whether a controller has reached the Raft epoch of the recovered metadata log (the seed).
func (r *nodeRecovery) queryControllers(
	ctx context.Context,
) (cluster *recovery.Cluster, seedIsRunning bool, err error) {
	controllers := quorum.ControllerOptions(r.node)
	client, err := r.env.Ensure.Connector.Connect(controllers)
	if err != nil {
		return nil, false, err
	}
	defer client.Close()
	ctx, stop := r.env.Ensure.Interruptible(ctx)
	defer stop()

	status, err := quorum.Describe(ctx, client, client.Servers()...)
	if remote.IsClientError(err) || errors.Is(err, context.Canceled) {
		return nil, false, err
	}
	if err != nil { // no leader was found
		seedIsRunning, err = anyHasReachedEpoch(ctx, client, r.plan.Seed.Epoch)
		return nil, seedIsRunning, err
	}

	// The leader's log is closed afterward, so that repeated queries do not accumulate connections.
	err = r.env.Ensure.Connector.ReadClusterLog(controllers, func(log *metalog.Log) (err error) {
		cluster, err = r.plan.ReadCluster(status, log)
		return err
	})
	return cluster, false, err
}

// anyHasReachedEpoch reports whether a connected controller is in the given Raft epoch or
// a later one.
func anyHasReachedEpoch(ctx context.Context, controllers *remote.Cluster, epoch int32) (bool, error) {
	for _, server := range controllers.Connected() {
		current, err := controllers.CurrentEpoch(ctx, server)
		if remote.IsClientError(err) {
			return false, err
		}
		if err == nil && current >= epoch {
			return true, nil
		}
	}
	return false, nil
}

// queryOffsets asks the partition leaders for the offsets that the plan has to check. A failed
// query is part of the result. The error is set only if the command is interrupted.
func (r *nodeRecovery) queryOffsets(ctx context.Context) (*recovery.ReportedOffsets, error) {
	byLeader := map[int32][]recovery.OffsetQuery{}
	for _, query := range r.plan.OffsetQueries(r.cluster) {
		byLeader[query.Leader] = append(byLeader[query.Leader], query)
	}

	ctx, stop := r.env.Ensure.Interruptible(ctx)
	defer stop()

	result := &recovery.ReportedOffsets{Starts: map[string]int64{}, Ends: map[string]int64{}}
	for _, leader := range sliceutil.SortedKeys(byLeader) {
		err := r.queryLeader(ctx, r.cluster.State.Brokers[leader], byLeader[leader], result)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil && result.Failure == "" { // only the first failure is reported
			result.Failure = err.Error()
		}
	}
	return result, nil
}

// queryLeader adds the offsets of partitions that broker leads to result. It connects as this
// node would, on the inter-broker listener.
func (r *nodeRecovery) queryLeader(
	ctx context.Context, broker *image.Broker, queries []recovery.OffsetQuery, result *recovery.ReportedOffsets,
) error {
	listener := r.node.InterBrokerListenerName
	isInterBroker := func(endpoint image.Endpoint) bool { return strings.EqualFold(endpoint.Name, listener) }
	endpoint, found := sliceutil.Find(broker.Endpoints, isInterBroker)
	if !found {
		return fmt.Errorf("broker %d has no listener named %s", broker.ID, listener)
	}
	server := remote.Server(endpoint.Host, endpoint.Port)

	options := remote.Options{Servers: []string{server}}
	options.UseListener(r.node, listener)
	client, err := r.env.Ensure.Connector.Connect(options)
	if err != nil {
		return err
	}
	defer client.Close()

	var needEnd, needStart []remote.TopicPartition
	for _, query := range queries {
		partition := remote.TopicPartition{Topic: query.Topic, Partition: query.Partition}
		needEnd = append(needEnd, partition)
		if query.NeedsStart {
			needStart = append(needStart, partition)
		}
	}

	ends, err := client.LogEndOffsets(ctx, server, r.node.NodeID, needEnd)
	for partition, offset := range ends {
		result.Ends[partition.String()] = offset
	}
	if len(needStart) == 0 {
		return err
	}

	starts, startErr := client.LogStartOffsets(ctx, server, r.node.NodeID, needStart)
	for partition, offset := range starts {
		result.Starts[partition.String()] = offset
	}
	return cmp.Or(err, startErr)
}
