package remote

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// store is the undecoded content of a keystore or truststore.
type store struct {
	data     []byte
	isPEM    bool // otherwise the content decides between JKS and PKCS12, as it does in Java
	password string
	key      string // the setting to name in errors
}

// openStore reads the store whose settings start with name, which is "ssl.keystore" or
// "ssl.truststore". It returns nil if no such store is configured.
func (s *security) openStore(properties map[string]string, name string) (*store, error) {
	setting, invalid := config.StoreOf(properties, name)
	if invalid != nil {
		return nil, unusable(invalid.Key, invalid.Hint, invalid)
	}
	if setting == nil {
		return nil, nil //nolint:nilnil // there is no store
	}
	result := &store{data: []byte(setting.Text), isPEM: setting.PEM, password: setting.Password, key: setting.Key}
	if setting.Text != "" {
		return result, nil // The content is in the setting itself.
	}

	storeType := cmp.Or(properties[name+".type"], "JKS")
	isBinaryType := strings.EqualFold(storeType, "JKS") || strings.EqualFold(storeType, "PKCS12")
	if !setting.PEM && !isBinaryType {
		return nil, unusable(name+".type", "the store type must be JKS, PKCS12 or PEM",
			errors.New(storeType+" is not a supported store type"))
	}

	var err error
	result.data, err = s.read(setting.File)
	if err != nil {
		return nil, unusable(result.key, "", err)
	}
	if !result.isPEM && bytes.Contains(result.data, []byte("-----BEGIN ")) {
		return nil, unusable(result.key, "", fmt.Errorf("the file is in PEM format; set %s.type=PEM", name))
	}
	return result, nil
}

// decodedStores caches the results of decodeOnce. Decoding takes milliseconds, and one
// command may connect with the same stores many times.
var decodedStores sync.Map

// decodeOnce calls decode once for each combination of result type, content and passwords.
func decodeOnce[T any](s *store, keyPassword string, decode func() (T, error)) (T, error) {
	// The type of decode stands for T. Hashing keeps the passwords out of the keys.
	key := sha256.Sum256(fmt.Appendf(nil, "%T %t %q %q %s", decode, s.isPEM, s.password, keyPassword, s.data))
	cached, _ := decodedStores.LoadOrStore(key, sync.OnceValues(decode))
	return cached.(func() (T, error))()
}

// certificates returns the trusted certificates in a truststore.
func (s *store) certificates() ([]*x509.Certificate, error) {
	return decodeOnce(s, "", s.decodeCertificates)
}

// decodeCertificates implements certificates without the cache.
func (s *store) decodeCertificates() ([]*x509.Certificate, error) {
	var entries [][]byte
	var err error
	switch {
	case s.isPEM:
		entries, err = decodePEM(s.data, certificatePattern())
	case isJKS(s.data):
		entries, err = jksCertificates(s.data, s.password)
	default:
		return pkcs12Certificates(s.data, s.password)
	}
	if err != nil {
		return nil, err
	}

	der := bytes.Join(entries, nil)
	if len(der) == 0 {
		return nil, errors.New("no certificate found")
	}
	return x509.ParseCertificates(der)
}

// jksCertificates returns the DER encoding of the trusted certificates, and of the first
// certificate of each private key.
func jksCertificates(data []byte, password string) ([][]byte, error) {
	jks, err := loadJKS(data, password)
	if err != nil {
		return nil, err
	}
	var entries [][]byte
	for _, alias := range jks.Aliases() {
		if entry, err := jks.GetTrustedCertificateEntry(alias); err == nil {
			entries = append(entries, entry.Certificate.Content)
		} else if chain, err := jks.GetPrivateKeyEntryCertificateChain(alias); err == nil && len(chain) > 0 {
			entries = append(entries, chain[0].Content)
		}
	}
	return entries, nil
}

// pkcs12Certificates returns the certificates of a truststore. A keystore can also serve as a
// truststore, for the certificate of its private key.
func pkcs12Certificates(data []byte, password string) ([]*x509.Certificate, error) {
	certs, err := pkcs12.DecodeTrustStore(data, password)
	if err == nil {
		return certs, nil
	}
	if _, cert, _, keyErr := pkcs12.DecodeChain(data, password); keyErr == nil {
		return []*x509.Certificate{cert}, nil
	}
	return nil, err
}

// keyPair returns the private key in a keystore, with its certificate chain.
func (s *store) keyPair(keyPassword string) (tls.Certificate, error) {
	return decodeOnce(s, keyPassword, func() (tls.Certificate, error) { return s.decodeKeyPair(keyPassword) })
}

