package remote

import (
	"cmp"
	"crypto/tls"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// security holds the TLS configuration and the credentials that were loaded from Settings.
type security struct {
	settings Settings
	unusable error // if it is not nil, the fields below are incomplete

	tls         *tls.Config                       // nil without TLS
	trust       trust                             // verifies the certificates of servers
	hasPBES2Key bool                              // see ErrDependsOnJava
	login       sasl.Mechanism                    // nil without SASL
	principal   string                            // such as "User:alice", for use in messages
	read        func(name string) ([]byte, error) // reads the files that the settings name; see Options
}

// configure sets up TLS and SASL as security.protocol requires.
func (s *security) configure(properties map[string]string) error {
	protocol := cmp.Or(strings.ToUpper(properties["security.protocol"]), "PLAINTEXT")
	layer, usesSASL := strings.CutPrefix(protocol, "SASL_")
	if layer != "PLAINTEXT" && layer != "SSL" {
		return unusable("security.protocol",
			"set security.protocol to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL",
			errors.New(protocol+" is not a valid protocol"))
	}
	if layer == "SSL" {
		if err := s.useTLS(properties); err != nil {
			return err
		}
	}
	if usesSASL {
		return s.useSASL(properties)
	}
	return nil
}

// useTLS loads the truststore and the keystore, and configures host name verification.
func (s *security) useTLS(properties map[string]string) error {
	s.tls = &tls.Config{InsecureSkipVerify: true} // tlsConfigFor adds the verification
	if err := s.loadTruststore(properties); err != nil {
		return err
	}
	if err := s.loadKeystore(properties); err != nil {
		return err
	}

	const key = "ssl.endpoint.identification.algorithm"
	algorithm, isSet := properties[key]
	switch {
	case !isSet:
		return nil // Kafka verifies host names by default.
	case strings.EqualFold(algorithm, "https") || strings.EqualFold(algorithm, "ldaps"):
		return nil
	case algorithm == "":
		s.trust.AnyName = true
		return nil
	default:
		return unusable(key,
			"set ssl.endpoint.identification.algorithm to https to verify host names, or to an empty value to "+
				"skip verification", errors.New("unsupported algorithm"))
	}
}

// loadTruststore loads the trusted certificates, if a truststore is configured.
func (s *security) loadTruststore(properties map[string]string) error {
	truststore, err := s.openStore(properties, "ssl.truststore")
	if err != nil || truststore == nil {
		return err
	}
	s.trust.anchors, err = truststore.certificates()
	if err != nil {
		return unusable(truststore.key,
			"check that the truststore is valid and that ssl.truststore.password is correct", err)
	}
	s.trust.hasTruststore = true
	return nil
}

// loadKeystore loads the client certificate and its key, if a keystore is configured.
func (s *security) loadKeystore(properties map[string]string) error {
	keystore, err := s.openStore(properties, "ssl.keystore")
	if err != nil || keystore == nil {
		return err
	}
	keyPassword, isSet := properties["ssl.key.password"]
	if !isSet {
		keyPassword = keystore.password
	}
	cert, err := keystore.keyPair(keyPassword)
	if err != nil {
		return unusable(keystore.key,
			"check that the keystore is valid and that ssl.keystore.password and ssl.key.password are correct", err)
	}

	s.hasPBES2Key = keystore.hasPBES2Key()
	s.tls.Certificates = []tls.Certificate{cert}
	s.principal = "User:" + cert.Leaf.Subject.String()
	return nil
}

const loginSyntaxHint = `use the form org.apache.kafka.common.security.scram.ScramLoginModule required ` +
	`username="..." password="...";`

const missingLoginHint = "set sasl.jaas.config, or name a JAAS file with KAFKA_OPTS=-D" +
	config.JAASFileProperty + "=FILE"

// useSASL sets up the SASL mechanism with the credentials in sasl.jaas.config.
func (s *security) useSASL(properties map[string]string) error {
	mechanism := cmp.Or(properties["sasl.mechanism"], "GSSAPI") // Kafka's default
	if !slices.Contains(config.SupportedMechanisms, mechanism) {
		return unsupported("sasl.mechanism", mechanism)
	}

	jaas := &config.Login{}
	if text := properties["sasl.jaas.config"]; text != "" {
		var err error
		jaas, err = config.ParseLogin(text)
		if err != nil {
			return unusable("sasl.jaas.config", loginSyntaxHint, err)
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
		return unusable("sasl.jaas.config", loginSyntaxHint, errors.New("the username option is missing"))
	}

	s.principal = "User:" + jaas.PrintableUsername()
	scramAuth := scram.Auth{User: user, Pass: password, IsToken: jaas.Options["tokenauth"] == "true"}
	switch mechanism {
	case "SCRAM-SHA-256":
		s.login = scramAuth.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		s.login = scramAuth.AsSha512Mechanism()
	default:
		s.login = plain.Auth{User: user, Pass: password}.AsMechanism()
	}
	return nil
}

// tlsConfigFor returns the TLS configuration that verifies a server as Java does.
func (s *security) tlsConfigFor(host string) *tls.Config {
	tlsConfig := s.tls.Clone()
	tlsConfig.ServerName = host
	tlsConfig.VerifyConnection = func(state tls.ConnectionState) error {
		return s.trust.verify(state.PeerCertificates, host)
	}
	return tlsConfig
}

// closedConnectionHint suggests why a server may have closed the connection without responding.
func (s *security) closedConnectionHint(failedStage stage) string {
	switch {
	case failedStage == stageVersions && s.tls == nil:
		return "the listener may require TLS; set security.protocol in the --command-config file"
	case s.login == nil:
		return "the listener may require SASL authentication (configure it in the --command-config file), or the " +
			"server may have just stopped"
	}
	return "the server may have just stopped; try again"
}
