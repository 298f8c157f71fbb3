package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// claim says who leads the controllers: a node at a server, in an epoch.
type claim struct {
	server    string
	id, epoch int32
}

// find looks for the leader unless it is known: it asks all given servers at once, and takes the first answer that proves true. again means
// that there may be another answer soon.
func (l *leader) find(ctx context.Context) (again bool, err error) {
	if l.server != "" {
		return false, nil
	}
	newest := l.epoch
	answers := First(ctx, l.cluster.Servers(), func(ctx context.Context, server string) (claim, error) {
		return l.cluster.leaderBy(ctx, server, newest)
	})
	best := slices.MaxFunc(answers, func(a, b Answer[claim]) int { return cmp.Compare(outcomeOf(a), outcomeOf(b)) })
	outcome := outcomeOf(best)
	if outcome == leaderFound {
		l.claim = best.Value
		return false, nil
	}
	if l.epoch > 0 { // There was a leader a moment ago.
		return outcome != clientError, best.Err
	}

	again = outcome == noLeaderKnown || outcome == leaderUnavailable && !IsUnknownHost(best.Err)
	if outcome != unreachable && outcome != noLeaderKnown {
		return again, best.Err
	}

	// A server that accepted the connection and then failed may be the leader.
	for _, answer := range answers {
		if outcomeOf(answer) == requestFailed {
			return again, fmt.Errorf("%w; %w", best.Err, answer.Err)
		}
	}
	return again, &leaderlessError{best.Err}
}

// outcome is the result of asking one server for the leader. If the servers give
// different results, the greatest one is reported.
type outcome int

const (
	unreachable       outcome = iota
	requestFailed             // the server may be running, but gave no usable answer
	noLeaderKnown             // the server is a controller that knows no leader
	leaderUnavailable         // the server named a leader, which did not confirm that
	clientError               // see IsClientError
	leaderFound
)

