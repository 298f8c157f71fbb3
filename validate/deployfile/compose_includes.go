package deployfile

// This file describes the entries of "include" whose files cannot be read.

import (
	"errors"
	"path/filepath"
	"strings"
)

// An UnreadInclude is a file that a Compose project includes, but whose services are unknown.
type UnreadInclude struct {
	File string // the clean path; as it is written if Err is [ErrNotLocal]
	Err  error  // from reading or parsing the file

	// IsNearKafka is true if the file mentions Kafka or, if its text is unknown, if the project does.
	IsNearKafka bool
	// IsWholeProject is true if no service of the project is known, so nothing shows what it is for.
	IsWholeProject bool
}

// ErrNotLocal is the error for an included file that only Compose can locate.
var ErrNotLocal = errors.New("the path is remote, or has a variable that is not set")

// MayLeadToKafka reports whether a Compose file may define a Kafka node, or take one from another file.
func MayLeadToKafka(data []byte) bool { return MentionsKafka(data) || refersToFiles().Match(data) }

// addUnreadInclude records that the file with the given name in "include" cannot be read or parsed.
func (p *project) addUnreadInclude(name, file string) {
	include := UnreadInclude{File: file, Err: p.readErrors[file]}
	switch lines := p.lines[file]; {
	case strings.Contains(name, "://") || strings.HasPrefix(name, "git@") || strings.Contains(name, "$"):
		include = UnreadInclude{File: name, Err: ErrNotLocal}
	case lines != nil:
		data := []byte(strings.Join(lines, "\n"))
		include.IsNearKafka = MayLeadToKafka(data)
		include.Err = p.parseErrors[file]
	}
	if include.Err == nil {
		include.Err = errors.New("the file is not a valid Compose file")
	}
	p.unreadIncludes = append(p.unreadIncludes, include)
}

// reportUnreadIncludes adds the unread includes to the project's result. That also applies to a project
// that does not mention Kafka, because all of its nodes may be in those files.
func (p *project) reportUnreadIncludes() {
	hasServices := len(p.model.pairs("services")) > 0
	if !hasServices && !isNamedLikeCompose(p.file()) && !p.mentionsKafka() {
		return // other formats have "include" too, such as that of GitLab CI
	}

	for _, include := range p.unreadIncludes {
		if p.lines[filepath.Clean(include.File)] == nil {
			include.IsNearKafka = p.mentionsKafka()
		}
		include.IsWholeProject = !hasServices
		p.result.UnreadIncludes = append(p.result.UnreadIncludes, include)
	}
}
