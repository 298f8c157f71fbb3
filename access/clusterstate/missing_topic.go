package clusterstate

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/lifetime"
	topicselector "github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file tells the user what happened to a topic that a command cannot find. A selector is what
// the user has passed for the topic; see [lifetime.Lifetimes.Explain].

// MissingTopicError returns notFound, unless the log explains why selector matches no topic in img.
// It then returns that explanation as an error with the same exit code.
func (l *Loader) MissingTopicError(img *image.Image, selector string, notFound error) error {
	lines := l.ExplainMissingTopic(img, selector)
	if lines == nil {
		if failure, ok := errors.AsType[*fault.Error](notFound); ok && l.isMissingTopic(img, selector) {
			failure.Details = append(failure.Details, l.describeSearch(selector)...)
		}
		return notFound
	}
	return &fault.Error{Code: fault.KindOf(notFound), Err: errors.New(lines[0]), Details: lines[1:]}
}

// ExplainMissingTopic returns a headline and further lines, or nil if there is nothing to explain.
func (l *Loader) ExplainMissingTopic(img *image.Image, selector string) []string {
	// The search reads the whole log, which is not worth it for a topic that exists.
	if !l.isMissingTopic(img, selector) {
		return nil
	}
	search := l.searchTopics()
	if search == nil {
		return nil
	}

	absence := search.lifetimes.Explain(selector, img.Provenance.Offset)
	switch {
	case absence == nil:
		return nil
	case absence.HasVanished:
		return describeVanished(absence.Topic, search.searched)
	case absence.WasDeleted:
		return l.describeDeletion(absence)
	default:
		topic := absence.Topic
		return []string{
			fmt.Sprintf("topic %q did not exist yet at offset %d", topic.Name, img.Provenance.Offset),
			fmt.Sprintf("The topic was created at %s with ID %s.", formatMoment(topic.Created), topic.ID),
			"To see its last state:",
			"  " + l.exportCommand(topic).String(),
		}
	}
}

// isMissingTopic reports whether selector matches no topic in img, and there is a log to search for it.
func (l *Loader) isMissingTopic(img *image.Image, selector string) bool {
	return l.Log != nil && selector != "" && len(topicselector.NewTopic(selector).In(img)) == 0 &&
		!hasPartition(img, selector)
}

// A topicSearch holds the topics that the whole log has ever had.
type topicSearch struct {
	lifetimes lifetime.Lifetimes
	searched  source.Searched
}

// searchTopics reads the whole log once. The search only explains an answer, so a failure must not
// replace the command's own result. It returns nil instead, and nothing is claimed about the past.
func (l *Loader) searchTopics() *topicSearch {
	if l.topicSearch != nil {
		return l.topicSearch
	}
	lifetimes, err := lifetime.Read(l.Log)
	if err != nil {
		return nil
	}
	search := source.Search{Within: metalog.Whole(), ByEntity: true}
	searched, err := source.DescribeSearch(search, source.Target{Logs: []*metalog.Log{l.Log}})
	if err != nil {
		return nil
	}
	l.topicSearch = &topicSearch{lifetimes: lifetimes, searched: searched[0]}
	return l.topicSearch
}

// A DeletedTopic is the JSON form of a topic that was deleted.
type DeletedTopic struct {
	Name   string          `json:"name,omitempty"` // empty if the log has only the deletion
	ID     metadata.UUID   `json:"topicId"`
	Offset int64           `json:"offset"`
	Time   image.Timestamp `json:"time,omitzero"`
}

// A vanishedTopic is the JSON form of a topic that has disappeared in missing or corrupt records.
type vanishedTopic struct {
	Name string        `json:"name"`
	ID   metadata.UUID `json:"topicId"`
}

