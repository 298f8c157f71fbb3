package kafka

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"net"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// trust decides which certificates of peers are accepted. It follows Java, which is less
// strict than crypto/tls.
type trust struct {
	anchors       []*x509.Certificate // the certificates in the truststore
	hasTruststore bool                // if false, this machine's certificate authorities are trusted
	AnyName       bool                // whether host name verification is disabled
}

// Stores holds the certificates in a node's keystore and truststore.
type Stores struct {
	// Own is the node's certificate, followed by its issuers. It is empty without a keystore.
	Own []*x509.Certificate
	trust
}

// OpenStores loads the keystore and truststore that the client properties name, using read
// for files. The error wraps [ErrUnsupported] or [ErrDependsOnJava] if kraftctl cannot tell what Kafka
// does with the stores. Any other error names the setting to correct.
func OpenStores(properties map[string]string, read func(name string) ([]byte, error)) (*Stores, error) {
	s := &security{read: read}
	if err := s.useTLS(properties); err != nil {
		return nil, err
	}
	if s.hasPBES2Key {
		return nil, ErrDependsOnJava
	}
	if len(s.tls.Certificates) == 0 {
		return &Stores{trust: s.trust}, nil // There is no keystore.
	}

	// Java chooses a key for each handshake, by the peer's algorithms and authorities.
	if len(s.tls.Certificates) > 1 {
		return nil, fmt.Errorf("checking a keystore with several private keys is %w by kraftctl", ErrUnsupported)
	}
	own, err := parseCertificates(s.tls.Certificates[0].Certificate)
	if err != nil {
		return nil, err
	}
	if err := s.trust.checkVerifiable(own); err != nil {
		return nil, err
	}
	return &Stores{Own: own, trust: s.trust}, nil
}

// checkVerifiable returns an [ErrUnsupported] if Go cannot verify a signature in a chain that Java may
// accept, such as one with SHA-1. Go would report such a chain as not trusted.
func (t *trust) checkVerifiable(chain []*x509.Certificate) error {
	for _, cert := range sliceutil.Reject(chain, isSelfSigned) {
		isForeign := slices.Contains(unverifiableAlgorithms, cert.SignatureAlgorithm)
		hasForeignIssuer := slices.ContainsFunc(slices.Concat(chain, t.anchors), func(issuer *x509.Certificate) bool {
			return isNamedIssuer(issuer, cert) && issuer.PublicKeyAlgorithm == x509.UnknownPublicKeyAlgorithm
		})
		if isForeign || hasForeignIssuer {
			return fmt.Errorf("the signature algorithm of %s is %w by kraftctl", cert.Subject, ErrUnsupported)
		}
	}
	return nil
}

var unverifiableAlgorithms = []x509.SignatureAlgorithm{
	x509.UnknownSignatureAlgorithm, x509.SHA1WithRSA, x509.ECDSAWithSHA1, x509.DSAWithSHA1, x509.DSAWithSHA256,
}

// NewStores returns the stores of a node whose certificate chain is own and whose truststore
// has anchors. If hasTruststore is false, the certificate authorities of this machine are
// trusted instead. anyName disables host name verification.
func NewStores(own, anchors []*x509.Certificate, hasTruststore, anyName bool) *Stores {
	return &Stores{Own: own, trust: trust{anchors: anchors, hasTruststore: hasTruststore, AnyName: anyName}}
}

// MatchesHost reports whether the node's certificate is valid for host. Own must not be empty.
func (s *Stores) MatchesHost(host string) bool { return MatchesHost(s.Own[0], host) }

// VerifyPeer returns why the node would reject the certificate of other for the given usage, or nil
// if it would accept it. Host names are not checked. Validity periods are compared with now,
// or with the system clock if now is zero.
func (s *Stores) VerifyPeer(other *Stores, usage x509.ExtKeyUsage, now time.Time) error {
	// A server sends the names of its trusted certificates, and a Java client presents its own only if
	// one of them is an issuer in its chain. It does not help that the server trusts the certificate itself.
	hasListedIssuer := slices.ContainsFunc(other.Own, func(cert *x509.Certificate) bool {
		return slices.ContainsFunc(s.anchors, func(ca *x509.Certificate) bool { return isNamedIssuer(ca, cert) })
	})
	if usage == x509.ExtKeyUsageClientAuth && s.Holds(other.Own[0]) && !hasListedIssuer {
		return x509.UnknownAuthorityError{Cert: other.Own[0]}
	}
	return s.verifyChain(other.Own, usage, now)
}

