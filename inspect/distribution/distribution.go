// Package distribution decides what the commands report about metadata that Apache Kafka has not
// written. Package metalog recognizes such metadata. Its valid records can look corrupt, so
// nothing may be concluded from it.
package distribution

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Error reports metadata that another distribution than Apache Kafka has written.
type Error struct {
	metalog.Distribution
	Topics []string // the diskless topics by which it was recognized, if Feature is empty
	Source string   // the path or address of the metadata
}

// Error names the source, the distribution and the evidence.
func (e *Error) Error() string {
	evidence := "feature " + e.Feature
	if e.Feature == "" {
		evidence = "diskless topics: " + text.JoinFirstTen(e.Topics)
	}
	return fmt.Sprintf("%s has metadata of %s (%s), which kraftctl does not support", e.Source, e.Name, evidence)
}

// As makes the error a usage error with a hint.
func (e *Error) As(target any) bool {
	return fault.As(target, fault.Usage, e, "use the tools of "+e.Name+" to examine or repair the metadata")
}

// CheckLogs returns an [*Error] for the first of logs that another distribution has written, and
// nil if there is none. It reads all snapshots and segments.
func CheckLogs(logs ...*metalog.Log) error {
	for _, log := range logs {
		if other, found := log.Distribution(); found {
			return &Error{Distribution: other, Source: log.LogDir().Path}
		}
	}
	return nil
}

// CheckFeatures returns an [*Error] if the finalized feature levels of source are those of another
// distribution, and otherwise nil.
func CheckFeatures(source string, levels map[string]int16) error {
	if other, found := metalog.DistributionOf(levels); found {
		return &Error{Distribution: other, Source: source}
	}
	return nil
}

// CheckDisklessTopics returns an [*Error] if source has the given diskless topics, and nil if there
// are none. Only what depends on those topics needs this check.
func CheckDisklessTopics(source string, topics []string) error {
	if len(topics) == 0 {
		return nil
	}
	return &Error{Distribution: metalog.Distribution{Name: "Inkless"}, Topics: topics, Source: source}
}

// SkipNote returns the clause with which a command reports which of extensions it has left out, or
// "" if it has understood everything.
func SkipNote(extensions metalog.Extensions) string {
	newer := NewerNote(extensions)
	skipped := extensions.Only(metalog.UnknownField, metalog.UnknownType, metalog.UnknownVersion)
	switch {
	case len(skipped) == 0:
		return newer
	case newer != "":
		return newer + ", and skipped " + skipped.String()
	default:
		return "skipped " + skipped.String() + ", which a fork or a newer Kafka version may have written"
	}
}

// NewerNote returns the clause with which a command reports the newer record versions that it has
// decoded, or "" if extensions has none.
func NewerNote(extensions metalog.Extensions) string {
	newer := extensions.Only(metalog.NewerVersion)
	if len(newer) == 0 {
		return ""
	}
	return "the metadata log is newer than this kraftctl, which read only the known fields of " + newer.String()
}