func outcomeOf(answer Answer[claim]) outcome {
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

// leaderBy returns the leader by what a server says, which it may say beside an error. That is the server itself if it answers as the leader,
// whatever address it advertises: this machine may not know that.
func (c *Cluster) leaderBy(ctx context.Context, server string, newest int32) (claim, error) {
	if broker, err := c.IsBroker(ctx, server); err != nil || broker {
		if err != nil {
			return claim{}, err
		}
		return c.leaderByBroker(ctx, server)
	}
	p, advertised, err := c.askLog(ctx, server, 0, point{offset: beyond}, little)
	if err != nil {
		return claim{}, err
	}
	found := claim{server, p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch}
	switch {
	case found.id < 0 || found.epoch < newest:
		return found, fault.New(fault.Failure,
			"start a majority of the controllers, or pass a controller's log directory instead of an address; if "+
				"the majority is permanently lost, see 'kraftctl recover --help'",
			"cannot fetch the metadata log because the controllers have no leader")
	case c.leads(ctx, found) == nil:
		return found, nil
	case advertised == "":
		return found, fault.New(fault.Failure, "specify the addresses of all controllers: "+Scheme+"HOST:PORT,HOST:PORT,HOST:PORT",
			"the quorum leader is node %d, which is not at any of the specified addresses", found.id)
	}
	found.server = advertised
	return found, c.leads(ctx, found)
}

// leaderByBroker returns the leader by what a broker says of the controllers, from Kafka 3.9 on.
func (c *Cluster) leaderByBroker(ctx context.Context, server string) (claim, error) {
	err := fault.New(fault.Usage,
		"specify a controller address from controller.quorum.bootstrap.servers or controller.quorum.voters",
		"%s is a broker, and only controllers serve the metadata log", server)
	answer, failed := c.DescribeQuorum(ctx, server)
	if failed != nil {
		return claim{}, err
	}
	p := answer.Topics[0].Partitions[0]
	for _, node := range answer.Nodes {
		for _, at := range node.Listeners {
			found := claim{Server(at.Host, at.Port), p.LeaderID, p.LeaderEpoch}
			if node.NodeID == p.LeaderID {
				if failed = c.leads(ctx, found); failed == nil {
					return found, nil
				}
				err.Details = append(err.Details, failed.Error())
			}
		}
	}
	return claim{}, err
}

// leads asks a server whether it leads as was claimed.
func (c *Cluster) leads(ctx context.Context, who claim) error {
	p, _, err := c.askLog(ctx, who.server, who.epoch, point{offset: beyond}, little)
	if err == nil {
		err = kerr.ErrorForCode(p.ErrorCode)
	}
	if err != nil {
		return fault.New(fault.Failure, "specify a reachable address of the leader, or pass --resolve "+config.Address(who.server, "NAME:PORT")+"=HOST:PORT",
			"cannot query the quorum leader (node %d at %s): %w", who.id, who.server, err)
	}
	return nil
}

// leader is the active controller: it alone serves the metadata log. Its server is "" while it is not known; id and epoch are then those of
// the last one that was.
type leader struct {
	cluster *Cluster
	claim
	followed bool // that of [View.Follow]
	// spot is where the leader of an epoch has sent what cannot be read; damage is why. It logs an error when it is asked for that again.
	spot   point
	damage error
}

const (
	answerSize = 8 << 20       // how much to ask for at a time, in bytes: few large requests cost a leader least
	little     = 32 << 10      // how much to ask for where the first records, or none, are enough
	current    = -1            // stands for the current epoch, which goes with any offset after the log's start
	beyond     = math.MaxInt64 // an offset that no log has: the answer has no records, but all the rest
)

// fetch asks the leader for what follows a point of the log, and for about so many bytes at most. Up to Kafka 4.2, it may send more.
func (l *leader) fetch(from point, most int32) (p *kmsg.FetchResponseTopicPartition, err error) {
	if l.damage != nil && l.spot == (point{from.offset, l.epoch}) {
		return nil, l.damage
	}
	err = l.retry(func(ctx context.Context, server string) (err error) {
		at := from
		if at.epoch == current {
			at.epoch = l.epoch
		}
		p, _, err = l.cluster.askLog(ctx, server, l.epoch, at, most)
		switch {
		case err != nil:
			return err
		case p.ErrorCode == kerr.KafkaStorageError.Code:
			return l.damaged("log at offset", from.offset, kerr.KafkaStorageError)
		case p.ErrorCode != 0:
			return fault.New(fault.Failure,
				"check the leader's server log, or pass the log directory of any controller instead of an address",
				"the quorum leader %s did not send the metadata log from offset %d: %w",
				server, from.offset, kerr.ErrorForCode(p.ErrorCode))
		case p.HighWatermark < 0:
			return fault.New(fault.Failure,
				"make sure that a majority of the controllers are running and can reach the leader; see "+
					"'kraftctl quorum status'",
				"the quorum leader %s has not established a high watermark yet", server)
		}
		return nil
	})
	if err != nil || len(p.RecordBatches) == 0 {
		return p, err
	}
	size, next, damage := checked(p.RecordBatches, from.offset)
	if damage != nil && (size == 0 || !isCut(damage)) {
		l.spot, l.damage = point{next, l.epoch}, l.damaged("log at offset", next, damage)
	}
	if size == 0 {
		return nil, l.damage
	}
	p.RecordBatches = p.RecordBatches[:size] // what follows is asked for next
	return p, nil
}

// errNotServed is the answer to a request for a snapshot that the leader does not have, or for a position behind its end, or of a server that
// does not lead: Kafka does not say which.
var errNotServed = errors.New("the quorum leader does not serve the snapshot")

// snapshot asks the leader for what follows a position in a snapshot.
func (l *leader) snapshot(id point, position int64) (p *kmsg.FetchSnapshotResponseTopicPartition, err error) {
	err = l.retry(func(ctx context.Context, server string) error {
		partition := kmsg.NewFetchSnapshotRequestTopicPartition()
		partition.CurrentLeaderEpoch, partition.Position = l.epoch, position
		partition.SnapshotID.EndOffset, partition.SnapshotID.Epoch = id.offset, id.epoch
		topic := kmsg.NewFetchSnapshotRequestTopic()
		topic.Topic, topic.Partitions = metadataTopic, []kmsg.FetchSnapshotRequestTopicPartition{partition}
		req := kmsg.NewPtrFetchSnapshotRequest()
		req.MaxBytes, req.Topics = answerSize, []kmsg.FetchSnapshotRequestTopic{topic}
		answer, err := req.RequestWith(ctx, l.cluster.At(server))
		if err != nil {
			return err
		}
		if answer.ErrorCode != 0 || len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 || answer.Topics[0].Partitions[0].ErrorCode != 0 {
			return errNotServed
		}
		p = &answer.Topics[0].Partitions[0]
		return nil
	})
	return p, err
}

// pause is how long to wait before the same is asked again, and then longer: a leader may log an error for every question.
const pause = 200 * time.Millisecond

// retry asks the leader something until it answers, or until it has not for as long as there is patience. What waiting does not cure ends it
// at once.
func (l *leader) retry(ask func(ctx context.Context, server string) error) error {
	ctx, cancel := l.cluster.inTime(context.Background())
	defer cancel()
	var over <-chan time.Time
	for wait := pause; ; wait = min(2*wait, time.Second) {
		again, err := l.find(ctx)
		if err == nil {
			if err = ask(ctx, l.server); err == nil {
				return nil
			}
			l.server = "" // another may lead by now
			again = !IsClientError(err) && !errors.Is(err, errNotServed)
		}
		if !again {
			return err
		}
		if over == nil {
			patience := l.cluster.options.Timeout
			if l.followed {
				patience *= 6
			}
			over = time.After(patience)
		}
		select {
		case <-over:
			return err
		case <-ctx.Done():
			return err
		case <-time.After(wait):
		}
	}
}

// CurrentEpoch returns the latest epoch that a controller has heard of, whether or not anybody leads.
func (c *Cluster) CurrentEpoch(ctx context.Context, server string) (int32, error) {
	p, _, err := c.askLog(ctx, server, 0, point{offset: beyond}, little)
	if err != nil {
		return -1, err
	}
	return p.CurrentLeader.LeaderEpoch, nil
}

const metadataTopic = "__cluster_metadata"

// askLog sends one Fetch, and returns what a server says of the metadata log, and the address of the leader where it names that.
func (c *Cluster) askLog(ctx context.Context, server string, epoch int32, from point, most int32) (*kmsg.FetchResponseTopicPartition, string, error) {
	// The constructors set what must not be zero: with a HighWatermark of 0, a leader answers every request at once.
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset, partition.LastFetchedEpoch, partition.CurrentLeaderEpoch = from.offset, from.epoch, epoch
	partition.PartitionMaxBytes = most
	topic := kmsg.NewFetchRequestTopic()
	topic.TopicID, topic.Partitions = metalog.TopicID, []kmsg.FetchRequestTopicPartition{partition}
	req := kmsg.NewPtrFetchRequest()
	req.MaxBytes, req.Topics = most, []kmsg.FetchRequestTopic{topic}
	answer, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, "", err
	}
	if err := c.Refused(server, "ClusterAction", answer.ErrorCode, nil); err != nil {
		return nil, "", err
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
		return nil, "", fault.New(fault.Usage, "pass the controller's log directory instead of an address",
			"%s runs a Kafka version older than 3.3 and does not serve the metadata log", server)
	}
	p := &answer.Topics[0].Partitions[0]
	for _, b := range answer.Brokers {
		if b.NodeID == p.CurrentLeader.LeaderID {
			return p, Server(b.Host, b.Port), nil
		}
	}
	return p, "", nil
}
