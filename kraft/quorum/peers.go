package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Member is a node as the quorum knows it.
type Member struct {
	ID int32 // -1 for a node that is known by its address alone
	// DirectoryID names the disk with its metadata log, ClusterID the cluster it was formatted for; "" when they are not known.
	DirectoryID, ClusterID string
	Endpoints              []config.Endpoint // where the others reach a controller
}

// MemberOf returns a node by its configuration and the meta.properties on its disk. An endpoint without a host has hostname.
func MemberOf(node *config.Node, hostname string) (Member, error) {
	m := Member{ID: node.NodeID, Endpoints: slices.Clone(node.AdvertisedControllerListeners)}
	for i := range m.Endpoints {
		m.Endpoints[i].Host = cmp.Or(m.Endpoints[i].Host, hostname)
	}
	disk := metaprops.Load(node.Disk, []string{node.MetadataLogDir})[0]
	switch {
	case disk.Err != nil:
		return m, disk.Err
	case disk.State != metaprops.Formatted || disk.Properties.DirectoryID == nil:
		return m, fault.New(fault.Usage, "if the node is new, format it with 'kraftctl ensure'",
			"log directory %s is not formatted, or was formatted by a Kafka version older than 3.7",
			node.MetadataLogDir)
	}
	m.DirectoryID, m.ClusterID = disk.Properties.DirectoryID.String(), disk.Properties.ClusterID
	return m, nil
}

// Controllers say how a node reaches the controllers: at the addresses in its configuration, with its own security settings. Where it names none,
// there are no servers, and to connect says why.
func Controllers(node *config.Node) remote.Options {
	o := remote.Options{Servers: slices.Clone(node.BootstrapServers)}
	for _, voter := range node.Voters {
		if server := voter.HostPort.String(); !slices.Contains(o.Servers, server) {
			o.Servers = append(o.Servers, server)
		}
	}
	if len(o.Servers) == 0 || len(node.ControllerListenerNames) == 0 {
		err := fault.New(fault.Usage, "set controller.quorum.bootstrap.servers and controller.listener.names",
			"%s does not specify any controllers", node.File)
		return remote.Options{Unusable: err}
	}
	o.UseListener(node, node.ControllerListenerName())
	return o
}

// IsOnlyController reports whether node is a controller whose configuration refers to no
// other controller. A single bootstrap address does not prove that, because it can belong
// to another node or to a service in front of several controllers.
func IsOnlyController(node *config.Node) bool {
	if !node.IsController() {
		return false
	}
	if len(node.Voters) > 0 {
		return len(node.Voters) == 1
	}
	if len(node.BootstrapServers) != 1 {
		return false
	}

	for _, listener := range node.AdvertisedControllerListeners {
		for _, host := range []string{listener.Host, "localhost", "127.0.0.1", "::1"} {
			ownAddress := config.HostPort{Host: host, Port: listener.Port}
			if strings.EqualFold(node.BootstrapServers[0], ownAddress.String()) {
				return true
			}
		}
	}
	return false
}

// Listener is one of a node's own listeners, for one of its roles.
type Listener struct {
	Role string // broker or controller; "" when only its address is known
	Self Member // the node
	// Options say how to reach it from the node's machine. It is the first server; the others may know the leader.
	remote.Options
}

// Listeners returns those of a node, one for each of its roles.
func Listeners(node *config.Node) ([]Listener, error) {
	var all []Listener
	self, _ := MemberOf(node, "") // without meta.properties the node's ID must do
	if node.IsBroker() {
		o, err := own(node, node.InterBrokerListenerName, node.AdvertisedListeners, remote.Options{})
		if err != nil {
			return nil, err
		}
		all = append(all, Listener{"broker", self, o})
	}
	if node.IsController() && len(node.AdvertisedControllerListeners) > 0 {
		others := Controllers(node)
		if len(others.Servers) == 0 {
			return nil, others.Unusable
		}
		o, err := own(node, node.ControllerListenerName(), node.AdvertisedControllerListeners, others)
		if err != nil {
			return nil, err
		}
		all = append(all, Listener{"controller", self, o})
	}
	return all, nil
}

// own puts a listener of the node before the other servers. It is asked for by its advertised name, which its certificate has, and reached
// where it listens.
func own(node *config.Node, name string, advertised []config.Endpoint, o remote.Options) (remote.Options, error) {
	named := func(e config.Endpoint) bool { return strings.EqualFold(e.Name, name) }
	at, listening := slices.IndexFunc(advertised, named), slices.IndexFunc(node.Listeners, named)
	if at < 0 || listening < 0 {
		return o, fault.New(fault.Usage, "", "%s does not define listener %s", node.File, name)
	}
	bound := node.Listeners[listening]
	if config.IsWildcard(bound.Host) {
		bound.Host = "localhost"
	}
	server := remote.Server(cmp.Or(advertised[at].Host, "localhost"), advertised[at].Port)
	o.Servers = slices.Insert(slices.DeleteFunc(o.Servers, func(other string) bool { return other == server }), 0, server)
	if reach := bound.HostPort.String(); reach != server {
		o.Resolve = map[string]string{server: reach}
	}
	o.UseListener(node, name)
	return o, nil
}

// Peer is what a controller shows of its cluster.
type Peer struct {
	Server string
	// Member reports that it has followed a leader since it started: there is a cluster. Without that nothing is proved: a member of an old
	// cluster that was restarted shows no more than a new controller, until a majority is back.
	Member    bool
	ClusterID string // "" when the controller does not say
	Err       error  // why the controller could not be queried; nil if it answered or is unreachable
}

