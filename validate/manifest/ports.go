package manifest

import (
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// PortMapping is a port of the host that Docker forwards to a container.
type PortMapping struct {
	Host      int // 0 if Docker picks a free port
	Container int
	Place     finding.Place
}

// maxPortRange is the size of the largest range of ports that is expanded.
const maxPortRange = 100

// publish adds the ports of [[ADDRESS:]HOST:]CONTAINER[/PROTOCOL], where ports may be ranges.
func (n *Network) publish(spec string, at finding.Place) {
	spec, _, _ = strings.Cut(spec, "/")
	parts := strings.Split(spec, ":")
	target, count := portRange(parts[len(parts)-1])
	if count == 0 || len(n.Mappings) > maxVariables {
		n.HasUnknownPorts = true
		return
	}

	host := 0
	if len(parts) > 1 && parts[len(parts)-2] != "" {
		var hostCount int
		host, hostCount = portRange(parts[len(parts)-2])
		n.HasUnknownPorts = n.HasUnknownPorts || hostCount != count
	}
	for i := range count {
		mapping := PortMapping{Container: target + i, Place: at}
		if host != 0 {
			mapping.Host = host + i
		}
		n.Mappings = append(n.Mappings, mapping)
		n.Published = append(n.Published, mapping.Container)
	}
}

// portRange parses PORT or FIRST-LAST. The count is 0 for anything else.
func portRange(text string) (first, count int) {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	low, lowErr := strconv.ParseUint(from, 10, 16)
	high, highErr := strconv.ParseUint(to, 10, 16)
	if lowErr != nil || highErr != nil {
		return 0, 0
	}
	if high < low || high-low >= maxPortRange {
		return 0, 0
	}
	return int(low), int(high-low) + 1
}

// publishPorts reads the ports of a Compose service, in the short or the long syntax.
func (p *project) publishPorts(from *node, s *service) {
	for _, port := range from.list("ports") {
		spec := port.value
		if spec == "" {
			spec = port.text("published") + ":" + port.text("target")
		}
		spec, unknown := interpolate(spec, p.lookup)
		s.Network.HasUnknownPorts = s.Network.HasUnknownPorts || unknown != ""
		s.Network.publish(spec, port.Place)
	}
}

// proxiedPorts returns the ports of the host that lead to containers other than Kafka nodes.
// Such a container may be a proxy in front of a broker.
func proxiedPorts(services []service) map[int]bool {
	ports := map[int]bool{}
	for _, s := range services {
		if f, _ := familyOf(parseImage(s.Image), s.env); f != nil {
			continue
		}
		for _, mapping := range s.Network.Mappings {
			ports[mapping.Host] = true
		}
	}
	return ports
}
