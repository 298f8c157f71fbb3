package connections

import (
	"cmp"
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
	"github.com/kraftctl/kraftctl/diagnose/start/network"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
)

// ServedCertificatesCheck checks the certificates that running listeners present to clients.
// These can differ from the keystores, because Kafka does not notice a renewed file until
// the keystore is reloaded.
var ServedCertificatesCheck = &check.Check{
	Subject: "the served certificates",
	Needs:   facts.KindServedCertificates,
	Cluster: checkServedCertificates,

	IsBestEffort: true,
}

func checkServedCertificates(p *check.Pass) {
	var unknown []*facts.TLSListener
	for _, listener := range p.Cluster.TLSListeners {
		if !listener.Certificate.Known() {
			unknown = append(unknown, listener)
			continue
		}
		p.MarkChecked(check.AreaCertificates)

		// network.CertificatesCheck reports the certificate in the keystore.
		stored := storedCertificate(p, listener)
		if stored != nil && facts.Fingerprint(stored) == listener.Certificate.Value.Fingerprint {
			continue
		}
		checkServedValidity(p, listener, stored)
	}

	if len(unknown) > 0 {
		addresses := sliceutil.Map(unknown, func(listener *facts.TLSListener) string { return listener.Address })
		p.SkipUnknown("the certificates served at "+text.JoinFirstTen(addresses), unknown[0].Certificate.Reason)
	}
}

// storedCertificate returns the certificate in a listener's keystore, or nil if it is unknown.
func storedCertificate(p *check.Pass, listener *facts.TLSListener) *x509.Certificate {
	n := p.LocalNode(listener.NodeID)
	if n == nil {
		return nil
	}
	stores := n.Facts.Stores[strings.ToUpper(listener.Name)].Value.Opened
	if stores == nil || len(stores.Own) == 0 {
		return nil
	}
	return stores.Own[0]
}

// checkServedValidity reports a listener that serves a certificate that is invalid or
// expires soon. stored is the certificate in the keystore, or nil.
func checkServedValidity(p *check.Pass, listener *facts.TLSListener, stored *x509.Certificate) {
	served := listener.Certificate.Value

	// A certificate with a short lifetime is renewed automatically, and always expires soon.
	// The warning is therefore limited to the last tenth of the lifetime.
	lifetime := served.NotAfter.Sub(served.NotBefore)
	warningPeriod := min(network.ExpiryWarningPeriod, lifetime/10)
	validity := network.ValidityAt(p.Cluster.Time, served.NotBefore, served.NotAfter, warningPeriod)
	if validity == network.CertificateValid {
		return
	}

	place := finding.Place{File: kafka.Scheme + listener.Address}
	if n := p.LocalNode(listener.NodeID); n != nil {
		place = network.KeystorePlace(n, listener.Name)
	}

	f := servedCertificateFinding(listener, validity, place)
	if validity != network.CertificateNotYetValid {
		f = withRenewalFix(p, f, listener, stored)
	}
	p.Report(f)
}

// servedCertificateFinding describes a served certificate whose validity is not CertificateValid.
func servedCertificateFinding(
	listener *facts.TLSListener, validity network.CertificateValidity, place finding.Place,
) finding.Finding {
	served := listener.Certificate.Value
	server := listenerTitle(listener)
	expiry := served.NotAfter.UTC().Format(time.DateOnly)

	var f finding.Finding
	switch validity {
	case network.CertificateNotYetValid:
		f = clusterrules.Certificate.At(place, "%s serves a certificate that is not valid until %s",
			server, served.NotBefore.UTC().Format(time.RFC3339))
		f.Why = network.HandshakeFailsWhy
		f.Fix = finding.Advice("Check the system clocks of this machine and of the certificate's issuer.")
	case network.CertificateExpiresSoon:
		f = clusterrules.Certificate.At(place, "%s serves a certificate that expires on %s", server, expiry)
		f.Severity = finding.Warning
		f.Why = network.ExpiresSoonWhy
	default:
		f = clusterrules.Certificate.At(place, "%s serves a certificate that expired on %s", server, expiry)
		f.Why = network.HandshakeFailsWhy
	}
	return f.WithEvidence("subject: " + served.Subject)
}

