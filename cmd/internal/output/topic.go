// This file renders a help topic for a terminal. It supports only the Markdown that our pages use.

package output

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/docs"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

var (
	// blockStart matches a line that does not continue the preceding paragraph.
	blockStart = text.LazyRegexp(`^[ >]*(?:$|[-|] |\d+\. |#+ |<!--|\x60{3})`)

	// blockPrefix matches the indentation of a paragraph, with its bullet, number or quotation mark.
	blockPrefix = text.LazyRegexp(`^[ >]*(?:- |\d+\. )?`)

	// markdownLink captures the text and the target of a link.
	markdownLink = text.LazyRegexp(`\[((?:\x60[^\x60]*\x60|[^\[\]\x60])+)\]\(([^)\s]+)\)`)

	// inlineMarkup matches a code span, the mark for bold text, or emphasized words.
	inlineMarkup = text.LazyRegexp(`\x60[^\x60]+\x60|\*\*|\*\w[\w -]*\*`)

	// wordOrCommand is like wordOrQuotation, but also allows a parenthesis before the quotation.
	wordOrCommand = text.LazyRegexp(`\(?'[^'\s][^']{0,50}'\S*|\S+`)
)

// Topic returns a help topic as plain text that is wrapped to width. Code is never wrapped, and each
// link becomes the command that prints its target.
func Topic(topic docs.Topic, width int) string {
	w := topicWriter{topic: topic, width: width}
	lines := strings.Split(strings.ReplaceAll(topic.Markdown(), "\r", ""), "\n")
	for len(lines) > 0 {
		lines = lines[w.writeBlock(lines):]
	}

	// A section can rely on the terms and warnings of its page.
	if topic.Anchor != "" {
		w.writeParagraph("", fmt.Sprintf("This section is part of [a longer page](%s).", path.Base(topic.Page)))
	}
	return strings.TrimRight(w.b.String(), "\n") + "\n"
}

type topicWriter struct {
	topic docs.Topic
	width int
	b     strings.Builder
}

// writeBlock writes the block with which lines begin, and returns its number of lines.
func (w *topicWriter) writeBlock(lines []string) int {
	lengthUntil := func(isEnd func(string) bool) int {
		if i := slices.IndexFunc(lines[1:], isEnd); i >= 0 {
			return i + 1
		}
		return len(lines)
	}
	isFence := func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "```") }

	switch first := strings.TrimLeft(lines[0], " >"); {
	case first == "" || strings.HasPrefix(first, "<!--") || strings.HasPrefix(first, "!["):
		if !strings.HasSuffix(w.b.String(), "\n\n") {
			w.b.WriteByte('\n')
		}
		return 1
	case strings.HasPrefix(first, "#"):
		title := w.plainText(strings.TrimLeft(first, "# "))
		fmt.Fprintf(&w.b, "%s\n%s\n", title, strings.Repeat("-", min(displayWidth(title), w.width)))
		return 1
	case isFence(first):
		length := lengthUntil(isFence)
		w.writeCode(lines[1:length])
		return min(length+1, len(lines))
	case strings.HasPrefix(lines[0], "      "): // indented code in a list item
		w.b.WriteString(lines[0] + "\n")
		return 1
	case strings.HasPrefix(first, "|"):
		length := lengthUntil(func(line string) bool { return !strings.Contains(line, "|") })
		w.writeTable(lines[:length])
		return length
	}

	length := lengthUntil(blockStart().MatchString)
	prefix := blockPrefix().FindString(lines[0])
	parts := []string{lines[0][len(prefix):]}
	for _, line := range lines[1:length] {
		parts = append(parts, strings.TrimLeft(line, " >"))
	}
	w.writeParagraph(strings.ReplaceAll(prefix, ">", "!"), strings.Join(parts, " "))
	return length
}

// writeCode indents a code block, unless it has a here-document, whose last line must not be indented.
func (w *topicWriter) writeCode(lines []string) {
	indent := "    "
	if strings.Contains(strings.Join(lines, "\n"), "<<") {
		indent = ""
	}
	for _, line := range lines {
		w.b.WriteString(strings.TrimRight(indent+line, " ") + "\n")
	}
}

// writeTable writes each row as an item of a list, because the cells are too long for columns.
func (w *topicWriter) writeTable(lines []string) {
	splitCells := func(line string) []string {
		return strings.Split(strings.TrimSuffix(strings.TrimSpace(line)[1:], " |"), " |")
	}
	headings := splitCells(lines[0])
	for _, row := range lines[2:] { // the second line only underlines the headings
		prefix := "- "
		for i, cell := range splitCells(row) {
			if strings.TrimSpace(cell) == "" {
				continue
			}
			if headings[i] != "" {
				cell = headings[i] + ":" + cell
			}
			w.writeParagraph(prefix, strings.ReplaceAll(cell, `\|`, "|"))
			prefix = "  "
		}
		w.b.WriteByte('\n')
	}
}

func (w *topicWriter) writeParagraph(prefix, markdown string) {
	w.b.WriteString(prefix)
	writeWords(&w.b, wordOrCommand().FindAllString(w.plainText(markdown), -1), len(prefix), len(prefix), w.width)
	w.b.WriteByte('\n')
}

// plainText removes the markup from a paragraph. Code of several words is quoted, as in messages.
func (w *topicWriter) plainText(markdown string) string {
	markdown = markdownLink().ReplaceAllStringFunc(markdown, func(link string) string {
		groups := markdownLink().FindStringSubmatch(link)
		return fmt.Sprintf("%s (%s)", groups[1], w.describeTarget(groups[1], groups[2]))
	})
	return inlineMarkup().ReplaceAllStringFunc(markdown, func(markup string) string {
		content := strings.Trim(markup, markup[:1])
		if markup[0] == '`' && strings.Contains(content, " ") {
			return "'" + content + "'"
		}
		return content
	})
}

// describeTarget tells a reader who has only the binary where a link with the given label leads.
func (w *topicWriter) describeTarget(label, link string) string {
	if strings.HasPrefix(link, "http") {
		return link
	}
	file, anchor, _ := strings.Cut(link, "#")
	target := docs.Topic{Page: w.topic.Page, Anchor: anchor}
	if file != "" {
		target.Page = path.Join(path.Dir(w.topic.Page), file)
	}

	if w.topic.Contains(target) {
		if strings.EqualFold(label, target.Title()) {
			return "on this page"
		}
		return fmt.Sprintf("see %q", target.Title())
	}

	// Sections follow their pages, so this finds the shortest topic.
	for _, topic := range slices.Backward(docs.Topics) {
		switch {
		case !topic.Contains(target):
		case topic.Anchor == anchor || strings.EqualFold(label, target.Title()):
			return fmt.Sprintf("'kraftctl help %s'", topic.Name)
		default:
			return fmt.Sprintf("%q in 'kraftctl help %s'", target.Title(), topic.Name)
		}
	}

	if _, isRule := finding.Lookup(anchor); isRule && target.Page == docs.PageOfRule(anchor).Path {
		return fmt.Sprintf("'kraftctl explain %s'", anchor)
	}
	return projectURL + path.Join("/blob/main/docs", path.Dir(w.topic.Page), link)
}
