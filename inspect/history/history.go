// Package history shows how one thing in a cluster's state changed: a topic, partition, broker, configuration, user, voter or
// whatever has a path in an image.
package history

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Change is a record that changed something below the path. Its JSON form is stable; docs/guides/inspect-history.md describes it.
type Change struct {
	// Offset, Epoch and Timestamp (ms since 1970) are the record's; Committed is where it took effect, which is later for a
	// record of a transaction.
	Offset    int64           `json:"offset"`
	Committed int64           `json:"committedOffset"`
	Epoch     int32           `json:"epoch"`
	Timestamp image.Timestamp `json:"time,omitzero"`
	// Controller led when it was written, -1 when the log does not say.
	Controller int32          `json:"controllerId"`
	Record     string         `json:"recordType"`
	Initial    bool           `json:"initial,omitempty"` // it is no change but what a snapshot holds, before which the log is not known
	Paths      []image.Change `json:"changes"`
}

// Of calls found with each change below a path within a part of a log, and damaged with what is passed over. The error is that of found, or
// one of reading.
func Of(log *metalog.Log, path string, within metalog.Range, damaged func(*metalog.Damage), found func(*Change) error) error {
	span, err := within.Span(log)
	if err != nil {
		return err
	}
	f := newFollower(path, found)
	span.Skip = f.skip
	for s, err := range log.Replay(span) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok {
			damaged(damage)
			continue
		}
		if err == nil {
			err = f.step(s)
		}
		if err != nil {
			return err
		}
	}
	return f.begin()
}

type follower struct {
	path     string
	found    func(*Change) error
	build    *image.Builder
	snapshot *metalog.Name // the one that the log begins with, until all of it was read
	// elsewhere has the types of records that change nothing near the path, topics those whose partitions are watched.
	elsewhere map[int16]bool
	topics    map[metadata.UUID]bool
	dec       metadata.Decoder
}

func newFollower(path string, found func(*Change) error) *follower {
	f := &follower{path: path, found: found, build: image.NewBuilder(image.Options{}), elsewhere: map[int16]bool{}, topics: map[metadata.UUID]bool{}}
	for _, t := range metadata.Types() {
		touched := f.build.Image().Touches(t.New())
		f.elsewhere[t.APIKey] = len(touched) > 0 && !slices.ContainsFunc(touched, func(p string) bool {
			root, _, _ := strings.Cut(p[1:], "/")
			return f.near("/" + root)
		})
	}
	return f
}

func (f *follower) near(path string) bool { return Under(path, f.path) || Under(f.path, path) }

// skip reports of the value of a record whether it does not matter. Most records are of other partitions, and nothing depends on them.
func (f *follower) skip(value []byte) bool {
	if id, _, ok := metadata.PartitionOf(value); ok {
		return !f.topics[id]
	}
	if len(value) < 2 {
		return false
	}
	if value[1] == byte((*metadata.TopicRecord)(nil).APIKey()) {
		rec, _, _ := f.dec.Decode(value)
		if r, ok := rec.(*metadata.TopicRecord); ok && slices.ContainsFunc(f.build.Image().Touches(r), f.near) {
			f.topics[r.TopicId] = true
		}
		return false
	}
	return f.elsewhere[int16(value[1])]
}

// begin shows what the snapshot holds that the log begins with, once.
func (f *follower) begin() error {
	n, img := f.snapshot, f.build.Image()
	if n == nil {
		return nil
	}
	f.snapshot = nil
	c := &Change{
		Offset: n.Offset - 1, Committed: n.Offset - 1, Epoch: n.Epoch, Timestamp: image.Timestamp(img.Provenance.Timestamp), Controller: -1,
		Record: "snapshot " + n.Base, Paths: image.DiffNodes(f.path, nil, img.Root().Find(f.path)), Initial: true,
	}
	if len(c.Paths) == 0 {
		return nil
	}
	return f.found(c)
}

func (f *follower) step(s *metalog.Step) error {
	if s.InSnapshot() && s.File.Name.Offset > 0 {
		f.snapshot = &s.File.Name
		f.build.Step(s)
		return nil
	}
	if err := f.begin(); err != nil {
		return err
	}
	img, watched := f.build.Image(), f.watched(s)
	before := make([]*image.Node, len(watched))
	for i, path := range watched {
		before[i] = frozen(img.Root().Find(path))
	}
	f.build.Step(s)
	var paths []image.Change
	for i, path := range watched {
		paths = append(paths, image.DiffNodes(path, before[i], img.Root().Find(path))...)
	}
	if len(paths) == 0 {
		return nil
	}
	return f.found(&Change{
		Offset: s.Offset, Committed: s.Committed, Epoch: s.Epoch, Timestamp: image.Timestamp(s.Timestamp), Controller: img.Leader.ID, Record: name(s), Paths: paths,
	})
}

