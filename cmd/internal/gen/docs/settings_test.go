package main

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// settingsSchemaPage is the path of the JSON Schema that editors use for the settings file.
const settingsSchemaPage = "json/settings.schema.json"

// object is a JSON object.
type object = map[string]any

// addSettingsSchema adds the schema of the file that [validate.ParseSettings] reads.
func addSettingsSchema(pages map[string][]byte) error {
	severities := []any{"off", false} // YAML 1.1 reads an unquoted off as false
	for severity := finding.Info; severity <= finding.Error; severity++ {
		severities = append(severities, severity.String())
	}

	severityByRule := object{}
	slugs := []string{"*"}
	for _, rule := range rules.All() {
		severityByRule[rule.Slug] = object{"description": rule.What, "enum": severities}
		slugs = append(slugs, rule.Slug)
	}
	slugs = append(slugs, validate.NotCheckedRule)

	ignoreEntry := closedObject(object{
		"rule":   object{"description": "the rule whose findings are accepted; * for all", "enum": slugs},
		"path":   object{"description": "a directory or pattern at any depth; by default, all files", "type": "string"},
		"file":   object{"description": "exactly one file, relative to the settings file", "type": "string"},
		"reason": object{"description": "why they are accepted", "type": "string"},
	})
	ignoreEntry["required"] = []string{"rule"}
	ignoreEntry["not"] = object{"required": []string{"path", "file"}}

	schema := closedObject(object{
		"kafka-version": object{
			"description": `the Kafka release of the nodes, such as "3.9"`,
			"type":        []string{"string", "number"},
		},
		"strimzi-version": object{
			"description": "the version of the Strimzi operator, such as 0.45.1",
			"type":        "string",
		},
		"profile": object{
			"description": "which rules apply",
			"enum":        []model.Profile{model.DefaultProfile, model.Production},
		},
		"severities": closedObject(severityByRule),
		"fail-on-unchecked": object{
			"description": "fail if a KRaft node was not checked", "type": "boolean", "default": true,
		},
		"ignore": object{"type": "array", "items": ignoreEntry},
	})
	schema["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	schema["title"] = "Settings of kraftctl validate: " + validate.SettingsName

	data, err := json.MarshalIndent(schema, "", "  ")
	if err != nil {
		return err
	}
	pages[settingsSchemaPage] = append(data, '\n')
	return nil
}

// closedObject returns the schema of an object that allows only the given properties.
func closedObject(properties object) object {
	return object{"type": "object", "additionalProperties": false, "properties": properties}
}

// compileSettingsSchema returns the generated schema in a form that can validate settings.
func compileSettingsSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()
	pages := map[string][]byte{}
	if err := addSettingsSchema(pages); err != nil {
		t.Fatal(err)
	}
	parsed, err := jsonschema.UnmarshalJSON(bytes.NewReader(pages[settingsSchemaPage]))
	if err != nil {
		t.Fatal(err)
	}

	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("schema", parsed); err != nil {
		t.Fatal(err)
	}
	schema, err := compiler.Compile("schema")
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

// TestSettingsSchema checks that the schema and kraftctl object to the same settings.
func TestSettingsSchema(t *testing.T) {
	schema := compileSettingsSchema(t)
	tests := []struct {
		name    string
		text    string
		wantErr bool
	}{
		{
			name: "profile and severities",
			text: "kafka-version: \"3.9\"\nprofile: production\n" +
				"severities: {rack-unbalanced: warning, foreign-key: off}",
		},
		{
			name: "unquoted version and ignore entry",
			text: "kafka-version: 4.1\nignore:\n  - {rule: '*', path: dev/*, reason: thrown away every night}",
		},
		{name: "unknown key", text: "severity: {rack-unbalanced: warning}", wantErr: true},
		{name: "unknown severity", text: "severities: {rack-unbalanced: bad}", wantErr: true},
		{name: "severity of an unknown rule", text: "severities: {rack-balanced: warning}", wantErr: true},
		{name: "ignore entry with an unknown rule", text: "ignore: [{rule: nonsense-altogether}]", wantErr: true},
		{name: "ignore entry for one file", text: "ignore: [{rule: not-checked, file: a.yaml}]"},
		{name: "path and file", text: "ignore: [{rule: not-checked, path: dev, file: a.yaml}]", wantErr: true},
		{name: "ignore entry without a rule", text: "ignore: [{path: dev/*}]", wantErr: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var settings any
			if err := yaml.Unmarshal([]byte(test.text), &settings); err != nil {
				t.Fatal(err)
			}
			if err := schema.Validate(settings); (err != nil) != test.wantErr {
				t.Errorf("schema.Validate(%q) = %v, want error: %t", test.text, err, test.wantErr)
			}

			parsed, err := validate.ParseSettings([]byte(test.text))
			unknown := slices.Concat(parsed.UnknownRules(finding.Error))
			if (err != nil || len(unknown) > 0) != test.wantErr {
				t.Errorf("ParseSettings(%q) = %v with the unknown rules %q, want an objection: %t",
					test.text, err, unknown, test.wantErr)
			}
		})
	}
}
