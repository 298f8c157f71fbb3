package export_test

import (
	"encoding/json"
	"errors"
	"io"
	"math"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/export"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

// writers maps the name of each output form to the function that writes it.
var writers = map[string]func(io.Writer, *image.Image, export.Options) error{
	"yaml": export.WriteYAML,
	"json": export.WriteJSON,
	"commands": func(w io.Writer, img *image.Image, opts export.Options) error {
		_, err := export.WriteCommands(w, img, opts)
		return err
	},
}

// render returns the export of img in one of the forms in writers.
func render(t testing.TB, form string, img *image.Image, opts export.Options) string {
	t.Helper()
	var out strings.Builder
	if err := writers[form](&out, img, opts); err != nil {
		t.Fatalf("writing %s: %v", form, err)
	}
	return out.String()
}

// Indexes of the documents in an export.
const (
	headerIndex      = 0 // describes the source
	firstObjectIndex = 1
)

// asYAML exports img as YAML and returns the decoded documents.
func asYAML(t testing.TB, img *image.Image, opts export.Options) []any {
	t.Helper()
	decoder := yaml.NewDecoder(strings.NewReader(render(t, "yaml", img, opts)))

	var docs []any
	for {
		var doc any
		err := decoder.Decode(&doc)
		if errors.Is(err, io.EOF) {
			return docs
		}
		if err != nil {
			t.Fatal(err)
		}
		docs = append(docs, doc)
	}
}

// asJSON exports img as JSON and returns the decoded items.
func asJSON(t testing.TB, img *image.Image, opts export.Options) []any {
	t.Helper()
	var list struct {
		APIVersion string
		Kind       string
		Items      []any
	}
	if err := json.Unmarshal([]byte(render(t, "json", img, opts)), &list); err != nil {
		t.Fatal(err)
	}
	if list.APIVersion != export.APIVersion {
		t.Fatalf("apiVersion = %q, want %q", list.APIVersion, export.APIVersion)
	}
	if list.Kind != "List" {
		t.Fatalf("kind = %q, want List", list.Kind)
	}
	return list.Items
}

// field returns the value at a path of keys in a decoded document.
func field(doc any, keys ...string) any {
	for _, key := range keys {
		doc = doc.(map[string]any)[key]
	}
	return doc
}

// normalizeNumbers converts the integers in v to float64, the type of all JSON numbers.
func normalizeNumbers(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			v[key] = normalizeNumbers(value)
		}
	case []any:
		for i := range v {
			v[i] = normalizeNumbers(v[i])
		}
	case int:
		return float64(v)
	}
	return v
}

// checkFormsAgree checks that YAML and JSON decode to the same documents.
func checkFormsAgree(t *testing.T, img *image.Image, opts export.Options) {
	t.Helper()
	fromYAML := normalizeNumbers(asYAML(t, img, opts))
	fromJSON := normalizeNumbers(asJSON(t, img, opts))
	if !reflect.DeepEqual(fromYAML, fromJSON) {
		t.Errorf("YAML decodes to\n%v\nbut JSON to\n%v", fromYAML, fromJSON)
	}
}

// Arbitrary names and values survive both YAML and JSON unchanged.
func TestFormsRoundTrip(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		name := nameGenerator().Draw(rt, "name")
		key := nameGenerator().Draw(rt, "key")
		value := nameGenerator().Draw(rt, "value")

		s := newState()
		s.addTopic("t", [][]int32{{1, 2}, {2}}, key, value)
		s.setConfigs(image.GroupConfig, name, "k", value)
		if name != "" { // An empty name would select the default user.
			s.setQuota("producer_byte_rate", rapid.Float64Range(0, 1e18).Draw(rt, "rate"), "user", name)
		}
		// The ACL reuses the value as its principal and the key as its host.
		s.addACL(topicResource, literal, name, value, key, opRead, allow)
		s.addUser(name, image.ScramSHA256)
		s.addToken(name)

		opts := export.Options{Kinds: allKinds, ShowSecrets: true, Origin: name, Tool: value}
		docs := asYAML(t, s.Image, opts)
		items := asJSON(t, s.Image, opts)
		if !reflect.DeepEqual(normalizeNumbers(docs), normalizeNumbers(items)) {
			rt.Fatalf("YAML decodes to\n%v\nbut JSON to\n%v", docs, items)
		}

		// The topic is the first object after the header, and the ACL is the last.
		if got := field(docs[firstObjectIndex], "spec", "configs", key); got != value {
			rt.Fatalf("topic config %q = %q, want %q", key, got, value)
		}
		acl := field(docs[len(docs)-1], "spec")
		wantACL := map[string]string{"resourceName": name, "principal": value, "host": key}
		for aclField, want := range wantACL {
			if got := field(acl, aclField); got != want {
				rt.Fatalf("%s of the ACL = %q, want %q", aclField, got, want)
			}
		}
	})
}

