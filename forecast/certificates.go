package forecast

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// refusedLater checks the settings that only parts of the node read.
func (n *node) refusedLater() {
	for _, late := range n.RefusedLater() {
		f := finding.Of("refused-at-start", n.Place(late.Key), "%s", late.Message)
		if f.Key, f.Fix = late.Key, late.Hint; late.Stops {
			n.ends(f, late.Message)
		} else {
			f.Why = "Clients and other nodes will be unable to connect to listener " + late.Listener + "."
			n.situation.find(f)
		}
	}
}

// stores opens the keystore and the truststore of a listener; they are nil where it has no TLS, or they are not known here.
func (n *node) stores(listener string) (*remote.Stores, error) {
	if n.opened[listener] == nil {
		n.opened[listener] = sync.OnceValues(func() (*remote.Stores, error) { return n.open(listener) })
	}
	return n.opened[listener]()
}

func (n *node) open(listener string) (*remote.Stores, error) {
	properties, err := n.ClientProperties(listener)
	if n.situation.NoStores || !strings.HasSuffix(properties["security.protocol"], "SSL") || n.IsSet("ssl.engine.factory.class") || n.IsSet("security.providers") {
		return nil, nil //nolint:nilnil // there is nothing to open
	}
	if err != nil {
		n.situation.skip(fmt.Sprintf("the certificate for listener %s on %s", listener, n.Title()), err.Error())
		return nil, nil //nolint:nilnil // it is not known
	}

	stores, err := remote.OpenStores(properties, n.ReadFile)
	hasEncryptedKey := errors.Is(err, remote.ErrEncryptedPEMKey) && properties["ssl.key.password"] != ""
	if hasEncryptedKey || errors.Is(err, fsx.ErrSharedConfig) {
		n.situation.skip(fmt.Sprintf("the certificate for listener %s on %s", listener, n.Title()), err.Error())
		return nil, nil //nolint:nilnil // Kafka may be able to read the store
	}
	return stores, err
}

const keystore = "ssl.keystore.location"

func (n *node) keystoreOf(listener string) finding.Place {
	return n.Place("listener.name."+strings.ToLower(listener)+"."+keystore, keystore, "listeners")
}

func (n *node) badCertificate(listener string, err error) finding.Finding {
	if _, ok := errors.AsType[*distrustedError](err); ok {
		f := because(Certificate, n.keystoreOf(listener), "the certificate of listener "+listener+" is not accepted", err)
		f.Why = handshakeFails
		return f
	}
	f := because(Certificate, n.keystoreOf(listener), "cannot load the keystore or truststore of listener "+listener, err)
	f.Why = failsToStart
	return f
}

const (
	handshakeFails = "Connections that verify the certificate will fail with \"SSL handshake failed\"."
	failsToStart   = "The node will fail to start."
)

func missingCertificate(place finding.Place, listener string) finding.Finding {
	f := Certificate.At(place, "listener %s has no certificate because %s is not set", listener, keystore)
	f.Why = failsToStart
	f.Fix = fmt.Sprintf("Set %s to a keystore that contains the certificate for listener %s.", keystore, listener)
	return f
}

// Certificates finds certificates of a cluster's nodes that others refuse, or will soon.
func Certificates(nodes []Start, now time.Time) *Forecast {
	s := newSituation(Facts{Nodes: nodes, Now: now})
	for _, n := range s.nodes {
		n.certificates()
	}
	for _, server := range s.nodes {
		refused := map[*node]bool{}
		for _, client := range s.nodes {
			err := server.refusesController(client)
			if err == nil && server.IsBroker() && client.IsBroker() {
				err = server.refusedCertificate(client, server.InterBrokerListenerName, client.InterBrokerListenerName)
			}
			if bad, ok := errors.AsType[*distrustedError](err); ok && !refused[bad.of] && !isOld(err) {
				refused[bad.of] = true
				s.find(bad.of.badCertificate(bad.listener, err))
			}
		}
	}
	return s.forecast()
}

