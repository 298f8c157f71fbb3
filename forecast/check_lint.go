package forecast

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

func init() {
	registerDiagnosis(check{
		subject: "configurations",
		stage:   stageLint,
		needs:   collect.KindLint,
		cluster: checkLint,
	})
}

// advertisingRules concern only clients, so they never explain why a node is not running.
var advertisingRules = []*finding.Rule{
	&validate.AdvertisedCollision.Rule,
	&validate.AdvertisedLocalhost.Rule,
	&validate.AdvertisedMissing.Rule,
	&validate.AdvertisedUnroutable.Rule,
}

// checkLint reports the errors and warnings of the linter.
func checkLint(p *pass) {
	lint := p.cluster.Lint.Value
	if len(lint.Files) > 0 {
		p.markChecked(areaConfigurations)
	}
	for _, skipped := range lint.NotChecked {
		what := skipped.What
		if skipped.File != "" && skipped.File != what {
			what += " in " + skipped.File
		}
		p.skip(what, skipped.Because)
	}

	for _, f := range lint.Findings {
		owner := slices.IndexFunc(p.cluster.Nodes, func(n *collect.Node) bool { return n.Owns(f.File) })
		if owner >= 0 && (p.cluster.Nodes[owner].Ready || hasRule(f, advertisingRules...)) {
			f.Severity = min(f.Severity, finding.Warning)
		}
		if f.Severity > finding.Info {
			p.replace(f)
		}
	}
}

// replace reports a finding in place of its duplicate from the simulation, if there is one.
func (p *pass) replace(f finding.Finding) {
	p.findings = slices.DeleteFunc(p.findings, f.Duplicates)
	p.report(f)
}
