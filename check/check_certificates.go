package check

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Certificate is the rule for a certificate that a node cannot load, or that others reject.
var Certificate = finding.Register(finding.Rule{
	Slug:     "certificate",
	Severity: finding.Error,
	What: "A listener's TLS certificate is missing, unreadable, expired or about to expire, does not match the " +
		"host name, or is not trusted by other nodes.",
	Why: "A node that cannot load its certificate fails to start. Connections that reject a certificate fail " +
		"with \"SSL handshake failed\".",
	Fix: "Correct the keystore or its settings, renew the certificate, or add the signing CA to the truststore.",
})

func init() {
	register(check{
		subject:       "the certificates",
		stage:         stageSecurity,
		needs:         collect.KindConfig | collect.KindStores,
		includeFailed: true,
		includeReady:  true,
		eachNode:      checkCertificates,
	})
}

const (
	keystoreKey = "ssl.keystore.location"

	handshakeFailsWhy = "Connections that verify the certificate will fail with \"SSL handshake failed\"."
	expiresSoonWhy    = "After that date, connections that verify the certificate will fail."
	failsToStartWhy   = "The node will fail to start."

	// expiryWarningPeriod is how long before its expiry a certificate is reported.
	expiryWarningPeriod = 30 * 24 * time.Hour
)

// checkCertificates checks that each TLS listener of a node has a certificate that loads,
// is currently valid, and matches the advertised host.
func checkCertificates(p *pass, n *node) {
	for _, listener := range n.Listeners {
		if stores := checkStoresLoad(p, n, listener.Name); stores != nil {
			checkListenerCertificate(p, n, listener.Name, stores)
		}
	}

	// A broker uses the controller listener only as a client.
	if listener := n.ControllerListenerName(); !n.IsController() && listener != "" {
		if stores := checkStoresLoad(p, n, listener); stores != nil {
			checkValidityPeriod(p, n, listener, stores)
		}
	}
}

// checkListenerCertificate checks one TLS listener. stores are the keystore and truststore
// that the node's configuration file names.
func checkListenerCertificate(p *pass, n *node, listener string, stores *remote.Stores) {
	isTestedAtStartup := n.testsAtStartup(listener)

	// If dynamic configs replace the stores after startup, the stores in the file only have
	// to load and to pass the startup test.
	replaced, isReplaced := n.replacedStores[strings.ToUpper(listener)]
	if isReplaced {
		checkReplacedStores(p, n, listener, replaced)
		if !isTestedAtStartup {
			return
		}
	}

	if len(stores.Own) == 0 {
		reportMissingCertificate(p, n, listener)
		return
	}
	if isTestedAtStartup {
		if failure := startupHandshakeFailure(n); failure != nil {
			p.exit(n, rejectedCertificateFinding(n, listener, failure), "A client SSLEngine created with the "+
				"provided settings can't connect to a server SSLEngine created with those settings.")
			return
		}
	}

	checkValidityPeriod(p, n, listener, stores)
	if !isReplaced {
		checkAdvertisedHosts(p, n, listener, stores)
	}
}

// testsAtStartup reports whether the node tests a TLS listener at startup by connecting to
// itself. Kafka does so only for the inter-broker listener (SslFactory.configure).
func (n *node) testsAtStartup(listener string) bool {
	return n.IsBroker() && strings.EqualFold(listener, n.InterBrokerListenerName)
}

// startupHandshakeFailure returns why a broker cannot connect to its own inter-broker
// listener before it has applied its dynamic configs, or nil.
func startupHandshakeFailure(broker *node) *connectionFailure {
	withFileStores := *broker
	withFileStores.replacedStores = nil
	return handshakeFailure(brokerLink(&withFileStores, &withFileStores))
}

