package main

// This file parses the JSON that KafkaFacts.java extracts from a Kafka jar.

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// facts is the output of KafkaFacts.java for one Kafka version.
type facts struct {
	Version string          `json:"version"`
	Commit  string          `json:"commit"`
	Keys    map[string]*key `json:"keys"`
	// Facts has one line for each metadata version, feature level, record type, tagged field
	// and topic or group configuration, such as "feature kraft.version 1".
	Facts []string `json:"facts"`

	release release.Release // the release line of Version
}

// key is the definition of a configuration key, as KafkaFacts.java prints it.
type key struct {
	Order     int      `json:"def_order"` // the position in the release's ConfigDef
	Type      string   `json:"type"`
	Required  bool     `json:"required"`
	Default   *string  `json:"default"`
	Internal  bool     `json:"internal"`
	Mode      string   `json:"dynamic_update_mode"`
	Topic     []string `json:"topic_configs"` // the corresponding topic configurations
	Validator struct {
		Class        string   `json:"class"`
		Text         string   `json:"text"`
		Min          string   `json:"min"`
		Max          string   `json:"max"`
		Values       []string `json:"values"`
		EmptyAllowed *bool    `json:"empty_allowed"`
	} `json:"validator"`

	row release.ConfigKey // the result of translate, which readFacts stores
}

// readFacts parses the output of KafkaFacts.java and translates its keys.
func readFacts(in io.Reader) (*facts, error) {
	var f facts
	if err := json.NewDecoder(in).Decode(&f); err != nil {
		return nil, fmt.Errorf("cannot read the output of KafkaFacts.java: %w", err)
	}

	for name, k := range f.Keys {
		row, err := k.translate(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		k.row = row
	}

	r, err := release.Parse(f.Version)
	if err != nil {
		return nil, err
	}
	f.release = r
	return &f, nil
}

// validators maps Kafka's validators to checks. A validator matches by the suffix of its
// class name and, for lambdas, by the prefix of its description.
var validators = []struct {
	class, text string
	check       release.ConfigCheck
}{
	{class: "$Range", check: release.CheckRange},
	{class: "$CaseInsensitiveValidString", check: release.CheckValidStringFold},
	{class: "$ValidString", check: release.CheckValidString},
	{class: "$ValidList", check: release.CheckValidList},
	{class: "$NonEmptyString", check: release.CheckNonEmpty},
	{class: "$NonNullValidator", check: release.CheckNonNull},
	{class: "$ControllerQuorumVotersValidator", check: release.CheckVoters},
	{class: "$ControllerQuorumBootstrapServersValidator", check: release.CheckBootstrap},
	{class: ".MetadataVersionValidator", check: release.CheckMetadataVersion},
	{class: ".CompressionType$1$1", check: release.CheckGzipLevel},
	{class: "$LambdaValidator", text: "[1,...,9] or -1", check: release.CheckGzipLevel},
	{class: "$LambdaValidator", text: "The default value of -1 means", check: release.CheckPoolSize},
}

// updateModes maps Kafka's names of the update modes to their constants.
var updateModes = map[string]release.UpdateMode{
	"read-only":    release.ReadOnly,
	"per-broker":   release.PerBroker,
	"cluster-wide": release.ClusterWide,
}

// translate returns the definition in the form that package release uses.
func (k *key) translate(name string) (release.ConfigKey, error) {
	configType, err := parseType(k.Type)
	if err != nil {
		return release.ConfigKey{}, err
	}
	mode, ok := updateModes[k.Mode]
	if !ok {
		return release.ConfigKey{}, fmt.Errorf("unknown update mode %q", k.Mode)
	}
	validator := &k.Validator
	check, err := parseValidator(validator.Class, validator.Text)
	if err != nil {
		return release.ConfigKey{}, err
	}

	row := release.ConfigKey{
		Name:     name,
		Type:     configType,
		Check:    check,
		Min:      validator.Min,
		Max:      validator.Max,
		Values:   strings.Join(validator.Values, ", "),
		Internal: k.Internal,
		Mode:     mode,
		Topic:    strings.Join(k.Topic, " "),
	}
	switch {
	case k.Required:
		row.Kind = release.DefaultRequired
	case k.Default == nil:
		row.Kind = release.DefaultNull
	default:
		row.Default = *k.Default
	}

	// This validator lists its values only in its description, between brackets.
	if check == release.CheckMetadataVersion {
		row.Values = strings.Trim(validator.Text, "[]")
	}
	// Since KIP-1161 (Kafka 4.2), ValidList has empty_allowed and is a different check.
	if validator.EmptyAllowed != nil {
		row.Check = release.CheckDistinctList
		row.EmptyAllowed = *validator.EmptyAllowed
	}
	return row, nil
}

// parseType returns the type with Kafka's name, such as "INT".
func parseType(name string) (release.ConfigType, error) {
	for t := release.TypeString; t <= release.TypeClass; t++ {
		if t.String() == name {
			return t, nil
		}
	}
	return 0, fmt.Errorf("unknown type %q", name)
}

// parseValidator returns the check for a validator. An empty class means no validator.
func parseValidator(class, description string) (release.ConfigCheck, error) {
	if class == "" {
		return release.CheckNone, nil
	}
	for _, v := range validators {
		if strings.HasSuffix(class, v.class) && strings.HasPrefix(description, v.text) {
			return v.check, nil
		}
	}
	return release.CheckNone, fmt.Errorf("unknown validator %s: %s", class, description)
}
