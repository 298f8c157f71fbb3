package online

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// probeCertificates fetches the certificates that the cluster's TLS listeners present.
func (c *Cluster) probeCertificates(connector Connector) []*facts.TLSListener {
	var dial kafka.DialFunc
	concurrency := maxConcurrentProbes
	if leader := c.LeaderRoute(); leader != nil && leader.IsForwarded {
		dial = leader.Options.Dial
		concurrency = source.MaxConcurrentForwards
	}

	listeners := slices.Concat(c.localTLSListeners(), c.registeredTLSListeners())
	forEachLimited(listeners, concurrency, func(listener *facts.TLSListener) {
		listener.Certificate = readCertificate(connector, listener.Address, dial)
	})
	return append(listeners, c.probeFailedAddresses(connector)...)
}

// probeFailedAddresses fetches the certificates at the TLS addresses that the user passed,
// but that could not be queried with the client settings. An expired certificate may be
// the reason.
func (c *Cluster) probeFailedAddresses(connector Connector) []*facts.TLSListener {
	var listeners []*facts.TLSListener
	for _, r := range c.Routes {
		if r.Address == "" || r.Status.Reason.Cause != facts.ClientSettings {
			continue
		}
		// Connect does not use the network. It only determines the protocol here.
		conn, err := connector.Connect(r.Options)
		if err != nil || !kafka.IsTLS(conn.Protocol()) {
			continue
		}
		for _, server := range r.Options.Servers {
			listeners = append(listeners, &facts.TLSListener{
				NodeID:      facts.UnknownNodeID,
				Address:     server,
				Certificate: readCertificate(connector, server, r.Options.Dial),
			})
		}
	}
	return listeners
}

// localTLSListeners returns the addresses to which the local nodes are bound. It includes the
// nodes whose readiness is unknown, because a rejected certificate has that effect.
func (c *Cluster) localTLSListeners() []*facts.TLSListener {
	var listeners []*facts.TLSListener
	for _, node := range c.Nodes {
		if node.Readiness.Known() && !node.Readiness.Value.Listening || node.isFrozen() {
			continue
		}
		for _, endpoint := range node.Settings().Listeners {
			if !strings.HasSuffix(endpoint.Protocol, "SSL") {
				continue
			}
			if config.IsWildcard(endpoint.Host) {
				endpoint.Host = "localhost"
			}
			listener := &facts.TLSListener{NodeID: node.Member.ID, Name: endpoint.Name}
			listener.Address = endpoint.HostPort.String()
			listeners = append(listeners, listener)
		}
	}
	return listeners
}

// registeredTLSListeners returns the advertised addresses of the other running nodes.
func (c *Cluster) registeredTLSListeners() []*facts.TLSListener {
	if !c.Metadata.Known() {
		return nil
	}
	metadata := c.Metadata.Value.Image
	status := c.metadataRoute().Status.Value
	if status == nil { // a broker view needs no quorum, and has no controllers
		status = &quorum.Status{Answered: c.View.Server}
	}

	endpoints := map[int32][]image.Endpoint{}
	for id, broker := range metadata.Brokers {
		if !broker.Fenced {
			endpoints[id] = slices.Clone(broker.Endpoints)
		}
	}
	for id, controller := range metadata.Controllers {
		if !status.IsSilent(id) {
			endpoints[id] = append(endpoints[id], controller.Endpoints...)
		}
	}

	var listeners []*facts.TLSListener
	for _, id := range slices.Sorted(maps.Keys(endpoints)) {
		if c.localNode(id) != nil {
			continue // covered by localTLSListeners
		}
		for _, endpoint := range endpoints[id] {
			address := endpoint.Address()

			// On this machine, another machine's loopback address leads to a different server.
			isForeignLoopback := facts.IsLoopback(address) && !facts.IsLoopback(status.Answered)
			if kafka.IsTLS(endpoint.Protocol) && !isForeignLoopback {
				listeners = append(listeners, &facts.TLSListener{NodeID: id, Name: endpoint.Name, Address: address})
			}
		}
	}
	slices.SortStableFunc(listeners, func(a, b *facts.TLSListener) int {
		return cmp.Or(cmp.Compare(a.NodeID, b.NodeID), cmp.Compare(a.Name, b.Name))
	})
	return listeners
}

// readCertificate fetches the certificate that a server presents. dial may be nil.
func readCertificate(connector Connector, server string, dial kafka.DialFunc) facts.Fact[facts.ServedCertificate] {
	const maxSubjectLength = 200

	conn, err := connector.Connect(kafka.Options{Servers: []string{server}, Dial: dial})
	if err != nil {
		return facts.NotKnown[facts.ServedCertificate](QueryErrorReason(err))
	}
	defer conn.Close()

	certificate, err := conn.ServedCertificate(context.Background(), server)
	if err != nil {
		return facts.NotKnown[facts.ServedCertificate](facts.ReasonOf(classifyConnectionError(err), err))
	}
	return facts.Observe(facts.ServedCertificate{
		Subject:     text.Truncate(certificate.Subject.String(), maxSubjectLength),
		NotBefore:   certificate.NotBefore,
		NotAfter:    certificate.NotAfter,
		Fingerprint: facts.Fingerprint(certificate),
	})
}