// frozen returns a node that stays as it is when the image changes.
func frozen(n *image.Node) *image.Node {
	if n == nil {
		return nil
	}
	if !n.IsDir() {
		fields := n.Fields()
		return image.Leaf(func() []image.Field { return fields })
	}
	children := image.Nodes{}
	for _, name := range n.Names() {
		children[name] = frozen(n.Child(name))
	}
	return children.Dir()
}

// byID is where topics are a second time.
const byID = "/topics/byId"

// watched returns the paths that a record touches as far as they are watched.
func (f *follower) watched(s *metalog.Step) []string {
	var watched []string
	for _, path := range f.build.Image().Touches(cmp.Or[any](s.Control, s.Record.Record)) {
		switch {
		case Under(path, byID) && !Under(f.path, byID):
			// It is shown by name.
		case Under(path, f.path):
			watched = append(watched, path)
		case Under(f.path, path):
			watched = append(watched, f.path)
		}
	}
	return watched
}

// Under reports whether a path is another, or below it.
func Under(path, above string) bool {
	above = strings.TrimSuffix(above, "/")
	return path == above || strings.HasPrefix(path, above+"/")
}

// Between returns what differs between two states at a path and below it.
func Between(a, b *image.Image, path string) iter.Seq[image.Change] {
	return func(yield func(image.Change) bool) {
		for c := range image.Changes(a, b) {
			if Under(c.Path, path) && !yield(c) {
				return
			}
		}
	}
}

// name names a record's type as kafka-dump-log does.
func name(s *metalog.Step) string {
	if s.Control == nil {
		return metadata.DumpName(s.Record.Record.APIKey())
	}
	t, _ := metadata.ControlTypeOf(s.Control.ControlType()) // one that is not known changes nothing
	return t.DumpName
}

// short are the short forms of paths, by their first element.
var short = map[string]string{
	"topic": "/topics/byName", "partition": "/topics/byName", "broker": "/brokers", "controller": "/controllers", "voter": "/voters",
	"config": "/configs", "acl": "/acls", "user": "/users", "quota": "/quotas", "feature": "/features", "token": "/tokens",
}

// kafka are the paths of Kafka's shell, below /image, that are called otherwise here.
var kafka = []struct{ theirs, ours string }{
	{"/cluster/", "/"},
	{"/features/finalizedVersions", "/features"},
	{"/clientQuotas", "/quotas"},
	{"/acls/byId", "/acls"},
	{"/delegationToken/tokens", "/tokens"},
	{"/producerIds/nextProducerId", "/producerIds"},
}

// Path makes of what a person writes the path of an image: "/topics/byName/orders/0" stays as it is, "orders/0", "topic/orders/0",
// "partition/orders-0" and "/topics/orders/0" are short forms of it, and "/image/topics/byName/orders/0" is what Kafka's shell calls it.
func Path(text string) string {
	absolute := strings.HasPrefix(text, "/")
	text = "/" + strings.Trim(text, "/")
	first, rest, _ := strings.Cut(text[1:], "/")
	if first == "image" {
		text = "/" + rest
		for _, k := range kafka {
			if below, ok := strings.CutPrefix(text, k.theirs); ok {
				return strings.TrimSuffix(k.ours+below, "/")
			}
		}
		return text
	}
	long, ok := short[first]
	if !ok && !absolute && !slices.Contains(image.New().Root().Names(), first) {
		return "/topics/byName" + text
	}
	if below, _, _ := strings.Cut(rest, "/"); first == "topics" && rest != "" && below != "byName" && below != "byId" {
		return "/topics/byName/" + rest
	}
	if !ok {
		return text
	}
	if first == "partition" && !strings.Contains(rest, "/") {
		if topic, partition, ok := SplitTopicPartition(rest); ok {
			rest = fmt.Sprintf("%s/%d", topic, partition)
		}
	}
	return strings.TrimSuffix(long+"/"+rest, "/")
}

// SplitTopicPartition parses Kafka's TOPIC-PARTITION notation, such as "orders-0". A topic
// name can have the same form, so callers that accept both look for the topic first.
func SplitTopicPartition(name string) (topic string, partition int32, ok bool) {
	i := strings.LastIndexByte(name, '-')
	if i <= 0 || strings.Contains(name, "/") {
		return "", 0, false
	}
	number, err := strconv.ParseUint(name[i+1:], 10, 31)
	if err != nil {
		return "", 0, false
	}
	return name[:i], int32(number), true
}

