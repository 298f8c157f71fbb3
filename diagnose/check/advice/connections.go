// This file has the places and findings for a failed connection to a running node.

package advice

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
)

// AdvertisedPlace returns a broker's advertised.listeners setting if its file is known,
// and otherwise its address.
func AdvertisedPlace(p *check.Pass, id int32, address string) finding.Place {
	return p.PlaceOfNode(id, finding.Place{File: kafka.Scheme + address}, "advertised.listeners", "listeners")
}

// DescribeFailedHandshake returns a clause about a broker that has a [nodestate.Node.FailedHandshake].
func DescribeFailedHandshake(node nodestate.Node) string {
	step := "the TLS handshake"
	if node.FailedHandshake.Cause == facts.LoginRefused {
		step = "authentication"
	}
	return fmt.Sprintf("%s with broker %d fails", step, node.ID)
}

// RejectionFinding describes a handshake on a listener for which [infer.IsHandshakeRejected] is true.
func RejectionFinding(client *check.Node, listener string, reason facts.Reason) finding.Finding {
	rejection := reason.Rejection
	node := client.Title()
	server := rejection.Server
	place := func(key string) finding.Place { return client.Place(config.ListenerPrefix(listener)+key, key) }
	restart := finding.Advice("Restart each node that you changed.").Does(finding.Restart())
	var f finding.Finding
	switch rejection.Kind {
	case kafka.UntrustedServer:
		f = clusterrules.ConnectionRejected.At(place("ssl.truststore.location"),
			"%s does not trust the certificate of %s", node, server)
		f.Fix = finding.Fixf("Add the CA that signed the certificate of %s to the truststore of %s, or give that "+
			"server a certificate from a trusted CA.", server, node).Then(restart)
	case kafka.WrongHostName:
		f = clusterrules.ConnectionRejected.At(client.Place(),
			"%s rejects the certificate of %s, which is for another host", node, server)
		f.Fix = finding.Fixf("Reissue the certificate of %s with that host as a subject alternative name, or use a "+
			"host name that the certificate contains.", server)
	case kafka.UntrustedClient:
		f = clusterrules.ConnectionRejected.At(place(connection.KeystoreKey),
			"%s does not accept the certificate of %s", server, node)
		f.Fix = finding.Fixf("Give %s a valid certificate from a CA in the truststore of %s, or add the CA to that "+
			"truststore.", node, server).Then(restart)
	default:
		f = clusterrules.ConnectionRejected.At(client.Place("listener.security.protocol.map"),
			"%s and %s use different security protocols", node, server)
		f.Fix = finding.Fixf("Give listener %s the same protocol in listener.security.protocol.map on all nodes.",
			listener).Then(restart)
	}
	f.NodeID = new(client.NodeID)
	return f.WithEvidence(reason.Message)
}

// SilentClause continues a headline such as "broker 1".
const SilentClause = "accepts connections but does not respond"

// PlaceOfProbe returns where a finding about a queried broker belongs: the broker's
// configuration file if it is known, and otherwise an address.
func PlaceOfProbe(p *check.Pass, probe *facts.BrokerProbe) finding.Place {
	_, source := p.ObservedMetadata()
	if leader := p.Cluster.LeaderQuery(); leader == nil || !leader.IsForwarded {
		source = finding.Place{File: kafka.Scheme + probe.Address}
	}
	return p.PlaceOfNode(probe.NodeID, source)
}