// certificates checks that Kafka can open the stores of each listener with TLS. It misses a certificate only where brokers connect to each other.
func (n *node) certificates() {
	for _, l := range n.Listeners {
		place, between := n.keystoreOf(l.Name), n.IsBroker() && strings.EqualFold(l.Name, n.InterBrokerListenerName)
		switch found, err := n.stores(l.Name); {
		case err != nil:
			n.ends(n.badCertificate(l.Name, err), "Failed to load SSL keystore")
		case found == nil:
		case len(found.Own) > 0:
			if err := n.refusedCertificate(n, l.Name, l.Name); err != nil && between {
				n.ends(n.badCertificate(l.Name, err),
					"A client SSLEngine created with the provided settings can't connect to a server SSLEngine created with those settings.")
				continue
			}
			n.dates(found, place, l.Name)
			n.names(found, place, l.Name)
		case between:
			n.ends(missingCertificate(place, l.Name), "No available authentication scheme")
		default:
			f := missingCertificate(place, l.Name)
			f.Why = "Clients will be unable to connect to listener " + l.Name + "."
			f.Severity = finding.Warning
			n.situation.find(f)
		}
	}
	if n.IsController() || len(n.ControllerListenerNames) == 0 {
		return
	}
	listener := n.ControllerListenerName()
	switch found, err := n.stores(listener); {
	case err != nil:
		n.ends(n.badCertificate(listener, err), "Failed to load SSL keystore")
	case found != nil:
		n.dates(found, n.keystoreOf(listener), listener)
	}
}

// soon is how long before its end a certificate is worth a warning.
const soon = 30 * 24 * time.Hour

func (n *node) dates(s *remote.Stores, place finding.Place, listener string) {
	now := n.situation.Now
	for _, cert := range s.Own {
		f := Certificate.At(place, "the certificate of listener %s expired on %s", listener, cert.NotAfter.UTC().Format(time.DateOnly))
		f = f.WithEvidence("subject: " + cert.Subject.String())
		f.Why = handshakeFails
		f.Fix = "Renew the certificate and restart " + n.Title() + "."
		switch {
		case now.After(cert.NotAfter) && s.Holds(cert):
			f.Severity = finding.Warning
			f.Why = "Kafka still accepts the certificate, but only because the certificate itself is in the truststore."
		case now.After(cert.NotAfter):
		case now.Before(cert.NotBefore) && !now.IsZero():
			f.Message = fmt.Sprintf("the certificate of listener %s is not valid until %s", listener, cert.NotBefore.UTC().Format(time.DateOnly))
			f.Fix = "Check the system clock on this machine."
		case now.Add(soon).After(cert.NotAfter):
			f.Severity = finding.Warning
			f.Message = strings.Replace(f.Message, " expired on ", " expires on ", 1)
			f.Why = "After that date, connections that verify the certificate will fail."
		default:
			continue
		}
		n.situation.find(f)
	}
}

func (n *node) names(s *remote.Stores, place finding.Place, listener string) {
	for _, at := range slices.Concat(n.AdvertisedListeners, n.AdvertisedControllerListeners) {
		if at.Host != "" && strings.EqualFold(at.Name, listener) && !s.AnyName && !s.Names(at.Host) {
			f := Certificate.At(place, "the certificate of listener %s does not match the advertised host %s", listener, at.Host)
			f.Why = handshakeFails
			f.Fix = fmt.Sprintf("Reissue the certificate with %s as a subject alternative name, or advertise a host that the certificate covers.", at.Host)
			n.situation.find(f)
		}
	}
}

// clientAuth returns whether a listener of the node wants certificates of others: required, requested or none. With SASL only a setting of its own counts.
func (n *node) clientAuth(listener string) string {
	const key = "ssl.client.auth"
	own, _ := n.Given("listener.name." + strings.ToLower(listener) + "." + key)
	if general, _ := n.Given(key); !strings.HasPrefix(n.ProtocolMap[strings.ToUpper(listener)], "SASL") {
		own = cmp.Or(own, general)
	}
	return strings.ToLower(cmp.Or(own, "none"))
}

