package remote

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Settings are the security settings for one listener. See [Options] for the fields.
type Settings struct {
	Properties map[string]string
	Origins    map[string]string
	ReadFile   func(name string) ([]byte, error)
	Unusable   error
}

// Role is the kind of listener at an address. The zero value means that it is unknown.
type Role string

// The roles.
const (
	Broker     Role = "broker"
	Controller Role = "controller"
)

// Use replaces the security settings.
func (o *Options) Use(s Settings) {
	o.Properties = s.Properties
	o.Origins = s.Origins
	o.ReadFile = s.ReadFile
	o.Unusable = s.Unusable
}

// UseListener sets the role of one of a node's listeners, and the security settings with
// which the node itself connects to that listener. It may read the node's JAAS file.
func (o *Options) UseListener(node *config.Node, listener string) {
	o.Role = Broker
	if node.IsControllerListener(listener) {
		o.Role = Controller
	}
	o.Properties, o.Origins, o.Unusable = node.ConnectionProperties(listener)
	o.ReadFile = node.ReadFile
}

// loadSecurity reads the files that the settings name. It records an error in the result.
func loadSecurity(settings Settings) *security {
	if settings.ReadFile == nil {
		settings.ReadFile = fsx.OS{}.ReadFile
	}
	s := &security{settings: settings, principal: "User:ANONYMOUS", read: settings.ReadFile}
	if settings.Unusable != nil {
		s.unusable = settings.explainUnusable(settings.Unusable)
	} else if err := s.configure(settings.Properties); err != nil {
		s.unusable = settings.blamePlugin(settings.explainUnusable(err))
	}
	return s
}

// NoteController records that a server is a controller, so that [Options.ControllerSettings]
// apply to it.
func (c *Cluster) NoteController(server string) { c.controllers.Store(server, true) }

// noteControllers records the controllers' endpoints in a DescribeQuorum response.
func (c *Cluster) noteControllers(answer *kmsg.DescribeQuorumResponse) {
	for _, node := range answer.Nodes {
		for _, listener := range node.Listeners {
			c.NoteController(Server(listener.Host, listener.Port))
		}
	}
}

// securityFor returns the security settings for a server.
func (c *Cluster) securityFor(server string) *security {
	_, isController := c.controllers.Load(server)
	if isController && c.controllerSecurity != nil && !slices.Contains(c.options.Servers, server) {
		return c.controllerSecurity
	}
	return c.security
}
