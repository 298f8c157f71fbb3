package collect

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

// storesJSON holds DER-encoded certificates. It has no room for a private key.
type storesJSON struct {
	Failure *Reason `json:"failure,omitempty"`

	Chain   [][]byte `json:"chain,omitempty"`
	Trusted [][]byte `json:"trusted,omitempty"`

	NoTruststore bool `json:"noTruststore,omitempty"`
	AnyHostName  bool `json:"anyHostName,omitempty"`
}

// MarshalJSON encodes the failure, or the certificates and trust anchors.
func (s Stores) MarshalJSON() ([]byte, error) {
	encoded := storesJSON{Failure: s.Failure}
	if s.Opened != nil {
		anchors, hasTruststore := s.Opened.Truststore()
		encoded.Chain = encodeCertificates(s.Opened.Own)
		encoded.Trusted = encodeCertificates(anchors)
		encoded.NoTruststore = !hasTruststore
		encoded.AnyHostName = s.Opened.AnyName
	}
	return json.Marshal(encoded)
}

// UnmarshalJSON accepts what [Stores.MarshalJSON] writes.
func (s *Stores) UnmarshalJSON(data []byte) error {
	var encoded storesJSON
	if err := decodeStrictly(data, &encoded); err != nil {
		return err
	}
	if encoded.Failure != nil {
		*s = Stores{Failure: encoded.Failure}
		return nil
	}

	chain, chainErr := x509.ParseCertificates(slices.Concat(encoded.Chain...))
	anchors, anchorsErr := x509.ParseCertificates(slices.Concat(encoded.Trusted...))
	*s = Stores{Opened: remote.NewStores(chain, anchors, !encoded.NoTruststore, encoded.AnyHostName)}
	return errors.Join(chainErr, anchorsErr)
}

func encodeCertificates(certificates []*x509.Certificate) [][]byte {
	var encoded [][]byte
	for _, certificate := range certificates {
		encoded = append(encoded, certificate.Raw)
	}
	return encoded
}
