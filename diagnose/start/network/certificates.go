package network

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
)

// CertificatesCheck checks that each TLS listener of a node has a certificate that loads,
// is currently valid, and matches the advertised host.
var CertificatesCheck = &check.Check{
	Subject:       "the certificates",
	Needs:         facts.KindConfig | facts.KindStores,
	Wants:         facts.KindMetadataLog,
	IncludeFailed: true,
	IncludeReady:  true,
	EachNode:      checkCertificates,
}

const (
	// The consequences of a faulty certificate, for [finding.Finding.Why].
	HandshakeFailsWhy = "Connections that verify the certificate will fail with \"SSL handshake failed\"."
	ExpiresSoonWhy    = "After that date, connections that verify the certificate will fail."
	failsToStartWhy   = "The node will fail to start."

	// ExpiryWarningPeriod is how long before its expiry a certificate is reported.
	ExpiryWarningPeriod = 30 * 24 * time.Hour
)

func checkCertificates(p *check.Pass, n *check.Node) {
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
func checkListenerCertificate(p *check.Pass, n *check.Node, listener string, stores *kafka.Stores) {
	isTestedAtStartup := testsAtStartup(n, listener)

	// If dynamic configs replace the stores after startup, the stores in the file only have
	// to load and to pass the startup test.
	replaced, isReplaced := n.ReplacedStores[strings.ToUpper(listener)]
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
			p.Exit(n, RejectedCertificateFinding(n, listener, failure), "A client SSLEngine created with the "+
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
func testsAtStartup(n *check.Node, listener string) bool {
	return n.IsBroker() && strings.EqualFold(listener, n.InterBrokerListenerName)
}

// startupHandshakeFailure returns why a broker cannot connect to its own inter-broker
// listener before it has applied its dynamic configs, or nil.
func startupHandshakeFailure(broker *check.Node) *check.ConnectionFailure {
	withFileStores := *broker
	withFileStores.ReplacedStores = nil

	from, to, stores := peering.Ends(&withFileStores, &withFileStores, connection.ToBroker)
	result := connection.Handshake(from, to, connection.ToBroker, connection.Facts{Stores: stores})
	a := peering.Attempt{Result: result, ClientNode: &withFileStores, ServerNode: &withFileStores, Stores: stores}
	return a.DescribeFailure()
}

// checkReplacedStores checks the stores that dynamic configs have put into effect.
func checkReplacedStores(p *check.Pass, n *check.Node, listener string, fact facts.Fact[facts.Stores]) {
	if !fact.Known() {
		p.SkipUnknown(fmt.Sprintf("the dynamic keystore of listener %s on %s", listener, n.Title()), fact.Reason)
		return
	}
	if failure := fact.Value.Failure; failure != nil {
		f := clusterrules.Certificate.At(KeystorePlace(n, listener),
			"cannot load the dynamically configured keystore or truststore of listener %s", listener)
		f.Severity = finding.Warning
		f.Why = "After a restart, the broker will discard its dynamic configs and use the keystore that is set in " +
			"its configuration file."
		f.Fix = finding.Fixf("Restore the file that cannot be loaded, or correct the listener's dynamic TLS "+
			"configs on %s.", n.Title())
		p.Report(f.WithEvidence(failure.Message))
		return
	}

	dynamic := topicconfig.DynamicConfigs(p.Cluster.NewestMetadata(), n.NodeID)
	origin := "dynamic broker configs override the TLS settings of this listener"
	if location, ok := dynamic.Broker[config.ListenerPrefix(listener)+connection.KeystoreKey]; ok {
		origin = "the certificate is in the keystore " + advice.ShownValue(connection.KeystoreKey, location) +
			", which is set by a dynamic broker config"
	}
	checkValidityPeriod(p, n, listener, fact.Value.Opened, origin)
	if len(fact.Value.Opened.Own) > 0 {
		checkAdvertisedHosts(p, n, listener, fact.Value.Opened, origin)
	}
}

// checkStoresLoad reports a keystore or truststore of a listener that could not be opened. It
// returns the opened stores, or nil if there are none or the listener does not use TLS.
func checkStoresLoad(p *check.Pass, n *check.Node, listener string) *kafka.Stores {
	fact, usesTLS := n.Facts.Stores[strings.ToUpper(listener)]
	if !usesTLS {
		return nil
	}
	if !fact.Known() {
		p.SkipUnknown(fmt.Sprintf("the certificate for listener %s on %s", listener, n.Title()), fact.Reason)
		return nil
	}

	p.MarkChecked(check.AreaCertificates)
	if failure := fact.Value.Failure; failure != nil {
		f := clusterrules.Certificate.At(KeystorePlace(n, listener),
			"cannot load the keystore or truststore of listener %s", listener)
		f = f.WithEvidence(failure.Message)
		f.Why = failsToStartWhy
		f.Fix = finding.Advice(failure.Hint).Or(f.Fix)
		p.Exit(n, f, "Failed to load SSL keystore")
	}
	return fact.Value.Opened
}

// KeystorePlace returns the setting that names the keystore of a listener.
func KeystorePlace(n *check.Node, listener string) finding.Place {
	return n.Place(config.ListenerPrefix(listener)+connection.KeystoreKey, connection.KeystoreKey, "listeners")
}

// RejectedCertificateFinding describes a certificate of owner that another node does not accept.
func RejectedCertificateFinding(owner *check.Node, listener string, failure *check.ConnectionFailure) finding.Finding {
	headline := "the certificate of listener " + listener + " is not accepted"
	f := failure.Finding(clusterrules.Certificate, KeystorePlace(owner, listener), headline)
	f.Why = HandshakeFailsWhy
	return f
}

// reportMissingCertificate reports a TLS listener without a certificate. The node exits
// if Kafka tests that listener at startup.
func reportMissingCertificate(p *check.Pass, n *check.Node, listener string) {
	f := clusterrules.Certificate.At(KeystorePlace(n, listener),
		"listener %s has no certificate because %s is not set", listener, connection.KeystoreKey)
	f.Fix = finding.Fixf("Set %s to a keystore that contains the certificate for listener %s.",
		connection.KeystoreKey, listener)
	if testsAtStartup(n, listener) {
		f.Why = failsToStartWhy
		p.Exit(n, f, "No available authentication scheme")
		return
	}
	f.Severity = finding.Warning
	f.Why = "Clients will be unable to connect to listener " + listener + "."
	p.Report(f)
}

// checkValidityPeriod reports the certificates that have expired, will expire soon, or are
// not valid yet. evidence is added to each finding.
func checkValidityPeriod(p *check.Pass, n *check.Node, listener string, stores *kafka.Stores, evidence ...string) {
	now := p.Cluster.Time
	if now.IsZero() {
		return
	}

	for _, certificate := range stores.Own {
		validity := ValidityAt(now, certificate.NotBefore, certificate.NotAfter, ExpiryWarningPeriod)
		if validity == CertificateValid {
			continue
		}

		f := validityFinding(n, listener, certificate, validity)
		if validity == certificateExpired && stores.Holds(certificate) {
			f.Severity = finding.Warning
			f.Why = "Kafka still accepts the certificate, but only because the certificate " +
				"itself is in the truststore."
		}
		p.Report(f.WithEvidence(evidence...))
	}
}

// CertificateValidity is the position of the present time in a certificate's lifetime.
type CertificateValidity int

// The results of [ValidityAt].
const (
	CertificateValid CertificateValidity = iota
	CertificateNotYetValid
	CertificateExpiresSoon
	certificateExpired
)

// ValidityAt classifies a certificate that is valid from notBefore to notAfter. It expires
// soon if less than warningPeriod is left.
func ValidityAt(now, notBefore, notAfter time.Time, warningPeriod time.Duration) CertificateValidity {
	switch {
	case now.After(notAfter):
		return certificateExpired
	case now.Before(notBefore):
		return CertificateNotYetValid
	case now.Add(warningPeriod).After(notAfter):
		return CertificateExpiresSoon
	default:
		return CertificateValid
	}
}

// validityFinding describes a certificate whose validity is not CertificateValid.
func validityFinding(
	n *check.Node, listener string, certificate *x509.Certificate, validity CertificateValidity,
) finding.Finding {
	place := KeystorePlace(n, listener)
	expiry := certificate.NotAfter.UTC().Format(time.DateOnly)
	renewFix := finding.Fixf("Renew the certificate.").Thenf("Restart %s.", n.Title()).Does(finding.Restart(n.NodeID))

	var f finding.Finding
	switch validity {
	case CertificateNotYetValid:
		f = clusterrules.Certificate.At(place, "the certificate of listener %s is not valid until %s",
			listener, certificate.NotBefore.UTC().Format(time.DateOnly))
		f.Why = HandshakeFailsWhy
		f.Fix = finding.Advice("Check the system clock on this machine.")
	case CertificateExpiresSoon:
		f = clusterrules.Certificate.At(place, "the certificate of listener %s expires on %s", listener, expiry)
		f.Severity = finding.Warning
		f.Why = ExpiresSoonWhy
		f.Fix = renewFix
	default:
		f = clusterrules.Certificate.At(place, "the certificate of listener %s expired on %s", listener, expiry)
		f.Why = HandshakeFailsWhy
		f.Fix = renewFix
	}
	return f.WithEvidence("subject: " + certificate.Subject.String())
}

// checkAdvertisedHosts reports the advertised hosts of a listener that its certificate
// does not cover. evidence is added to each finding.
func checkAdvertisedHosts(p *check.Pass, n *check.Node, listener string, stores *kafka.Stores, evidence ...string) {
	if stores.AnyName {
		return
	}
	for _, endpoint := range slices.Concat(n.AdvertisedListeners, n.AdvertisedControllerListeners) {
		isHostOfListener := endpoint.Host != "" && strings.EqualFold(endpoint.Name, listener)
		if !isHostOfListener || stores.MatchesHost(endpoint.Host) {
			continue
		}
		f := clusterrules.Certificate.At(KeystorePlace(n, listener),
			"the certificate of listener %s does not match the advertised host %s", listener, endpoint.Host)
		f.Why = HandshakeFailsWhy
		f.Fix = finding.Fixf("Reissue the certificate with %s as a subject alternative name, or advertise a host that "+
			"the certificate covers.", endpoint.Host)
		p.Report(f.WithEvidence(evidence...))
	}
}

// FirstHandshakeFailure returns why a client cannot connect to the controller listener or,
// between brokers, to the inter-broker listener of a server. It returns nil if it can.
func FirstHandshakeFailure(client, server *check.Node) *check.ConnectionFailure {
	if !peering.AreConfigsKnown(client, server) {
		return nil
	}
	if server.IsController() {
		if failure := peering.HandshakeFailure(client, server, connection.ToController); failure != nil {
			return failure
		}
	}
	if server.IsBroker() && client.IsBroker() {
		return peering.HandshakeFailure(client, server, connection.ToBroker)
	}
	return nil
}