// checkReplacedStores checks the stores that dynamic configs have put into effect.
func checkReplacedStores(p *pass, n *node, listener string, fact collect.Fact[collect.Stores]) {
	if !fact.Known() {
		p.skip(fmt.Sprintf("the dynamic keystore of listener %s on %s", listener, n.Title()), fact.Reason.String())
		return
	}
	if failure := fact.Value.Failure; failure != nil {
		f := Certificate.At(keystorePlace(n, listener),
			"cannot load the dynamically configured keystore or truststore of listener %s", listener)
		f.Severity = finding.Warning
		f.Why = "After a restart, the broker will discard its dynamic configs and use the keystore that is set in " +
			"its configuration file."
		f.Fix = "Restore the file that cannot be loaded, or correct the listener's dynamic TLS configs on " +
			n.Title() + "."
		p.report(f.WithEvidence(failure.Message))
		return
	}

	dynamic := collect.DynamicConfigs(p.cluster.NewestMetadata(), n.NodeID)
	origin := "dynamic broker configs override the TLS settings of this listener"
	if location, ok := dynamic.Broker[listenerPrefix(listener)+keystoreKey]; ok {
		origin = "the certificate is in the keystore " + shownValue(keystoreKey, location) +
			", which is set by a dynamic broker config"
	}
	checkValidityPeriod(p, n, listener, fact.Value.Opened, origin)
	if len(fact.Value.Opened.Own) > 0 {
		checkAdvertisedHosts(p, n, listener, fact.Value.Opened, origin)
	}
}

// checkStoresLoad reports a keystore or truststore of a listener that could not be opened. It
// returns the opened stores, or nil if there are none or the listener does not use TLS.
func checkStoresLoad(p *pass, n *node, listener string) *remote.Stores {
	fact, usesTLS := n.facts.Stores[strings.ToUpper(listener)]
	if !usesTLS {
		return nil
	}
	if !fact.Known() {
		p.skip(fmt.Sprintf("the certificate for listener %s on %s", listener, n.Title()), fact.Reason.String())
		return nil
	}

	p.markChecked(areaCertificates)
	if failure := fact.Value.Failure; failure != nil {
		f := Certificate.At(keystorePlace(n, listener),
			"cannot load the keystore or truststore of listener %s", listener)
		f = f.WithEvidence(failure.Message)
		f.Why = failsToStartWhy
		f.Fix = cmp.Or(failure.Hint, f.Fix)
		p.exit(n, f, "Failed to load SSL keystore")
	}
	return fact.Value.Opened
}

// keystorePlace returns the setting that names the keystore of a listener.
func keystorePlace(n *node, listener string) finding.Place {
	return n.Place(listenerPrefix(listener)+keystoreKey, keystoreKey, "listeners")
}

func rejectedCertificateFinding(owner *node, listener string, failure *connectionFailure) finding.Finding {
	headline := "the certificate of listener " + listener + " is not accepted"
	f := failure.finding(Certificate, keystorePlace(owner, listener), headline)
	f.Why = handshakeFailsWhy
	return f
}

// reportMissingCertificate reports a TLS listener without a certificate. The node exits
// if Kafka tests that listener at startup.
func reportMissingCertificate(p *pass, n *node, listener string) {
	f := Certificate.At(keystorePlace(n, listener),
		"listener %s has no certificate because %s is not set", listener, keystoreKey)
	f.Fix = fmt.Sprintf("Set %s to a keystore that contains the certificate for listener %s.", keystoreKey, listener)
	if n.testsAtStartup(listener) {
		f.Why = failsToStartWhy
		p.exit(n, f, "No available authentication scheme")
		return
	}
	f.Severity = finding.Warning
	f.Why = "Clients will be unable to connect to listener " + listener + "."
	p.report(f)
}

