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
	"strings"
	"sync"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// store is the text of a keystore or truststore.
type store struct {
	data     []byte
	isPEM    bool // for text with -----BEGIN CERTIFICATE-----; all else is JKS or PKCS12, whichever it says, as it is to Java
	password string
	key      string // the setting to name in errors
}

// openStore reads the keystore or truststore of a client.properties; nil for none.
func (s *security) openStore(properties map[string]string, name string) (*store, error) {
	given, refusal := config.StoreOf(properties, name)
	if refusal != nil {
		return nil, unusable(refusal.Key, refusal.Hint, refusal)
	}
	if given == nil {
		return nil, nil //nolint:nilnil // there is no store
	}
	found := &store{data: []byte(given.Text), isPEM: given.PEM, password: given.Password, key: given.Key}
	if given.Text != "" {
		return found, nil
	}
	if form := cmp.Or(properties[name+".type"], "JKS"); !given.PEM && !strings.EqualFold(form, "JKS") && !strings.EqualFold(form, "PKCS12") {
		return nil, unusable(name+".type", "the store type must be JKS, PKCS12 or PEM",
			errors.New(form+" is not a supported store type"))
	}
	var err error
	if found.data, err = s.read(given.File); err != nil {
		return nil, unusable(found.key, "", err)
	}
	if !found.isPEM && bytes.Contains(found.data, []byte("-----BEGIN ")) {
		return nil, unusable(found.key, "", fmt.Errorf("the file is in PEM format; set %s.type=PEM", name))
	}
	return found, nil
}

// decoded has what stores hold, by their text and passwords: a command may connect with the same ones many times, and each takes milliseconds.
var decoded sync.Map

func once[T any](s *store, keyPassword string, decode func() (T, error)) (T, error) {
	key := sha256.Sum256(fmt.Appendf(nil, "%T %t %q %q %s", decode, s.isPEM, s.password, keyPassword, s.data))
	known, _ := decoded.LoadOrStore(key, sync.OnceValues(decode))
	return known.(func() (T, error))()
}

func (s *store) certificates() ([]*x509.Certificate, error) { return once(s, "", s.readCertificates) }

func (s *store) readCertificates() ([]*x509.Certificate, error) {
	var found []byte
	switch {
	case s.isPEM:
		entries, err := entriesOf(s.data, certificatePattern())
		if err != nil {
			return nil, err
		}
		found = bytes.Join(entries, nil)
	case isJKS(s.data):
		jks, err := loadJKS(s.data, s.password)
		if err != nil {
			return nil, err
		}
		for _, alias := range jks.Aliases() {
			entry, err := jks.GetTrustedCertificateEntry(alias)
			if err != nil { // a key, with the certificate that goes with it first
				chain, err := jks.GetPrivateKeyEntryCertificateChain(alias)
				if err != nil || len(chain) == 0 {
					continue
				}
				entry.Certificate = chain[0]
			}
			found = append(found, entry.Certificate.Content...)
		}
	default:
		certs, err := pkcs12.DecodeTrustStore(s.data, s.password)
		if err != nil {
			if _, cert, _, keyErr := pkcs12.DecodeChain(s.data, s.password); keyErr == nil {
				return []*x509.Certificate{cert}, nil
			}
		}
		return certs, err
	}
	if len(found) == 0 {
		return nil, errors.New("no certificate found")
	}
	return x509.ParseCertificates(found)
}

// pair returns the private key in a keystore, with its certificates.
func (s *store) pair(password string) (tls.Certificate, error) {
	return once(s, password, func() (tls.Certificate, error) { return s.readPair(password) })
}

func (s *store) readPair(password string) (found tls.Certificate, err error) {
	switch {
	case s.isPEM:
		found, err = pemPair(s.data, password)
	case isJKS(s.data):
		found, err = jksPair(s.data, s.password, password)
	case password != s.password:
		return found, errors.New("the keys in a PKCS12 file use the keystore password; remove ssl.key.password")
	default:
		key, cert, chain, failed := pkcs12.DecodeChain(s.data, s.password)
		if failed != nil {
			return found, failed
		}
		found = tls.Certificate{PrivateKey: key, Certificate: [][]byte{cert.Raw}}
		for _, next := range chain {
			found.Certificate = append(found.Certificate, next.Raw)
		}
	}
	if err == nil {
		err = belongs(&found)
	}
	return found, err
}

