package online

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// CheckListeners checks the listeners of a node concurrently, and returns the results in the
// order of listeners. It returns an error only if waiting will not help.
//
// If one role is down and kraftctl cannot use the security settings of another listener, that
// listener's result is [quorum.Unknown] instead of an error.
func CheckListeners(connector Connector, listeners []quorum.Listener) ([]quorum.Check, error) {
	checks := make([]quorum.Check, len(listeners))
	errs := make([]error, len(listeners))

	var group sync.WaitGroup
	for i, listener := range listeners {
		group.Go(func() {
			conn, err := connector.Connect(listener.Options)
			if err != nil {
				errs[i] = err
				return
			}
			checks[i], err = quorum.CheckListener(context.Background(), conn, listener.Role, listener.Self)
			errs[i] = errors.Join(err, conn.Close())
		})
	}
	group.Wait()

	// A role that is down decides the result, even if kraftctl cannot query the other role.
	isAnyRoleDown := slices.ContainsFunc(checks, isNotReady)
	for i, err := range errs {
		if err == nil {
			continue
		}
		isTolerable := isAnyRoleDown && kafka.IsUnusable(err)
		if !isTolerable {
			return nil, err
		}
		checks[i].State = quorum.Unknown
		checks[i].Reason = "the listener accepts connections, but could not be queried: " + err.Error()
		checks[i].Hint = facts.ReasonOf(facts.ClientSettings, err).Hint
	}
	return checks, nil
}

func isNotReady(check quorum.Check) bool {
	return check.State == quorum.NotReady
}

// queryReadiness sets the node's listeners, Readiness and Ready. A node that accepts
// connections may have just started, so it gets some time to become ready.
func (n *Node) queryReadiness(ctx context.Context, connector Connector, now func() time.Time) {
	var err error
	n.listeners, err = quorum.Listeners(n.Settings())
	if err != nil {
		n.Readiness = facts.NotKnown[facts.Readiness](facts.ReasonOf(facts.ClientSettings, err))
		return
	}
	if len(n.listeners) == 0 {
		const message = "the configuration has no role with a listener to connect to"
		n.Readiness = facts.NotKnown[facts.Readiness](facts.Reason{Cause: facts.ClientSettings, Message: message})
		return
	}

	const pollInterval = facts.SettlingTime / 4
	deadline := now().Add(facts.SettlingTime)
	listeners := slices.Clone(n.listeners)
	for {
		checks, err := CheckListeners(connector, listeners)
		if n.Settings().IsBroker() && err == nil && checks[0].BrokerResponds { // the broker's listener is first
			n.BrokerResponds = true
			n.brokerLacksLeader = checks[0].LacksLeader || checks[0].IsLate
		}

		latest := readinessOf(connector, n.listeners, checks, err)
		if latest.Reason.Cause == facts.TimedOut && n.Readiness.Known() {
			return // keep the result of the previous attempt
		}

		n.Readiness = latest
		readiness := latest.Value // not listening if the fact is unknown
		if !readiness.Listening || readiness.LoginError != "" {
			return // waiting will not help
		}

		n.Ready = len(readiness.UnreadyRoles) == 0
		if n.Ready || now().After(deadline) || !Sleep(ctx, pollInterval) {
			return
		}
		for i := range listeners {
			listeners[i].Fresh = true
		}
	}
}

// isFrozen reports whether each listener that was checked has accepted a connection and never
// responded. The node's other listeners would take another timeout to show the same.
func (n *Node) isFrozen() bool {
	silent := sliceutil.Filter(n.Readiness.Value.UnreadyRoles, func(check quorum.Check) bool { return check.IsSilent })
	return len(silent) > 0 && len(silent) == len(n.listeners)
}

