package tree

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Between returns the differences between two states at or below path. The path of a
// topic or broker includes its configuration.
func Between(from, to *image.Image, path string) iter.Seq[Change] {
	paths := coveredPaths(path, func(id metadata.UUID) string {
		return cmp.Or(topicName(from, id), topicName(to, id))
	})

	// Changes lists each topic only once, under its name.
	if IsAtOrBelow(path, topicsByID) {
		var changes []Change
		for _, covered := range paths {
			before := findPart(from, path, covered)
			after := findPart(to, path, covered)
			changes = append(changes, DiffNodes(covered, before, after)...)
		}
		return slices.Values(changes)
	}

	return func(yield func(Change) bool) {
		for change := range Changes(from, to) {
			isCovered := slices.ContainsFunc(paths, func(dir string) bool { return IsAtOrBelow(change.Path, dir) })
			if isCovered && !yield(change) {
				return
			}
		}
	}
}

// findPart returns the node at the path part, or nil if state lacks the path owner. A configuration then
// belongs to another topic with the same name.
func findPart(state *image.Image, owner, part string) *Node {
	root := Root(state)
	if root.Find(owner) == nil {
		return nil
	}
	return root.Find(part)
}

// splitPath returns the directory that contains path, and the last element of path.
func splitPath(path string) (directory, name string) {
	slash := strings.LastIndexByte(path, '/')
	return path[:max(slash, 0)], path[slash+1:]
}

// coveredPaths returns all that path stands for: path itself and, for a topic or broker, the path of its
// dynamic configuration. nameOf returns the name of the topic with an ID, or "" if it does not exist.
func coveredPaths(path string, nameOf func(metadata.UUID) string) []string {
	directory, name := splitPath(path)
	switch directory {
	case brokers:
		return []string{path, configs + "/broker/" + name}
	case topicsByName:
		return []string{path, configs + "/topic/" + name}
	}

	// A configuration refers to its topic by name, which a later topic can reuse.
	if id, ok := topicIDOf(path); ok && nameOf(id) != "" {
		return []string{path, configs + "/topic/" + nameOf(id)}
	}
	return []string{path}
}

// topicIDOf returns the ID in path, if that is the path of a whole topic by ID.
func topicIDOf(path string) (metadata.UUID, bool) {
	directory, name := splitPath(path)
	if directory != topicsByID {
		return metadata.UUID{}, false
	}
	id, err := clusterid.Parse(name)
	return id, err == nil
}

// topicName returns the name of the topic with an ID, or "" if state has no such topic.
func topicName(state *image.Image, id metadata.UUID) string {
	if topic := state.Topics.ByID(id); topic != nil {
		return topic.Name
	}
	return ""
}
