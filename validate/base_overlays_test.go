package validate_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate"
)

func TestChangedOverlayIsNotChecked(t *testing.T) {
	const overlay = "services: {kafka: {volumes: ['/old:/var/lib/kafka/data']}}"
	for _, test := range []struct {
		name, text string
		want       int
	}{
		{"compose.prod.yaml", overlay, 1},
		{"prod/storage.yaml", overlay, 1},
		{"compose.prod.yaml", "name: old", 1},
		{"all.yaml", "name: old\ninclude: [compose.yaml]", 1},
		{"all/all.yaml", "name: old\ninclude: [{path: ../compose.yaml}]", 1},
		{"compose.override.yaml", overlay, 0},
		{"compose.prod.yaml", "services: {app: {image: old}}", 0},
		{"compose.prod.yaml", "services: {kafka: {restart: always}}", 0},
	} {
		report := checkFiles(t, []exampleFile{
			{"base/compose.yaml", composeCluster["compose.yaml"]},
			{"compose.yaml", composeCluster["compose.yaml"]},
			{"base/" + test.name, test.text},
			{test.name, strings.ReplaceAll(test.text, "old", "new")},
		}, validate.Options{})
		if len(report.NotChecked) != test.want {
			t.Errorf("%s with %q: got %v, want %d entries", test.name, test.text, report.NotChecked, test.want)
		}
	}
}
