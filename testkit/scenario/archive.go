package scenario

import (
	"strings"

	"github.com/rogpeppe/go-internal/txtar"
)

// ReportSection is the name of the section that has the text that doctor prints.
const ReportSection = "doctor report"

// IsInput reports whether a section of a scenario is an input file instead of an expected result.
func IsInput(section string) bool {
	return section == "facts.yaml" || strings.HasSuffix(section, ".properties")
}

// InputsOf returns the input files of a scenario.
func InputsOf(archive *txtar.Archive) Files {
	files := Files{}
	for _, section := range archive.Files {
		if IsInput(section.Name) {
			files[section.Name] = string(section.Data)
		}
	}
	return files
}
