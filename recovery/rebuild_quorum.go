package recovery

import (
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file determines the quorum from the configuration files, for a recovery in which no
// metadata log survived.

// lostQuorum is the quorum that the configuration files describe.
type lostQuorum struct {
	isDynamic bool
	voters    []int32 // sorted

	first     int32                    // the controller that receives the recovered log
	endpoints []metadata.VoterEndpoint // the addresses of first; only in a dynamic quorum

	warnings []string // for Plan.Warnings
}

// configuredQuorum determines the voters from the controllers' configurations, and checks that
// the operator has accounted for every node that the configurations name.
func configuredQuorum(opts *Options) (*lostQuorum, error) {
	if err := checkBrokersAccountedFor(opts); err != nil {
		return nil, err
	}

	controllers := nodeSettings(opts.Configs).selectIDs((*config.Node).IsController)
	first, err := chooseFirstController(controllers, opts.Node)
	if err != nil {
		return nil, err
	}
	quorum, err := quorumOfController(first, controllers, opts)
	if err != nil {
		return nil, err
	}

	alive := sliceutil.Reject(quorum.voters, func(id int32) bool { return slices.Contains(opts.Dead, id) })
	if len(alive) > 0 {
		return nil, conflictError("if the metadata logs of all controllers are permanently lost, pass --dead "+
			joinIDs(union(opts.Dead, alive))+"; otherwise pass a surviving log and remove --without-metadata",
			"--without-metadata requires every controller in --dead, but %s may still have a metadata log",
			text.Nodes("controller", alive))
	}
	return quorum, nil
}

// HasOneForeignAddress reports whether node is a controller whose only bootstrap address is not its own.
// Such a configuration does not show how many controllers there are, because the address can belong to
// another node, or to a service in front of one or more controllers.
func HasOneForeignAddress(node *config.Node) bool {
	hasOneAddress := len(node.Voters) == 0 && len(node.BootstrapServers) == 1
	return node.IsController() && hasOneAddress && !node.IsOnlyController()
}

// checkBrokersAccountedFor returns an error if a configured broker is not dead, but none of
// its log directories was passed.
func checkBrokersAccountedFor(opts *Options) error {
	for _, id := range sliceutil.SortedKeys(opts.Configs) {
		node := opts.Configs[id]
		isAccountedFor := hasInventory(opts.Inventories, id) || slices.Contains(opts.Dead, id)
		if node.IsBroker() && !isAccountedFor {
			return conflictError("pass its log directories, or add it to --dead if its disks are lost",
				"missing the log directories of broker %d, which %s configures", id, node.File)
		}
	}
	return nil
}

// chooseFirstController returns the one of the configured controllers that receives the
// recovered log. requested is the value of --as-node, or negative if it was not passed.
func chooseFirstController(controllers []int32, requested int32) (int32, error) {
	switch {
	case len(controllers) == 0:
		return 0, usageError("pass the configuration file of each controller with -c",
			"--without-metadata requires a controller's configuration file to determine the quorum voters")
	case requested < 0:
		return controllers[0], nil
	case !slices.Contains(controllers, requested):
		return 0, usageError("pass that controller's configuration file with -c",
			"missing the configuration of controller %d, which --as-node selects", requested)
	default:
		return requested, nil
	}
}

// quorumOfController returns the quorum that the configuration of controller first
// describes. controllers are all controllers whose configuration was passed.
func quorumOfController(first int32, controllers []int32, opts *Options) (*lostQuorum, error) {
	node := opts.Configs[first]
	if staticVoters := sortedDistinct(node.VoterIDs()); len(staticVoters) > 0 {
		return &lostQuorum{voters: staticVoters, first: first}, nil
	}

	// The configuration of a dynamic quorum lists the addresses of the voters in
	// controller.quorum.bootstrap.servers, but not their IDs. Infer the IDs from the count.
	quorum := &lostQuorum{isDynamic: true, voters: controllers, first: first, endpoints: advertisedEndpoints(&node)}
	unconfigured := slices.DeleteFunc(sortedDistinct(opts.Dead), func(id int32) bool {
		_, isConfigured := opts.Configs[id]
		return isConfigured
	})
	missingCount := len(node.BootstrapServers) - len(controllers)
	ownsAddress := func(id int32) bool {
		controller := opts.Configs[id]
		return controller.IsOnlyController()
	}
	switch {
	case HasOneForeignAddress(&node) && !slices.ContainsFunc(controllers, ownsAddress):
		// A controller that the plan omits may still have its log, and would form a second quorum.
		quorum.warnings = []string{
			"The plan includes only " + text.Nodes("controller", controllers) + ", but the address " +
				node.BootstrapServers[0] + " in " + serversKey + " may belong to other controllers. If the " +
				"cluster has other controllers, add them to --dead and pass their configuration files with -c.",
		}
	case missingCount <= 0:
		// There is a configured controller for every address.
	case missingCount == len(unconfigured):
		// The unconfigured dead nodes account for exactly the remaining addresses.
		quorum.voters = union(controllers, unconfigured)
	case len(unconfigured) > 0:
		return nil, usageError("pass the configuration file of each controller with -c",
			"cannot determine the quorum voters: %s in --dead could be controllers or brokers",
			text.Nodes("node", unconfigured))
	default:
		quorum.warnings = []string{
			"The plan includes only " + text.Nodes("controller", controllers) + ", but " + serversKey +
				" lists more addresses. To recover the other controllers too, add them to --dead and pass " +
				"their configuration files with -c.",
		}
	}
	return quorum, nil
}

// advertisedEndpoints returns the addresses at which other nodes can reach a controller.
func advertisedEndpoints(node *config.Node) []metadata.VoterEndpoint {
	var endpoints []metadata.VoterEndpoint
	for _, listener := range node.AdvertisedControllerListeners {
		// A listener without a host binds every interface. Its address needs --set-endpoint.
		hasValidPort := listener.Port > 0 && listener.Port <= math.MaxUint16
		if listener.Host != "" && hasValidPort {
			endpoint := metadata.VoterEndpoint{Name: listener.Name, Host: listener.Host, Port: uint16(listener.Port)}
			endpoints = append(endpoints, endpoint)
		}
	}
	return endpoints
}
