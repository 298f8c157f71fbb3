package recovery

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// ConnectFunc is like [kafka.Connect], but applies flags such as --command-config.
type ConnectFunc func(kafka.Options) (*kafka.Cluster, error)

// LoginWarning is a reason why kraftctl will not, or may not, be able to authenticate.
type LoginWarning struct {
	Err         error
	Consequence string // complete sentences
}

// CheckLogins loads the security settings of the nodes in options, without using the network. A
// problem that several nodes share is reported for the first of them.
func CheckLogins(connect ConnectFunc, plan *Plan, options *Options) []LoginWarning {
	// An archive or a host supplies no security settings.
	ids := sliceutil.Filter(sliceutil.SortedKeys(options.Configs), func(id int32) bool {
		return !slices.Contains(options.PartialConfigs, id)
	})
	if len(ids) == 0 && plan.RequiresSASL() {
		return []LoginWarning{{
			Err: errors.New("the nodes use SASL, and it was not checked whether kraftctl supports their login"),
			Consequence: "The recovery must authenticate to the nodes. To check the login before you apply the " +
				"plan, add --config with a copy of a node's server.properties.",
		}}
	}

	var warnings []LoginWarning
	isReported := map[string]bool{}
	for _, id := range ids {
		node := options.Configs[id]
		listeners := []string{node.ControllerListenerName()}
		if node.IsBroker() {
			listeners = append(listeners, node.InterBrokerListenerName)
		}
		for _, listener := range listeners {
			err := checkLogin(connect, &node, listener)
			if err == nil || isReported[listener+err.Error()] {
				continue
			}
			isReported[listener+err.Error()] = true
			warnings = append(warnings, LoginWarning{
				Err:         fmt.Errorf("%s: %w", node.File, err),
				Consequence: describeConsequence(&node, listener, err),
			})
		}
	}
	return warnings
}

// errIgnoredPlugin marks settings that are complete without their plugin, and may therefore work.
var errIgnoredPlugin = errors.New("kraftctl cannot run the plugin")

// checkLogin returns why kraftctl cannot connect to a listener as node does, or nil.
func checkLogin(connect ConnectFunc, node *config.Node, listener string) error {
	// No server is contacted, so the controllers' addresses serve for every listener.
	options := quorum.ControllerOptions(node)
	if len(options.Servers) == 0 {
		return nil
	}
	options.UseListener(node, listener)
	client, err := connect(options)
	if err != nil {
		return err
	}
	defer client.Close()

	if plugin := client.Plugin(); plugin != "" && client.Unusable() == nil {
		return fmt.Errorf("%w %s", errIgnoredPlugin, plugin)
	}
	return client.Unusable()
}

// describeConsequence returns what an error of checkLogin means for the recovery.
func describeConsequence(node *config.Node, listener string, err error) string {
	effect := "'kraftctl recover verify' cannot check for lost topic records"
	if node.IsControllerListener(listener) {
		effect = "'kraftctl recover verify' cannot complete the recovery"
	}

	switch {
	case errors.Is(err, kafka.ErrUnsupported):
		return fmt.Sprintf("With this login, %s. Before you apply the plan, enable a supported login on listener %s.",
			effect, listener)
	case errors.Is(err, errIgnoredPlugin):
		return fmt.Sprintf("If listener %s rejects a login without the plugin, %s.", listener, effect)
	default:
		// The files that the settings name may exist only on the node's own machine.
		return fmt.Sprintf("If the settings of listener %s also fail on the node's machine, %s.", listener, effect)
	}
}

// RequiresSASL reports whether the source log has a node that can be reached only with SASL. The
// log does not record the mechanism. The result is false for a plan that was read from a file.
func (p *Plan) RequiresSASL() bool { return p.requiresSASL }

// requiresSASL returns the value of [Plan.RequiresSASL].
func requiresSASL(state *image.Image) bool {
	for _, controller := range state.Controllers {
		if allUseSASL(controller.Endpoints) {
			return true
		}
	}
	for _, broker := range state.Brokers {
		if allUseSASL(broker.Endpoints) {
			return true
		}
	}
	return false
}

func allUseSASL(endpoints []image.Endpoint) bool {
	return len(endpoints) > 0 && !slices.ContainsFunc(endpoints, func(endpoint image.Endpoint) bool {
		return endpoint.Protocol != kafka.ProtocolSASLPlaintext && endpoint.Protocol != kafka.ProtocolSASLSSL
	})
}
