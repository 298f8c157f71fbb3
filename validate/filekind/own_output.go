package filekind

import "github.com/kraftctl/kraftctl/internal/text"

// ownOutput matches the start of a baseline, or of a report in any format of "kraftctl validate".
var ownOutput = text.LazyRegexp(`^\s*(?:` +
	`\{\s*"version":\s*\d+,\s*"(?:findings":\s*\[|summary":\s*\{\s*"errorCount")` + // a baseline, or json
	`|\{\s*"findings":\s*\[\s*\{\s*"(?:file|rule)"` + // a baseline whose keys a formatter has sorted
	`|\{"type":"(?:file|finding)",` + // jsonl
	`|\{\s*"\$schema":\s*"[^"]*/sarif-schema` +
	`|\[\s*\{\s*"check_name":` + // gitlab
	`|<\?xml[^>]*>\s*<testsuites name="kraftctl` + // junit
	`|::(?:error|warning|notice) (?:file|title)=` + // github
	`|[^#\s]+: (?:error|warning|info): .* \[[a-z0-9-]+\]\r?\n` + // text
	`)`)

// IsOwnOutput reports whether content is a baseline or a report of kraftctl. Such a file quotes
// the settings of nodes, and a CI job often writes it, under any name, to the checked directory.
func IsOwnOutput(content []byte) bool {
	const headSize = 1024
	return ownOutput().Match(content[:min(len(content), headSize)])
}
