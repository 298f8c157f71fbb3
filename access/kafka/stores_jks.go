package kafka

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"unicode"

	"github.com/pavlo-v-chernykh/keystore-go/v4"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// isJKS reports whether data starts with the magic number of a Java keystore.
func isJKS(data []byte) bool { return bytes.HasPrefix(data, []byte{0xfe, 0xed, 0xfe, 0xed}) }

// jksPassword encodes a password for the library, which takes each byte for one of Java's characters.
func jksPassword(password string) ([]byte, error) {
	var encoded []byte
	for _, c := range password {
		if c > unicode.MaxLatin1 {
			return nil, fmt.Errorf("a JKS password that is not Latin-1 is %w by kraftctl", ErrUnsupported)
		}
		encoded = append(encoded, byte(c))
	}
	return encoded, nil
}

// loadJKS parses a JKS file. The checksum depends on the password, so Java does not verify
// it if there is no password.
func loadJKS(data []byte, password string) (keystore.KeyStore, error) {
	jks := keystore.New(keystore.WithCaseExactAliases(), keystore.WithOrderedAliases())
	encoded, err := jksPassword(password)
	if err != nil {
		return jks, err
	}
	err = jks.Load(bytes.NewReader(data), encoded)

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

// jksKeyPairs returns the private keys in a JKS file, each with its certificate chain.
func jksKeyPairs(data []byte, password, keyPassword string) ([]tls.Certificate, error) {
	jks, err := loadJKS(data, password)
	if err != nil {
		return nil, err
	}
	aliases := sliceutil.Filter(jks.Aliases(), jks.IsPrivateKeyEntry)
	if len(aliases) == 0 {
		return nil, errNoPrivateKey
	}

	var pairs []tls.Certificate
	for _, alias := range aliases {
		encoded, err := jksPassword(keyPassword)
		if err != nil {
			return nil, err
		}
		entry, err := jks.GetPrivateKeyEntry(alias, encoded)
		if err != nil {
			return nil, err
		}
		key, err := parsePKCS8(entry.PrivateKey)
		if err != nil {
			return nil, err
		}

		chain := sliceutil.Map(entry.CertificateChain, func(cert keystore.Certificate) []byte { return cert.Content })
		pairs = append(pairs, tls.Certificate{PrivateKey: key, Certificate: chain})
	}
	return pairs, nil
}
