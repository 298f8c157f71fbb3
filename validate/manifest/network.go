package manifest

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Network is how others reach a container.
type Network struct {
	Host      bool     // it has the network of the machine it runs on, or of another container
	Addresses []string // those that the file gives it
	Published []int    // its ports that the machine forwards to it
	Clients   []Client // the containers beside it that connect to it by name
	// Nowhere says why the container does not find the host of a voter, by host. What may be a name outside of the file is not in it.
	Nowhere map[string]string

	Names    []string // the host names of a Docker container in its networks
	Mappings []PortMapping
	// HasUnknownPorts is true if Mappings is incomplete or contains guessed host ports.
	HasUnknownPorts bool
	// Proxied has the ports of the host that lead to other containers, which may be proxies.
	Proxied map[int]bool
}

// Client is a container that connects to a node.
type Client struct {
	// Name is that of the container, Host and Port what it connects to, and Place where that is said.
	Name, Host string
	Port       int
	finding.Place
}

func (p *project) network(from *node, s *service) {
	if mode := from.text("network_mode"); mode != "" {
		s.Network.Host = mode != "bridge"
	}
	for _, key := range []string{"container_name", "hostname"} {
		if name := from.text(key); name != "" {
			s.names = append(s.names, name)
		}
	}
	for _, name := range from.list("networks") {
		if name.kind == yaml.ScalarNode {
			s.networks = append(s.networks, name.value)
		}
	}
	for _, f := range from.pairs("networks") {
		s.networks = append(s.networks, f.key.value)
		s.names = append(s.names, f.value.texts("aliases")...)
		s.Network.Addresses = append(s.Network.Addresses, f.value.text("ipv4_address"), f.value.text("ipv6_address"))
	}
	s.linked = s.linked || from.get("extra_hosts") != nil || from.get("links") != nil || from.get("external_links") != nil
	s.hasExtraHosts = s.hasExtraHosts || from.get("extra_hosts") != nil
	p.publishPorts(from, s)
}

var hostAndPort = text.LazyRegexp(`([A-Za-z][\w.-]*):(\d{2,5})\b`)

// clientsOf finds out who connects to whom: the variables and commands of services that name HOST:PORT, by host. Waiting for a port to open makes
// no client.
func clientsOf(services []service) map[string][]Client {
	clients := map[string][]Client{}
	for _, s := range services {
		if s.Network.Host {
			continue
		}
		texts := slices.Clone(s.env)
		if command := strings.Join(s.words(), " "); !strings.Contains(command, "wait") {
			texts = append(texts, setting{value: command, place: s.place})
		}
		for _, v := range texts {
			for _, at := range hostAndPort().FindAllStringSubmatchIndex(v.value, -1) {
				host := v.value[at[2]:at[3]]
				port, _ := strconv.Atoi(v.value[at[4]:at[5]]) // only digits
				v.place.Excerpt = ""                          // it may have a password in it that nobody knows for one
				if !strings.HasSuffix(v.value[:at[0]], "tcp://") {
					clients[host] = append(clients[host], Client{s.title(), host, port, v.place})
				}
			}
		}
	}
	return clients
}

func (s *service) title() string { return strings.TrimPrefix(s.Name, "service ") }

// connect adds the clients of a service, but for itself.
func (s *service) connect(clients map[string][]Client) {
	for _, name := range append(s.names, s.title()) {
		for _, c := range clients[name] {
			if c.Name != s.title() && !s.Network.Host {
				s.Network.Clients = append(s.Network.Clients, c)
			}
		}
	}
}

// nowhere returns why a service does not find the host of a voter; empty when it does, or may.
func (s *service) nowhere(services []service, voter config.Voter) string {
	named, networks := false, func(of *service) []string { return append(of.networks, "default")[:max(len(of.networks), 1)] }
	if s.Network.Host || s.linked || strings.ContainsAny(voter.Host, ".:") || voter.Host == "localhost" || voter.Host == "" {
		return ""
	}
	for i := range services {
		other := &services[i]
		shared := slices.ContainsFunc(networks(other), func(name string) bool { return slices.Contains(networks(s), name) })
		switch {
		case slices.Contains(other.Network.Published, voter.Port):
			return "" // it may be the name of the machine
		case !slices.Contains(append(other.names, other.title()), voter.Host) && !strings.HasSuffix(voter.Host, "-"+other.title()+"-1"):
		case other.Network.Host || shared:
			return ""
		default:
			named = true
		}
	}
	if named {
		return "this service does not share a network with " + s.title()
	}
	return "no Compose service has this name"
}

// need is a service that another one waits for.
type need struct {
	service string
	healthy bool // it has to be healthy, and not only to run
	finding.Place
}

// most is how many services are looked at for who waits for whom.
const most = 100

// wait finds out for which services each one waits until they are healthy, also by way of others.
func wait(services []service) {
	if len(services) > most {
		return
	}
	byTitle := map[string]*service{}
	for i := range services {
		services[i].After = map[string]finding.Place{}
		byTitle[services[i].title()] = &services[i]
	}
	for range services { // the longest chain has all of them
		for i := range services {
			for _, n := range services[i].needs {
				other := byTitle[n.service]
				if other == nil {
					continue
				}
				for name := range other.After {
					services[i].After[name] = n.Place
				}
				if n.healthy {
					services[i].After[other.Name] = n.Place
				}
			}
		}
	}
}
