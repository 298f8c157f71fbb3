// Package history reports how one object in the cluster metadata changed over time. The
// object can be a topic, partition, broker, configuration, user, voter or anything else
// that has a path in the tree of an [image.Image].
//
// [ExpandPath] expands what a user types into such a path. [Replay] replays the metadata
// log and compares the subtree at the path before and after each record that can affect it.
// [Between] compares two states instead, and [Writer] prints the results of both.
package history

import (
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Change describes a record that changed something at or below the watched path. Its JSON form
// is stable, and is documented in docs/guides/inspect-history.md.
type Change struct {
	// Offset is the offset of the record.
	Offset int64 `json:"offset"`
	// Committed is the offset at which the record took effect. It is greater than Offset for a
	// record in a metadata transaction.
	Committed int64 `json:"committedOffset"`
	// Epoch is the leader epoch of the record.
	Epoch     int32           `json:"epoch"`
	Timestamp image.Timestamp `json:"time,omitzero"`
	// Controller is the ID of the leader that wrote the record, or -1 if it is unknown.
	Controller int32 `json:"controllerId"`
	// Record is the type of the record as kafka-dump-log names it.
	Record string `json:"recordType"`
	// Initial is true if Paths is the content of the snapshot with which the log begins.
	// The earlier history is not available.
	Initial bool `json:"initial,omitempty"`
	// Paths lists what changed at or below the watched path.
	Paths []image.Change `json:"changes"`
}

// unknownController is the value of [Change.Controller] if the leader is not known.
const unknownController = -1

// Replay replays a range of a log and calls onChange for each change at or below path. It skips
// corrupt regions after passing them to onDamage. It returns the first I/O error, or the first
// error that onChange returns.
func Replay(
	log *metalog.Log, path string, within metalog.Range,
	onDamage func(*metalog.Damage), onChange func(*Change) error,
) error {
	span, err := within.Span(log)
	if err != nil {
		return err
	}
	w := newWatcher(path, onChange)
	span.Skip = w.canSkip

	for step, err := range log.Replay(span) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok {
			onDamage(damage)
			continue
		}
		if err != nil {
			return err
		}
		if err := w.apply(step); err != nil {
			return err
		}
	}

	// The snapshot has not been reported yet if no record follows it.
	return w.reportSnapshot()
}

// Between returns the differences between two states at or below path.
func Between(from, to *image.Image, path string) iter.Seq[image.Change] {
	return func(yield func(image.Change) bool) {
		for change := range image.Changes(from, to) {
			if IsAtOrBelow(change.Path, path) && !yield(change) {
				return
			}
		}
	}
}

// watcher builds the cluster state record by record, and reports the changes to one path.
type watcher struct {
	path     string
	onChange func(*Change) error
	builder  *image.Builder

	// unreportedSnapshot is the snapshot with which the log begins, until it has been reported.
	unreportedSnapshot *metalog.Name

	// irrelevantTypes has the API keys of the record types that cannot affect the path.
	irrelevantTypes map[int16]bool
	// relevantTopics has the IDs of the topics whose partitions can affect the path.
	relevantTopics map[metadata.UUID]bool
	decoder        metadata.Decoder
}

func newWatcher(path string, onChange func(*Change) error) *watcher {
	w := &watcher{
		path:            path,
		onChange:        onChange,
		builder:         image.NewBuilder(image.Options{}),
		irrelevantTypes: map[int16]bool{},
		relevantTopics:  map[metadata.UUID]bool{},
	}

	// An empty record shows which top-level directories the records of its type modify.
	sharesTopDirectory := func(touched string) bool {
		top, _, _ := strings.Cut(strings.TrimPrefix(touched, "/"), "/")
		return w.overlaps("/" + top)
	}
	for _, recordType := range metadata.Types() {
		touched := w.builder.Image().AffectedPaths(recordType.New())
		w.irrelevantTypes[recordType.APIKey] = len(touched) > 0 && !slices.ContainsFunc(touched, sharesTopDirectory)
	}
	return w
}

// overlaps reports whether a change to path can change the watched path.
func (w *watcher) overlaps(path string) bool {
	return IsAtOrBelow(path, w.path) || IsAtOrBelow(w.path, path)
}

