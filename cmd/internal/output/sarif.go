// This file writes reports in the SARIF format. It uses plain maps, because a SARIF library
// would initialize its schema validator at the start of every command.

package output

import (
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

const sarifSchema = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"

// sarifLevels maps each severity to the level of a SARIF result.
var sarifLevels = [...]string{finding.Info: "note", finding.Warning: "warning", finding.Error: "error"}

// SARIF writes a SARIF 2.1.0 log (OASIS, errata 01) with a single run. The log describes
// only the rules that have findings. It omits the suppressed findings, because GitHub ignores
// SARIF's suppressions and would open an alert for each.
func SARIF(out io.Writer, report *validate.Report, o Options) error {
	// SARIF requires arrays, so the slices must not be nil.
	rules := sarifRules{}
	results := []object{}
	for _, f := range report.Findings {
		ruleIndex := rules.add(f.Rule)
		results = append(results, sarifResult(f, ruleIndex, o))
	}

	driver := object{"name": "kraftctl", "version": o.Version, "informationUri": projectURL, "rules": rules}
	invocation := object{
		"executionSuccessful":        !report.HasUnreadableFiles() && !report.FailsWithoutNode(),
		"toolExecutionNotifications": sarifNotifications(report, o),
	}
	run := object{
		"tool":        object{"driver": driver},
		"columnKind":  "unicodeCodePoints",
		"invocations": []object{invocation},
		"results":     results,
	}
	return encode.JSON(out, "  ").Encode(object{"$schema": sarifSchema, "version": "2.1.0", "runs": []object{run}})
}

// sarifNotifications returns a notification for everything that was not read or checked.
func sarifNotifications(report *validate.Report, o Options) []object {
	notifications := []object{}
	for _, f := range allFindings(report) {
		if f.Rule == validate.NotCheckedRule || f.Rule == unreadableRule {
			notifications = append(notifications, object{
				"level":     sarifLevels[f.Severity],
				"message":   sarifText(f.MessageWithEvidence()),
				"locations": []object{sarifLocation(finding.Place{File: f.File}, o)},
			})
		}
	}
	return notifications
}

// sarifRules is the list of rule descriptions, to which results refer by index.
type sarifRules []object

// add adds a rule unless it is already in the list, and returns the index of the rule.
func (s *sarifRules) add(slug string) int {
	if i := slices.IndexFunc(*s, func(rule object) bool { return rule["id"] == slug }); i >= 0 {
		return i
	}

	rule, ok := finding.Lookup(slug)
	if !ok {
		// Every result needs a rule description, so use a placeholder.
		rule = &finding.Rule{What: slug, Severity: finding.Warning}
	}
	*s = append(*s, object{
		"id":                   slug,
		"helpUri":              RulePage(slug),
		"defaultConfiguration": object{"level": sarifLevels[rule.Severity]},
		"shortDescription":     sarifDescription(rule.What),
		"fullDescription":      sarifDescription(rule.What + " " + rule.Why),
		"help":                 sarifText(rule.Why + "\nFix: " + fixLines(GeneralFix(rule))),
	})
	return len(*s) - 1
}

// sarifResult converts a finding. ruleIndex is the index of its rule in [sarifRules].
func sarifResult(f finding.Finding, ruleIndex int, o Options) object {
	relatedLocations := []object{}
	for i, related := range f.Related {
		location := sarifLocation(related.Place, o)
		location["id"] = i + 1
		location["message"] = sarifText(related.Message)
		relatedLocations = append(relatedLocations, location)
	}

	location := sarifLocation(f.Place, o)
	f.File = repositoryPath(f.File, o) // the fingerprint must not depend on the place of the checkout
	return object{
		"ruleId":              f.Rule,
		"ruleIndex":           ruleIndex,
		"level":               sarifLevels[f.Severity],
		"message":             sarifText(f.MessageWithEvidence() + "\n" + f.Why + "\nFix: " + fixLines(f.Fix)),
		"locations":           []object{location},
		"relatedLocations":    relatedLocations,
		"partialFingerprints": object{"kraftctl/v1": fingerprint(f)},
	}
}

// sarifLocation converts a place. A place without a line refers to the whole file.
func sarifLocation(place finding.Place, o Options) object {
	physical := object{"artifactLocation": object{"uri": artifactURI(repositoryPath(place.File, o))}}
	if place.Line > 0 {
		physical["region"] = object{
			"startLine":   place.Line,
			"startColumn": max(1, place.Column),
			"snippet":     sarifText(plain(place.Excerpt)),
		}
	}
	return object{"physicalLocation": physical}
}

func sarifText(text string) object {
	return object{"text": text}
}

// sarifDescription shortens the description of a rule to the sentences that fit into GitHub's limit.
func sarifDescription(description string) object {
	const maxLength = 1024
	if len(description) > maxLength {
		description = description[:strings.LastIndex(description[:maxLength], ". ")+1]
	}
	return sarifText(description)
}

// artifactURI converts a path to a URI reference. A relative path stays relative, and an
// absolute path becomes a file URI. The path "-" stands for standard input.
func artifactURI(path string) string {
	if path == "-" {
		return "stdin"
	}
	u := url.URL{Path: filepath.ToSlash(path)}
	if filepath.IsAbs(path) {
		u.Scheme = "file"
		u.Path = "/" + strings.TrimPrefix(u.Path, "/") // a Windows path starts with a drive letter
	}
	return u.String()
}