// Peers asks all controllers at once, also those that share a name.
func Peers(ctx context.Context, c *remote.Cluster) []Peer {
	controllers := c.Split(ctx)
	peers := make([]Peer, len(controllers))
	var all sync.WaitGroup
	for i, one := range controllers {
		all.Go(func() {
			defer one.Close()
			peers[i] = askPeer(ctx, one, one.Servers()[0])
		})
	}
	all.Wait()
	return peers
}

func askPeer(ctx context.Context, c *remote.Cluster, server string) Peer {
	peer := Peer{Server: server}
	versions, err := c.Versions(ctx, server)
	if remote.IsUnreachable(err) {
		return peer
	}
	if err == nil {
		peer.ClusterID, err = askClusterID(ctx, c, server)
		peer.Member = versions.FinalizedFeaturesEpoch >= 0 || peer.ClusterID != ""
	}

	switch {
	case err == nil || peer.Member:
	case remote.IsClientError(err):
		peer.Err = err
	default:
		peer.Err = fault.New(fault.Findings, "pass --wait 5m to wait for the controller to respond",
			"cannot determine whether a cluster already exists: %w", err)
	}
	return peer
}

// askClusterID returns the cluster ID that a controller reports. The ID is empty if the
// controller is older than Kafka 3.7, or has not loaded any metadata since it started.
func askClusterID(ctx context.Context, c *remote.Cluster, server string) (string, error) {
	if supported, err := c.Takes(ctx, server, kmsg.DescribeCluster); err != nil || !supported {
		return "", err
	}
	cluster, err := c.DescribeCluster(ctx, server)
	// Kafka answers with an error code, usually UNSUPPORTED_VERSION, until it knows the
	// metadata.version. An authorization failure is not returned as a kerr.Error.
	if _, answered := errors.AsType[*kerr.Error](err); answered {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return cluster.ClusterID, nil
}

// CheckClusterMayBeNew returns nil if a failure to read the metadata log, readErr, is
// consistent with a cluster that does not exist yet: every controller is unreachable, or
// has answered that it has never followed a leader. Otherwise it returns the reason why
// a cluster exists or may exist.
func CheckClusterMayBeNew(readErr error, peers []Peer) error {
	if !remote.IsLeaderless(readErr) {
		return readErr
	}
	for _, peer := range peers {
		if peer.Err != nil {
			return peer.Err
		}
		if peer.Member {
			return fmt.Errorf("%s belongs to an existing cluster, but %w", peer.Server, readErr)
		}
	}
	return nil
}

// Newcomer is a node that is about to be formatted, with all that it knows without the network.
type Newcomer struct {
	ID         int32
	FirstVoter int32 // the ID of the one node that may found a cluster; -1 when there is none
	// Until is when the first deployment ends: from then on, no answer from the others no longer means that the cluster is new.
	Until, Now time.Time
	Blank      bool   // reports that the node's directories hold nothing of any cluster
	ClusterID  string // the ID that was given, or that is on disk; "" when neither is there
}

// Decision is what a newcomer does, and why.
type Decision struct {
	// Found makes the node the first voter of a new cluster. Otherwise it follows the cluster as soon as there is one, which never does harm.
	Found     bool
	ClusterID string // the cluster's; "" when a new one is to be drawn
	Reason    string
}

// Decide reports whether the node founds a cluster or joins one. Two clusters are worse than none, so it founds only if everything speaks for it:
// the node is the first voter, its disks are blank, no controller shows a cluster, and the first deployment is not over. The error is a
// [fault.Findings] when waiting may help.
func (n *Newcomer) Decide(peers []Peer) (Decision, error) {
	id, member := n.ClusterID, ""
	var unclear error
	for _, p := range peers {
		if id != "" && p.ClusterID != "" && id != p.ClusterID {
			return Decision{}, fault.New(fault.Conflict, "correct --cluster-id, or correct the controller addresses "+
				"in the configuration file",
				"%s belongs to cluster %s, but cluster %s was expected", p.Server, p.ClusterID, id)
		}
		if p.Member {
			id, member = cmp.Or(id, p.ClusterID), p.Server
		}
		unclear = cmp.Or(unclear, p.Err)
	}
	first := n.ID == n.FirstVoter
	switch {
	case id != "" && member != "":
		return Decision{ClusterID: id, Reason: member + " is already a member of the cluster"}, nil
	case id != "" && !n.Blank:
		return Decision{ClusterID: id, Reason: "the node's log directories already belong to the cluster"}, nil
	case id != "" && !first:
		return Decision{ClusterID: id, Reason: fmt.Sprintf("only node %d may bootstrap the cluster", n.FirstVoter)}, nil
	case member != "":
		return Decision{}, fault.New(fault.Conflict, "pass the cluster ID with --cluster-id",
			"%s belongs to a cluster but does not report the cluster ID", member)
	case unclear != nil:
		return Decision{}, unclear
	case !first || !n.Blank:
		return Decision{}, fault.New(fault.Findings,
			"start the other controllers, or pass the cluster ID with --cluster-id",
			"no controller has reported the cluster ID yet")
	case !n.Now.Before(n.Until):
		return Decision{}, fault.New(fault.Findings,
			"start the other controllers; if this is a new cluster, set --first-deployment-until to a time in "+
				"the near future",
			"no controller reports an existing cluster, but bootstrapping is only allowed before "+
				"--first-deployment-until")
	}
	return Decision{Found: true, ClusterID: id, Reason: "this node is the first voter, its log directories are " +
		"empty, and no controller reports an existing cluster"}, nil
}
