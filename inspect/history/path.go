package history

import (
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// The two directories that list the topics.
const (
	topicsByName = "/topics/byName"
	topicsByID   = "/topics/byId"
)

// The directories that list the brokers, the dynamic configurations and the SCRAM credentials.
const (
	brokers = "/brokers"
	configs = "/configs"
	users   = "/users"
)

// splitPath returns the directory that contains path, and the last element of path.
func splitPath(path string) (directory, name string) {
	slash := strings.LastIndexByte(path, '/')
	return path[:max(slash, 0)], path[slash+1:]
}

// hasConfiguration reports whether path is that of a topic or a broker.
func hasConfiguration(path string) bool {
	directory, _ := splitPath(path)
	return directory == topicsByName || directory == topicsByID || directory == brokers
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

// UserOf returns the user whose SCRAM credentials path refers to, or "" for any other path.
func UserOf(path string) string {
	if directory, name := splitPath(path); directory == users {
		return name
	}
	return ""
}
