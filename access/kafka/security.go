package kafka

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// security holds the TLS configuration and the credentials that were loaded from Settings.
type security struct {
	settings Settings
	identity string // equal for settings with which connections and their errors are interchangeable
	unusable error  // why the settings cannot be used; if it is not nil, the fields below are incomplete

	tls         *tls.Config                       // nil without TLS
	trust       trust                             // verifies the certificates of servers
	hasPBES2Key bool                              // see ErrDependsOnJava
	login       sasl.Mechanism                    // nil without SASL
	principal   string                            // such as "User:alice", for use in messages
	read        func(name string) ([]byte, error) // reads the files that the settings name; see Settings
}

// loadSecurity reads the files that the settings name. It does not fail, but stores
// any error in the unusable field of the result.
func loadSecurity(settings Settings) *security {
	if settings.ReadFile == nil {
		settings.ReadFile = fsx.OS{}.ReadFile
	}
	s := &security{settings: settings, principal: "User:ANONYMOUS", read: settings.ReadFile}
	if settings.Unusable != nil {
		s.unusable = settings.explainUnusable(settings.Unusable)
	} else if err := s.configure(settings.Properties); err != nil {
		s.unusable = settings.blamePlugin(settings.explainUnusable(err))
	}

	s.identity = fmt.Sprintf("%q %q %v", settings.Properties, settings.Origins, s.unusable)
	if jvm := settings.JVM; jvm != nil && s.login != nil {
		s.identity += fmt.Sprintf(" %q %d", jvm.Properties, jvm.UID) // they select the Kerberos tickets
	}
	return s
}

// configure sets up TLS and SASL as security.protocol requires.
func (s *security) configure(properties map[string]string) error {
	switch protocol := strings.ToUpper(properties["security.protocol"]); protocol {
	case "", "PLAINTEXT":
		return nil
	case "SSL":
		return s.useTLS(properties)
	case "SASL_PLAINTEXT":
		return s.useSASL(properties)
	case "SASL_SSL":
		if err := s.useTLS(properties); err != nil {
			return err
		}
		return s.useSASL(properties)
	default:
		return unusable("security.protocol",
			"set security.protocol to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL",
			errors.New(protocol+" is not a valid protocol"))
	}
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

	verifiesHosts, err := verifiesHostNames(properties)
	if err != nil {
		return err
	}
	s.trust.AnyName = !verifiesHosts
	return nil
}

// verifiesHostNames reports whether a server's certificate must match its host name.
func verifiesHostNames(properties map[string]string) (bool, error) {
	const key = "ssl.endpoint.identification.algorithm"
	algorithm, isSet := properties[key]
	switch {
	case !isSet:
		return true, nil // Kafka's default
	case algorithm == "":
		return false, nil
	case strings.EqualFold(algorithm, "https") || strings.EqualFold(algorithm, "ldaps"):
		return true, nil
	default:
		return false, unusable(key,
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
	if errors.Is(err, ErrUnsupported) {
		return unusable(truststore.settingName, "give kraftctl the CA's certificate in a PEM truststore", err)
	}
	if err != nil {
		return unusable(truststore.settingName,
			"check that ssl.truststore.password is correct, and that the certificates were added with "+
				"keytool -importcert", err)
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
		keyPassword = keystore.password // Kafka's default
	}
	pairs, err := keystore.keyPairs(keyPassword)
	if err != nil {
		return unusable(keystore.settingName, keystoreHint(err), err)
	}

	s.hasPBES2Key = keystore.hasPBES2Key()
	s.tls.Certificates = pairs // crypto/tls sends the first one that the server accepts
	s.principal = "User:" + pairs[0].Leaf.Subject.String()
	return nil
}

const loginSyntaxHint = `use the form org.apache.kafka.common.security.scram.ScramLoginModule required ` +
	`username="..." password="...";`

const missingLoginHint = "set sasl.jaas.config, or name a JAAS file with KAFKA_OPTS=-D" +
	JAASFileProperty + "=FILE"

// useSASL sets up the SASL mechanism with the credentials in sasl.jaas.config.
func (s *security) useSASL(properties map[string]string) error {
	mechanism := clientMechanism(properties)
	if !slices.Contains(supportedMechanisms, mechanism) {
		return unsupported("sasl.mechanism", mechanism)
	}

	jaas, err := parseJAAS(properties["sasl.jaas.config"])
	if err != nil {
		return err
	}
	if mechanism == "OAUTHBEARER" {
		return s.useOAuth(properties, jaas.Options)
	}
	if jaas.Module == "" {
		return unusable("sasl.jaas.config", missingLoginHint,
			errors.New("the setting is missing, and no JAAS file was found"))
	}
	if mechanism == "GSSAPI" {
		return s.useKerberos(properties, jaas)
	}
	return s.usePassword(mechanism, jaas)
}

// parseJAAS parses the value of sasl.jaas.config, which must name one of Kafka's own login
// modules or Krb5LoginModule. An empty value results in a Login without a module, because
// OAUTHBEARER can do without one.
func parseJAAS(value string) (*config.Login, error) {
	if value == "" {
		return &config.Login{}, nil
	}
	jaas, err := config.ParseLogin(value)
	if err != nil {
		return nil, unusable("sasl.jaas.config", loginSyntaxHint, err)
	}
	if !strings.HasPrefix(jaas.Module, kafkaSecurityPackage) && jaas.Module != kerberosModule {
		return nil, unsupported("sasl.jaas.config", "the login module "+jaas.Module)
	}
	return jaas, nil
}

// usePassword sets up SCRAM or PLAIN with the username and password of the login module.
func (s *security) usePassword(mechanism string, jaas *config.Login) error {
	user := jaas.Options["username"]
	password := jaas.Options["password"]
	if user == "" {
		return unusable("sasl.jaas.config", loginSyntaxHint, errors.New("the username option is missing"))
	}

	s.principal = "User:" + jaas.PrintableUsername()
	scramAuth := scram.Auth{User: user, Pass: password, IsToken: jaas.Options["tokenauth"] == "true"}
	switch mechanism {
	case "SCRAM-SHA-256":
		s.login = scramAuth.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		s.login = scramAuth.AsSha512Mechanism()
	default: // PLAIN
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
