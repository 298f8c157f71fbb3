package remote

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"net"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// security is how connections are protected and who we are.
type security struct {
	settings Settings
	unusable error // if it is not nil, the fields below are incomplete

	tls         *tls.Config
	trust       trust
	hasPBES2Key bool // see ErrDependsOnJava
	login       sasl.Mechanism
	principal   string
	read        func(name string) ([]byte, error) // reads the files that the settings name; see Options
}

func (s *security) configure(properties map[string]string) error {
	protocol := cmp.Or(strings.ToUpper(properties["security.protocol"]), "PLAINTEXT")
	layer, withLogin := strings.CutPrefix(protocol, "SASL_")
	if layer != "PLAINTEXT" && layer != "SSL" {
		return unusable("security.protocol",
			"set security.protocol to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", errors.New(protocol+" is not a valid protocol"))
	}
	if layer == "SSL" {
		if err := s.useTLS(properties); err != nil {
			return err
		}
	}
	if withLogin {
		return s.useSASL(properties)
	}
	return nil
}

func (s *security) useTLS(properties map[string]string) error {
	s.tls = &tls.Config{InsecureSkipVerify: true} // greet verifies the server
	trusted, err := s.openStore(properties, "ssl.truststore")
	if err != nil {
		return err
	}
	if trusted != nil {
		if s.trust.anchors, err = trusted.certificates(); err != nil {
			return unusable(trusted.key, "check that the truststore is valid and that ssl.truststore.password is "+
				"correct", err)
		}
		s.trust.own = true
	}
	own, err := s.openStore(properties, "ssl.keystore")
	if err != nil {
		return err
	}
	if own != nil {
		keyPassword, set := properties["ssl.key.password"]
		if !set {
			keyPassword = own.password
		}
		cert, err := own.pair(keyPassword)
		if err != nil {
			return unusable(own.key, "check that the keystore is valid and that ssl.keystore.password and "+
				"ssl.key.password are correct", err)
		}
		s.hasPBES2Key = own.hasPBES2Key()
		s.tls.Certificates = []tls.Certificate{cert}
		s.principal = "User:" + cert.Leaf.Subject.String()
	}
	const algorithm = "ssl.endpoint.identification.algorithm"
	if value, set := properties[algorithm]; set && value == "" {
		s.trust.AnyName = true
	} else if set && !strings.EqualFold(value, "https") && !strings.EqualFold(value, "ldaps") {
		return unusable(algorithm,
			"set ssl.endpoint.identification.algorithm to https to verify host names, or to an empty value to "+
				"skip verification", errors.New("unsupported algorithm"))
	}
	return nil
}

const exampleLogin = `use the form org.apache.kafka.common.security.scram.ScramLoginModule required username="..." password="...";`

const missingLoginHint = "set sasl.jaas.config, or name a JAAS file with KAFKA_OPTS=-D" +
	config.JAASFileProperty + "=FILE"

func (s *security) useSASL(properties map[string]string) error {
	mechanism := cmp.Or(properties["sasl.mechanism"], "GSSAPI")
	if !slices.Contains(config.SupportedMechanisms, mechanism) {
		return unsupported("sasl.mechanism", mechanism)
	}

	jaas := &config.Login{}
	if text := properties["sasl.jaas.config"]; text != "" {
		var err error
		if jaas, err = config.ParseLogin(text); err != nil {
			return unusable("sasl.jaas.config", exampleLogin, err)
		}
		if !strings.HasPrefix(jaas.Module, kafkaSecurityPackage) {
			return unsupported("sasl.jaas.config", "the login module "+jaas.Module)
		}
	}
	if mechanism == "OAUTHBEARER" {
		return s.useOAuth(properties, jaas.Options)
	}

	user := jaas.Options["username"]
	password := jaas.Options["password"]
	switch {
	case jaas.Module == "":
		return unusable("sasl.jaas.config", missingLoginHint,
			errors.New("the setting is missing, and no JAAS file was found"))
	case user == "":
		return unusable("sasl.jaas.config", exampleLogin, errors.New("the username option is missing"))
	}

	s.principal = "User:" + jaas.PrintableUsername()
	login := scram.Auth{User: user, Pass: password, IsToken: jaas.Options["tokenauth"] == "true"}
	switch mechanism {
	case "SCRAM-SHA-256":
		s.login = login.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		s.login = login.AsSha512Mechanism()
	default:
		s.login = plain.Auth{User: user, Pass: password}.AsMechanism()
	}
	return nil
}

// tlsConfigFor returns the TLS configuration that verifies a server as Java does.
func (s *security) tlsConfigFor(host string) *tls.Config {
	config := s.tls.Clone()
	config.ServerName = host
	config.VerifyConnection = func(state tls.ConnectionState) error {
		return s.trust.verify(state.PeerCertificates, host)
	}
	return config
}

// missing returns what a server that closes the connection may have wanted.
func (s *security) missing(at stage) string {
	switch {
	case at == greeting && s.tls == nil:
		return "the listener may require TLS; set security.protocol in the --command-config file"
	case s.login == nil:
		return "the listener may require SASL authentication (configure it in the --command-config file), or the " +
			"server may have just stopped"
	}
	return "the server may have just stopped; try again"
}

// trust decides which certificates of others are accepted. It does so as Java does, which asks less than other programs.
type trust struct {
	anchors []*x509.Certificate // the certificates of the truststore; without one, the machine's authorities count
	own     bool
	AnyName bool // the names in the certificates of others are not checked
}

