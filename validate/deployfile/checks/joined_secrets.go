package checks

import (
	"bytes"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
)

// checkJoinedVariables reports the joined secrets that do not reach the properties. The linter
// reports the others.
func (d *deployment) checkJoinedVariables() []finding.Finding {
	var faults []finding.Finding
	report := func(key string, at finding.Place) {
		faults = append(faults,
			deployed.OneFault(deployed.JoinedSecret, key, at, "a secret is joined to the value of "+key, "")...)
	}

	if strings.Contains(d.Image, release.Redacted) { // from a variable in .env
		report("image", d.ImagePlace)
	}
	for _, variable := range d.Env {
		if variable.JoinedSecret != "" && !bytes.Contains(d.written.Text, []byte(variable.Value)) {
			report(variable.Name, variable.Place)
		}
	}
	return faults
}
