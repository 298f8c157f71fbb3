package kafka

// This file reads PKCS12 files as Java's PKCS12KeyStore does. The library has a function for each usual
// layout, and does not return the attributes of the entries.

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// pkcs12Contents are the entries of a file that has private keys.
type pkcs12Contents struct {
	keys  []any
	certs []*x509.Certificate // in any order

	// mayHaveTrusted is false if no certificate has the attribute that "keytool -importcert" sets.
	mayHaveTrusted bool
}

// decodePKCS12 reads a file that has private keys.
func decodePKCS12(data []byte, password string) (pkcs12Contents, error) {
	// ToPEM is the only function that returns several keys. It fails at an attribute that it does not
	// know, such as Java's mark of a trusted certificate.
	blocks, err := pkcs12.ToPEM(data, password) //nolint:staticcheck // the keys are not PKCS#8, as expected below
	if err != nil {
		key, first, others, err := pkcs12.DecodeChain(data, password)
		if err != nil {
			return pkcs12Contents{}, explainPKCS12Error(data, err)
		}
		certs := append([]*x509.Certificate{first}, others...)
		return pkcs12Contents{keys: []any{key}, certs: certs, mayHaveTrusted: true}, nil
	}

	var contents pkcs12Contents
	var entries [][]byte
	for _, block := range blocks {
		if block.Type == "CERTIFICATE" {
			entries = append(entries, block.Bytes)
		} else if key, err := x509.ParsePKCS1PrivateKey(block.Bytes); err == nil {
			contents.keys = append(contents.keys, key)
		} else if key, err := x509.ParseECPrivateKey(block.Bytes); err == nil {
			contents.keys = append(contents.keys, key)
		}
	}
	if len(contents.keys) == 0 {
		return pkcs12Contents{}, errNoPrivateKey
	}
	contents.certs, err = parseCertificates(entries)
	return contents, err
}

// explainPKCS12Error returns an [ErrUnsupported] unless Java is certain to fail too.
func explainPKCS12Error(data []byte, err error) error {
	switch {
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return err
	case err.Error() == "pkcs12: private key missing": // the library has no error value for this case
		return errNoPrivateKey
	}
	return blameParser(data, err)
}

// pkcs12Certificates returns the certificates that Java trusts in a file: those that keytool has
// imported, and the certificate of each private key.
func pkcs12Certificates(data []byte, password string) ([]*x509.Certificate, error) {
	certs, err := pkcs12.DecodeTrustStore(data, password)
	if err != nil && !errors.Is(err, pkcs12.ErrIncorrectPassword) {
		// Java ignores the password of a file that is not protected, such as cacerts since Java 18.
		certs, err = pkcs12.DecodeTrustStore(data, "")
	}
	if err == nil {
		return certs, nil
	}

	contents, err := decodePKCS12(data, password)
	switch {
	case errors.Is(err, errNoPrivateKey):
		return nil, errors.New("the file has a certificate that is not marked as trusted, which Java ignores")
	case err != nil:
		return nil, err
	case contents.mayHaveTrusted:
		// This can include an issuer of the key's own certificate that has no mark.
		return contents.certs, nil
	}
	return sliceutil.Filter(contents.certs, func(cert *x509.Certificate) bool {
		return slices.ContainsFunc(contents.keys, func(key any) bool { return belongsTo(cert, key) })
	}), nil
}

func belongsTo(cert *x509.Certificate, key any) bool {
	return cert.PublicKey != nil && !isKeyMismatch(key, cert)
}

// pkcs12KeyPairs returns the private keys in a file, each with its certificate chain.
func pkcs12KeyPairs(data []byte, password string) ([]tls.Certificate, error) {
	contents, err := decodePKCS12(data, password)
	if err != nil {
		return nil, err
	}

	var pairs []tls.Certificate
	for _, key := range contents.keys {
		own := sliceutil.Filter(contents.certs, func(cert *x509.Certificate) bool { return belongsTo(cert, key) })
		if len(own) == 0 {
			return nil, errKeyMismatch
		}

		// The file may still trust the certificate that the key had before its renewal.
		leaf := slices.MaxFunc(own, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		pairs = append(pairs, tls.Certificate{PrivateKey: key, Certificate: chainOf(leaf, contents.certs)})
	}
	return pairs, nil
}

// chainOf returns the DER encoding of leaf and of its issuers among certs.
func chainOf(leaf *x509.Certificate, certs []*x509.Certificate) [][]byte {
	const maxLength = 16
	chain := []*x509.Certificate{leaf}
	for last := leaf; len(chain) < maxLength; {
		// The key ID tells apart the old and the new certificate of an authority.
		issuer, found := sliceutil.Find(certs, func(cert *x509.Certificate) bool {
			hasOtherKey := last.AuthorityKeyId != nil && cert.SubjectKeyId != nil &&
				!bytes.Equal(last.AuthorityKeyId, cert.SubjectKeyId)
			return isNamedIssuer(cert, last) && !hasOtherKey && !slices.ContainsFunc(chain, cert.Equal)
		})
		if !found || isSelfSigned(last) {
			break
		}
		chain = append(chain, issuer)
		last = issuer
	}
	return sliceutil.Map(chain, func(cert *x509.Certificate) []byte { return cert.Raw })
}

func isNamedIssuer(issuer, cert *x509.Certificate) bool {
	return bytes.Equal(issuer.RawSubject, cert.RawIssuer)
}

func isSelfSigned(cert *x509.Certificate) bool {
	hasOwnKeyID := cert.AuthorityKeyId == nil || bytes.Equal(cert.AuthorityKeyId, cert.SubjectKeyId)
	return isNamedIssuer(cert, cert) && hasOwnKeyID
}
