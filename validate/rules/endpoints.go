package rules

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// usesSASL reports whether a listener authenticates its clients with SASL.
func usesSASL(n *model.Node, listener string) bool {
	return strings.HasPrefix(n.Protocol(listener), "SASL_")
}

// brokerEndpoints returns the endpoints that are not controller listeners.
func brokerEndpoints(n *model.Node, endpoints []config.Endpoint) []config.Endpoint {
	return sliceutil.Filter(endpoints, func(e config.Endpoint) bool { return !n.IsControllerName(e.Name) })
}

// listsSeveralControllers reports whether the voters or the bootstrap servers have several
// entries. A node may list the same controller in both.
func listsSeveralControllers(n *model.Node) bool {
	return len(n.Voters) > 1 || len(n.BootstrapServers) > 1
}
