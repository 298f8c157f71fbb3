package docs

import (
	"slices"
	"strings"
)

// A RulePage is a generated page that describes the rules about one subject. The name of a
// rule is its anchor on the page.
type RulePage struct {
	Path  string // the path below this directory
	Title string

	// terms is a list, separated by spaces, of the words and hyphenated phrases that identify
	// the subject in the name of a rule.
	terms string
}

// RulePages lists the pages in order of precedence. SARIF reports link to these pages, so a
// new term must not move a published rule.
var RulePages = []RulePage{
	{
		Path:  "rules/migration.md",
		Title: "Migration from ZooKeeper",
		terms: "migration zookeeper",
	},
	{
		Path:  "rules/containers.md",
		Title: "Containers, Kubernetes and Strimzi",
		terms: "container ensure health-check heap image pod pods service strimzi variable volume yaml",
	},
	{
		Path:  "rules/security.md",
		Title: "Security",
		terms: "acl allow-everyone authentication authorized authorizer certificate identification jaas " +
			"plaintext sasl scram secret security ssl super-users",
	},
	{
		Path:  "rules/listeners.md",
		Title: "Listeners and addresses",
		terms: "address advertised connection ipv6 listener listeners localhost port",
	},
	{
		Path:  "rules/topics.md",
		Title: "Topics, replicas and tiered storage",
		terms: "consumer index isr lag leader-epoch partition rack reassignment replica replicas replicated " +
			"replication retention tiered tiering topic topics transaction unclean unflushed",
	},
	{
		Path:  "rules/quorum.md",
		Title: "The controller quorum",
		terms: "bootstrap-endpoint bootstrap-servers combined controller controllers elections leader leaders " +
			"quorum second-cluster voter voters",
	},
	{
		Path:  "rules/storage.md",
		Title: "Log directories and metadata logs",
		terms: "bootstrap cluster-id cordons dir directory disk distribution feature file jbod kraft-version " +
			"meta metadata record replay snapshot",
	},
	{
		Path:  "rules/nodes.md",
		Title: "Nodes and their settings",
	},
}

// PageOfRule returns the first page that has a term of the rule's name, or else the last page.
func PageOfRule(slug string) RulePage {
	isInSlug := func(term string) bool { return strings.Contains("-"+slug+"-", "-"+term+"-") }
	for _, page := range RulePages {
		if slices.ContainsFunc(strings.Fields(page.terms), isInSlug) {
			return page
		}
	}
	return RulePages[len(RulePages)-1]
}