// listenerTitle names a listener in messages. It uses the address if the node is unknown.
func listenerTitle(listener *facts.TLSListener) string {
	if listener.NodeID < 0 {
		return listener.Address
	}
	if listener.Name == facts.UnnamedListener {
		return fmt.Sprintf("node %d", listener.NodeID)
	}
	return fmt.Sprintf("listener %s of node %d", listener.Name, listener.NodeID)
}

// listenerOwnerTitle is like listenerTitle, but names the listener's node.
func listenerOwnerTitle(listener *facts.TLSListener) string {
	if listener.NodeID < 0 {
		return "the node at " + listener.Address
	}
	return fmt.Sprintf("node %d", listener.NodeID)
}

// withRenewalFix adds advice on how to make a listener serve a renewed certificate. stored
// is the certificate in the keystore, or nil.
func withRenewalFix(
	p *check.Pass, f finding.Finding, listener *facts.TLSListener, stored *x509.Certificate,
) finding.Finding {
	served := listener.Certificate.Value
	owner := listenerOwnerTitle(listener)
	restart := finding.Restart()
	if listener.NodeID >= 0 {
		restart = finding.Restart(listener.NodeID)
		f.NodeID = &listener.NodeID
	}

	isRenewed := stored != nil && stored.NotAfter.After(served.NotAfter) && stored.NotAfter.After(p.Cluster.Time)
	if isRenewed {
		f = f.WithEvidence("the keystore has a renewed certificate that is valid until " +
			stored.NotAfter.UTC().Format(time.DateOnly) + ", but the node has not loaded it")
	}

	// Kafka rejects a reload that changes the subject (SslFactory.validateReconfiguration).
	path, reload := reloadKeystoreCommand(p, listener)
	switch {
	case isRenewed && !reload.IsZero() && stored.Subject.String() == served.Subject:
		f.Fix = finding.Advice("Reload the keystore.").Run(reload)
	case isRenewed:
		f.Fix = finding.Fixf("Restart %s to load the renewed certificate.", owner).Does(restart)
	case !reload.IsZero():
		f.Fix = finding.Fixf("Make sure that the keystore %s on %s contains a renewed certificate. "+
			"Its subject must match the old certificate's.", path, owner).Thenf("Reload the keystore.").Run(reload)
	default:
		f.Fix = finding.Advice("Put a renewed certificate in the listener's keystore.").
			Thenf("Restart %s.", owner).Does(restart)
	}
	return f
}

// reloadKeystoreCommand returns the path of a listener's keystore, and a command that reloads it
// without a restart. Both are empty unless the listener is known to be one for clients. For the
// inter-broker listener, Kafka would test a handshake with the old certificate.
func reloadKeystoreCommand(p *check.Pass, listener *facts.TLSListener) (path string, command finding.Command) {
	running := p.Cluster.RunningConfigOf(listener.NodeID).Value
	key := config.ListenerPrefix(listener.Name) + connection.KeystoreKey
	path = cmp.Or(runningValue(running, key), runningValue(running, connection.KeystoreKey))
	if path == "" || isInternalListener(running, listener.Name) || !p.Cluster.LiveMetadata.Known() {
		return "", finding.Command{}
	}

	alter := advice.AlterThroughBroker(p.Cluster.LiveMetadata.Value.Image, listener.NodeID, config.FromBroker)
	return path, alter.With(kafkatool.AddConfig(kafkatool.Setting(key, path))...)
}

// isInternalListener reports whether a running broker uses a listener to communicate with
// controllers or other brokers.
func isInternalListener(running map[string]kafka.BrokerConfig, listener string) bool {
	controllerListeners := strings.Split(runningValue(running, "controller.listener.names"), ",")
	interBrokerListener := cmp.Or(
		runningValue(running, "inter.broker.listener.name"),
		runningValue(running, "security.inter.broker.protocol"),
	)
	isListener := func(name string) bool { return strings.EqualFold(strings.TrimSpace(name), listener) }
	return isListener(interBrokerListener) || slices.ContainsFunc(controllerListeners, isListener)
}

// runningValue returns the value of a key that a running broker reports, or "" if it has none.
func runningValue(running map[string]kafka.BrokerConfig, key string) string {
	if value := running[key].Value; value != nil {
		return *value
	}
	return ""
}