func TestHardNamesRoundTrip(t *testing.T) {
	opts := export.Options{Kinds: allKinds}
	for _, name := range hardNames {
		t.Run(strconv.QuoteToASCII(name), func(t *testing.T) {
			s := newState()
			s.addUser(name, image.ScramSHA512)
			docsByForm := map[string][]any{"YAML": asYAML(t, s.Image, opts), "JSON": asJSON(t, s.Image, opts)}
			for form, docs := range docsByForm {
				if got := field(docs[firstObjectIndex], "metadata", "name"); got != name {
					t.Errorf("%s: user name = %q, want %q", form, got, name)
				}
			}
		})
	}
}

// Strings that some YAML parsers mistake for other types are quoted, and both forms replace
// invalid UTF-8 in the same way.
func TestAmbiguousValuesAreQuoted(t *testing.T) {
	s := newState()
	s.setConfigs(image.GroupConfig, "g",
		"=", "\ta\n\tb",
		"b", "\xff",
		"c", "yes",
		"d", "1:30",
		"e", "1e3",
	)
	s.setQuota("producer_byte_rate", 1e6, "user", "u")
	s.setQuota("consumer_byte_rate", math.NaN(), "user", "u")
	opts := export.Options{Kinds: allKinds, ShowSecrets: true}

	checkContains(t, render(t, "yaml", s.Image, opts),
		`    "=": "\ta\n\tb"`,
		"    b: \uFFFD",
		`    c: "yes"`,
		`    d: "1:30"`,
		`    e: "1e3"`,
		"    producer_byte_rate: 1000000\n",
		"    consumer_byte_rate: NaN\n",
	)
	checkContains(t, render(t, "json", s.Image, opts),
		`"b":"\ufffd"`,
		`"consumer_byte_rate":"NaN","producer_byte_rate":1000000`,
	)
}

func TestLargeExportHasOneDocumentPerObject(t *testing.T) {
	const acls = 2000
	s := newState()
	for i := range acls {
		s.addACL(topicResource, literal, "topic-"+strconv.Itoa(i), "User:a", "*", opRead, allow)
	}

	opts := export.Options{Kinds: allKinds}
	if got := len(asYAML(t, s.Image, opts)); got != 1+acls {
		t.Fatalf("got %d documents, want a header and %d ACLs", got, acls)
	}
	checkFormsAgree(t, s.Image, opts)
}

func TestYAMLHidesSecretsByDefault(t *testing.T) {
	opts := export.Options{Kinds: allKinds, Origin: "dir", Tool: "kraftctl 1.0", DamagedParts: 2}
	got := render(t, "yaml", richState().Image, opts)
	golden.Check(t, "rich.yaml", got)
	checkOmits(t, got, "sesame", "salt")
}

func TestYAMLShowsSecretsOnRequest(t *testing.T) {
	opts := export.Options{Kinds: []export.Kind{export.KindConfig, export.KindUser}, ShowSecrets: true}
	got := render(t, "yaml", richState().Image, opts)
	checkContains(t, got, "    ssl.keystore.password: sesame\n", "    salt: c2FsdHNhbHQ=\n")
	checkOmits(t, got, "kind: Topic", "hiddenConfigs")
}

// A partition that is being reassigned is exported with its target replicas.
func TestOngoingReassignmentUsesTargetReplicas(t *testing.T) {
	s := newState()
	id := metadata.UUID{1}
	s.apply(&metadata.TopicRecord{Name: "t", TopicId: id})
	adding := []int32{3, 4}
	removing := []int32{1, 2}
	s.addReassigningPartition(id, 0, []int32{3, 4, 1, 2}, adding, removing)

	checkContains(t, render(t, "yaml", s.Image, export.Options{Kinds: allKinds}),
		"  replicationFactor: 2\n",
		"  - {partition: 0, replicas: [3, 4, 1, 2], adding: [3, 4], removing: [1, 2]}\n",
	)
	script, _ := exportScript(t, s, export.Options{})
	checkContains(t, script, "--replica-assignment 3:4\n", `# topic "t" was being reassigned`)
}

// Kafka reports the old replication factor until a reassignment has added its replicas.
func TestReplicationFactorExcludesAddedReplicas(t *testing.T) {
	s := newState()
	id := metadata.UUID{1}
	s.apply(&metadata.TopicRecord{Name: "t", TopicId: id})
	s.addReassigningPartition(id, 0, []int32{1, 2, 3}, []int32{3}, nil)

	checkContains(t, render(t, "yaml", s.Image, export.Options{Kinds: allKinds}), "  replicationFactor: 2\n")
}

var errDiskFull = errors.New("disk full")

// failingWriter fails every write with errDiskFull.
type failingWriter struct{}

func (failingWriter) Write([]byte) (int, error) { return 0, errDiskFull }

func TestWriteErrorsAreReturned(t *testing.T) {
	for form, write := range writers {
		t.Run(form, func(t *testing.T) {
			err := write(failingWriter{}, richState().Image, export.Options{Kinds: allKinds})
			if !errors.Is(err, errDiskFull) {
				t.Errorf("writing to a full disk: error = %v, want %v", err, errDiskFull)
			}
		})
	}
}
