package image

import "github.com/kraftctl/kraftctl/kraft/metalog"

// A Transition is the effect of a record on one partition. See [Builder.ConsumeObserved].
type Transition struct {
	// Record has only the file, offset, epoch and timestamp of the record.
	Record metalog.Record

	// Topic is nil if the record had no effect, because its partition does not exist or
	// [Options.PartitionsOf] excludes it. Only Record is valid then.
	Topic *Topic

	// Before and After are the states of the partition. Before is not valid if IsNew is true.
	// Their Directories may be nil unless the record replaces those of an existing partition.
	Before, After Partition

	IsNew           bool // the record creates the partition
	ChangesReplicas bool // the record sets the replicas, their directories, or a reassignment
}

// recordPosition holds the fields of [Transition.Record].
type recordPosition struct {
	file              *metalog.File
	offset, timestamp int64
	epoch             int32
}

func positionOf(r *metalog.Record) recordPosition {
	return recordPosition{file: r.File, offset: r.Offset, timestamp: r.Timestamp, epoch: r.Epoch}
}

// transitionAt returns the builder's reusable transition, with the given position and topic.
func (b *Builder) transitionAt(at recordPosition, topic *Topic) *Transition {
	t := &b.transition
	t.Record.File = at.file
	t.Record.Offset = at.offset
	t.Record.Timestamp = at.timestamp
	t.Record.Epoch = at.epoch
	t.Topic = topic
	return t
}

// reportNoEffect passes the position of a record that changed nothing to the observer.
func (b *Builder) reportNoEffect(at recordPosition) {
	b.opts.OnTransition(b.transitionAt(at, nil))
}

// reportCreation passes the partition that the current record has created to the observer.
func (b *Builder) reportCreation(topic *Topic, number int32, p *partition) {
	t := b.transitionAt(positionOf(b.current), topic)
	topic.lists.viewWithoutDirectories(&t.After, number, p)
	t.IsNew = true
	t.ChangesReplicas = true
	b.opts.OnTransition(t)
}

// reportChange passes a change that has been applied to the observer.
func (b *Builder) reportChange(c *pendingChange, before *partition) {
	lists := c.lists
	t := b.transitionAt(c.position, c.topic)
	t.IsNew = false
	lists.viewWithoutDirectories(&t.Before, c.number, before)
	lists.viewWithoutDirectories(&t.After, c.number, c.target)

	changesDirectories := c.change.dirs.isSet()
	if changesDirectories {
		t.Before.Directories = lists.directories(before)
		t.After.Directories = lists.directories(c.target)
	}
	changesReassignment := c.change.rare[adding].isSet() || c.change.rare[removing].isSet()
	t.ChangesReplicas = c.change.replicas.isSet() || changesDirectories || changesReassignment
	b.opts.OnTransition(t)
}