var (
	certificatePattern = text.LazyRegexp(pemPattern("CERTIFICATE"))
	keyPattern         = text.LazyRegexp(pemPattern(`PRIVATE\s+KEY`))
)

func pemPattern(name string) string {
	edge := func(word string) string { return `-+` + word + `\s*.*` + name + `[^-]*-+\s+` }
	return edge("BEGIN") + `(?:\s*[^\r\n]*:[^\r\n]*[\r\n]+)*([a-zA-Z0-9/+=\s]*)` + edge("END")
}

func entriesOf(pem []byte, pattern *regexp.Regexp) ([][]byte, error) {
	var found [][]byte
	for _, match := range pattern.FindAllSubmatch(append(pem[:len(pem):len(pem)], '\n'), -1) {
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(match[1])), ""))
		if err != nil {
			return nil, err
		}
		found = append(found, der)
	}
	return found, nil
}

// ErrDependsOnJava is returned by [OpenStores] for a key that kraftctl can use, but that
// Kafka fails to load on older Java versions such as 17.
var ErrDependsOnJava = errors.New("the private key is encrypted with PBES2, which Kafka can read only on recent " +
	"Java versions")

func (s *store) hasPBES2Key() bool {
	if !s.isPEM {
		return false
	}
	keys, err := entriesOf(s.data, keyPattern())
	if err != nil || len(keys) == 0 {
		return false
	}
	key := parseEncryptedKey(keys[0])
	return key != nil && key.usesPBES2()
}

func pemPair(pem []byte, password string) (found tls.Certificate, err error) {
	keys, err := entriesOf(pem, keyPattern())
	if err != nil {
		return found, err
	}
	if len(keys) != 1 {
		return found, fmt.Errorf("found %s, expected exactly one", text.Count(len(keys), "private key"))
	}
	if found.PrivateKey, err = parsePrivateKey(keys[0], password); err != nil {
		return found, err
	}
	found.Certificate, err = entriesOf(pem, certificatePattern())
	return found, err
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
			"the private key is not in PKCS#8 format (convert it with 'openssl pkcs8 -topk8 -nocrypt -in FILE'): %w", err)
	}
	if password != "" {
		return nil, errors.New("the private key is not encrypted; remove ssl.key.password")
	}
	return key, nil
}

func jksPair(data []byte, password, keyPassword string) (found tls.Certificate, err error) {
	jks, err := loadJKS(data, password)
	if err != nil {
		return found, err
	}
	for _, alias := range jks.Aliases() {
		if !jks.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := jks.GetPrivateKeyEntry(alias, []byte(keyPassword))
		if err != nil {
			return found, err
		}
		for _, cert := range entry.CertificateChain {
			found.Certificate = append(found.Certificate, cert.Content)
		}
		found.PrivateKey, err = x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		return found, err
	}
	return found, errors.New("no private key found")
}

// belongs checks that a key is that of its certificate.
func belongs(pair *tls.Certificate) error {
	if len(pair.Certificate) == 0 {
		return errors.New("the private key has no certificate")
	}
	var err error
	if pair.Leaf, err = x509.ParseCertificate(pair.Certificate[0]); err != nil {
		return err
	}
	key, signs := pair.PrivateKey.(crypto.Signer)
	public, compares := pair.Leaf.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	if signs && compares && !public.Equal(key.Public()) {
		return errors.New("the private key does not match the certificate")
	}
	return nil
}

func isJKS(data []byte) bool { return bytes.HasPrefix(data, []byte{0xfe, 0xed, 0xfe, 0xed}) }

// loadJKS reads a JKS file. As in Java, its checksum, which the password goes into, is ignored without one.
func loadJKS(data []byte, password string) (keystore.KeyStore, error) {
	store := keystore.New(keystore.WithCaseExactAliases(), keystore.WithOrderedAliases())
	err := store.Load(bytes.NewReader(data), []byte(password))
	if password == "" && len(store.Aliases()) > 0 {
		err = nil
	}
	return store, err
}