// decodeKeyPair implements keyPair without the cache.
func (s *store) decodeKeyPair(keyPassword string) (pair tls.Certificate, err error) {
	switch {
	case s.isPEM:
		pair, err = pemKeyPair(s.data, keyPassword)
	case isJKS(s.data):
		pair, err = jksKeyPair(s.data, s.password, keyPassword)
	case keyPassword != s.password:
		err = errors.New("the keys in a PKCS12 file use the keystore password; remove ssl.key.password")
	default:
		pair, err = pkcs12KeyPair(s.data, s.password)
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	err = checkKeyPair(&pair)
	return pair, err
}

// pkcs12KeyPair returns the private key and certificate chain in a PKCS12 file.
func pkcs12KeyPair(data []byte, password string) (tls.Certificate, error) {
	key, cert, issuers, err := pkcs12.DecodeChain(data, password)
	if err != nil {
		return tls.Certificate{}, err
	}
	pair := tls.Certificate{PrivateKey: key, Certificate: [][]byte{cert.Raw}}
	for _, issuer := range issuers {
		pair.Certificate = append(pair.Certificate, issuer.Raw)
	}
	return pair, nil
}

var (
	certificatePattern = text.LazyRegexp(pemPattern("CERTIFICATE"))
	keyPattern         = text.LazyRegexp(pemPattern(`PRIVATE\s+KEY`))
)

// pemPattern returns a regular expression for the PEM blocks whose type ends with name. It is
// more lenient than package encoding/pem. For the name CERTIFICATE, it matches:
//
//	-----BEGIN X509 CERTIFICATE-----
//	Optional-Header: value
//	MIIBszCCAVmgAwIBAgIU
//	-----END X509 CERTIFICATE-----
//
// Its only group is the Base64 text.
func pemPattern(name string) string {
	const headersAndBase64 = `(?:\s*[^\r\n]*:[^\r\n]*[\r\n]+)*([a-zA-Z0-9/+=\s]*)`
	boundary := func(word string) string { return `-+` + word + `\s*.*` + name + `[^-]*-+\s+` }
	return boundary("BEGIN") + headersAndBase64 + boundary("END")
}

// decodePEM returns the decoded content of each block that matches pattern.
func decodePEM(pem []byte, pattern *regexp.Regexp) ([][]byte, error) {
	// The pattern requires whitespace after the END line, which the input may lack.
	terminated := append(slices.Clip(pem), '\n')

	var result [][]byte
	for _, match := range pattern.FindAllSubmatch(terminated, -1) {
		base64Lines := strings.Fields(string(match[1]))
		der, err := base64.StdEncoding.DecodeString(strings.Join(base64Lines, ""))
		if err != nil {
			return nil, err
		}
		result = append(result, der)
	}
	return result, nil
}

// ErrDependsOnJava is returned by [OpenStores] for a key that kraftctl can use, but that
// Kafka fails to load on older Java versions such as 17.
var ErrDependsOnJava = errors.New("the private key is encrypted with PBES2, which Kafka can read only on recent " +
	"Java versions")

// hasPBES2Key reports whether s is a PEM store whose first key is encrypted with PBES2.
func (s *store) hasPBES2Key() bool {
	if !s.isPEM {
		return false
	}
	keys, err := decodePEM(s.data, keyPattern())
	if err != nil || len(keys) == 0 {
		return false
	}
	key := parseEncryptedKey(keys[0])
	return key != nil && key.usesPBES2()
}

// pemKeyPair returns the only private key in pem, with all certificates as its chain.
func pemKeyPair(pem []byte, password string) (result tls.Certificate, err error) {
	keys, err := decodePEM(pem, keyPattern())
	if err != nil {
		return result, err
	}
	if len(keys) != 1 {
		return result, fmt.Errorf("found %s, expected exactly one", text.Count(len(keys), "private key"))
	}
	result.PrivateKey, err = parsePrivateKey(keys[0], password)
	if err != nil {
		return result, err
	}
	result.Certificate, err = decodePEM(pem, certificatePattern())
	return result, err
}

// parsePrivateKey reads a PKCS#8 key. Kafka expects it to be encrypted if there is a password.
func parsePrivateKey(der []byte, password string) (any, error) {
	if encrypted := parseEncryptedKey(der); encrypted != nil {
		if password == "" {
			return nil, errors.New("the private key is encrypted, but ssl.key.password is not set")
		}
		return encrypted.decrypt(password)
	}

	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, fmt.Errorf(
			"the private key is not in PKCS#8 format (convert it with 'openssl pkcs8 -topk8 -nocrypt -in FILE'): %w",
			err)
	}
	if password != "" {
		return nil, errors.New("the private key is not encrypted; remove ssl.key.password")
	}
	return key, nil
}

// jksKeyPair returns the first private key in a JKS file, with its certificate chain.
func jksKeyPair(data []byte, password, keyPassword string) (result tls.Certificate, err error) {
	jks, err := loadJKS(data, password)
	if err != nil {
		return result, err
	}
	for _, alias := range jks.Aliases() {
		if !jks.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := jks.GetPrivateKeyEntry(alias, []byte(keyPassword))
		if err != nil {
			return result, err
		}
		for _, cert := range entry.CertificateChain {
			result.Certificate = append(result.Certificate, cert.Content)
		}
		result.PrivateKey, err = x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		return result, err
	}
	return result, errors.New("no private key found")
}

// checkKeyPair sets pair.Leaf and verifies that the private key belongs to it.
func checkKeyPair(pair *tls.Certificate) error {
	if len(pair.Certificate) == 0 {
		return errors.New("the private key has no certificate")
	}
	var err error
	pair.Leaf, err = x509.ParseCertificate(pair.Certificate[0])
	if err != nil {
		return err
	}
	key, isSigner := pair.PrivateKey.(crypto.Signer)
	public, isComparable := pair.Leaf.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	if isSigner && isComparable && !public.Equal(key.Public()) {
		return errors.New("the private key does not match the certificate")
	}
	return nil
}

// isJKS reports whether data starts with the magic number of a Java keystore.
func isJKS(data []byte) bool { return bytes.HasPrefix(data, []byte{0xfe, 0xed, 0xfe, 0xed}) }

// loadJKS parses a JKS file. The checksum depends on the password, so Java does not verify
// it if there is no password.
func loadJKS(data []byte, password string) (keystore.KeyStore, error) {
	jks := keystore.New(keystore.WithCaseExactAliases(), keystore.WithOrderedAliases())
	err := jks.Load(bytes.NewReader(data), []byte(password))

	// Load reads the entries before it verifies the checksum.
	if password == "" && len(jks.Aliases()) > 0 {
		return jks, nil
	}
	return jks, err
}