// refusedCertificate returns why no TLS connection of another node to a listener comes about; nil when it does, or that is not known.
func (n *node) refusedCertificate(client *node, listener, own string) error {
	mine, err := client.stores(own)
	theirs, err2 := n.stores(listener)
	if err != nil || err2 != nil || mine == nil || theirs == nil {
		return nil //nolint:nilerr // certificates has said what is wrong with them
	}
	wanted := n.clientAuth(listener)
	switch {
	case len(theirs.Own) == 0:
		return fault.New(fault.Usage, "Set ssl.keystore.location on "+n.Title()+".", "%s has no certificate", n.Title())
	case wanted == "required" && len(mine.Own) == 0:
		return fault.New(fault.Usage, "Set ssl.keystore.location on "+client.Title()+".",
			"%s has no certificate, but %s has ssl.client.auth=required", client.Title(), n.Title())
	}
	if err := mine.Trust(theirs, x509.ExtKeyUsageServerAuth); err != nil {
		return distrust(err, client, n, listener, "server")
	}
	if wanted != "none" && len(mine.Own) > 0 {
		if err := theirs.Trust(mine, x509.ExtKeyUsageClientAuth); err != nil {
			return distrust(err, n, client, own, "client")
		}
	}
	return nil
}

// distrustedError is the certificate of a node that another does not trust.
type distrustedError struct {
	error
	of       *node
	listener string
}

func (e *distrustedError) Unwrap() error { return e.error }

func distrust(err error, by, of *node, listener, as string) error {
	hint := "Add the CA that signed the certificate to the truststore (ssl.truststore.location) of " + by.Title() + "."
	if bad, ok := errors.AsType[x509.CertificateInvalidError](err); ok && bad.Reason == x509.IncompatibleUsage {
		hint = "Reissue the certificate with extendedKeyUsage=serverAuth,clientAuth, or without extendedKeyUsage. " +
			"Kafka nodes act as both TLS servers and TLS clients."
	}
	err = fault.New(fault.Usage, hint, "%s does not trust the %s certificate of %s: %w", by.Title(), as, of.Title(), err)
	return &distrustedError{of: of, listener: listener, error: err}
}

func isOld(err error) bool {
	bad, ok := errors.AsType[x509.CertificateInvalidError](err)
	return ok && bad.Reason == x509.Expired
}

// refusesController returns why a node finds no controller at another one, because of the certificates of the two.
func (n *node) refusesController(client *node) error {
	if !n.IsController() || len(n.ControllerListenerNames) == 0 || len(client.ControllerListenerNames) == 0 {
		return nil
	}
	listener, own := n.ControllerListenerName(), client.ControllerListenerName()
	if err := n.refusedCertificate(client, listener, own); err != nil {
		return err
	}
	mine, err := client.stores(own)
	theirs, err2 := n.stores(listener)
	if err != nil || err2 != nil || mine == nil || theirs == nil || mine.AnyName || len(theirs.Own) == 0 {
		return nil //nolint:nilerr // certificates has said what is wrong with them
	}
	for _, at := range client.addresses() {
		if at.ID == n.NodeID && !theirs.Names(at.Host) {
			hint := fmt.Sprintf("Reissue the certificate of %s with %s as a subject alternative name.", n.Title(), at.Host)
			return &distrustedError{of: n, listener: listener, error: fault.New(fault.Usage, hint,
				"the certificate of %s does not match the host %s, which %s connects to", n.Title(), at.Host, client.Title())}
		}
	}
	return nil
}

// certified returns the user that another node is to a controller by its certificate; "" when that is not known.
func (n *node) certified(client *node) string {
	if n.clientAuth(n.ControllerListenerName()) == "none" {
		return "User:ANONYMOUS"
	}
	mine, err := client.stores(client.ControllerListenerName())
	if err != nil || mine == nil || n.IsSet("ssl.principal.mapping.rules") {
		return ""
	}
	return mine.User()
}

// Certificate is the rule for certificates with which a node cannot start, or that others refuse.
var Certificate = finding.Register(finding.Rule{
	Slug: "certificate", Severity: finding.Error,
	What: "A listener's TLS certificate is missing, unreadable, expired or about to expire, does not match the " +
		"host name, or is not trusted by other nodes.",
	Why: "A node that cannot load its certificate fails to start. Connections that reject a certificate fail " +
		"with \"SSL handshake failed\".",
	Fix: "Correct the keystore or its settings, renew the certificate, or add the signing CA to the truststore.",
})
