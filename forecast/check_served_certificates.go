package forecast

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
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
		addresses := text.FormatEach(unknown, func(listener *collect.TLSListener) string { return listener.Address })
		p.skip("the certificates served at "+text.JoinFirstTen(addresses), unknown[0].Certificate.Reason.String())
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

// servedCertificateFinding returns a finding and true if a listener serves a certificate
// that is invalid or expires soon. stored is the certificate in the keystore, or nil.
func servedCertificateFinding(
	p *pass, listener *collect.TLSListener, stored *x509.Certificate,
) (finding.Finding, bool) {
	served := listener.Certificate.Value
	now := p.cluster.Time

	server, _ := describeListener(listener)
	place := finding.Place{File: remote.Scheme + listener.Address}
	if n := p.localNode(listener.NodeID); n != nil {
		place = keystorePlace(n, listener.Name)
	}

	expiry := served.NotAfter.UTC().Format(time.DateOnly)
	f := Certificate.At(place, "%s serves a certificate that expired on %s", server, expiry)
	f = f.WithEvidence("subject: " + served.Subject)
	f.Why = handshakeFailsWhy

	// A certificate with a short lifetime is renewed automatically, and always expires soon.
	// The warning is therefore limited to the last tenth of the lifetime.
	lifetime := served.NotAfter.Sub(served.NotBefore)
	warningPeriod := min(expiryWarningPeriod, lifetime/10)
	switch {
	case now.After(served.NotAfter):
		// The finding above already describes this case.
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

	return withRenewalFix(p, f, listener, stored), true
}

// describeListener returns the names of a listener and of its node for use in messages.
func describeListener(listener *collect.TLSListener) (server, owner string) {
	if listener.NodeID < 0 {
		return listener.Address, "the node at " + listener.Address // the node is unknown
	}
	owner = fmt.Sprintf("node %d", listener.NodeID)
	return fmt.Sprintf("listener %s of %s", listener.Name, owner), owner
}

// withRenewalFix adds advice on how to make a listener serve a renewed certificate. stored
// is the certificate in the keystore, or nil.
func withRenewalFix(
	p *pass, f finding.Finding, listener *collect.TLSListener, stored *x509.Certificate,
) finding.Finding {
	served := listener.Certificate.Value
	_, owner := describeListener(listener)

	isRenewed := stored != nil && stored.NotAfter.After(served.NotAfter) && stored.NotAfter.After(p.cluster.Time)
	if isRenewed {
		f = f.WithEvidence("the keystore has a certificate that is valid until " +
			stored.NotAfter.UTC().Format(time.DateOnly) + ", but the node has not loaded it")
	}

	// Kafka rejects a reload that changes the subject (SslFactory.validateReconfiguration).
	path, reload := reloadKeystoreCommand(p, listener)
	switch {
	case isRenewed && reload != "" && stored.Subject.String() == served.Subject:
		f.Fix = "Reload the keystore: " + reload
	case isRenewed:
		f.Fix = fmt.Sprintf("Restart %s to load the renewed certificate.", owner)
	case reload != "":
		f.Fix = fmt.Sprintf("Make sure that %s on %s has a renewed certificate with the same subject, then reload "+
			"the keystore: %s", path, owner, reload)
	default:
		f.Fix = fmt.Sprintf("Put a renewed certificate in the listener's keystore, then restart %s.", owner)
	}
	return f
}

// reloadKeystoreCommand returns the path of a listener's keystore, and a command that reloads it
// without a restart. Both are empty unless the listener is known to be one for clients. For the
// inter-broker listener, Kafka would test a handshake with the old certificate.
func reloadKeystoreCommand(p *pass, listener *collect.TLSListener) (path, command string) {
	running := p.cluster.RemoteConfigs[listener.NodeID].Value
	if n := p.localNode(listener.NodeID); n != nil {
		running = n.facts.RunningConfig.Value
	}
	valueOf := func(key string) string {
		if value := running[key].Value; value != nil {
			return *value
		}
		return ""
	}

	key := listenerPrefix(listener.Name) + keystoreKey
	path = cmp.Or(valueOf(key), valueOf(keystoreKey))
	internal := strings.Split(valueOf("controller.listener.names"), ",")
	interBroker := cmp.Or(valueOf("inter.broker.listener.name"), valueOf("security.inter.broker.protocol"))
	internal = append(internal, interBroker)
	isInternal := slices.ContainsFunc(internal, func(name string) bool {
		return strings.EqualFold(strings.TrimSpace(name), listener.Name)
	})
	if path == "" || isInternal || !p.cluster.LiveMetadata.Known() {
		return "", ""
	}

	return path, fmt.Sprintf(
		"kafka-configs.sh --bootstrap-server %s --alter --entity-type brokers --entity-name %d --add-config %s",
		disks.BootstrapServer(p.cluster.LiveMetadata.Value.Image, "--command-config"), listener.NodeID,
		text.ShellQuote(key+"="+path))
}
