package remote

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// ClientFileFlag is the flag that replaces a node's client settings with those in a file.
const ClientFileFlag = "--command-config"

// Settings are the security settings for one listener. The fields are the same as in [Options].
type Settings struct {
	Properties map[string]string                 // the settings of a Java client.properties file
	Origins    map[string]string                 // the name of each property in a node's configuration
	Resolved   map[string]string                 // the references that values in Properties come from
	ReadFile   func(name string) ([]byte, error) // reads the files that Properties name; may be nil
	JVM        *config.JVM                       // locates the Kerberos files; may be nil
	Unusable   error                             // if not nil, why Properties cannot be used
}

// Role is the kind of listener at an address. The zero value means that it is unknown.
type Role string

// The roles of a listener.
const (
	Broker     Role = "broker"
	Controller Role = "controller"
)

// Use replaces the security settings in o with s.
func (o *Options) Use(s Settings) {
	o.Properties = s.Properties
	o.Origins = s.Origins
	o.Resolved = s.Resolved
	o.ReadFile = s.ReadFile
	o.JVM = s.JVM
	o.Unusable = s.Unusable
}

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
