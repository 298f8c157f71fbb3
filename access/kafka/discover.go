package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file locates the quorum leader.

// leaderInfo identifies the leader of an epoch, as reported by some server.
type leaderInfo struct {
	server string // HOST:PORT
	id     int32  // negative if there is no leader
	epoch  int32
}

// discover locates the leader, unless it is already known. It queries all bootstrap servers
// concurrently and accepts the first confirmed leader. retriable reports whether a failure
// may be temporary.
func (l *leader) discover(ctx context.Context) (retriable bool, err error) {
	if l.server != "" {
		return false, nil
	}
	minEpoch := l.epoch
	answers := First(ctx, l.cluster.Servers(), func(ctx context.Context, server string) (leaderInfo, error) {
		return l.cluster.findLeader(ctx, server, minEpoch)
	})
	best := slices.MaxFunc(answers, func(a, b Answer[leaderInfo]) int {
		return cmp.Compare(outcomeOf(a), outcomeOf(b))
	})

	bestOutcome := outcomeOf(best)
	if bestOutcome == leaderFound {
		l.leaderInfo = best.Value
		return false, nil
	}

	// If there was a leader a moment ago, an election is probably in progress.
	hadLeader := l.epoch > initialEpoch
	if _, isViaBroker := errors.AsType[*BrokerOnlyError](best.Err); hadLeader && isViaBroker {
		return true, lostLeaderError(best.Err)
	}
	if hadLeader {
		return bestOutcome != clientError, best.Err
	}

	err = best.Err
	if bestOutcome == unreachable || bestOutcome == noLeaderKnown {
		err = markLeaderless(err, answers)
	}
	return mayGetLeaderSoon(best), err
}

// discoveryRoundTrips is how many round trips it takes to ask a follower for the leader, and to confirm
// that leader, on new connections.
const discoveryRoundTrips = 2 * (handshakeRoundTrips + 1)

// discoverPromptly is like discover, but gives up after limit, unless the responses until then show that
// the network is too slow for that limit.
func (l *leader) discoverPromptly(ctx context.Context, limit time.Duration) error {
	discoverWithin := func(limit time.Duration) (hasRunOut bool, err error) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		_, err = l.discover(ctx)
		return err != nil && ctx.Err() != nil, err
	}

	hasRunOut, err := discoverWithin(limit)
	if needed := l.cluster.session.patience(discoveryRoundTrips); hasRunOut && needed > limit {
		_, err = discoverWithin(needed) // the connections, and their pending handshakes, are still open
	}
	return err
}

// LacksLeader reports whether no controller answers within limit as a leader that serves the log. It is false
// after a failure that waiting cannot cure, such as unusable settings or a rejected login.
func (c *Cluster) LacksLeader(ctx context.Context, limit time.Duration) bool {
	if c.Unusable() != nil {
		return false
	}
	l := leader{cluster: c}
	if err := l.discoverPromptly(ctx, limit); err != nil {
		isPermanent := IsClientError(err) || IsDeclined(err) || RejectionOf(err) != nil
		return !isPermanent
	}

	// A new leader serves nothing until it has committed a record.
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	state, _, err := c.fetchState(ctx, l.server, l.epoch)
	return err != nil || state.ErrorCode != 0 || state.HighWatermark < 0
}

// lostLeaderError replaces a [BrokerOnlyError] about a broker that has led to the log before, so that
// the address is not the problem.
func lostLeaderError(err error) error {
	lost := fault.New(fault.Failure, "check that a majority of the controllers is running",
		"lost contact with the quorum leader")
	if explained, ok := errors.AsType[*fault.Error](err); ok {
		lost.Details = explained.Details
	}
	return lost
}

// mayGetLeaderSoon reports whether it is worth waiting for a leader in a cluster that has not
// had one so far. best is the most informative answer of its servers.
func mayGetLeaderSoon(best Answer[leaderInfo]) bool {
	switch outcomeOf(best) {
	case noLeaderKnown:
		return true // A controller is running, so an election may be in progress.
	case leaderUnavailable:
		return !IsUnknownHost(best.Err) // Waiting does not make a host name resolve.
	default:
		return false
	}
}

