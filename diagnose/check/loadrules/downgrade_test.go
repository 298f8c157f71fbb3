package loadrules

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestDowngradeLossesNameKnownFeatures(t *testing.T) {
	for _, loss := range downgradeLosses {
		if _, ok := release.Newest().Feature(loss.feature); !ok {
			t.Errorf("downgradeLosses lists the unknown feature %s", loss.feature)
		}
	}
}