// AddTopicSearch adds the result of the search to a JSON report, if a selector matches no topic in img.
// A deleted topic whose name is unknown is always listed, because it can be the missing one.
func (l *Loader) AddTopicSearch(report map[string]any, img *image.Image, selectors []string) {
	missing := sliceutil.Filter(selectors, func(selector string) bool { return l.isMissingTopic(img, selector) })
	if len(missing) == 0 {
		return
	}
	search := l.searchTopics()
	if search == nil {
		return
	}

	var selected lifetime.Lifetimes
	for _, selector := range missing {
		selected = append(selected, search.lifetimes.Select(selector)...)
	}

	deleted := []DeletedTopic{}
	var vanished []vanishedTopic
	for _, topic := range search.lifetimes {
		if topic.MayHaveVanished(img.Provenance.Offset) && slices.Contains(selected, topic) {
			vanished = append(vanished, vanishedTopic{Name: topic.Name, ID: topic.ID})
		}
		wasDeleted := topic.Deleted != nil && topic.Deleted.Offset <= img.Provenance.Offset
		if !wasDeleted || !topic.IsUnnamed && !slices.Contains(selected, topic) {
			continue
		}
		entry := DeletedTopic{ID: topic.ID, Offset: topic.Deleted.Offset, Time: topic.Deleted.Time}
		if !topic.IsUnnamed {
			entry.Name = topic.Name
		}
		deleted = append(deleted, entry)
	}
	report["deletedTopics"] = deleted
	if len(vanished) > 0 {
		report["vanishedTopics"] = vanished
	}
	report["searched"] = []source.Searched{search.searched}
}

// describeSearch returns the lines that state the scope of a search that has found no such topic.
func (l *Loader) describeSearch(selector string) []string {
	search := l.searchTopics()
	if search == nil {
		return nil
	}
	if len(search.lifetimes.Select(selector)) > 0 {
		return []string{"The log names such a topic, but has no record of its deletion up to that offset (" +
			search.searched.String() + ")."}
	}
	lines := []string{"No record names such a topic (" + search.searched.String() + ")."}
	lines = append(lines, l.describeUnnamedDeletions(search.lifetimes)...)
	lines = append(lines, DescribeUnsearched(l.env.Suggest, search.searched.UnsearchedFiles)...)
	if len(l.Log.Segments) == 0 || l.Log.Segments[0].Offset > 0 {
		lines = append(lines, "To search earlier records, pass an older backup or another node's log directory.")
	}
	return lines
}

// describeUnnamedDeletions returns the lines that mention the deleted topics which no search by name can
// find, or nil if the log has none.
func (l *Loader) describeUnnamedDeletions(lifetimes lifetime.Lifetimes) []string {
	count := len(sliceutil.Filter(lifetimes, func(topic *lifetime.Lifetime) bool { return topic.IsUnnamed }))
	if count == 0 {
		return nil
	}

	summary := "The log has the deletion of 1 topic whose name is unknown. To see it:"
	if count > 1 {
		summary = fmt.Sprintf("The log has the deletions of %d topics whose names are unknown. To list them:", count)
	}
	list := l.env.Suggest("inspect timeline", l.Path)
	return []string{summary, "  " + list.With("--kind", string(timeline.TopicDeleted)).String()}
}

// addDeletion is [image.Options.OnTopicDeleted].
func (l *Loader) addDeletion(topic *image.Topic, r *metalog.Record) {
	l.deletions[topic.Name] = DeletedTopic{
		Name: topic.Name, ID: topic.ID, Offset: r.Offset, Time: image.Timestamp(r.Timestamp),
	}
}

// EarlierTopics returns the deleted topics that a selected topic of img has replaced, sorted by name. It
// does not search the records before the snapshot from which img was loaded.
func (l *Loader) EarlierTopics(img *image.Image, patterns []string) []DeletedTopic {
	selectors := sliceutil.Map(patterns, topicselector.NewTopic)

	var earlier []DeletedTopic
	for _, name := range slices.Sorted(maps.Keys(l.deletions)) {
		successor := img.Topics.ByName(name)
		selects := func(s *topicselector.Topic) bool { return s.Matches(name, successor.ID) }
		if successor != nil && slices.ContainsFunc(selectors, selects) {
			earlier = append(earlier, l.deletions[name])
		}
	}
	return earlier
}

// NoteEarlierTopics reports a note for each result of [Loader.EarlierTopics].
func (l *Loader) NoteEarlierTopics(img *image.Image, patterns []string) {
	for _, earlier := range l.EarlierTopics(img, patterns) {
		l.env.Report("note: an earlier topic %q with ID %s was deleted at %s",
			earlier.Name, earlier.ID, formatMoment(&lifetime.Moment{Offset: earlier.Offset, Time: earlier.Time}))
	}
}

// hasPartition reports whether name has the form TOPIC-PARTITION, and img has that partition.
func hasPartition(img *image.Image, name string) bool {
	topic, number, isPartition := topicselector.SplitTopicPartition(name)
	_, exists := img.Topics.ByName(topic).Partition(number)
	return isPartition && exists
}