// checkValidityPeriod reports the certificates that have expired, will expire soon, or are
// not valid yet. evidence is added to each finding.
func checkValidityPeriod(p *pass, n *node, listener string, stores *remote.Stores, evidence ...string) {
	now := p.cluster.Time
	if now.IsZero() {
		return
	}

	for _, certificate := range stores.Own {
		validity := validityAt(now, certificate.NotBefore, certificate.NotAfter, expiryWarningPeriod)
		if validity == certificateValid {
			continue
		}

		f := validityFinding(n, listener, certificate, validity)
		if validity == certificateExpired && stores.Holds(certificate) {
			f.Severity = finding.Warning
			f.Why = "Kafka still accepts the certificate, but only because the certificate " +
				"itself is in the truststore."
		}
		p.report(f.WithEvidence(evidence...))
	}
}

// certificateValidity is the position of the present time in a certificate's lifetime.
type certificateValidity int

const (
	certificateValid certificateValidity = iota
	certificateNotYetValid
	certificateExpiresSoon
	certificateExpired
)

// validityAt classifies a certificate that is valid from notBefore to notAfter. It expires
// soon if less than warningPeriod is left.
func validityAt(now, notBefore, notAfter time.Time, warningPeriod time.Duration) certificateValidity {
	switch {
	case now.After(notAfter):
		return certificateExpired
	case now.Before(notBefore):
		return certificateNotYetValid
	case now.Add(warningPeriod).After(notAfter):
		return certificateExpiresSoon
	default:
		return certificateValid
	}
}

// validityFinding describes a certificate whose validity is not certificateValid.
func validityFinding(
	n *node, listener string, certificate *x509.Certificate, validity certificateValidity,
) finding.Finding {
	place := keystorePlace(n, listener)
	expiry := certificate.NotAfter.UTC().Format(time.DateOnly)
	renewFix := "Renew the certificate and restart " + n.Title() + "."

	var f finding.Finding
	switch validity {
	case certificateNotYetValid:
		f = Certificate.At(place, "the certificate of listener %s is not valid until %s",
			listener, certificate.NotBefore.UTC().Format(time.DateOnly))
		f.Why = handshakeFailsWhy
		f.Fix = "Check the system clock on this machine."
	case certificateExpiresSoon:
		f = Certificate.At(place, "the certificate of listener %s expires on %s", listener, expiry)
		f.Severity = finding.Warning
		f.Why = expiresSoonWhy
		f.Fix = renewFix
	default:
		f = Certificate.At(place, "the certificate of listener %s expired on %s", listener, expiry)
		f.Why = handshakeFailsWhy
		f.Fix = renewFix
	}
	return f.WithEvidence("subject: " + certificate.Subject.String())
}

// checkAdvertisedHosts reports the advertised hosts of a listener that its certificate
// does not cover. evidence is added to each finding.
func checkAdvertisedHosts(p *pass, n *node, listener string, stores *remote.Stores, evidence ...string) {
	if stores.AnyName {
		return
	}
	for _, endpoint := range slices.Concat(n.AdvertisedListeners, n.AdvertisedControllerListeners) {
		isHostOfListener := endpoint.Host != "" && strings.EqualFold(endpoint.Name, listener)
		if !isHostOfListener || stores.MatchesHost(endpoint.Host) {
			continue
		}
		f := Certificate.At(keystorePlace(n, listener),
			"the certificate of listener %s does not match the advertised host %s", listener, endpoint.Host)
		f.Why = handshakeFailsWhy
		f.Fix = fmt.Sprintf("Reissue the certificate with %s as a subject alternative name, or advertise a host that "+
			"the certificate covers.", endpoint.Host)
		p.report(f.WithEvidence(evidence...))
	}
}

// firstHandshakeFailure returns why a client cannot connect to the controller listener or,
// between brokers, to the inter-broker listener of a server. It returns nil if it can.
func firstHandshakeFailure(client, server *node) *connectionFailure {
	if server.IsController() {
		if failure := controllerHandshakeFailure(controllerLink(client, server)); failure != nil {
			return failure
		}
	}
	if server.IsBroker() && client.IsBroker() {
		return handshakeFailure(brokerLink(client, server))
	}
	return nil
}
