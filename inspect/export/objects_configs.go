package export

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file builds the documents for dynamic configurations.

// configs holds the dynamic configuration of a topic or another resource.
type configs struct {
	// Configs may be shared with the image and must not be modified.
	Configs map[string]string `json:"configs"`
	// Hidden lists the sorted keys that were omitted from Configs because their values
	// are secret.
	Hidden []string `json:"hiddenConfigs,omitempty"`
}

// configsOf returns the configuration of r. It hides sensitive values unless
// opts.ShowSecrets is set.
func configsOf(img *image.Image, r image.Resource, opts *Options) configs {
	all := img.Configs[r]
	c := configs{Configs: all}
	if all == nil {
		c.Configs = map[string]string{}
	}

	// The values of broker loggers are log levels, which are never secret.
	if opts.ShowSecrets || r.Type == image.BrokerLoggerConfig {
		return c
	}

	for key, value := range all {
		if !release.SensitiveValue(key, value) {
			continue
		}

		// Few resources have secrets, so the image's map is copied only when the first
		// key has to be removed.
		if c.Hidden == nil {
			c.Configs = maps.Clone(all)
		}
		delete(c.Configs, key)
		c.Hidden = append(c.Hidden, key)
	}
	slices.Sort(c.Hidden)
	return c
}

// resource is the document for the configuration of a broker, group or other resource.
// The configuration of an existing topic is part of the topic's document instead.
type resource struct {
	header
	Metadata struct {
		Type    string `json:"type"`
		Name    string `json:"name,omitempty"`
		Default bool   `json:"default,omitempty"` // applies to all resources of the type
	} `json:"metadata"`
	Spec configs `json:"spec"`
}

// visitResources yields the configured resources, except for existing topics.
func visitResources(img *image.Image, opts *Options, yield func(object)) {
	var list []image.Resource
	for r := range img.Configs {
		isExportedWithTopic := r.Type == image.TopicConfig && img.Topics.ByName(r.Name) != nil
		if !isExportedWithTopic {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, compareResources)

	for _, r := range list {
		doc := &resource{header: newHeader(KindConfig), Spec: configsOf(img, r, opts)}
		doc.Metadata.Type = tree.NameOrNumber(tree.ConfigTypes, r.Type)
		doc.Metadata.Name = r.Name
		doc.Metadata.Default = r.Name == ""
		yield(doc)
	}
}

// compareResources orders resources by type and name. The default of a type, whose name is
// empty, comes first.
func compareResources(a, b image.Resource) int {
	switch {
	case a.Type != b.Type:
		return cmp.Compare(a.Type, b.Type)
	case a.Name == "" || b.Name == "":
		return strings.Compare(a.Name, b.Name)
	default:
		return text.CompareNatural(a.Name, b.Name)
	}
}
