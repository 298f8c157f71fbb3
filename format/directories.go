package format

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

func sortedDirectories(node *config.Node) []string {
	return slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(node.LogDirs), node.MetadataLogDir))))
}

func (p *planner) findDirectories() error {
	if err := p.requirePlaces(); err != nil {
		return err
	}
	if p.in(release.FormatsByName) {
		return p.findByName()
	}
	return p.loadDirectories()
}

// findByName splits the directories as 3.3 … 3.6 do: formatted is one in which anything is called meta.properties.
func (p *planner) findByName() error {
	for _, dir := range sortedDirectories(p.Node) {
		info, err := p.Node.Disk.Stat(dir)
		formatted := false
		if err == nil && info.IsDir() {
			_, err = p.Node.Disk.Stat(metaprops.FileIn(dir))
			formatted = err == nil
		}
		switch {
		case !formatted:
			p.empty = append(p.empty, dir)
		case !p.IgnoreFormatted:
			return alreadyFormatted(dir)
		default:
			p.Formatted = append(p.Formatted, dir)
		}
	}
	return nil
}

func alreadyFormatted(dir string) error {
	return conflict("run 'kraftctl info' to see the directory's cluster ID and node ID, or 'kraftctl ensure' to "+
		"format only unformatted directories",
		"Log directory %s is already formatted. Use --ignore-formatted to ignore this directory and format the others.", dir)
}

// loadDirectories splits the directories as 3.7 and later do: by what their meta.properties say, all of which must
// belong to this cluster and node.
func (p *planner) loadDirectories() error {
	ensemble := metaprops.Load(p.Node.Disk, sortedDirectories(p.Node))
	if err := ensemble.Verify(p.ClusterID, p.Node.NodeID); err != nil {
		return conflict("nothing was changed; run 'kraftctl info' to see the IDs in each log directory", "%s", err)
	}
	p.empty, p.Formatted = ensemble.In(metaprops.Empty), ensemble.In(metaprops.Formatted)
	if len(p.Formatted) > 0 && !p.IgnoreFormatted {
		return alreadyFormatted(p.Formatted[0])
	}
	for _, dir := range ensemble {
		if id := dir.Properties.DirectoryID; id != nil {
			p.taken[*id] = true
		}
		if dir.State != metaprops.Unreadable {
			continue
		}
		p.Skipped = append(p.Skipped, dir)
		if !p.in(release.SkipsBrokenDirectories) || len(p.empty)+len(p.Formatted) == 0 { // 3.7 skips none
			return conflict("make sure that the disk is mounted and readable, then repair or restore the "+
				"directory's meta.properties",
				"cannot read log directory %s: %s", dir.Path, dir.Err)
		}
	}
	return nil
}

// requirePlaces refuses directories that Kafka's tool formats, and that no node starts on.
func (p *planner) requirePlaces() error {
	if slices.Contains(sortedDirectories(p.Node), "") {
		return p.refuseKey("metadata.log.dir",
			"set metadata.log.dir to a directory, or remove the key to use the first entry of log.dirs",
			"metadata.log.dir is empty; Kafka would write to its working directory and to the root directory")
	}
	if p.Exact {
		return nil
	}
	node := p.Node
	for i, dir := range node.LogDirs {
		for _, other := range node.LogDirs[:i] {
			dropped := dir == other && node.Release >= release.V4_2 // with a warning
			if !dropped && p.same(dir, other) {
				return p.refuseKey("log.dirs", "remove the duplicate entry from log.dirs",
					"log.dirs lists the same directory twice: %s and %s", other, dir)
			}
		}
	}
	if !node.IsBroker() {
		return nil // only a broker reads all of log.dirs
	}
	for _, dir := range sortedDirectories(p.Node) {
		for outer := fsx.Parent(dir); outer != "." && outer != fsx.Parent(outer); outer = fsx.Parent(outer) {
			if i := slices.IndexFunc(node.LogDirs, func(other string) bool { return p.same(outer, other) }); i >= 0 {
				return p.refuseKey("log.dirs", "change the paths so that no log directory is inside another",
					"log directory %s is inside log directory %s, so the broker would fail to start", dir, node.LogDirs[i])
			}
		}
	}
	return nil
}

// requireNoHost refuses to make a log directory inside that of another node, whose broker then does not start any more.
func (p *planner) requireNoHost(dir string) error {
	host, breaks, found := metaprops.Host(p.Node.Disk, dir)
	if !found || !breaks || p.Exact || slices.ContainsFunc(sortedDirectories(p.Node), func(own string) bool { return p.same(own, host) }) {
		return nil
	}
	return conflict("choose a directory outside the other node's log directory",
		"%s is inside %s, which is another node's log directory; that broker would fail to start", dir, host)
}

func (p *planner) same(a, b string) bool {
	return metaprops.JavaPath(a) == metaprops.JavaPath(b) || fsx.Same(p.Node.Disk, a, b)
}

// A directory that lost its meta.properties still belongs to somebody. A quorum counts on the voter with the old directory ID forever, and
// brokers look for replicas by it, so the directory gets back the ID that the metadata log knows it by.

// identity is what a directory without meta.properties was before.
type identity struct {
	held bool          // the directory holds a log or partitions of this node
	id   *clusterid.ID // the directory's ID; nil when the log knows none, and any will do
}

