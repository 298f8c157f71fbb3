package page

import (
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// An Incident is a report that [New] places above the timeline. Its strings are plain text
// that may come from untrusted sources.
type Incident struct {
	Title    string
	Subtitle string
	Verdict  Block
	Sections []Section
}

// A Section is a part of an [Incident], with an optional table that is followed by blocks of text.
type Section struct {
	ID     string // the URL fragment that links to the section
	Title  string
	Table  Table
	Blocks []Block
}

// A Table is omitted if it has no rows.
type Table struct {
	Headings []string
	Rows     []Row
}

// A Row is a row of a [Table].
type Row struct {
	Level timeline.Level // determines the color; may be empty
	Cells []string
}

// A Block is a heading, preformatted lines, a command, a fix and further blocks, any of which
// may be empty.
type Block struct {
	Level   timeline.Level // determines the color; may be empty
	Heading string
	Lines   []string
	Command finding.Command
	Fix     finding.Fix
	Parts   []Block

	// IsCollapsed hides the rest until the reader clicks the heading, or prints the page.
	IsCollapsed bool
}
