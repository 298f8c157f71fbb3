package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

const (
	cannotCheck    = "cannot check whether it is safe to start this node with an empty disk"
	emptyDiskRisk  = "Starting a broker with an empty disk can cause Kafka to delete topic records."
	startDataNodes = "start the nodes that still have their data, then run this command again"
)

// survey is what ensure knows about the controllers after it failed to read their metadata log.
type survey struct {
	readErr error // why the metadata log could not be read
	peers   []quorum.Peer

	// doubt is the reason why a cluster exists or may exist. It is nil if the
	// controllers look like those of a new cluster.
	doubt error
}

// surveyControllers queries each controller for signs of an existing cluster.
func surveyControllers(app *cli.App, controllers remote.Options, readErr error) survey {
	s := survey{readErr: readErr}
	cluster, err := app.Connect(controllers)
	if err != nil {
		// Kafka supports settings that kraftctl cannot use, such as Kerberos. They make no
		// difference as long as there is no controller to authenticate with.
		if !app.AllUnreachable(controllers.Servers) {
			s.doubt = err
		}
		return s
	}
	defer cluster.Close()

	s.peers = quorum.Peers(context.Background(), cluster)
	s.doubt = quorum.CheckClusterMayBeNew(readErr, s.peers)
	return s
}

// hasMember reports whether a controller has followed a leader, which proves that a cluster exists.
func (s survey) hasMember() bool {
	return slices.ContainsFunc(s.peers, func(peer quorum.Peer) bool { return peer.Member })
}

// refusal returns why a node that lacks data must not continue, or nil if it may.
//
// An existing cluster must come back without this node: its empty disk could erase
// partitions, and as a static voter it could help to elect a leader that lacks committed
// records. emptyDisk is false if the node is already formatted. hasDeadline and
// pastDeadline describe --first-deployment-until.
func (s survey) refusal(emptyDisk, hasDeadline, pastDeadline bool) *cli.ExitError {
	// Before the deadline, an error on this side must not keep a formatted node from
	// restarting. Without a deadline, only the behavior of the controllers can do that.
	unresponsive := slices.ContainsFunc(s.peers, func(peer quorum.Peer) bool {
		return peer.Err != nil && !remote.IsClientError(peer.Err)
	})
	clusterSeen := !hasDeadline && (s.hasMember() || unresponsive)
	unsafeToFormat := emptyDisk && s.doubt != nil
	if !pastDeadline && !clusterSeen && !unsafeToFormat {
		return nil
	}

	cause := cmp.Or(s.doubt, s.readErr)
	if remote.IsLeaderless(cause) {
		hint := startDataNodes
		if s.doubt == nil {
			hint += ". If this is a new cluster, set --first-deployment-until to a time in the near future"
		}
		return &cli.ExitError{
			Code:    cli.ExitFindings,
			Err:     errors.New("this node has an empty disk and must wait until the cluster is running:"),
			Details: []string{cause.Error()},
			Hint:    hint,
		}
	}

	refusal := &cli.ExitError{Code: cli.ExitFindings, Err: errors.New(cannotCheck + ":"), Details: []string{cause.Error()}}
	if known, ok := errors.AsType[*cli.ExitError](cause); ok {
		refusal.Hint = known.Hint
		refusal.Details = append(refusal.Details, known.Details...)
		if errors.Is(s.readErr, known) && remote.IsLeaderless(s.readErr) {
			refusal.Hint = startDataNodes // The error's own hint is for commands that accept a directory.
		}
		if remote.IsClientError(cause) {
			refusal.Code = known.Code
		}
	}
	refusal.Details = append(refusal.Details, emptyDiskRisk)
	if refusal.Code == cli.ExitUsage {
		refusal.Details = append(refusal.Details,
			"To connect with other client settings, pass --command-config FILE.")
	}
	return refusal
}

// note returns what to tell the user when ensure continues although it could not read the
// metadata log. It is empty for the expected case of a first deployment.
func (s survey) note(hasDeadline bool) string {
	const advice = "If this is an existing cluster, first start the nodes that still have their data. " +
		emptyDiskRisk
	switch {
	case s.doubt != nil:
		return fmt.Sprintf("continuing without checking whether this broker is missing topic records, because "+
			"the controllers could not be queried (%v)", s.doubt)
	case !remote.IsLeaderless(s.readErr):
		return fmt.Sprintf("no controller is reachable, and kraftctl cannot use the security settings (%v). %s",
			s.readErr, advice)
	case hasDeadline:
		return ""
	}
	return fmt.Sprintf("no active controller was found (%v), which is normal for a new cluster. %s", s.readErr, advice)
}