// identify finds out whose directory it is. A refusal says that it holds partitions and that nothing shows them to be this node's.
func (p *planner) identify(dir string) (identity, error) {
	if p.Exact {
		return identity{}, nil
	}
	partitions, _ := metalog.Partitions(fsx.Dir(p.Node.Disk, dir)) // a missing directory holds none, and Apply reports the others
	metadataDir := p.Node.MetadataLogDir
	if len(partitions) == 0 && dir != metadataDir {
		return identity{}, nil
	}
	m, err := recall(p.Node.Disk, metadataDir, len(partitions) > 0)
	if err != nil {
		return identity{}, conflict(fmt.Sprintf("run 'kraftctl inspect verify %s' to check the metadata log",
			text.ShellQuote(metadataDir)),
			"log directory %s has no meta.properties, and the metadata log that identifies its node is unreadable: %s",
			dir, err)
	}
	if voter := m.Voters[p.Node.NodeID]; dir == metadataDir && m.begun && voter != nil {
		return identity{held: true, id: &voter.Directory}, nil
	}
	if len(partitions) == 0 {
		return identity{held: m.begun}, nil
	}
	return m.identify(dir, p.Node.NodeID, partitions)
}

// identify finds the directory ID by the partitions in a directory.
func (m *memory) identify(dir string, node int32, partitions []metalog.Partition) (identity, error) {
	found := identity{}
	if owner, ok := m.otherOwner(node, partitions); ok {
		return found, conflict("mount the disk of this node, or correct node.id",
			"log directory %s has no meta.properties, and its partitions are assigned to broker %d, not to node %d",
			dir, owner, node)
	}
	for _, one := range partitions {
		topic := m.Topics.ByID(one.TopicID)
		if topic == nil {
			continue
		}
		at, _ := topic.Partition(one.Number)
		i := slices.Index(at.Replicas, node)
		if i < 0 {
			continue
		}
		found.held = true
		id := at.Directories[i]
		if id.ReservedDirectory() {
			continue
		}
		if found.id != nil && *found.id != id {
			return found, conflict("move the partitions that belong to the other log directory out of this directory",
				"log directory %s has no meta.properties and contains partitions from two log directories of "+
					"node %d (directory IDs %s and %s)",
				dir, node, found.id, id)
		}
		found.id = &id
	}
	if !found.held {
		return found, conflict(
			"restore the directory's meta.properties, or empty the directory if you do not need its data",
			"log directory %s has no meta.properties and contains partitions (such as %s) that the metadata "+
				"log does not assign to node %d",
			dir, partitions[0].Name, node)
	}
	return found, nil
}

// otherOwner returns a broker that is assigned all of the known partitions, if node is not. Two
// brokers can share many partitions, so a few matches do not prove that a disk is the node's.
func (m *memory) otherOwner(node int32, partitions []metalog.Partition) (int32, bool) {
	known := 0
	assigned := map[int32]int{}
	for _, one := range partitions {
		partition, exists := m.Topics.ByID(one.TopicID).Partition(one.Number)
		if !exists {
			continue
		}
		known++
		for _, broker := range partition.Replicas {
			assigned[broker]++
		}
	}

	for _, broker := range slices.Sorted(maps.Keys(assigned)) {
		if assigned[broker] == known && assigned[node] < known {
			return broker, true
		}
	}
	return 0, false
}

// memory is what the metadata log in a node's own directory remembers of the cluster.
type memory struct {
	*image.Image
	begun bool // the log holds more than formatting writes
}

func (m *memory) level() int16 { return m.Features[release.MetadataVersionFeature] }

// recall reads the log below a metadata directory, and where there is none what formatting wrote. What a node was writing when it died is
// passed over; other damage is an error, because it may hide the record that counts.
func recall(fsys fsx.FS, dir string, partitions bool) (*memory, error) {
	m := &memory{Image: image.New()}
	var damage *metalog.Damage
	load := func(name string) error {
		log, err := metalog.OpenLog(fsx.Dir(fsys, dir), name, fsx.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		states := image.States{Log: log}
		states.Damaged = func(d *metalog.Damage) {
			if !d.Tail {
				damage = d
			}
		}
		if !partitions {
			states.Skip = metadata.OfPartition
		}
		state, err := states.Before(image.End)
		if err != nil {
			return err
		}
		m.Image = state
		end, err := log.End()
		m.begun = end.Offset > 0
		return err
	}
	err := load(metalog.PartitionDir)
	if err == nil && !m.begun && m.level() == 0 { // a snapshot of the first voters alone has no level
		err = load(".")
	}
	if err == nil && damage != nil {
		err = damage
	}
	return m, err
}

// A power failure can leave a meta.properties that is empty or holds only NUL bytes. Kafka then does not start ("node ID not found"), and its
// tools take the directory for formatted. For Ensure it is as if the file was not there.

type withoutBlank struct{ fsx.FS }

func (f withoutBlank) ReadFile(name string) ([]byte, error) {
	data, err := f.FS.ReadFile(name)
	if err == nil && filepath.Base(name) == metaprops.Name && blank(data) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return data, err
}

func (f withoutBlank) Stat(name string) (fs.FileInfo, error) {
	if filepath.Base(name) == metaprops.Name {
		if _, err := f.ReadFile(name); errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return f.FS.Stat(name)
}

func blank(data []byte) bool { return len(bytes.Trim(data, "\x00 \t\r\n")) == 0 }

func (p *Plan) removeBlank(fsys fsx.FS) error {
	for _, d := range p.Directories {
		name := metaprops.FileIn(d.Dir)
		if data, err := fsys.ReadFile(name); err != nil || !blank(data) {
			continue
		}
		if err := fsys.Remove(name); err != nil {
			return err
		}
	}
	return nil
}
