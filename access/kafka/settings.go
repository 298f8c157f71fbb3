package kafka

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// ClientFileFlag is the flag that replaces a node's client settings with those in a file.
const ClientFileFlag = "--command-config"

// Settings are the security settings for one listener.
type Settings struct {
	Properties map[string]string // the settings of a Java client.properties file
	Unusable   error             // if not nil, why Properties cannot be used

	// Origins is set if Properties come from a node's configuration. It maps each property
	// to its name in that configuration, which may have a listener prefix, for use in errors.
	Origins map[string]string

	// Resolved maps the values that config providers have supplied to their references, which
	// errors about the settings show instead.
	Resolved map[string]string

	// ReadFile reads the files that Properties name, with the permissions of the user who
	// wrote the properties. If it is nil, the permissions of this process apply.
	ReadFile func(name string) ([]byte, error)

	// JVM locates krb5.conf and the ticket cache. If it is nil, their default paths apply.
	JVM *config.JVM
}

// isFromNode reports whether the settings come from a node's configuration instead of a client file.
func (s Settings) isFromNode() bool { return s.Origins != nil }

// Role is the kind of listener at an address. The zero value means that it is unknown.
type Role string

// The roles of a listener.
const (
	Broker     Role = "broker"
	Controller Role = "controller"
)

// UseListener sets the role of one of a node's listeners, and the security settings with
// which the node itself connects to that listener. It may read the node's JAAS file.
func (o *Options) UseListener(node *config.Node, listener string) {
	o.Role = Broker
	if node.IsControllerListener(listener) {
		o.Role = Controller
	}
	o.Properties, o.Origins, o.Unusable = connectionProperties(node, listener)
	o.Resolved = node.ResolvedValues()
	o.ReadFile = node.ReadFile
	o.JVM = kerberosJVM(node, o.Properties)
}

// NoteController records that a server is a controller, so that [Options.ControllerSettings]
// apply to it.
func (c *Cluster) NoteController(server string) { c.controllers.Store(server, struct{}{}) }

// noteControllers records the controllers' endpoints in a DescribeQuorum response.
func (c *Cluster) noteControllers(resp *kmsg.DescribeQuorumResponse) {
	for _, node := range resp.Nodes {
		for _, listener := range node.Listeners {
			c.NoteController(Server(listener.Host, listener.Port))
		}
	}
}

// securityFor returns the security settings for a server. The bootstrap servers always use
// the main settings, even if they turn out to be controllers.
func (c *Cluster) securityFor(server string) *security {
	_, isController := c.controllers.Load(server)
	isDiscoveredController := isController && !slices.Contains(c.options.Servers, server)
	if isDiscoveredController && c.controllerSecurity != nil {
		return c.controllerSecurity
	}
	return c.security
}
