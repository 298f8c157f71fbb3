package filekind

// This file tells the formats that the linter reads from those that it only recognizes.

import (
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// otherFormats are the kinds that the linter never reads, even after a tool has rendered the file.
var otherFormats = []*Kind{
	Properties, TOML, Script, Windows, Makefile, Build, Dockerfile, Terraform, HCL, Nix, Unit, Ansible, Source, Env,
}

var (
	// manifestKey matches a key that a Compose file or a Kubernetes resource has, in YAML or JSON. A
	// pipeline's services are a list, or belong to one of its jobs.
	manifestKey = text.LazyRegexp(`(?m)^(- +)?["']?apiVersion["']?\s*:|"apiVersion"\s*:\s*"([\w.-]+/)?v\d` +
		`|^["']?services["']?\s*:\s*(#.*\s*)*[^\s\[#-]`)

	// pipelinePath matches the files of CI systems.
	pipelinePath = text.LazyRegexp(`(^|/)\.(github|gitea|forgejo)/(workflows|actions)/|gitlab-ci|(^|/)\.woodpecker`)
)

// IsOtherFormat reports whether a file of the given kind is neither a properties file, a Compose file nor
// a Kubernetes resource, nor a template for one of them.
func IsOtherFormat(name string, content []byte, kind *Kind) bool {
	switch kind {
	case YAML, JSON:
		return pipelinePath().MatchString(name) || !manifestKey().Match(content)
	case Config:
		return !IsNodeConfig(content) && !manifestKey().Match(content)
	case HelmValues, HelmRelease, Operator:
		return pipelinePath().MatchString(name) // a step installs the chart, or applies the resource
	case Template:
		return isTemplateOfOtherFormat(name, content)
	}
	return slices.Contains(otherFormats, kind)
}

// isTemplateOfOtherFormat reports whether a template has a name such as start.sh.j2, or renders a script.
func isTemplateOfOtherFormat(name string, content []byte) bool {
	if pipelinePath().MatchString(name) || strings.HasPrefix(string(content[:min(len(content), 3)]), "#!/") {
		return true
	}
	if ByName(name) != Template {
		return false
	}

	// Bicep, Puppet and Salt describe machines, as Terraform does.
	extension := path.Ext(name)
	if slices.Contains([]string{".bicep", ".pp", ".sls"}, extension) {
		return true
	}
	rendered := ByName(strings.TrimSuffix(name, extension))
	return rendered != Properties && slices.Contains(otherFormats, rendered)
}
