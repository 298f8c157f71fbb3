package bundle

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// textFields returns the paths of all fields of a struct type that can hold text or bytes.
func textFields(t reflect.Type, prefix string) []string {
	var paths []string
	for field := range t.Fields() {
		path := prefix + "." + field.Name
		elem := field.Type
		for elem.Kind() == reflect.Slice && elem.Elem().Kind() != reflect.Uint8 {
			elem = elem.Elem()
		}

		switch {
		case elem == reflect.TypeFor[metadata.Tag]():
			// Unknown tagged fields are always overwritten.
		case elem.Kind() == reflect.String, elem.Kind() == reflect.Slice,
			elem == reflect.TypeFor[metadata.NullString]():
			paths = append(paths, path)
		case elem.Kind() == reflect.Struct:
			paths = append(paths, textFields(elem, path)...)
		}
	}
	return paths
}

// A new schema must not add a field that a bundle copies before anyone has reviewed it.
func TestEveryTextFieldIsClassified(t *testing.T) {
	classified := append(slices.Clone(publicFields), "ConfigRecord.Value")
	var all []string
	for _, typ := range metadata.Types() {
		all = append(all, textFields(reflect.TypeOf(typ.New()).Elem(), typ.Name)...)
		for _, name := range typ.Secrets {
			classified = append(classified, typ.Name+"."+strings.ToUpper(name[:1])+name[1:])
		}
	}
	for _, typ := range metadata.ControlTypes() {
		all = append(all, textFields(reflect.TypeOf(typ.New()).Elem(), typ.Name)...)
	}

	for _, path := range all {
		if !slices.Contains(classified, path) {
			t.Errorf("field %s is unclassified; add it to publicFields or mark it as secret", path)
		}
	}
	for _, path := range classified {
		if !slices.Contains(all, path) {
			t.Errorf("field %s is classified, but does not exist in any record", path)
		}
	}
}

// publicFields lists the fields that contain no secrets, such as names, addresses and
// principals. Check what Kafka stores in a new field before you add it.
var publicFields = []string{
	"RegisterBrokerRecord.EndPoints.Name",
	"RegisterBrokerRecord.EndPoints.Host",
	"RegisterBrokerRecord.Features.Name",
	"RegisterBrokerRecord.Rack",
	"TopicRecord.Name",
	"ConfigRecord.ResourceName",
	"ConfigRecord.Name", // decides whether the value is a secret
	"AccessControlRecord.ResourceName",
	"AccessControlRecord.Principal",
	"AccessControlRecord.Host",
	"DelegationTokenRecord.Owner",
	"DelegationTokenRecord.Requester",
	"DelegationTokenRecord.Renewers",
	"DelegationTokenRecord.TokenId", // names the token; its HMAC, which is its password, is not in the log
	"UserScramCredentialRecord.Name",
	"FeatureLevelRecord.Name",
	"ClientQuotaRecord.Entity.EntityType",
	"ClientQuotaRecord.Entity.EntityName", // a user, client ID or address
	"ClientQuotaRecord.Key",
	"AccessControlEntryRecord.ResourceName",
	"AccessControlEntryRecord.Principal",
	"AccessControlEntryRecord.Host",
	"RemoveUserScramCredentialRecord.Name",
	"BeginTransactionRecord.Name",
	"AbortTransactionRecord.Reason",       // a sentence that the controller writes
	"RemoveDelegationTokenRecord.TokenId", // as above
	"RegisterControllerRecord.EndPoints.Name",
	"RegisterControllerRecord.EndPoints.Host",
	"RegisterControllerRecord.Features.Name",
	"ClearElrRecord.TopicName",
	"VotersRecord.Voters.Endpoints.Name",
	"VotersRecord.Voters.Endpoints.Host",
}

