// This file defines the JSON form of facts, in which 'kraftctl backup' transfers them to
// another machine.

package facts

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// decodeStrictly rejects unknown keys. A fact that is silently dropped could turn a
// problem into a passed check.
func decodeStrictly(data []byte, value any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(value); err != nil {
		return err
	}
	if trailing := data[decoder.InputOffset():]; len(bytes.TrimSpace(trailing)) > 0 {
		return errors.New("unexpected data after the JSON value")
	}
	return nil
}

// UnmarshalJSON decodes untrusted input. It validates only the facts that a [ondisk.Backup] has, so
// the caller must discard the others.
func (c *Cluster) UnmarshalJSON(data []byte) error {
	type fields Cluster // has no UnmarshalJSON method
	var decoded Cluster
	if err := decodeStrictly(data, (*fields)(&decoded)); err != nil {
		return err
	}

	for i, node := range decoded.Nodes {
		if err := validateNode(node); err != nil {
			return fmt.Errorf("nodes[%d]: %w", i, err)
		}
		// The layout of such a node does not name its directories.
		if node.MayHaveOtherDirectories && len(node.Directories) > 0 {
			node.useDirectories()
		}
	}
	*c = decoded
	return nil
}

// validateNode returns an error if a decoded node lacks a value that the checks
// dereference.
func validateNode(node *Node) error {
	if node == nil || node.KnownSettings() == nil {
		return errors.New("config is missing")
	}
	if slices.Contains(node.Directories, nil) {
		return errors.New("directories must not contain null")
	}

	for _, dir := range node.Directories {
		if dir.Contents.Known() && dir.Contents.Value == nil {
			return fmt.Errorf("the contents of directory %q must not be null", dir.Path)
		}
	}
	return nil
}

// UnmarshalJSON decodes untrusted input.
func (l *ReplicaList) UnmarshalJSON(data []byte) error {
	var replicas []Replica
	if err := decodeStrictly(data, &replicas); err != nil {
		return err
	}

	previousName := ""
	for i := range replicas {
		if err := checkReplica(&replicas[i], previousName); err != nil {
			return err
		}
		previousName = replicas[i].Name
	}
	*l = NewReplicaList(replicas...)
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

	if isObservedJSON(data) {
		f.Certainty = Observed
		return decodeStrictly(data, &f.Value)
	}

	var uncertain uncertainFactJSON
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

// isObservedJSON reports whether data is a plain value rather than an [uncertainFactJSON].
func isObservedJSON(data []byte) bool {
	var uncertain uncertainFactJSON
	if err := json.Unmarshal(data, &uncertain); err != nil {
		return true // for example, a number or a list
	}
	return uncertain.Assumed == nil && uncertain.Unknown == nil
}
