package validate

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/internal/group"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// Softened is all that softenVersionDependent can change.
type Softened struct {
	Findings    []finding.Finding
	Assumptions []string
}

// Soften applies the rules, and softens the errors that depend on the assumed version.
func Soften(sources []find.Source, opts Options) Softened {
	nodes, clusters := applyRules(sources, nil, opts)
	softenVersionDependent(nodes, clusters, opts)
	return softenedOf(nodes)
}

// SoftenPlainly is like [Soften], but has no shortcut.
func SoftenPlainly(sources []find.Source, opts Options) Softened {
	nodes, clusters := applyRules(sources, nil, opts)
	for _, c := range clusters {
		softenInEveryVersion(c.Nodes, opts, func(copies []*model.Node) { checkCopy(c, copies, opts) })
	}
	for _, n := range nodes {
		if group.IsInNoCluster(n) {
			softenInEveryVersion([]*model.Node{n}, opts, func(copies []*model.Node) {
				copies[0].LacksID = n.LacksID
				rules.CheckNode(copies[0], opts.Profile)
			})
		}
	}
	return softenedOf(nodes)
}

func softenInEveryVersion(nodes []*model.Node, opts Options, check func(copies []*model.Node)) {
	var originalErrors [][]*model.Draft
	for _, n := range nodes {
		originalErrors = append(originalErrors, errorsOf(n))
	}
	if len(slices.Concat(originalErrors...)) == 0 {
		return
	}

	for _, version := range slices.Backward(release.All()) {
		if isRuledOutByMigration(nodes, version) {
			continue
		}
		alternatives := readNodes(sourcesWithVersion(nodes, version), opts)
		check(alternatives)
		for i, n := range nodes {
			if hasAssumedVersion(n) && len(errorsOf(n)) > 0 {
				softenErrorsAbsentFrom(n, alternatives[i], originalErrors[i])
			}
		}
	}
}

func softenedOf(nodes []*model.Node) Softened {
	softened := Softened{Findings: collectFindings(nodes)}
	for _, n := range nodes {
		softened.Assumptions = append(softened.Assumptions, n.VersionAssumption)
	}
	return softened
}
