package validate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
)

// Edits of imageService, as pairs of old and new text.
var (
	dynamicQuorumEdits = []string{"VOTERS: 1@", "BOOTSTRAP_SERVERS: "}
	controllerEdits    = []string{"broker,", "", "PLAINTEXT://:9092,", "", "KAFKA_ADVERTISED", "#"}
	advertisingEdits   = []string{
		"broker,", "", "PLAINTEXT://:9092,", "", "PLAINTEXT://kafka:9092", "CONTROLLER://kafka:9093",
	}
	derivingEdits = []string{",controller", "", "KAFKA_LISTENERS", "#", "KAFKA_NODE_ID: 1", "KAFKA_NODE_ID: 2"}
)

func withVariable(edits []string, variable string) []string {
	return slices.Concat(edits, []string{"#END", "      " + variable})
}

// exitSeverity returns the highest severity of container-exits for imageService with another image
// and edits, or "" if there is no such finding.
func exitSeverity(t *testing.T, image string, edits []string) string {
	t.Helper()
	service := strings.NewReplacer(slices.Concat(edits, []string{"apache/kafka:4.3.1", image})...).Replace(imageService)
	files := []exampleFile{{Name: "compose.yaml", Text: service}}
	report := checkFiles(t, files, validate.Options{Release: release.Newest(), Partial: true})

	severity := ""
	for _, f := range report.Findings {
		if f.Rule == deployed.ContainerExits && severity != finding.Error.String() {
			severity = f.Severity.String()
		}
	}
	return severity
}

func TestStartScriptsByVersion(t *testing.T) {
	next := "apache/kafka:" + release.Next().String() + ".0"
	joining := withVariable(dynamicQuorumEdits, "IS_DYNAMIC_QUORUM: 'True'")
	standalone := withVariable(dynamicQuorumEdits, "STORAGE_FORMAT_ARGS: --standalone")

	tests := []struct {
		image string
		edits []string
		want  string
	}{
		{"confluentinc/cp-kafka:8.3.4", joining, "error"},
		{"confluentinc/cp-kafka:8.4.0", joining, ""},
		{"confluentinc/cp-server:8.4.2", joining, ""},
		{"confluentinc/cp-kafka:latest", joining, ""},
		{"confluentinc/cp-kafka:8.4.2", dynamicQuorumEdits, "error"},
		{"confluentinc/cp-kafka:8.4.2", withVariable(dynamicQuorumEdits, "IS_DYNAMIC_QUORUM: 'false'"), "error"},
		{"confluentinc/cp-kafka:8.4.2", withVariable(nil, "IS_DYNAMIC_QUORUM: 'false'"), ""},
		{"confluentinc/cp-kafka:8.4.2", withVariable(nil, "IS_DYNAMIC_QUORUM: 'yes'"), "error"},
		{"confluentinc/cp-kafka:9.0.0", dynamicQuorumEdits, "warning"},
		{"confluentinc/cp-kafka:9.0.0", withVariable(nil, "KAFKA_PORT: '9092'"), "warning"},

		{"apache/kafka:4.4.0", joining, "error"},
		{"apache/kafka:4.4.0", standalone, "error"},
		{"apache/kafka:4.4.0", advertisingEdits, "error"},
		{"apache/kafka:latest", dynamicQuorumEdits, "error"},
		{"apache/kafka:latest", standalone, ""},
		{next, standalone, ""},
		{next, advertisingEdits, ""},
		{next, dynamicQuorumEdits, "warning"},
	}
	for _, test := range tests {
		if got := exitSeverity(t, test.image, test.edits); got != test.want {
			t.Errorf("%s with %q: container-exits is %q, want %q", test.image, test.edits, got, test.want)
		}
	}
}

// TestDefectsOfConfluentTags checks every tag up to the one after each fix.
func TestDefectsOfConfluentTags(t *testing.T) {
	tests := []struct {
		image     string
		edits     []string
		firstGood map[string]int // the first patch release without the defect, by line
	}{
		{"cp-kafka", controllerEdits, map[string]int{"8.1": 0, "8.2": 6, "8.3": 4, "8.4": 2}},
		{"cp-server", controllerEdits, map[string]int{"8.2": 0, "8.3": 0, "8.4": 0}},
		{"cp-kafka", derivingEdits, map[string]int{"8.0": 0, "8.1": 5, "8.2": 3, "8.3": 1, "8.4": 0}},
		{"cp-server", derivingEdits, map[string]int{"8.0": 0, "8.1": 5, "8.2": 3, "8.3": 1, "8.4": 0}},
	}
	for _, test := range tests {
		for line, firstGood := range test.firstGood {
			for patch := range firstGood + 2 {
				image := fmt.Sprintf("confluentinc/%s:%s.%d", test.image, line, patch)
				exits := exitSeverity(t, image, test.edits) == "error"
				if want := patch < firstGood; exits != want {
					t.Errorf("%s with %q: the container exits: %t, want %t", image, test.edits, exits, want)
				}
			}
		}
	}
}
