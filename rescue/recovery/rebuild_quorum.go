package recovery

import (
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file determines the quorum from the configuration files, for a recovery in which no
// metadata log survived.

// lostQuorum is the quorum that the configuration files describe.
type lostQuorum struct {
	isDynamic bool
	voters    []int32

	// first receives the recovered log. endpoints are its addresses in a dynamic quorum.
	first     int32
	endpoints []metadata.VoterEndpoint

	warnings []string
}

// configuredQuorum determines the voters from the controllers' configurations, and checks that
// the operator has accounted for every node that the configurations name.
func configuredQuorum(opts *Options) (*lostQuorum, error) {
	var controllers []int32
	for _, id := range sliceutil.SortedKeys(opts.Configs) {
		node := opts.Configs[id]
		if node.IsController() {
			controllers = append(controllers, id)
		}
		isAccountedFor := hasInventory(opts.Inventories, id) || slices.Contains(opts.Dead, id)
		if node.IsBroker() && !isAccountedFor {
			return nil, conflictError("pass its log directories with --broker-dir, or add it to --dead if "+
				"its disks are lost",
				"missing the log directories of broker %d, which %s configures", id, node.File)
		}
	}

	switch {
	case len(controllers) == 0:
		return nil, usageError("pass the configuration file of each controller with -c",
			"--without-metadata requires a controller's configuration file to determine the quorum voters")
	case opts.Node >= 0 && !slices.Contains(controllers, opts.Node):
		return nil, usageError("pass that controller's configuration file with -c",
			"missing the configuration of controller %d, which --as-node selects", opts.Node)
	}

	quorum := &lostQuorum{first: opts.Node}
	if quorum.first < 0 { // --as-node was not passed
		quorum.first = controllers[0]
	}
	node := opts.Configs[quorum.first]
	quorum.voters = sortedDistinct(node.VoterIDs())
	if len(quorum.voters) == 0 { // only a static quorum configures its voters
		if err := quorum.makeDynamic(controllers, opts); err != nil {
			return nil, err
		}
	}

	alive := slices.DeleteFunc(slices.Clone(quorum.voters), func(id int32) bool {
		return slices.Contains(opts.Dead, id)
	})
	if len(alive) > 0 {
		return nil, conflictError("if the metadata logs of all controllers are permanently lost, pass --dead "+
			joinIDs(union(opts.Dead, alive))+"; otherwise pass a surviving log and remove --without-metadata",
			"--without-metadata requires every controller in --dead, but %s may still have a metadata log",
			text.Nodes("controller", alive))
	}
	return quorum, nil
}

// makeDynamic determines the voters of a dynamic quorum. Its configuration lists their
// addresses in controller.quorum.bootstrap.servers, but not their IDs.
func (q *lostQuorum) makeDynamic(controllers []int32, opts *Options) error {
	node := opts.Configs[q.first]
	q.isDynamic = true
	q.voters = controllers

	unconfigured := slices.DeleteFunc(sortedDistinct(opts.Dead), func(id int32) bool {
		_, isConfigured := opts.Configs[id]
		return isConfigured
	})
	missingCount := len(node.BootstrapServers) - len(controllers)
	switch {
	case missingCount <= 0:
		// There is a configured controller for every address.
	case missingCount == len(unconfigured):
		// The unconfigured dead nodes account for exactly the remaining addresses.
		q.voters = union(controllers, unconfigured)
	case len(unconfigured) > 0:
		return usageError("pass the configuration file of each controller with -c",
			"cannot determine the quorum voters: %s in --dead could be controllers or brokers",
			text.Nodes("node", unconfigured))
	default:
		q.warnings = append(q.warnings, "The plan includes only "+text.Nodes("controller", controllers)+", but "+
			serversKey+" lists more addresses. To recover the other controllers too, add them to --dead and pass "+
			"their configuration files with -c.")
	}

	for _, listener := range node.AdvertisedControllerListeners {
		// A listener without a host binds every interface. Its address needs --set-endpoint.
		hasValidPort := listener.Port > 0 && listener.Port <= math.MaxUint16
		if listener.Host != "" && hasValidPort {
			endpoint := metadata.VoterEndpoint{Name: listener.Name, Host: listener.Host, Port: uint16(listener.Port)}
			q.endpoints = append(q.endpoints, endpoint)
		}
	}
	return nil
}
