package config

import "strings"

// Store is a keystore or truststore. Either File or Text holds its contents.
type Store struct {
	Key      string // the setting that holds the file name or the text
	File     string // the path of the store
	Text     string // the private key or the trusted certificates in PEM format, if they are inline
	Chain    string // the certificates of an inline private key, which Kafka never takes from Text
	Password string // the password of File
	PEM      bool   // the format is PEM rather than JKS or PKCS12
}

// StoreOf returns the store in the settings of a client or listener. The name is
// "ssl.keystore" or "ssl.truststore". It returns nil and nil if no store is configured,
// and a problem if the settings contradict each other.
//
// Source: DefaultSslEngineFactory.createKeystore and createTruststore.
func StoreOf(settings map[string]string, name string) (*Store, *Problem) {
	s := storeSettings{all: settings, name: name}
	if problem := s.findConflict(); problem != nil {
		return nil, problem
	}

	switch {
	case s.has("location"):
		return &Store{
			Key:      s.key("location"),
			File:     s.get("location"),
			Password: s.get("password"),
			PEM:      s.isPEM(),
		}, nil
	case s.has("key"):
		return &Store{Key: s.key("key"), Text: s.get("key"), Chain: s.get("certificate.chain"), PEM: true}, nil
	case s.has("certificates"):
		return &Store{Key: s.key("certificates"), Text: s.get("certificates"), PEM: true}, nil
	}
	return nil, nil //nolint:nilnil // there is no store
}

// storeSettings gives access to the settings of one store by their suffix, such as "location".
type storeSettings struct {
	all  map[string]string
	name string // "ssl.keystore" or "ssl.truststore"
}

func (s storeSettings) key(suffix string) string { return s.name + "." + suffix }
func (s storeSettings) get(suffix string) string { return s.all[s.key(suffix)] }
func (s storeSettings) isPEM() bool              { return s.format() == "PEM" }

// format returns the type of the store, such as PKCS12. Kafka's default is JKS.
func (s storeSettings) format() string {
	if format := s.get("type"); format != "" {
		return format
	}
	return "JKS"
}

// has reports whether a setting is present, even with an empty value.
func (s storeSettings) has(suffix string) bool {
	_, ok := s.all[s.key(suffix)]
	return ok
}

// problem returns a problem with the setting that has the given suffix.
func (s storeSettings) problem(suffix, message, hint string) *Problem {
	return &Problem{Key: s.key(suffix), Message: message, Hint: hint}
}

// findConflict returns Kafka's error for the first contradiction in the settings, or nil.
func (s storeSettings) findConflict() *Problem {
	if problem := s.findPrivateKeyConflict(); problem != nil {
		return problem
	}

	if s.name == "ssl.keystore" {
		if problem := s.findKeystorePasswordConflict(); problem != nil {
			return problem
		}
		return s.findCertificatesConflict()
	}

	// For a truststore, a conflict in the certificates is reported before the password.
	if problem := s.findCertificatesConflict(); problem != nil {
		return problem
	}
	return s.findTruststorePasswordConflict()
}

// findPrivateKeyConflict checks a private key and certificate chain that are given as text.
func (s storeSettings) findPrivateKeyConflict() *Problem {
	hasKey := s.has("key")
	hasChain := s.has("certificate.chain")

	switch {
	case hasKey && !s.isPEM():
		return s.problem("key",
			"SSL private key can be specified only for PEM, but key store type is "+s.format()+".",
			"set ssl.keystore.type=PEM")
	case hasKey && !hasChain:
		return s.problem("key",
			"SSL private key is specified, but certificate chain is not specified.",
			"set ssl.keystore.certificate.chain as well")
	case hasKey && s.has("location"):
		return s.problem("location",
			"Both SSL key store location and separate private key are specified.",
			"remove either ssl.keystore.location or ssl.keystore.key")
	case hasChain && !hasKey:
		return s.problem("certificate.chain",
			"SSL certificate chain is specified, but private key is not specified",
			"set ssl.keystore.key as well")
	}
	return nil
}

// findCertificatesConflict checks trusted certificates that are given as text.
func (s storeSettings) findCertificatesConflict() *Problem {
	if !s.has("certificates") {
		return nil
	}

	switch {
	case !s.isPEM():
		return s.problem("certificates",
			"SSL trust store certs can be specified only for PEM, but trust store type is "+s.format()+".",
			"set ssl.truststore.type=PEM")
	case s.has("location"):
		return s.problem("location",
			"Both SSL trust store location and separate trust certificates are specified.",
			"remove either ssl.truststore.location or ssl.truststore.certificates")
	}
	return nil
}

const noPEMPasswordHint = "; PEM stores have no password (for an encrypted key, use ssl.key.password)"

// findKeystorePasswordConflict requires a password for a keystore file that is not in PEM
// format, and forbids a password in all other cases.
func (s storeSettings) findKeystorePasswordConflict() *Problem {
	hasFile := s.has("location")
	hasPassword := s.has("password")
	hasContents := hasFile || s.has("key")

	switch {
	case hasPassword && hasContents && s.isPEM():
		return s.problem("password",
			"SSL key store password cannot be specified with PEM format, only key password may be specified",
			"remove ssl.keystore.password"+noPEMPasswordHint)
	case hasPassword && !hasFile:
		return s.problem("password",
			"SSL key store is not specified, but key store password is specified.",
			"set ssl.keystore.location, or remove ssl.keystore.password")
	case !hasPassword && hasFile && !s.isPEM():
		hint := "set ssl.keystore.password"
		if strings.HasSuffix(strings.ToLower(s.get("location")), ".pem") {
			hint = "set ssl.keystore.type=PEM"
		}
		return s.problem("location", "SSL key store is specified, but key store password is not specified.", hint)
	}
	return nil
}

// findTruststorePasswordConflict allows a password only for a truststore file that is not
// in PEM format. Unlike for a keystore, the password is optional.
func (s storeSettings) findTruststorePasswordConflict() *Problem {
	if !s.has("password") {
		return nil
	}

	hasFile := s.has("location")
	hasContents := hasFile || s.has("certificates")
	switch {
	case hasContents && s.isPEM():
		return s.problem("password",
			"SSL trust store password cannot be specified for PEM format.",
			"remove ssl.truststore.password"+noPEMPasswordHint)
	case !hasFile:
		return s.problem("password",
			"SSL trust store is not specified, but trust store password is specified.",
			"set ssl.truststore.location, or remove ssl.truststore.password")
	}
	return nil
}
