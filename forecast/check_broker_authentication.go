package forecast

import (
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// BrokerLoginRefused is the rule for a broker that other brokers do not accept.
var BrokerLoginRefused = finding.Register(finding.Rule{
	Slug:     "broker-login-refused",
	Severity: finding.Error,
	What:     "A broker cannot authenticate to other brokers on the inter-broker listener.",
	Why:      "The broker serves clients, but its replicas fall behind and the partitions become under-replicated.",
	Fix: "Configure the same credentials for the inter-broker listener on all brokers, then restart the " +
		"brokers that you changed.",
})

func init() {
	register(check{
		subject:  "authentication between brokers",
		stage:    stageReplicas,
		needs:    collect.KindConfig,
		metadata: currentMetadata,
		cluster:  checkBrokerAuthentication,
	})
}

// checkBrokerAuthentication blames the brokers that the most other brokers reject. A broker
// whose password was changed in its file alone also rejects all the others.
func checkBrokerAuthentication(p *pass) {
	var brokers []*node
	for _, n := range p.allNodes {
		if n.IsBroker() && n.outcome == Starts {
			brokers = append(brokers, n)
		}
	}

	rejectedBy := map[*node][]int32{}
	failures := map[*node]*connectionFailure{}
	mostRejections := 0
	for _, client := range brokers {
		for _, server := range brokers {
			if client == server {
				continue
			}

			l := brokerLink(client, server)
			failure := p.authenticationFailure(l, p.metadata)
			if failure != nil && (client.hasDynamicCredentials() || server.hasDynamicCredentials()) {
				p.skip("the SASL credentials of "+client.Title(),
					"the credentials in the files do not match, but dynamic configs override them")
				failure = nil
			}
			if failure == nil {
				failure = handshakeFailure(l)
			}
			if failure != nil {
				rejectedBy[client] = append(rejectedBy[client], server.NodeID)
				failures[client] = failure
				mostRejections = max(mostRejections, len(rejectedBy[client]))
			}
		}
	}

	for _, n := range brokers {
		if failures[n] == nil || len(rejectedBy[n]) < mostRejections {
			continue
		}
		const key = "sasl.jaas.config"
		listener := n.InterBrokerListenerName
		mechanism, _ := n.Text("sasl.mechanism.inter.broker.protocol")
		place := n.Place(mechanismPrefix(listener, mechanism)+key, listenerPrefix(listener)+key, key,
			"inter.broker.listener.name")
		headline := n.Title() + " cannot replicate from " + text.Nodes("broker", rejectedBy[n])
		p.report(failures[n].finding(BrokerLoginRefused, place, headline))
	}
}

// hasDynamicCredentials reports whether a dynamic config sets a JAAS entry of the inter-broker
// listener. Which entry a connection uses then depends on when Kafka created the connection.
func (n *node) hasDynamicCredentials() bool {
	for key := range n.effective.Applied {
		if strings.HasPrefix(key, listenerPrefix(n.InterBrokerListenerName)) && strings.HasSuffix(key, ".jaas.config") {
			return true
		}
	}
	return false
}
