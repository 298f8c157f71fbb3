package kafka

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// store is the undecoded content of a keystore or truststore.
type store struct {
	data        []byte
	chain       []byte // the PEM text that has the certificates of the key in data; may be the same text
	isPEM       bool   // otherwise the content decides between JKS and PKCS12, as it does in Java
	password    string
	settingName string // the setting that configures the store, for use in errors
}

// misspelledStoreTypes are what users write for PKCS12, and for PEM, which Kafka requires in upper case.
var misspelledStoreTypes = []string{"P12", "PFX", "PKCS", "PKCS#12", "PKCS-12", "PKCS_12", "PEM"}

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

	result := &store{isPEM: setting.PEM, password: setting.Password, settingName: setting.Key}
	if setting.Text != "" {
		result.data = []byte(setting.Text) // The content is in the setting itself.
		result.chain = []byte(setting.Chain)
		return result, nil
	}

	storeType := cmp.Or(properties[name+".type"], "JKS") // Kafka's default
	isBinaryType := strings.EqualFold(storeType, "JKS") || strings.EqualFold(storeType, "PKCS12")
	if !setting.PEM && !isBinaryType {
		// Java has more types, such as JCEKS and PKCS11, and a security provider can add any other.
		err := fmt.Errorf("the store type %s is %w by kraftctl", storeType, ErrUnsupported)
		if slices.Contains(misspelledStoreTypes, strings.ToUpper(storeType)) {
			err = errors.New(storeType + " is not a store type")
		}
		return nil, unusable(name+".type", "the store type must be JKS, PKCS12 or PEM", err)
	}

	var err error
	result.data, err = s.read(setting.File)
	if err != nil {
		return nil, unusable(result.settingName, "", err)
	}
	result.chain = result.data
	if !result.isPEM && bytes.Contains(result.data, []byte("-----BEGIN ")) {
		return nil, unusable(result.settingName, "", fmt.Errorf("the file is in PEM format; set %s.type=PEM", name))
	}
	return result, nil
}

// Decoding a store takes milliseconds, and one command may connect with the same stores many
// times, so the results are cached.
var (
	certificateCache decodeCache[[]*x509.Certificate]
	keyPairCache     decodeCache[[]tls.Certificate]
)

// decodeCache holds the results of decoding stores. It is safe for concurrent use.
type decodeCache[T any] struct {
	results sync.Map // maps the hash of a store to a func() (T, error) from sync.OnceValues
}

// get returns the result of decode, which it calls only once for each combination of store
// content and passwords.
func (c *decodeCache[T]) get(s *store, keyPassword string, decode func() (T, error)) (T, error) {
	// Hashing keeps the passwords out of the keys.
	key := sha256.Sum256(fmt.Appendf(nil, "%t %q %q %q %s", s.isPEM, s.password, keyPassword, s.chain, s.data))
	entry, _ := c.results.LoadOrStore(key, sync.OnceValues(decode))
	decodeOnce := entry.(func() (T, error))
	return decodeOnce()
}

// certificates returns the trusted certificates in a truststore.
func (s *store) certificates() ([]*x509.Certificate, error) {
	const noKeyPassword = ""
	return certificateCache.get(s, noKeyPassword, s.decodeCertificates)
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

	if len(entries) == 0 {
		return nil, errors.New("no certificate found")
	}
	return parseCertificates(entries)
}

// parseCertificates parses the DER encoding of each certificate.
func parseCertificates(entries [][]byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	for _, der := range entries {
		parsed, err := x509.ParseCertificates(der)
		if err != nil {
			return nil, blameParser(der, err)
		}
		certs = append(certs, parsed...)
	}
	return certs, nil
}

// parsePKCS8 parses a private key that is not encrypted.
func parsePKCS8(der []byte) (any, error) {
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err == nil {
		return key, nil
	}

	// Java has more types of keys, such as DSA and RSASSA-PSS.
	var info struct {
		Version   int
		Algorithm pkix.AlgorithmIdentifier
		Key       []byte
	}
	if _, infoErr := asn1.Unmarshal(der, &info); infoErr == nil {
		return nil, unsupportedContent(err)
	}
	return nil, err
}

// blameParser returns the error for DER data that Go cannot parse. Java reads more than Go does, so it
// is certain to fail too only if the data is truncated, or is of another kind altogether.
func blameParser(der []byte, err error) error {
	const sequenceTag = 0x30
	var value asn1.RawValue
	_, outerErr := asn1.Unmarshal(der, &value)
	isTruncated := errors.Is(outerErr, asn1.SyntaxError{Msg: "data truncated"})
	if len(der) == 0 || der[0] != sequenceTag || isTruncated {
		return err
	}
	return unsupportedContent(err)
}

// unsupportedContent returns an [ErrUnsupported] for a store that may be valid.
func unsupportedContent(cause error) error {
	return fmt.Errorf("the content is %w by kraftctl, although Kafka may be able to read it (%w)",
		ErrUnsupported, cause)
}

// errNoPrivateKey is the error for a keystore that can be read, but has no private key.
var errNoPrivateKey = errors.New("the keystore contains no private key")

// keystoreHint returns the advice for an error of [store.keyPairs].
func keystoreHint(err error) string {
	if errors.Is(err, ErrUnsupported) {
		return "give kraftctl a JKS, PKCS12 or PEM keystore that has one RSA or EC key"
	}
	if errors.Is(err, errNoPrivateKey) {
		return "use a keystore that contains both the private key and its certificate chain; a truststore or a " +
			"certificate file alone is not a keystore"
	}
	return "check that the keystore is valid and that ssl.keystore.password and ssl.key.password are correct"
}

// keyPairs returns the private keys in a keystore, each with its certificate chain. There is at least one.
func (s *store) keyPairs(keyPassword string) ([]tls.Certificate, error) {
	return keyPairCache.get(s, keyPassword, func() ([]tls.Certificate, error) {
		return s.decodeKeyPairs(keyPassword)
	})
}

// decodeKeyPairs implements keyPairs without the cache.
func (s *store) decodeKeyPairs(keyPassword string) (pairs []tls.Certificate, err error) {
	switch {
	case s.isPEM:
		pairs = make([]tls.Certificate, 1)
		pairs[0], err = pemKeyPair(s.data, s.chain, keyPassword)
	case isJKS(s.data):
		pairs, err = jksKeyPairs(s.data, s.password, keyPassword)
	default:
		pairs, err = pkcs12KeyPairs(s.data, s.password)
		if err == nil && keyPassword != s.password {
			err = errors.New("the key in this PKCS12 file uses the keystore password; remove ssl.key.password")
		}
	}
	if err != nil {
		return nil, err
	}

	for i, pair := range pairs {
		chain, err := parseCertificates(pair.Certificate)
		switch {
		case err != nil:
			return nil, err
		case len(chain) == 0:
			return nil, errors.New("the private key has no certificate")
		case isKeyMismatch(pair.PrivateKey, chain[0]):
			return nil, errKeyMismatch
		}
		pairs[i].Leaf = chain[0]
	}
	return pairs, nil
}

var errKeyMismatch = errors.New("the private key does not match the certificate")

// isKeyMismatch reports whether key is known not to belong to cert. It returns false for
// types of keys that cannot be compared.
func isKeyMismatch(key crypto.PrivateKey, cert *x509.Certificate) bool {
	signer, isSigner := key.(crypto.Signer)
	public, isComparable := cert.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return isSigner && isComparable && !public.Equal(signer.Public())
}
