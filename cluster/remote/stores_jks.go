package remote

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"

	"github.com/pavlo-v-chernykh/keystore-go/v4"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// isJKS reports whether data starts with the magic number of a Java keystore.
func isJKS(data []byte) bool { return bytes.HasPrefix(data, []byte{0xfe, 0xed, 0xfe, 0xed}) }

// loadJKS parses a JKS file. The checksum depends on the password, so Java does not verify
// it if there is no password.
func loadJKS(data []byte, password string) (keystore.KeyStore, error) {
	jks := keystore.New(keystore.WithCaseExactAliases(), keystore.WithOrderedAliases())
	err := jks.Load(bytes.NewReader(data), []byte(password))

	// Load reads the entries before it verifies the checksum. If there are entries, they are
	// used although the checksum cannot match without the password.
	if password == "" && len(jks.Aliases()) > 0 {
		return jks, nil
	}
	return jks, err
}

// jksCertificates returns the DER encoding of the trusted certificates, and of the first
// certificate of each private key.
func jksCertificates(data []byte, password string) ([][]byte, error) {
	jks, err := loadJKS(data, password)
	if err != nil {
		return nil, err
	}

	// Each getter fails if the alias belongs to the other type of entry.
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

// jksKeyPair returns the first private key in a JKS file, with its certificate chain.
func jksKeyPair(data []byte, password, keyPassword string) (tls.Certificate, error) {
	jks, err := loadJKS(data, password)
	if err != nil {
		return tls.Certificate{}, err
	}
	alias, found := sliceutil.Find(jks.Aliases(), jks.IsPrivateKeyEntry)
	if !found {
		return tls.Certificate{}, errNoPrivateKey
	}

	entry, err := jks.GetPrivateKeyEntry(alias, []byte(keyPassword))
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
	if err != nil {
		return tls.Certificate{}, err
	}

	pair := tls.Certificate{PrivateKey: key}
	for _, cert := range entry.CertificateChain {
		pair.Certificate = append(pair.Certificate, cert.Content)
	}
	return pair, nil
}