// Stores are the certificates of a node's key store and truststore.
type Stores struct {
	Own []*x509.Certificate // the certificate that the node shows, with those of its issuers after it; empty without a key store
	trust
}

// OpenStores reads the stores that a client.properties names, by read. The error names the setting to correct.
func OpenStores(properties map[string]string, read func(name string) ([]byte, error)) (*Stores, error) {
	s := &security{read: read}
	if err := s.useTLS(properties); err != nil {
		return nil, err
	}
	if s.hasPBES2Key {
		return nil, ErrDependsOnJava
	}
	found := &Stores{trust: s.trust}
	for _, pair := range s.tls.Certificates {
		own, err := x509.ParseCertificates(slices.Concat(pair.Certificate...))
		if err != nil {
			return nil, err
		}
		found.Own = own
	}
	return found, nil
}

// NewStores returns the stores with the given certificates. Without a truststore, the
// certificate authorities of this machine are trusted.
func NewStores(own, anchors []*x509.Certificate, hasTruststore, anyName bool) *Stores {
	return &Stores{Own: own, trust: trust{anchors: anchors, own: hasTruststore, AnyName: anyName}}
}

// Truststore returns the certificates in the truststore, and whether there is a truststore.
func (s *Stores) Truststore() (anchors []*x509.Certificate, exists bool) { return s.anchors, s.own }

// Names reports whether the node's certificate is for a host.
func (s *Stores) Names(host string) bool { return isFor(s.Own[0], host) }

// Trust returns why the node refuses the certificate that another shows as a server or as a client, whatever its names; nil if it does not.
// Validity periods are compared with now, or with the system clock if now is zero.
func (s *Stores) Trust(other *Stores, as x509.ExtKeyUsage, now time.Time) error {
	return s.check(other.Own, as, now)
}

// User returns the user that a node is to others by its certificate, unless they have rules for that: the subject as Java writes it. It is empty where Java
// may write it otherwise.
func (s *Stores) User() string {
	if len(s.Own) == 0 {
		return "User:ANONYMOUS"
	}
	var subject pkix.RDNSequence
	if _, err := asn1.Unmarshal(s.Own[0].RawSubject, &subject); err != nil || !plainSubject().MatchString(subject.String()) {
		return ""
	}
	return "User:" + subject.String()
}

// plainSubject has only attributes that Java has names for, and nothing to escape.
var plainSubject = text.LazyRegexp(`^((CN|OU|O|L|ST|STREET|C)=[\w./:@*()'-]+( [\w./:@*()'-]+)*(,|$))+$`)

// Holds reports whether a certificate is in the truststore. It is then trusted without a further look, even when it has expired.
func (t *trust) Holds(cert *x509.Certificate) bool { return slices.ContainsFunc(t.anchors, cert.Equal) }

// verify checks the certificate that a server shows, which has those of its issuers after it.
func (t *trust) verify(chain []*x509.Certificate, host string) error {
	if err := t.check(chain, x509.ExtKeyUsageServerAuth, time.Time{}); err != nil {
		return err
	}
	if !t.AnyName && !isFor(chain[0], host) {
		return x509.HostnameError{Certificate: chain[0], Host: host}
	}
	return nil
}

// check checks a certificate for everything but its names (sun.security.validator.PKIXValidator and EndEntityChecker).
func (t *trust) check(chain []*x509.Certificate, as x509.ExtKeyUsage, now time.Time) error {
	leaf := chain[0]
	if t.Holds(leaf) {
		return nil
	}
	o := x509.VerifyOptions{Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	o.CurrentTime = now
	for _, cert := range chain[1:] {
		o.Intermediates.AddCert(cert)
	}
	if t.own {
		o.Roots = x509.NewCertPool()
		for _, anchor := range t.anchors {
			ageless := *anchor
			ageless.NotBefore, ageless.NotAfter = time.Time{}, time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
			o.Roots.AddCert(&ageless)
		}
	}
	_, err := leaf.Verify(o)
	fits := func(usage x509.ExtKeyUsage) bool { return usage == as || usage == x509.ExtKeyUsageAny }
	if err == nil && len(leaf.ExtKeyUsage)+len(leaf.UnknownExtKeyUsage) > 0 && !slices.ContainsFunc(leaf.ExtKeyUsage, fits) {
		return x509.CertificateInvalidError{Cert: leaf, Reason: x509.IncompatibleUsage}
	}
	return err
}

// isFor reports whether a certificate is for a host. The common name counts where there are no alternative names of hosts, and a * stands for
// any part of a label (sun.security.util.HostnameChecker).
func isFor(cert *x509.Certificate, host string) bool {
	if net.ParseIP(host) != nil {
		return cert.VerifyHostname(host) == nil
	}
	names := cert.DNSNames
	if len(names) == 0 {
		names = []string{cert.Subject.CommonName}
	}
	labels := strings.Split(strings.ToLower(host), ".")
	return slices.ContainsFunc(names, func(name string) bool {
		if strings.ContainsAny(name, `[\?`) || strings.Contains(name, "*") && !strings.Contains(name[strings.LastIndex(name, "*"):], ".") {
			return false
		}
		return slices.EqualFunc(labels, strings.Split(strings.ToLower(name), "."), func(label, pattern string) bool {
			same, err := path.Match(pattern, label)
			return err == nil && same
		})
	})
}
