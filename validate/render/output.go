package render

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Output is a rendered project.
type Output struct {
	*Job
	Manifests []byte // without Secrets

	lines    []string  // the lines of Manifests
	settings []setting // one for each line
}

// NewOutput reads what the tool printed for a job. Secrets are removed before anything else
// sees them, so they cannot appear in a report.
func NewOutput(job *Job, stdout []byte) (*Output, error) {
	var kept strings.Builder
	for _, document := range documentStart().Split(string(stdout), -1) {
		isSecret, err := isSecretDocument(document)
		if err != nil {
			// The parser's error is not passed on, because it may quote a secret.
			return nil, &Problem{Reason: string(job.Tool) + " printed invalid YAML"}
		}
		if document != "" && !isSecret {
			kept.WriteString("---\n" + strings.Trim(document, "\n") + "\n")
		}
	}

	output := &Output{Job: job, Manifests: []byte(kept.String())}
	output.lines = strings.Split(kept.String(), "\n")
	output.settings = readSettings(output.lines)
	return output, nil
}

var (
	// documentStart matches the separator between YAML documents.
	documentStart = text.LazyRegexp(`(?m)^---(?:\s|$)`)

	// secretKind matches "kind: Secret" in YAML and JSON.
	secretKind = text.LazyRegexp(`kind["']?\s*:\s*["']?Secret`)
)

// isSecretDocument reports whether a YAML document contains a Kubernetes Secret. It returns
// an error if the document has a syntax error.
func isSecretDocument(document string) (bool, error) {
	var content any
	if err := yaml.Unmarshal([]byte(document), &content); err == nil {
		return hasSecret(content), nil
	}

	// A document with duplicate keys can be decoded only into a yaml.Node. It is not an
	// error here, because the manifest reader reports the duplicates. The decoded content
	// is incomplete, so the text is searched as well.
	var tree yaml.Node
	if err := yaml.Unmarshal([]byte(document), &tree); err != nil {
		return false, err
	}
	return secretKind().MatchString(document) || hasSecret(content), nil
}

// hasSecret reports whether a document is a Secret or a list with a Secret.
func hasSecret(content any) bool {
	kinds := stringsAt(content, "kind")
	if slices.Contains(kinds, "Secret") || slices.Contains(kinds, "SecretList") {
		return true
	}
	fields, _ := content.(map[string]any)
	items, _ := fields["items"].([]any)
	return slices.ContainsFunc(items, hasSecret)
}

// Line returns a line of Manifests, or "" if there is no such line. The first line is 1.
func (o *Output) Line(number int) string {
	if number < 1 || number > len(o.lines) {
		return ""
	}
	return o.lines[number-1]
}
