package collect

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source"
)

// maxProbedListeners limits the TLS listeners whose certificates [Collect] fetches.
const maxProbedListeners = 600

// unknownNodeID stands for the ID of a node that could not be identified.
const unknownNodeID = -1

// TLSListener is a listener of a running node that uses TLS.
type TLSListener struct {
	// NodeID is -1 and Name is empty for an address that the user passed, if the cluster
	// could not be queried there.
	NodeID  int32  `json:"nodeId"`
	Name    string `json:"name,omitempty"`
	Address string `json:"address"`

	Certificate Fact[ServedCertificate] `json:"certificate,omitzero"`
}

// ServedCertificate describes the certificate that a listener presents to its clients.
type ServedCertificate struct {
	Subject     string    `json:"subject"`
	NotBefore   time.Time `json:"notBefore"`
	NotAfter    time.Time `json:"notAfter"`
	Fingerprint string    `json:"fingerprint,omitempty"` // see [Fingerprint]
}

// Fingerprint returns the SHA-256 hash of a certificate in hexadecimal.
func Fingerprint(certificate *x509.Certificate) string {
	sum := sha256.Sum256(certificate.Raw)
	return hex.EncodeToString(sum[:])
}

// probeCertificates fetches the certificates that the cluster's TLS listeners present.
func (c *clusterInputs) probeCertificates(connector Connector) []*TLSListener {
	var dial remote.DialFunc
	limit := maxProbedListeners
	if leader := c.leaderRoute(); leader != nil && leader.IsForwarded {
		dial = leader.options.Dial
		limit = source.MaxForwardedServers
	}

	listeners := slices.Concat(c.localTLSListeners(), c.registeredTLSListeners())
	probed, skipped := splitAtLimit(listeners, limit)
	for _, listener := range skipped {
		listener.Certificate = NotKnown[ServedCertificate](*limitReason(limit, "TLS listeners"))
	}
	forEachProbe(probed, func(listener *TLSListener) {
		listener.Certificate = readCertificate(connector, listener.Address, dial)
	})
	return append(listeners, c.probeFailedAddresses(connector)...)
}

// probeUnqueriedListeners fetches the certificates of the brokers' TLS listeners that accept connections,
// but have not answered a request. For those that have, the handshake has verified the certificate.
func (c *Cluster) probeUnqueriedListeners(connector Connector) []*TLSListener {
	var listeners []*TLSListener
	for _, host := range c.AdvertisedHosts {
		contact := c.Contact(host.NodeID)
		hasAnswered := contact.HasAnswered() && contact.Address == host.Address()

		// On this machine, another machine's loopback address leads to a different server.
		isForeignLoopback := host.IsLoopback() && !host.IsLocalNode && !isLoopback(contact.Address)
		if host.isTLS && host.AcceptsConnections && !hasAnswered && !isForeignLoopback {
			listener := &TLSListener{NodeID: host.NodeID, Name: host.Listener, Address: host.Address()}
			listeners = append(listeners, listener)
		}
	}
	forEachProbe(listeners, func(listener *TLSListener) {
		listener.Certificate = readCertificate(connector, listener.Address, nil)
	})
	return listeners
}

// probeFailedAddresses fetches the certificates at the TLS addresses that the user passed,
// but that could not be queried with the client settings. An expired certificate may be
// the reason.
func (c *clusterInputs) probeFailedAddresses(connector Connector) []*TLSListener {
	var listeners []*TLSListener
	for _, r := range c.routes {
		if r.Address == "" || r.Status.Reason.Cause != ClientSettings {
			continue
		}
		// Connect does not use the network. It only determines the protocol here.
		conn, err := connector.Connect(r.options)
		if err != nil || !remote.IsTLS(conn.Protocol()) {
			continue
		}
		for _, server := range r.options.Servers {
			listeners = append(listeners, &TLSListener{
				NodeID:      unknownNodeID,
				Address:     server,
				Certificate: readCertificate(connector, server, r.options.Dial),
			})
		}
	}
	return listeners
}

// localTLSListeners returns the addresses to which the local nodes are bound. It includes the
// nodes whose readiness is unknown, because a rejected certificate has that effect.
func (c *clusterInputs) localTLSListeners() []*TLSListener {
	var listeners []*TLSListener
	for _, node := range c.nodes {
		if node.Readiness.Known() && !node.Readiness.Value.Listening || node.isFrozen() {
			continue
		}
		for _, endpoint := range node.settings().Listeners {
			if !strings.HasSuffix(endpoint.Protocol, "SSL") {
				continue
			}
			if config.IsWildcard(endpoint.Host) {
				endpoint.Host = "localhost"
			}
			address := endpoint.HostPort.String()
			listeners = append(listeners, &TLSListener{NodeID: node.member.ID, Name: endpoint.Name, Address: address})
		}
	}
	return listeners
}

// registeredTLSListeners returns the advertised addresses of the other running nodes.
func (c *clusterInputs) registeredTLSListeners() []*TLSListener {
	if !c.metadata.Known() {
		return nil
	}
	metadata := c.metadata.Value.Image
	status := c.metadataRoute().Status.Value
	if status == nil { // a broker view needs no quorum, and has no controllers
		status = &quorum.Status{Answered: c.view.Server}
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

	var listeners []*TLSListener
	for _, id := range slices.Sorted(maps.Keys(endpoints)) {
		if c.localNode(id) != nil {
			continue // covered by localTLSListeners
		}
		for _, endpoint := range endpoints[id] {
			address := endpoint.Address()

			// On this machine, another machine's loopback address leads to a different server.
			isForeignLoopback := isLoopback(address) && !isLoopback(status.Answered)
			if remote.IsTLS(endpoint.Protocol) && !isForeignLoopback {
				listeners = append(listeners, &TLSListener{NodeID: id, Name: endpoint.Name, Address: address})
			}
		}
	}
	slices.SortStableFunc(listeners, func(a, b *TLSListener) int {
		return cmp.Or(cmp.Compare(a.NodeID, b.NodeID), cmp.Compare(a.Name, b.Name))
	})
	return listeners
}

// readCertificate fetches the certificate that a server presents. dial may be nil.
func readCertificate(connector Connector, server string, dial remote.DialFunc) Fact[ServedCertificate] {
	const maxSubjectLength = 200

	conn, err := connector.Connect(remote.Options{Servers: []string{server}, Dial: dial})
	if err != nil {
		return NotKnown[ServedCertificate](queryErrorReason(err))
	}
	defer conn.Close()

	certificate, err := conn.ServedCertificate(context.Background(), server)
	if err != nil {
		return NotKnown[ServedCertificate](ReasonOf(classifyConnectionError(err), err))
	}
	return Observe(ServedCertificate{
		Subject:     text.Truncate(certificate.Subject.String(), maxSubjectLength),
		NotBefore:   certificate.NotBefore,
		NotAfter:    certificate.NotAfter,
		Fingerprint: Fingerprint(certificate),
	})
}

// isLoopback reports whether a HOST:PORT address refers to the machine that uses it.
func isLoopback(server string) bool {
	host, _, _ := net.SplitHostPort(server) // an invalid address is not a loopback address
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
