package kafka

import (
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// These patterns match the PEM blocks of certificates and of private keys.
var (
	certificatePattern = text.LazyRegexp(pemPattern("CERTIFICATE"))
	keyPattern         = text.LazyRegexp(pemPattern(`PRIVATE\s+KEY`))
)

// base64Group is the index of the Base64 text in a match of pemPattern.
const base64Group = 1

// pemPattern returns a regular expression for the PEM blocks whose type ends with name. It is
// more lenient than package encoding/pem. For the name CERTIFICATE, it matches:
//
//	-----BEGIN X509 CERTIFICATE-----
//	Optional-Header: value
//	MIIBszCCAVmgAwIBAgIU
//	-----END X509 CERTIFICATE-----
//
// Its only group, base64Group, is the Base64 text.
func pemPattern(name string) string {
	const (
		headerLines = `(?:\s*[^\r\n]*:[^\r\n]*[\r\n]+)*`
		base64Text  = `([a-zA-Z0-9/+=\s]*)`
	)
	boundary := func(word string) string { return `-+` + word + `\s*.*` + name + `[^-]*-+\s+` }
	return boundary("BEGIN") + headerLines + base64Text + boundary("END")
}

// decodePEM returns the decoded content of each block that matches pattern.
func decodePEM(pem []byte, pattern *regexp.Regexp) ([][]byte, error) {
	// The pattern requires whitespace after the END line, which the input may lack.
	terminated := append(slices.Clip(pem), '\n')

	var result [][]byte
	for _, match := range pattern.FindAllSubmatch(terminated, -1) {
		base64Lines := strings.Fields(string(match[base64Group]))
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
var ErrDependsOnJava = errors.New("the private key is encrypted with PBES2, which Java 25 can read but Java 17 " +
	"cannot. kraftctl does not check which Java version the node uses, so check the version yourself")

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

// pemKeyPair returns the only private key in keyText, with all certificates in chainText.
func pemKeyPair(keyText, chainText []byte, password string) (tls.Certificate, error) {
	keys, err := decodePEM(keyText, keyPattern())
	if err != nil {
		return tls.Certificate{}, err
	}
	if len(keys) == 0 {
		return tls.Certificate{}, errNoPrivateKey
	}
	if len(keys) > 1 {
		return tls.Certificate{}, fmt.Errorf("found %s, expected exactly one", text.Count(len(keys), "private key"))
	}
	key, err := parsePrivateKey(keys[0], password)
	if err != nil {
		return tls.Certificate{}, err
	}

	chain, err := decodePEM(chainText, certificatePattern())
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.Certificate{PrivateKey: key, Certificate: chain}, nil
}

// parsePrivateKey reads a PKCS#8 key. Kafka expects it to be encrypted if there is a password.
func parsePrivateKey(der []byte, password string) (any, error) {
	if encrypted := parseEncryptedKey(der); encrypted != nil {
		if password == "" {
			return nil, errors.New("the private key is encrypted, but ssl.key.password is not set")
		}
		return encrypted.decrypt(password)
	}

	key, err := parsePKCS8(der)
	if errors.Is(err, ErrUnsupported) {
		return nil, err
	}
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
