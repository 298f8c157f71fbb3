package forecast

import (
	"crypto/x509"
	"fmt"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

func init() {
	registerDiagnosis(check{subject: "the served certificates", cluster: checkServedCertificates})
}

// checkServedCertificates examines what the listeners present. Kafka does not watch its
// keystores, so a renewed file has no effect until it is reloaded.
func checkServedCertificates(p *pass) {
	var unknown []*collect.TLSListener
	for _, listener := range p.cluster.TLSListeners {
		if !listener.Certificate.Known() {
			unknown = append(unknown, listener)
			continue
		}
		p.markChecked(areaCertificates)

		// checkCertificates reports the certificate in the keystore.
		stored := p.storedCertificate(listener)
		if stored != nil && collect.Fingerprint(stored) == listener.Certificate.Value.Fingerprint {
			continue
		}
		if f, isInvalid := servedCertificateFinding(p, listener, stored); isInvalid {
			p.report(f)
		}
	}

	if len(unknown) > 0 {
		addresses := text.Each(unknown, func(listener *collect.TLSListener) string { return listener.Address })
		p.skip("the certificates served at "+text.Some(addresses), unknown[0].Certificate.Reason.String())
	}
}

// storedCertificate returns the certificate in a listener's keystore, or nil if it is unknown.
func (p *pass) storedCertificate(listener *collect.TLSListener) *x509.Certificate {
	n := p.localNode(listener.NodeID)
	if n == nil {
		return nil
	}
	stores := n.facts.Stores[strings.ToUpper(listener.Name)].Value.Opened
	if stores == nil || len(stores.Own) == 0 {
		return nil
	}
	return stores.Own[0]
}

func servedCertificateFinding(p *pass, listener *collect.TLSListener, stored *x509.Certificate) (finding.Finding, bool) {
	served := listener.Certificate.Value
	now := p.cluster.Time

	server := listener.Address
	owner := "the node at " + listener.Address
	if listener.NodeID >= 0 {
		owner = fmt.Sprintf("node %d", listener.NodeID)
		server = fmt.Sprintf("listener %s of %s", listener.Name, owner)
	}
	place := finding.Place{File: remote.Scheme + listener.Address}
	n := p.localNode(listener.NodeID)
	if n != nil {
		place = keystorePlace(n, listener.Name)
	}

	expiry := served.NotAfter.UTC().Format(time.DateOnly)
	f := Certificate.At(place, "%s serves a certificate that expired on %s", server, expiry)
	f = f.WithEvidence("subject: " + served.Subject)
	f.Why = handshakeFailsWhy
	f.Fix = fmt.Sprintf("Put a renewed certificate in the listener's keystore, then restart %s.", owner)

	// A certificate with a short lifetime is renewed automatically, and always expires soon.
	warningPeriod := min(expiryWarningPeriod, served.NotAfter.Sub(served.NotBefore)/10)
	switch {
	case now.After(served.NotAfter):
	case now.Before(served.NotBefore):
		f.Message = fmt.Sprintf("%s serves a certificate that is not valid until %s",
			server, served.NotBefore.UTC().Format(time.RFC3339))
		f.Fix = "Check the system clocks of this machine and of the certificate's issuer."
		return f, true
	case now.Add(warningPeriod).After(served.NotAfter):
		f.Severity = finding.Warning
		f.Message = fmt.Sprintf("%s serves a certificate that expires on %s", server, expiry)
		f.Why = "After that date, connections that verify the certificate will fail."
	default:
		return finding.Finding{}, false
	}

	if stored != nil && stored.NotAfter.After(served.NotAfter) && stored.NotAfter.After(now) {
		f = f.WithEvidence("the keystore has a certificate that is valid until " +
			stored.NotAfter.UTC().Format(time.DateOnly) + ", but the node has not loaded it")
		f.Fix = reloadKeystoreAdvice(p, n, listener, stored)
	}
	return f, true
}

// reloadKeystoreAdvice avoids a restart where Kafka allows that. A reload must keep the subject.
// For the inter-broker listener, Kafka also tests a handshake with the old certificate
// (SslFactory.validateReconfiguration).
func reloadKeystoreAdvice(p *pass, n *node, listener *collect.TLSListener, stored *x509.Certificate) string {
	key := listenerPrefix(listener.Name) + keystoreKey
	path, hasPath := n.Given(key)
	if !hasPath {
		path, hasPath = n.Given(keystoreKey)
	}

	isInternal := strings.EqualFold(listener.Name, n.InterBrokerListenerName)
	for _, name := range n.ControllerListenerNames {
		isInternal = isInternal || strings.EqualFold(listener.Name, name)
	}
	hasSameSubject := stored.Subject.String() == listener.Certificate.Value.Subject
	if isInternal || !hasPath || !hasSameSubject || !p.cluster.LiveMetadata.Known() {
		return fmt.Sprintf("Restart %s to load the renewed certificate.", n.Title())
	}
	return fmt.Sprintf("Reload the keystore: kafka-configs.sh --bootstrap-server %s --alter --entity-type brokers "+
		"--entity-name %d --add-config %s",
		disks.BootstrapServer(p.cluster.LiveMetadata.Value.Image, "--command-config"), n.NodeID,
		text.ShellQuote(key+"="+path))
}
