package facts

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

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

// propertyJSON mirrors [config.Property].
type propertyJSON struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// lookupJSON mirrors [config.Lookup], the result of resolving a config provider reference.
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
		UnknownKeys: c.ParseOptions.Unknown,
		User:        c.ParseOptions.User,
		Shared:      c.ParseOptions.Shared,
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
// result must not be passed to [collect.Collect].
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
		Replay: func(reference string) (config.Lookup, bool) {
			lookup, found := encoded.References[reference]
			return config.Lookup(lookup), found
		},
		ReadFile: func(name string) ([]byte, error) {
			return nil, &fs.PathError{Op: "open", Path: name, Err: errors.New("the file was not collected")}
		},
	}
	for _, override := range encoded.Overrides {
		options.Overrides = append(options.Overrides, config.Property(override))
	}

	// MarshalJSON sets only one of Bytes and Text.
	content := encoded.Bytes
	if encoded.Text != "" {
		content = []byte(encoded.Text)
	}
	*c = *ParseConfig(content, options)
	return nil
}
