package facts

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestFactSurvivesJSONRoundTrip(t *testing.T) {
	tests := []struct {
		name string
		fact Fact[bool]
		json string
	}{
		{name: "observed", fact: Observe(false), json: `false`},
		{name: "assumed", fact: Assume(true, "a"), json: `{"assumed":true,"assumption":"a"}`},
		{name: "unknown", fact: NotKnown[bool](Reason{Cause: NoAnswer}), json: `{"unknown":{"cause":"no-answer"}}`},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			encoded, err := json.Marshal(test.fact)
			if err != nil {
				t.Fatalf("Marshal(%+v) failed: %v", test.fact, err)
			}
			if string(encoded) != test.json {
				t.Errorf("Marshal(%+v) = %s, want %s", test.fact, encoded, test.json)
			}

			var decoded Fact[bool]
			if err := json.Unmarshal([]byte(test.json), &decoded); err != nil {
				t.Fatalf("Unmarshal(%s) failed: %v", test.json, err)
			}
			if !reflect.DeepEqual(decoded, test.fact) {
				t.Errorf("Unmarshal(%s) = %+v, want %+v", test.json, decoded, test.fact)
			}
		})
	}
}

func TestInvalidClusterJSONIsRejected(t *testing.T) {
	nodeWith := func(field string) string { return `{"nodes":[{"config":{"kafkaVersion":"4.3"},` + field + `}]}` }
	tests := []struct {
		name string
		json string
	}{
		{name: "misspelled key", json: `{"nodse":[]}`},
		{name: "null node", json: `{"nodes":[null]}`},
		{name: "unknown config", json: `{"nodes":[{"config":{"unknown":{}}}]}`},
		{name: "config without a version", json: `{"nodes":[{"config":{}}]}`},
		{name: "unsupported version", json: `{"kafkaVersion":"0.8"}`},
		{name: "both assumed and unknown", json: `{"kafkaVersion":{"assumed":"4.3","unknown":{}}}`},
		{name: "null directory", json: nodeWith(`"directories":[null]`)},
		{name: "null replica", json: nodeWith(`"directories":[{"contents":{"replicas":[null]}}]`)},
		{name: "metadata", json: nodeWith(`"metadataLog":{"state":{}}`)},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if err := json.Unmarshal([]byte(test.json), new(Cluster)); err == nil {
				t.Errorf("Unmarshal(%s) succeeded, want an error", test.json)
			}
		})
	}
}