// canSkip reports whether an encoded record does not have to be replayed. Most records of a log
// concern the partitions of other topics, and no other state depends on those.
//
// canSkip must see the records in log order, because it learns from each TopicRecord
// whether the later records of that topic are relevant.
func (w *watcher) canSkip(value []byte) bool {
	if topicID, _, ok := metadata.PartitionOf(value); ok {
		return !w.relevantTopics[topicID]
	}

	// The API key follows the frame version.
	const apiKeyIndex = 1
	if len(value) <= apiKeyIndex {
		return false
	}
	apiKey := int16(value[apiKeyIndex])
	if apiKey != (*metadata.TopicRecord)(nil).APIKey() {
		return w.irrelevantTypes[apiKey]
	}

	w.trackTopic(value)
	return false
}

// trackTopic marks the topic of an encoded TopicRecord as relevant if it can affect the
// watched path.
func (w *watcher) trackTopic(value []byte) {
	rec, _, _ := w.decoder.Decode(value) // the replay reports a corrupt record
	topic, ok := rec.(*metadata.TopicRecord)
	if ok && slices.ContainsFunc(w.builder.Image().AffectedPaths(topic), w.overlaps) {
		w.relevantTopics[topic.TopicId] = true
	}
}

// apply replays one record and reports how it changes the watched path.
func (w *watcher) apply(step *metalog.Step) error {
	// A snapshot has no history, so its records are reported together. The bootstrap snapshot at
	// offset 0 is an exception, because it holds the first records of the cluster.
	if step.InSnapshot() && step.File.Name.Offset > 0 {
		w.unreportedSnapshot = &step.File.Name
		w.builder.Step(step)
		return nil
	}
	if err := w.reportSnapshot(); err != nil {
		return err
	}

	state := w.builder.Image()
	paths := w.affectedPaths(step)
	before := make([]*image.Node, len(paths))
	for i, path := range paths {
		before[i] = deepCopy(state.Root().Find(path))
	}

	w.builder.Step(step)

	var changes []image.Change
	for i, path := range paths {
		changes = append(changes, image.DiffNodes(path, before[i], state.Root().Find(path))...)
	}
	if len(changes) == 0 {
		return nil
	}
	return w.onChange(&Change{
		Offset:     step.Offset,
		Committed:  step.Committed,
		Epoch:      step.Epoch,
		Timestamp:  image.Timestamp(step.Timestamp),
		Controller: state.Leader.ID,
		Record:     recordTypeName(step),
		Paths:      changes,
	})
}

// reportSnapshot reports what the initial snapshot contains at the watched path. It does nothing
// if the log has no such snapshot, or if it was reported before.
func (w *watcher) reportSnapshot() error {
	snapshot := w.unreportedSnapshot
	if snapshot == nil {
		return nil
	}
	w.unreportedSnapshot = nil

	state := w.builder.Image()
	content := image.DiffNodes(w.path, nil, state.Root().Find(w.path))
	if len(content) == 0 {
		return nil
	}

	// A snapshot is named after the first offset that it does not include.
	lastOffset := snapshot.Offset - 1
	return w.onChange(&Change{
		Offset:     lastOffset,
		Committed:  lastOffset,
		Epoch:      snapshot.Epoch,
		Timestamp:  image.Timestamp(state.Provenance.Timestamp),
		Controller: unknownController,
		Record:     "snapshot " + snapshot.Base,
		Initial:    true,
		Paths:      content,
	})
}

// affectedPaths returns the parts of the watched subtree that a record can change.
func (w *watcher) affectedPaths(step *metalog.Step) []string {
	var rec any = step.Record.Record
	if step.Control != nil {
		rec = step.Control
	}

	var paths []string
	for _, touched := range w.builder.Image().AffectedPaths(rec) {
		switch {
		case IsAtOrBelow(touched, topicsByID) && !IsAtOrBelow(w.path, topicsByID):
			// The tree lists each topic twice. Report the change only under the topic's name.
		case IsAtOrBelow(touched, w.path):
			paths = append(paths, touched)
		case IsAtOrBelow(w.path, touched):
			paths = append(paths, w.path)
		}
	}
	return paths
}

// deepCopy copies a subtree. Nodes are views of the image, so they change along with it.
func deepCopy(node *image.Node) *image.Node {
	if node == nil {
		return nil
	}
	if !node.IsDir() {
		fields := node.Fields()
		return image.Leaf(func() []image.Field { return fields })
	}

	children := image.Nodes{}
	for _, name := range node.Names() {
		children[name] = deepCopy(node.Child(name))
	}
	return children.Dir()
}

// recordTypeName returns the type of a record as kafka-dump-log names it.
func recordTypeName(step *metalog.Step) string {
	if step.Control == nil {
		return metadata.DumpName(step.Record.Record.APIKey())
	}

	// The type is known, because an unknown control record does not change the state.
	controlType, _ := metadata.ControlTypeOf(step.Control.ControlType())
	return controlType.DumpName
}
