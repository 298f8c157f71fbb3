package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

func TestArchitectureListsDirectDependencies(t *testing.T) {
	findModules := func(file, pattern string) (modules []string) {
		text, err := os.ReadFile(filepath.Join(repoDir, file))
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
			modules = append(modules, string(match[1]))
		}
		return modules
	}
	required := findModules("go.mod", `(?m)^\t(\S+) v`)
	indirect := findModules("go.mod", `(?m)^\t(\S+) v\S+ // indirect`)
	listed := findModules("docs/contributing/releasing.md", "(?m)^\\| `(\\w+\\.[^`]+)` \\|")

	for _, module := range slices.Concat(required, listed) {
		isDirect := slices.Contains(required, module) && !slices.Contains(indirect, module)
		if isListed := slices.Contains(listed, module); isListed != isDirect {
			t.Errorf("releasing.md lists %s: %t, want %t according to go.mod", module, isListed, isDirect)
		}
	}
}