// PartitionPath reinterprets the path of a topic whose name has the form TOPIC-PARTITION as
// the path of that partition. It returns false for all other paths.
func PartitionPath(path string) (string, bool) {
	name, isTopic := strings.CutPrefix(path, "/topics/byName/")
	topic, partition, ok := SplitTopicPartition(name)
	if !isTopic || !ok {
		return "", false
	}
	return fmt.Sprintf("/topics/byName/%s/%d", topic, partition), true
}

// Writer writes changes.
type Writer struct {
	Out         io.Writer
	ShowSecrets bool
	Colored     bool
}

// Text writes a change for people: a line with where and when, and a line for each path.
func (w *Writer) Text(c *Change) error {
	b := fmt.Appendf(nil, "%s  offset %d", c.Timestamp, c.Offset)
	if c.Committed != c.Offset {
		b = fmt.Appendf(b, " (committed at offset %d)", c.Committed)
	}
	b = fmt.Appendf(b, "  epoch %d", c.Epoch)
	if c.Controller >= 0 {
		b = fmt.Appendf(b, "  controller %d", c.Controller)
	}
	b = fmt.Appendf(b, "  %s\n", c.Record)
	for _, p := range c.Paths {
		b = w.appendPath(append(b, "  "...), &p)
	}
	_, err := w.Out.Write(b)
	return err
}

// Difference writes what differs between two states, a line for each path, and counts it.
func (w *Writer) Difference(from, to string, changes iter.Seq[image.Change]) (count int, err error) {
	fmt.Fprintf(w.Out, "from %s\n  to %s\n", text.Escape(from), text.Escape(to))
	var line []byte
	for c := range changes {
		line = w.appendPath(line[:0], &c)
		if _, err := w.Out.Write(line); err != nil {
			return count, err
		}
		count++
	}
	if count == 0 {
		_, err = fmt.Fprintln(w.Out, "no differences")
	}
	return count, err
}

// Unified writes what differs in the manner of diff -u, a hunk for each path, and counts it.
func (w *Writer) Unified(from, to string, changes iter.Seq[image.Change]) (count int, err error) {
	for c := range changes {
		if count++; count == 1 {
			fmt.Fprintf(w.Out, "--- %s\n+++ %s\n", text.Escape(from), text.Escape(to))
		}
		if _, err := fmt.Fprintf(w.Out, "@@ %s @@\n", text.Escape(c.Path)); err != nil {
			return count, err
		}
		for _, f := range c.Fields {
			for i, value := range []any{f.Old, f.New} {
				if value != nil {
					fmt.Fprintf(w.Out, "%c%s\n", "-+"[i], text.Escape(image.Field{Name: f.Name, Value: value, Secret: f.Secret}.Line(": ", w.ShowSecrets)))
				}
			}
		}
	}
	return count, nil
}

// signs stand for operations, colors paint them.
var (
	signs  = map[image.Operation]string{image.Added: "+ ", image.Removed: "- ", image.Changed: "~ "}
	colors = map[image.Operation]string{image.Added: "\x1b[32m", image.Removed: "\x1b[31m", image.Changed: "\x1b[33m"}
)

// appendPath appends a line that says what became of a path: its fields from old to new.
func (w *Writer) appendPath(b []byte, c *image.Change) []byte {
	if w.Colored {
		b = append(b, colors[c.Operation]...)
	}
	b = text.AppendEscaped(append(b, signs[c.Operation]...), []byte(c.Path))
	if w.Colored {
		b = append(b, "\x1b[0m"...)
	}
	separator := ": "
	for _, f := range c.Fields {
		b = append(b, separator...)
		separator = ", "
		if f.Name != "" {
			b = append(text.AppendEscaped(b, []byte(f.Name)), ' ')
		}
		if c.Operation != image.Added {
			b = w.appendValue(b, f.Old, f.Secret)
		}
		if c.Operation == image.Changed {
			b = append(b, " → "...)
		}
		if c.Operation != image.Removed {
			b = w.appendValue(b, f.New, f.Secret)
		}
	}
	return append(b, '\n')
}

func (w *Writer) appendValue(b []byte, v any, secret bool) []byte {
	if secret && !w.ShowSecrets && v != nil {
		return append(b, release.Redacted...)
	}
	switch v := v.(type) {
	case nil:
		return append(b, "none"...)
	case string:
		return strconv.AppendQuote(b, v)
	case int64:
		return strconv.AppendInt(b, v, 10)
	case []int32:
		return append(image.AppendNumbers(append(b, '['), v, " "), ']')
	}
	return text.AppendEscaped(b, fmt.Append(nil, v))
}

// JSONLine writes a change as a JSON object on one line.
func (w *Writer) JSONLine(c *Change) error {
	shown := *c
	shown.Paths = image.Masked(c.Paths, w.ShowSecrets)
	return encode.JSON(w.Out, "").Encode(shown)
}
