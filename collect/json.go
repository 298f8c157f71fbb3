// This file defines the JSON form of facts, in which 'kraftctl collect' transfers them to
// another machine.

package collect

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// decodeStrictly rejects unknown keys. A fact that is silently dropped could turn a
// problem into a passed check.
func decodeStrictly(data []byte, value any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(value); err != nil {
		return err
	}
	if rest := data[decoder.InputOffset():]; len(bytes.TrimSpace(rest)) > 0 {
		return errors.New("unexpected data after the JSON value")
	}
	return nil
}

// UnmarshalJSON decodes untrusted input. It rejects a cluster that lacks a value which
// [Collect] always sets, so that the checks can rely on those values.
func (c *Cluster) UnmarshalJSON(data []byte) error {
	type fields Cluster // has no UnmarshalJSON method
	var decoded Cluster
	if err := decodeStrictly(data, (*fields)(&decoded)); err != nil {
		return err
	}

	if decoded.LiveMetadata.Known() && decoded.LiveMetadata.Value == nil {
		return errors.New("liveMetadata must not be null")
	}
	if comparison := decoded.LogComparison.Value; comparison != nil && len(comparison.Paths) == 0 {
		return errors.New("logComparison.paths is missing")
	}
	for i, node := range decoded.Nodes {
		if err := validateNode(node); err != nil {
			return fmt.Errorf("nodes[%d]: %w", i, err)
		}
		if node.MayHaveOtherDirectories && len(node.Directories) > 0 {
			node.Config.Value.useDirectories(node.Directories)
		}
	}
	*c = decoded
	return nil
}

// validateNode returns an error if a decoded node lacks a value that the checks
// dereference.
func validateNode(node *Node) error {
	switch {
	case node == nil || node.Config.Value == nil:
		return errors.New("config is missing")
	case node.MetadataLog.Known() && (node.MetadataLog.Value == nil || node.MetadataLog.Value.State == nil):
		return errors.New("metadataLog.state is missing")
	case node.Network.Known() && node.Network.Value == nil:
		return errors.New("network must not be null")
	case slices.Contains(node.Directories, nil):
		return errors.New("directories must not contain null")
	}

	for _, dir := range node.Directories {
		contents := dir.Contents.Value
		if dir.Contents.Known() && (contents == nil || slices.Contains(contents.Replicas, nil)) {
			return fmt.Errorf("the contents and replicas of directory %q must not be null", dir.Path)
		}
	}
	return nil
}

// uncertainFactJSON is the JSON form of a fact that was not observed.
type uncertainFactJSON struct {
	Assumed    json.RawMessage `json:"assumed,omitempty"`
	Assumption string          `json:"assumption,omitempty"`
	Unknown    json.RawMessage `json:"unknown,omitempty"`
}

// MarshalJSON encodes a fact in one of three forms:
//
//	VALUE                                      observed
//	{"assumed": VALUE, "assumption": "..."}    assumed
//	{"unknown": {"cause": "...", ...}}         unknown; see Reason
//
// The JSON form of T must therefore not have the keys "assumed" and "unknown".
func (f Fact[T]) MarshalJSON() ([]byte, error) {
	var uncertain uncertainFactJSON
	var err error
	switch f.Certainty {
	case Observed:
		return json.Marshal(f.Value)
	case Assumed:
		uncertain.Assumption = f.Reason.Message
		uncertain.Assumed, err = json.Marshal(f.Value)
	case Unknown:
		uncertain.Unknown, err = json.Marshal(f.Reason)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(uncertain)
}

// UnmarshalJSON accepts the forms that [Fact.MarshalJSON] writes.
func (f *Fact[T]) UnmarshalJSON(data []byte) error {
	*f = Fact[T]{}

	var uncertain uncertainFactJSON
	isObserved := true

	// Searching the replicas of a large broker for the keys would take as long as decoding them.
	isContents := bytes.HasPrefix(data, []byte(`{"replicas":`))
	if !isContents && json.Unmarshal(data, &uncertain) == nil {
		isObserved = uncertain.Assumed == nil && uncertain.Unknown == nil
	}
	if isObserved {
		f.Certainty = Observed
		return decodeStrictly(data, &f.Value)
	}
	if err := decodeStrictly(data, &uncertain); err != nil {
		return err
	}

	switch {
	case uncertain.Unknown == nil:
		f.Certainty = Assumed
		f.Reason.Message = uncertain.Assumption
		return decodeStrictly(uncertain.Assumed, &f.Value)
	case uncertain.Assumed == nil:
		return decodeStrictly(uncertain.Unknown, &f.Reason)
	default:
		return errors.New("a fact cannot be both assumed and unknown")
	}
}

// configJSON holds the input of [ParseConfig].
type configJSON struct {
	File    string           `json:"file"`
	Version *release.Release `json:"kafkaVersion"`

	// Bytes replaces Text if the file is not valid UTF-8, which a JSON string cannot hold.
	Text  string `json:"text,omitempty"`
	Bytes []byte `json:"bytes,omitempty"`

	Overrides   []propertyJSON        `json:"overrides,omitempty"`
	References  map[string]lookupJSON `json:"references,omitempty"`
	UnknownKeys []string              `json:"unknownKeys,omitempty"`
	User        string                `json:"user,omitempty"`
	Shared      bool                  `json:"shared,omitempty"`
}

type propertyJSON struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

type lookupJSON struct {
	Value string `json:"value,omitempty"`
	Error string `json:"error,omitempty"`
	Hint  string `json:"hint,omitempty"`
}

// MarshalJSON encodes what is needed to parse the configuration again, including secrets.
func (c *Config) MarshalJSON() ([]byte, error) {
	encoded := configJSON{
		File:        c.Node.File,
		Version:     &c.Node.Release,
		References:  map[string]lookupJSON{},
		UnknownKeys: c.options.Unknown,
		User:        c.options.User,
		Shared:      c.options.Shared,
	}
	if utf8.Valid(c.Text) {
		encoded.Text = string(c.Text)
	} else {
		encoded.Bytes = c.Text
	}

	for _, override := range c.Overrides {
		encoded.Overrides = append(encoded.Overrides, propertyJSON(override))
	}
	for reference, lookup := range c.Lookups {
		encoded.References[reference] = lookupJSON(lookup)
	}
	return json.Marshal(encoded)
}

// UnmarshalJSON parses the configuration without reading any file or environment variable.
// The paths in the result refer to the machine on which the facts were collected, so the
// result must not be passed to [Collect].
func (c *Config) UnmarshalJSON(data []byte) error {
	var encoded configJSON
	if err := decodeStrictly(data, &encoded); err != nil {
		return err
	}
	if encoded.Version == nil {
		return fmt.Errorf("configuration %q has no kafkaVersion", encoded.File)
	}

	options := config.Options{
		File:    encoded.File,
		Release: *encoded.Version,
		Unknown: encoded.UnknownKeys,
		User:    encoded.User,
		Shared:  encoded.Shared,
		Lookups: map[string]config.Lookup{},
		ReadFile: func(name string) ([]byte, error) {
			return nil, &fs.PathError{Op: "open", Path: name, Err: errors.New("the file was not collected")}
		},
	}
	for _, override := range encoded.Overrides {
		options.Overrides = append(options.Overrides, config.Property(override))
	}
	for reference, lookup := range encoded.References {
		options.Lookups[reference] = config.Lookup(lookup)
	}

	*c = *ParseConfig(append(encoded.Bytes, encoded.Text...), options)
	return nil
}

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
