package manifest

// This file works out how the services of a Compose project reach each other.

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Network describes how a container can be reached.
type Network struct {
	// Host is true if the container shares the network of the host or of another container.
	Host bool
	// Addresses are the IP addresses that the file assigns to the container.
	Addresses []string
	// Published lists the container's ports to which the host forwards connections.
	Published []int
	// Clients are the other containers that connect to this one by name.
	Clients []Client
	// UnresolvableHosts maps the host of a voter to the reason why the container cannot resolve it.
	// The reason is empty if the name may be defined outside of the file.
	UnresolvableHosts map[string]string

	// Names are the host names of a Docker container in its networks.
	Names []string
	// Mappings are the published ports with their ports on the host.
	Mappings []PortMapping
	// HasUnknownPorts is true if Mappings is incomplete or contains guessed host ports.
	HasUnknownPorts bool
	// Proxied is the set of host ports that are published by containers other than Kafka
	// nodes. Such a container may be a proxy that forwards the port to this node.
	Proxied map[int]bool
}

// Client is a container that connects to a node.
type Client struct {
	Name          string // the name of the client's service
	Host          string // the host that it connects to
	Port          int
	finding.Place // where the address is configured
}

// applyNetworkOptions merges the network options of a service definition into s.
func (p *project) applyNetworkOptions(definition *node, s *service) {
	if mode := definition.text("network_mode"); mode != "" {
		s.Network.Host = mode != "bridge"
	}
	for _, key := range []string{"container_name", "hostname"} {
		if name := definition.text(key); name != "" {
			s.names = append(s.names, name)
		}
	}

	// networks is either a list of names or a mapping with options.
	for _, name := range definition.list("networks") {
		if name.kind == yaml.ScalarNode {
			s.networks = append(s.networks, name.value)
		}
	}
	for _, f := range definition.pairs("networks") {
		s.networks = append(s.networks, f.key.value)
		s.names = append(s.names, f.value.texts("aliases")...)
		s.Network.Addresses = append(s.Network.Addresses, f.value.text("ipv4_address"), f.value.text("ipv6_address"))
	}

	if definition.get("extra_hosts") != nil {
		s.hasExtraHosts = true
		s.hasLinks = true
	}
	if definition.get("links") != nil || definition.get("external_links") != nil {
		s.hasLinks = true
	}
	p.publishPorts(definition, s)
}

// hostNames returns all names under which other services can reach s.
func (s *service) hostNames() []string {
	return append(slices.Clone(s.names), s.title())
}

// joinedNetworks returns the networks to which s is attached.
func (s *service) joinedNetworks() []string {
	if len(s.networks) == 0 {
		return []string{"default"}
	}
	return s.networks
}

func (s *service) sharesNetworkWith(other *service) bool {
	own := s.joinedNetworks()
	return slices.ContainsFunc(other.joinedNetworks(), func(name string) bool { return slices.Contains(own, name) })
}

// hostAndPort matches an address with a host name and a port, such as kafka-1:9092.
var hostAndPort = text.LazyRegexp(`([A-Za-z][\w.-]*):(\d{2,5})\b`)

// clientsByHost finds each HOST:PORT in the variables and commands of the services, and
// groups these references by host. Services without a network of their own are skipped.
func clientsByHost(services []service) map[string][]Client {
	clients := map[string][]Client{}
	for _, s := range services {
		if s.Network.Host {
			continue
		}

		// A command such as "wait-for-it kafka:9092" only tests a port, and is not a client.
		sources := slices.Clone(s.env)
		if command := s.commandLine(); !strings.Contains(command, "wait") {
			sources = append(sources, setting{value: command, place: s.place})
		}

		for _, source := range sources {
			for _, client := range clientsIn(source, s.title()) {
				clients[client.Host] = append(clients[client.Host], client)
			}
		}
	}
	return clients
}

// clientsIn returns a Client for each HOST:PORT in a variable or command of the named
// service, except for URLs of the form tcp://HOST:PORT.
func clientsIn(source setting, serviceName string) []Client {
	at := source.place
	at.Excerpt = "" // the line may contain a password that is not recognized as one

	var clients []Client
	for _, span := range hostAndPort().FindAllStringIndex(source.value, -1) {
		start := span[0]
		end := span[1]
		if strings.HasSuffix(source.value[:start], "tcp://") {
			continue
		}
		host, digits, _ := strings.Cut(source.value[start:end], ":")
		port, _ := strconv.Atoi(digits) // the pattern matches only digits
		clients = append(clients, Client{Name: serviceName, Host: host, Port: port, Place: at})
	}
	return clients
}

// selectClients returns the clients, other than s itself, that connect to a name of s.
func (s *service) selectClients(byHost map[string][]Client) []Client {
	if s.Network.Host {
		return nil
	}
	var clients []Client
	for _, name := range s.hostNames() {
		for _, client := range byHost[name] {
			if client.Name != s.title() {
				clients = append(clients, client)
			}
		}
	}
	return clients
}

// whyHostNotFound returns why s cannot resolve the host of a voter, or "" if the host may
// be resolvable.
func (s *service) whyHostNotFound(services []service, voter config.Voter) string {
	isServiceName := voter.Host != "" && voter.Host != "localhost" && !strings.ContainsAny(voter.Host, ".:")
	if s.Network.Host || s.hasLinks || !isServiceName {
		return ""
	}

	existsInOtherNetwork := false
	for i := range services {
		other := &services[i]
		if slices.Contains(other.Network.Published, voter.Port) {
			return "" // the voter may be reached through the name of the Docker host
		}

		// Compose names a container PROJECT-SERVICE-1 by default.
		isContainerName := strings.HasSuffix(voter.Host, "-"+other.title()+"-1")
		if !isContainerName && !slices.Contains(other.hostNames(), voter.Host) {
			continue
		}
		if other.Network.Host || s.sharesNetworkWith(other) {
			return ""
		}
		existsInOtherNetwork = true
	}

	if existsInOtherNetwork {
		return "this service does not share a network with " + s.title()
	}
	return "no Compose service has this name"
}