// markLeaderless wraps err so that it satisfies [IsLeaderless]. However, a server that
// accepted the connection and then failed may be the leader. If answers have such a failure,
// markLeaderless appends it to err instead.
func markLeaderless(err error, answers []Answer[leaderInfo]) error {
	for _, answer := range answers {
		if outcomeOf(answer) == requestFailed {
			return fmt.Errorf("%w; %w", err, answer.Err)
		}
	}
	return &leaderlessError{err}
}

// outcome is the result of asking one server for the leader. The values are ordered
// from the least to the most informative, and the most informative one is reported.
type outcome int

const (
	unreachable       outcome = iota // see IsUnreachable
	requestFailed                    // the server may be running, but gave no usable answer
	noLeaderKnown                    // the server is a controller that knows no leader
	leaderUnavailable                // the server reported a leader, but confirmLeader failed
	clientError                      // see IsClientError
	leaderFound
)

// outcomeOf classifies a result of findLeader.
func outcomeOf(answer Answer[leaderInfo]) outcome {
	answered := answer.Value.server != ""
	switch {
	case answer.Err == nil:
		return leaderFound
	case IsClientError(answer.Err):
		return clientError
	case answered && answer.Value.id >= 0:
		return leaderUnavailable
	case answered:
		return noLeaderKnown
	case IsUnreachable(answer.Err):
		return unreachable
	}
	return requestFailed
}

// findLeader asks server for the leader, and confirms that this leader serves the log. A
// controller that reports an epoch before minEpoch counts as having no leader.
//
// If server is a controller and has responded, the result has the reported ID and epoch even
// on error. outcomeOf uses them to tell the failures apart.
func (c *Cluster) findLeader(ctx context.Context, server string, minEpoch int32) (leaderInfo, error) {
	isBroker, err := c.IsBroker(ctx, server)
	if err != nil {
		return leaderInfo{}, err
	}
	if isBroker {
		return c.findLeaderViaBroker(ctx, server)
	}

	partition, advertised, err := c.fetchState(ctx, server, initialEpoch)
	if err != nil {
		return leaderInfo{}, err
	}

	reported := partition.CurrentLeader
	candidate := leaderInfo{server: server, id: reported.LeaderID, epoch: reported.LeaderEpoch}
	if candidate.id < 0 || candidate.epoch < minEpoch {
		return candidate, fault.New(fault.Failure,
			"start a majority of the controllers, or pass a controller's log directory instead of an address; if "+
				"the majority is permanently lost, see 'kraftctl recover --help'",
			"cannot fetch the metadata log because the controllers have no leader")
	}

	// Try server itself before the advertised address, which may not be reachable from here.
	if err := c.confirmLeader(ctx, candidate); err == nil {
		return candidate, nil
	}
	if advertised == "" {
		return candidate, fault.New(fault.Failure,
			"specify the addresses of all controllers: "+Scheme+"HOST:PORT,HOST:PORT,HOST:PORT",
			"the quorum leader is node %d, which is not at any of the specified addresses", candidate.id)
	}
	candidate.server = advertised
	return candidate, c.confirmLeader(ctx, candidate)
}

// LogRequirement states what a client needs in order to fetch the metadata log.
const LogRequirement = "reading the metadata log requires access to the controller listener and, with an " +
	"authorizer, the ClusterAction permission on the cluster"

// BrokerOnlyError reports that a broker has answered, but did not lead to the metadata log.
type BrokerOnlyError struct {
	Server    string // the broker, as HOST:PORT
	QuorumErr error  // why the broker did not describe the quorum; nil if it did
}

func (e *BrokerOnlyError) Error() string {
	return e.Server + " is a broker, and only controllers serve the metadata log"
}