// describeVanished returns the lines that report a topic which has disappeared without a readable deletion.
func describeVanished(topic *lifetime.Lifetime, searched source.Searched) []string {
	origin := fmt.Sprintf("The topic had ID %s.", topic.ID)
	if topic.Created != nil {
		origin = fmt.Sprintf("The topic was created at %s with ID %s.", formatMoment(topic.Created), topic.ID)
	}
	return []string{
		fmt.Sprintf("topic %q disappeared in a part of the log that is missing or corrupt", topic.Name),
		origin,
		"No readable record deletes the topic (" + searched.String() + ").",
	}
}

// describeDeletion returns the lines that report a deleted topic.
func (l *Loader) describeDeletion(absence *lifetime.Absence) []string {
	topic := absence.Topic
	if topic.IsUnnamed {
		lines := []string{
			fmt.Sprintf("the topic with ID %s was deleted at %s", topic.ID, formatMoment(topic.Deleted)),
			"Its name and its last state are no longer in the log.",
		}
		return append(lines, DescribeUnsearched(l.env.Suggest, l.Log.DeletedSegmentPaths())...)
	}

	lines := []string{
		fmt.Sprintf("topic %q was deleted at %s", topic.Name, formatMoment(topic.Deleted)),
		fmt.Sprintf("The topic had %s and ID %s.", text.Count(topic.Partitions, "partition"), topic.ID),
	}
	if count := absence.OtherDeletions; count > 0 {
		lines = append(lines, "The log also has "+text.Count(count, "earlier topic")+" with this name.")
	}
	if names := absence.OtherNames; len(names) > 0 {
		const maxNames = 10
		shown := strings.Join(names[:min(len(names), maxNames)], ", ")
		lines = append(lines, fmt.Sprintf("The pattern also matches %s, including: %s",
			text.Count(len(names), "other deleted topic"), shown))
	}
	if !topic.HasLastState {
		changes := l.env.Suggest("inspect timeline", l.Path, "--topic", topic.ID.String(), "--verbose")
		return append(lines, "The topic was deleted before the oldest snapshot, so it cannot be exported. "+
			"To see its changes:", "  "+changes.String())
	}
	lines = append(lines, "To see its last state:", "  "+l.exportCommand(topic).String())

	script := l.exportCommand(topic).With("--output", "commands")
	if coordinator.IsInternalTopic(topic.Name) {
		script = script.With("--include-internal")
	}
	lines = append(lines, "To print a script that creates the topic again (its records will not come back):",
		"  "+script.String())

	// The script passes --if-not-exists, so it would succeed without creating the topic.
	if successor := absence.Successor; successor != nil {
		lines = append(lines,
			fmt.Sprintf("A new topic with this name was created at %s.", formatMoment(successor.Created)),
			"While the new topic exists, the script cannot create the deleted topic again.")
	}
	return lines
}

// exportCommand returns the command that prints the last state of a topic.
func (l *Loader) exportCommand(topic *lifetime.Lifetime) finding.Command {
	// Kafka rejects a name that would be read as a glob or cannot be printed, but a log can have one.
	selector := topic.Name
	if selector == "" || strings.ContainsAny(selector, `*?[\`) || text.Escape(selector) != selector {
		selector = topic.ID.String()
	}

	command := l.env.Suggest("export topics", l.Path).With("--topic", selector)
	if topic.Deleted != nil {
		command = command.With("--at", strconv.FormatInt(topic.Deleted.Offset-1, 10))
	}
	return command
}

// formatMoment returns a text such as "2026-01-31T12:00:00.000Z (offset 962)".
func formatMoment(moment *lifetime.Moment) string {
	return fmt.Sprintf("%s (offset %d)", moment.Time, moment.Offset)
}

// DescribeUnsearched returns the lines that mention [source.Searched.UnsearchedFiles], or nil if there are none.
func DescribeUnsearched(suggest Suggest, files []string) []string {
	if len(files) == 0 {
		return nil
	}
	files = sliceutil.Map(files, source.WithoutPoint) // only a directory can be read at a point
	command := suggest("inspect dump", files[0], files[1:]...)
	return []string{
		"The search did not include " + text.Count(len(files), "segment") + " that Kafka has renamed to *.log.deleted.",
		"To see the records:",
		"  " + command.String(),
		"To search them by name, copy the whole directory, remove the suffix .deleted from every file in the copy, " +
			"and pass the copy. By default, a running node removes these files within a minute.",
		"If Kafka has truncated the log, these files can contain records that were never committed.",
	}
}
