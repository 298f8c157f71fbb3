package export

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Limits on the length of a command, in bytes.
const (
	// maxArgumentLength keeps an argument below Linux's MAX_ARG_STRLEN of 128 KiB.
	maxArgumentLength = 100_000
	// maxCommandLength is the approximate length at which a new command is started.
	maxCommandLength = 20_000
)

// WriteCommands writes a POSIX shell script that recreates the objects of img. The script
// stops at the first command that fails, and can be run again. Objects that cannot be
// recreated are named in comments and counted in the result. WriteCommands returns the
// first write error.
func WriteCommands(out io.Writer, img *image.Image, opts Options) (Result, error) {
	s := &script{
		out:           bufio.NewWriterSize(out, outputBufferSize),
		options:       opts,
		brokers:       img.Brokers,
		lossCounts:    map[*Reason]int{},
		keyRejections: map[configKey]string{},
	}

	s.writePreamble(img)
	for _, section := range sections {
		if slices.Contains(opts.Kinds, section.kind) {
			s.pendingTitle = section.title
			section.visit(img, &opts, func(obj object) { obj.addTo(s) })
			s.finishSection()
		}
	}

	result := Result{Commands: s.commandCount}
	for _, reason := range allReasons {
		if count := s.lossCounts[reason]; count > 0 {
			result.Losses = append(result.Losses, Loss{Reason: reason, Count: count})
		}
	}
	return result, s.out.Flush()
}

// script holds the state of a shell script while it is written.
type script struct {
	out     *bufio.Writer // keeps the first write error for Flush
	options Options
	brokers map[int32]*image.Broker // registered brokers of the source cluster

	commandCount  int
	lossCounts    map[*Reason]int      // objects that cannot be recreated
	hasUTF8Locale bool                 // the script already sets LC_ALL
	keyRejections map[configKey]string // see cachedKeyRejection

	// The state of the current section.
	pendingTitle string      // written before the first line, so empty sections have no title
	topicCount   int         // exported topics, whose lost IDs are reported together
	aclGroups    []*aclGroup // ACLs that are written at the end of the section
}

// writePreamble writes the description of the source and the shell settings.
func (s *script) writePreamble(img *image.Image) {
	opts := s.options
	s.write("#!/bin/sh\n")
	s.writeComment(fmt.Sprintf("Exported by %s from %s at offset %d, %s",
		opts.Tool, opts.Origin, img.Provenance.Offset, text.FormatTime(img.Provenance.Timestamp)))
	s.writeComment("Requires the Kafka " + opts.Release.String() + " tools on the PATH. " +
		"You can run this script again after a failure.")

	features := "Feature levels of the source cluster (set them when formatting or with kafka-features.sh):"
	for _, name := range sliceutil.SortedKeys(img.Features) {
		features += " " + name + "=" + strconv.Itoa(int(img.Features[name]))
	}
	s.writeComment(features)
	if !opts.IsComplete() {
		s.write(opts.incompleteComment())
	}

	s.write("set -e\n")
	if opts.Bootstrap == "" {
		s.write(`: "${BOOTSTRAP_SERVER:?must be host:port of a broker}"` + "\n")
	}
}

// finishSection writes the lines that depend on all objects of the current section.
func (s *script) finishSection() {
	// Every topic gets a new ID, so one comment covers all of them.
	if s.topicCount > 0 {
		s.writeComment("cannot be recreated: the original IDs of the topics above, because " + lostTopicID.Why)
		s.lossCounts[lostTopicID] = s.topicCount
		s.topicCount = 0
	}
	s.writeACLGroups()
}

func (s *script) write(raw string) {
	_, _ = s.out.WriteString(raw) // Flush returns the error.
}

// writePendingTitle writes the title of the current section, unless that has been done.
func (s *script) writePendingTitle() {
	if s.pendingTitle != "" {
		s.write("\n# " + s.pendingTitle + "\n")
		s.pendingTitle = ""
	}
}

// writeComment writes a one-line comment. Control characters become spaces, so that a
// name from the cluster cannot end the comment and inject a command.
func (s *script) writeComment(comment string) {
	s.writePendingTitle()
	s.write("# " + strings.Map(controlToSpace, comment) + "\n")
}

// controlToSpace maps ASCII control characters to a space.
func controlToSpace(r rune) rune {
	const del = '\x7f'
	if r < ' ' || r == del {
		return ' '
	}
	return r
}

// recordLoss counts an object that cannot be recreated and names it in a comment.
func (s *script) recordLoss(reason *Reason, subject string) {
	s.recordLossBecause(reason, subject, reason.Why)
}

// recordLossBecause is like recordLoss, with a more specific explanation in the comment.
func (s *script) recordLossBecause(reason *Reason, subject, explanation string) {
	s.writeComment("cannot be recreated: " + subject + ", because " + explanation)
	s.lossCounts[reason]++
}

// writeCommand writes a call of one of Kafka's tools.
func (s *script) writeCommand(call kafkatool.Call) {
	s.writePendingTitle()
	if !s.hasUTF8Locale && slices.ContainsFunc(call.Args, containsNonASCII) {
		s.hasUTF8Locale = true
		s.writeComment("Java misreads non-ASCII names unless the locale uses UTF-8 (on macOS, use en_US.UTF-8).")
		s.write("export LC_ALL=C.UTF-8\n")
	}

	// Build the line in the writer's free space, to avoid an allocation for each command.
	line := s.appendCommand(s.out.AvailableBuffer(), call)
	_, _ = s.out.Write(line) // Flush returns the error.
	s.write("\n")
	s.commandCount++
}

// appendCommand appends the command line of call, with the target cluster's connection flags.
func (s *script) appendCommand(line []byte, call kafkatool.Call) []byte {
	connection := kafkatool.Connection{Address: s.options.Bootstrap, ConfigFile: s.options.CommandConfig}
	return connection.AppendScriptLine(line, call)
}

// describeNamed returns a phrase such as `topic "orders"`.
func describeNamed(noun, name string) string {
	return noun + " " + strconv.Quote(name)
}

// isValidArgument reports whether name can be passed to a tool on the command line: it
// must not be empty or contain a NUL byte.
func isValidArgument(name string) bool {
	return name != "" && strings.IndexByte(name, 0) < 0
}

func containsNonASCII(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return r > unicode.MaxASCII })
}

// hasOuterSpace reports whether Java's String.trim would change s. That method removes
// leading and trailing spaces and all characters below the space.
func hasOuterSpace(s string) bool {
	if s == "" {
		return false
	}
	return s[0] <= ' ' || s[len(s)-1] <= ' '
}