// findLeaderViaBroker returns the leader from a broker's DescribeQuorum response, which has
// the controllers' endpoints since Kafka 3.9.
func (c *Cluster) findLeaderViaBroker(ctx context.Context, server string) (leaderInfo, error) {
	resp, err := c.DescribeQuorum(ctx, server)
	if IsNotKRaft(err) {
		return leaderInfo{}, err
	}
	notFound := fault.New(fault.Usage,
		LogRequirement+"; specify a controller address from controller.quorum.bootstrap.servers or "+
			"controller.quorum.voters",
		"%w", &BrokerOnlyError{Server: server, QuorumErr: err})
	if err != nil {
		notFound.Details = []string{err.Error()}
		return leaderInfo{}, notFound
	}

	// All brokers name the same leader, and the requests to one server run in sequence. Without
	// this limit, a firewall would cost one timeout for each broker and each listener.
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()

	partition := resp.Topics[0].Partitions[0]
	for _, node := range resp.Nodes {
		if node.NodeID != partition.LeaderID {
			continue
		}
		for _, listener := range node.Listeners {
			address := Server(listener.Host, listener.Port)
			candidate := leaderInfo{server: address, id: partition.LeaderID, epoch: partition.LeaderEpoch}
			err := c.confirmLeader(ctx, candidate)
			if err == nil {
				return candidate, nil
			}
			detail := fmt.Sprintf("listener %s: %v", truncate(listener.Name), err)
			notFound.Details = append(notFound.Details, detail)
			if rejectsSettings(err) {
				notFound.Hint = LogRequirement + "; pass the client settings for that listener with " +
					"--controller-command-config"
			}
		}
	}
	return leaderInfo{}, notFound
}

// rejectsSettings reports whether an error of confirmLeader suggests that the listener needs other
// security settings.
func rejectsSettings(err error) bool {
	staged, hasStage := errors.AsType[*stageError](err)
	notKafka, isNotKafka := errors.AsType[*notKafkaError](err)
	failsTLS := hasStage && staged.stage == stageTLS || isNotKafka && notKafka.isTLSAlert()
	return failsTLS || IsAuthenticationFailure(err) || IsClosedByServer(err)
}

// confirmLeader checks that candidate.server serves the metadata log in candidate.epoch.
func (c *Cluster) confirmLeader(ctx context.Context, candidate leaderInfo) error {
	partition, _, err := c.fetchState(ctx, candidate.server, candidate.epoch)
	if err == nil {
		err = kerr.ErrorForCode(partition.ErrorCode)
	}
	if err != nil {
		return fault.New(fault.Failure,
			"specify a reachable address of the leader, or pass --resolve "+
				text.AddressOrPlaceholder(candidate.server, "NAME:PORT")+"=HOST:PORT",
			"cannot query the quorum leader (node %d at %s): %w", candidate.id, candidate.server, err)
	}
	return nil
}

// initialEpoch precedes the epoch of every leader. It is sent when the epoch is not known.
const initialEpoch = 0

// fetchState sends a Fetch request that returns no records. The response tells which leader
// and epoch server knows, and has an error code unless server leads in leaderEpoch.
func (c *Cluster) fetchState(
	ctx context.Context, server string, leaderEpoch int32,
) (partition *kmsg.FetchResponseTopicPartition, leaderAddress string, err error) {
	return c.fetchLog(ctx, server, leaderEpoch, logPosition{offset: offsetPastEnd}, smallFetchBytes)
}

// A ReportedLeader is the quorum leader according to one controller. That leader may have stopped since.
type ReportedLeader struct {
	ID     int32  // negative if the controller has no leader
	Server string // HOST:PORT; empty without a leader, and before Kafka 3.9
}

// ReportedLeader asks a controller for its leader. That requires the ClusterAction permission, but
// works with every metadata.version.
func (c *Cluster) ReportedLeader(ctx context.Context, server string) (ReportedLeader, error) {
	partition, address, err := c.fetchState(ctx, server, initialEpoch)
	if err != nil {
		return ReportedLeader{ID: -1}, err
	}
	return ReportedLeader{ID: partition.CurrentLeader.LeaderID, Server: address}, nil
}

// CurrentEpoch returns the latest epoch that a controller knows, even if it has no leader.
func (c *Cluster) CurrentEpoch(ctx context.Context, server string) (int32, error) {
	partition, _, err := c.fetchState(ctx, server, initialEpoch)
	if err != nil {
		return -1, err
	}
	return partition.CurrentLeader.LeaderEpoch, nil
}
