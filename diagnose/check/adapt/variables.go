package adapt

import (
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/deployfile/images"
)

// NameVariables adapts the findings about each node that is configured through the environment.
// The checks write their advice in terms of keys and a file, which such a node does not have.
// It adds evidence, so call it after the findings have been compared with each other.
func NameVariables(findings []finding.Finding, nodes []*facts.Node) {
	for _, node := range nodes {
		settings := node.Settings()
		if !settings.FromVariables {
			continue
		}

		const environment = "in the container's environment"
		withoutFile := strings.NewReplacer("in the configuration file", environment, "in "+settings.File, environment)
		for i, f := range findings {
			if !node.Owns(f.File) {
				continue
			}

			// The equals sign marks a key without a dot as a key.
			if variables := images.DescribeVariables(f.Key + "= " + f.Fix.Text); variables != "" {
				f = f.WithEvidence(variables)
			}
			f.Fix = f.Fix.MapText(withoutFile.Replace)
			findings[i] = f
		}
	}
}
