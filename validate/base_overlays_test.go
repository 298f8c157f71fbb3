package validate_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate"
)

// A changed file that affects a node is either compared or listed as not checked.
func TestChangedOverlay(t *testing.T) {
	const overlay = "services: {kafka: {volumes: ['/old:/var/lib/kafka/data']}}"
	for _, test := range []struct {
		name, text         string
		isNew, isWarning   bool
		changes, unchecked int
	}{
		{name: "compose.prod.yaml", text: overlay, changes: 1},
		{name: "compose.prod.yaml", text: overlay, isNew: true, changes: 1, isWarning: true},
		{name: "prod/storage.yaml", text: overlay, changes: 1, isWarning: true},
		{name: "compose.prod.yaml", text: "name: old", changes: 1},
		{name: "compose.prod.yaml", text: "name: old", isNew: true, changes: 1, isWarning: true},
		{name: "compose.prod.yaml", text: "volumes: {store: {name: old}}", changes: 1},
		{name: "compose.prod.yaml", text: "volumes: {cache: {name: old}}"},
		{name: "compose.prod.yaml", text: "volumes: {cache: {name: old}}", isNew: true},
		{name: "compose.prod.yaml", text: "services: {kafka: {restart: always}}", isNew: true},
		{name: "prod/restart.yaml", text: "services: {kafka: {restart: always}}", isNew: true},
		{name: "prod/compose.name.yaml", text: "name: old", unchecked: 1},
		{name: "all.yaml", text: "name: old\ninclude: [compose.yaml]", changes: 1},
		{name: "all/all.yaml", text: "name: old\ninclude: [{path: ../compose.yaml}]", changes: 1},
		{name: "compose.override.yaml", text: overlay, changes: 1},
		{name: "compose.override.yaml", text: overlay, isNew: true, changes: 1},
		{name: "compose.prod.yaml", text: "services: {app: {image: old}}"},
		{name: "compose.prod.yaml", text: "services: {kafka: {restart: always}}"},
	} {
		files := []exampleFile{
			{"base/compose.yaml", composeCluster["compose.yaml"]},
			{"compose.yaml", composeCluster["compose.yaml"]},
			{test.name, strings.ReplaceAll(test.text, "old", "new")},
		}
		if !test.isNew {
			files = append(files, exampleFile{"base/" + test.name, test.text})
		}

		report := checkFiles(t, files, validate.Options{})
		changes := sliceutil.Filter(report.Findings, func(f finding.Finding) bool { return f.Rule == "unsafe-change" })
		if len(changes) != test.changes || len(report.NotChecked) != test.unchecked {
			t.Errorf("%+v: got the changes %v, and not checked %v", test, changes, report.NotChecked)
		}
		if len(changes) > 0 && (changes[0].Severity == finding.Warning) != test.isWarning {
			t.Errorf("%+v: got the severity %s", test, changes[0].Severity)
		}
	}
}