// Principal returns the node's principal if no mapping rules apply: "User:" followed by the
// subject of its certificate, or "User:ANONYMOUS" without a keystore. It returns "" if Java
// might format the subject differently than Go does.
func (s *Stores) Principal() string {
	if len(s.Own) == 0 {
		return "User:ANONYMOUS"
	}
	var subject pkix.RDNSequence
	_, err := asn1.Unmarshal(s.Own[0].RawSubject, &subject)
	if err != nil || !plainSubject().MatchString(subject.String()) {
		return ""
	}
	return "User:" + subject.String()
}

const (
	// plainWord matches text that needs no escaping in a subject.
	plainWord = `[\w./:@*()'-]+`

	// plainAttribute matches an attribute that has a name in Java, and whose value consists
	// of plain words with single spaces between them, such as "CN=broker 1".
	plainAttribute = `(CN|OU|O|L|ST|STREET|C)=` + plainWord + `( ` + plainWord + `)*`
)

// plainSubject matches a subject that Go and Java format alike, such as "CN=broker 1,O=Example".
var plainSubject = text.LazyRegexp(`^(` + plainAttribute + `(,|$))+$`)

// Holds reports whether cert itself is in the truststore. Java then trusts it without further
// checks, even if it has expired.
func (t *trust) Holds(cert *x509.Certificate) bool { return slices.ContainsFunc(t.anchors, cert.Equal) }

// verify checks the certificate chain that the server at host presents.
func (t *trust) verify(chain []*x509.Certificate, host string) error {
	var systemClock time.Time // crypto/x509 replaces the zero time with the current time
	if err := t.verifyChain(chain, x509.ExtKeyUsageServerAuth, systemClock); err != nil {
		return err
	}
	if !t.AnyName && !MatchesHost(chain[0], host) {
		return x509.HostnameError{Certificate: chain[0], Host: host}
	}
	return nil
}

// verifyChain verifies a certificate chain except for its host names, as Java's PKIXValidator and
// EndEntityChecker do.
func (t *trust) verifyChain(chain []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) error {
	leaf := chain[0]
	if t.Holds(leaf) {
		return nil
	}

	options := x509.VerifyOptions{
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageAny}, // checked below, for the leaf only
		CurrentTime:   now,
	}
	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)
	}
	if t.hasTruststore {
		options.Roots = t.rootPool()
	}
	if _, err := leaf.Verify(options); err != nil {
		return err
	}

	if !allowsUsage(leaf, usage) {
		return x509.CertificateInvalidError{Cert: leaf, Reason: x509.IncompatibleUsage}
	}
	return nil
}

// allowsUsage reports whether the extended key usages of cert include usage. A certificate
// that lists no usages allows all of them.
func allowsUsage(cert *x509.Certificate, usage x509.ExtKeyUsage) bool {
	if len(cert.ExtKeyUsage) == 0 && len(cert.UnknownExtKeyUsage) == 0 {
		return true
	}
	return slices.Contains(cert.ExtKeyUsage, usage) || slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// rootPool returns the certificates in the truststore with unlimited validity periods, because
// Java ignores the validity period of a trust anchor.
func (t *trust) rootPool() *x509.CertPool {
	pool := x509.NewCertPool()
	for _, anchor := range t.anchors {
		root := *anchor
		root.NotBefore = time.Time{}
		root.NotAfter = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
		pool.AddCert(&root)
	}
	return pool
}

// MatchesHost reports whether cert is valid for host according to Java's HostnameChecker,
// which falls back to the common name if the certificate has no DNS names.
func MatchesHost(cert *x509.Certificate, host string) bool {
	if net.ParseIP(host) != nil {
		return cert.VerifyHostname(host) == nil
	}
	names := cert.DNSNames
	if len(names) == 0 {
		names = []string{cert.Subject.CommonName}
	}
	return slices.ContainsFunc(names, func(name string) bool { return matchesDNSName(name, host) })
}

// matchesDNSName reports whether host matches a name from a certificate. An asterisk matches
// any part of one label, but is not allowed in the last label.
func matchesDNSName(name, host string) bool {
	patterns := strings.Split(strings.ToLower(name), ".")
	if lastPattern := patterns[len(patterns)-1]; strings.Contains(lastPattern, "*") {
		return false
	}
	// path.Match would give these characters a special meaning, and no host name has them.
	if strings.ContainsAny(name, `[\?`) {
		return false
	}

	labels := strings.Split(strings.ToLower(host), ".")
	return slices.EqualFunc(patterns, labels, func(pattern, label string) bool {
		matched, err := path.Match(pattern, label)
		return err == nil && matched
	})
}
