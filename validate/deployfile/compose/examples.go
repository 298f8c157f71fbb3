package compose

// This file finds the example of an env file, which a repository has in place of the file itself.

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
)

// findExample returns the path and the variables of the example for an env file, or "" if there is none.
func (p *project) findExample(file string) (example string, names []string) {
	dir, base := filepath.Split(file)
	for _, word := range []string{"example", "sample", "template", "dist"} {
		candidates := []string{base + "." + word, base + "-" + word, base + "_" + word}
		if base == ".env" {
			candidates = append(candidates, word+".env", "env."+word)
		}

		for _, candidate := range candidates {
			example = filepath.Join(dir, candidate)
			assignments, _ := readDotenv(strings.Join(p.ReadLines(example), "\n")) // an invalid file is no example
			if len(assignments) > 0 {
				return example, sliceutil.Map(assignments, func(a assignment) string { return a.name })
			}
		}
	}
	return "", nil
}

func adviseCopy(example, file string) finding.Fix {
	return finding.Fixf("Copy %s to %s.", example, file)
}

// adviseUnsetVariables sets the fix for a node whose image or settings refer to variables that are not set.
func (p *project) adviseUnsetVariables(s *service) {
	unset := p.unsetVariablesOf(s)
	if len(unset) == 0 || !s.EnvFix.IsEmpty() || p.unusableDotenv != "" {
		return
	}

	dotenv := filepath.Join(p.root.dir, ".env")
	example, names := p.findExample(dotenv)
	switch {
	case !slices.ContainsFunc(unset, func(name string) bool { return slices.Contains(names, name) }):
		s.EnvFix = finding.Fixf("Set %s in %s.", text.JoinFirstTen(unset), dotenv)
	case p.ReadLines(dotenv) == nil:
		s.EnvFix = adviseCopy(example, dotenv)
		p.result.AddNote("%s has the values that are missing; to check them, copy it to %s", example, dotenv)
	default:
		s.EnvFix = finding.Fixf("Copy the missing values from %s to %s.", example, dotenv)
		p.result.AddNote("%s has values that are missing; to check them, copy them to %s", example, dotenv)
	}
}

// unsetVariablesOf returns the sorted names of the variables without a value or a default to which the
// image and the unknown variables of s refer.
func (p *project) unsetVariablesOf(s *service) []string {
	templates := []string{s.Image}
	for _, variable := range s.Env {
		if variable.WhyUnknown != "" && variable.Template == "" {
			templates = append(templates, "$"+variable.Name) // the entry has only a name
		} else if variable.WhyUnknown != "" {
			templates = append(templates, variable.Template)
		}
	}

	var unset []string
	for _, expression := range composeVariable().FindAllString(strings.Join(templates, " "), -1) {
		var values workspace.Substitutions
		expandExpression(&values, expression, p.root.Lookup)
		if len(values) > 0 && values[0].WhyUnknown != "" {
			unset = append(unset, values[0].Name)
		}
	}
	return sliceutil.SortedSet(unset)
}
