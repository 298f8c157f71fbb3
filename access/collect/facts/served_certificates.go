package facts

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"net"
	"time"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// UnknownNodeID stands for the ID of a node that could not be identified.
const UnknownNodeID = -1

// TLSListener is a listener of a running node that uses TLS.
type TLSListener struct {
	// NodeID is -1 and Name is empty for an address that the user passed, if the cluster
	// could not be queried there.
	NodeID  int32  `json:"nodeId"`
	Name    string `json:"name,omitempty"`
	Address string `json:"address"`

	Certificate Fact[ServedCertificate] `json:"certificate,omitzero"`
}

// ServedCertificate describes the certificate that a listener presents to its clients.
type ServedCertificate struct {
	Subject     string    `json:"subject"`
	NotBefore   time.Time `json:"notBefore"`
	NotAfter    time.Time `json:"notAfter"`
	Fingerprint string    `json:"fingerprint,omitempty"` // see [Fingerprint]
}

// Fingerprint returns the SHA-256 hash of a certificate in hexadecimal.
func Fingerprint(certificate *x509.Certificate) string {
	sum := sha256.Sum256(certificate.Raw)
	return hex.EncodeToString(sum[:])
}

// IsLoopback reports whether a HOST:PORT address refers to the machine that uses it.
func IsLoopback(server string) bool {
	host, _, _ := net.SplitHostPort(server) // an invalid address is not a loopback address
	return config.IsLoopback(host)
}
