package golden

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// Sections lists the content of a report's sections, for the tests of packages that cannot
// import the renderer of the commands.
func Sections(sections []finding.Section) string {
	var b strings.Builder
	for _, section := range sections {
		b.WriteString(section.Text)
		for _, f := range section.Report.Findings {
			f.Offset = nil // the renderer names the file
			fmt.Fprintf(&b, "* %s: %s: %s [%s]\n", f.Place, f.Severity, f.Message, f.Rule)
			for _, line := range f.Evidence {
				fmt.Fprintf(&b, "  %s\n", line)
			}
			if f.Why != "" {
				fmt.Fprintf(&b, "  why: %s\n", f.Why)
			}
			if !f.Fix.IsEmpty() {
				fmt.Fprintf(&b, "  fix: %s\n", f.Fix)
			}
		}
	}
	return b.String()
}
