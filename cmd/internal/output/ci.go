// This file writes reports in the formats of GitHub Actions and GitLab.

package output

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

// object is a JSON object.
type object = map[string]any

// githubCommands maps each severity to the workflow command that reports it.
var githubCommands = [...]string{finding.Info: "notice", finding.Warning: "warning", finding.Error: "error"}

// These replacers escape the data and the properties of a GitHub Actions workflow command.
// Source: packages/core/src/command.ts of actions/toolkit.
var (
	githubData     = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	githubProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)

// GitHub writes workflow commands, which GitHub Actions shows as annotations of the lines.
func GitHub(out io.Writer, report *validate.Report, o Options) error {
	var b strings.Builder
	for _, f := range allFindings(report) {
		file := filepath.ToSlash(repositoryPath(f.File, o))
		fmt.Fprintf(&b, "::%s file=%s", githubCommands[f.Severity], githubProperty.Replace(file))
		if f.Line > 0 {
			fmt.Fprintf(&b, ",line=%d", f.Line)
			if f.Column > 0 {
				fmt.Fprintf(&b, ",col=%d", f.Column)
			}
		}
		fmt.Fprintf(&b, ",title=%s::%s\n", githubProperty.Replace(f.Rule), githubData.Replace(fullMessage(f)))
	}
	_, err := io.WriteString(out, b.String())
	return err
}

// gitlabSeverities maps each severity to its name in a code quality report.
var gitlabSeverities = [...]string{finding.Info: "info", finding.Warning: "minor", finding.Error: "critical"}

// GitLab writes a code quality report, which GitLab shows in merge requests.
func GitLab(out io.Writer, report *validate.Report, o Options) error {
	issues := []object{} // encoded as [] instead of null
	for _, f := range allFindings(report) {
		f.File = repositoryPath(f.File, o)
		issues = append(issues, object{
			"description": f.MessageWithEvidence(),
			"check_name":  f.Rule,
			"fingerprint": fingerprint(f),
			"severity":    gitlabSeverities[f.Severity],
			"location": object{
				"path":  filepath.ToSlash(f.File),
				"lines": object{"begin": max(1, f.Line)},
			},
		})
	}
	return encode.JSON(out, "  ").Encode(issues)
}

// repositoryPath returns a path as GitHub and GitLab require it: relative to the repository, and without "./".
func repositoryPath(file string, o Options) string {
	if file == "" || file == "-" {
		return file
	}

	absolute := file
	if !filepath.IsAbs(file) {
		absolute = filepath.Join(o.WorkingDir, file)
	}
	repository := o.RepositoryDir
	if repository == "" {
		repository = cmp.Or(find.RepositoryDir(absolute), o.WorkingDir)
	}

	relative, err := filepath.Rel(repository, absolute)
	if err != nil || !filepath.IsLocal(relative) {
		return filepath.Clean(file)
	}
	return relative
}

// fingerprint identifies a finding across runs. It omits the line number, so that edits
// elsewhere in the file do not change it.
func fingerprint(f finding.Finding) string {
	const fingerprintBytes = 16

	parts := []string{f.Rule, filepath.ToSlash(f.File), f.Key, f.MessageWithEvidence()}
	parts = append(parts, f.NodeNames...)
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:fingerprintBytes])
}
