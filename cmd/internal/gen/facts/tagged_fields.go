package main

// This file lists the tagged fields of our schemas in the format of KafkaFacts.java.

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
)

// schemaField is the part of a field in kraft/metadata/schema that concerns tags.
type schemaField struct {
	Name   string        `json:"name"`
	Since  int           `json:"since"`
	Tag    *int          `json:"tag"`
	Fields []schemaField `json:"fields"`
}

// taggedFields returns a fact for each tagged field in each version of the schemas in dir.
func taggedFields(dir fs.FS) ([]string, error) {
	names, err := fs.Glob(dir, "*.json")
	if err != nil {
		return nil, err
	}

	var lines []string
	for _, name := range names {
		data, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		var schema struct {
			Name     string        `json:"name"`
			Releases []string      `json:"releases"` // one for each version
			Fields   []schemaField `json:"fields"`
		}
		if err := json.Unmarshal(data, &schema); err != nil {
			return nil, fmt.Errorf("schema %s: %w", name, err)
		}

		for version := range schema.Releases {
			prefix := fmt.Sprintf("record %s version %d field ", schema.Name, version)
			lines = appendTaggedFields(lines, prefix, version, schema.Fields)
		}
	}
	return lines, nil
}

// appendTaggedFields appends the facts about fields and their structures in one version.
func appendTaggedFields(lines []string, prefix string, version int, fields []schemaField) []string {
	for _, field := range fields {
		if version < field.Since {
			continue
		}
		path := prefix + strings.ToLower(field.Name)
		if field.Tag != nil {
			lines = append(lines, fmt.Sprintf("%s tag %d", path, *field.Tag))
		}
		lines = appendTaggedFields(lines, path+".", version, field.Fields)
	}
	return lines
}