func TestSecretFieldsOfConfigRecord(t *testing.T) {
	const (
		topic       = image.TopicConfig
		broker      = image.BrokerConfig
		unknownType = 99
	)
	tests := []struct {
		resource   int8
		key, value string
		secret     bool // redacted in every bundle
		unknown    bool // redacted only without Options.KeepUnknownConfigs
	}{
		{resource: topic, key: "retention.ms", value: "1000"},
		{resource: broker, key: "ssl.keystore.password", value: "changeit", secret: true},
		{resource: broker, key: "listener.name.internal.scram-sha-256.sasl.jaas.config", value: "x", secret: true},
		{resource: broker, key: "my.plugin.api.key", value: "x", secret: true},
		{resource: broker, key: "opa.bearer", value: "a8d71k", unknown: true},
		{
			resource: broker,
			key:      "my.plugin.url",
			value:    "https://reporter:hunter2@metrics.example.org/in",
			secret:   true,
		},
		{resource: broker, key: "my.plugin.url", value: "https://metrics.example.org/in", unknown: true},
		{resource: broker, key: "my.plugin.options", value: `user=kafka password="hunter2"`, secret: true},
		{
			resource: broker,
			key:      "my.plugin.options",
			value:    `user=kafka password="${file:/etc/kafka/secrets:pw}"`,
			unknown:  true,
		},
		{resource: unknownType, key: "mode", value: "fast", secret: true},
	}

	for _, test := range tests {
		rec := &metadata.ConfigRecord{ResourceType: test.resource, Name: test.key, Value: metadata.Str(test.value)}
		for _, keepUnknown := range []bool{false, true} {
			r := &redactor{keepUnknown: keepUnknown}
			got := len(r.secretFields(rec)) > 0
			want := test.secret || (test.unknown && !keepUnknown)
			if got != want {
				t.Errorf("resource type %d, %s=%s, keepUnknown=%t: redacted = %t, want %t",
					test.resource, test.key, test.value, keepUnknown, got, want)
			}
		}
	}
}

func TestRedactFieldKeepsEmptyValuesAndReferences(t *testing.T) {
	wantByValue := map[metadata.NullString]metadata.NullString{
		{}:                                    {},
		metadata.Str(""):                      metadata.Str(""),
		metadata.Str(Marker):                  metadata.Str(Marker),
		metadata.Str("${file:/etc/pw:key}"):   metadata.Str("${file:/etc/pw:key}"),
		metadata.Str("a${file:/etc/pw:key}b"): metadata.Str(Marker + "${file:/etc/pw:key}" + Marker),
		metadata.Str("hunter2"):               metadata.Str(Marker),
		metadata.Str("${PASSWORD:-hunter2}"):  metadata.Str(Marker),
	}
	for value, want := range wantByValue {
		rec := &metadata.ConfigRecord{Value: value}
		old := redactField(rec, "value")
		if rec.Value != want {
			t.Errorf("redactField changed %v to %v, want %v", value, rec.Value, want)
		}
		if wantChanged := value != want; (old != "") != wantChanged {
			t.Errorf("redactField(%v) returned %q, want a non-empty result: %t", value, old, wantChanged)
		}
	}
}

func TestOverwriteUnknownTagsInNestedStruct(t *testing.T) {
	const original = "a field of tomorrow"
	data := []byte(original)
	rec := &metadata.RegisterBrokerRecord{
		EndPoints: []metadata.BrokerEndpoint{{UnknownTags: []metadata.Tag{{Number: 9, Data: data}}}},
	}

	if changed := overwriteUnknownTags(rec); changed == 0 {
		t.Error("overwriteUnknownTags() = 0, want a positive count")
	}
	const want = "(redacted)(redacted"
	if got := string(rec.EndPoints[0].UnknownTags[0].Data); got != want {
		t.Errorf("tagged field = %q, want %q", got, want)
	}
	if string(data) != original {
		t.Errorf("input buffer = %q, want it to remain %q", data, original)
	}
	if changed := overwriteUnknownTags(rec); changed != 0 {
		t.Errorf("second overwriteUnknownTags() = %d, want 0", changed)
	}
}
