package tree

import (
	"iter"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// clusterDefaults is the path of the configuration that applies to all brokers and topics.
const clusterDefaults = configs + "/broker/" + DefaultName

// Between returns the differences between two states at or below path and its [RelatedPaths].
func Between(from, to *image.Image, path string) iter.Seq[Change] {
	related := slices.Concat(RelatedPaths(from, path), RelatedPaths(to, path))
	if IsAtOrBelow(path, topicsByID) {
		return slices.Values(diffTopicByID(from, to, path, related))
	}

	covered := map[string]bool{strings.TrimSuffix(path, "/"): true}
	for _, directory := range related {
		covered[directory] = true
	}
	return func(yield func(Change) bool) {
		for change := range Changes(from, to) {
			if isBelowAny(change.Path, covered) && !yield(change) {
				return
			}
		}
	}
}

// isBelowAny reports whether path or one of its ancestors is in directories. The root is "".
func isBelowAny(path string, directories map[string]bool) bool {
	for path != "" && !directories[path] {
		path, _ = splitPath(path)
	}
	return directories[path]
}

// diffTopicByID implements [Between] for a path that [Changes] omits, because it lists each topic only
// once, under its name.
func diffTopicByID(from, to *image.Image, path string, related []string) []Change {
	find := func(state *image.Image, part string) *Node {
		root := Root(state)
		if IsAtOrBelow(part, configs+"/topic") && root.Find(path) == nil {
			return nil // the configuration belongs to another topic with the same name
		}
		return root.Find(part)
	}

	slices.Sort(related)
	changes := DiffNodes(path, find(from, path), find(to, path))
	for _, part := range slices.Compact(related) {
		changes = append(changes, DiffNodes(part, find(from, part), find(to, part))...)
	}
	return changes
}

// RelatedPaths returns the paths of what applies to the topic, broker or user at path, as package selector
// defines it: configurations and their defaults, credentials, quotas, ACLs and delegation tokens. The
// paths of configurations need not exist in state. The result is nil for any other path.
func RelatedPaths(state *image.Image, path string) []string {
	switch directory, name := splitPath(path); directory {
	case brokers:
		return []string{configs + "/broker/" + name, clusterDefaults}
	case users:
		return pathsOfUser(state, name)
	case topicsByName:
		return pathsOfTopic(state, name)
	case topicsByID:
		if id, err := clusterid.Parse(name); err == nil && state.Topics.ByID(id) != nil {
			return pathsOfTopic(state, state.Topics.ByID(id).Name)
		}
	}
	return nil
}

func pathsOfTopic(state *image.Image, name string) []string {
	paths := []string{configs + "/topic/" + name, clusterDefaults}
	for id, acl := range state.ACLs {
		if selector.CoversTopic(acl, name) {
			paths = append(paths, "/acls/"+id.String())
		}
	}
	return paths
}

func pathsOfUser(state *image.Image, pattern string) []string {
	var paths []string
	for user := range state.Users {
		if selector.MatchUser(pattern, user.Name) {
			paths = append(paths, users+"/"+user.Name)
		}
	}
	for name, quota := range state.Quotas {
		if selector.QuotaCoversUser(quota.Entity, pattern) {
			paths = append(paths, "/quotas/"+name)
		}
	}
	for id, acl := range state.ACLs {
		if selector.CoversUser(acl.Principal, pattern) {
			paths = append(paths, "/acls/"+id.String())
		}
	}
	for id, token := range state.Tokens {
		if selector.TokenConcernsUser(token, pattern) {
			paths = append(paths, "/tokens/"+id)
		}
	}
	return paths
}

// IsUser reports whether path is that of one user, such as /users/alice.
func IsUser(path string) bool {
	directory, _ := splitPath(path)
	return directory == users
}

// splitPath returns the directory that contains path, and the last element of path.
func splitPath(path string) (directory, name string) {
	slash := strings.LastIndexByte(path, '/')
	return path[:max(slash, 0)], path[slash+1:]
}