// readinessOf interprets the results of [CheckListeners].
func readinessOf(
	connector Connector,
	listeners []quorum.Listener,
	checks []quorum.Check,
	err error,
) facts.Fact[facts.Readiness] {
	if kafka.RejectsNodeCredentials(err) {
		return facts.Observe(facts.Readiness{Listening: true, LoginError: err.Error()})
	}
	if err != nil {
		return facts.NotKnown[facts.Readiness](QueryErrorReason(err))
	}

	unready := sliceutil.Filter(checks, isNotReady)

	// If every failed check merely ran out of time, the node may well be ready.
	isConclusive := func(check quorum.Check) bool { return !check.IsLate }
	if len(unready) > 0 && !slices.ContainsFunc(unready, isConclusive) {
		late := unready[0]
		reason := facts.Reason{Cause: facts.TimedOut, Message: late.Reason, Hint: late.Hint, HintFlag: late.HintFlag}
		return facts.NotKnown[facts.Readiness](reason)
	}

	isListening := len(unready) == 0 || slices.ContainsFunc(listeners, func(listener quorum.Listener) bool {
		return acceptsConnections(connector, listener)
	})
	responds := slices.ContainsFunc(unready, func(check quorum.Check) bool { return check.ControllerResponds })
	return facts.Observe(facts.Readiness{Listening: isListening, ControllerResponds: responds, UnreadyRoles: unready})
}

// acceptsConnections reports whether a listener is reachable, even if it fails requests.
func acceptsConnections(connector Connector, listener quorum.Listener) bool {
	conn, err := connector.Connect(listener.Options)
	if err != nil {
		return false
	}
	defer conn.Close()

	_, err = conn.Versions(context.Background(), conn.Servers()[0])
	return !kafka.IsUnreachable(err)
}

// noteObserver sets IsObserver for a controller that has caught up with the metadata log but
// is not a voter. The missing vote is a problem of the quorum, so such a node counts as ready
// unless it is also a broker that is not ready.
func (n *Node) noteObserver(status *quorum.Status) {
	isThisNode := func(replica quorum.Replica) bool {
		hasSameDisk := n.Member.DirectoryID == "" || replica.DirectoryID == n.Member.DirectoryID
		return replica.ID == n.Member.ID && hasSameDisk && replica.IsCaughtUp()
	}
	n.IsObserver = n.Settings().IsController() && slices.ContainsFunc(status.Observers, isThisNode)

	isBrokerRole := func(check quorum.Check) bool { return check.Role == "broker" }
	if n.IsObserver && !slices.ContainsFunc(n.Readiness.Value.UnreadyRoles, isBrokerRole) {
		n.Ready = true
	}
}

// isSlowLeaderLikely reports whether a lack of time is the likely reason if a node has not passed
// on the quorum leader's answer. That is so if the leader has just heard from the node, or if
// kraftctl's own queries of the leader ran out of time.
func (c *Cluster) isSlowLeaderLikely(node *Node) bool {
	if leader := c.LeaderRoute(); leader != nil {
		return !leader.Status.Value.IsSilent(node.Member.ID)
	}
	return slices.ContainsFunc(c.Routes, func(r *Route) bool { return r.Status.Reason.Cause == facts.TimedOut })
}

// discountSlowLeader makes a node's readiness unknown if the only sign of a fault is that the
// quorum leader did not respond through the node in time. Healthy nodes on a busy machine show that.
func (c *Cluster) discountSlowLeader() {
	isConclusive := func(check quorum.Check) bool { return !check.IsLate && !check.LacksLeader }
	for _, node := range c.Nodes {
		unready := node.Readiness.Value.UnreadyRoles
		if len(unready) > 0 && !slices.ContainsFunc(unready, isConclusive) && c.isSlowLeaderLikely(node) {
			reason := facts.Reason{Cause: facts.TimedOut, Message: unready[0].Reason, Hint: kafka.TimeoutHint}
			reason.HintFlag = kafka.TimeoutFlag
			node.Readiness = facts.NotKnown[facts.Readiness](reason)
		}
	}
}
