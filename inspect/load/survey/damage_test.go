package survey_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// Package load predicts no consequence for a corrupt bootstrap.checkpoint, which has its own obstacle.
func TestDamageWithoutConsequenceHasNoEmptySentence(t *testing.T) {
	node := lab.NewNode(1).Elect(1, 1, 1)
	files := node.Files()
	files[node.Dir()+"/"+metalog.BootstrapName] = &fstest.MapFile{Data: make([]byte, 100)}
	dirs, err := metalog.Find(files, ".", ".")
	if err != nil {
		t.Fatal(err)
	}

	result, _, err := survey.Take(dirs[0].Log, survey.Options{Release: release.V4_3})
	if err != nil || !result.HasKind(survey.DamagedFile) {
		t.Fatalf("Take() = %+v, %v; want a damaged file", result, err)
	}
	for _, o := range result.Obstacles {
		for _, line := range o.Details {
			if strings.HasSuffix(line, "Kafka ") {
				t.Errorf("the obstacle %s has the unfinished line %q", o.Kind, line)
			}
		}
	}
}
