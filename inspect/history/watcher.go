package history

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A watcher builds the cluster state record by record, and reports the changes at or below one
// path in its tree, such as /topics/byName/orders. If that is the path of a topic or broker, it
// also reports the changes to the configuration, which the tree keeps under /configs.
type watcher struct {
	path     string // the watched path
	onChange func(*Change) error
	builder  *image.Builder

	// early is nil unless the state lacks everything that precedes the first record.
	early *early.State
	// provenName is zero unless early is set, and path selects a topic by ID.
	provenName provenName
	// offset is that of the record that is being applied.
	offset int64

	// unreportedSnapshot is the snapshot with which the log begins. It is nil if there is none,
	// and after its content has been reported.
	unreportedSnapshot *metalog.Name

	// irrelevantTypes has the API keys of the record types that cannot affect the path.
	irrelevantTypes map[int16]bool
	// relevantTopics has the IDs of the topics whose partitions can affect the path.
	relevantTopics metadata.TopicFilter
}

// newWatcher returns a watcher of path. records is nil unless it will replay early records.
func newWatcher(path string, records *metalog.EarlyRecords, onChange func(*Change) error) *watcher {
	w := &watcher{
		path:            path,
		onChange:        onChange,
		builder:         image.NewBuilder(image.Options{IsPartial: records != nil}),
		irrelevantTypes: map[int16]bool{},
	}
	if records != nil {
		w.early = early.NewState(records)
	}
	w.relevantTopics.Selects = w.isRelevantTopic
	for _, recordType := range metadata.Types() {
		w.irrelevantTypes[recordType.APIKey] = w.isIrrelevantType(recordType.New())
	}
	return w
}

// isIrrelevantType reports whether no record with the same type as sample can affect the
// watched path. The fields of sample are empty, so only the top-level directories of the paths
// that it affects are meaningful.
func (w *watcher) isIrrelevantType(sample metadata.Record) bool {
	// The deletion of a topic also removes its configuration, which it finds by the topic's name.
	if _, isTopic := sample.(*metadata.TopicRecord); isTopic {
		return false
	}

	affected := tree.AffectedPaths(w.builder.Image(), sample)
	if len(affected) == 0 {
		return false // the sample reveals nothing about its type
	}

	for _, path := range affected {
		topDirectory, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
		if w.overlaps("/" + topDirectory) {
			return false
		}
		if "/"+topDirectory == configs && hasConfiguration(w.path) {
			return false
		}
	}
	return true
}

// watchedPaths returns the watched path, followed by the path of its configuration, if any.
func (w *watcher) watchedPaths() []string {
	return coveredPaths(w.path, func(id metadata.UUID) string {
		if w.provenName.name != "" && w.offset >= w.provenName.from {
			return w.provenName.name
		}
		return topicName(w.builder.Image(), id)
	})
}

// overlaps reports whether a change to path can change the watched path.
func (w *watcher) overlaps(path string) bool {
	return tree.IsAtOrBelow(path, w.path) || tree.IsAtOrBelow(w.path, path)
}

// canSkip reports whether an encoded record does not have to be replayed. It must see the
// records in log order; see [metadata.TopicFilter.Skip].
func (w *watcher) canSkip(value []byte) bool {
	if w.relevantTopics.Skip(value) {
		return true
	}

	// An encoded record starts with one byte for the frame version, followed by the API key.
	// A record that may be malformed or unknown is replayed, so that it is reported.
	const apiKeyIndex = 1
	return len(value) > apiKeyIndex && w.irrelevantTypes[int16(value[apiKeyIndex])] && metadata.IsCertainlyValid(value)
}

// isRelevantTopic reports whether the partitions of a new topic can affect the watched path.
func (w *watcher) isRelevantTopic(topic *metadata.TopicRecord) bool {
	return slices.ContainsFunc(tree.AffectedPaths(w.builder.Image(), topic), w.overlaps)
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

	w.offset = step.Offset
	state := w.builder.Image()
	var deletedTopic *image.Topic
	if removal, ok := step.Record.Record.(*metadata.RemoveTopicRecord); ok {
		deletedTopic = state.Topics.ByID(removal.TopicId)
	}

	var changes []tree.Change
	if w.early == nil || step.InSnapshot() {
		changes = w.applyAndDiff(step)
	} else {
		changes = w.applyEarly(step)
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

		PreviousUnknown: slices.ContainsFunc(changes, lacksPreviousValue),
		deletedTopic:    deletedTopic,
	})
}

// applyAndDiff applies one record to the state, and returns how the watched subtree has changed.
func (w *watcher) applyAndDiff(step *metalog.Step) []tree.Change {
	state := w.builder.Image()
	paths := w.affectedPaths(step)
	before := make([]*tree.Node, len(paths))
	for i, path := range paths {
		before[i] = deepCopy(tree.Root(state).Find(path))
	}

	w.builder.Step(step)

	var changes []tree.Change
	for i, path := range paths {
		changes = append(changes, tree.DiffNodes(path, before[i], tree.Root(state).Find(path))...)
	}
	return changes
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
	var content []tree.Change
	for _, path := range w.watchedPaths() {
		content = append(content, tree.DiffNodes(path, nil, tree.Root(state).Find(path))...)
	}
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

// affectedPaths returns the parts of the watched subtrees that a record can change.
func (w *watcher) affectedPaths(step *metalog.Step) []string {
	var rec any = step.Record.Record
	if step.Control != nil {
		rec = step.Control
	}

	return w.watchedPartsOf(tree.AffectedPaths(w.builder.Image(), rec))
}

// watchedPartsOf returns the parts of the given subtrees that are watched.
func (w *watcher) watchedPartsOf(subtrees []string) []string {
	var paths []string
	watchedPaths := w.watchedPaths()
	for _, touched := range subtrees {
		// The tree lists each topic twice. Report the change only under the topic's name.
		if tree.IsAtOrBelow(touched, topicsByID) && !tree.IsAtOrBelow(w.path, topicsByID) {
			continue
		}

		for _, watched := range watchedPaths {
			switch {
			case tree.IsAtOrBelow(touched, watched):
				paths = append(paths, touched)
			case tree.IsAtOrBelow(watched, touched):
				paths = append(paths, watched)
			}
		}
	}
	return paths
}

// deepCopy returns a copy of a subtree that later records do not change. The original nodes read
// directly from the image.
func deepCopy(node *tree.Node) *tree.Node {
	if node == nil {
		return nil
	}
	if !node.IsDir() {
		fields := node.Fields()
		return tree.Leaf(func() []tree.Field { return fields })
	}

	children := tree.Nodes{}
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
